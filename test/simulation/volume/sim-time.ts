// Virtual time. Events run in order, and all promise callbacks run between two events.
import { VirtualClock } from "#api/base/index.ts";

/** The event loop gets a turn this often, so that a test's time limit can end a run. */
const EVENTS_PER_TURN = 256;

/** A queue of events by time. */
export class SimTime extends VirtualClock {
  /** Runs once after `delayMs` unless the returned function is called before. */
  override after(delayMs: number, run: () => void): () => void {
    return super.after(Math.max(0, delayMs), run);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /** Lets time pass until `isDone`, or up to `untilMs`. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await turn();
    while (!isDone()) {
      const event = this.fire(untilMs);
      if (event === undefined) {
        this.nowMs = untilMs;
        return;
      }
      await (event.order % EVENTS_PER_TURN === 0 ? turn() : settle());
    }
  }
}

/** Resolves after the callbacks of all resolved promises have run. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Like `turn` without a system call: a tick queued by a microtask follows all microtasks. */
function settle(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
