// TextEncoder and TextDecoder exist in every runtime we have but not in the ES2023 library, so the
// pure layers get them from here.
import { isAscii, latin1Text, unitAt } from "./latin1.ts";

declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>;
}
declare class TextDecoder {
  constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Up to this length, encoding character by character is faster than calling TextEncoder. */
const SHORT_LENGTH_MAX = 64;

/** UTF-8 bytes of `text`; lone surrogates become U+FFFD. */
export function utf8Encode(text: string): Uint8Array<ArrayBuffer> {
  const { length } = text;
  if (length > SHORT_LENGTH_MAX) return encoder.encode(text);
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += 1) {
    const unit = unitAt(text, at);
    if (unit >= 0x80) return encoder.encode(text);
    bytes[at] = unit;
  }
  return bytes;
}

/** The text of these UTF-8 bytes, or undefined if they are not valid UTF-8. */
export function utf8Decode(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/** A longer text is rarely the name of a class, method, object or entry. */
const NAME_BYTES_MAX = 32;

/** Like {@link utf8Decode} for a part of the bytes, and faster for short names. */
export function utf8DecodeAt(bytes: Uint8Array, start: number, end: number): string | undefined {
  const isName = end - start <= NAME_BYTES_MAX && isAscii(bytes, start, end);
  return isName ? latin1Text(bytes, start, end) : utf8Decode(bytes.subarray(start, end));
}

/**
 * The longest prefix of `text` that has at most `bytesMax` bytes in UTF-8 and splits no character.
 */
export function cutUtf8(text: string, bytesMax: number): string {
  const bytes = utf8Encode(text);
  if (bytes.length <= bytesMax) return text;
  let end = bytesMax;
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return utf8Decode(bytes.subarray(0, end)) ?? "";
}

/**
 * The longest prefix of `text` that has at most `lengthMax` UTF-16 units and splits no character.
 */
export function cutText(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const last = text.charCodeAt(lengthMax - 1);
  return text.slice(0, last >= 0xd800 && last <= 0xdbff ? lengthMax - 1 : lengthMax);
}
