/** Counts work that is under way, so that others can wait for its end. */
export class Running {
  #count = 0;
  #waiting: (() => void)[] = [];

  /** Runs `work`, which counts until its promise has settled. */
  run<T>(work: () => T | Promise<T>): T | Promise<T> {
    this.#count += 1;
    let result: T | Promise<T> | undefined;
    try {
      result = work();
      return result instanceof Promise ? result.finally(() => this.#leave()) : result;
    } finally {
      if (!(result instanceof Promise)) this.#leave();
    }
  }

  /** Resolves when no operation is running. */
  async ended(): Promise<void> {
    while (this.#count > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #leave(): void {
    this.#count -= 1;
    if (this.#count > 0 || this.#waiting.length === 0) return;
    for (const wake of this.#waiting.splice(0)) wake();
  }
}
