// The state of a circuit breaker, for remote clusters and for functions. An open circuit rejects
// calls; after a pause it admits one probe at a time, and the first answer closes it. Time is an
// argument, so that simulations control it: the breaker libraries use the real clock and timers.

/** How a call was admitted. */
export type Admission = "call" | "probe";

/** The circuit of one endpoint. Its owner counts failures and decides when they are too many. */
export class Circuit {
  readonly #pauseMs: (failedProbes: number) => number;
  /** When the next probe is admitted; undefined while the circuit is closed. */
  #probeAtMs: number | undefined;
  #isProbing = false;
  #failedProbes = 0;

  /** `pauseMs` gives the time until the next probe. */
  constructor(pauseMs: (failedProbes: number) => number) {
    this.#pauseMs = pauseMs;
  }

  get isClosed(): boolean {
    return this.#probeAtMs === undefined;
  }

  /**
   * The remaining pause until the next probe; 0 once it is over, and while the circuit is closed.
   */
  pauseLeftMs(nowMs: number): number {
    return Math.max(0, (this.#probeAtMs ?? nowMs) - nowMs);
  }

  /**
   * Admits a call, or returns undefined to reject it. An admitted call must be followed by
   * {@link release}.
   */
  admit(nowMs: number): Admission | undefined {
    if (this.isClosed) return "call";
    if (this.pauseLeftMs(nowMs) > 0 || this.#isProbing) return undefined;
    this.#isProbing = true;
    return "probe";
  }

  /** Records that an admitted call has ended, with any outcome. */
  release(admission: Admission): void {
    if (admission === "probe") this.#isProbing = false;
  }

  /** Records that the endpoint answered. Returns true if that closed the circuit. */
  answered(): boolean {
    const wasOpen = !this.isClosed;
    this.#probeAtMs = undefined;
    return wasOpen;
  }

  /**
   * Records that a call got no answer. Returns true if that opened the circuit, which happens only
   * if `isTooMany` is set.
   */
  failed(admission: Admission, isTooMany: boolean, nowMs: number): boolean {
    const wasClosed = this.isClosed;
    // Calls that were in flight when the circuit opened do not prolong the pause.
    if (wasClosed ? !isTooMany : admission !== "probe") return false;
    this.#failedProbes = wasClosed ? 0 : this.#failedProbes + 1;
    this.#probeAtMs = nowMs + this.#pauseMs(this.#failedProbes);
    return wasClosed;
  }
}
