import type { StoreRange } from "#workloads/core/grid/store/index.ts";

import { copyOf, keyAfter, stateRanges } from "./keys.ts";
import { damagedKeyOf } from "./log.ts";
import type { GroupCommitMember, GroupWorld } from "./ports.ts";

/** Records removed per slice. */
const SLICE = 500;

interface Work {
  readonly number: number;
  readonly done: (() => void)[];
}

/**
 * Deletes unused states one after the other, in one slice per commit, so that no write has to wait
 * for the deletion.
 */
export class Sweeper {
  private readonly world: Pick<GroupWorld, "store" | "committer">;
  private readonly member: GroupCommitMember;
  private readonly works: Work[] = [];
  private isRunning = false;

  constructor(world: Pick<GroupWorld, "store" | "committer">, member: GroupCommitMember) {
    this.world = world;
    this.member = member;
  }

  /** Deletes all records with this prefix, and calls `done` when none is left. */
  sweep(number: number, done?: () => void): void {
    const known = this.works.find((work) => work.number === number);
    const work = known ?? { number, done: [] };
    if (done !== undefined) work.done.push(done);
    if (known === undefined) this.works.push(work);
    if (this.isRunning) return;
    this.isRunning = true;
    // Wait for the pending writes, which must be swept too.
    this.world.committer.whenDurable(() => this.next());
  }

  private next(): void {
    const [work] = this.works;
    this.isRunning = work !== undefined;
    if (work === undefined) return;
    const keys: Uint8Array[] = [];
    for (const range of stateRanges(work.number)) this.collect(range, keys);
    if (keys.length === 0) {
      this.works.shift();
      for (const done of work.done) done();
      this.next();
      return;
    }
    const { committer } = this.world;
    committer.add(
      this.member,
      keys.map((key) => ({ key, value: undefined, index: 0 })),
    );
    committer.whenDurable(() => this.next());
  }

  private collect(range: StoreRange, keys: Uint8Array[]): void {
    let start: Uint8Array | undefined = range.start;
    while (start !== undefined && keys.length < SLICE) {
      start = this.collectFrom({ start, end: range.end }, keys);
    }
  }

  /**
   * Returns where the scan continues after an unreadable value. The key of that value can still be
   * removed.
   */
  private collectFrom(range: StoreRange, keys: Uint8Array[]): Uint8Array | undefined {
    try {
      for (const { key } of this.world.store.scan(range, { limit: SLICE - keys.length })) {
        keys.push(copyOf(key));
      }
      return undefined;
    } catch (cause: unknown) {
      const damaged = damagedKeyOf(cause);
      if (damaged === undefined) throw cause;
      keys.push(damaged);
      return keyAfter(damaged);
    }
  }
}
