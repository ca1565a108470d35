// Extracts the content of HEADERS and DATA frames, and checks a message's `content-length` (RFC
// 9113, 6.1, 6.2, 8.1.1).
import { uint32 } from "./frame-reader.ts";
import type { FieldList } from "./hpack/index.ts";
import { Flag, INT31_MAX } from "./protocol.ts";
import type { Stream } from "./stream.ts";

const PRIORITY_BYTES = 5;

/** Returns the payload without padding, or undefined if it is malformed. */
export function unpadded(flags: number, payload: Uint8Array): Uint8Array | undefined {
  if ((flags & Flag.padded) === 0) return payload;
  const padding = payload[0];
  if (padding === undefined || padding >= payload.length) return undefined;
  return payload.subarray(1, payload.length - padding);
}

/**
 * Returns the field block of a HEADERS frame, or undefined if it is malformed. Priorities are
 * ignored.
 */
export function blockOf(flags: number, id: number, payload: Uint8Array): Uint8Array | undefined {
  const bytes = unpadded(flags, payload);
  if (bytes === undefined || (flags & Flag.priority) === 0) return bytes;
  const dependsOn = uint32(bytes, 0) & INT31_MAX;
  return bytes.length < PRIORITY_BYTES || dependsOn === id
    ? undefined
    : bytes.subarray(PRIORITY_BYTES);
}

/** Records the `content-length`. Returns false if it is not a number or has two values. */
export function expectLength(stream: Stream, fields: FieldList): boolean {
  for (let at = 0; at < fields.length; at += 2) {
    if (fields[at] !== "content-length") continue;
    const text = fields[at + 1] ?? "";
    if (!/^\d{1,15}$/.test(text)) return false;
    if (stream.missingBytes !== undefined && stream.missingBytes !== Number(text)) return false;
    stream.missingBytes = Number(text);
  }
  return true;
}

/** Whether the body exceeds its `content-length`, or has ended short of it. */
export function isLengthWrong({ missingBytes }: Stream, isEnd: boolean): boolean {
  if (missingBytes === undefined) return false;
  return missingBytes < 0 || (isEnd && missingBytes > 0);
}
