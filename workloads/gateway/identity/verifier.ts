// Verifies bearer tokens against the issuers of the routing table.
//
// A signature check costs more than a whole call, so verified tokens are cached. Refused tokens are
// not: a flood of them can neither fill memory nor evict a good token. Tokens that were verified
// before skip the queue of signature checks, so a flood delays only callers with a new token.
import { LRUCache } from "lru-cache";

import type { Clock } from "#api/base/index.ts";

import { CheckQueue } from "./check-queue.ts";
import type { IssuerKeysOptions } from "./issuer-keys.ts";
import { Issuers, type Issuer, type IssuerSpec } from "./issuers.ts";
import type { Jwt } from "./jwt.ts";
import { checkLifetime, parseJwt, TOKEN_BYTES_MAX, unauthenticated, verdictOf } from "./jwt.ts";
import type { KeySet } from "./key-set.ts";
import type { RefusedToken, TokenVerdict, TokenVerifier, VerifiedToken } from "./tokens.ts";

/** The longest time for which the result of a signature check is cached. */
export const CACHE_MS_MAX = 300_000;
const CACHE_TOKENS_MAX = 20_000;
const CACHE_BYTES_MAX = 48 * 1024 * 1024;
/** The maximum number of tokens that may wait for one fetch of keys. */
export const AWAITING_KEYS_MAX = 1024;

const TOO_LONG = unauthenticated(`the token is too large: the limit is ${TOKEN_BYTES_MAX} bytes`);
const BAD_SIGNATURE = unauthenticated("the token has a bad signature");
const UNKNOWN_KEY = unauthenticated("the token has a bad signature: its issuer has no such key");
const UNUSABLE_KEY = unauthenticated("the token cannot be verified with the key that it names");
const UNAVAILABLE: RefusedToken = {
  kind: "refused",
  reason: "ISSUER_UNAVAILABLE",
  message: "the gateway cannot get the keys of the token's issuer",
};
const OVERLOADED: RefusedToken = {
  kind: "refused",
  reason: "OVERLOADED",
  message: "too many tokens are waiting for verification",
};

/**
 * A cached verdict with the inputs that it depends on. It is valid as long as none of them has
 * changed.
 */
interface Cached {
  readonly verdict: VerifiedToken;
  readonly issuers: readonly Issuer[];
  readonly issuer: Issuer;
  readonly keySet: KeySet;
  readonly checkedAtMs: number;
}

/** A token as it was presented to a namespace. */
interface Presented {
  readonly token: string;
  readonly namespace: string;
  /** Key of the cache. The namespace is part of it, because it decides which issuer applies. */
  readonly key: string;
}

