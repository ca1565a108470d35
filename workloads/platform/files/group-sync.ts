// Group commit: many callers share one fdatasync. On the disks that we measured, 3.4k writes/s
// become durable with one fdatasync each, and 20k/s with one fdatasync per 32 writes.

/**
 * Shares a sync among all that wait for it. A sync that was already running when `wait` was called
 * does not count: it may have missed the caller's write.
 */
export class GroupSync {
  readonly #sync: () => Promise<void>;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  /** `sync` must make all writes so far durable. It is never called concurrently. */
  constructor(sync: () => Promise<void>) {
    this.#sync = sync;
  }

  /**
   * Resolves once a sync that started after this call has ended. Rejects as that sync did, for all
   * its waiters. The sync starts after the current turn of the event loop, so that all requests
   * read in this turn share it.
   */
  wait(): Promise<void> {
    this.#next ??= this.#start(this.#running);
    return this.#next;
  }

  async #start(before: Promise<void> | undefined): Promise<void> {
    if (before === undefined) await new Promise<void>((resolve) => setImmediate(resolve));
    else await before.catch(() => undefined); // The waiters of the earlier sync get its error.
    this.#running = this.#next;
    this.#next = undefined;
    const mine = this.#running;
    try {
      await this.#sync();
    } finally {
      if (this.#running === mine) this.#running = undefined;
    }
  }
}
