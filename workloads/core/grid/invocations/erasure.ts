// The records and rules of erasure (docs/design/objects.md).
//
// A deleted object comes back with the next call that a workflow or a send makes, years later if
// need be. So an erasure leaves a marker, which closes the id. Results have no index by object, so
// they are found afterwards, and a second record names the object until that clean-up has ended.
//
//   key                 value
//   digest of the id    slot varint | time varint | is forced u8    the marker
//   object              slot varint | phase u8                      the pending clean-up
import { NOTICE_FUNCTION } from "#api/workload/oaas/calls/marks.ts";
import { unescapeId } from "#api/workload/oaas/classes/object-ids.ts";
import { REASON_ROWS } from "#api/workload/reasons.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { decodeInvokeRequest, parseKey } from "#workloads/core/grid/store/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import { DEAD_PREFIX, deadCallOf } from "./dead-calls.ts";
import type { StoredRefusal } from "./details.ts";
import type { ErasureCommand } from "./erasure-commands.ts";
import { readHead, type Invocation, type StoredCall } from "./invocation.ts";
import { KIND } from "./keys.ts";
import { isAlarm, SEND_FUNCTION } from "./later.ts";
import { announceEnd } from "./notices.ts";
import {
  deleteInvocation,
  findInvocation,
  findPendingCall,
  putInvocation,
  storeResult,
} from "./records.ts";
import { isPromptSend } from "./send-order.ts";
import { queuedRequestOf } from "./stored-principal.ts";

/** The messages of the two refusals. Callers store them, so they name no object. */
export const ERASED_TEXTS = {
  ERASED: "the object was erased, and its id stays closed until it is released",
  RESULT_ERASED: "the call may have taken effect, but its object and its result were erased",
} as const;

/** Why a request for an erased object is refused. */
export type ErasedReason = keyof typeof ERASED_TEXTS;

const STUB: StoredRefusal & { readonly kind: "failed" } = {
  kind: "failed",
  code: REASON_ROWS.RESULT_ERASED.code,
  reason: "RESULT_ERASED",
  message: ERASED_TEXTS.RESULT_ERASED,
};

/** What a clean-up does next, in this order. */
export const ERASURE_PHASE = { records: 0, files: 1, sends: 2, done: 3 } as const;

/** The content of a marker. */
export interface Marker {
  /** The time of the erasure. Epoch milliseconds. */
  readonly atMs: number;
  /** The object's due sends are dropped too. */
  readonly isForced: boolean;
}

/** An object with the two hashes of its id. */
export interface ErasedId {
  readonly object: string;
  readonly slot: number;
  readonly digest: string;
}

type Records = Pick<RecordReader, "number" | "get">;

/** Whether a store key is that of a marker. */
export function isMarkerKey(key: Uint8Array): boolean {
  return key[4] === 0 && key[5] === KIND.marker;
}

/** Whether a store key is that of a pending clean-up. */
export function isCleanUpKey(key: Uint8Array): boolean {
  return key[4] === 0 && key[5] === KIND.cleanUp;
}

/** The marker of the id with this digest, if it is erased. */
export function readMarker(reader: Records, digest: string): Marker | undefined {
  const fields = fieldsAfterSlot(reader, KIND.marker, digest);
  return fields && { atMs: fields.varint(), isForced: fields.bool() };
}

/** The phase of the object's clean-up; `done` if none is pending. */
export function readErasurePhase(reader: Records, object: string): number {
  return fieldsAfterSlot(reader, KIND.cleanUp, object)?.byte() ?? ERASURE_PHASE.done;
}

function fieldsAfterSlot(reader: Records, kind: number, name: string): ByteReader | undefined {
  const stored = reader.get(recordKeyOf(reader.number, kind, name));
  const fields = stored && new ByteReader(stored.value);
  fields?.varint();
  return fields;
}

/** The record of a pending clean-up. */
export function cleanUpRecord(
  shard: number,
  { object, slot }: Omit<ErasedId, "digest">,
  phase: number,
): { readonly key: Uint8Array; readonly value: Uint8Array } {
  return { key: recordKeyOf(shard, KIND.cleanUp, object), value: varints([slot, phase]) };
}

function varints(numbers: readonly number[]): Uint8Array {
  const writer = new ByteWriter();
  for (const number of numbers) writer.varint(number);
  return writer.finish();
}

