// Lets calls wait for a class that may be about to load. A class's name is known only once its file
// has loaded, so a call of any class that is not served waits until the folder has been read.
import type { ServedClass } from "./collection.ts";

/** The served classes, and the updates of the folder that may add one. */
export class Loading {
  readonly #served = new Set<string>();
  /** Set from the start, and by `expect`. The end of the last running update resolves it. */
  #done: PromiseWithResolvers<void> | undefined = Promise.withResolvers();
  #updates = 0;

  /** What a call of this class must await. The timeouts of loading bound the wait. */
  of(cls: string): Promise<void> | undefined {
    return this.#served.has(cls) ? undefined : this.#done?.promise;
  }

  /** Notes that a class is served, or that it no longer is. */
  note({ name, url }: ServedClass): void {
    if (url === "") this.#served.delete(name);
    else this.#served.add(name);
  }

  /** Announces that `during` will be called soon. */
  expect(): void {
    this.#done ??= Promise.withResolvers();
  }

  /** Lets calls wait while this update runs. */
  async during(update: () => Promise<void>): Promise<void> {
    this.expect();
    this.#updates += 1;
    try {
      await update();
    } finally {
      this.#updates -= 1;
      if (this.#updates === 0) {
        this.#done?.resolve();
        this.#done = undefined;
      }
    }
  }
}
