// Reads and changes the snapshot entries of RawstorMaps, and names them for CSI. A snapshot id is
// `MAP/ID`, so that it leads to its map also after the volume has been deleted.
import { setTimeout as delay } from "node:timers/promises";

import type { MapSnapshot, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, type MapRefusal } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused, PAUSED_MESSAGE } from "#api/workload/rawstor/volume/volume-pause.ts";
import type { RevertRequest } from "#api/workload/rawstor/volume/volume-revert.ts";
import type { SnapshotChange } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { invalid, notNow, unavailable } from "../refusals.ts";
import { failureOf, GROUP, listAll, mapPath, orMissing, type Stored } from "./kube-objects.ts";

/** Maximum attempts of a change that keeps conflicting with other writers of the map. */
const ATTEMPTS_MAX = 20;
const AGAIN_MS = 50;
/** The fields of a map that an older CRD drops. */
const NEWER_FIELDS = ["snapshots", "reverts"];

/** The location of a snapshot's entry. */
export interface SnapshotKey {
  /** The name of the RawstorMap. */
  readonly mapId: string;
  readonly id: string;
}

/** The id of a snapshot in CSI. */
export function snapshotIdOf({ mapId, id }: SnapshotKey): string {
  return `${mapId}/${id}`;
}

/** Parses a snapshot id. Returns undefined for an id that this driver has not issued. */
export function parseSnapshotId(text: string): SnapshotKey | undefined {
  const [, mapId, id] = /^([a-z0-9-]{1,63})\/([0-9a-f-]{36})$/.exec(text) ?? [];
  return mapId === undefined || id === undefined ? undefined : { mapId, id };
}

/**
 * The label of the map that has this snapshot. CSI wants a name to be unique among the snapshots of
 * all volumes, and the label finds a snapshot of the same name without reading every map.
 */
export function snapshotLabelOf(id: string): string {
  return `snapshot.rawstor.io/${id}`;
}

/**
 * Whether the snapshot has been deleted. Its entry stays until its layer and its readers are gone.
 */
export function isDeleted({ state, deleteWhenRead }: MapSnapshot): boolean {
  return state === "Deleting" || deleteWhenRead === true;
}

/** The map of this name. Rejects with GrpcFailure. */
export async function readMap(
  kube: KubeClient,
  mapId: string,
): Promise<Stored<RawstorMap> | undefined> {
  const found = await orMissing(kube({ method: "GET", path: mapPath(mapId) }));
  return found as Stored<RawstorMap> | undefined;
}

/** Throws UNAVAILABLE for a paused map, so that the sidecar calls again. */
export function assertNotPaused(map: Stored<RawstorMap> | undefined): void {
  if (map === undefined || !isPaused(map)) return;
  throw unavailable(`volume ${map.metadata.name}: ${PAUSED_MESSAGE}`);
}

/** The maps that have snapshots, or only those with a label. Rejects with GrpcFailure. */
export async function listMaps(
  kube: KubeClient,
  labelSelector = "",
): Promise<readonly Stored<RawstorMap>[]> {
  const maps = await listAll<Stored<RawstorMap>>(kube, `${GROUP}/rawstormaps`, labelSelector);
  return maps.filter(({ spec }) => spec.snapshots !== undefined);
}

/**
 * Applies the change that `decide` computes from the current map, by compare-and-swap. Returns
 * whether the map has changed, which is false if the map is gone. `annotate` is stored with the
 * change. Rejects with GrpcFailure.
 */
export async function changeEntry(
  kube: KubeClient,
  { mapId, id }: SnapshotKey,
  decide: (map: Stored<RawstorMap>) => SnapshotChange | RevertRequest | undefined,
  annotate: Readonly<Record<string, string>> = {},
): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    const map = await readMap(kube, mapId);
    const change = map && decide(map);
    if (map === undefined || change === undefined) return false;
    const outcome = changeMap(map.spec, change);
    if (outcome.kind === "same") return false;
    assertNotPaused(map);
    if (outcome.kind === "refused") throw refusalOf(outcome.reason, outcome.message);
    const { [snapshotLabelOf(id)]: _, ...labels } = map.metadata.labels ?? {};
    const isKept = change.kind === "request-snapshot";
    if (isKept) labels[snapshotLabelOf(id)] = "";
    const annotations = { ...map.metadata.annotations, ...annotate };
    const body = { ...map, metadata: { ...map.metadata, labels, annotations }, spec: outcome.spec };
    try {
      const stored = (await kube({ method: "PUT", path: mapPath(mapId), body })) as RawstorMap;
      const pruned = NEWER_FIELDS.find((name) => name in outcome.spec && !(name in stored.spec));
      if (pruned === undefined) return true;
      throw notNow(`the CRD rawstormaps.rawstor.io has no field ${pruned}: upgrade the CRDs`);
    } catch (cause: unknown) {
      const isOvertaken = cause instanceof KubeError && [404, 409].includes(cause.status);
      if (!isOvertaken) throw failureOf(cause);
    }
    await delay(AGAIN_MS * Math.random());
  }
  throw unavailable(`RawstorMap ${mapId} keeps changing`);
}

function refusalOf(reason: MapRefusal, message: string): GrpcFailure {
  if (reason === "Invalid") return invalid(message);
  if (reason === "Exists") return new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SOURCE", message);
  return notNow(message);
}
