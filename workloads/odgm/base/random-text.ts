// Generates the random names that every call needs. The system's generator is asked for many at a
// time, because one request costs about as much for 4 KiB as for 12 bytes.
import { randomFillSync } from "node:crypto";

const pool = Buffer.alloc(4096);
/** The number of bytes of the pool that have been used. No byte is used twice. */
let used = pool.byteLength;

/** Unguessable base64url text of this many bytes, at most 4,096. */
export function randomText(bytes: number): string {
  if (used + bytes > pool.byteLength) {
    randomFillSync(pool);
    used = 0;
  }
  used += bytes;
  return pool.toString("base64url", used - bytes, used);
}
