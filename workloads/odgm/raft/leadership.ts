// Brings a Raft group from the members and the leader that it has to those that are wanted.
//
// The operator only names the wanted members, and each pod learns of them at a different time. A
// pod cannot simply delete its replica once it is not named: until the group has committed the
// change, it may need that replica's vote, or even its leadership, to commit it. Nor can a pod rely
// on reading its removal in the log, because the leader stops sending to a member that it has
// removed.
//
// So the leader changes the group one safe step at a time (steering.ts), and an unwanted replica
// stays until it knows of its removal. A replica that may have missed it asks the wanted members,
// and only a leader that has just heard from a majority confirms it.
import { assertNever, type Logger } from "#api/base/index.ts";
import type {
  Configuration,
  LogIndex,
  MemberId,
  RaftNode,
  RequestId,
} from "#workloads/core/grid/raft/index.ts";
import { isQuorum, membersOf } from "#workloads/core/grid/raft/index.ts";

import type { DiskRoom } from "../storage/disk-guard.ts";
import type { FailureDetector } from "./failure-detector.ts";
import type { GroupStanding, GroupView, ReadReady, WantedGroup } from "./group.ts";
import { isReached, nextStep } from "./steering.ts";

/** Extra election timeout of a member that is not the leader's preferred successor. */
const NON_SUCCESSOR_DELAY_TICKS = 4;
/** Extra election timeout of a member whose disk is full, or that leads as a last resort. */
const FULL_DISK_DELAY_TICKS = 12;
/** Extra election timeout of a member that has resigned. */
const RESIGNED_DELAY_TICKS = 24;
/** Minimum time from an election or a transfer to the next one, unless the leader must give way. */
const TRANSFER_INTERVAL_MS = 3_000;

/** The part of a replica that {@link Leadership} uses. */
export interface LeadershipReplica {
  readonly log: Logger;
  readonly isLeading: boolean;
  readonly leader: MemberId | undefined;
  /** The committed configuration as this replica knows it; empty if it knows none. */
  readonly config: Configuration;
  /** True while this replica recovers what it has lost. */
  readonly isSuspect: boolean;
  readonly standing: GroupStanding;
  /** True if the replica has failed because a newer release has written its data. */
  readonly hasNewerData: boolean;
  view(): GroupView;
  read(mode: "quorum", done: (outcome: ReadReady) => void): void;
  step(input: Parameters<RaftNode["step"]>[1]): void;
  /** Allocates a request id for a proposal whose outcome no caller waits for. */
  untrackedProposalId(): RequestId;
  changed(): void;
}

/** The part of the host that {@link Leadership} uses. */
export interface LeadershipHost {
  readonly self: MemberId;
  readonly isResigned: boolean;
  readonly isStalled: boolean;
  readonly disk: DiskRoom;
  readonly detector: Pick<
    FailureDetector,
    "diskOf" | "isAnyFull" | "isDown" | "isResigned" | "isSlow" | "wasDownSince"
  >;
  nowMs(): number;
}

/**
 * Moves a group towards its desired members and leader. On the leader, it proposes membership
 * changes and transfers leadership, one step at a time. On a follower, it sets the election delay
 * and tracks whether this member still belongs to the group.
 */
export class Leadership {
  private readonly replica: LeadershipReplica;
  private readonly host: LeadershipHost;
  wanted: WantedGroup;
  /**
   * True if a majority is known to have learned that the desired configuration is committed, so
   * that an election needs no removed member. Set by `confirmConfig` on the leader; reset by
   * `roleChanged` and `configChanged`.
   */
  isConfigKnown = false;
  /** Set by `markRemoved` when a leader confirms that it needs no data of this replica. */
  private isRemoved = false;
  private transferredAtMs = 0;
  /** The commit index at the last two samples, which are a second apart; the older one first. */
  private commitSamples: readonly [LogIndex, LogIndex] = [0, 0];

  constructor(replica: LeadershipReplica, host: LeadershipHost, wanted: WantedGroup) {
    this.replica = replica;
    this.host = host;
    this.wanted = wanted;
  }

