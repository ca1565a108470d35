// The stored record of an invocation, and its encoding:
//
//   state u8 | slot varint | fingerprint | function | object | ttlMs varint | atMs varint |
//   attempt varint | expiresAtMs varint, 0 if none | work { form u8 | request? } |
//   result { form u8 | ... } | acceptedAtMs varint? | depth varint? | interruptedMs varint?
//
// The last three fields belong to a pending call of a durable function. Its state has DURABLE_FLAG,
// which older releases reject. The fields of details.ts can follow, and add DETAILS_FLAG. Those of
// call format 3 also add THIRD_FORMAT_FLAG, so that moves and backups need not decode the record.
import { assert, shortLivedCopy } from "#api/base/index.ts";
import {
  CALL_FORMAT,
  FIRST_CALL_FORMAT,
  SECOND_CALL_FORMAT,
} from "#api/workload/oaas/calls/call-format.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import type { LaterCall } from "#workloads/core/grid/store/index.ts";

import type { CallOrigin, Inbox, StoredError, StoredWait } from "./details.ts";
import { detailBitsOf, formatOfDetails, readDetails, writeDetails } from "./details.ts";

/** The state of a durable invocation. A synchronous invocation starts in `running`. */
export type InvocationState =
  /** The invocation is stored, and the partition's leader will start it when it is due. */
  | "queued"
  /**
   * An attempt has begun. If its member crashes, the state stays until the queue or a retry by the
   * caller begins the next attempt.
   */
  | "running"
  /** The result is stored, and is replayed to retries until the record expires. */
  | "ended";

/** The stored request of a queued invocation, from which any leader can make the call. */
export interface InvocationWork {
  /** True for a call on an object, false for a call on the class. */
  readonly onObject: boolean;
  /** The encoded invocation request, after its principal if it has one; see `queuedRequestOf`. */
  readonly request: Uint8Array;
}

/** The stored result of an invocation that has ended. */
export type InvocationResult =
  /** The function responded. `response` is the encoded oprc.InvocationResponse. */
  | { readonly kind: "answered"; readonly response: Uint8Array }
  /** The response was too large to store. Only the callers waiting at the time received it. */
  | { readonly kind: "too-large"; readonly bytes: number }
  /** The call failed with a gRPC status instead of a response. */
  | {
      readonly kind: "failed";
      readonly code: number;
      readonly reason: string;
      readonly message: string;
    };

/** The fields of an invocation that are fixed when it is created. */
export interface InvocationHead {
  /** A hash of the request, which detects the reuse of an id for a different request. */
  readonly fingerprint: string;
  /** The slot that the record moves with: the object's, or the id's for a call on the class. */
  readonly slot: number;
  readonly fn: string;
  /** The object that the function is called on; empty for a call on the class. */
  readonly object: string;
  /** How long the result is kept after the invocation has ended. */
  readonly ttlMs: number;
  /** The origin is absent if the call was stored in call format 1. */
  readonly origin?: CallOrigin | undefined;
  /** The send or durable call that may repeat this call. It makes the result a receipt. */
  readonly owner?: string | undefined;
}

/** The data that every attempt of a durable call needs in addition to its request. */
export interface DurableOrigin {
  /** When the call was first stored. Epoch milliseconds. */
  readonly acceptedAtMs: number;
  /** Length of the chain of events that caused the call; 0 for a client's. */
  readonly depth: number;
  /** Time in which the call could not be attempted. It extends the day of retries. */
  readonly interruptedMs: number;
}

