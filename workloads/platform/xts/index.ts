// AES-256-XTS (IEEE 1619) over many small blocks. `node:crypto` needs a new cipher object for each
// tweak, which costs about ten times as much as encrypting 4 KiB. So this calls the OpenSSL inside
// the Node.js executable through koffi, and changes only the tweak between blocks.
import koffi from "koffi";

import { assert } from "#api/base/index.ts";

/** Two AES-256 keys, which must differ. */
export const XTS_KEY_BYTES = 64;
/** The data unit: each block has its own tweak. */
export const XTS_BLOCK_BYTES = 4096;

type Pointer = number | bigint;

interface OpenSsl {
  readonly cipher: () => Pointer;
  readonly create: () => Pointer;
  readonly free: (context: Pointer) => void;
  readonly init: (
    context: Pointer,
    cipher: Pointer,
    engine: 0,
    key: Pointer,
    tweak: Pointer,
    direction: number,
  ) => number;
  readonly update: (
    context: Pointer,
    output: Pointer,
    outputLength: Pointer,
    input: Pointer,
    inputLength: number,
  ) => number;
}

const ENCRYPT = 1;
const DECRYPT = 0;
const SAME_DIRECTION = -1;
const TWEAK_BYTES = 16;

let bound: OpenSsl | undefined;

/** Binds at first use, so that a Node.js that hides OpenSSL still serves plain volumes. */
function openSsl(): OpenSsl {
  if (bound !== undefined) return bound;
  const self = koffi.load(null);
  const pointers = (count: number): string => Array<string>(count).fill("uintptr_t").join(", ");
  bound = {
    cipher: self.func("uintptr_t EVP_aes_256_xts()"),
    create: self.func("uintptr_t EVP_CIPHER_CTX_new()"),
    free: self.func("void EVP_CIPHER_CTX_free(uintptr_t)"),
    init: self.func(`int EVP_CipherInit_ex(${pointers(5)}, int)`),
    update: self.func(`int EVP_CipherUpdate(${pointers(4)}, int)`),
  };
  return bound;
}

function addressOf(bytes: Uint8Array): number {
  return Number(koffi.address(bytes));
}

/** One key. The tweak of a block is its number, as a little-endian integer. */
export class XtsCipher {
  readonly #ssl = openSsl();
  /** The tweak, followed by the length that OpenSSL reports. Its memory never moves. */
  readonly #scratch = Buffer.allocUnsafeSlow(TWEAK_BYTES + 4).fill(0);
  readonly #scratchAt = addressOf(this.#scratch);
  readonly #encrypting: Pointer;
  readonly #decrypting: Pointer;
  #isClosed = false;

  /** OpenSSL copies `key`. */
  constructor(key: Uint8Array) {
    assert(key.byteLength === XTS_KEY_BYTES, "an XTS key has 64 bytes");
    this.#encrypting = this.#createContext(key, ENCRYPT);
    this.#decrypting = this.#createContext(key, DECRYPT);
  }

  /** Encrypts whole blocks into `output`, which has the same length and may be `input` itself. */
  encrypt(firstBlock: number, input: Uint8Array, output: Uint8Array): void {
    this.#transform(this.#encrypting, firstBlock, input, output);
  }

  /** Decrypts whole blocks that {@link encrypt} has encrypted. */
  decrypt(firstBlock: number, input: Uint8Array, output: Uint8Array): void {
    this.#transform(this.#decrypting, firstBlock, input, output);
  }

  /** Erases OpenSSL's copies of the key. A second call does nothing. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#ssl.free(this.#encrypting);
    this.#ssl.free(this.#decrypting);
  }

  #createContext(key: Uint8Array, direction: number): Pointer {
    const { create, init, cipher } = this.#ssl;
    const context = create();
    const isKeyed = context !== 0 && init(context, cipher(), 0, addressOf(key), 0, direction) === 1;
    assert(isKeyed, "OpenSSL accepts the XTS key");
    return context;
  }

  #transform(context: Pointer, firstBlock: number, input: Uint8Array, output: Uint8Array): void {
    const lengthBytes = input.byteLength;
    assert(!this.#isClosed, "the cipher is open");
    assert(
      lengthBytes % XTS_BLOCK_BYTES === 0 && output.byteLength === lengthBytes,
      "XTS takes whole blocks",
    );
    const { init, update } = this.#ssl;
    const from = addressOf(input);
    const to = output === input ? from : addressOf(output);
    const tweakAt = this.#scratchAt;
    for (let at = 0, block = firstBlock; at < lengthBytes; at += XTS_BLOCK_BYTES, block += 1) {
      this.#scratch.writeUIntLE(block, 0, 6);
      const isDone =
        init(context, 0, 0, 0, tweakAt, SAME_DIRECTION) === 1 &&
        update(context, to + at, tweakAt + TWEAK_BYTES, from + at, XTS_BLOCK_BYTES) === 1;
      assert(isDone, "OpenSSL transforms a block");
    }
  }
}
