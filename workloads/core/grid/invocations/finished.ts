// Lists the durable calls that have ended, for as long as their results are kept.
import { escapeId } from "#api/workload/object-ids.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { compareBytes, parseKey } from "#workloads/core/grid/store/index.ts";

import type { Invocation } from "./invocation.ts";
import { finishedKey, KIND, kindRange } from "./keys.ts";
import { findInvocation } from "./records.ts";
import { TIME_DIGITS } from "./time-keys.ts";

/** An entry of the index of finished calls. */
export interface FinishedCall {
  /** Continues a listing after this entry. */
  readonly cursor: string;
  readonly id: string;
  /** Undefined if the result has expired or was replaced. */
  readonly call: Invocation | undefined;
}

/**
 * Iterates over the finished calls of a partition or of one object: by object, the newest first.
 * Must be consumed in the same event-loop turn.
 */
export function* finishedCalls(
  reader: RecordReader,
  { object, after }: { readonly object?: string | undefined; readonly after?: string | undefined },
  nowMs: number,
): Iterable<FinishedCall> {
  const { number } = reader;
  const keyOf = (name: string): Uint8Array => recordKeyOf(number, KIND.finished, name);
  const { start: first, end } =
    object === undefined
      ? kindRange(number, KIND.finished)
      : { start: keyOf(`${escapeId(object)} `), end: keyOf(`${escapeId(object)}!`) };
  const next = after === undefined ? first : keyOf(`${after}\0`);
  if (compareBytes(next, end) >= 0) return;
  for (const { key } of reader.scan({ start: compareBytes(next, first) > 0 ? next : first, end })) {
    const cursor = parseKey(key).entryKey;
    const id = cursor.slice(cursor.indexOf(" ") + 1 + TIME_DIGITS);
    const call = findInvocation(reader, id, nowMs);
    const isListed =
      call?.endedAtMs !== undefined &&
      compareBytes(key, finishedKey(number, call.object, call.endedAtMs, id)) === 0;
    yield { cursor, id, call: isListed ? call : undefined };
  }
}
