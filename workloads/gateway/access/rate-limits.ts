// Token buckets by key, in bounded memory. A bucket that is full again equals one that was never
// used, so those are forgotten first; after them the oldest, whose callers gain one burst.
import { hash } from "node:crypto";

import type { Rate } from "./policy.ts";

interface Bucket {
  tokens: number;
  /** When `tokens` was computed. */
  atMs: number;
  /** When the bucket is full again. */
  fullAtMs: number;
}

const BUCKETS_MAX = 50_000;
/** Longer keys are stored as their hash: a token's subject can have kilobytes. */
const KEY_LENGTH_MAX = 200;

/** The token buckets that enforce the rate limits of one gateway. */
export class RateLimits {
  readonly #buckets = new Map<string, Bucket>();
  readonly #bucketsMax: number;

  constructor(bucketsMax: number = BUCKETS_MAX) {
    this.#bucketsMax = bucketsMax;
  }

  /** Number of buckets in memory. */
  get size(): number {
    return this.#buckets.size;
  }

  /**
   * Takes one token; false if there is none. A refusal costs nothing, and a rate is at least one
   * per second, so the next token is never more than a second away.
   */
  take(name: string, { perSecond, burst }: Rate, nowMs: number): boolean {
    const key = name.length > KEY_LENGTH_MAX ? hash("sha256", name) : name;
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      if (this.#buckets.size >= this.#bucketsMax) this.#evict(nowMs);
      bucket = { tokens: burst, atMs: nowMs, fullAtMs: nowMs };
      this.#buckets.set(key, bucket);
    }
    const tokens = Math.min(burst, bucket.tokens + ((nowMs - bucket.atMs) * perSecond) / 1000);
    if (tokens < 1) return false;
    bucket.tokens = tokens - 1;
    bucket.atMs = nowMs;
    bucket.fullAtMs = nowMs + ((burst - bucket.tokens) * 1000) / perSecond;
    return true;
  }

  /** Evicts at least a quarter of the buckets, so that the scan is rare. */
  #evict(nowMs: number): void {
    for (const [key, { fullAtMs }] of this.#buckets) {
      if (fullAtMs <= nowMs) this.#buckets.delete(key);
    }
    for (const key of this.#buckets.keys()) {
      if (this.#buckets.size <= this.#bucketsMax * 0.75) return;
      this.#buckets.delete(key);
    }
  }
}