  setWanted(wanted: WantedGroup): void {
    this.wanted = wanted;
    this.updateElectionDelay();
  }

  get isWanted(): boolean {
    return this.wanted.members.includes(this.host.self);
  }

  /** See `Group.takesPart`. */
  get takesPart(): boolean {
    if (this.isRemoved) return false;
    if (this.isWanted) return true;
    const members = membersOf(this.replica.config);
    // The group may still need the vote of a damaged replica, or it may hold the only copy.
    return members.length > 0 ? members.includes(this.host.self) : this.isDamaged;
  }

  /**
   * True if this member is unwanted and may have missed its own removal, because it has no leader
   * or is too damaged to apply the change.
   */
  get mayBeRemoved(): boolean {
    if (this.isWanted) return false;
    return (this.replica.leader === undefined || this.isDamaged) && this.takesPart;
  }

  /**
   * True if this replica has failed and its member is wanted. It makes way for a new replica as
   * soon as the group has a leader and a majority without it. Data of a newer release stays, since
   * a new replica could not read the group's data either.
   */
  get awaitsReplacement(): boolean {
    return this.hasFailed && this.isWanted && !this.replica.hasNewerData;
  }

  private get hasFailed(): boolean {
    return this.replica.standing === "failed";
  }

  private get isDamaged(): boolean {
    return this.replica.isSuspect || this.hasFailed;
  }

  /**
   * True if the replica knows no leader and is not ready, so it cannot start an election. If it was
   * the leader of a quiesced group, the followers do not notice, because its process is still up.
   */
  get isStuckWithoutLeader(): boolean {
    const { replica } = this;
    return replica.leader === undefined && replica.view().standing !== "ready";
  }

  /** Records a leader's confirmation. A working replica that is wanted again ignores a late one. */
  markRemoved(): void {
    this.isRemoved ||= !this.isWanted || this.hasFailed;
  }

  /**
   * Answers a member that asks whether it may delete its replica. Only the leader ever answers
   * true: if the member was removed, or if it has failed and so is not part of the leader's quorum.
   */
  answerRemovalCheck(member: MemberId, done: (mayGo: boolean) => void, hasFailed = false): void {
    const { replica } = this;
    if (!replica.isLeading) {
      // A leader never asks. If the supposed leader does, the group needs an election.
      if (replica.leader === member) replica.step({ kind: "campaign" });
      done(false);
      return;
    }
    // The quorum read ensures that a deposed leader does not answer from a stale configuration.
    replica.read("quorum", (outcome) => {
      done(outcome.kind === "ready" && (hasFailed || !membersOf(replica.config).includes(member)));
    });
  }

  /** The index that a follower needs to count as caught up: the older commit index sample. */
  get caughtUpAt(): LogIndex {
    return this.commitSamples[0];
  }

  /** Records the current commit index. The host calls this about once a second on the leader. */
  sampleCommitIndex(commitIndex: LogIndex): void {
    this.commitSamples = [this.commitSamples[1], commitIndex];
  }

  /** Resets the state that is valid for only one leader and term. */
  roleChanged(): void {
    this.isConfigKnown = false;
    this.transferredAtMs = this.host.nowMs();
    // Without a leader the old delay stays, so that the lost leader is not ranked as successor.
    if (this.replica.leader !== undefined) this.updateElectionDelay();
  }

  configChanged(): void {
    this.isConfigKnown = false;
  }

  /** Sets this member's extra election timeout, so that the best candidate campaigns first. */
  updateElectionDelay(): void {
    this.replica.step({ kind: "election-delay", ticks: this.delayTicks });
  }

  /** True if this member campaigns before all others. */
  get isFirstCandidate(): boolean {
    return this.delayTicks === 0;
  }

  /** The preferred successor: the first desired member other than the current leader. */
  private get successor(): MemberId | undefined {
    const { leader } = this.replica;
    return this.wanted.members.find((member) => member !== leader);
  }

