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

  /** The rest of the pause; 0 once it is over, and while the circuit is closed. */
  pauseLeftMs(nowMs: number): number {
    return Math.max(0, (this.#probeAtMs ?? nowMs) - nowMs);
  }

  /** Undefined if the call is rejected. An admitted call must be followed by {@link release}. */
  admit(nowMs: number): Admission | undefined {
    if (this.isClosed) return "call";
    if (this.pauseLeftMs(nowMs) > 0 || this.#isProbing) return undefined;
    this.#isProbing = true;
    return "probe";
  }

  /** The call has ended, with any outcome. */
  release(admission: Admission): void {
    if (admission === "probe") this.#isProbing = false;
  }

  /** The endpoint answered. True if that closed the circuit. */
  answered(): boolean {
    const wasOpen = !this.isClosed;
    this.#probeAtMs = undefined;
    return wasOpen;
  }

  /** A call got no answer. True if that opened the circuit, which takes `isTooMany`. */
  failed(admission: Admission, isTooMany: boolean, nowMs: number): boolean {
    const wasClosed = this.isClosed;
    // Calls that were in flight when the circuit opened do not prolong the pause.
    if (wasClosed ? !isTooMany : admission !== "probe") return false;
    this.#failedProbes = wasClosed ? 0 : this.#failedProbes + 1;
    this.#probeAtMs = nowMs + this.#pauseMs(this.#failedProbes);
    return wasClosed;
  }
}
