// Implements CSI volumes as RawstorVolumes: one per claim, in the claim's namespace, where the
// claim's owner can see its status. The controller creates them and waits for the operator to place
// them.
import { setTimeout as delay } from "node:timers/promises";

import { conditions, LABELS, REASONS } from "#api/meta/index.ts";
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { claimVolumeMetadata, isDataDeleted } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { invalid, notFound, unavailable } from "../refusals.ts";
import { VOLUME_ID_KEY } from "../source.ts";
import { parseAccess, stageSecretOf } from "./access-parameters.ts";
import { missingGrowth, roomFor } from "./capacity.ts";
import { assertAsWanted, prepareContent, sourceFailureOf } from "./content-source.ts";
import type { Stored } from "./kube-objects.ts";
import { answered, failureOf, GROUP, listTargets, volumePath } from "./kube-objects.ts";
import { layoutPolicyOf } from "./layout-parameters.ts";
import { findVolume, locate } from "./locate.ts";
import { mapSnapshots } from "./map-snapshots.ts";
import { volumeNameOf } from "./names.ts";
import { CLAIM_NAME, CLAIM_NAMESPACE, parsePolicy } from "./parameters.ts";
import { bytesOf, quantityOf } from "./quantity.ts";
import { discard, discardUnbound, removeVolume } from "./removal.ts";
import { RoomRefusals } from "./room-refusals.ts";
import { growthObstacleOf } from "./room-moves.ts";
import { readStripeMaps, readVolumeBytes } from "./stripe-maps.ts";
import type { KnownVolume, Volumes, WantedVolume } from "./volumes.ts";

const POLL_MS = 500;
/** The provisioner retries after its own timeout, which is longer than this one. */
const ALLOCATED_MS = 60_000;
/** mds may wait for up to a minute before it grows a volume that no pod uses. */
const GROWN_MS = 100_000;
/** How long to wait for a discarded RawstorVolume to disappear. */
const GONE_MS = 30_000;

/** The state that the calls of one process share. */
interface Calls {
  readonly kube: KubeClient;
  /** Recent refusals of clones whose temporary snapshot had no room. */
  readonly refusals: RoomRefusals;
}

/** Implements `Volumes` on the cluster that `kube` connects to. */
export function rawstorVolumes(kube: KubeClient): Volumes {
  const calls = { kube, refusals: new RoomRefusals(kube) };
  return {
    canGrow: true,
    snapshots: mapSnapshots(kube),
    create: async (wanted) => await allocated(calls, await make(calls, wanted)),
    remove: (volumeId) => removeVolume(kube, volumeId),
    get: async (volumeId) => {
      const { volume, map } = await locate(kube, volumeId);
      if (volume !== undefined) return { ...knownOf(volume), volumeId };
      if (map === undefined) return undefined;
      const context = { [VOLUME_ID_KEY]: map.metadata.name };
      return { volumeId, sizeBytes: await readVolumeBytes(kube, map), context };
    },
    grow: (volumeId, sizeBytes) => grow(kube, volumeId, sizeBytes),
    list: async () => {
      const path = `${GROUP}/rawstorvolumes?labelSelector=${LABELS.managedBy}%3D${CSI_DRIVER_NAME}`;
      const { items } = (await answered(kube({ method: "GET", path }))) as {
        readonly items: readonly RawstorVolume[];
      };
      const kept = items.filter(({ metadata }) => !isDataDeleted(metadata));
      return kept.map(knownOf).sort((a, b) => (a.volumeId < b.volumeId ? -1 : 1));
    },
    capacity: async (parameters) => roomFor(parsePolicy(parameters), await listTargets(kube)),
  };
}

