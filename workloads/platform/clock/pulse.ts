// How long a peer has given no sign of life. What it says while this process does not get to run is
// heard only afterwards, so a long stall of our own counts as a short silence.

const TICK_MS = 50;
/** More than a loaded loop takes for a turn, and less than a peer has to answer. */
const COUNTED_MS_MAX = 250;

/** Measures until it is stopped. */
export class Pulse {
  readonly #timer: NodeJS.Timeout;
  #tickedAtMs = performance.now();
  #quietMs = 0;
  #turns = 0;
  #stopped = false;

  /**
   * `judge` is told several times a second for how long nothing was heard, and how many turns of
   * the loop there were to hear something.
   */
  constructor(judge: (quietMs: number, turns: number) => void) {
    this.#timer = setInterval(() => {
      this.#count();
      // Timers run before the sockets are read: what has arrived is heard first.
      setImmediate(() => {
        if (!this.#stopped) judge(this.#quietMs, this.#turns);
      });
    }, TICK_MS);
    this.#timer.unref();
  }

  /** Something came from the peer, whatever it was. */
  heard(): void {
    this.#quietMs = 0;
    this.#turns = 0;
  }

  /** `judge` is not called any more. */
  stop(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
  }

  #count(): void {
    const nowMs = performance.now();
    this.#quietMs += Math.min(nowMs - this.#tickedAtMs, COUNTED_MS_MAX);
    this.#turns += 1;
    this.#tickedAtMs = nowMs;
  }
}

/**
 * Calls `late` once after `limitMs`, in which a stall of this process hardly counts: a handshake
 * takes several turns of the loop. Stop the result to cancel it.
 */
export function afterRunningFor(limitMs: number, late: () => void): Pulse {
  const pulse = new Pulse((quietMs) => {
    if (quietMs < limitMs) return;
    pulse.stop();
    late();
  });
  return pulse;
}
