// Reads the indexes of pending and expired invocations.
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";
import { ByteReader } from "#workloads/core/grid/raft/index.ts";

import { indexKey, KIND, kindRange, parseIndexKey, type ListedInvocation } from "./keys.ts";
import { timeText } from "./time-keys.ts";

/**
 * Lists up to `limit` queued invocations that are due by `nowMs`, earliest first. An invocation
 * stays in the list while it runs, until it ends.
 */
export function waitingInvocations(
  reader: RecordReader,
  limit: number,
  nowMs = Number.POSITIVE_INFINITY,
): readonly ListedInvocation[] {
  const found: ListedInvocation[] = [];
  for (const { key } of reader.scan(kindRange(reader.number, KIND.waiting))) {
    const entry = parseIndexKey(key);
    if (found.length === limit || entry.atMs > nowMs) break;
    found.push(entry);
  }
  return found;
}

/** Lists up to `limit` queued invocations after `after` with their slots, whether due or not. */
export function queuedInvocationsAfter(
  reader: RecordReader,
  after: ListedInvocation | undefined,
  limit: number,
): readonly (ListedInvocation & { readonly slot: number })[] {
  const { start: first, end } = kindRange(reader.number, KIND.waiting);
  const start = after ? indexKey(reader.number, KIND.waiting, after.atMs, `${after.id}\0`) : first;
  const found = [];
  for (const { key, value } of reader.scan({ start, end })) {
    if (found.length === limit) break;
    found.push({ ...parseIndexKey(key), slot: new ByteReader(value).varint() });
  }
  return found;
}

/** An entry of the index of durable calls. */
export interface ListedDurableCall extends ListedInvocation {
  readonly object: string;
}

/**
 * Iterates over the durable calls that are due by `nowMs`, earliest first, including those that are
 * running. Must be consumed in the same event-loop turn.
 */
export function* dueDurableCalls(reader: RecordReader, nowMs: number): Iterable<ListedDurableCall> {
  const { start } = kindRange(reader.number, KIND.durableWaiting);
  const end = recordKeyOf(reader.number, KIND.durableWaiting, timeText(nowMs + 1));
  for (const { key, value } of reader.scan({ start, end })) {
    const fields = new ByteReader(value);
    fields.varint();
    yield { ...parseIndexKey(key), object: fields.text(fields.remaining) };
  }
}

/** Whether any record has expired, so that a `sweep` command has work to do. */
export function hasExpired(reader: RecordReader, nowMs: number): boolean {
  return expiredKeys(reader, nowMs, 1).length > 0;
}

/** The keys of up to `limit` entries of the expiry index that are due. */
export function expiredKeys(
  reader: RecordReader,
  nowMs: number,
  limit: number,
): readonly Uint8Array[] {
  const { start } = kindRange(reader.number, KIND.expiry);
  const end = recordKeyOf(reader.number, KIND.expiry, timeText(nowMs + 1));
  const keys: Uint8Array[] = [];
  for (const { key } of reader.scan({ start, end })) {
    if (keys.length === limit) break;
    keys.push(key);
  }
  return keys;
}
