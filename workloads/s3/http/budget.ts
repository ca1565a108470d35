const KEY_SHARE = 0.75;

interface Waiter {
  readonly key: string;
  readonly amount: number;
  readonly grant: () => void;
}

/** Returns the taken bytes to the budget. Call it once. */
export type Release = () => void;

/**
 * An amount that all requests of a gateway share, such as bytes of memory. One access key gets at
 * most three quarters of it, so a busy or stalled tenant leaves room for the others.
 */
export class Budget {
  /** The amount that one key may hold. */
  readonly share: number;
  #free: number;
  /** The bytes held by each key. A key that holds none has no entry. */
  readonly #held = new Map<string, number>();
  /**
   * The waiters in order of arrival. None of them fits, because every release grants all that do.
   */
  readonly #waiters = new Set<Waiter>();

  constructor(total: number) {
    this.#free = total;
    this.share = Math.ceil(total * KEY_SHARE);
  }

  /** Takes the amount without waiting; undefined if it is not free now. */
  takeNow(key: string, amount: number): Release | undefined {
    if (!this.#fits(key, amount)) return undefined;
    this.#add(key, amount);
    return () => this.#release(key, amount);
  }

  /**
   * Reserves an amount. Returns undefined if it is not free within `waitMs`. An amount larger than
   * a share counts as one share.
   */
  async take(key: string, wanted: number, waitMs: number): Promise<Release | undefined> {
    const amount = Math.min(wanted, this.share);
    return (
      this.takeNow(key, amount) ??
      (await new Promise((resolve) => {
        const end = (release: Release | undefined): void => {
          clearTimeout(timer);
          this.#waiters.delete(waiter);
          resolve(release);
        };
        const waiter = { key, amount, grant: () => end(this.takeNow(key, amount)) };
        const timer = setTimeout(() => end(undefined), waitMs);
        this.#waiters.add(waiter);
      }))
    );
  }

  #fits(key: string, amount: number): boolean {
    return amount <= this.#free && (this.#held.get(key) ?? 0) + amount <= this.share;
  }

  #add(key: string, amount: number): void {
    this.#free -= amount;
    const held = (this.#held.get(key) ?? 0) + amount;
    if (held === 0) this.#held.delete(key);
    else this.#held.set(key, held);
  }

  #release(key: string, amount: number): void {
    this.#add(key, -amount);
    for (const waiter of this.#waiters) if (this.#fits(waiter.key, waiter.amount)) waiter.grant();
  }
}
