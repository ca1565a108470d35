/**
 * Counts the queued calls that run on a member, by class. A class may use all places while they are
 * free, and always its equal share of them, so that the slow calls of one class cannot stop the
 * others. The calls that run are therefore at most twice the limit, or one more per class.
 */
export class Places {
  readonly #limit: number;
  readonly #taken = new Map<string, number>();
  #total = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** How many more calls this class may start, on a member that serves `classCount` classes. */
  free(cls: string, classCount: number): number {
    const share = Math.max(1, Math.floor(this.#limit / classCount));
    return Math.max(0, this.#limit - this.#total, share - (this.#taken.get(cls) ?? 0));
  }

  take(cls: string): void {
    this.#add(cls, 1);
  }

  release(cls: string): void {
    this.#add(cls, -1);
  }

  #add(cls: string, count: number): void {
    const taken = (this.#taken.get(cls) ?? 0) + count;
    this.#total += count;
    if (taken === 0) this.#taken.delete(cls);
    else this.#taken.set(cls, taken);
  }
}
