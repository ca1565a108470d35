// The stored form of a chunk of an immutable volume: optionally a zstd frame, then optionally
// encrypted (chunk-cipher.ts). A plain chunk has no header, so that it fills whole blocks; its
// place names the encoding and holds its XXH3.

// Node 20 runs the command line and lacks zstd, so a named import would fail there.
import zlib from "node:zlib";

import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import { RawstorError } from "../errors.ts";
import { CIPHER_BYTES_MAX, decrypt, decryptRange, encrypt } from "./chunk-cipher.ts";
import { KeyRing } from "./key-ring.ts";
import type { StorePassphrases } from "./passphrase-forms.ts";
import { SALT_BYTES } from "./root-keys.ts";

/** Chunks begin at multiples of this, so that no two of them share a block of a target. */
export const CHUNK_ALIGN_BYTES = 4096;

/** Bits of `encoding`. A new format takes a new bit, which older releases refuse. */
const ZSTD = 1;
const AES_GCM = 2;
/** Without this flag, a derived root key has the fixed salt, which the chunk omits. */
const ROOT_SALT = 4;
/** The root key is the random one of a key check, and is not derived from the passphrase. */
const RANDOM_ROOT = 8;

/** The location and encoding of a chunk. The user of the volume stores this record. */
export interface StoredChunk {
  readonly offset: number;
  /** The stored size of the chunk, without padding. */
  readonly storedBytes: number;
  /** The chunk's size before compression and encryption. */
  readonly bytes: number;
  /** XXH3-64 of the stored bytes. */
  readonly hash: bigint;
  readonly encoding: number;
  /** The length of the slice table behind the stored bytes, if the chunk has one. */
  readonly tableBytes?: number | undefined;
}

/** The compression and encryption of new chunks. */
export interface ChunkCodecOptions {
  /** A chunk is stored compressed if that saves a block. */
  readonly compress?: boolean | undefined;
  /** The passphrase, or a function that reads passphrases which may change. */
  readonly passphrase?: Uint8Array | (() => Promise<StorePassphrases>) | undefined;
}

/** `bytes` rounded up to whole blocks. */
export function alignedBytes(bytes: number): number {
  return Math.ceil(bytes / CHUNK_ALIGN_BYTES) * CHUNK_ALIGN_BYTES;
}

/** Whether these are the bytes that were stored at a place. */
export function isIntact(stored: Uint8Array, place: StoredChunk): boolean {
  return stored.byteLength === place.storedBytes && xxh3Direct(stored) === place.hash;
}

/**
 * The length of the salts before a stored chunk's first byte, which is 0 without encryption.
 * Undefined if the encoding does not keep the positions of the bytes.
 */
export function headerBytesOf(encoding: number): number | undefined {
  if (encoding === 0) return 0;
  if (encoding === AES_GCM || encoding === (AES_GCM | RANDOM_ROOT)) return SALT_BYTES;
  return encoding === (AES_GCM | ROOT_SALT) ? 2 * SALT_BYTES : undefined;
}

/** Encodes and decodes chunks. Compression runs in the thread pool. */
export class ChunkCodec {
  readonly compresses: boolean;
  /** Undefined without encryption. */
  readonly keys: KeyRing | undefined;

  private constructor(compresses: boolean, keys?: KeyRing) {
    this.compresses = compresses;
    this.keys = keys;
  }

  /** Derives a root key with scrypt. Throws RAWSTOR_KEY for an empty passphrase. */
  static async open({ compress = false, passphrase }: ChunkCodecOptions): Promise<ChunkCodec> {
    if (passphrase === undefined) return new ChunkCodec(compress);
    const read =
      typeof passphrase === "function"
        ? passphrase
        : () => Promise.resolve({ present: passphrase });
    return new ChunkCodec(compress, await KeyRing.open(read));
  }

  get encrypts(): boolean {
    return this.keys !== undefined;
  }

  /** See `KeyRing.check`. */
  get keyCheck(): string | undefined {
    return this.keys?.check;
  }

  /**
   * Takes the keys of another codec's `keyCheck`, as `KeyRing.adopt` does. Returns false, and
   * changes nothing, if that codec has another passphrase.
   */
  async adoptKey(keyCheck: string): Promise<boolean> {
    return (await this.keys?.adopt(keyCheck)) ?? false;
  }

  /** The maximum space that a chunk of this length takes, including padding. */
  spaceFor(bytes: number): number {
    return alignedBytes(bytes + (this.encrypts ? CIPHER_BYTES_MAX : 0));
  }

