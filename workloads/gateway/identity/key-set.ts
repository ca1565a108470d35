// One version of an issuer's public keys, and signature checks against it.
import { compactVerify, createLocalJWKSet, errors, type CryptoKey, type JSONWebKeySet } from "jose";

import { errorMessage } from "#api/base/index.ts";

import { IssuerKeysError } from "./discovery.ts";
import { ALGORITHMS } from "./jwt.ts";

/**
 * The maximum number of keys that are tried for a token without `kid`. Each costs a signature
 * check.
 */
const CANDIDATES_MAX = 8;

const OPTIONS = { algorithms: [...ALGORITHMS] };

/** A JSON Web Key Set (RFC 7517). Immutable. */
export class KeySet {
  readonly size: number;
  readonly #ids: ReadonlySet<string | undefined>;
  readonly #canonical: string;
  readonly #find: ReturnType<typeof createLocalJWKSet>;

  /** Throws {@link IssuerKeysError} if the text is no key set. */
  constructor(json: string) {
    try {
      const set = JSON.parse(json) as JSONWebKeySet;
      this.#find = createLocalJWKSet(set);
      this.size = set.keys.length;
      this.#ids = new Set(set.keys.map((key) => key.kid));
      // Providers list their keys, and the fields of a key, in varying order.
      const keys = set.keys.map((key) => JSON.stringify(key, Object.keys(key).sort()));
      this.#canonical = keys.sort().join();
    } catch (cause: unknown) {
      throw new IssuerKeysError("the keys are not a JSON Web Key Set", { cause });
    }
  }

  /** Whether the set has the key that a token names. A token without `kid` may use any key. */
  has(keyId: string | undefined): boolean {
    return keyId === undefined ? this.size > 0 : this.#ids.has(keyId);
  }

  equals(other: KeySet): boolean {
    return this.#canonical === other.#canonical;
  }

  /**
   * Whether a key of this set signed the token. Throws {@link IssuerKeysError} if the key that the
   * token names is unusable, such as an RSA key of fewer than 2048 bits.
   */
  async signed(token: string): Promise<boolean> {
    try {
      await compactVerify(token, this.#find, OPTIONS);
      return true;
    } catch (cause: unknown) {
      if (cause instanceof errors.JWKSMultipleMatchingKeys) return signedByAny(token, cause);
      assertTokenFault(cause);
      return false;
    }
  }
}

async function signedByAny(token: string, keys: AsyncIterable<CryptoKey>): Promise<boolean> {
  let tried = 0;
  for await (const key of keys) {
    try {
      await compactVerify(token, key, OPTIONS);
      return true;
    } catch (cause: unknown) {
      assertTokenFault(cause);
    }
    tried += 1;
    if (tried === CANDIDATES_MAX) break;
  }
  return false;
}

/** Throws unless the token, rather than the key, caused the failure. */
function assertTokenFault(cause: unknown): void {
  if (cause instanceof errors.JOSEError && !(cause instanceof errors.JWKSInvalid)) return;
  throw new IssuerKeysError(`a key is unusable: ${errorMessage(cause)}`, { cause });
}
