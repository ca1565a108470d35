/** A bucket holds the tokens of this much time, which an idle volume may use at once. */
const BURST_MS = 100;

/**
 * A token bucket whose rate may change at any time. A request may overdraw it, so that one larger
 * than the bucket passes too; the next request waits until the debt is paid.
 */
export class TokenBucket {
  #tokens = 0;
  #filledAtMs = -Infinity;

  /**
   * Adds the tokens that have accrued since the last call, and returns how long a request must
   * wait. Without a rate there is no limit.
   */
  waitMs(perSecond: number | undefined, nowMs: number): number {
    if (perSecond === undefined) {
      this.#tokens = 0;
      this.#filledAtMs = -Infinity;
      return 0;
    }
    const perMs = perSecond / 1000;
    this.#tokens = Math.min(perMs * BURST_MS, this.#tokens + (nowMs - this.#filledAtMs) * perMs);
    this.#filledAtMs = nowMs;
    return Math.max(0, -this.#tokens / perMs);
  }

  /** Takes tokens, even if that overdraws the bucket. */
  take(tokens: number): void {
    this.#tokens -= tokens;
  }
}
