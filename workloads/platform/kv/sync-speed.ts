/** A disk is fast while its recent syncs take at most this long on average. */
const FAST_MS = 0.5;
/** The weight of the newest sync in that average. */
const WEIGHT = 1 / 32;
/** After an inline sync that takes longer than this, the disk counts as slow for a while. */
const STALL_MS = 20;
/** The disk counts as slow for this multiple of a stall, so stalls take 0.1 % of the time. */
const STALL_FACTOR = 1_000;

/**
 * Decides whether a sync may block the event loop. On a fast disk, the round trip through the
 * thread pool takes about as long as the sync itself.
 */
export class SyncSpeed {
  /** The average sync time, updated by `note`. It starts high, so a disk is slow at first. */
  #averageMs = 2 * FAST_MS;
  /** The monotonic time until which the disk counts as slow. `note` raises it after a stall. */
  #slowUntilMs = 0;

  /** Reports a sync that has just ended. The time of one in the thread pool includes other work. */
  note(tookMs: number, nowMs: number, wasInline: boolean): void {
    this.#averageMs += (tookMs - this.#averageMs) * WEIGHT;
    if (wasInline && tookMs > STALL_MS)
      this.#slowUntilMs = Math.max(this.#slowUntilMs, nowMs + tookMs * STALL_FACTOR);
  }

  isFast(nowMs: number): boolean {
    return this.#averageMs <= FAST_MS && nowMs >= this.#slowUntilMs;
  }
}
