/** A caller that leaves sooner than this has not left because of the queue. */
const WAITED_MS_MIN = 100;
/** How long after the latest loss a queue still serves its newest call first. */
const RECENT_MS = 1_000;

/**
 * Says when a queue must serve its newest call first.
 *
 * In a queue that is longer than the patience of its callers, the oldest call's caller is about to
 * leave, so serving in order would do all work in vain. A long queue alone is no reason, because
 * callers that wait for a burst get every answer in order. The evidence is that callers give up.
 */
export class LostCallers {
  private untilMs = Number.NEGATIVE_INFINITY;

  /**
   * Notes that a call which had waited since `sinceMs` was withdrawn, or has run out of time.
   * Returns whether that counts as a loss.
   */
  note(sinceMs: number, nowMs: number): boolean {
    if (nowMs - sinceMs < WAITED_MS_MIN) return false;
    this.untilMs = nowMs + RECENT_MS;
    return true;
  }

  isRecent(nowMs: number): boolean {
    return nowMs < this.untilMs;
  }
}
