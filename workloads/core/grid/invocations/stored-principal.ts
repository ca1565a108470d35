// How a queued invocation of a protected class stores its principal. Older releases assert that a
// record has no bytes left over, so the principal cannot be a new field of the record. It precedes
// the request in `work.request`, in the form of a protobuf field that no request defines:
//
//   tag of field 1999 | length varint | value of x-oprc-principal | request
//
// Older replicas copy these bytes unchanged, and skip the field when they decode the request.
//
// While a class is open, any client can queue a request that starts with such a field. So the field
// counts only in a record with a mark that clients cannot set: a time to live of whole seconds plus
// one millisecond. Every release stores the calls of clients with whole seconds. Calls that a write
// queues always have the mark, but only the class itself may queue them.
import { assert, joined } from "#api/base/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { Invocation } from "./invocation.ts";

/** The protobuf tag of the principal: field 1999, length-delimited. */
const PRINCIPAL_TAG = 1999 * 8 + 2;

/** The remainder of `ttlMs` modulo one second in a record that may hold a principal. */
export const PRINCIPAL_MARK_MS = 1;

/** A request and the value of `x-oprc-principal` that was stored with it, if any. */
export interface QueuedRequest {
  readonly request: Uint8Array;
  readonly principal: string | undefined;
}

/** Returns the bytes to store for a request with this principal. */
export function withStoredPrincipal(request: Uint8Array, principal: string): Uint8Array {
  const writer = new ByteWriter();
  writer.varint(PRINCIPAL_TAG);
  writer.text(principal);
  return joined([writer.finish(), request]);
}

/** Returns the time to live, given in whole seconds, for a record that holds a principal. */
export function withPrincipalMark(ttlMs: number): number {
  assert(ttlMs % 1000 === 0, "a time to live of whole seconds");
  return ttlMs + PRINCIPAL_MARK_MS;
}

/** The inverse of {@link withStoredPrincipal}. Other bytes are returned as the request. */
export function splitStoredPrincipal(bytes: Uint8Array): QueuedRequest {
  const reader = new ByteReader(bytes);
  const principal = reader.varint() === PRINCIPAL_TAG ? reader.text(reader.remaining) : undefined;
  if (principal === undefined || reader.failed) return { request: bytes, principal: undefined };
  return { request: bytes.subarray(bytes.byteLength - reader.remaining), principal };
}

/** Returns the request of a queued invocation; undefined if it is synchronous or has ended. */
export function queuedRequestOf({
  work,
  ttlMs,
}: Pick<Invocation, "work" | "ttlMs">): QueuedRequest | undefined {
  if (work === undefined) return undefined;
  const isMarked = ttlMs % 1000 === PRINCIPAL_MARK_MS;
  return isMarked
    ? splitStoredPrincipal(work.request)
    : { request: work.request, principal: undefined };
}