/** The {@link TokenVerifier} of a gateway. */
export class JwtVerifier implements TokenVerifier {
  /** Signature checks by result, and tokens that were refused because too many were waiting. */
  readonly checks = { valid: 0, invalid: 0, overloaded: 0 };
  readonly #clock: Clock;
  readonly #issuers: Issuers;
  readonly #queue = new CheckQueue();
  readonly #cache = new LRUCache<string, Cached>({
    max: CACHE_TOKENS_MAX,
    maxSize: CACHE_BYTES_MAX,
    // The key contains the token. Its parsed claims take about twice as much again.
    sizeCalculation: ({ verdict }, key) => 3 * key.length + verdict.header.length,
  });
  /** Verifications in progress, by cache key. Concurrent requests with one token share one. */
  readonly #pending = new Map<string, Promise<TokenVerdict>>();
  /** Number of tokens that wait for each running fetch. */
  readonly #awaitingKeys = new WeakMap<Promise<void>, number>();

  constructor(options: IssuerKeysOptions) {
    this.#clock = options.clock;
    this.#issuers = new Issuers(options);
  }

  get issuers(): readonly Issuer[] {
    return this.#issuers.all;
  }

  /** Number of tokens in the cache. */
  get cachedCount(): number {
    return this.#cache.size;
  }

  /** Replaces the issuers, and starts to fetch the keys of new ones. */
  setIssuers(specs: readonly IssuerSpec[]): void {
    this.#issuers.set(specs);
  }

  /** Stops all fetches and timers. */
  close(): void {
    this.#issuers.set([]);
  }

  verify(token: string, namespace: string): TokenVerdict | Promise<TokenVerdict> {
    if (token.length > TOKEN_BYTES_MAX) return TOO_LONG;
    const key = `${namespace} ${token}`;
    const cached = this.#cache.get(key);
    if (cached !== undefined && this.#isFresh(cached)) return cached.verdict;
    const shared = this.#pending.get(key);
    if (shared !== undefined) return shared;
    const result = this.#decide({ token, namespace, key }, true);
    if (!(result instanceof Promise)) return result;
    const pending = result.finally(() => this.#pending.delete(key));
    this.#pending.set(key, pending);
    return pending;
  }

  #isFresh(cached: Cached): boolean {
    return (
      this.#isCurrent(cached) &&
      this.#clock.nowMs() < cached.verdict.expiresAtMs &&
      this.#clock.monotonicMs() - cached.checkedAtMs < CACHE_MS_MAX
    );
  }

  #isCurrent({ issuers, issuer, keySet }: Pick<Cached, "issuers" | "issuer" | "keySet">): boolean {
    return issuers === this.#issuers.all && keySet === issuer.keys.current;
  }

  #decide(presented: Presented, mayFetch: boolean): TokenVerdict | Promise<TokenVerdict> {
    const jwt = parseJwt(presented.token);
    if (jwt.kind === "refused") return jwt;
    const issuer = this.#issuers.find(jwt, presented.namespace);
    if (issuer.kind === "refused") return this.#forget(presented, issuer);
    const untimely = checkLifetime(jwt, this.#clock.nowMs());
    if (untimely !== undefined) return this.#forget(presented, untimely);
    const keySet = issuer.keys.current;
    if (keySet?.has(jwt.keyId) === true) return this.#check(presented, jwt, issuer, keySet);
    const fetching = mayFetch ? issuer.keys.refresh() : undefined;
    if (fetching === undefined) {
      return this.#forget(presented, issuer.keys.isUpToDate ? UNKNOWN_KEY : UNAVAILABLE);
    }
    const waiting = this.#awaitingKeys.get(fetching) ?? 0;
    if (waiting >= AWAITING_KEYS_MAX) return this.#overloaded();
    this.#awaitingKeys.set(fetching, waiting + 1);
    return fetching.then(() => this.#decide(presented, false));
  }

  #check(
    presented: Presented,
    jwt: Jwt,
    issuer: Issuer,
    keySet: KeySet,
  ): TokenVerdict | Promise<TokenVerdict> {
    const basis = { issuers: this.#issuers.all, issuer, keySet };
    const check = async (): Promise<TokenVerdict> => {
      try {
        const isSigned = await keySet.signed(presented.token);
        this.checks[isSigned ? "valid" : "invalid"] += 1;
        const { name, forwardClaims } = issuer.spec;
        return isSigned ? verdictOf(jwt, name, forwardClaims?.names) : BAD_SIGNATURE;
      } catch (cause: unknown) {
        issuer.keys.report("a token of an issuer cannot be verified", cause);
        return UNUSABLE_KEY;
      }
    };
    const checked = this.#queue.run(check, this.#cache.has(presented.key));
    if (checked === undefined) return this.#overloaded();
    return checked.then((verdict) => {
      // The issuer or its keys may have changed while the check waited.
      if (!this.#isCurrent(basis)) return this.#decide(presented, false);
      if (verdict.kind === "refused") return this.#forget(presented, verdict);
      this.#cache.set(presented.key, { ...basis, verdict, checkedAtMs: this.#clock.monotonicMs() });
      return verdict;
    });
  }

  #forget({ key }: Presented, refusal: RefusedToken): RefusedToken {
    this.#cache.delete(key);
    return refusal;
  }

  #overloaded(): RefusedToken {
    this.checks.overloaded += 1;
    return OVERLOADED;
  }
}
