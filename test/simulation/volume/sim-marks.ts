// The dirty marks and checkpoints of a simulated target, and what a loss of power does to them
// (workloads/ost/volumes/dirty.ts, checkpoints.ts and workloads/ost/deferred).
import type { Dice } from "#controllers/runtime/testing/index.ts";

interface Checkpoint {
  readonly id: string;
  /** The regions whose marks were cleared since. */
  readonly cleared: Set<number>;
}

/** The marks of one replica. */
export class SimMarks {
  /** False for a target of an earlier release, which defers no write and has no checkpoints. */
  #isRecent = true;
  #marked = new Set<number>();
  /** The marks that are not durable yet. The writes to their regions are only in memory. */
  readonly #deferred = new Set<number>();
  /** The marks whose clearing is not durable yet. The sync of the next new mark covers them. */
  readonly #cleared = new Set<number>();
  #checkpoints: readonly Checkpoint[] = [];

  get regions(): readonly number[] {
    return [...this.#marked].sort((a, b) => a - b);
  }

  get checkpoints(): readonly string[] {
    return this.#checkpoints.map(({ id }) => id);
  }

  /** The target starts as this release or as an earlier one, which ends all checkpoints. */
  setRelease(release: "earlier" | "this"): void {
    this.#isRecent = release === "this";
    if (!this.#isRecent) this.#checkpoints = [];
  }

  /** `mayDefer` is true for a write without sync that has no snapshot to wait for. */
  mark(region: number, mayDefer: boolean): void {
    const isDeferred = mayDefer && this.#isRecent && this.#marked.size > this.#deferred.size;
    const isNew = !this.#marked.has(region);
    if (isDeferred && isNew) this.#deferred.add(region);
    if (!isDeferred && (this.#deferred.delete(region) || isNew)) this.#cleared.clear();
    this.#marked.add(region);
  }

  /** All deferred writes are applied, under durable marks. */
  settle(): void {
    if (this.#deferred.size > 0) this.#cleared.clear();
    this.#deferred.clear();
  }

  clean(regions: readonly number[]): void {
    for (const region of regions) {
      if (!this.#marked.delete(region)) continue;
      this.#deferred.delete(region);
      this.#cleared.add(region);
      for (const { cleared } of this.#checkpoints) cleared.add(region);
    }
    if (this.#marked.size === this.#deferred.size) this.settle();
  }

  takeCheckpoint(id: string): void {
    if (!this.#isRecent || this.checkpoints.includes(id)) return;
    this.#checkpoints = [...this.#checkpoints.slice(-1), { id, cleared: new Set() }];
  }

  changedSince(id: string): readonly number[] | undefined {
    const cleared = this.#checkpoints.find((one) => one.id === id)?.cleared;
    return cleared && [...new Set([...cleared, ...this.#marked])].sort((a, b) => a - b);
  }

  /** Returns the regions that lose their mark together with all their unflushed writes. */
  losePower(dice: Dice): readonly number[] {
    const lost = [...this.#deferred].filter(() => dice.chance(0.5));
    for (const region of lost) this.#marked.delete(region);
    for (const region of this.#cleared) if (dice.chance(0.2)) this.#marked.add(region);
    this.#deferred.clear();
    this.#cleared.clear();
    return lost;
  }

  /** A copy of the durable state, as in an image of the disk. */
  clone(): SimMarks {
    const copy = new SimMarks();
    copy.#marked = new Set(this.#marked);
    copy.#checkpoints = this.#checkpoints.map(({ id, cleared }) => ({
      id,
      cleared: new Set(cleared),
    }));
    return copy;
  }
}
