import { LRUCache } from "lru-cache";

import type { Clock } from "#api/base/index.ts";

import type { Bucket, ObjectStore } from "../store/object-store.ts";
import { S3Error } from "./call.ts";

const KNOWN_BUCKETS_MAX = 10_000;

/**
 * Rate-limits the index reads for requests without a valid signature. The store caches only
 * existing names, so each made-up name costs reads. Buckets that are known to exist are exempt, so
 * that a flood does not refuse their preflights.
 */
export class UnsignedLookups {
  readonly #store: ObjectStore;
  readonly #clock: Clock;
  readonly #perSecond: number;
  readonly #known = new LRUCache<string, true>({ max: KNOWN_BUCKETS_MAX });
  /** Lookups in progress, which all requests for the same bucket share. */
  readonly #running = new Map<string, Promise<Bucket | undefined>>();
  /** The current second and its lookups; `#isAllowed` begins the next one. */
  #window = { startMs: -Infinity, lookups: 0 };

  constructor(store: ObjectStore, clock: Clock, perSecond: number) {
    this.#store = store;
    this.#clock = clock;
    this.#perSecond = perSecond;
  }

  /** Records that the bucket exists. */
  learn(name: string): void {
    this.#known.set(name, true);
  }

  /** Above the rate limit, the answer is false for every key. */
  async isUnknownKey(accessKeyId: string): Promise<boolean> {
    return this.#isAllowed() && (await this.#store.getKey(accessKeyId)) === undefined;
  }

  /** Looks up a bucket. Throws SlowDown if the rate limit is exceeded. */
  getBucket(name: string): Promise<Bucket | undefined> {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    if (this.#known.get(name) === undefined && !this.#isAllowed()) {
      const rate = `${this.#perSecond} buckets a second`;
      throw new S3Error("SlowDown", `Requests without a signature may look up ${rate}.`);
    }
    const lookup = this.#read(name).finally(() => this.#running.delete(name));
    this.#running.set(name, lookup);
    return lookup;
  }

  async #read(name: string): Promise<Bucket | undefined> {
    const bucket = await this.#store.getBucket(name);
    if (bucket === undefined) this.#known.delete(name);
    else this.learn(name);
    return bucket;
  }

  #isAllowed(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#window.startMs >= 1000) this.#window = { startMs: nowMs, lookups: 0 };
    this.#window.lookups += 1;
    return this.#window.lookups <= this.#perSecond;
  }
}
