// One call at a time for each volume: a CO that has lost an answer may ask again while the first
// call still runs.

/** Runs calls of the same key one after the other, in the order in which they came. */
export class SerialCalls {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Resolves or rejects as `call` does. */
  async take<T>(key: string, call: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key);
    const mine = (async () => {
      await before?.catch(() => undefined); // Its own caller has that error.
      return await call();
    })();
    this.#last.set(key, mine);
    try {
      return await mine;
    } finally {
      if (this.#last.get(key) === mine) this.#last.delete(key);
    }
  }
}
