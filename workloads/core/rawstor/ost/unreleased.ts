// Upstream's unreleased protocol (branch add/mds-protocol), recognised and refused by name. Its
// SET_OBJECT has 44 bytes and is the first frame of every connection:
//
//   0 magic u32 | 4 cmd u16 0 | 6 cid u16 | 8 version u32 | 12 features u64 | 20 id, 16 bytes |
//   36 snapshot u64
//
// The released one has the id at 8 and zeros from 24 on. Responses grew to 24 bytes:
//
//   0 magic u32 | 4 cmd u16 | 6 cid u16 | 8 res i32 | 12 length u32 | 16 hash u64
import { readSize, readU32, writeU16, writeU32 } from "./bytes.ts";
import { errno, MAGIC } from "./protocol.ts";

const VERSION_MAX = 255;

/** Whether the first SET_OBJECT of a connection, 40 bytes from `at` on, is a versioned one. */
export function isVersionedHandshake(bytes: Uint8Array, at: number): boolean {
  const version = readU32(bytes, at + 8);
  if (version === 0 || version > VERSION_MAX || readSize(bytes, at + 12) !== 0) return false;
  const hasId = readSize(bytes, at + 24) !== 0 || readSize(bytes, at + 32) !== 0;
  // @NOTE A versioned handshake without an object id opens a connection for metadata. No UUID of
  // any version has these bytes.
  return hasId || readU32(bytes, at + 20) === 0;
}

/**
 * Encodes the response that a client of the unreleased protocol reads as "protocol not supported".
 */
export function encodeHandshakeRefusal(cid: number): Uint8Array {
  const bytes = new Uint8Array(24);
  writeU32(bytes, 0, MAGIC);
  writeU16(bytes, 6, cid);
  writeU32(bytes, 8, -errno.EPROTONOSUPPORT);
  return bytes;
}
