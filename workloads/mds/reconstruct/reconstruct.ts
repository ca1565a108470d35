// Rebuilds RawstorMaps from the targets alone, after the cluster's store was lost or restored from
// an old backup.
import { readFile } from "node:fs/promises";

import { ApiException, CustomObjectsApi, type KubeConfig } from "@kubernetes/client-node";

import { errorMessage, PlatformError } from "#api/base/index.ts";
import { ANNOTATIONS, type KindId } from "#api/meta/index.ts";
import type { OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, MAP_FINALIZER } from "#api/workload/rawstor/volume/volume-map.ts";
import { ID_ZERO } from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { listVolumes } from "#workloads/rawstor/index.ts";
import { parseAddress } from "#workloads/rawstor/volume/open-volume.ts";

import { planMaps, type FoundVolume, type TargetRecords } from "./plan.ts";
import { incompleteMarksOf } from "./s3-stores.ts";

/** The operator changes a map while it adopts it, so a compare-and-swap is tried this often. */
const EDIT_ATTEMPTS = 8;

/** Reconstruction lacks a required input, which the message names. */
export class ReconstructError extends PlatformError {
  override readonly name = "ReconstructError";
  override readonly code = "RECONSTRUCT_REFUSED";
}

/** The cluster and the targets from which maps are reconstructed. */
export interface ReconstructOptions {
  readonly cluster: KubeConfig;
  readonly keyFile: string;
  /** The targets that are permanently lost. Their copies are abandoned. */
  readonly without: readonly string[];
}

/** Queries every target, and compares the answers with the existing maps. Changes nothing. */
export async function findVolumes(options: ReconstructOptions): Promise<readonly FoundVolume[]> {
  const { cluster, keyFile } = options;
  const api = cluster.makeApiClient(CustomObjectsApi);
  const without = new Set(options.without);
  const key = volumeKeyOf(await readFile(keyFile), ID_ZERO);
  const targets = (await listAll<OstTarget>(api, OST_TARGET)).filter(
    ({ metadata }) => !without.has(metadata.name ?? ""),
  );
  if (targets.length === 0) throw new ReconstructError("there is no OstTarget to ask");
  const answers = await Promise.allSettled(targets.map((one) => recordsOf(one, key)));
  const failed = answers.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
  if (failed.length > 0) {
    // A silent target may be the only one that knows the newest epoch of a volume.
    const why = failed.map(errorMessage).join("; ");
    throw new ReconstructError(`${why}. Bring it back, or give --without if it is lost for good`);
  }
  const found = answers.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  return planMaps(found, await listAll<RawstorMap>(api, RAWSTOR_MAP), without);
}

async function recordsOf(target: OstTarget, key: Uint8Array): Promise<TargetRecords> {
  const { metadata, status } = target;
  const name = metadata.name ?? "";
  const address = status?.address;
  if (address === undefined) throw new ReconstructError(`target ${name} has no address yet`);
  try {
    const to = { address: parseAddress(address), key, client: "mds-reconstruct" };
    return { target: name, address, volumes: await listVolumes(to) };
  } catch (cause: unknown) {
    throw new ReconstructError(`target ${name} was not read: ${errorMessage(cause)}`, { cause });
  }
}

/** Stores one map. A map that has changed since {@link findVolumes} is left as it is. */
export async function storeMap(cluster: KubeConfig, volume: FoundVolume): Promise<void> {
  const { id, owner, step } = volume;
  const api = cluster.makeApiClient(CustomObjectsApi);
  const { group, version, plural, kind } = RAWSTOR_MAP;
  const place = { group, version, plural, fieldManager: "rawstor-mds" };
  if (step.kind === "create") {
    const [namespace = ""] = owner.split("/");
    const adoptable = namespace === "" ? {} : { [ANNOTATIONS.adoptableBy]: namespace };
    const marks = incompleteMarksOf(volume);
    const annotations = { ...adoptable, ...marks?.annotations };
    const metadata = { name: id, labels: marks?.labels, annotations, finalizers: [MAP_FINALIZER] };
    const body = { apiVersion: `${group}/${version}`, kind, metadata, spec: step.spec };
    await storing(id, () => api.createClusterCustomObject({ ...place, body }));
  }
  if (step.kind === "correct") {
    const map = (await api.getClusterCustomObject({ ...place, name: id })) as RawstorMap;
    const outcome = changeMap(map.spec, { kind: "restore", ...step.newer });
    if (outcome.kind === "refused") throw new ReconstructError(`${id}: ${outcome.message}`);
    if (outcome.kind === "same") return;
    const body = { ...map, spec: outcome.spec };
    await storing(id, () => api.replaceClusterCustomObject({ ...place, name: id, body }));
  }
}

/** Returns the changed map, or undefined to leave it as it is. */
type MapEdit = (map: RawstorMap) => RawstorMap | undefined;

/** Applies an edit to every map. */
export async function editMaps(cluster: KubeConfig, edit: MapEdit): Promise<void> {
  const api = cluster.makeApiClient(CustomObjectsApi);
  for (const map of await listAll<RawstorMap>(api, RAWSTOR_MAP)) {
    const { name = "" } = map.metadata;
    if (edit(map) !== undefined) await storing(name, () => editMap(api, name, edit));
  }
}

async function editMap(api: CustomObjectsApi, name: string, edit: MapEdit): Promise<void> {
  const { group, version, plural } = RAWSTOR_MAP;
  const place = { group, version, plural, name, fieldManager: "rawstor-mds" };
  for (let attempt = 1; ; attempt += 1) {
    try {
      const body = edit((await api.getClusterCustomObject(place)) as RawstorMap);
      if (body !== undefined) await api.replaceClusterCustomObject({ ...place, body });
      return;
    } catch (cause: unknown) {
      const isConflict = cause instanceof ApiException && cause.code === 409;
      if (!isConflict || attempt === EDIT_ATTEMPTS) throw cause;
    }
  }
}

async function storing(id: string, store: () => Promise<unknown>): Promise<void> {
  try {
    await store();
  } catch (cause: unknown) {
    if (!(cause instanceof ApiException) || cause.code !== 409) throw cause;
    throw new ReconstructError(`${id}: its map has changed meanwhile; run this again`, { cause });
  }
}

async function listAll<T>(api: CustomObjectsApi, kind: KindId): Promise<readonly T[]> {
  const { group, version, plural } = kind;
  const list = (await api.listClusterCustomObject({ group, version, plural })) as {
    readonly items: readonly T[];
  };
  return list.items;
}
