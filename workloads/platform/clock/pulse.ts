// Measures how long a peer has been silent. Input that arrives while this process is stalled is
// read only afterwards, so a long stall of our own counts as a short silence.

const TICK_MS = 50;
/**
 * The most that one tick adds to the quiet time. It is longer than one turn of a loaded event loop,
 * and shorter than the time that a peer has to answer.
 */
const COUNTED_MS_MAX = 250;

/** Measures a peer's silence until it is stopped. */
export class Pulse {
  readonly #timer: NodeJS.Timeout;
  #tickedAtMs = performance.now();
  #quietMs = 0;
  #turns = 0;
  #stopped = false;

  /**
   * `judge` is called several times a second with the length of the silence, and the number of
   * event loop turns in which input could have been read.
   */
  constructor(judge: (quietMs: number, turns: number) => void) {
    this.#timer = setInterval(() => {
      this.#count();
      // Timers run before sockets are read, so let pending input be processed first.
      setImmediate(() => {
        if (!this.#stopped) judge(this.#quietMs, this.#turns);
      });
    }, TICK_MS);
    this.#timer.unref();
  }

  /** Records any input from the peer, which ends the silence. */
  heard(): void {
    this.#quietMs = 0;
    this.#turns = 0;
  }

  /** Stops the calls of `judge`. */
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
 * Calls `late` once after `limitMs`. Time during which this process stalls is mostly not counted,
 * because a handshake takes several turns of the event loop. Stop the result to cancel the call.
 */
export function afterRunningFor(limitMs: number, late: () => void): Pulse {
  const pulse = new Pulse((quietMs) => {
    if (quietMs < limitMs) return;
    pulse.stop();
    late();
  });
  return pulse;
}
