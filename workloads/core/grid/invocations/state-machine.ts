// The part of a partition's state machine that tracks recorded invocations. It is deterministic: it
// uses only its arguments and the stored records. The keys have an empty object id, so these
// records sort before all objects:
//
//   kind  key                 value
//   16    id                  the invocation (invocation.ts), or a dead letter (dead-calls.ts)
//   17    expiry time | id    slot varint    expiry index: records to delete at that time
//   18    due time | id       slot varint    waiting index: queued invocations that have not ended
//   19    due time | id       slot, object   the same for calls of durable functions
//   20                                       their steps (steps.ts)
//
// Times are milliseconds as twelve hexadecimal digits, so the indexes sort by time. Durable calls
// have an index of their own, so that no number of them hides an alarm from the queue.
import { assertNever } from "#api/base/index.ts";
import { REASON_ROWS } from "#api/workload/reasons.ts";
import type { MoveCommand, RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import { DEAD_PREFIX, deadCallOf } from "./dead-calls.ts";
import type { Invocation, InvocationResult } from "./invocation.ts";
import {
  decodeInvocation,
  encodeInvocation,
  isDurableInvocation,
  RESULT_BYTES_MAX,
  slotOfInvocation,
} from "./invocation.ts";
import { deleteSteps, putStep, STEP_KIND } from "./steps.ts";
import { TIME_DIGITS, timeText } from "./time-keys.ts";

const INVOCATION = 16;
const EXPIRY = 17;
const WAITING = 18;
const DURABLE_WAITING = 19;
/** The record kinds of invocations are `first` to `last`. Two of them index pending calls. */
export const INVOCATION_KINDS = {
  first: INVOCATION,
  waiting: WAITING,
  durableWaiting: DURABLE_WAITING,
  last: STEP_KIND,
} as const;
/** Most expired invocations that one command deletes. */
const SWEPT_MAX = 32;
/** A durable call that is overdue by this much was interrupted, for example by a restore. */
const INTERRUPTED_MS = 3_600_000;
const CANCELLED: InvocationResult = {
  kind: "failed",
  code: REASON_ROWS.CALL_CANCELLED.code,
  reason: "CALL_CANCELLED",
  message: "the call was cancelled",
};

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
    case "accept":
      return accept(command, writer, nowMs);
    case "retry":
      return retry(command, writer, nowMs);
    case "step":
      return recordStep(command, writer, nowMs);
    case "cancel":
    case "hasten":
      return steer(command, writer, nowMs);
    case "revive":
      return revive(command.id, writer, nowMs);
    case "forget":
      // The slot is served here. See `deleteMovedInvocation` for the other case.
      return { kind: "superseded" };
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

/**
 * Returns a stored call that has not ended. A move can leave the record of a deleted call at its
 * target, so the call must also be in its index.
 */
export function findPendingCall(reader: RecordReader, id: string): Invocation | undefined {
  const call = findInvocation(reader, id, 0);
  if (call?.work === undefined) return undefined;
  return reader.get(queueKey(reader.number, id, call)) === undefined ? undefined : call;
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

/** Lists up to `limit` queued invocations after `after` with their slots, whether due or not. */
export function queuedInvocationsAfter(
  reader: RecordReader,
  after: ListedInvocation | undefined,
  limit: number,
): readonly (ListedInvocation & { readonly slot: number })[] {
  const { start: first, end } = kindRange(reader.number, WAITING);
  const start = after ? indexKey(reader.number, WAITING, after.atMs, `${after.id}\0`) : first;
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
  const { start } = kindRange(reader.number, DURABLE_WAITING);
  const end = recordKeyOf(reader.number, DURABLE_WAITING, timeText(nowMs + 1));
  for (const { key, value } of reader.scan({ start, end })) {
    const fields = new ByteReader(value);
    fields.varint();
    yield { ...parseIndexKey(key), object: fields.text(fields.remaining) };
  }
}

/** Whether any record has expired, so that a `sweep` command would delete something. */
export function hasExpired(reader: RecordReader, nowMs: number): boolean {
  return expiredKeys(reader, nowMs, 1).length > 0;
}

/**
 * Deletes the local records of a queued invocation whose slot has moved to another partition, so
 * that the local queue stops trying to start it. `start` does this for an ordinary invocation, and
 * `forget` for a durable call. Neither may be applied between the cut-over and the activation of
 * the target, which may not have the records yet.
 */
export function deleteMovedInvocation(command: InvocationCommand, writer: RecordWriter): void {
  if (command.kind === "forget") deleteQueued(command.id, writer);
  if (command.kind !== "start") return;
  const { id, atMs } = command;
  const key = recordKeyOf(writer.number, INVOCATION, id);
  const stored = writer.get(key);
  if (stored !== undefined && isDurableInvocation(stored.value)) return;
  writer.set(indexKey(writer.number, WAITING, atMs, id), undefined);
  writer.set(key, undefined);
}

/** Whether a store key of a partition is that of an invocation, an index entry or a step. */
export function isInvocationRecord(key: Uint8Array): boolean {
  const kind = key[5] ?? 0;
  return key[4] === 0 && kind >= INVOCATION && kind <= STEP_KIND;
}

/** Whether a record belongs to a pending durable call, which older releases cannot read. */
export function isDurableRecord(key: Uint8Array, value: Uint8Array): boolean {
  if (!isInvocationRecord(key)) return false;
  if (key[5] === INVOCATION) return isDurableInvocation(value);
  return key[5] === DURABLE_WAITING || key[5] === STEP_KIND;
}

/** Whether a command of a slot move or a restore brings records of pending durable calls. */
export function bringsDurableCalls(command: MoveCommand): boolean {
  if (command.kind !== "take") return false;
  return command.changes.some((change) => {
    if (change.kind !== "put" || change.key[0] !== 0) return false;
    return isDurableRecord(recordKeyOf(0, change.key[1] ?? 0, ""), change.value);
  });
}

/**
 * Returns the slot with which a record moves; see `RecordSlots`. A move does not copy deletions, so
 * the waiting index and the records of pending durable calls move after the cut-over, when they
 * cannot change any more. Otherwise the target would start an alarm that was cancelled or postponed
 * during the copy. Dead letters move then too, so that a retried one does not come back.
 */
export function slotOfInvocationRecord(
  key: Uint8Array,
  value: Uint8Array,
): number | { readonly last: number } {
  const slot = key[5] === INVOCATION ? slotOfInvocation(value) : new ByteReader(value).varint();
  if (key[5] === INVOCATION && parseKey(key).entryKey.startsWith(DEAD_PREFIX))
    return { last: slot };
  return key[5] === WAITING || isDurableRecord(key, value) ? { last: slot } : slot;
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
 * Deletes an invocation with its index entries and steps, if it exists. An attempt that is still
 * running can then no longer store its result.
 */
export function deleteQueued(id: string, writer: RecordWriter): void {
  const key = recordKeyOf(writer.number, INVOCATION, id);
  const stored = writer.get(key);
  if (stored === undefined) return;
  const invocation = decodeInvocation(stored.value);
  const { expiresAtMs } = invocation;
  leaveQueue(writer, id, invocation);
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

function accept(
  { kind: _, id, depth, begins, ...head }: Extract<InvocationCommand, { kind: "accept" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findInvocation(writer, id, nowMs);
  if (existing !== undefined) {
    if (existing.fingerprint !== head.fingerprint) return { kind: "reused" };
    if (existing.durable !== undefined || existing.state === "ended") return { kind: "known" };
    deleteQueued(id, writer);
  }
  const call: Invocation = {
    ...head,
    state: "queued",
    atMs: nowMs,
    attempt: existing?.attempt ?? 0,
    expiresAtMs: undefined,
    result: undefined,
    durable: { acceptedAtMs: nowMs, depth, interruptedMs: 0 },
  };
  putDurableIndexEntry(writer, id, call);
  if (begins) return beginAttempt(writer, id, call);
  putInvocation(writer, id, call);
  return { kind: "queued" };
}

function retry(
  command: Extract<InvocationCommand, { kind: "retry" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id, dueMs } = command;
  const existing = runningDurableCall(writer, command, nowMs);
  if (existing?.durable === undefined) return { kind: "superseded" };
  writer.set(indexKey(writer.number, DURABLE_WAITING, existing.atMs, id), undefined);
  const lostMs = command.isInterrupted === true ? Math.max(0, dueMs - existing.atMs) : 0;
  const durable = { ...existing.durable, interruptedMs: existing.durable.interruptedMs + lostMs };
  const call: Invocation = { ...existing, state: "queued", atMs: dueMs, durable };
  putDurableIndexEntry(writer, id, call);
  putInvocation(writer, id, call);
  return { kind: "done" };
}

function steer(
  { kind, id, attempt, atMs }: Extract<InvocationCommand, { kind: "cancel" | "hasten" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const call = findPendingCall(writer, id);
  if (call?.attempt !== attempt || call.atMs !== atMs) return { kind: "superseded" };
  if (kind === "cancel") return storeResult({ id, result: CANCELLED }, call, writer, nowMs);
  if (atMs > nowMs) {
    writer.set(queueKey(writer.number, id, call), undefined);
    enqueue(writer, id, { ...call, atMs: nowMs });
  }
  return { kind: "done" };
}

function revive(letterId: string, writer: RecordWriter, nowMs: number): InvocationOutcome {
  const dead = deadCallOf(findInvocation(writer, letterId, nowMs));
  if (dead?.isWhole !== true) return { kind: "superseded" };
  const { id, call, steps } = dead;
  const acceptedAtMs = call.durable?.acceptedAtMs ?? call.atMs;
  const existing = findInvocation(writer, id, nowMs);
  if (existing !== undefined) {
    const isOwnResult =
      existing.state === "ended" &&
      existing.atMs === acceptedAtMs &&
      existing.attempt === call.attempt;
    const isLeftByMove = existing.work !== undefined && findPendingCall(writer, id) === undefined;
    if (!isOwnResult && !isLeftByMove) return { kind: "reused" };
  }
  deleteQueued(letterId, writer);
  deleteQueued(id, writer);
  // The keys of steps depend on the acceptance time, and a first attempt loads no steps. So a
  // durable call keeps both numbers, and its whole age counts as an interruption.
  const interruptedMs = Math.max(0, nowMs - acceptedAtMs);
  const durable = call.durable && { ...call.durable, interruptedMs };
  const attempt = durable === undefined ? 0 : call.attempt;
  enqueue(writer, id, { ...call, state: "queued", atMs: nowMs, attempt, durable });
  for (const step of steps) putStep({ id, slot: call.slot }, step, writer);
  return { kind: "done" };
}

function enqueue(writer: RecordWriter, id: string, call: Invocation): void {
  if (call.durable !== undefined) putDurableIndexEntry(writer, id, call);
  else putIndexEntry(writer, WAITING, call.atMs, { id, slot: call.slot });
  putInvocation(writer, id, call);
}

function queueKey(shard: number, id: string, { durable, atMs }: Invocation): Uint8Array {
  return indexKey(shard, durable === undefined ? WAITING : DURABLE_WAITING, atMs, id);
}

function recordStep(
  command: Extract<InvocationCommand, { kind: "step" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const call = runningDurableCall(writer, command, nowMs);
  if (call === undefined) return { kind: "superseded" };
  const isStored = putStep({ id: command.id, slot: call.slot }, command, writer);
  return { kind: isStored ? "done" : "steps-full" };
}

/** Returns the durable call if this attempt is running and is its latest. */
function runningDurableCall(
  reader: RecordReader,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  nowMs: number,
): Invocation | undefined {
  const call = findInvocation(reader, id, nowMs);
  if (call?.durable === undefined) return undefined;
  return call.state === "running" && call.attempt === attempt ? call : undefined;
}

/** Deletes what an invocation has only while it is queued: its index entry and its steps. */
function leaveQueue(writer: RecordWriter, id: string, call: Invocation): void {
  const { work, durable } = call;
  if (work === undefined) return;
  writer.set(queueKey(writer.number, id, call), undefined);
  if (durable !== undefined) deleteSteps(id, writer);
}

function start(
  { id, atMs }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findInvocation(writer, id, nowMs);
  // A durable call leaves records behind if its slot goes and returns before the `forget` command.
  const durableKey = indexKey(writer.number, DURABLE_WAITING, atMs, id);
  const isPending = existing?.durable !== undefined;
  if (!(isPending && existing.atMs === atMs) && writer.get(durableKey) !== undefined) {
    writer.set(durableKey, undefined);
    if (!isPending) deleteSteps(id, writer);
  }
  if (existing?.work !== undefined) {
    return beginAttempt(writer, id, noteInterruption(writer, id, existing, nowMs));
  }
  // The invocation has ended or was deleted. Its index entry can remain after a slot move by an
  // older release, which copies the entry but not its deletion.
  writer.set(indexKey(writer.number, WAITING, atMs, id), undefined);
  return { kind: "superseded" };
}

/** Makes a long overdue durable call due now, and adds the delay to its time of retries. */
function noteInterruption(
  writer: RecordWriter,
  id: string,
  call: Invocation,
  nowMs: number,
): Invocation {
  const { durable, atMs } = call;
  if (durable === undefined || nowMs - atMs < INTERRUPTED_MS) return call;
  const interruptedMs = durable.interruptedMs + nowMs - atMs;
  const resumed = { ...call, atMs: nowMs, durable: { ...durable, interruptedMs } };
  writer.set(indexKey(writer.number, DURABLE_WAITING, atMs, id), undefined);
  putDurableIndexEntry(writer, id, resumed);
  return resumed;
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
  return storeResult(command, existing, writer, nowMs);
}

function storeResult(
  ending: { readonly id: string; readonly result: InvocationResult },
  existing: Invocation,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = ending;
  const { number } = writer;
  const { durable, ...kept } = existing;
  const { slot, ttlMs } = kept;
  leaveQueue(writer, id, existing);
  if (existing.expiresAtMs !== undefined) {
    writer.set(indexKey(number, EXPIRY, existing.expiresAtMs, id), undefined);
  }
  const expiresAtMs = nowMs + ttlMs;
  putIndexEntry(writer, EXPIRY, expiresAtMs, { id, slot });
  const result = limitResultSize(ending.result);
  const atMs = durable?.acceptedAtMs ?? kept.atMs;
  putInvocation(writer, id, {
    ...kept,
    state: "ended",
    atMs,
    work: undefined,
    expiresAtMs,
    result,
  });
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
export function limitResultSize(result: InvocationResult): InvocationResult {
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

function putDurableIndexEntry(writer: RecordWriter, id: string, call: Invocation): void {
  const value = new ByteWriter();
  value.varint(call.slot);
  value.text(call.object);
  writer.set(indexKey(writer.number, DURABLE_WAITING, call.atMs, id), value.finish());
}

function indexKey(shard: number, kind: number, atMs: number, id: string): Uint8Array {
  return recordKeyOf(shard, kind, `${timeText(atMs)}${id}`);
}

/** Reads the key of an index entry. */
export function parseIndexKey(key: Uint8Array): ListedInvocation {
  const name = parseKey(key).entryKey;
  return { atMs: Number.parseInt(name.slice(0, TIME_DIGITS), 16), id: name.slice(TIME_DIGITS) };
}

function kindRange(shard: number, kind: number) {
  return { start: recordKeyOf(shard, kind, ""), end: recordKeyOf(shard, kind + 1, "") };
}
