import type { Stamp } from "#workloads/core/grid/merge/index.ts";
import { objectSince } from "#workloads/core/grid/merge/index.ts";
import type { HybridClock } from "#workloads/core/grid/mst/index.ts";

import type { MstObjects } from "./mst-objects.ts";

/** The shard, as far as its remains need it. */
export interface RemainsShard {
  objects(): Pick<MstObjects, "aside" | "counters" | "dropAside" | "merge">;
  /** Every replica has acknowledged all up to here; more may have been purged nowhere. */
  cut(): number;
  /** The object belongs here. */
  takes(id: string): boolean;
  whenDurable(done: () => void): void;
  /** All that is to come back has. */
  back(): void;
}

interface Owed {
  readonly clock: HybridClock;
  readonly stamp: Stamp;
}

/**
 * What an Mst shard had when it was found that writes are missing in its store, or that the others
 * had gone on without it. It cannot go on with that: a deletion may be missing that the others
 * have purged since. So all of it is set aside and the shard is learned anew. Then what is newer
 * than the cut comes back, for no other replica may have it; what is older every replica has,
 * unless it was deleted. Until then this replica answers no reads, and promises nothing to the
 * others: the cut stays below what it has yet to find.
 */
export class MstRemains {
  readonly #shard: RemainsShard;
  readonly #waiting: (() => void)[] = [];
  /** While something is aside: what holds the promises of this clock back. */
  #owed: Owed | undefined;
  #isComing = false;

  constructor(shard: RemainsShard) {
    this.#shard = shard;
  }

  /** Something that was written here is not to be seen yet. */
  get isOwed(): boolean {
    return this.#owed !== undefined || this.#shard.objects().counters.emptying === "setting-aside";
  }

  /** The replica begins to learn, or goes on after a restart, with this clock. */
  begin(clock: HybridClock): void {
    const isAside = this.#shard.objects().aside.length > 0;
    this.#owed = isAside ? { clock, stamp: clock.withhold() } : undefined;
    this.#isComing = false;
    if (!this.isOwed) this.#tell();
  }

  /** Calls back when nothing is owed; at once if nothing is. */
  whenBack(done: () => void): void {
    if (this.isOwed) this.#waiting.push(done);
    else done();
  }

  /** The replica has learned everything that the others have. */
  joined(): void {
    if (this.#owed === undefined || this.#isComing) return;
    this.#isComing = true;
    this.#slice(this.#owed);
  }

  /** Ends what is under way; what is aside stays. */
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
