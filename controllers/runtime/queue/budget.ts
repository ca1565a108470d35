// Rate-limits an action per key: a burst, then one at a fixed interval. This bounds a controller
// that never converges, for any reason. Its only dependency is the clock.

import type { Clock } from "#api/base/index.ts";

/** Allows `burst` actions at once, then one every `refillMs`. */
export interface BudgetPolicy {
  readonly burst: number;
  readonly refillMs: number;
}

interface Bucket {
  tokens: number;
  atMs: number;
}

/** A token bucket per key. {@link sweep} removes full buckets to free their memory. */
export class Budget {
  readonly #policy: BudgetPolicy;
  readonly #clock: Clock;
  readonly #buckets = new Map<string, Bucket>();

  constructor(policy: BudgetPolicy, clock: Clock) {
    this.#policy = policy;
    this.#clock = clock;
  }

  /** Takes a token from the key's bucket. Returns false if the bucket is empty. */
  take(key: string): boolean {
    const bucket = this.#refilled(key);
    if (bucket.tokens < 1) return false;
    bucket.tokens -= 1;
    return true;
  }

  /** The time until the key's bucket has a token; 0 if it has one now. */
  waitMs(key: string): number {
    if (!this.#buckets.has(key)) return 0;
    const { tokens } = this.#refilled(key);
    return tokens >= 1 ? 0 : Math.ceil((1 - tokens) * this.#policy.refillMs);
  }

  forget(key: string): void {
    this.#buckets.delete(key);
  }

  /** Drops the buckets that are full again. */
  sweep(): void {
    for (const key of [...this.#buckets.keys()]) {
      if (this.#refilled(key).tokens >= this.#policy.burst) this.#buckets.delete(key);
    }
  }

  #refilled(key: string): Bucket {
    const { burst, refillMs } = this.#policy;
    const nowMs = this.#clock.monotonicMs();
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = { tokens: burst, atMs: nowMs };
      this.#buckets.set(key, bucket);
    }
    bucket.tokens = Math.min(burst, bucket.tokens + (nowMs - bucket.atMs) / refillMs);
    bucket.atMs = nowMs;
    return bucket;
  }
}
