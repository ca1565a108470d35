// The keys that scrypt derives from a passphrase, one for each salt. A store has one random salt,
// so a guess at its passphrase says nothing about another store. Its clients agree on that salt
// through a check value: "SALT:CHECK" in hexadecimal, or "CHECK" alone for the fixed salt.
import { createHmac, randomBytes, scrypt } from "node:crypto";

/** The length of a random salt. */
export const SALT_BYTES = 16;

const FIXED_SALT = "rawstor-chunks/1";
/** This input differs in length from a salt, so the check value is never a chunk's key. */
const CHECK_INPUT = Buffer.from("key check");
const CHECK_SALT = /^[0-9a-f]{32}(?=:)/;
const SCRYPT = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 << 20 };
const CACHED_MAX = 64;

/** A derived key. */
export interface RootKey {
  /** The salt of the derivation; empty for the fixed salt. */
  readonly salt: Uint8Array;
  readonly key: Uint8Array;
  /**
   * A check value that distinguishes passphrases, and reveals no more about them than a stored
   * chunk does.
   */
  readonly check: string;
}

/** The key of the chunk that has this salt. */
export function chunkKeyOf(rootKey: Uint8Array, salt: Uint8Array): Uint8Array {
  return createHmac("sha256", rootKey).update(salt).digest();
}

/** Derives each key once, in the thread pool. */
export class RootKeys {
  readonly passphrase: Uint8Array;
  /** The derived keys, by salt in hexadecimal. A failed derivation is removed. */
  readonly #cached = new Map<string, Promise<RootKey>>();

  constructor(passphrase: Uint8Array) {
    this.passphrase = passphrase;
  }

  /** Derives a key with a new salt. */
  create(): Promise<RootKey> {
    return this.withSalt(randomBytes(SALT_BYTES));
  }

  /**
   * Returns the key with this check value, or undefined if the value belongs to another passphrase.
   */
  async withCheck(check: string): Promise<RootKey | undefined> {
    const root = await this.withSalt(Buffer.from(CHECK_SALT.exec(check)?.[0] ?? "", "hex"));
    return root.check === check ? root : undefined;
  }

  /** The key for a salt, which is copied. */
  withSalt(given: Uint8Array): Promise<RootKey> {
    const salt = Buffer.from(given);
    const hex = salt.toString("hex");
    const cached = this.#cached.get(hex);
    if (cached !== undefined) return cached;
    const deriving = new Promise<RootKey>((resolve, reject) => {
      scrypt(this.passphrase, hex === "" ? FIXED_SALT : salt, 32, SCRYPT, (cause, key) => {
        if (cause !== null) {
          this.#cached.delete(hex);
          reject(cause);
          return;
        }
        const check = Buffer.from(chunkKeyOf(key, CHECK_INPUT)).toString("hex");
        resolve({ salt, key, check: hex === "" ? check : `${hex}:${check}` });
      });
    });
    if (this.#cached.size >= CACHED_MAX) this.#cached.clear();
    this.#cached.set(hex, deriving);
    return deriving;
  }
}
