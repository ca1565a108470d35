// Snapshots as entries of RawstorMaps. The controller requests and deletes them there; the client
// that holds the volume's lease, or mds for an unused volume, does the work on the targets.
//
// csi-snapshotter keeps a deleted VolumeSnapshot until CreateSnapshot succeeds or fails with a
// final code, and never deletes a snapshot whose id it has not received. So a call deletes its
// entry before it fails for good. UNAVAILABLE, ABORTED and RESOURCE_EXHAUSTED are not final there.
// @NOTE CSI prescribes RESOURCE_EXHAUSTED for a lack of room. This driver answers
// FAILED_PRECONDITION, because the deletions that make room would otherwise wait for room. Only
// while a move of a copy can make room does the entry stay.
import { setTimeout as delay } from "node:timers/promises";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { MapSnapshot, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { parseSnapshotFailure } from "#api/workload/older-texts.ts";
import { parseVolumeHandle } from "#api/workload/rawstor/claim-volume.ts";
import { snapshotOf, type SnapshotChange } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { notFound, notNow, unavailable } from "../refusals.ts";
import { listTargets, orMissing, SNAPSHOT_GROUP, type Stored } from "./kube-objects.ts";
import { findVolume, locate } from "./locate.ts";
import { nameUuidOf } from "./names.ts";
import { getsSnapshotRoom } from "./room-moves.ts";
import { RoomRefusals } from "./room-refusals.ts";
import type { SnapshotKey } from "./snapshot-entries.ts";
import {
  changeEntry,
  isDeleted,
  listMaps,
  parseSnapshotId,
  readMap,
  snapshotIdOf,
  snapshotLabelOf,
} from "./snapshot-entries.ts";
import { readStripeMaps } from "./stripe-maps.ts";
import type { KnownSnapshot, SnapshotFilter, Snapshots, WantedSnapshot } from "./volumes.ts";

const POLL_MS = 250;
/** While a copy moves, each poll lists the targets. */
const MOVE_POLL_MS = 2_000;
/** The snapshotter retries after its own timeout, which is longer than this one. */
const TAKEN_MS = 60_000;
/** The names that a map entry can hold. CSI also allows other characters. */
const ENTRY_NAME = /^[ -~]{1,128}$/;

/** The state that the calls of one process share. */
interface Calls {
  readonly kube: KubeClient;
  readonly refusals: RoomRefusals;
  readonly takenMs: number;
}

/**
 * Implements `Snapshots` on the cluster that `kube` connects to. A call waits up to `takenMs` for a
 * snapshot to be taken.
 */
export function mapSnapshots(kube: KubeClient, takenMs = TAKEN_MS): Snapshots {
  const calls = { kube, refusals: new RoomRefusals(kube), takenMs };
  return {
    create: async (wanted) => await taken(calls, await request(calls, wanted), wanted),
    remove: async (snapshotId) => {
      const key = parseSnapshotId(snapshotId);
      if (key === undefined) return;
      await changeEntry(kube, key, () => ({ kind: "delete-snapshot", id: key.id }));
    },
    list: (filter) => list(kube, filter),
  };
}

/** Adds the snapshot to the map of its volume, unless the map already lists it. */
async function request(
  { kube, refusals }: Calls,
  { name, volumeId }: WantedSnapshot,
): Promise<SnapshotKey> {
  const id = nameUuidOf(name);
  const { map, fileSystem = "" } = await locate(kube, volumeId);
  const labelled = await listMaps(kube, snapshotLabelOf(id));
  for (const { metadata, spec } of map === undefined ? labelled : [map, ...labelled]) {
    const entry = snapshotOf(spec, id);
    if (entry === undefined || isDeleted(entry)) continue;
    // The volume may have been deleted since the first call.
    if (entry.owner === volumeId) return { mapId: metadata.name, id };
    const text = `snapshot ${name} exists, and is of volume ${entry.owner ?? metadata.name}`;
    throw new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SOURCE", text);
  }
  const gone = notFound(`source_volume_id: there is no volume ${volumeId}`);
  if (map === undefined) throw gone;
  await refusals.repeat(name);
  const key = { mapId: map.metadata.name, id };
  const snapshot = { id, name: ENTRY_NAME.test(name) ? name : id, owner: volumeId };
  const decide = ({ metadata }: Stored<RawstorMap>): SnapshotChange => {
    if (metadata.deletionTimestamp !== undefined) throw gone;
    return { kind: "request-snapshot", snapshot };
  };
  await changeEntry(kube, key, decide, { [ANNOTATIONS.fileSystem]: fileSystem });
  return key;
}

/** CSI wants the call to last until the snapshot is cut, because applications resume after it. */
async function taken(
  { kube, refusals, takenMs }: Calls,
  key: SnapshotKey,
  wanted: WantedSnapshot,
): Promise<KnownSnapshot> {
  const until = performance.now() + takenMs;
  for (;;) {
    const map = await readMap(kube, key.mapId);
    const entry = map && snapshotOf(map.spec, key.id);
    if (map === undefined || entry === undefined || isDeleted(entry)) {
      throw notNow(`snapshot ${snapshotIdOf(key)} is being deleted`);
    }
    if (entry.state === "Ready") return knownOf(map, entry);
    const isLate = performance.now() > until;
    const isMoving = await observeRoomMove(kube, map, entry);
    const obstacle = isMoving ? undefined : obstacleOf(map, entry, isLate);
    const cause = obstacle ?? (await observeAbandonment(kube, wanted));
    if (cause !== undefined && (await withdraw(kube, key))) {
      const failure = notNow(`the snapshot was not taken: ${cause}`);
      if (parseSnapshotFailure(cause).isNoRoom) await refusals.remember(wanted.name, failure);
      throw failure;
    }
    if (cause === undefined && isLate) {
      if (isMoving) throw unavailable("a copy moves to a target with room: see kubectl get rvol");
      const { lease } = map.spec;
      const who = lease === undefined ? "mds" : `the client on node ${lease.node}`;
      throw unavailable(`${who} has not taken the snapshot yet: see kubectl get rvol -o wide`);
    }
    await delay(isMoving ? MOVE_POLL_MS : POLL_MS);
  }
}

/** Whether a target has refused the snapshot, and the operator makes room by moving a copy. */
async function observeRoomMove(
  kube: KubeClient,
  map: Stored<RawstorMap>,
  { state, failure }: MapSnapshot,
): Promise<boolean> {
  const { shortage } = parseSnapshotFailure(failure);
  const owner = map.spec.volume;
  if (state !== "Pending" || shortage === undefined || owner === undefined) return false;
  const volume = await findVolume(kube, `${owner.namespace}/${owner.name}`);
  if (volume === undefined || map.metadata.deletionTimestamp !== undefined) return false;
  const [maps, targets] = [await readStripeMaps(kube, map), await listTargets(kube)];
  return getsSnapshotRoom({ maps, selector: volume.spec.policy?.selector, targets }, shortage);
}

/** Why waiting for a Pending or Lost snapshot is pointless; undefined if it may still be taken. */
function obstacleOf(
  { metadata }: Stored<RawstorMap>,
  { state, failure }: MapSnapshot,
  isLate: boolean,
): string | undefined {
  if (state === "Lost") return `it is lost: ${failure ?? "no copy has it"}`;
  if (failure !== undefined && (isLate || parseSnapshotFailure(failure).isNoRoom)) return failure;
  // The map's targets may be lost for good, and the request would keep the map forever.
  const isOrphan = isLate && metadata.deletionTimestamp !== undefined;
  return isOrphan ? "its volume has been deleted" : undefined;
}

/** The snapshotter keeps calling for a deleted VolumeSnapshot until it gets a final answer. */
async function observeAbandonment(
  kube: KubeClient,
  { content }: WantedSnapshot,
): Promise<string | undefined> {
  if (content === undefined) return undefined;
  const path = `${SNAPSHOT_GROUP}/volumesnapshotcontents/${encodeURIComponent(content)}`;
  const found = (await orMissing(kube({ method: "GET", path }))) as Stored<object> | undefined;
  const isWanted = found !== undefined && found.metadata.deletionTimestamp === undefined;
  return isWanted ? undefined : "its VolumeSnapshot has been deleted";
}

/** Deletes a snapshot that is not Ready. False if it has been taken or deleted meanwhile. */
function withdraw(kube: KubeClient, key: SnapshotKey): Promise<boolean> {
  return changeEntry(kube, key, ({ spec }) =>
    snapshotOf(spec, key.id)?.state === "Ready"
      ? undefined
      : { kind: "delete-snapshot", id: key.id },
  );
}

async function list(kube: KubeClient, filter: SnapshotFilter): Promise<readonly KnownSnapshot[]> {
  const { snapshotId, volumeId } = filter;
  const all = (await mapsFor(kube, filter)).flatMap((map) =>
    (map.spec.snapshots ?? [])
      // Entries of further stripes and the temporary snapshots of clones name no CSI volume.
      .filter(({ owner = "" }) => parseVolumeHandle(owner) !== undefined)
      .filter((entry) => entry.state !== "Pending" && !isDeleted(entry))
      .map((entry) => knownOf(map, entry)),
  );
  return all
    .filter((one) => snapshotId === undefined || one.snapshotId === snapshotId)
    .filter((one) => volumeId === undefined || one.volumeId === volumeId)
    .sort((a, b) => (a.snapshotId < b.snapshotId ? -1 : 1));
}

/**
 * The id of a deleted volume no longer leads to its map, so all maps must be listed unless the
 * filter has a snapshot id.
 */
async function mapsFor(
  kube: KubeClient,
  { snapshotId }: SnapshotFilter,
): Promise<readonly Stored<RawstorMap>[]> {
  if (snapshotId === undefined) return await listMaps(kube);
  const key = parseSnapshotId(snapshotId);
  const map = key && (await readMap(kube, key.mapId));
  return map === undefined ? [] : [map];
}

function knownOf({ metadata }: Stored<RawstorMap>, entry: MapSnapshot): KnownSnapshot {
  return {
    snapshotId: snapshotIdOf({ mapId: metadata.name, id: entry.id }),
    volumeId: entry.owner ?? "",
    sizeBytes: entry.sizeBytes ?? 0,
    createdAt: new Date(entry.time ?? 0),
    isReady: entry.state === "Ready",
  };
}
