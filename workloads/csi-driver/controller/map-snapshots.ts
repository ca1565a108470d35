// Snapshots as entries of RawstorMaps. The controller requests and deletes them there; the client
// that holds the volume's lease, or mds for an unused volume, does the work on the targets.
import { setTimeout as delay } from "node:timers/promises";

import type { MapSnapshot, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { parseVolumeHandle } from "#api/workload/claim-volume.ts";
import { isNoRoomFailure, snapshotOf } from "#api/workload/volume-snapshots.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { notFound, notNow, unavailable } from "../refusals.ts";
import type { Stored } from "./kube-objects.ts";
import { locate } from "./locate.ts";
import { nameUuidOf } from "./names.ts";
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
import type { KnownSnapshot, SnapshotFilter, Snapshots, WantedSnapshot } from "./volumes.ts";

const POLL_MS = 250;
/** The snapshotter asks again after its own timeout, which is longer. */
const TAKEN_MS = 60_000;
/** What an entry can hold; CSI also allows other characters. */
const ENTRY_NAME = /^[ -~]{1,128}$/;

/** Snapshots of the cluster behind `kube`. A call waits `takenMs` for a snapshot to be taken. */
export function mapSnapshots(kube: KubeClient, takenMs = TAKEN_MS): Snapshots {
  return {
    create: async (wanted) => await taken(kube, await request(kube, wanted), takenMs),
    remove: async (snapshotId) => {
      const key = parseSnapshotId(snapshotId);
      if (key === undefined) return;
      await changeEntry(kube, key, () => ({ kind: "delete-snapshot", id: key.id }));
    },
    list: (filter) => list(kube, filter),
  };
}

/** Lists the snapshot in the map of its volume, unless it is there. */
async function request(kube: KubeClient, { name, volumeId }: WantedSnapshot): Promise<SnapshotKey> {
  const id = nameUuidOf(name);
  const { map } = await locate(kube, volumeId);
  const labelled = await listMaps(kube, snapshotLabelOf(id));
  const gone = notFound(`source_volume_id: there is no volume ${volumeId}`);
  for (const { metadata, spec } of map === undefined ? labelled : [map, ...labelled]) {
    const entry = snapshotOf(spec, id);
    if (entry === undefined) continue;
    // Until it gets a final error, the snapshotter refuses to delete the VolumeSnapshot.
    const isOfDeleted = entry.owner === volumeId && metadata.deletionTimestamp !== undefined;
    if (isDeleted(entry)) throw isOfDeleted ? gone : beingDeleted(name);
    // The volume may have been deleted since the first call.
    if (entry.owner === volumeId) return { mapId: metadata.name, id };
    const text = `snapshot ${name} exists, and is of volume ${entry.owner ?? metadata.name}`;
    throw new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SOURCE", text);
  }
  if (map === undefined) throw gone;
  const key = { mapId: map.metadata.name, id };
  const snapshot = { id, name: ENTRY_NAME.test(name) ? name : id, owner: volumeId };
  await changeEntry(kube, key, ({ metadata }) => {
    if (metadata.deletionTimestamp !== undefined) throw gone;
    return { kind: "request-snapshot", snapshot };
  });
  return key;
}

/** CSI wants the call to last until the snapshot is cut, because applications resume after it. */
async function taken(kube: KubeClient, key: SnapshotKey, forMs: number): Promise<KnownSnapshot> {
  const until = performance.now() + forMs;
  for (;;) {
    const map = await readMap(kube, key.mapId);
    const entry = map && snapshotOf(map.spec, key.id);
    if (map === undefined || entry === undefined || isDeleted(entry)) {
      throw beingDeleted(snapshotIdOf(key));
    }
    if (entry.state === "Ready") return knownOf(map, entry);
    if (entry.state !== "Pending") {
      throw notNow(`snapshot ${entry.name} is lost: ${entry.failure ?? "no copy has it"}`);
    }
    const isLate = performance.now() > until;
    if (entry.failure !== undefined && (isLate || isNoRoomFailure(entry.failure))) {
      await withdraw(kube, key, entry.failure);
    } else if (isLate && map.metadata.deletionTimestamp !== undefined) {
      // Its targets may be lost for good, and the request would keep the map forever.
      await withdraw(kube, key, "its volume has been deleted");
    } else if (isLate) {
      const { lease } = map.spec;
      const who = lease === undefined ? "mds" : `the client on node ${lease.node}`;
      throw unavailable(`${who} has not taken the snapshot yet: see kubectl get rvol -o wide`);
    }
    await delay(POLL_MS);
  }
}

/**
 * Deletes a request whose attempts fail, and rejects with the cause: the caller would never delete
 * a snapshot whose id it has not received. Returns if the snapshot has been taken meanwhile.
 */
async function withdraw(kube: KubeClient, key: SnapshotKey, failure: string): Promise<void> {
  const isWithdrawn = await changeEntry(kube, key, ({ spec }) =>
    snapshotOf(spec, key.id)?.state === "Pending"
      ? { kind: "delete-snapshot", id: key.id }
      : undefined,
  );
  if (!isWithdrawn) return;
  const text = `the snapshot was not taken: ${failure}`;
  if (isNoRoomFailure(failure)) throw new GrpcFailure(status.RESOURCE_EXHAUSTED, "NO_ROOM", text);
  throw notNow(text);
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

/** The id of a deleted volume no longer leads to its map, so only a snapshot id saves the list. */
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

function beingDeleted(name: string): GrpcFailure {
  return new GrpcFailure(status.ABORTED, "PENDING", `snapshot ${name} is being deleted`);
}
