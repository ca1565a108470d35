// Chooses the copy that a reader asks first: the one whose target has the fewest of this reader's
// requests in flight. Requests pile up at a slow or busy target, so it gets fewer new ones, and
// readers need not know of each other.
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";

import { RawstorError } from "../errors.ts";

/** A target that did not answer is asked last for this long. */
const SUSPECT_MS = 30_000;

/** What one reader knows about the load and health of targets. */
export class CopyOrder {
  /** The requests that `track` has in flight, by address. An idle address has no entry. */
  readonly #running = new Map<string, number>();
  /** Until when each suspect address is asked last. `track` sets and deletes entries. */
  readonly #suspectUntilMs = new Map<string, number>();

  /**
   * The copies, best first. Load decides only among copies that are equally likely to serve.
   * `costOf` gives the other costs of a copy, as a number of requests.
   */
  of(copies: readonly MapCopy[], costOf: (copy: MapCopy) => number): readonly MapCopy[] {
    const nowMs = performance.now();
    const ranked = copies.map((copy) => {
      const isSuspect = nowMs < (this.#suspectUntilMs.get(copy.address) ?? 0);
      const doubt = (isSuspect ? 2 : 0) + (copy.state === "Current" ? 0 : 1);
      const load = (this.#running.get(copy.address) ?? 0) + costOf(copy);
      // The random fraction breaks ties, so that idle readers choose different copies.
      return { copy, doubt, load: load + Math.random() };
    });
    return ranked.sort((a, b) => a.doubt - b.doubt || a.load - b.load).map(({ copy }) => copy);
  }

  /** Counts a request to a target until it settles, and notes whether the target answered. */
  async track<T>(address: string, request: Promise<T>): Promise<T> {
    this.#count(address, 1);
    try {
      const result = await request;
      this.#suspectUntilMs.delete(address);
      return result;
    } catch (cause: unknown) {
      const code = cause instanceof RawstorError ? cause.code : undefined;
      const isSilent = code === "RAWSTOR_UNREACHABLE" || code === "RAWSTOR_TIMEOUT";
      if (isSilent) this.#suspectUntilMs.set(address, performance.now() + SUSPECT_MS);
      throw cause;
    } finally {
      this.#count(address, -1);
    }
  }

  #count(address: string, change: number): void {
    const running = (this.#running.get(address) ?? 0) + change;
    if (running === 0) this.#running.delete(address);
    else this.#running.set(address, running);
  }
}
