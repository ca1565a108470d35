// Keeps the readers of snapshots equal to the clones that still need them. It works from the maps,
// because the RawstorVolume of a clone or of its source may be gone while the copy runs.
import { errorMessage } from "#api/base/index.ts";
import type { MapSnapshot, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { READERS_MAX } from "#api/workload/rawstor/volume/volume-source.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { wasAllocated, type VolumeCall } from "#controllers/rawstor-volume/plan/plan.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import type { Live, Manager, Reader } from "#controllers/runtime/index.ts";

import { addSweeper, type Sweep, type SweepParts } from "./sweeper.ts";

const RETRY_MS = 5_000;

/** Adds and removes readers while this replica leads. */
export function keepSnapshotReaders(
  manager: Manager,
  parts: SweepParts & { readonly port: VolumePort },
): void {
  const view = manager.view([{ kind: MAP }, { kind: VOLUME }]);
  const sweep: Sweep = async (signal) => {
    const maps = view.reader.list(MAP);
    // Additions come first: a snapshot whose deletion is deferred goes with its last reader.
    const calls = [
      ...maps.flatMap((map) => additionOf(map, view.reader) ?? []),
      ...maps.flatMap((map) => removalsOf(map, view.reader)),
    ];
    const failed = new Set<string>();
    for (const call of calls) {
      try {
        if (!failed.has(call.id)) await parts.port.change(call, signal);
      } catch (cause: unknown) {
        if (signal.aborted) break;
        const fields = { map: call.id, error: errorMessage(cause) };
        parts.log.warn("the readers of a snapshot could not be changed", fields);
        failed.add(call.id);
      }
    }
    return failed.size === 0 ? Infinity : parts.clock.nowMs() + RETRY_MS;
  };
  addSweeper(manager, { name: "snapshot-readers", view, begin: () => sweep }, parts);
}

/** Targets do not store readers, so a reconstructed map lacks them. */
function additionOf(clone: Live<RawstorMap>, reader: Reader): VolumeCall | undefined {
  const { metadata, spec } = clone;
  if (spec.source === undefined || metadata.deletionTimestamp !== undefined) return undefined;
  const { volumeId, snapshotId: id } = spec.source;
  const snapshot = snapshotOf(reader.get(MAP, { namespace: "", name: volumeId })?.spec ?? {}, id);
  if (snapshot?.state !== "Ready" && snapshot?.state !== "Pending") return undefined;
  const { readers = [] } = snapshot;
  if (readers.includes(metadata.name) || readers.length >= READERS_MAX) return undefined;
  const change = { kind: "add-reader", id, reader: metadata.name } as const;
  return { kind: "change-map", id: volumeId, change };
}

function removalsOf({ metadata, spec }: Live<RawstorMap>, reader: Reader): readonly VolumeCall[] {
  const kind = "change-map";
  return (spec.snapshots ?? []).flatMap((snapshot): VolumeCall[] => {
    const { id, readers = [] } = snapshot;
    if (isAbandoned(snapshot)) {
      return [{ kind, id: metadata.name, change: { kind: "delete-snapshot", id } }];
    }
    return readers
      .filter((clone) => !isReading(clone, reader))
      .map((clone) => ({
        kind,
        id: metadata.name,
        change: { kind: "remove-reader", id, reader: clone },
      }));
  });
}

/** Whether the snapshot was marked for deletion by hand, or lost its readers with its map. */
function isAbandoned({ state, readers = [], deleteWhenRead }: MapSnapshot): boolean {
  return deleteWhenRead === true && readers.length === 0 && state !== "Deleting";
}

/** A clone without a map is about to get one, unless it is deleted or has lost its map. */
function isReading(id: string, reader: Reader): boolean {
  const map = reader.get(MAP, { namespace: "", name: id });
  if (map !== undefined) {
    return map.spec.source !== undefined && map.metadata.deletionTimestamp === undefined;
  }
  const volume = reader.list(VOLUME).find(({ metadata }) => metadata.uid === id);
  if (volume === undefined) return false;
  return volume.metadata.deletionTimestamp === undefined && !wasAllocated(volume);
}