/** The record that a partition stores for one invocation. */
export interface Invocation extends InvocationHead {
  readonly state: InvocationState;
  /** When the invocation was accepted or, if delayed or retried, is due. Epoch milliseconds. */
  readonly atMs: number;
  /** Number of attempts begun. Only the latest attempt may store a result. */
  readonly attempt: number;
  /**
   * When the record is deleted. Set when a synchronous invocation is opened, and again when any
   * invocation ends. Undefined for a queued invocation, which never expires before it has ended.
   */
  readonly expiresAtMs: number | undefined;
  /** The request of a queued invocation, kept until it ends. Undefined for a synchronous one. */
  readonly work: InvocationWork | undefined;
  /** The result, which is present exactly in the state `ended`. */
  readonly result: InvocationResult | undefined;
  /** Present for a call of a durable function, until it ends. */
  readonly durable?: DurableOrigin | undefined;
  /** Marks a call that was stored under call format 3, for its life; see `AttemptTerms.seed`. */
  readonly seed?: string | undefined;
  /** True for a durable call that keeps its object between attempts. */
  readonly hold?: boolean | undefined;
  /** The attempt that made the call a holder. Present until it ends or releases the object. */
  readonly heldSince?: number | undefined;
  readonly lastError?: StoredError | undefined;
  /** Present exactly for a durable call with an `origin` that has ended. Epoch milliseconds. */
  readonly endedAtMs?: number | undefined;
  /** True for a durable call that takes no turn and can suspend; see workflows.ts. */
  readonly workflow?: boolean | undefined;
  readonly wait?: StoredWait | undefined;
  readonly inbox?: Inbox | undefined;
  /** The notice for a waiting parent, which the end of this call queues. */
  readonly send?: LaterCall | undefined;
  /** When the workflow last resumed, which began a new day of retries. Epoch milliseconds. */
  readonly resumedAtMs?: number | undefined;
  /** The code that the workflow has last run, if other code should run it before it is due. */
  readonly revision?: string | undefined;
}

/** An invocation and the id under which it is stored. */
export interface StoredCall {
  readonly id: string;
  readonly call: Invocation;
}

/** Size of the largest function response that is stored for retries. */
export const RESULT_BYTES_MAX = 512 * 1024;

const STATES = ["queued", "running", "ended"] as const satisfies readonly InvocationState[];
const DURABLE_FLAG = 0x80;
const DETAILS_FLAG = 0x40;
const THIRD_FORMAT_FLAG = 0x20;
const RESULTS = ["none", "answered", "too-large", "failed"] as const;

/** Encodes an invocation record for the store. */
export function encodeInvocation(invocation: Invocation): Uint8Array {
  const writer = new ByteWriter();
  const { durable } = invocation;
  const details = detailBitsOf(invocation);
  const flags = (durable === undefined ? 0 : DURABLE_FLAG) | (details === 0 ? 0 : DETAILS_FLAG);
  const third = formatOfDetails(details) > SECOND_CALL_FORMAT ? THIRD_FORMAT_FLAG : 0;
  writer.byte(STATES.indexOf(invocation.state) | flags | third);
  writer.varint(invocation.slot);
  writeHead(writer, invocation);
  writer.varint(invocation.atMs);
  writer.varint(invocation.attempt);
  writer.varint(invocation.expiresAtMs ?? 0);
  writeWork(writer, invocation.work);
  writeResult(writer, invocation.result);
  if (durable !== undefined) {
    writer.varint(durable.acceptedAtMs);
    writer.varint(durable.depth);
    writer.varint(durable.interruptedMs);
  }
  writeDetails(writer, invocation, details);
  return writer.finishShortLived();
}

/** Decodes a stored invocation record and asserts that it is well-formed. Copies byte fields. */
export function decodeInvocation(bytes: Uint8Array): Invocation {
  const reader = new ByteReader(bytes);
  const state = STATES[reader.byte() & ~(DURABLE_FLAG | DETAILS_FLAG | THIRD_FORMAT_FLAG)];
  assert(state !== undefined, "an invocation in a state that this release knows");
  const slot = reader.varint();
  const head = readHead(reader);
  const atMs = reader.varint();
  const attempt = reader.varint();
  const endsMs = reader.varint();
  const expiresAtMs = endsMs === 0 ? undefined : endsMs;
  const work = readWork(reader);
  const result = readResult(reader);
  const durable = isDurableInvocation(bytes)
    ? { acceptedAtMs: reader.varint(), depth: reader.varint(), interruptedMs: reader.varint() }
    : undefined;
  const details = hasDetails(bytes) ? readDetails(reader) : undefined;
  assert(!reader.failed && reader.remaining === 0, "an invocation that is whole");
  return { ...head, state, slot, atMs, attempt, expiresAtMs, work, result, durable, ...details };
}