/** Creates the RawstorVolume unless it already exists. */
async function make(
  { kube, refusals }: Calls,
  wanted: WantedVolume,
): Promise<Stored<RawstorVolume>> {
  const { parameters } = wanted;
  const name = volumeNameOf(wanted.name);
  const { [CLAIM_NAMESPACE]: namespace, [CLAIM_NAME]: claim = "" } = parameters;
  if (namespace === undefined) {
    throw invalid(`parameters.${CLAIM_NAMESPACE} is missing: set --extra-create-metadata`);
  }
  const { copies, failureDomain, locality, selector, ...layout } = parsePolicy(parameters);
  const { isEncrypted, qos, healingBytesPerSecond } = parseAccess(parameters);
  const names = { namespace, claim, volume: name };
  const policy = {
    ...layoutPolicyOf(layout),
    ...(isEncrypted ? { encryption: { secretRef: await stageSecretOf(kube, names) } } : {}),
    ...(copies === undefined ? {} : { redundancy: { copies } }),
    ...(failureDomain === undefined ? {} : { failureDomain }),
    ...(locality === undefined ? {} : { locality }),
    ...(selector === undefined ? {} : { selector }),
  };
  const volumeId = `${namespace}/${name}`;
  // A repeated call does not check the source, which may have been deleted since the first call.
  if (!(await isKept(kube, volumeId))) {
    await refusals.repeat(volumeId);
    const { sizeBytes, source } = await prepareContent(kube, wanted, namespace);
    const body = {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: { name, ...claimVolumeMetadata(claim) },
      // The reclaim policy of the PersistentVolume decides whether the data is deleted, through
      // DeleteVolume.
      spec: {
        size: quantityOf(sizeBytes),
        policy,
        qos,
        healingBytesPerSecond,
        source,
        deletionPolicy: "Retain",
      },
    };
    try {
      await kube({ method: "POST", path: `${GROUP}/namespaces/${namespace}/rawstorvolumes`, body });
    } catch (cause: unknown) {
      const isThere = cause instanceof KubeError && cause.status === 409;
      if (!isThere) throw failureOf(cause);
    }
  }
  const path = volumePath({ namespace, name });
  const found = (await answered(kube({ method: "GET", path }))) as Stored<RawstorVolume>;
  await assertAsWanted(kube, found, wanted);
  return found;
}

/**
 * Whether an earlier call has created the RawstorVolume and kept it. A volume that such a call has
 * discarded must not be returned, so its deletion is finished first.
 */
async function isKept(kube: KubeClient, volumeId: string): Promise<boolean> {
  const until = performance.now() + GONE_MS;
  for (;;) {
    const volume = await findVolume(kube, volumeId);
    if (volume === undefined) return false;
    if (volume.metadata.deletionTimestamp === undefined) {
      if (!isDataDeleted(volume.metadata)) return true;
      await discard(kube, volume);
    } else if (performance.now() > until) {
      const text = `RawstorVolume ${volumeId} is still being deleted`;
      throw new GrpcFailure(status.UNAVAILABLE, "NOT_READY", text);
    } else await delay(POLL_MS);
  }
}

/**
 * Waits until the volume's copies exist and hold the source's data. If capacity or the source is
 * missing, the volume is discarded: these failures are final for the provisioner, which never calls
 * DeleteVolume for it.
 */
async function allocated(
  { kube, refusals }: Calls,
  made: Stored<RawstorVolume>,
): Promise<KnownVolume> {
  const { volumeId } = knownOf(made);
  const allocation = ({ status: seen }: RawstorVolume) =>
    seen?.conditions?.find(({ type }) => type === conditions.ALLOCATED);
  const read: Read = async () => {
    const volume = await findVolume(kube, volumeId);
    if (volume === undefined) {
      // The operator retains the map if it was complete when the RawstorVolume was deleted.
      if (allocation(made)?.status !== "True") await discardUnbound(kube, made, Infinity);
      return undefined;
    }
    const { reason, message = "" } = allocation(volume) ?? {};
    const isSourceFull = reason === REASONS.StorageFull;
    const failure =
      reason === REASONS.Unschedulable || isSourceFull
        ? new GrpcFailure(status.RESOURCE_EXHAUSTED, "NO_ROOM", `no room: ${message}`)
        : sourceFailureOf(volume);
    if (failure === undefined) return volume;
    await discard(kube, volume);
    if (isSourceFull) await refusals.remember(volumeId, failure);
    throw failure;
  };
  return await waitFor(volumeId, read, ALLOCATED_MS, (volume) => {
    const found = allocation(volume);
    if (found?.status === "True") return undefined;
    return `is not allocated: ${found?.message ?? "the rawstor operator has not seen it"}`;
  });
}

