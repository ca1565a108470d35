// The part of a partition's state machine that tracks durable invocations. It is deterministic: it
// uses only its arguments and the stored records. The keys have an empty object id, so these
// records sort before all objects:
//
//   kind  key                 value
//   16    id                  the invocation (invocation.ts)
//   17    expiry time | id    slot varint    expiry index: records to delete at that time
//   18    due time | id       slot varint    waiting index: queued invocations that have not ended
//
// Times are milliseconds as twelve hexadecimal digits, so both indexes sort by time.
import { assertNever } from "#api/base/index.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import type { Invocation, InvocationResult } from "./invocation.ts";
import {
  decodeInvocation,
  encodeInvocation,
  RESULT_BYTES_MAX,
  slotOfInvocation,
} from "./invocation.ts";

const INVOCATION = 16;
const EXPIRY = 17;
const WAITING = 18;
/** The range of record kinds that belong to invocations: `first` to `waiting`, inclusive. */
export const INVOCATION_KINDS = { first: INVOCATION, waiting: WAITING } as const;
const TIME_DIGITS = 12;
/** Most expired invocations that one command deletes. */
const SWEPT_MAX = 32;

/**
 * Applies an invocation command at time `nowMs`, after deleting some expired records. The caller
 * must have checked that this partition owns the invocation's slot.
 */
export function runInvocation(
  command: InvocationCommand,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  sweep(writer, nowMs);
  switch (command.kind) {
    case "open":
      return open(command, writer, nowMs);
    case "start":
      return start(command, writer, nowMs);
    case "end":
      return end(command, writer, nowMs);
    case "drop":
      return drop(command, writer, nowMs);
    case "sweep":
      return { kind: "done" };
    default:
      return assertNever(command);
  }
}

/** Returns the invocation with this id, or undefined if there is none or it has expired. */
export function findInvocation(
  reader: RecordReader,
  id: string,
  nowMs: number,
): Invocation | undefined {
  const stored = reader.get(recordKeyOf(reader.number, INVOCATION, id));
  if (stored === undefined) return undefined;
  const invocation = decodeInvocation(stored.value);
  return (invocation.expiresAtMs ?? nowMs + 1) > nowMs ? invocation : undefined;
}

/** Whether this is the latest attempt of a running invocation, the only one that may end it. */
export function isCurrentAttempt(
  reader: RecordReader,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  nowMs: number,
): boolean {
  const existing = findInvocation(reader, id, nowMs);
  return existing?.state === "running" && existing.attempt === attempt;
}

/** An index entry: the id of an invocation, and its due time or expiry time. */
export interface ListedInvocation {
  readonly id: string;
  readonly atMs: number;
}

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
  for (const { key } of reader.scan(kindRange(reader.number, WAITING))) {
    const entry = parseIndexKey(key);
    if (found.length === limit || entry.atMs > nowMs) break;
    found.push(entry);
  }
  return found;
}

/** Whether any record has expired, so that a `sweep` command would delete something. */
export function hasExpired(reader: RecordReader, nowMs: number): boolean {
  return expiredKeys(reader, nowMs, 1).length > 0;
}

/**
 * Deletes the local records of a queued invocation whose slot has moved to another partition, so
 * that the local queue stops trying to start it.
 */
export function deleteMovedInvocation(
  { id, atMs }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
): void {
  writer.set(indexKey(writer.number, WAITING, atMs, id), undefined);
  writer.set(recordKeyOf(writer.number, INVOCATION, id), undefined);
}

/**
 * Whether a store key of a partition is the key of an invocation or of one of its index entries.
 */
export function isInvocationRecord(key: Uint8Array): boolean {
  const kind = key[5] ?? 0;
  return key[4] === 0 && kind >= INVOCATION && kind <= WAITING;
}

/** Returns the slot to which an invocation record or an index entry belongs. */
export function slotOfInvocationRecord(key: Uint8Array, value: Uint8Array): number {
  return key[5] === INVOCATION ? slotOfInvocation(value) : new ByteReader(value).varint();
}

/** Stores a new invocation in the state `queued`, due at `atMs`. */
export function putQueued(
  id: string,
  head: Omit<Invocation, "atMs" | "attempt" | "expiresAtMs" | "result" | "state">,
  writer: RecordWriter,
  atMs: number,
): void {
  putIndexEntry(writer, WAITING, atMs, { id, slot: head.slot });
  const fresh = { result: undefined, attempt: 0, expiresAtMs: undefined };
  putInvocation(writer, id, { ...head, ...fresh, atMs, state: "queued" });
}

/**
 * Deletes an invocation and its index entries, if it exists. An attempt that is still running can
 * then no longer store its result.
 */
export function deleteQueued(id: string, writer: RecordWriter): void {
  const key = recordKeyOf(writer.number, INVOCATION, id);
  const stored = writer.get(key);
  if (stored === undefined) return;
  const { atMs, expiresAtMs, work } = decodeInvocation(stored.value);
  if (work !== undefined) writer.set(indexKey(writer.number, WAITING, atMs, id), undefined);
  if (expiresAtMs !== undefined) {
    writer.set(indexKey(writer.number, EXPIRY, expiresAtMs, id), undefined);
  }
  writer.set(key, undefined);
}

