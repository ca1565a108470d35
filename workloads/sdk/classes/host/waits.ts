// The requests that a method is waiting for. When it reaches its time limit, they tell a stalled
// data pod from a method that is slow by itself, such as one that makes too many quick requests.

/** A request has stalled after this time, or after half of the method's limit if that is less. */
const STALLED_MS = 1_000;

/** The open requests of one run of a method. */
export class Waits {
  /** `track` adds a request and removes it when it settles. The oldest is first. */
  readonly #open = new Set<{ readonly sinceMs: number; readonly request: Promise<unknown> }>();

  get isEmpty(): boolean {
    return this.#open.size === 0;
  }

  /** Resolves when the requests that are open now have settled. */
  ended(): Promise<unknown> {
    return Promise.allSettled([...this.#open].map(({ request }) => request));
  }

  /** Returns the outcome of the request, which counts as open until then. */
  async track<T>(request: Promise<T>): Promise<T> {
    const wait = { sinceMs: performance.now(), request };
    this.#open.add(wait);
    try {
      return await request;
    } finally {
      this.#open.delete(wait);
    }
  }

  /** Whether an open request has stalled, for a method with this time limit. */
  hasStalled(limitMs: number): boolean {
    const [oldest] = this.#open;
    if (oldest === undefined) return false;
    return performance.now() - oldest.sinceMs >= Math.min(STALLED_MS, limitMs / 2);
  }
}
