// The write fence: no write leaves this process after it may have lost the lease. Every write
// checks the monotonic clock, so a process that was suspended finds the fence closed even before
// any timer has fired.

import type { WriteFence } from "../client/rest-client.ts";
import { NotLeaderError } from "../client/errors.ts";
import type { CancelTimer, World } from "../base/timers.ts";

/** A write fence that starts closed. The leader elector opens it for one term at a time. */
export class LeaseFence implements WriteFence {
  readonly #world: World;
  #validUntilMs = Number.NEGATIVE_INFINITY;
  #term = new AbortController();
  #cancel: CancelTimer | undefined;

  constructor(world: World) {
    this.#world = world;
    this.#term.abort();
  }

  /** The signal of the current leadership term; aborted between terms. */
  get signal(): AbortSignal {
    return this.#term.signal;
  }

  check(): void {
    if (!this.isOpen) throw new NotLeaderError("this process is not the leader");
  }

  get isOpen(): boolean {
    return !this.#term.signal.aborted && this.#world.clock.monotonicMs() < this.#validUntilMs;
  }

  /**
   * Allows writes until this time of the monotonic clock, which starts or extends a leadership
   * term.
   */
  openUntil(validUntilMs: number): void {
    if (this.#term.signal.aborted) this.#term = new AbortController();
    this.#validUntilMs = validUntilMs;
    this.#cancel?.();
    const leftMs = validUntilMs - this.#world.clock.monotonicMs();
    this.#cancel = this.#world.timers.schedule(leftMs, () => this.close());
  }

  /** Ends the term and aborts the writes in flight. Idempotent. */
  close(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#validUntilMs = Number.NEGATIVE_INFINITY;
    this.#term.abort();
  }
}

/**
 * A fence that is always open. Without leader election there is only one process, which may always
 * write.
 */
export function openFence(): WriteFence {
  return { check: () => undefined, signal: new AbortController().signal };
}
