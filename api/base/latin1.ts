// Converts between bytes and text with one character per byte. The pure layers cannot use Node's
// Buffer, because they also run in browsers.
//
// A call converts the same few keys and names dozens of times. Building a string costs little, but
// V8 must hash and internalize each new one before a Map can look it up, which costs ten times as
// much. So recent texts are remembered, and equal bytes give the very same string.

/** The coders of Node's Buffer, which work on any Uint8Array. Browsers lack them. */
interface Coders {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Write(this: Uint8Array, text: string, start: number, bytesMax: number): number;
}

const { latin1Slice, utf8Write } =
  (globalThis as { Buffer?: { prototype: Partial<Coders> } }).Buffer?.prototype ?? {};

/** From this length on, the runtime's own coders are faster than a loop. */
const NATIVE_LENGTH = 13;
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
  if (latin1Slice && end - start >= NATIVE_LENGTH) return latin1Slice.call(bytes, start, end);
  let text = "";
  for (let at = start; at < end; at += 1) text += String.fromCharCode(bytes[at] ?? 0);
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
  if (utf8Write && length >= NATIVE_LENGTH) {
    const isFull = utf8Write.call(bytes, text, start, length) === length;
    return isFull && isAscii(bytes, start, start + length);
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
