// DeleteVolume, the only way by which the data of a claim is removed. It deletes the map itself and
// does not rely on the RawstorVolume, which may be gone or in the middle of releasing its map.
import { setTimeout as delay } from "node:timers/promises";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import {
  isClaimVolume,
  isIncomplete,
  parseVolumeHandle,
} from "#api/workload/rawstor/claim-volume.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { notNow } from "../refusals.ts";
import { listTargets, mapPath, orMissing, volumePath, type Stored } from "./kube-objects.ts";
import { findPersistentVolume, findVolume, locate } from "./locate.ts";
import { assertNotPaused, readMap } from "./snapshot-entries.ts";

/** A map changes several times in a row while mds deletes its snapshots. */
const ATTEMPTS_MAX = 40;
const AGAIN_MS = 100;

/**
 * Deletes the volume with its data; succeeds if it is already gone. Rejects with
 * FAILED_PRECONDITION while a node has it or another RawstorVolume has adopted it, and with
 * UNAVAILABLE while its map is paused.
 */
export async function removeVolume(kube: KubeClient, volumeId: string): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await removeOnce(kube, volumeId);
      return;
    } catch (failure: unknown) {
      const cause = failure instanceof Error ? failure.cause : undefined;
      const isOvertaken = cause instanceof KubeError && cause.status === 409;
      if (!isOvertaken || attempt === ATTEMPTS_MAX) throw failure;
    }
    await delay(AGAIN_MS);
  }
}

async function removeOnce(kube: KubeClient, volumeId: string): Promise<void> {
  const { volume, map } = await locate(kube, volumeId);
  assertNotPaused(map);
  const named = volume?.metadata;
  const isByHand = named !== undefined && !isClaimVolume(named) && handleOf(named) === volumeId;
  if (isByHand && volume?.spec.deletionPolicy !== "Delete") {
    // The RawstorVolume's own deletionPolicy decides whether its data is deleted.
    await orMissing(kube({ method: "DELETE", path: volumePath(named) }));
    return;
  }
  if (map !== undefined && map.metadata.deletionTimestamp === undefined) {
    assertOwn(volumeId, map, volume);
    await assertDetached(kube, volumeId, map);
  }
  if (volume !== undefined) await mark(kube, volume);
  if (map !== undefined) {
    // If a node attaches meanwhile, the precondition fails, and the next attempt sees the
    // attachment.
    const body = { preconditions: { resourceVersion: map.metadata.resourceVersion } };
    await orMissing(kube({ method: "DELETE", path: mapPath(map.metadata.name), body }));
  }
  if (volume !== undefined) await remove(kube, volume);
}

/**
 * Deletes a RawstorVolume that was never handed out, with any data that it may get meanwhile.
 * Rejects while its map is paused: the volume may have been handed out after a backup of etcd.
 */
export async function discard(kube: KubeClient, volume: Stored<RawstorVolume>): Promise<void> {
  assertNotPaused(await readMap(kube, volume.metadata.uid));
  await mark(kube, volume);
  await remove(kube, volume);
}

/**
 * Deletes a volume that no pod had used up to `unusedEpoch`. The volume is kept if it has a
 * PersistentVolume, may have been mounted since, or is paused. If its RawstorVolume is gone, for
 * example with its namespace, the remaining map is deleted.
 */
export async function discardUnbound(
  kube: KubeClient,
  { metadata }: Stored<RawstorVolume>,
  unusedEpoch: number,
): Promise<void> {
  const volumeId = handleOf(metadata);
  if ((await findPersistentVolume(kube, volumeId)) !== undefined) return;
  const before = await readMap(kube, metadata.uid);
  if (before !== undefined && mayHoldData(before, unusedEpoch)) return;
  const volume = await findVolume(kube, volumeId);
  if (volume?.metadata.uid === metadata.uid) await discard(kube, volume);
  const map = await readMap(kube, metadata.uid);
  if (map === undefined || map.metadata.deletionTimestamp !== undefined) return;
  if (map.spec.volume !== undefined && map.spec.volume.uid !== metadata.uid) return;
  await orMissing(kube({ method: "DELETE", path: mapPath(metadata.uid) }));
}

/** A volume gets epoch 1 when its objects are created, and a higher one with each mount. */
function mayHoldData(map: Stored<RawstorMap>, unusedEpoch: number): boolean {
  if (isPaused(map)) return true;
  return !isIncomplete(map.spec) && map.spec.epoch > Math.max(1, unusedEpoch);
}

function handleOf(key: { readonly namespace?: string; readonly name: string }): string {
  return `${key.namespace ?? ""}/${key.name}`;
}

/** A node cannot detach while no current copy is available. Such a volume may still be deleted. */
async function assertDetached(
  kube: KubeClient,
  volumeId: string,
  { spec }: RawstorMap,
): Promise<void> {
  const node = attachmentOf(spec)?.node;
  if (node === undefined) return;
  const current = copiesIn(spec, "Current").map(({ target }) => target);
  const isServed = (await listTargets(kube))
    .filter(({ metadata }) => current.includes(metadata.name))
    .some((target) => servingConditionOf(target)?.status === "True");
  if (isServed) throw notNow(`volume ${volumeId} is still attached to node ${node}`);
}

function assertOwn(
  volumeId: string,
  { spec }: RawstorMap,
  volume: Stored<RawstorVolume> | undefined,
): void {
  const owner = spec.volume;
  if (owner === undefined || volume === undefined) return;
  // The claim's RawstorVolume keeps its name when the volume is bound in another namespace.
  const isMoved =
    owner.name === parseVolumeHandle(volumeId)?.name && isClaimVolume(volume.metadata);
  const isOwn = isMoved || handleOf(owner) === volumeId;
  if (isOwn && handleOf(owner) === handleOf(volume.metadata)) return;
  throw notNow(
    `RawstorVolume ${handleOf(owner)} has adopted the data of ${volumeId}: ` +
      "delete it, or set the reclaim policy of this PersistentVolume to Retain",
  );
}

async function mark(kube: KubeClient, { metadata }: Stored<RawstorVolume>): Promise<void> {
  const body = {
    metadata: { uid: metadata.uid, annotations: { [ANNOTATIONS.deleteData]: metadata.uid } },
    spec: { deletionPolicy: "Delete" },
  };
  await orMissing(kube({ method: "PATCH", path: volumePath(metadata), body }));
}

async function remove(kube: KubeClient, { metadata }: Stored<RawstorVolume>): Promise<void> {
  const body = { preconditions: { uid: metadata.uid } };
  await orMissing(kube({ method: "DELETE", path: volumePath(metadata), body }));
}
