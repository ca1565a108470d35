/** The limit on events per run, which is more than the largest simulation needs. */
const EVENTS_MAX = 3_000_000;

interface Event {
  readonly atMs: number;
  readonly order: number;
  run: (() => void) | undefined;
}

/**
 * The virtual time of one simulated grid, with its ordered queue of future events. Each event,
 * including the promises that it resolves, finishes before the next one starts.
 */
export class World {
  nowMs = 0;
  private readonly heap: Event[] = [];
  private order = 0;
  private events = 0;
  /** Whether an event has occurred that may resolve promises. */
  isStirred = false;
  /** Called with any exception that an event throws. The simulation then continues. */
  onError: (cause: unknown) => void = (cause) => {
    throw cause;
  };

  /**
   * Schedules `run` at `atMs`, or next if that time has passed. Returns a function that cancels it.
   */
  at(atMs: number, run: () => void): () => void {
    this.order += 1;
    const event: Event = { atMs: Math.max(atMs, this.nowMs), order: this.order, run };
    this.push(event);
    return () => {
      event.run = undefined;
    };
  }

  /** Schedules `run` after `ms`. */
  after(ms: number, run: () => void): () => void {
    return this.at(this.nowMs + ms, run);
  }

  /** Advances time by `ms`, or until `isDone` returns true. */
  async pass(ms: number, isDone: () => boolean = () => false): Promise<void> {
    const endMs = this.nowMs + ms;
    while (!isDone()) {
      const next = this.heap[0];
      if (next === undefined || next.atMs > endMs) {
        this.nowMs = endMs;
        return;
      }
      this.step();
      if (!this.isStirred) continue;
      this.isStirred = false;
      await settled();
    }
  }

  private step(): void {
    const event = this.pop();
    const run = event?.run;
    if (event === undefined || run === undefined) return;
    this.nowMs = event.atMs;
    this.events += 1;
    if (this.events > EVENTS_MAX) throw new Error("something goes on without end");
    try {
      run();
    } catch (cause: unknown) {
      this.onError(cause);
    }
  }

  private push(event: Event): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = heap[up];
      if (parent === undefined || !isBefore(event, parent)) break;
      heap[at] = parent;
      at = up;
    }
    heap[at] = event;
  }

  private pop(): Event | undefined {
    const { heap } = this;
    const [top] = heap;
    const last = heap.pop();
    if (top === undefined || last === undefined || heap.length === 0) return top;
    let at = 0;
    for (;;) {
      const left = 2 * at + 1;
      const [one, two] = [heap[left], heap[left + 1]];
      if (one === undefined) break;
      const isRight = two !== undefined && isBefore(two, one);
      const child = isRight ? two : one;
      if (!isBefore(child, last)) break;
      heap[at] = child;
      at = isRight ? left + 1 : left;
    }
    heap[at] = last;
    return top;
  }
}

function isBefore(one: Event, two: Event): boolean {
  return one.atMs === two.atMs ? one.order < two.order : one.atMs < two.atMs;
}

/**
 * Resolves when all pending promise callbacks have run. A tick queued by a microtask follows all
 * microtasks.
 */
function settled(): Promise<void> {
  return new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));
}
