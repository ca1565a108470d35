import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { RawstorError } from "../errors.ts";
import { TokenBucket } from "../qos/token-bucket.ts";
import { CopyError } from "./copy-link.ts";
import { pause, type VolumeTime } from "./ports.ts";

/** The maximum number of slots that requests occupy at a time. */
export const SLOTS_MAX = 64;
/** Slow answers do not shrink the slots below this, so that busy users cannot starve a rebuild. */
const SLOTS_AT_START = 4;
/** A request occupies one slot for each this many bytes, which bounds the memory to 8 MiB. */
const SLOT_BYTES = 128 << 10;
/** A request that takes longer has waited in a disk's queue, where it also delays users. */
const SLOW_MS = 200;
/** A wait for tokens is interrupted this often, to notice a new rate or the end of the volume. */
const RECHECK_MS = 250;

/** The settings of a {@link Throttle}. */
export interface ThrottleOptions {
  readonly time: VolumeTime;
  /** The present rate limit. If absent, there is none. */
  readonly bytesPerSecond?: () => number;
  /** Once this is true, requests that have not started fail with RAWSTOR_CLOSED. */
  readonly isClosing?: () => boolean;
  /** How often a request is made while its replica does not answer. If absent, once. */
  readonly attempts?: number;
}

/** The cost of a request against the limits. */
export interface Cost {
  /** The number of bytes that the request copies. */
  readonly bytes?: number;
  /** Defaults to the slots for `bytes`, and at least one. */
  readonly slots?: number;
}

/**
 * Admits the requests that compare and copy data, in the order of arrival. A token bucket limits
 * their bytes per second. The number in flight follows their latency: each quick request adds a
 * slot and each slow one removes a slot, so a slow or busy disk keeps a short queue for its users.
 */
export class Throttle {
  /** The number of requests that got no answer. Callers use it to turn to another source. */
  failureCount = 0;
  readonly #options: ThrottleOptions;
  readonly #bucket = new TokenBucket();
  readonly #admissions = new SerialQueue();
  #slots = SLOTS_AT_START;
  #usedSlots = 0;
  /** Wakes the first waiting request. Every request calls this when it ends. */
  #onFreed: () => void = () => undefined;

  constructor(options: ThrottleOptions) {
    this.#options = options;
  }

  /**
   * Runs an idempotent request once it is admitted. If `isWanted` has become false by then, it
   * resolves to undefined instead.
   */
  async run<T>(
    { bytes = 0, slots = Math.max(1, Math.ceil(bytes / SLOT_BYTES)) }: Cost,
    request: () => Promise<T>,
    isWanted: () => boolean,
  ): Promise<T | undefined> {
    const { time, attempts = 1 } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      if (!(await this.#admissions.run(() => this.#admit(bytes, slots, isWanted)))) return;
      const startedAtMs = time.nowMs();
      try {
        const result = await request();
        if (time.nowMs() - startedAtMs <= SLOW_MS)
          this.#slots = Math.min(SLOTS_MAX, this.#slots + 1);
        else if (this.#slots > SLOTS_AT_START) this.#slots -= 1;
        return result;
      } catch (cause: unknown) {
        if (!(cause instanceof CopyError) || cause.failure !== "gone") throw cause;
        this.#slots = 1;
        this.failureCount += 1;
        if (attempt >= attempts) throw cause;
      } finally {
        this.#usedSlots -= slots;
        this.#onFreed();
      }
    }
  }

  async #admit(bytes: number, slots: number, isWanted: () => boolean): Promise<boolean> {
    const { time, bytesPerSecond, isClosing } = this.#options;
    while (isWanted()) {
      if (isClosing?.() === true) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
      const waitMs = this.#bucket.waitMs(bytesPerSecond?.(), time.nowMs());
      if (waitMs > 0) {
        await pause(time, Math.min(Math.ceil(waitMs), RECHECK_MS));
      } else if (this.#usedSlots > 0 && this.#usedSlots + slots > this.#slots) {
        await new Promise<void>((resolve) => (this.#onFreed = resolve));
      } else {
        this.#bucket.take(bytes);
        this.#usedSlots += slots;
        return true;
      }
    }
    return false;
  }
}

/** Returns the sources in an order that rotates with each request that got no answer. */
export function rotated<T>(sources: readonly T[], { failureCount }: Throttle): readonly T[] {
  const first = failureCount % Math.max(1, sources.length);
  return [...sources.slice(first), ...sources.slice(0, first)];
}
