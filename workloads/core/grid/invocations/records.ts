// Reads, stores and deletes the record of one invocation together with its index entries.
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteWriter } from "#workloads/core/grid/raft/index.ts";

import { releaseObject } from "./holder-records.ts";
import type { Invocation, InvocationResult } from "./invocation.ts";
import { decodeInvocation, encodeInvocation, RESULT_BYTES_MAX } from "./invocation.ts";
import { finishedKey, indexKey, KIND, queueKey } from "./keys.ts";
import { deleteSteps } from "./steps.ts";
import { listWorkflow } from "./workflow-records.ts";

/**
 * Returns the invocation with this id, or undefined if there is none or it has expired. A receipt
 * is found until it is deleted, regardless of the time.
 */
export function findInvocation(
  reader: RecordReader,
  id: string,
  nowMs: number,
): Invocation | undefined {
  const stored = reader.get(recordKeyOf(reader.number, KIND.invocation, id));
  if (stored === undefined) return undefined;
  const invocation = decodeInvocation(stored.value);
  return isKept(invocation, nowMs) ? invocation : undefined;
}

/**
 * As {@link findInvocation}, for a command that stores a new record if there is none. It deletes an
 * expired durable call, whose entry in the list of finished calls would otherwise stay forever.
 */
export function findOrVacate(
  writer: RecordWriter,
  id: string,
  nowMs: number,
): Invocation | undefined {
  const existing = findInvocation(writer, id, 0);
  if (existing === undefined || isKept(existing, nowMs)) return existing;
  if (existing.endedAtMs !== undefined) deleteInvocation(writer, id, existing);
  return undefined;
}

function isKept(invocation: Invocation, nowMs: number): boolean {
  return isReceipt(invocation) || (invocation.expiresAtMs ?? nowMs + 1) > nowMs;
}

/** Whether the invocation is a result that its owner may still ask for. */
export function isReceipt({ state, owner }: Invocation): boolean {
  return state === "ended" && owner !== undefined;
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

/** Stores a new invocation in the state `queued`, due at `atMs`. */
export function putQueued(
  id: string,
  head: Omit<Invocation, "atMs" | "attempt" | "expiresAtMs" | "result" | "state">,
  writer: RecordWriter,
  atMs: number,
): void {
  putIndexEntry(writer, KIND.waiting, atMs, { id, slot: head.slot });
  const fresh = { result: undefined, attempt: 0, expiresAtMs: undefined };
  putInvocation(writer, id, { ...head, ...fresh, atMs, state: "queued" });
}

/**
 * Deletes an invocation with its index entries and steps, if it exists. An attempt that is still
 * running can then no longer store its result.
 */
export function deleteQueued(id: string, writer: RecordWriter): void {
  const call = findInvocation(writer, id, 0);
  if (call !== undefined) deleteInvocation(writer, id, call);
}

/** Like {@link deleteQueued}, but for a record that the caller has already read. */
export function deleteInvocation(writer: RecordWriter, id: string, call: Invocation): void {
  deleteDependents(writer, id, call);
  writer.set(recordKeyOf(writer.number, KIND.invocation, id), undefined);
}

/** Ends an invocation. Its result is kept for its time to live, and a receipt at least as long. */
export function storeResult(
  { id, result }: { readonly id: string; readonly result: InvocationResult },
  existing: Invocation,
  writer: RecordWriter,
  nowMs: number,
): void {
  const { durable, origin } = existing;
  deleteDependents(writer, id, existing);
  putEnded(writer, id, {
    ...existing,
    state: "ended",
    atMs: durable?.acceptedAtMs ?? existing.atMs,
    expiresAtMs: nowMs + existing.ttlMs,
    result: limitResultSize(result),
    work: undefined,
    durable: undefined,
    heldSince: undefined,
    wait: undefined,
    inbox: undefined,
    send: undefined,
    resumedAtMs: undefined,
    revision: undefined,
    endedAtMs: durable === undefined || origin === undefined ? undefined : nowMs,
  });
}

/** Stores an invocation that has ended, with its index entries. */
export function putEnded(
  writer: RecordWriter,
  id: string,
  call: Invocation & { readonly expiresAtMs: number },
): void {
  const { slot, owner, object, endedAtMs } = call;
  const kind = isReceipt(call) ? KIND.receipt : KIND.expiry;
  writer.set(indexKey(writer.number, kind, call.expiresAtMs, id), indexValue(slot, owner));
  if (endedAtMs !== undefined) {
    writer.set(finishedKey(writer.number, object, endedAtMs, id), indexValue(slot));
  }
  putInvocation(writer, id, call);
}

/** Deletes the index entries and steps of an invocation, and its entries in its object's lists. */
function deleteDependents(writer: RecordWriter, id: string, call: Invocation): void {
  const { number } = writer;
  const { expiresAtMs, endedAtMs } = call;
  if (call.work !== undefined) writer.set(queueKey(number, id, call), undefined);
  if (call.durable !== undefined) deleteSteps(id, writer);
  if (call.heldSince !== undefined) releaseObject(writer, id, call);
  if (call.workflow === true && call.work !== undefined) listWorkflow(writer, id, call, undefined);
  if (expiresAtMs !== undefined) {
    const kind = isReceipt(call) ? KIND.receipt : KIND.expiry;
    writer.set(indexKey(number, kind, expiresAtMs, id), undefined);
  }
  if (endedAtMs !== undefined)
    writer.set(finishedKey(number, call.object, endedAtMs, id), undefined);
}

/** Replaces a response above RESULT_BYTES_MAX with a `too-large` result, which keeps its size. */
export function limitResultSize(result: InvocationResult): InvocationResult {
  if (result.kind !== "answered" || result.response.byteLength <= RESULT_BYTES_MAX) return result;
  return { kind: "too-large", bytes: result.response.byteLength };
}

/** Stores a pending call with its entry in the waiting index. */
export function enqueue(writer: RecordWriter, id: string, call: Invocation): void {
  if (call.durable !== undefined) putDurableIndexEntry(writer, id, call);
  else putIndexEntry(writer, KIND.waiting, call.atMs, { id, slot: call.slot });
  putInvocation(writer, id, call);
}

/** Stores the invocation's record without updating any index. */
export function putInvocation(writer: RecordWriter, id: string, invocation: Invocation): void {
  writer.set(recordKeyOf(writer.number, KIND.invocation, id), encodeInvocation(invocation));
}

/** Stores an entry of the expiry index or the waiting index. */
export function putIndexEntry(
  writer: RecordWriter,
  kind: number,
  atMs: number,
  { id, slot }: { readonly id: string; readonly slot: number },
): void {
  writer.set(indexKey(writer.number, kind, atMs, id), indexValue(slot));
}

/** Stores the entry of a durable call in its waiting index. */
export function putDurableIndexEntry(writer: RecordWriter, id: string, call: Invocation): void {
  writer.set(queueKey(writer.number, id, call), indexValue(call.slot, call.object));
}

/** The value of an index entry. */
export function indexValue(slot: number, text?: string): Uint8Array {
  const value = new ByteWriter();
  value.varint(slot);
  if (text !== undefined) value.text(text);
  return value.finishShortLived();
}
