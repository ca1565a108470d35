import { errorMessage, type Logger } from "#api/base/index.ts";
import { isDamage } from "#workloads/core/grid/store/index.ts";

/**
 * Keeps a damaged value from ending background work (expiry, events, timers, queued invocations) or
 * the program, which serves other partitions too. The work is left for its next run. By then a Raft
 * group has been told of the damage and refetches its state (shards/raft/damage-reports.ts). If no
 * other replica has the value, work that can do without it discards it.
 */
export class DamageGuard {
  readonly #log: Logger;
  /** Without a replica to recover from, the damage is hit on every run; it is logged once. */
  #told = "";

  constructor(log: Logger) {
    this.#log = log;
  }

  /**
   * Runs `work`, and returns undefined if it meets damage. Other errors are rethrown. `discard` is
   * asked to remove the damaged value of this key, and returns whether it will.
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
