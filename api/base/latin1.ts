// Converts between bytes and text with one character per byte. Node's Buffer can do this, but is
// not available in the pure layers.
//
// A call converts the same few keys and names dozens of times. Building a string costs little, but
// V8 must hash and internalize each new one before a Map can look it up, which costs ten times as
// much. So recent texts are remembered, and equal bytes give the very same string.

declare class TextEncoder {
  encodeInto(text: string, bytes: Uint8Array): { readonly read: number };
}
declare class TextDecoder {
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** From this length on, the runtime's own coders are faster than a loop. */
const NATIVE_LENGTH = 13;
/** The most bytes that are passed as arguments to one call. */
const ARGUMENTS_MAX = 4_096;
const SLOTS = 2_048;
/** A slot has the length of its text, and then its bytes. Longer texts are not remembered. */
const SLOT_BYTES = 128;

/** A cache with one slot per hash. Texts with equal hashes only replace each other. */
class RecentTexts {
  readonly #bytes = new Uint8Array(SLOTS * SLOT_BYTES);
  readonly #texts = Array.from({ length: SLOTS }, () => "");

  get(bytes: Uint8Array, start: number, end: number): string {
    // FNV-1a.
    let hash = 0x811c9dc5 | 0;
    for (let at = start; at < end; at += 1) hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
    const slot = (hash ^ (hash >>> 15)) & (SLOTS - 1);
    const kept = this.#bytes;
    const offset = slot * SLOT_BYTES + 1 - start;
    let at = start;
    if (kept[offset + start - 1] === end - start) {
      while (at < end && kept[offset + at] === bytes[at]) at += 1;
      if (at === end) return this.#texts[slot] ?? "";
    }
    kept[offset + start - 1] = end - start;
    for (; at < end; at += 1) kept[offset + at] = bytes[at] ?? 0;
    return (this.#texts[slot] = newLatin1Text(bytes, start, end));
  }
}

const RECENT = /* @__PURE__ */ new RecentTexts();

/** The bytes from `start` to `end`, which must be within `bytes`, as ISO 8859-1. */
export function latin1Text(bytes: Uint8Array, start = 0, end = bytes.byteLength): string {
  return end - start < SLOT_BYTES
    ? RECENT.get(bytes, start, end)
    : newLatin1Text(bytes, start, end);
}

/** Like {@link latin1Text}, for a text that is unlikely to come again. */
export function newLatin1Text(bytes: Uint8Array, start: number, end: number): string {
  let text = "";
  if (end - start < NATIVE_LENGTH) {
    for (let at = start; at < end; at += 1) text += String.fromCharCode(bytes[at] ?? 0);
    return text;
  }
  if (isAscii(bytes, start, end)) {
    return decoder.decode(end - start === bytes.byteLength ? bytes : bytes.subarray(start, end));
  }
  for (let at = start; at < end; at += ARGUMENTS_MAX) {
    const part = bytes.subarray(at, Math.min(end, at + ARGUMENTS_MAX));
    // `apply` accepts an array-like, and is several times faster than spreading an iterator.
    text += String.fromCharCode.apply(undefined, part as unknown as number[]);
  }
  return text;
}

/** Whether all bytes from `start` to `end` are below 0x80. */
export function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  let all = 0;
  for (let at = start; at < end; at += 1) all |= bytes[at] ?? 0;
  return all < 0x80;
}

/**
 * Writes an ASCII text at `start`, where `bytes` must have room for one byte per character. For any
 * other text it returns false, and leaves arbitrary bytes in that room.
 */
export function putAscii(bytes: Uint8Array, start: number, text: string): boolean {
  const { length } = text;
  if (length >= NATIVE_LENGTH) {
    return encoder.encodeInto(text, bytes.subarray(start, start + length)).read === length;
  }
  for (let at = 0; at < length; at += 1) {
    const unit = unitAt(text, at);
    if (unit >= 0x80) return false;
    bytes[start + at] = unit;
  }
  return true;
}

/**
 * The same as `text.charCodeAt(at)`. Strings have so many inner forms that V8 would look that
 * method up for every character, which takes three times as long.
 */
export function unitAt(text: string, at: number): number {
  return String.prototype.charCodeAt.call(text, at);
}