function open(
  { kind: _, id, work, ...head }: Extract<InvocationCommand, { kind: "open" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findInvocation(writer, id, nowMs);
  if (existing !== undefined) {
    if (existing.fingerprint !== head.fingerprint) return { kind: "reused" };
    // A leader sends no second `open` while it runs an invocation. So a synchronous invocation that
    // is still `running` was abandoned, and a synchronous retry takes it over with a new attempt.
    const isAbandoned = existing.state === "running" && existing.work === undefined;
    return isAbandoned && work === undefined
      ? beginAttempt(writer, id, existing)
      : { kind: "known" };
  }
  const fresh = { ...head, work, result: undefined, atMs: nowMs, attempt: 0 };
  if (work === undefined) {
    const expiresAtMs = nowMs + head.ttlMs;
    putIndexEntry(writer, EXPIRY, expiresAtMs, { id, slot: head.slot });
    return beginAttempt(writer, id, { ...fresh, state: "running", expiresAtMs });
  }
  putQueued(id, { ...head, work }, writer, nowMs);
  return { kind: "queued" };
}

function start(
  { id, atMs }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findInvocation(writer, id, nowMs);
  if (existing?.work !== undefined) return beginAttempt(writer, id, existing);
  // The invocation has ended or was deleted. Its index entry can remain, because a slot move copies
  // records but not later deletions, so the entry is removed here.
  writer.set(indexKey(writer.number, WAITING, atMs, id), undefined);
  return { kind: "superseded" };
}

function beginAttempt(writer: RecordWriter, id: string, existing: Invocation): InvocationOutcome {
  const attempt = existing.attempt + 1;
  putInvocation(writer, id, { ...existing, state: "running", attempt });
  return { kind: "begun", attempt };
}

function end(
  command: Extract<InvocationCommand, { kind: "end" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const existing = findInvocation(writer, id, nowMs);
  if (existing === undefined || !isCurrentAttempt(writer, command, nowMs)) {
    return { kind: "superseded" };
  }
  const { number } = writer;
  const { slot, ttlMs, atMs } = existing;
  if (existing.work !== undefined) writer.set(indexKey(number, WAITING, atMs, id), undefined);
  if (existing.expiresAtMs !== undefined) {
    writer.set(indexKey(number, EXPIRY, existing.expiresAtMs, id), undefined);
  }
  const expiresAtMs = nowMs + ttlMs;
  putIndexEntry(writer, EXPIRY, expiresAtMs, { id, slot });
  const result = limitResultSize(command.result);
  putInvocation(writer, id, { ...existing, state: "ended", work: undefined, expiresAtMs, result });
  return { kind: "done" };
}

function drop(
  command: Extract<InvocationCommand, { kind: "drop" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const existing = findInvocation(writer, id, nowMs);
  const isCurrent = isCurrentAttempt(writer, command, nowMs);
  // A queued invocation (it has no expiry time yet) is never dropped: the queue retries it.
  if (existing?.expiresAtMs === undefined || !isCurrent) return { kind: "superseded" };
  writer.set(indexKey(writer.number, EXPIRY, existing.expiresAtMs, id), undefined);
  writer.set(recordKeyOf(writer.number, INVOCATION, id), undefined);
  return { kind: "done" };
}

/** Replaces a response above RESULT_BYTES_MAX with a `too-large` result, which keeps its size. */
function limitResultSize(result: InvocationResult): InvocationResult {
  if (result.kind !== "answered" || result.response.byteLength <= RESULT_BYTES_MAX) return result;
  return { kind: "too-large", bytes: result.response.byteLength };
}

function sweep(writer: RecordWriter, nowMs: number): void {
  for (const key of expiredKeys(writer, nowMs, SWEPT_MAX)) {
    const { atMs, id } = parseIndexKey(key);
    writer.set(key, undefined);
    const invocationKey = recordKeyOf(writer.number, INVOCATION, id);
    const stored = writer.get(invocationKey);
    // The index entry may be stale: an invocation that came back with its slot can have another
    // expiry time.
    const isExpired = stored !== undefined && decodeInvocation(stored.value).expiresAtMs === atMs;
    if (isExpired) writer.set(invocationKey, undefined);
  }
}

function expiredKeys(reader: RecordReader, nowMs: number, limit: number): readonly Uint8Array[] {
  const { start } = kindRange(reader.number, EXPIRY);
  const end = recordKeyOf(reader.number, EXPIRY, timeText(nowMs + 1));
  const keys: Uint8Array[] = [];
  for (const { key } of reader.scan({ start, end })) {
    if (keys.length === limit) break;
    keys.push(key);
  }
  return keys;
}

function putInvocation(writer: RecordWriter, id: string, invocation: Invocation): void {
  writer.set(recordKeyOf(writer.number, INVOCATION, id), encodeInvocation(invocation));
}

function putIndexEntry(
  writer: RecordWriter,
  kind: number,
  atMs: number,
  { id, slot }: { readonly id: string; readonly slot: number },
): void {
  const value = new ByteWriter();
  value.varint(slot);
  writer.set(indexKey(writer.number, kind, atMs, id), value.finish());
}

function indexKey(shard: number, kind: number, atMs: number, id: string): Uint8Array {
  return recordKeyOf(shard, kind, `${timeText(atMs)}${id}`);
}

function parseIndexKey(key: Uint8Array): ListedInvocation {
  const name = parseKey(key).entryKey;
  return { atMs: Number.parseInt(name.slice(0, TIME_DIGITS), 16), id: name.slice(TIME_DIGITS) };
}

function timeText(atMs: number): string {
  return atMs.toString(16).padStart(TIME_DIGITS, "0");
}

function kindRange(shard: number, kind: number) {
  return { start: recordKeyOf(shard, kind, ""), end: recordKeyOf(shard, kind + 1, "") };
}
