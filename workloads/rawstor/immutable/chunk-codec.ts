// The stored form of a chunk of an immutable volume: optionally a zstd frame, then optionally
// encrypted as the root key's salt, the chunk's salt, ciphertext and tag of AES-256-GCM. Salts and
// tag have 16 bytes each. A plain chunk has no header, so that it fills whole blocks; its place
// names the encoding and holds its XXH3.
//
// Each chunk has its own key, HMAC-SHA256 of a random salt under the root key. The nonce can
// therefore be constant, and GCM's limit on messages per key does not apply.
import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
// Node 20 runs the command line and lacks zstd, so a named import would fail there.
import zlib from "node:zlib";

import { xxh3 } from "#workloads/platform/hash/index.ts";

import { RawstorError } from "../errors.ts";
import type { RootKey } from "./root-keys.ts";
import { chunkKeyOf, RootKeys, SALT_BYTES } from "./root-keys.ts";

/** Chunks begin at multiples of this, so that no two of them share a block of a target. */
export const CHUNK_ALIGN_BYTES = 4096;

/** Bits of `encoding`. A new format takes a new bit, which older releases refuse. */
const ZSTD = 1;
const AES_GCM = 2;
/** Without this flag, the root key has the fixed salt, which the chunk omits. */
const ROOT_SALT = 4;

const TAG_BYTES = 16;
const NONCE = new Uint8Array(12);
const AES_BLOCK_BYTES = 16;
/** GCM encrypts in counter mode, from this value on (NIST SP 800-38D, section 7.1). */
const FIRST_COUNTER = 2;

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

/** The compression and encryption of new chunks. Reading needs only the passphrase. */
export interface ChunkCodecOptions {
  /** A chunk is stored compressed if that saves a block. */
  readonly compress?: boolean | undefined;
  /** The passphrase that encrypts new chunks and decrypts stored ones. It can never change. */
  readonly passphrase?: Uint8Array | undefined;
}

/** `bytes` rounded up to whole blocks. */
export function alignedBytes(bytes: number): number {
  return Math.ceil(bytes / CHUNK_ALIGN_BYTES) * CHUNK_ALIGN_BYTES;
}

/** Whether these are the bytes that were stored at a place. */
export function isIntact(stored: Uint8Array, place: StoredChunk): boolean {
  return stored.byteLength === place.storedBytes && xxh3(stored) === place.hash;
}

/**
 * The length of the salts before a stored chunk's first byte, which is 0 without encryption.
 * Undefined if the encoding does not keep the positions of the bytes.
 */
export function headerBytesOf(encoding: number): number | undefined {
  if (encoding === 0) return 0;
  if (encoding === AES_GCM) return SALT_BYTES;
  return encoding === (AES_GCM | ROOT_SALT) ? 2 * SALT_BYTES : undefined;
}

/** Encodes and decodes chunks. Compression runs in the thread pool. */
export class ChunkCodec {
  readonly compresses: boolean;
  readonly #keys: RootKeys | undefined;
  /** Encrypts new chunks. It has a new salt until `adoptKey` replaces it. */
  #rootKey: RootKey | undefined;

  private constructor(compresses: boolean, keys?: RootKeys, rootKey?: RootKey) {
    this.compresses = compresses;
    this.#keys = keys;
    this.#rootKey = rootKey;
  }

  /** Derives a root key with scrypt. Throws RAWSTOR_KEY for an empty passphrase. */
  static async open({ compress = false, passphrase }: ChunkCodecOptions): Promise<ChunkCodec> {
    if (passphrase === undefined) return new ChunkCodec(compress);
    if (passphrase.byteLength === 0) {
      throw new RawstorError("RAWSTOR_KEY", "the passphrase is empty: put one into its Secret");
    }
    const keys = new RootKeys(passphrase);
    return new ChunkCodec(compress, keys, await keys.create());
  }

  get encrypts(): boolean {
    return this.#rootKey !== undefined;
  }

  /** The check value of the root key of new chunks. */
  get keyCheck(): string | undefined {
    return this.#rootKey?.check;
  }

