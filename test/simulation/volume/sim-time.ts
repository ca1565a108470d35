// Virtual time. Events run in order, and all promise callbacks run between two events.

interface Event {
  readonly atMs: number;
  readonly order: number;
  run: (() => void) | undefined;
}

/** The event loop gets a turn this often, so that a test's time limit can end a run. */
const EVENTS_PER_TURN = 256;

/** A queue of events by time. */
export class SimTime {
  nowMs = 0;
  #order = 0;
  readonly #heap: Event[] = [];

  /** Runs once after `delayMs` unless the returned function is called before. */
  after(delayMs: number, run: () => void): () => void {
    const event: Event = { atMs: this.nowMs + Math.max(0, delayMs), order: this.#order, run };
    this.#order += 1;
    this.#push(event);
    return () => (event.run = undefined);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /** Lets time pass until `isDone`, or up to `untilMs`. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await turn();
    while (!isDone()) {
      const event = this.#pop(untilMs);
      if (event === undefined) {
        this.nowMs = untilMs;
        return;
      }
      if (event.run === undefined) continue;
      this.nowMs = event.atMs;
      event.run();
      await (event.order % EVENTS_PER_TURN === 0 ? turn() : settle());
    }
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || isBefore(above, event)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(untilMs: number): Event | undefined {
    const heap = this.#heap;
    const first = heap[0];
    if (first === undefined || first.atMs > untilMs) return undefined;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let next = 2 * at + 1;
      const [left, right] = [heap[next], heap[next + 1]];
      if (left === undefined) break;
      if (right !== undefined && isBefore(right, left)) next += 1;
      const below = heap[next];
      if (below === undefined || isBefore(last, below)) break;
      heap[at] = below;
      at = next;
    }
    heap[at] = last;
    return first;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** Resolves after the callbacks of all resolved promises have run. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Like `turn` without a system call: a tick queued by a microtask follows all microtasks. */
function settle(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
