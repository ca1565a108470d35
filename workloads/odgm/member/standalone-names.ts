// The collections of a store without an operator, by name. Their order is part of the shards'
// numbers: a new collection is appended, and none is ever removed.
import { systemKey, type Store } from "#workloads/core/grid/store/index.ts";

const KEY = "collections";

/** The names that a standalone store keeps, in the order of their shard numbers. */
export function standaloneNames(store: Store): readonly string[] {
  const stored = store.get(systemKey(KEY));
  if (stored === undefined) return [];
  return JSON.parse(Buffer.from(stored.value).toString("utf8")) as string[];
}

/** The store write that records these names. */
export function recordOfNames(names: readonly string[]) {
  return { key: systemKey(KEY), value: Buffer.from(JSON.stringify(names)), index: 0 };
}
