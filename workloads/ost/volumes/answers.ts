// The answers of the volume protocol, and the checks of requests that its commands share.
import {
  CHECKSUM_BLOCK_BYTES,
  encodeBody,
  PAYLOAD_BYTES_MAX,
  REGION_BYTES,
} from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "../errors.ts";

/** The answer to a request. `hash` is that of the payload, if it is already known. */
export interface Answer {
  readonly result: number;
  readonly payload?: Uint8Array;
  readonly hash?: bigint;
}

/** An object or a layer. */
interface Sized {
  readonly sizeBytes: number;
}

/** The most damaged blocks that one answer lists. */
export const DAMAGED_LISTED_MAX = 256;
/** A successful answer without a payload. */
export const done: Answer = { result: 0 };

/** Returns the result of a parser. Throws if the parser has returned an error text instead. */
export function valid<T extends object>(parsed: T | string): T {
  if (typeof parsed === "string") throw invalid(parsed);
  return parsed;
}

/** The refusal of an invalid request. */
export function invalid(message: string): OstError {
  return new OstError("OST_INVALID", message);
}

/** Throws OST_INVALID for an offset that was negative on the wire. */
export function assertOffset(offset: number): void {
  if (offset < 0) throw invalid("offset: above 2^63");
}

/** Throws OST_NO_ROOM for a range beyond the end. */
export function assertWithin(object: Sized, offset: number, lengthBytes: number): void {
  assertOffset(offset);
  if (offset + lengthBytes <= object.sizeBytes) return;
  throw new OstError("OST_NO_ROOM", `beyond the end at ${String(object.sizeBytes)}`);
}

/** Works like `assertWithin`, for a range that must consist of whole blocks. */
export function assertBlocks(object: Sized, offset: number, lengthBytes: number): void {
  assertWithin(object, offset, lengthBytes);
  if (offset % CHECKSUM_BLOCK_BYTES === 0 && lengthBytes % CHECKSUM_BLOCK_BYTES === 0) return;
  throw invalid("offset and length: multiples of 4096");
}

/** Throws OST_INVALID unless the object has a region of this number. */
export function assertRegion(object: Sized, region: number): void {
  if (region >= 0 && region * REGION_BYTES < object.sizeBytes) return;
  throw invalid("offset: not the number of a region of the object");
}

/** The checksums in a payload, one for each block of the object from `offset` on. */
export function checksumsIn(object: Sized, offset: number, payload: Uint8Array): BigUint64Array {
  if (payload.byteLength % 8 !== 0) throw invalid("payload: 8 bytes for each block");
  const lengthBytes = (payload.byteLength / 8) * CHECKSUM_BLOCK_BYTES;
  if (lengthBytes > PAYLOAD_BYTES_MAX) throw invalid("payload: checksums of more than 64 MiB");
  assertBlocks(object, offset, lengthBytes);
  return new BigUint64Array(new Uint8Array(payload).buffer);
}

/** An answer with a JSON payload. */
export function json(body: object): Answer {
  return { result: 0, payload: encodeBody(body) };
}

/** An answer whose result is the length of its payload. */
export function bytes(payload: Uint8Array | ArrayBufferLike): Answer {
  const view = payload instanceof Uint8Array ? payload : new Uint8Array(payload);
  return { result: view.byteLength, payload: view };
}
