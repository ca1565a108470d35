import type { Hasher } from "#api/base/index.ts";

/**
 * The size and the digest of a group's state. The digest is the xor of the hashes of all records,
 * so it does not depend on how the state came about: replicas with the same records have the same
 * digest, and the receiver of a snapshot can tell that no record is missing.
 */
export class StateDigest {
  /** The total size of the keys and values, in bytes. */
  bytes: number;
  digest: bigint;
  private readonly hasher: Hasher;
  /** A scratch buffer for the bytes that are hashed. No reference to it is kept. */
  private scratch = new Uint8Array(1024);
  private view = new DataView(this.scratch.buffer);

  constructor(hasher: Hasher, start: { readonly bytes: number; readonly digest: bigint }) {
    this.hasher = hasher;
    this.bytes = start.bytes;
    this.digest = start.digest;
  }

  /** Returns the record's hash. */
  add(key: Uint8Array, value: Uint8Array): bigint {
    const hash = this.hash(key, value);
    this.digest ^= hash;
    this.bytes += key.byteLength + value.byteLength;
    return hash;
  }

  /** Undoes the {@link add} of this record. */
  remove(key: Uint8Array, value: Uint8Array, hash = this.hash(key, value)): void {
    this.digest ^= hash;
    this.bytes -= key.byteLength + value.byteLength;
  }

  /** Removes all the records that another digest counts. */
  subtract(other: StateDigest): void {
    this.digest ^= other.digest;
    this.bytes -= other.bytes;
  }

  private hash(key: Uint8Array, value: Uint8Array): bigint {
    const length = 2 + key.byteLength + value.byteLength;
    if (length > this.scratch.byteLength) {
      this.scratch = new Uint8Array(2 * length);
      this.view = new DataView(this.scratch.buffer);
    }
    const hashed = this.scratch;
    hashed.set(key, 2);
    const { view } = this;
    view.setUint16(0, key.byteLength);
    // This overwrites the key's prefix, which differs between replicas.
    view.setUint32(2, value.byteLength);
    hashed.set(value, 2 + key.byteLength);
    return this.hasher(hashed.subarray(0, length));
  }
}
