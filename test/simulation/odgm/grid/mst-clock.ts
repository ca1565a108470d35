// The guarded clock of one simulated Mst process, and its time queries to the other machines.
import { joined } from "#api/base/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import { MemberClock } from "#workloads/odgm/base/member-clock.ts";
import { ClockProbes } from "#workloads/odgm/raft/clock-probes.ts";
import type { GroupLinks } from "#workloads/odgm/raft/ports.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { EPOCH_MS, type Loop } from "./loop.ts";

const NOTE = { isResigned: false, disk: "room" } as const;
const TICK_MS = 100;
/** The allowed clock error. It covers drift, and jumps too small to be ignored for a whole run. */
const ERROR_MS_MAX = 120_000;

/** How the process reaches the other members. */
export interface ClockPeers {
  readonly others: () => readonly string[];
  readonly send: (
    to: string,
    payload: Uint8Array,
    answered: (payload: Uint8Array | undefined) => void,
  ) => void;
}

/**
 * The clock, assembled in the same way as in workloads/odgm/member/member.ts and the host of
 * groups.
 */
export class MstClock {
  readonly member: MemberClock;
  readonly probes: ClockProbes;
  private readonly loop: Loop;
  /** Set when the member takes the earliest of clocks that have no majority. */
  private hasGuessed = false;

  constructor(loop: Loop, { others, send }: ClockPeers) {
    this.loop = loop;
    this.member = new MemberClock(loop);
    this.member.guard();
    const links: GroupLinks = {
      send: (to, { payload }, answered) =>
        send(to, joined(payload), (answer) => {
          answered(answer);
          this.hasGuessed ||= !this.member.isUndecided && this.member.isGuessed;
        }),
    };
    const otherMembers = (): readonly MemberId[] => others() as readonly MemberId[];
    this.probes = new ClockProbes({ clock: this.member, links, otherMembers, log: silentLogger });
    loop.every(TICK_MS, () => this.probes.tick(loop.monotonicMs(), [], () => NOTE));
  }

  /** Answers a peer's time query. */
  answer(): Uint8Array {
    return this.probes.answer(NOTE);
  }

  /**
   * Whether peers have settled the member's time. A guess is settled by a confirmation, and not
   * because the peer that disagreed has stopped giving readings.
   */
  get isSettled(): boolean {
    if (this.hasGuessed && this.member.reading()?.confirmedMs === undefined) return false;
    return !this.probes.mustWait("proposal") && !this.probes.mustWait("removal");
  }

  /** Whether the member's time is far from the true time. */
  get isWrong(): boolean {
    return Math.abs(this.member.nowMs() - EPOCH_MS - this.loop.atMs) > ERROR_MS_MAX;
  }
}