  /**
   * Encrypts new chunks with the root key of another codec's `keyCheck`, so that readers derive
   * only one. Returns false, and changes nothing, if that codec has another passphrase.
   */
  async adoptKey(keyCheck: string): Promise<boolean> {
    const found = await this.#keys?.withCheck(keyCheck);
    this.#rootKey = found ?? this.#rootKey;
    return found !== undefined;
  }

  /** The maximum space that a chunk of this length takes, including padding. */
  spaceFor(bytes: number): number {
    return alignedBytes(bytes + (this.encrypts ? 2 * SALT_BYTES + TAG_BYTES : 0));
  }

  /** The bytes to store, which may be `chunk` itself. */
  async encode(chunk: Uint8Array): Promise<{ stored: Uint8Array; encoding: number }> {
    const frame = this.compresses ? await this.#compress(chunk) : undefined;
    const [plain, encoding] = frame === undefined ? [chunk, 0] : [frame, ZSTD];
    if (this.#rootKey === undefined) return { stored: plain, encoding };
    const cipher = this.#rootKey.salt.byteLength === 0 ? AES_GCM : AES_GCM | ROOT_SALT;
    return { stored: encrypt(this.#rootKey, plain), encoding: encoding | cipher };
  }

  /**
   * Decodes a chunk from bytes that {@link isIntact} has accepted. The result may be `stored`
   * itself. Throws RAWSTOR_KEY for a missing or wrong passphrase and for an unknown encoding.
   */
  async decode(
    stored: Uint8Array,
    { encoding, bytes }: Pick<StoredChunk, "encoding" | "bytes">,
  ): Promise<Uint8Array> {
    if ((encoding & ~(ZSTD | AES_GCM | ROOT_SALT)) !== 0) {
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
  async decryptAt(header: Uint8Array, bytes: Uint8Array, position: number): Promise<Uint8Array> {
    const root = await this.#keys?.withSalt(header.subarray(0, -SALT_BYTES));
    if (root === undefined) throw new RawstorError("RAWSTOR_KEY", "no passphrase is set");
    const counter = Buffer.concat([NONCE], AES_BLOCK_BYTES);
    counter.writeUInt32BE(FIRST_COUNTER + Math.floor(position / AES_BLOCK_BYTES), NONCE.length);
    const key = chunkKeyOf(root.key, header.subarray(-SALT_BYTES));
    const decipher = createDecipheriv("aes-256-ctr", key, counter);
    decipher.update(new Uint8Array(position % AES_BLOCK_BYTES));
    return decipher.update(bytes);
  }

  async #decrypt(stored: Uint8Array, encoding: number): Promise<Uint8Array> {
    const saltBytes = (encoding & ROOT_SALT) === 0 ? 0 : SALT_BYTES;
    const root = await this.#keys?.withSalt(stored.subarray(0, saltBytes));
    return decrypt(root?.key, stored.subarray(saltBytes));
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

function encrypt(root: RootKey, plain: Uint8Array): Uint8Array {
  const salt = randomBytes(SALT_BYTES);
  const cipher = createCipheriv("aes-256-gcm", chunkKeyOf(root.key, salt), NONCE);
  return Buffer.concat([
    root.salt,
    salt,
    cipher.update(plain),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
}

function decrypt(rootKey: Uint8Array | undefined, stored: Uint8Array): Uint8Array {
  if (rootKey === undefined) {
    throw new RawstorError("RAWSTOR_KEY", "the chunk is encrypted, and no passphrase is set");
  }
  try {
    const key = chunkKeyOf(rootKey, stored.subarray(0, SALT_BYTES));
    const decipher = createDecipheriv("aes-256-gcm", key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(stored.subarray(-TAG_BYTES));
    const plain = decipher.update(stored.subarray(SALT_BYTES, -TAG_BYTES));
    decipher.final();
    return plain;
  } catch (cause: unknown) {
    const message = "the chunk was encrypted with another passphrase: restore that one";
    throw new RawstorError("RAWSTOR_KEY", message, { cause });
  }
}

function resultOf(
  call: (done: (cause: Error | null, result: Uint8Array) => void) => void,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    call((cause, result) => (cause === null ? resolve(result) : reject(cause)));
  });
}
