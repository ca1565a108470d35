// Removes the tombstones of an Mst shard up to a cut, in slices, as its replica asks for it.
import { purgeObject } from "#workloads/core/grid/merge/index.ts";

import type { MstObjects } from "./mst-objects.ts";

/** The number of objects that are purged in one turn of the event loop. */
const SLICE = 500;

type PurgedObjects = Pick<MstObjects, "due" | "newest" | "accept">;

/** Runs at most one purge at a time. A later cut replaces the earlier one. */
export class MstPurge {
  readonly #objects: PurgedObjects;
  readonly #keeps: (id: string) => boolean;
  readonly #whenDurable: (done: () => void) => void;
  readonly #endOfTurn: (run: () => void) => void;
  readonly #purged: (cut: number) => void;
  #cut: number | undefined;

  /**
   * Objects for which `keeps` is true are not purged. `purged` is called with each finished cut.
   */
  constructor(options: {
    readonly objects: PurgedObjects;
    readonly keeps: (id: string) => boolean;
    readonly whenDurable: (done: () => void) => void;
    readonly endOfTurn: (run: () => void) => void;
    readonly purged: (cut: number) => void;
  }) {
    this.#objects = options.objects;
    this.#keeps = options.keeps;
    this.#whenDurable = options.whenDurable;
    this.#endOfTurn = options.endOfTurn;
    this.#purged = options.purged;
  }

  /** The cut of the running purge; undefined if none is running. */
  get cut(): number | undefined {
    return this.#cut;
  }

  /** Starts a purge up to this cut, or moves the running one to it. */
  begin(cut: number): void {
    const isRunning = this.#cut !== undefined;
    this.#cut = cut;
    if (!isRunning) this.#slice();
  }

  /** Stops the running purge. */
  stop(): void {
    this.#cut = undefined;
  }

  /** Purges one slice. It first waits for pending changes, which are indexed only once durable. */
  #slice(): void {
    this.#whenDurable(() => {
      const cut = this.#cut;
      if (cut === undefined) return;
      const due = this.#objects.due(cut, { limit: SLICE, keeps: this.#keeps });
      if (due === undefined) {
        this.#endOfTurn(() => this.#slice());
        return;
      }
      if (due.length === 0) {
        this.#cut = undefined;
        this.#purged(cut);
        return;
      }
      for (const id of due) {
        const newest = this.#objects.newest(id);
        const state = newest === undefined ? undefined : purgeObject(newest, cut);
        if (state !== newest) this.#objects.accept({ id, state, stamp: undefined });
      }
      this.#slice();
    });
  }
}
