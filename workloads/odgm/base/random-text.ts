// Generates the random names that every call needs. The system's generator is asked for many at a
// time, because one request costs about as much for 4 KiB as for 12 bytes.
import { randomFillSync } from "node:crypto";

const pool = Buffer.alloc(4_096);
/** The pool as text, and the number of its characters that have been used. None is used twice. */
let [text, used] = ["", 0];

/** Unguessable base64url text of this many bytes: a multiple of three, and at most 4,095. */
export function randomText(bytes: number): string {
  const length = (bytes / 3) * 4;
  if (used + length > text.length) {
    randomFillSync(pool);
    // The last byte alone would give a character that is not uniform.
    [text, used] = [pool.toString("base64url", 0, 4_095), 0];
  }
  used += length;
  return text.slice(used - length, used);
}
