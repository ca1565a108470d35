// What a peer may make us do for nothing. Each of these costs it a few bytes and us much more.

/** Answers to PING, SETTINGS and the like behind a peer that does not read. */
const UNREAD_ANSWERS_MAX = 10_000;
/** Streams that a client may open and waste at once, and how many more a second. */
const WASTED_STREAMS_MAX = 1000;
const WASTED_STREAMS_PER_SECOND = 100;

/** Counts for one connection. */
export class AbuseLimits {
  readonly #nowMs: () => number;
  #unreadAnswers = 0;
  #streamsLeft = WASTED_STREAMS_MAX;
  #countedAtMs: number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#countedAtMs = nowMs();
  }

  /** The peer reads, or has just stopped to. */
  startAnew(): void {
    this.#unreadAnswers = 0;
  }

  /** Whether another answer may wait for a peer that does not read. */
  mayAsk(): boolean {
    this.#unreadAnswers += 1;
    return this.#unreadAnswers <= UNREAD_ANSWERS_MAX;
  }

  /**
   * Whether a client may give up another stream that it has opened, by a reset (CVE-2023-44487) or
   * by a mistake that makes us reset it (CVE-2025-8671).
   */
  mayWaste(): boolean {
    const nowMs = this.#nowMs();
    const more = ((nowMs - this.#countedAtMs) * WASTED_STREAMS_PER_SECOND) / 1000;
    this.#streamsLeft = Math.min(WASTED_STREAMS_MAX, this.#streamsLeft + more) - 1;
    this.#countedAtMs = nowMs;
    return this.#streamsLeft >= 0;
  }
}
