import { performance } from "node:perf_hooks";

/** A window holds calls for this much work. A caller keeps up to two windows at the runner. */
const WORK_MS = 32;
const CALLS = { min: 4, max: 4_096 };
/** The window of a runner that has not measured its calls yet. */
export const FIRST_WINDOW = 32;
const SAMPLE_MS = 20;
/**
 * The loop's work after a call's first `await` cannot be told from that of a long method. It is
 * charged to the calls only up to this multiple of the time that their starts took.
 */
const CHARGE_FACTOR_MAX = 4;
/** The weight that earlier samples keep at each new one. */
const DECAY = 0.75;

/** The clocks of the event loop. */
export interface LoopClocks {
  nowMs(): number;
  /** The total time for which the loop has been running code. */
  activeMs(): number;
  /** Calls `run` when no promise callback is left, and before any timer or input. */
  afterMicrotasks(run: () => void): void;
}

const PROCESS: LoopClocks = {
  nowMs: () => performance.now(),
  activeMs: () => performance.eventLoopUtilization().active,
  afterMicrotasks: (run) => void Promise.resolve().then(() => process.nextTick(run)),
};

/**
 * Sizes a runner's window by the time for which a call keeps its event loop busy. A method that
 * only waits costs next to nothing, so it gets a large window. Sizes are powers of two, so that
 * the response's headers rarely change.
 */
export class CallWindow {
  readonly #onChange: (calls: number) => void;
  readonly #clocks: LoopClocks;
  /** The latest sample, the calls that have begun since, and the time that their starts took. */
  #sample: { readonly atMs: number; readonly activeMs: number } | undefined;
  #begun = 0;
  #startsMs = 0;
  /** True from the first call of an input until the promise callbacks of its calls have run. */
  #isStarting = false;
  /** Decaying sums over the samples. */
  #calls = 0;
  #workMs = 0;
  #size = FIRST_WINDOW;

  constructor(onChange: (calls: number) => void, clocks = PROCESS) {
    this.#onChange = onChange;
    this.#clocks = clocks;
  }

  /** Must be called at the start of each call. */
  noteCall(): void {
    if (!this.#isStarting) this.#startBatch();
    this.#begun += 1;
  }

  #startBatch(): void {
    const clocks = this.#clocks;
    const atMs = clocks.nowMs();
    const last = this.#sample;
    if (last === undefined || atMs - last.atMs >= SAMPLE_MS) {
      const activeMs = clocks.activeMs();
      if (last !== undefined) {
        this.#resize(Math.min(activeMs - last.activeMs, CHARGE_FACTOR_MAX * this.#startsMs));
      }
      this.#sample = { atMs, activeMs };
      this.#begun = this.#startsMs = 0;
    }
    this.#isStarting = true;
    clocks.afterMicrotasks(() => {
      this.#isStarting = false;
      this.#startsMs += clocks.nowMs() - atMs;
    });
  }

  #resize(workMs: number): void {
    this.#calls = this.#calls * DECAY + this.#begun;
    this.#workMs = this.#workMs * DECAY + workMs;
    const fitting = 2 ** Math.floor(Math.log2((WORK_MS * this.#calls) / this.#workMs));
    const size = Math.min(Math.max(fitting, CALLS.min), CALLS.max);
    if (size !== this.#size) this.#onChange(size);
    this.#size = size;
  }
}