/** The object of an invocation's record. The first piece of a large value suffices. */
export function objectOfInvocation(key: Uint8Array, value: Uint8Array): string {
  const fields = new ByteReader(value);
  fields.byte();
  fields.varint();
  const { object } = readHead(fields);
  if (!fields.failed) return object;
  // Only a dead letter has a large head.
  const [escaped = ""] = parseKey(key).entryKey.slice(DEAD_PREFIX.length).split(" ");
  return unescapeId(escaped) ?? "";
}

/**
 * The refusal for a key of an erased object. A caller may compensate after ERASED, so a key with a
 * record must not get it: a refund after a committed credit would create money.
 */
export function erasedReasonOf(stored: Invocation | undefined): ErasedReason {
  return stored === undefined ? "ERASED" : "RESULT_ERASED";
}

/** Why a command must change nothing, given that its place has this marker. */
export function refusalByMarker(
  command: InvocationCommand,
  marker: Marker,
  reader: RecordReader,
): ErasedReason | undefined {
  if (command.kind === "finish") {
    return erasedReasonOf(command.keyed && findInvocation(reader, command.keyed.id, 0));
  }
  if (!("id" in command)) return undefined;
  const { id } = command;
  const call = findInvocation(reader, id, 0);
  // The place of a call on the class is its key, which may equal the id of an erased object.
  if (("object" in command ? command.object : (call?.object ?? "")) === "") return undefined;
  return call && isSpared({ id, call }, marker, reader) ? undefined : erasedReasonOf(call);
}

/** Whether a call is still delivered: a send that was due, or the notice for a waiting parent. */
function isSpared({ id, call }: StoredCall, marker: Marker, reader: RecordReader): boolean {
  if (call.fn !== SEND_FUNCTION || isAlarm(id, call)) return false;
  const request = findPendingCall(reader, id) && queuedRequestOf(call)?.request;
  if (request === undefined) return false;
  if (decodeInvokeRequest(request)?.fn === NOTICE_FUNCTION) return true;
  return !marker.isForced && (isPromptSend(id) || call.atMs <= marker.atMs);
}

/** Whether a `scrub` would change this record of an erased object. */
export function needsScrub(stored: StoredCall, marker: Marker, reader: RecordReader): boolean {
  const { call } = stored;
  if (call.fn === SEND_FUNCTION) return !isSpared(stored, marker, reader);
  const { result } = call;
  return (
    result?.kind !== "failed" || result.message !== STUB.message || call.lastError !== undefined
  );
}

/** Applies a command of erasure. For `erase`, the shard deletes the object in the same commit. */
export function runErasure(
  command: ErasureCommand,
  erased: ErasedId,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const key = recordKeyOf(writer.number, KIND.marker, erased.digest);
  const marker = readMarker(writer, erased.digest);
  const phase = readErasurePhase(writer, erased.object);
  if (command.kind === "erase") {
    const isForced = command.isForced || marker?.isForced === true;
    writer.set(key, varints([erased.slot, marker?.atMs ?? nowMs, Number(isForced)]));
    if (marker === undefined) putPhase(erased, ERASURE_PHASE.records, writer);
  } else if (command.kind === "release") {
    if (phase !== ERASURE_PHASE.done) return { kind: "superseded" };
    writer.set(key, undefined);
  } else {
    if (marker?.atMs !== command.erasedAtMs) return { kind: "superseded" };
    for (const id of command.ids) {
      const call = findInvocation(writer, id, 0);
      if (call?.object !== erased.object || !needsScrub({ id, call }, marker, writer)) continue;
      scrub({ id, call }, writer, nowMs);
    }
    if (command.reaches === phase + 1) putPhase(erased, command.reaches, writer);
  }
  return { kind: "done" };
}

function putPhase(erased: ErasedId, phase: number, writer: RecordWriter): void {
  const { key, value } = cleanUpRecord(writer.number, erased, phase);
  writer.set(key, phase === ERASURE_PHASE.done ? undefined : value);
}

/** Deletes a send, an alarm or a dead letter, and reduces any other call to a stub. */
function scrub({ id, call }: StoredCall, writer: RecordWriter, nowMs: number): void {
  if (call.fn === SEND_FUNCTION || deadCallOf(call) !== undefined) {
    deleteInvocation(writer, id, call);
    return;
  }
  const stub = { ...call, lastError: undefined };
  if (call.state === "ended") putInvocation(writer, id, { ...stub, result: STUB });
  else storeResult({ id, result: STUB }, stub, writer, nowMs);
  announceEnd(call, writer, nowMs);
}
