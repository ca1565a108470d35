import { DEFAULT_SETTINGS } from "#workloads/core/grid/raft/index.ts";

import type { GroupCommitMember, GroupCommitter } from "./ports.ts";

const ticksOf = (ms: number): number => ms / DEFAULT_SETTINGS.tickMs;

/** How long writes must wait for a disk to count as such, and how long that then lasts. */
const SLOW = { afterTicks: ticksOf(1_000), forTicks: ticksOf(30_000) };
const STALLED = { afterTicks: ticksOf(2_000), forTicks: ticksOf(10_000) };
const HUNG_TICKS = ticksOf(120_000);
/** The interval of the empty commits that test a slow disk. */
const TEST_TICKS = ticksOf(1_000);
const TESTER: GroupCommitMember = { sealBatch: () => [], batchDurable: () => undefined };

/**
 * Measures how long a member's writes wait for its disk.
 *
 * Heartbeats need no disk, so a leader whose syncs hang would keep leading and answer nothing. A
 * stalled member therefore hands its groups to members that are not even slow. The gap between the
 * two limits keeps equally slow members from passing the lead around. Time is counted in ticks, so
 * a pause of the process does not count against the disk.
 */
export class DiskWatch {
  private readonly committer: Pick<GroupCommitter, "add" | "whenDurable">;
  private ticks = 0;
  /** The tick since which the writes before it wait. Set by `tick`, reset when they are durable. */
  private waitsSince: number | undefined;
  private slowUntil = 0;
  private stalledUntil = 0;

  constructor(committer: Pick<GroupCommitter, "add" | "whenDurable">) {
    this.committer = committer;
  }

  get isSlow(): boolean {
    return this.ticks < this.slowUntil;
  }

  get isStalled(): boolean {
    return this.ticks < this.stalledUntil;
  }

  /** Whether no write has ended for so long that only a restart may help. */
  get isHung(): boolean {
    return this.waitedTicks >= HUNG_TICKS;
  }

  private get waitedTicks(): number {
    return this.ticks - (this.waitsSince ?? this.ticks);
  }

  /** Must be called at every tick. Returns true if {@link isStalled} has changed. */
  tick(): boolean {
    const wasStalled = this.isStalled;
    this.ticks += 1;
    const { ticks, waitedTicks } = this;
    if (waitedTicks >= SLOW.afterTicks) this.slowUntil = ticks + SLOW.forTicks;
    if (waitedTicks >= STALLED.afterTicks) this.stalledUntil = ticks + STALLED.forTicks;
    if (this.waitsSince === undefined) {
      // An idle disk would otherwise seem to have recovered, and get its leaderships back.
      if (this.isSlow && ticks % TEST_TICKS === 0) this.committer.add(TESTER, []);
      this.waitsSince = ticks;
      this.committer.whenDurable(() => (this.waitsSince = undefined), true);
    }
    return this.isStalled !== wasStalled;
  }
}
