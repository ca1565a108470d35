// Limits on frames that cost a peer a few bytes to send and cost us much more to process.

/** Maximum queued replies to PING, SETTINGS and the like for a peer that does not read. */
const UNREAD_ANSWERS_MAX = 10_000;
/** The burst of streams that a client may open and abort, and the sustained rate per second. */
const WASTED_STREAMS_MAX = 1000;
const WASTED_STREAMS_PER_SECOND = 100;

/** The abuse counters of one connection. */
export class AbuseLimits {
  readonly #nowMs: () => number;
  #unreadAnswers = 0;
  #streamsLeft = WASTED_STREAMS_MAX;
  #countedAtMs: number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#countedAtMs = nowMs();
  }

  /** Resets the count of unread replies, when congestion begins or ends. */
  startAnew(): void {
    this.#unreadAnswers = 0;
  }

  /**
   * Counts one more reply to a control frame. Returns false if too many replies are waiting for a
   * peer that does not read them.
   */
  mayAsk(): boolean {
    this.#unreadAnswers += 1;
    return this.#unreadAnswers <= UNREAD_ANSWERS_MAX;
  }

  /**
   * Counts a stream that the client has wasted, by a reset (CVE-2023-44487) or by an error that
   * makes the server reset it (CVE-2025-8671). Returns false if the client exceeds the rate limit.
   */
  mayWaste(): boolean {
    const nowMs = this.#nowMs();
    const more = ((nowMs - this.#countedAtMs) * WASTED_STREAMS_PER_SECOND) / 1000;
    this.#streamsLeft = Math.min(WASTED_STREAMS_MAX, this.#streamsLeft + more) - 1;
    this.#countedAtMs = nowMs;
    return this.#streamsLeft >= 0;
  }
}