  /** The bytes to store, which may be `chunk` itself. */
  async encode(chunk: Uint8Array): Promise<{ stored: Uint8Array; encoding: number }> {
    const frame = this.compresses ? await this.#compress(chunk) : undefined;
    const [plain, encoding] = frame === undefined ? [chunk, 0] : [frame, ZSTD];
    const root = this.keys?.writing;
    if (root === undefined) return { stored: plain, encoding };
    const salted = root.salt?.byteLength === 0 ? 0 : ROOT_SALT;
    const cipher = AES_GCM | (root.salt === undefined ? RANDOM_ROOT : salted);
    return { stored: encrypt(root, plain), encoding: encoding | cipher };
  }

  /**
   * Decodes a chunk from bytes that {@link isIntact} has accepted. The result may be `stored`
   * itself. Throws RAWSTOR_KEY for a missing or wrong passphrase and for an unknown encoding.
   */
  async decode(
    stored: Uint8Array,
    { encoding, bytes }: Pick<StoredChunk, "encoding" | "bytes">,
  ): Promise<Uint8Array> {
    if ((encoding & ~(ZSTD | AES_GCM | ROOT_SALT | RANDOM_ROOT)) !== 0) {
      const message = `the chunk has encoding ${String(encoding)} of a newer release: upgrade`;
      throw new RawstorError("RAWSTOR_KEY", message);
    }
    const plain = (encoding & AES_GCM) === 0 ? stored : await this.#decrypt(stored, encoding);
    const chunk = (encoding & ZSTD) === 0 ? plain : await decompress(plain, bytes);
    if (chunk.byteLength === bytes) return chunk;
    const message = `the chunk has ${String(chunk.byteLength)} bytes, not ${String(bytes)}`;
    throw new RawstorError("RAWSTOR_DAMAGED", message);
  }

  /**
   * Decrypts the bytes at `position` of the chunk that begins with `header`. It verifies nothing:
   * the caller has authenticated both. Throws RAWSTOR_KEY without a passphrase.
   */
  async decryptAt(
    encoding: number,
    header: Uint8Array,
    bytes: Uint8Array,
    position: number,
  ): Promise<Uint8Array> {
    const rootKey = await this.#rootKey(encoding, header.subarray(0, -SALT_BYTES));
    return decryptRange(rootKey, header.subarray(-SALT_BYTES), bytes, position);
  }

  async #decrypt(stored: Uint8Array, encoding: number): Promise<Uint8Array> {
    const saltBytes = (encoding & ROOT_SALT) === 0 ? 0 : SALT_BYTES;
    const rootKey = await this.#rootKey(encoding, stored.subarray(0, saltBytes));
    return decrypt(rootKey, stored.subarray(saltBytes));
  }

  async #rootKey(encoding: number, salt: Uint8Array): Promise<Uint8Array> {
    const key = await this.keys?.rootKey((encoding & RANDOM_ROOT) === 0 ? salt : undefined);
    if (key !== undefined) return key;
    throw new RawstorError("RAWSTOR_KEY", "the chunk is encrypted, and its passphrase is not set");
  }

  async #compress(chunk: Uint8Array): Promise<Uint8Array | undefined> {
    const plainSpace = this.spaceFor(chunk.byteLength);
    if (plainSpace === CHUNK_ALIGN_BYTES) return undefined;
    // An output buffer that holds the whole frame needs one trip to the thread pool.
    const options = { chunkSize: plainSpace + CHUNK_ALIGN_BYTES };
    const frame = await resultOf((done) => zlib.zstdCompress(chunk, options, done));
    return this.spaceFor(frame.byteLength) < plainSpace ? frame : undefined;
  }
}

async function decompress(frame: Uint8Array, bytes: number): Promise<Uint8Array> {
  const options = { chunkSize: bytes + CHUNK_ALIGN_BYTES, maxOutputLength: bytes };
  try {
    return await resultOf((done) => zlib.zstdDecompress(frame, options, done));
  } catch (cause: unknown) {
    const message = `the chunk is no zstd frame of ${String(bytes)} bytes`;
    throw new RawstorError("RAWSTOR_DAMAGED", message, { cause });
  }
}

function resultOf(
  call: (done: (cause: Error | null, result: Uint8Array) => void) => void,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    call((cause, result) => (cause === null ? resolve(result) : reject(cause)));
  });
}