/** The oldest call format that has the fields of an encoded invocation. */
export function formatOfInvocation(bytes: Uint8Array): number {
  if (((bytes[0] ?? 0) & THIRD_FORMAT_FLAG) !== 0) return CALL_FORMAT;
  return hasDetails(bytes) ? SECOND_CALL_FORMAT : FIRST_CALL_FORMAT;
}

function hasDetails(bytes: Uint8Array): boolean {
  return ((bytes[0] ?? 0) & DETAILS_FLAG) !== 0;
}

/** Whether an encoded invocation is a pending call of a durable function. */
export function isDurableInvocation(bytes: Uint8Array): boolean {
  return ((bytes[0] ?? 0) & DURABLE_FLAG) !== 0;
}

/** Reads the slot of an encoded invocation without decoding the rest. */
export function slotOfInvocation(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  reader.byte();
  return reader.varint();
}

/** Reads the function of an encoded invocation without decoding the rest. */
export function functionOfInvocation(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  reader.byte();
  reader.varint();
  reader.bytes(reader.remaining);
  return reader.text(reader.remaining);
}

/** Copies the head of a record or command, without its other fields. */
export function copyHead(head: InvocationHead): InvocationHead {
  const { fingerprint, slot, fn, object, ttlMs, origin, owner } = head;
  return { fingerprint, slot, fn, object, ttlMs, origin, owner };
}

/** Writes the fixed fields of an invocation except the slot, which the caller writes earlier. */
export function writeHead(writer: ByteWriter, head: Omit<InvocationHead, "slot">): void {
  writer.text(head.fingerprint);
  writer.text(head.fn);
  writer.text(head.object);
  writer.varint(head.ttlMs);
}

/** Reads the fields that {@link writeHead} wrote. */
export function readHead(reader: ByteReader): Omit<InvocationHead, "slot"> {
  const fingerprint = reader.text(reader.remaining);
  const fn = reader.text(reader.remaining);
  const object = reader.text(reader.remaining);
  return { fingerprint, fn, object, ttlMs: reader.varint() };
}

/** Writes a form byte (0 no request, 1 call on the class, 2 on an object), then the request. */
export function writeWork(writer: ByteWriter, work: InvocationWork | undefined): void {
  writer.byte(work === undefined ? 0 : work.onObject ? 2 : 1);
  if (work !== undefined) writer.bytes(work.request);
}

/** Reads the optional request that {@link writeWork} wrote. */
export function readWork(reader: ByteReader): InvocationWork | undefined {
  const form = reader.byte();
  if (form === 0) return undefined;
  return { onObject: form === 2, request: reader.bytes(reader.remaining).slice() };
}

/** Writes the kind of the result as one byte (0 for no result), then the fields of that kind. */
export function writeResult(writer: ByteWriter, result: InvocationResult | undefined): void {
  writer.byte(RESULTS.indexOf(result?.kind ?? "none"));
  switch (result?.kind) {
    case "answered":
      writer.bytes(result.response);
      return;
    case "too-large":
      writer.varint(result.bytes);
      return;
    case "failed":
      writer.varint(result.code);
      writer.text(result.reason);
      writer.text(result.message);
      return;
    case undefined:
      return;
  }
}

/** Reads the optional result that {@link writeResult} wrote. An unknown kind fails the reader. */
export function readResult(reader: ByteReader): InvocationResult | undefined {
  const kind = RESULTS[reader.byte()];
  switch (kind) {
    case "answered":
      return { kind, response: shortLivedCopy(reader.bytes(reader.remaining)) };
    case "too-large":
      return { kind, bytes: reader.varint() };
    case "failed": {
      const code = reader.varint();
      const reason = reader.text(reader.remaining);
      return { kind, code, reason, message: reader.text(reader.remaining) };
    }
    default:
      if (kind === undefined) reader.fail();
      return undefined;
  }
}
