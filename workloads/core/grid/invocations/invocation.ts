// What a partition keeps of an invocation that has an id of its own, as it lies in the state.
//
//   state u8 | slot varint | fingerprint | function | object | time to live varint | came varint |
//   attempt varint | ends varint | work { form u8 | request? } | result { form u8 | ... }
import { assert } from "#api/base/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

/** How far it has got. */
export type InvocationState =
  /** Accepted, and no caller waits: the leader of the partition will carry it out. */
  | "queued"
  /** A function was called. The member that called it may be gone; then it is called again. */
  | "running"
  | "ended";

/** The call to make for an asynchronous invocation. */
export interface InvocationWork {
  /** On an object, or a function of the class. */
  readonly onObject: boolean;
  /** The encoded request, as it came. */
  readonly request: Uint8Array;
}

/** How the function ended. */
export type InvocationResult =
  /** The encoded oprc.InvocationResponse. */
  | { readonly kind: "answered"; readonly response: Uint8Array }
  /** The answer has too many bytes to be kept; only waiting callers got it. */
  | { readonly kind: "too-large"; readonly bytes: number }
  /** A gRPC status instead of an answer. */
  | {
      readonly kind: "failed";
      readonly code: number;
      readonly reason: string;
      readonly message: string;
    };

/** By what a call is recognised, and what it is. */
export interface InvocationHead {
  /** Tells calls apart that wrongly share an id. */
  readonly fingerprint: string;
  /** With which slot it moves: that of the object, or of the id if there is none. */
  readonly slot: number;
  readonly fn: string;
  /** Empty: a function of the class. */
  readonly object: string;
  /** How long the result is kept. */
  readonly ttlMs: number;
}

/** One invocation. */
export interface Invocation extends InvocationHead {
  readonly state: InvocationState;
  /** When it came, in milliseconds since the epoch. */
  readonly atMs: number;
  /** How often the function was called, from 1; the result is that of the last call. */
  readonly attempt: number;
  /** undefined: it stays until it has ended. */
  readonly expiresAtMs: number | undefined;
  readonly work: InvocationWork | undefined;
  /** Of one that has ended. */
  readonly result: InvocationResult | undefined;
}

/** Longest answer that is kept. */
export const RESULT_BYTES_MAX = 512 * 1024;

const STATES = ["queued", "running", "ended"] as const satisfies readonly InvocationState[];
const RESULTS = ["none", "answered", "too-large", "failed"] as const;

/** Bytes of an invocation. */
export function encodeInvocation(invocation: Invocation): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(STATES.indexOf(invocation.state));
  writer.varint(invocation.slot);
  writeHead(writer, invocation);
  writer.varint(invocation.atMs);
  writer.varint(invocation.attempt);
  writer.varint(invocation.expiresAtMs ?? 0);
  writeWork(writer, invocation.work);
  writeResult(writer, invocation.result);
  return writer.finish();
}

/** The inverse; asserts that it is one: we made it. Byte strings are copies. */
export function decodeInvocation(bytes: Uint8Array): Invocation {
  const reader = new ByteReader(bytes);
  const state = STATES[reader.byte()];
  assert(state !== undefined, "an invocation in a state that this release knows");
  const slot = reader.varint();
  const head = readHead(reader);
  const atMs = reader.varint();
  const attempt = reader.varint();
  const endsMs = reader.varint();
  const expiresAtMs = endsMs === 0 ? undefined : endsMs;
  const work = readWork(reader);
  const result = readResult(reader);
  assert(!reader.failed && reader.remaining === 0, "an invocation that is whole");
  return { ...head, state, slot, atMs, attempt, expiresAtMs, work, result };
}

/** The slot of an encoded invocation, without reading the rest. */
export function slotOfInvocation(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  reader.byte();
  return reader.varint();
}

/** All but the slot. */
export function writeHead(writer: ByteWriter, head: Omit<InvocationHead, "slot">): void {
  writer.text(head.fingerprint);
  writer.text(head.fn);
  writer.text(head.object);
  writer.varint(head.ttlMs);
}

/** The inverse. */
export function readHead(reader: ByteReader): Omit<InvocationHead, "slot"> {
  const fingerprint = reader.text(reader.remaining);
  const fn = reader.text(reader.remaining);
  const object = reader.text(reader.remaining);
  return { fingerprint, fn, object, ttlMs: reader.varint() };
}

/** Bytes of work, or that there is none. */
export function writeWork(writer: ByteWriter, work: InvocationWork | undefined): void {
  writer.byte(work === undefined ? 0 : work.onObject ? 2 : 1);
  if (work !== undefined) writer.bytes(work.request);
}

/** The inverse. */
export function readWork(reader: ByteReader): InvocationWork | undefined {
  const form = reader.byte();
  if (form === 0) return undefined;
  return { onObject: form === 2, request: reader.bytes(reader.remaining).slice() };
}

/** Bytes of a result, or that there is none. */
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

/** The inverse. */
export function readResult(reader: ByteReader): InvocationResult | undefined {
  const kind = RESULTS[reader.byte()];
  switch (kind) {
    case "answered":
      return { kind, response: reader.bytes(reader.remaining).slice() };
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
