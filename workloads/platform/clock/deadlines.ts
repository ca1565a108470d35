/** What ends at its time unless it is over before. */
export abstract class Timed {
  /** On the clock of `performance.now()`. */
  abstract readonly endsAtMs: number;
  /** Its list, or -1, and its neighbours there; for {@link Deadlines} alone. */
  slot = -1;
  after: Timed | undefined;
  before: Timed | undefined;

  /** Its time has come; it has been forgotten. Must not throw. */
  abstract expire(): void;
}

/** How late `expire` is called at most while the event loop is free. */
const STEP_MS = 10;
/** A deadline more than ten seconds away is checked every ten seconds. */
const SLOTS = 1024;

/**
 * Ends what takes too long. Of thousands of calls a second nearly none does, and a timer of Node's
 * for each costs more than a place in a hashed timing wheel: a list for each step of time, which
 * come round again and again (G. Varghese and T. Lauck, SOSP 1987, scheme 6).
 *
 * Like a timer, it keeps the process alive while a deadline is pending.
 */
export class Deadlines {
  /** The first of each list. */
  readonly #slots = new Array<Timed | undefined>(SLOTS).fill(undefined);
  #count = 0;
  /** The last step that was looked at. */
  #step = 0;
  #sweeper: NodeJS.Timeout | undefined;

  /** Once for each item. */
  add(item: Timed): void {
    if (this.#sweeper === undefined) {
      this.#step = Math.floor(performance.now() / STEP_MS);
      this.#sweeper = setInterval(() => this.#sweep(), STEP_MS);
    }
    const slot = Math.max(Math.ceil(item.endsAtMs / STEP_MS), this.#step + 1) % SLOTS;
    const first = this.#slots[slot];
    if (first !== undefined) first.before = item;
    item.after = first;
    item.slot = slot;
    this.#slots[slot] = item;
    this.#count += 1;
  }

  /** It is over, or never was here. */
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
  }

  #sweep(): void {
    // Not with the last item: most are followed by others soon.
    if (this.#count === 0) {
      clearInterval(this.#sweeper);
      this.#sweeper = undefined;
      return;
    }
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
      // The end of one may be that of others.
      if (item.slot < 0) continue;
      this.delete(item);
      item.expire();
    }
  }
}

/** For everything in this process. */
export const systemDeadlines = new Deadlines();
