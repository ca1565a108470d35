/** Busy polling is suspended after this many consecutive polls that found no request. */
const MISSES_MAX = 16;
/** The number of responses for which busy polling stays suspended before it is tried again. */
const SKIPPED_RESPONSES = 256;

/**
 * Decides whether the server busy-polls for the next request after a response. At queue depth 1, a
 * polling event loop picks the request up in 26 us and a sleeping one in 80 us (measured). Polling
 * wastes CPU when requests arrive later, so it is suspended after repeated misses.
 */
export class BusyPollPolicy {
  /**
   * Consecutive polls without a request. A hit resets it. A suspension leaves it one below the
   * limit, so that a single further miss suspends polling again.
   */
  #misses = 0;
  /** The responses left until polling resumes; 0 while polling is enabled. */
  #skipsLeft = 0;

  /** Returns whether to busy-poll now. Call it once per response, because it counts the calls. */
  shouldPoll(): boolean {
    if (this.#skipsLeft === 0) return true;
    this.#skipsLeft -= 1;
    return false;
  }

  /** Records the outcome of a poll. `found` is true if a request arrived during it. */
  recordPoll(found: boolean): void {
    this.#misses = found ? 0 : this.#misses + 1;
    if (this.#misses < MISSES_MAX) return;
    this.#misses = MISSES_MAX - 1;
    this.#skipsLeft = SKIPPED_RESPONSES;
  }
}
