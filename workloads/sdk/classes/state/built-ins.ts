// Recognizes the built-in classes that the codec stores, and converts bytes to and from base64.
// Browsers load this file, so it uses Buffer only where that exists.

const HAS_BUFFER = typeof Buffer === "function";
const BY_TAG: ReadonlyMap<string, string> = new Map(
  ["Date", "Map", "Set", "Uint8Array", "ArrayBuffer"].map((name) => [`[object ${name}]`, name]),
);
/**
 * Classes with bytes that JSON.stringify writes as {}, each with the expression that gets its
 * bytes.
 */
const HIDDEN_BYTES: ReadonlyMap<string, string> = new Map([
  ["[object Blob]", "await blob.arrayBuffer()"],
  ["[object File]", "await file.arrayBuffer()"],
  ["[object DataView]", "new Uint8Array(view.buffer, view.byteOffset, view.byteLength)"],
  ["[object SharedArrayBuffer]", "new Uint8Array(buffer)"],
]);
/** Bytes per call of String.fromCharCode, which takes a limited number of arguments. */
const CHUNK_BYTES = 8192;

/**
 * The built-in class that an object has after decoding; undefined if it becomes plain JSON. Tags
 * are compared, because `instanceof` fails for values of another realm.
 */
export function builtInOf(value: object): string | undefined {
  if (Array.isArray(value)) return "Array";
  if (HAS_BUFFER && Buffer.isBuffer(value)) return "Buffer";
  return BY_TAG.get(Object.prototype.toString.call(value));
}

/** For a holder of bytes that the codec cannot store, the expression to store in its place. */
export function bytesExpressionOf(value: object): string | undefined {
  return HIDDEN_BYTES.get(Object.prototype.toString.call(value));
}

/** Standard base64 with padding. */
export function encodeBase64(bytes: Uint8Array): string {
  if (HAS_BUFFER) return Buffer.from(bytes).toString("base64");
  let text = "";
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    text += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES));
  }
  return btoa(text);
}

/** The inverse of {@link encodeBase64}. */
export function decodeBase64(text: string): Uint8Array {
  if (HAS_BUFFER) return new Uint8Array(Buffer.from(text, "base64"));
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}

/** A Buffer, or in a browser a Uint8Array. */
export function bufferOf(bytes: readonly number[]): Uint8Array {
  return HAS_BUFFER ? Buffer.from(bytes) : Uint8Array.from(bytes);
}
