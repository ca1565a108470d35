import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { isDamage } from "#workloads/core/grid/store/index.ts";

/**
 * Background work looks into the store by itself: clearing up, events, timers, queued invocations.
 * A value that has rotted at rest must not end it, nor the program, which serves other partitions
 * too: the work is left for the next look. A Raft group has been told of the damage by then, and
 * learns its state anew (shards/raft/damage-reports.ts). Where no other replica has the value, work
 * that can do without it takes it out of the way.
 */
export class DamageGuard {
  readonly #log: Logger;
  /** Without a replica to recover from, the damage is hit on every run; it is logged once. */
  #told = "";

  constructor(log: Logger) {
    this.#log = log;
  }

  /**
   * Does it; undefined if it has met damage. Throws whatever else it throws. `discard` is asked to
   * remove the damaged value of this key, and answers whether it will.
   */
  run<T>(work: () => T, discard?: (key: Uint8Array) => boolean): T | undefined {
    try {
      return work();
    } catch (cause: unknown) {
      if (!isDamage(cause)) throw cause;
      const { damagedKey } = cause;
      if (damagedKey !== undefined && discard?.(damagedKey) === true) return undefined;
      const error = errorMessage(cause);
      if (error !== this.#told)
        this.#log.error("background work is skipped: a value is damaged", { error });
      this.#told = error;
      return undefined;
    }
  }
}
