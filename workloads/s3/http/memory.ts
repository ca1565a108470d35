// The memory that a request needs for its bytes. It reserves this amount once, before it reads or
// writes any, so the transfers of a gateway together stay within its container's limit.
import { totalmem } from "node:os";

import { STORE_TUNING } from "../store/index.ts";

/** A request that needs no more than this reserves nothing, so it never waits behind large ones. */
export const UNRESERVED_BYTES_MAX = 64 * 1024;

/** The share of memory for bodies. The rest is for the program, copies in flight and garbage. */
const MEMORY_SHARE = 0.4;
const { chunkBytes, chunksInFlight } = STORE_TUNING;
/** The chunks in flight, and the one that is being filled or sent. */
const STREAM_BYTES_MAX = (chunksInFlight + 1) * chunkBytes;

/** The bytes that all requests together may reserve in this process. */
export function defaultMemoryBytes(): number {
  // Without a limit, the constrained memory is 0 or greater than the machine's.
  const limit = process.constrainedMemory() || Infinity;
  return Math.floor(Math.min(limit, totalmem()) * MEMORY_SHARE);
}

/** The memory to reserve for writing a body, whose size may be unknown. */
export function writingBytes(bodyBytes: number | undefined): number {
  return Math.min(bodyBytes ?? Infinity, STREAM_BYTES_MAX);
}

/** The memory needed to read a range of an object. The chunks at both ends are read whole. */
export function readingBytes(rangeBytes: number, objectBytes: number): number {
  return Math.min(rangeBytes + 2 * chunkBytes, objectBytes, STREAM_BYTES_MAX);
}

/** The memory to reserve for a copy, which both reads and writes. */
export function copyingBytes(rangeBytes: number, objectBytes: number): number {
  return readingBytes(rangeBytes, objectBytes) + writingBytes(rangeBytes);
}

/** The memory needed for a document: its bytes, text and elements, and its echo in the answer. */
export function documentBytes(bodyBytes: number): number {
  return 8 * bodyBytes;
}