async function grow(kube: KubeClient, volumeId: string, sizeBytes: number): Promise<number> {
  const { volume, map } = await locate(kube, volumeId);
  if (volume === undefined) {
    if (map === undefined) throw notFound(`no volume ${volumeId}`);
    const text = `RawstorMap ${map.metadata.name} cannot grow until a RawstorVolume adopts it`;
    throw new GrpcFailure(status.UNAVAILABLE, "NOT_READY", text);
  }
  const known = knownOf(volume);
  if (known.sizeBytes < sizeBytes) {
    // Check the room first, because OUT_OF_RANGE makes the resizer accept a smaller request.
    const maps = map === undefined ? [] : await readStripeMaps(kube, map);
    const targets = await listTargets(kube);
    const lack = missingGrowth(
      maps.map(({ spec }) => spec),
      sizeBytes,
      targets,
    );
    const { selector } = volume.spec.policy ?? {};
    const obstacle = lack && growthObstacleOf({ maps, selector, targets }, sizeBytes);
    if (obstacle !== undefined) {
      const text = `no room to grow: ${lack}; ${obstacle}; request less storage, or make room`;
      throw new GrpcFailure(status.OUT_OF_RANGE, "NO_ROOM", text);
    }
    const body = { spec: { size: quantityOf(sizeBytes) } };
    await answered(kube({ method: "PATCH", path: volumePath(volume.metadata), body }));
  }
  const read: Read = () => findVolume(kube, known.volumeId);
  return (await grown(known.volumeId, read, sizeBytes)).sizeBytes;
}

/** Waits until every copy has the new size. The added space must not be used before that. */
async function grown(volumeId: string, read: Read, sizeBytes: number): Promise<KnownVolume> {
  return await waitFor(volumeId, read, GROWN_MS, (volume) => {
    const { status: seen } = volume;
    const size = seen?.sizeBytes ?? 0;
    if (size >= sizeBytes) return undefined;
    assertNotStalled(volumeId, volume);
    const found = seen?.conditions?.find(({ type }) => type === conditions.RECONCILING);
    const why = found === undefined ? "" : `: ${found.message}`;
    return `has ${String(size)} bytes so far, not ${String(sizeBytes)}${why}`;
  });
}

/** A Stalled volume does not grow until its spec is corrected, so there is nothing to wait for. */
function assertNotStalled(volumeId: string, { metadata, status: seen }: RawstorVolume): void {
  const stalled = seen?.conditions?.find(({ type }) => type === conditions.STALLED);
  if (stalled?.status !== "True" || stalled.observedGeneration !== metadata.generation) return;
  // After FAILED_PRECONDITION the resizer would not try again while a pod uses the claim.
  throw unavailable(
    `RawstorVolume ${volumeId} cannot grow while it is Stalled: ${stalled.message}`,
  );
}

type Read = () => Promise<RawstorVolume | undefined>;

/** Polls the volume until `lack` reports no problem. On timeout, rejects with the last one. */
async function waitFor(
  volumeId: string,
  read: Read,
  forMs: number,
  lack: (volume: RawstorVolume) => string | undefined,
): Promise<KnownVolume> {
  const until = performance.now() + forMs;
  for (;;) {
    const volume = await read();
    if (volume === undefined) throw notFound(`RawstorVolume ${volumeId} was deleted`);
    const why = lack(volume);
    if (why === undefined) return knownOf(volume);
    if (performance.now() > until) {
      throw new GrpcFailure(status.UNAVAILABLE, "NOT_READY", `RawstorVolume ${volumeId} ${why}`);
    }
    await delay(POLL_MS);
  }
}

function knownOf({ metadata, spec, status: seen }: RawstorVolume): KnownVolume {
  const id = seen?.volumeId;
  return {
    volumeId: `${metadata.namespace ?? ""}/${metadata.name}`,
    sizeBytes: bytesOf(String(spec.size)),
    context: id === undefined ? {} : { [VOLUME_ID_KEY]: id },
  };
}
