/** An operation with a deadline, which expires unless it is removed before. */
export abstract class Timed {
  /** The deadline, on the clock of `performance.now()`. */
  abstract readonly endsAtMs: number;
  /** The item's slot in the wheel, or -1, and its neighbours. Only {@link Deadlines} uses them. */
  slot = -1;
  after: Timed | undefined;
  before: Timed | undefined;

  /** Called at the deadline, after the item was removed from the wheel. Must not throw. */
  abstract expire(): void;
}

/** The maximum delay of `expire` while the event loop is not blocked. */
const STEP_MS = 10;
/** A deadline more than ten seconds away is checked every ten seconds. */
const SLOTS = 1024;

/**
 * Expires operations at their deadlines. Few of thousands of calls a second ever time out, and a
 * Node timer for each would cost more than an entry in a hashed timing wheel: a ring of lists, one
 * per step of time (G. Varghese and T. Lauck, SOSP 1987, scheme 6). Waking up costs more still, so
 * the wheel's timer skips the steps without an item.
 *
 * Like a timer, it keeps the process alive while a deadline is pending.
 */
export class Deadlines {
  /** The first element of each slot's list. */
  readonly #slots = new Array<Timed | undefined>(SLOTS).fill(undefined);
  #count = 0;
  /** The last time step that was checked. */
  #step = 0;
  /** The timer of the next sweep. Set by `#wakeAt`, and reset by `#sweep`. */
  #sweeper: { readonly timer: NodeJS.Timeout; readonly step: number } | undefined;

  /** Starts to watch an item's deadline. An item may be added only once. */
  add(item: Timed): void {
    if (this.#count === 0) {
      this.#step = Math.floor(performance.now() / STEP_MS);
      this.#sweeper?.timer.ref();
    }
    const step = Math.max(Math.ceil(item.endsAtMs / STEP_MS), this.#step + 1);
    this.#wakeAt(Math.min(step, this.#step + SLOTS));
    const slot = step % SLOTS;
    const first = this.#slots[slot];
    if (first !== undefined) first.before = item;
    item.after = first;
    item.slot = slot;
    this.#slots[slot] = item;
    this.#count += 1;
  }

  /** Removes an item. Does nothing if it is not in the wheel. */
  delete(item: Timed): void {
    const { slot, before, after } = item;
    if (slot < 0) return;
    if (before === undefined) this.#slots[slot] = after;
    else before.after = after;
    if (after !== undefined) after.before = before;
    item.slot = -1;
    item.before = undefined;
    item.after = undefined;
    this.#count -= 1;
    // More items usually follow soon, so the timer stays.
    if (this.#count === 0) this.#sweeper?.timer.unref();
  }

  #wakeAt(step: number): void {
    if (step >= (this.#sweeper?.step ?? Infinity)) return;
    clearTimeout(this.#sweeper?.timer);
    const delayMs = Math.max(1, Math.ceil(step * STEP_MS - performance.now()));
    this.#sweeper = { timer: setTimeout(() => this.#sweep(), delayMs), step };
  }

  #sweep(): void {
    this.#sweeper = undefined;
    const nowMs = performance.now();
    const late: Timed[] = [];
    const now = Math.floor(nowMs / STEP_MS);
    const from = Math.max(this.#step + 1, now - SLOTS + 1);
    for (let step = from; step <= now; step += 1) {
      for (let item = this.#slots[step % SLOTS]; item !== undefined; item = item.after) {
        if (item.endsAtMs <= nowMs) late.push(item);
      }
    }
    this.#step = now;
    for (const item of late) {
      // The expiry of one item may have removed others.
      if (item.slot < 0) continue;
      this.delete(item);
      item.expire();
    }
    for (let step = now + 1; step <= now + SLOTS; step += 1) {
      if (this.#slots[step % SLOTS] === undefined) continue;
      this.#wakeAt(step);
      return;
    }
  }
}

/** The deadlines that the whole process shares. */
export const systemDeadlines = new Deadlines();
