// Payloads of LIST, SPEC and LOCATION_INFO.
import { readId, readSize, writeId, writeSize } from "./bytes.ts";
import { ID_BYTES, ID_ZERO, type ObjectId } from "./protocol.ts";

/** A page of ids in ascending order; `next` is the token for the rest, undefined at the end. */
export interface ListPage {
  readonly ids: readonly ObjectId[];
  readonly next?: ObjectId;
}

/**
 * Encodes a page as 16 * (n + 1) bytes: the n ids, then the continuation token, which is all zeros
 * on the last page.
 */
export function encodeListPage(page: ListPage): Uint8Array {
  const bytes = new Uint8Array(ID_BYTES * (page.ids.length + 1));
  page.ids.forEach((id, index) => {
    writeId(bytes, index * ID_BYTES, id);
  });
  writeId(bytes, page.ids.length * ID_BYTES, page.next ?? ID_ZERO);
  return bytes;
}

/** Decodes a LIST payload, which may be empty; undefined if its length is not a multiple of 16. */
export function decodeListPage(payload: Uint8Array): ListPage | undefined {
  if (payload.byteLength % ID_BYTES !== 0) return undefined;
  if (payload.byteLength === 0) return { ids: [] };
  const count = payload.byteLength / ID_BYTES - 1;
  const ids = Array.from({ length: count }, (_, index) => readId(payload, index * ID_BYTES));
  const next = readId(payload, count * ID_BYTES);
  return next === ID_ZERO ? { ids } : { ids, next };
}

/** Encodes the payload of SPEC, which is the size as a u64. */
export function encodeSpec(sizeBytes: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeSize(bytes, 0, sizeBytes);
  return bytes;
}

/** Size in bytes, or undefined if the payload is not 8 bytes. */
export function decodeSpec(payload: Uint8Array): number | undefined {
  return payload.byteLength === 8 ? readSize(payload, 0) : undefined;
}

/** A target's capacity and the space promised to its objects, both in bytes. */
export interface LocationInfo {
  readonly usedBytes: number;
  readonly totalBytes: number;
}

/** LOCATION_INFO payload: used u64, total u64. */
export function encodeLocationInfo(info: LocationInfo): Uint8Array {
  const bytes = new Uint8Array(16);
  writeSize(bytes, 0, info.usedBytes);
  writeSize(bytes, 8, info.totalBytes);
  return bytes;
}

/** Decodes a LOCATION_INFO payload; undefined if it does not have 16 bytes. */
export function decodeLocationInfo(payload: Uint8Array): LocationInfo | undefined {
  if (payload.byteLength !== 16) return undefined;
  return { usedBytes: readSize(payload, 0), totalBytes: readSize(payload, 8) };
}
