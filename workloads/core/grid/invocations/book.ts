// The invocations of a partition as a part of its state machine: the same on every replica, for it
// looks at nothing but its arguments and the records. The records have the empty id, so they lie
// before all objects:
//
//   16  id                  ->  the invocation
//   17  when it ends | id   ->  slot varint       of those that are forgotten some day
//   18  when it came | id   ->  slot varint       of those that wait to be carried out
//
// Times are twelve hexadecimal digits of milliseconds, so that both lists are in their order.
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
const ENDING = 17;
const WAITING = 18;
/** The kinds of these records are `first` to `waiting`. */
export const INVOCATION_KINDS = { first: INVOCATION, waiting: WAITING } as const;
const TIME_DIGITS = 12;
/** Forgotten by one command at most. */
const SWEPT_MAX = 32;

/** Runs a command at this time. Whether the slot of the invocation is here was looked at before. */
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

/** The invocation with this id, unless its time is over. */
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

/** Whether a result of this attempt would be taken. */
export function isCurrentAttempt(
  reader: RecordReader,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  nowMs: number,
): boolean {
  const known = findInvocation(reader, id, nowMs);
  return known?.state === "running" && known.attempt === attempt;
}

/** An invocation in one of the lists, and its time there. */
export interface ListedInvocation {
  readonly id: string;
  readonly atMs: number;
}

/** Those that are due or being carried out, the oldest first. */
export function waitingInvocations(
  reader: RecordReader,
  limit: number,
  nowMs = Number.POSITIVE_INFINITY,
): readonly ListedInvocation[] {
  const found: ListedInvocation[] = [];
  for (const { key } of reader.scan(kindRange(reader.number, WAITING))) {
    const one = listed(key);
    if (found.length === limit || one.atMs > nowMs) break;
    found.push(one);
  }
  return found;
}

/** Whether there is something to sweep. */
export function hasExpired(reader: RecordReader, nowMs: number): boolean {
  return expired(reader, nowMs, 1).length > 0;
}

/** What was to be started has gone with its slot: nothing is left of it here. */
export function forgetMoved(
  { id, atMs }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
): void {
  writer.set(listKey(writer.number, WAITING, atMs, id), undefined);
  writer.set(recordKeyOf(writer.number, INVOCATION, id), undefined);
}

/** Whether the record, one of the partition's own, is of an invocation. */
export function isInvocationRecord(key: Uint8Array): boolean {
  const kind = key[5] ?? 0;
  return key[4] === 0 && kind >= INVOCATION && kind <= WAITING;
}

/** With which slot such a record moves. */
export function slotOfInvocationRecord(key: Uint8Array, value: Uint8Array): number {
  return key[5] === INVOCATION ? slotOfInvocation(value) : new ByteReader(value).varint();
}

/** Queues an invocation that is to be carried out at this time. */
export function putQueued(
  id: string,
  head: Omit<Invocation, "atMs" | "attempt" | "expiresAtMs" | "result" | "state">,
  writer: RecordWriter,
  atMs: number,
): void {
  list(writer, WAITING, atMs, { id, slot: head.slot });
  const fresh = { result: undefined, attempt: 0, expiresAtMs: undefined };
  keep(writer, id, { ...head, ...fresh, atMs, state: "queued" });
}

/** Nothing is left of it; one that runs ends without a result. */
export function forgetQueued(id: string, writer: RecordWriter): void {
  const key = recordKeyOf(writer.number, INVOCATION, id);
  const stored = writer.get(key);
  if (stored === undefined) return;
  const { atMs, expiresAtMs, work } = decodeInvocation(stored.value);
  if (work !== undefined) writer.set(listKey(writer.number, WAITING, atMs, id), undefined);
  if (expiresAtMs !== undefined) {
    writer.set(listKey(writer.number, ENDING, expiresAtMs, id), undefined);
  }
  writer.set(key, undefined);
}

