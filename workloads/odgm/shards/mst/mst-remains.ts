import { objectSince, type Stamp } from "#workloads/core/grid/merge/index.ts";
import type { HybridClock } from "#workloads/core/grid/mst/index.ts";

import type { MstObjects } from "./mst-objects.ts";

/** The parts of a shard that restoring set-aside data needs. */
export interface RemainsShard {
  objects(): Pick<MstObjects, "aside" | "counters" | "dropAside" | "merge">;
  /** The time that every replica has acknowledged. No replica can have purged beyond it. */
  cut(): number;
  /** Whether the object belongs to this partition. */
  takes(id: string): boolean;
  whenDurable(done: () => void): void;
  /** Called when all set-aside data has been restored. */
  back(): void;
}

interface Owed {
  readonly clock: HybridClock;
  readonly stamp: Stamp;
}

/**
 * Recovers the data of an Mst shard whose store has lost writes, or which the other replicas have
 * continued without. That data is unsafe, because it may lack a deletion that the others have since
 * purged. So it is set aside and the shard resyncs. Then the part that is newer than the cut is
 * merged back, since no other replica may have it; every replica has the older data, unless it was
 * deleted. Until then this replica answers no reads and withholds its promise, so that the cut
 * stays below the set-aside writes.
 */
export class MstRemains {
  readonly #shard: RemainsShard;
  readonly #waiting: (() => void)[] = [];
  /** While data is set aside: the clock and the stamp that withholds its promise. */
  #owed: Owed | undefined;
  #isComing = false;

  constructor(shard: RemainsShard) {
    this.#shard = shard;
  }

  /** Whether writes of this replica are set aside and not yet visible again. */
  get isOwed(): boolean {
    return this.#owed !== undefined || this.#shard.objects().counters.emptying === "setting-aside";
  }

  /** Called when the replica starts or resumes its resync with this clock. */
  begin(clock: HybridClock): void {
    const isAside = this.#shard.objects().aside.length > 0;
    this.#owed = isAside ? { clock, stamp: clock.withhold() } : undefined;
    this.#isComing = false;
    if (!this.isOwed) this.#tell();
  }

  /** Calls back once no data is set aside, at once if there is none. */
  whenBack(done: () => void): void {
    if (this.isOwed) this.#waiting.push(done);
    else done();
  }

  /** Starts to restore the set-aside data, once the replica has pulled from all others. */
  joined(): void {
    if (this.#owed === undefined || this.#isComing) return;
    this.#isComing = true;
    this.#slice(this.#owed);
  }

  /** Stops restoring. The remaining data stays set aside. */
  stop(): void {
    this.#owed = undefined;
  }

  #slice(owed: Owed): void {
    if (this.#owed !== owed) return;
    const { cut, takes, whenDurable } = this.#shard;
    const objects = this.#shard.objects();
    const { aside } = objects;
    if (aside.length === 0) {
      this.#owed = undefined;
      owed.clock.settled(owed.stamp);
      this.#tell();
      this.#shard.back();
      return;
    }
    for (const { id, state } of aside) {
      const left = takes(id) ? objectSince(state, cut()) : undefined;
      if (left !== undefined) objects.merge(id, left);
    }
    objects.dropAside(aside.map(({ id }) => id));
    whenDurable(() => this.#slice(owed));
  }

  #tell(): void {
    for (const waiting of this.#waiting.splice(0)) waiting();
  }
}
