import { describe, expect, it } from "@jest/globals";

import type { MemberId, RaftNode } from "#workloads/core/grid/raft/index.ts";
import { makeConfiguration } from "#workloads/core/grid/raft/index.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import type { GroupStanding, GroupView, ReadReady } from "./group.ts";
import { Leadership, type LeadershipReplica } from "./leadership.ts";

const SELF = "a" as MemberId;
const OTHERS = ["b", "c"] as MemberId[];
const ALL = [SELF, ...OTHERS];

type Input = Parameters<RaftNode["step"]>[1];

/** A replica whose view the test controls. */
class TestReplica implements LeadershipReplica {
  hasNewerData = false;
  readonly log = silentLogger;
  isLeading = false;
  isSuspect = false;
  leader: MemberId | undefined = undefined;
  config = makeConfiguration(ALL);
  standing: GroupStanding = "ready";
  caughtUp: readonly MemberId[] = [];
  readonly steps: Input[] = [];
  readonly reads: ((outcome: ReadReady) => void)[] = [];

  view(): GroupView {
    return {
      self: SELF,
      role: "leader",
      term: 1,
      leader: this.leader,
      config: this.config,
      commitIndex: 1,
      appliedIndex: 1,
      durableIndex: 1,
      firstIndex: 1,
      level: 1,
      standing: this.standing,
      message: "",
      stateBytes: 0,
      reachedGeneration: 0n,
      members: this.caughtUp.map((member) => {
        const progress = { lagEntries: 0, isActive: true, isCaughtUp: true };
        return { member, isLearner: false, isInSnapshot: false, ...progress };
      }),
    };
  }

  read(_mode: "quorum", done: (outcome: ReadReady) => void): void {
    this.reads.push(done);
  }

  step(input: Input): void {
    this.steps.push(input);
  }

  untrackedProposalId(): number {
    return 1;
  }

  changed(): void {
    // No test checks this.
  }
}

function leading(wanted: readonly MemberId[] = ALL) {
  const replica = new TestReplica();
  const host = {
    self: SELF,
    isResigned: false,
    isStalled: false,
    disk: "room" as const,
    nowMs: () => 10_000,
    detector: {
      diskOf: () => "room" as const,
      isAnyFull: false,
      isDown: () => false,
      isResigned: () => false,
      isSlow: () => false,
      wasDownSince: () => false,
    },
  };
  return { replica, leading: new Leadership(replica, host, { generation: 1n, members: wanted }) };
}

describe("steering", () => {
  it("continues for a new leader that has not yet committed in its term", () => {
    const { replica, leading: steered } = leading([SELF, ...OTHERS, "d" as MemberId]);
    replica.leader = SELF;
    expect(steered.reconfigure()).toBe(true);
    expect(replica.steps).toEqual([]);
    replica.isLeading = true;
    expect(steered.reconfigure()).toBe(true);
    expect(replica.steps).toMatchObject([{ kind: "change" }]);
  });

  it("ends on a follower", () => {
    const { replica, leading: steered } = leading();
    replica.leader = "b" as MemberId;
    expect(steered.reconfigure()).toBe(false);
  });
});

describe("an election", () => {
  it("is begun first by the first of the wanted that does not lead", () => {
    const delayOf = (leader: string): unknown => {
      const { replica, leading: member } = leading(["b", SELF, "c"] as MemberId[]);
      replica.leader = leader as MemberId;
      member.roleChanged();
      // The leader is lost, but its former status still counts.
      replica.leader = undefined;
      member.roleChanged();
      expect(replica.steps).toHaveLength(1);
      return replica.steps[0];
    };
    expect(delayOf("b")).toEqual({ kind: "election-delay", ticks: 0 });
    expect(delayOf("c")).toEqual({ kind: "election-delay", ticks: 4 });
  });
});

describe("a member that leads as a last resort", () => {
  const [B, C] = OTHERS as [MemberId, MemberId];
  const wanted = { generation: 1n, members: [B, C, SELF], lastResort: [SELF] };

  it("campaigns after the others", () => {
    const { replica, leading: member } = leading();
    member.wanted = wanted;
    member.updateElectionDelay();
    expect(replica.steps).toEqual([{ kind: "election-delay", ticks: 12 }]);
  });

  it("hands over to any other member as soon as that has caught up", () => {
    const { replica, leading: member } = leading();
    member.wanted = wanted;
    replica.isLeading = true;
    member.roleChanged();
    member.isConfigKnown = true;
    expect(member.reconfigure()).toBe(true);
    expect(replica.steps).toEqual([]);
    replica.caughtUp = [C];
    member.reconfigure();
    expect(replica.steps).toEqual([{ kind: "transfer", target: C }]);
  });
});

describe("belonging", () => {
  it("is over when the configuration is without the member, and known by then", () => {
    const { replica, leading: member } = leading(OTHERS);
    expect(member.takesPart).toBe(true);
    expect(member.mayBeRemoved).toBe(true);
    replica.config = makeConfiguration(OTHERS);
    expect(member.takesPart).toBe(false);
    expect(member.mayBeRemoved).toBe(false);
  });

  it("goes on for a working replica that is wanted again when its removal is confirmed", () => {
    const { leading: member } = leading();
    member.markRemoved();
    expect(member.takesPart).toBe(true);
  });

  it("is confirmed only by a member that still leads", () => {
    const { replica, leading: leader } = leading();
    const told: boolean[] = [];
    const tell = (isSo: boolean): void => void told.push(isSo);
    leader.answerRemovalCheck("d" as MemberId, tell);
    expect(told).toEqual([false]);
    replica.isLeading = true;
    leader.answerRemovalCheck("d" as MemberId, tell);
    leader.answerRemovalCheck("b" as MemberId, tell);
    leader.answerRemovalCheck("d" as MemberId, tell);
    const [gone, there, deposed] = replica.reads;
    gone?.({ kind: "ready", stillHolds: undefined });
    there?.({ kind: "ready", stillHolds: undefined });
    deposed?.({ kind: "refused", reason: "not-leader", leader: undefined });
    expect(told).toEqual([false, true, false, false]);
  });
});

describe("a replica that hears of no leader", () => {
  it("is forsaken if it cannot elect one", () => {
    const { replica, leading: member } = leading();
    expect(member.isStuckWithoutLeader).toBe(false);
    replica.standing = "rebuilding";
    expect(member.isStuckWithoutLeader).toBe(true);
    replica.leader = OTHERS[0];
    expect(member.isStuckWithoutLeader).toBe(false);
  });

  it("is not the leader, so a member that followed it starts an election", () => {
    const { replica, leading: member } = leading();
    const [leader, other] = OTHERS as [MemberId, MemberId];
    replica.leader = leader;
    member.answerRemovalCheck(other, () => undefined);
    expect(replica.steps).toEqual([]);
    member.answerRemovalCheck(leader, () => undefined);
    expect(replica.steps).toEqual([{ kind: "campaign" }]);
  });
});
