// What a Basic shard keeps beside its objects: its counters in the store, and in memory what is on
// its way there.
import type { ObjectChange, ObjectRecord, Store } from "#workloads/core/grid/store/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";
import { shardKey } from "#workloads/core/grid/store/index.ts";

/** An object that was written and is not durable yet. */
export interface PendingObject {
  record: ObjectRecord | undefined;
  /** Those of its entries that were. */
  entries: Map<string, Uint8Array | undefined> | undefined;
  event: { readonly value: Uint8Array | undefined } | undefined;
  lastBatch: number;
}

/** One of which nothing is remembered yet. */
export function newPending(batch: number): PendingObject {
  return { record: undefined, entries: undefined, event: undefined, lastBatch: batch };
}

/** The newest state is that after this change. */
export function remember(pending: PendingObject, change: ObjectChange): void {
  switch (change.kind) {
    case "record":
      pending.record = change.record;
      return;
    case "entry":
      (pending.entries ??= new Map()).set(change.key, change.value);
      return;
    case "event":
      pending.event = { value: change.value };
      return;
    case "due":
      return;
  }
}

/** What the record of the shard says; zeros if there is none. */
export function readCounters(
  store: Store,
  shard: number,
): { readonly index: number; readonly objects: number; readonly term: number } {
  let index = 0;
  let objects = 0;
  let term = 0;
  const stored = store.get(shardKey(shard));
  if (stored !== undefined) {
    scanFields(stored.value, (number, varint) => {
      if (number === 1) index = varint;
      else if (number === 2) objects = varint;
      else if (number === 3) term = varint;
    });
  }
  return { index, objects, term };
}