function open(
  { kind: _, id, work, ...head }: Extract<InvocationCommand, { kind: "open" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const known = findInvocation(writer, id, nowMs);
  if (known !== undefined) {
    if (known.fingerprint !== head.fingerprint) return { kind: "reused" };
    const isAbandoned = known.state === "running" && known.work === undefined;
    return isAbandoned && work === undefined ? begin(writer, id, known) : { kind: "known" };
  }
  const fresh = { ...head, work, result: undefined, atMs: nowMs, attempt: 0 };
  if (work === undefined) {
    const expiresAtMs = nowMs + head.ttlMs;
    list(writer, ENDING, expiresAtMs, { id, slot: head.slot });
    return begin(writer, id, { ...fresh, state: "running", expiresAtMs });
  }
  putQueued(id, { ...head, work }, writer, nowMs);
  return { kind: "queued" };
}

function start(
  { id, atMs }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const known = findInvocation(writer, id, nowMs);
  if (known?.work !== undefined) return begin(writer, id, known);
  // A move of its slot brings what is there, not what has gone meanwhile.
  writer.set(listKey(writer.number, WAITING, atMs, id), undefined);
  return { kind: "superseded" };
}

function begin(writer: RecordWriter, id: string, known: Invocation): InvocationOutcome {
  const attempt = known.attempt + 1;
  keep(writer, id, { ...known, state: "running", attempt });
  return { kind: "begun", attempt };
}

function end(
  command: Extract<InvocationCommand, { kind: "end" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const known = findInvocation(writer, id, nowMs);
  if (known === undefined || !isCurrentAttempt(writer, command, nowMs)) {
    return { kind: "superseded" };
  }
  const { number } = writer;
  const { slot, ttlMs, atMs } = known;
  if (known.work !== undefined) writer.set(listKey(number, WAITING, atMs, id), undefined);
  if (known.expiresAtMs !== undefined) {
    writer.set(listKey(number, ENDING, known.expiresAtMs, id), undefined);
  }
  const expiresAtMs = nowMs + ttlMs;
  list(writer, ENDING, expiresAtMs, { id, slot });
  const result = keptResult(command.result);
  keep(writer, id, { ...known, state: "ended", work: undefined, expiresAtMs, result });
  return { kind: "done" };
}

function drop(
  command: Extract<InvocationCommand, { kind: "drop" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const known = findInvocation(writer, id, nowMs);
  const isOurs = isCurrentAttempt(writer, command, nowMs);
  // What was queued is carried out, whatever became of one attempt.
  if (known?.expiresAtMs === undefined || !isOurs) return { kind: "superseded" };
  writer.set(listKey(writer.number, ENDING, known.expiresAtMs, id), undefined);
  writer.set(recordKeyOf(writer.number, INVOCATION, id), undefined);
  return { kind: "done" };
}

/** The result in the size in which it is kept. */
function keptResult(result: InvocationResult): InvocationResult {
  if (result.kind !== "answered" || result.response.byteLength <= RESULT_BYTES_MAX) return result;
  return { kind: "too-large", bytes: result.response.byteLength };
}

function sweep(writer: RecordWriter, nowMs: number): void {
  for (const key of expired(writer, nowMs, SWEPT_MAX)) {
    const { atMs, id } = listed(key);
    writer.set(key, undefined);
    const invocationKey = recordKeyOf(writer.number, INVOCATION, id);
    const stored = writer.get(invocationKey);
    // One that came back with its slot may end at another time.
    const isOver = stored !== undefined && decodeInvocation(stored.value).expiresAtMs === atMs;
    if (isOver) writer.set(invocationKey, undefined);
  }
}

function expired(reader: RecordReader, nowMs: number, limit: number): readonly Uint8Array[] {
  const { start } = kindRange(reader.number, ENDING);
  const end = recordKeyOf(reader.number, ENDING, timeText(nowMs + 1));
  const keys: Uint8Array[] = [];
  for (const { key } of reader.scan({ start, end })) {
    if (keys.length === limit) break;
    keys.push(key);
  }
  return keys;
}

function keep(writer: RecordWriter, id: string, invocation: Invocation): void {
  writer.set(recordKeyOf(writer.number, INVOCATION, id), encodeInvocation(invocation));
}

function list(
  writer: RecordWriter,
  kind: number,
  atMs: number,
  { id, slot }: { readonly id: string; readonly slot: number },
): void {
  const value = new ByteWriter();
  value.varint(slot);
  writer.set(listKey(writer.number, kind, atMs, id), value.finish());
}

function listKey(shard: number, kind: number, atMs: number, id: string): Uint8Array {
  return recordKeyOf(shard, kind, `${timeText(atMs)}${id}`);
}

function listed(key: Uint8Array): ListedInvocation {
  const name = parseKey(key).entryKey;
  return { atMs: Number.parseInt(name.slice(0, TIME_DIGITS), 16), id: name.slice(TIME_DIGITS) };
}

function timeText(atMs: number): string {
  return atMs.toString(16).padStart(TIME_DIGITS, "0");
}

function kindRange(shard: number, kind: number) {
  return { start: recordKeyOf(shard, kind, ""), end: recordKeyOf(shard, kind + 1, "") };
}
