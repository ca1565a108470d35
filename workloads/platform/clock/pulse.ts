// Measures how long a peer has been silent. Input that arrives while this process is stalled is
// read only afterwards, so a long stall of our own counts as a short silence.

const TICK_MS = 50;
/** More than a loaded loop takes for a turn, and less than a peer has to answer. */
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
