// Lists the durable calls that have ended, for as long as their results are kept.
import { escapeId } from "#api/workload/oaas/classes/object-ids.ts";
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";
import { compareBytes, parseKey, type StoreRange } from "#workloads/core/grid/store/index.ts";

import type { StoredCall } from "./invocation.ts";
import { finishedKey, KIND, kindRange } from "./keys.ts";
import { findInvocation } from "./records.ts";
import { TIME_DIGITS } from "./time-keys.ts";

/** The index of the finished calls of a partition or of one object: by object, the newest first. */
export function finishedRange(shard: number, object?: string): StoreRange {
  if (object === undefined) return kindRange(shard, KIND.finished);
  const keyOf = (rest: string): Uint8Array =>
    recordKeyOf(shard, KIND.finished, escapeId(object) + rest);
  return { start: keyOf(" "), end: keyOf("!") };
}

/** The call of a key in that index; undefined if its result has expired or was replaced. */
export function finishedCallAt(
  reader: RecordReader,
  key: Uint8Array,
  nowMs: number,
): StoredCall | undefined {
  const name = parseKey(key).entryKey;
  const id = name.slice(name.indexOf(" ") + 1 + TIME_DIGITS);
  const call = findInvocation(reader, id, nowMs);
  if (call?.endedAtMs === undefined) return undefined;
  const own = finishedKey(reader.number, call.object, call.endedAtMs, id);
  return compareBytes(key, own) === 0 ? { id, call } : undefined;
}
