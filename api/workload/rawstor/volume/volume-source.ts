// The changes of maps that make a clone. The operator first lists the clone as a reader of the
// snapshot, which defers the snapshot's deletion, and then creates the clone's map with `source`.
// mds copies the snapshot and removes `source`; the operator then removes the reader. Each step
// changes one map (docs/design/snapshots.md). `changeMap` of volume-map.ts applies these changes.
import type { MapSnapshot, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome, MapRefusal } from "./map-outcome.ts";
import { changeSnapshots, snapshotOf } from "./volume-snapshots.ts";

/** The most clones that read one snapshot at the same time. */
export const READERS_MAX = 64;

/** The operator's changes of readers, on the map that lists the snapshot. Both are idempotent. */
export type ReaderChange =
  | {
      readonly kind: "add-reader";
      readonly id: string;
      /** The id of the clone. */
      readonly reader: string;
      /**
       * Requests a snapshot with this owner for this reader alone. It is deleted with the reader.
       */
      readonly temporaryFor?: string;
    }
  /** Removes a reader, and begins the deletion of a snapshot that waited for its last reader. */
  | { readonly kind: "remove-reader"; readonly id: string; readonly reader: string };

/** The changes that mds makes to the map of a clone while it fills the clone. */
export type FillChange =
  /** Records progress. The holder has flushed everything below `filledBytes`. */
  | {
      readonly kind: "fill";
      readonly holder: string;
      readonly filledBytes: number;
      readonly totalBytes: number;
    }
  /**
   * The clone is complete, and clients may open it. Without `holder`, the targets have shown that
   * it was complete before its map was restored from a backup.
   */
  | { readonly kind: "filled"; readonly holder?: string };

/** Applies a change of a snapshot's readers to a map. */
export function changeReaders(spec: RawstorMapSpec, change: ReaderChange): MapOutcome {
  if (change.kind === "add-reader") return addReader(spec, change);
  const entry = snapshotOf(spec, change.id);
  if (entry?.readers?.includes(change.reader) !== true) return { kind: "same" };
  const { readers: before = [], ...rest } = entry;
  const readers = before.filter((one) => one !== change.reader);
  if (readers.length > 0) return withEntry(spec, { ...rest, readers });
  const unread = withEntry(spec, rest);
  if (entry.deleteWhenRead !== true) return unread;
  const deleted = changeSnapshots(unread.spec, { kind: "delete-snapshot", id: change.id });
  return deleted.kind === "changed" ? deleted : unread;
}

/** Applies a step of filling to a clone's map. */
export function changeFill(spec: RawstorMapSpec, change: FillChange): MapOutcome {
  const { source, ...filled } = spec;
  // The holder is checked even for a complete clone, because a former holder may have opened the
  // later stripes after the clone's user did.
  if (change.holder !== undefined && change.holder !== spec.lease?.holder) {
    return refused("Fenced", "another instance of mds fills the clone");
  }
  if (source === undefined) return { kind: "same" };
  if (change.kind === "fill") {
    const { filledBytes, totalBytes } = change;
    return { kind: "changed", spec: { ...spec, source: { ...source, filledBytes, totalBytes } } };
  }
  return { kind: "changed", spec: filled };
}

/** Why a new clone may not read a snapshot; undefined if it may. */
export function readObstacleOf(entry: MapSnapshot): string | undefined {
  if (entry.state === "Lost") return `is lost: ${entry.failure ?? "no current copy has it"}`;
  const isDeleted = entry.state === "Deleting" || entry.deleteWhenRead === true;
  return isDeleted ? "is being deleted" : undefined;
}

function addReader(
  before: RawstorMapSpec,
  { id, reader, temporaryFor }: Extract<ReaderChange, { kind: "add-reader" }>,
): MapOutcome {
  const known = snapshotOf(before, id);
  if (known?.readers?.includes(reader) === true) return { kind: "same" };
  if (known === undefined && temporaryFor !== undefined) {
    const snapshot = { id, name: `clone-${id}`, owner: temporaryFor };
    const outcome = changeSnapshots(before, { kind: "request-snapshot", snapshot });
    const entry = outcome.kind === "changed" ? snapshotOf(outcome.spec, id) : undefined;
    if (outcome.kind !== "changed" || entry === undefined) return outcome;
    return withEntry(outcome.spec, { ...entry, readers: [reader], deleteWhenRead: true });
  }
  // A deferred deletion has not touched the layer, so a reader that raced with it may still join.
  if (known === undefined || known.state === "Deleting" || known.state === "Lost") {
    const why = known === undefined ? "does not exist" : readObstacleOf(known);
    return refused("NoSnapshot", `snapshot ${id} ${why ?? ""}`);
  }
  const readers = [...(known.readers ?? []), reader];
  if (readers.length > READERS_MAX) {
    return refused("TooMany", `${String(READERS_MAX)} other clones are reading snapshot ${id}`);
  }
  return withEntry(before, { ...known, readers });
}

function withEntry(
  spec: RawstorMapSpec,
  entry: MapSnapshot,
): Extract<MapOutcome, { kind: "changed" }> {
  const snapshots = (spec.snapshots ?? []).map((one) => (one.id === entry.id ? entry : one));
  return { kind: "changed", spec: { ...spec, snapshots } };
}

function refused(reason: MapRefusal, message: string): MapOutcome {
  return { kind: "refused", reason, message };
}
