// A Basic shard's state other than its objects: its stored counters, and its pending writes in
// memory.
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import {
  dueKey,
  encodeRecord,
  entryKey,
  eventKey,
  objectKey,
  shardKey,
  type ObjectChange,
  type ObjectReader,
  type ObjectRecord,
  type Store,
  type StoreWrite,
} from "#workloads/core/grid/store/index.ts";

const NOTHING = new Uint8Array(0);

/** An object that was written and is not durable yet. */
export interface PendingObject {
  record: ObjectRecord | undefined;
  /** The object's entries that are not durable yet, in the order of their batches. */
  entries: Map<string, PendingEntry> | undefined;
  event: { readonly value: Uint8Array | undefined } | undefined;
  lastBatch: number;
}

interface PendingEntry {
  /** The entry's value; undefined if it is removed. */
  readonly value: Uint8Array | undefined;
  readonly batch: number;
}

/** Creates an empty record of an object's pending changes. */
export function newPending(batch: number): PendingObject {
  return { record: undefined, entries: undefined, event: undefined, lastBatch: batch };
}

/** A change of one record. */
export type RecordChange = Exclude<ObjectChange, { kind: "clear" }>;

/** Expands each "clear" among the changes into one change per removed entry. */
export function recordChanges(
  changes: readonly ObjectChange[],
  reader: ObjectReader,
): readonly RecordChange[] {
  if (changes.every((change) => change.kind !== "clear")) return changes;
  return changes.flatMap((change): readonly RecordChange[] => {
    if (change.kind !== "clear") return [change];
    const { id } = change;
    return Array.from(reader.keys(id), (key) => ({ kind: "entry", id, key, value: undefined }));
  });
}

/** Applies a change to the object's pending state. */
export function addPendingChange(pending: PendingObject, change: RecordChange): void {
  switch (change.kind) {
    case "record":
      pending.record = change.record;
      return;
    case "entry":
      pending.entries ??= new Map();
      pending.entries.delete(change.key);
      pending.entries.set(change.key, { value: change.value, batch: pending.lastBatch });
      return;
    case "event":
      pending.event = { value: change.value };
      return;
    case "due":
      return;
  }
}

/** Forgets the entries that are durable with this batch. A busy object is pending all the time. */
export function forgetDurable({ entries }: PendingObject, durableBatch: number): void {
  for (const [key, { batch }] of entries ?? []) {
    if (batch > durableBatch) return;
    entries?.delete(key);
  }
}

/** The changes that lead from the durable state of the object to its newest. */
export function* changesOf(id: string, pending: PendingObject | undefined): Iterable<ObjectChange> {
  if (pending?.record !== undefined) yield { kind: "record", id, record: pending.record };
  for (const [key, { value }] of pending?.entries ?? []) yield { kind: "entry", id, key, value };
  if (pending?.event !== undefined) yield { kind: "event", id, value: pending.event.value };
}

/** The counters that the shard's own record holds. */
export interface Counters {
  readonly index: number;
  readonly objects: number;
  readonly term: number;
  /** The newest call format that the shard's records may have. */
  readonly callFormat: number;
}

/** Encodes the counters as the shard's record. */
export function encodeCounters({ index, objects, term, callFormat }: Counters): Uint8Array {
  const writer = new WireWriter().varint(1, index).varint(2, objects);
  if (term > 0) writer.varint(3, term);
  if (callFormat > FIRST_CALL_FORMAT) writer.varint(4, callFormat - FIRST_CALL_FORMAT);
  return writer.finish();
}

/** Reads the shard's counters; zeros if it has no record. */
export function readCounters(store: Store, shard: number): Counters {
  let index = 0;
  let objects = 0;
  let term = 0;
  let callFormat = FIRST_CALL_FORMAT;
  const stored = store.get(shardKey(shard));
  if (stored !== undefined) {
    scanFields(stored.value, (number, varint) => {
      if (number === 1) index = varint;
      else if (number === 2) objects = varint;
      else if (number === 3) term = varint;
      else if (number === 4) callFormat = FIRST_CALL_FORMAT + varint;
    });
  }
  return { index, objects, term, callFormat };
}

/** The write that stores a change. */
export function encodeChange(shard: number, change: RecordChange, index: number): StoreWrite {
  switch (change.kind) {
    case "record":
      return {
        key: objectKey(shard, change.id),
        value: encodeRecord(change.record),
        index,
      };
    case "entry":
      return { key: entryKey(shard, change.id, change.key), value: change.value, index };
    case "event":
      return { key: eventKey(shard, change.id), value: change.value, index };
    case "due": {
      const value = change.isSet ? NOTHING : undefined;
      return { key: dueKey(shard, change.atMs, change.id), value, index };
    }
  }
}