  private get delayTicks(): number {
    const { isResigned, disk, self } = this.host;
    if (isResigned) return RESIGNED_DELAY_TICKS;
    if (disk !== "room" || this.isLastResort(self)) return FULL_DISK_DELAY_TICKS;
    return this.successor === self ? 0 : NON_SUCCESSOR_DELAY_TICKS;
  }

  /**
   * False on a leader that must refuse writes that grow the data. That is so if no reachable
   * majority of voters has free space, because such a write would wait for a full disk and block
   * the deletes behind it. It is also so while a reachable voter's disk is overfull.
   */
  get hasRoom(): boolean {
    const { host, replica } = this;
    const { detector, self } = host;
    if (host.disk === "room" && !detector.isAnyFull) return true;
    if (!replica.isLeading) return true;
    const { config } = replica;
    const voters = [...config.voters, ...config.outgoing];
    if (!voters.some((member) => this.isFull(member))) return true;
    const isReachable = (member: MemberId): boolean => member === self || !detector.isDown(member);
    if (voters.some((member) => isReachable(member) && this.diskOf(member) === "overfull"))
      return false;
    return isQuorum(config, (member) => isReachable(member) && !this.isFull(member));
  }

  private isFull(member: MemberId): boolean {
    return this.diskOf(member) !== "room";
  }

  private diskOf(member: MemberId): DiskRoom {
    return member === this.host.self ? this.host.disk : this.host.detector.diskOf(member);
  }

  /** Takes one step towards the desired members and leader. Returns false if none is needed. */
  reconfigure(): boolean {
    const { replica, host } = this;
    // A new leader waits until an entry of its term is committed, and is polled again until then.
    if (!replica.isLeading) return replica.leader === host.self;
    const next = nextStep(replica.view(), this.wanted.members, {
      isResigned: (member) => this.refusesLead(member),
      isLastChoice: (member) => this.isFull(member) || this.isLastResort(member),
      isOnProbation: (member) => this.isOnProbation(member),
    });
    switch (next.kind) {
      case "settled":
        // A leader that is the last choice keeps checking, because a better one may catch up.
        if (this.isConfigKnown) return host.disk !== "room" || this.isLastResort(host.self);
        this.confirmConfig();
        return true;
      case "probation":
        if (!this.isConfigKnown) this.confirmConfig();
        return true;
      case "wait":
        return true;
      case "change":
        // The outcome is not awaited: the next step sees it in the configuration.
        replica.step({ kind: "change", id: replica.untrackedProposalId(), change: next.change });
        return true;
      case "transfer":
        this.transfer(next.target);
        return true;
      default:
        return assertNever(next);
    }
  }

  /** A stalled leader gains nothing from a successor whose disk is slow too. */
  private refusesLead(member: MemberId): boolean {
    const { self, isResigned, isStalled, detector } = this.host;
    if (member === self) return isResigned;
    return detector.isResigned(member) || (isStalled && detector.isSlow(member));
  }

  private isLastResort(member: MemberId): boolean {
    return this.wanted.lastResort?.includes(member) === true;
  }

  private isOnProbation(member: MemberId): boolean {
    const { probationMs } = this.wanted;
    if (probationMs === undefined) return false;
    return this.host.detector.wasDownSince(member, this.host.nowMs() - probationMs);
  }

  private transfer(target: MemberId): void {
    const nowMs = this.host.nowMs();
    const mustGiveWay = this.host.isResigned || this.isLastResort(this.host.self);
    if (!mustGiveWay && nowMs - this.transferredAtMs < TRANSFER_INTERVAL_MS) return;
    this.transferredAtMs = nowMs;
    this.replica.log.info("hands on leadership", { to: target });
    this.replica.step({ kind: "transfer", target });
  }

  /**
   * Sets `isConfigKnown` after a quorum read. The heartbeats of that read carry the commit index,
   * so the majority that answers them knows the committed configuration.
   */
  private confirmConfig(): void {
    this.replica.read("quorum", (outcome) => {
      const { config } = this.replica.view();
      if (outcome.kind === "refused" || !isReached(config, this.wanted.members)) return;
      this.isConfigKnown = true;
      this.replica.changed();
    });
  }
}
