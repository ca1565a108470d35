// Converts bytes to text with one character per byte. Node's Buffer can do this, but is not
// available in this layer. For fields of the usual length, this code is as fast.
import { utf8Decode } from "#api/base/index.ts";

/** From this length on, the runtime's own decoder is faster for pure ASCII. */
const LONG = 64;
const ASCII_MAX = 0x7f;

/** The bytes from `start` to `end`, which must be within `bytes`, as ISO 8859-1. */
export function latin1Text(bytes: Uint8Array, start: number, end: number): string {
  if (end - start >= LONG) {
    const long = bytes.subarray(start, end);
    if (isAscii(long)) return utf8Decode(long) ?? "";
  }
  let text = "";
  let at = start;
  for (; at + 8 <= end; at += 8) text += eightCharacters(bytes, at);
  for (; at < end; at += 1) text += String.fromCharCode(bytes[at] ?? 0);
  return text;
}

function eightCharacters(bytes: Uint8Array, at: number): string {
  return String.fromCharCode(
    bytes[at] ?? 0,
    bytes[at + 1] ?? 0,
    bytes[at + 2] ?? 0,
    bytes[at + 3] ?? 0,
    bytes[at + 4] ?? 0,
    bytes[at + 5] ?? 0,
    bytes[at + 6] ?? 0,
    bytes[at + 7] ?? 0,
  );
}

function isAscii(bytes: Uint8Array): boolean {
  let all = 0;
  for (let at = 0; at < bytes.byteLength; at += 1) all |= bytes[at] ?? 0;
  return all <= ASCII_MAX;
}
