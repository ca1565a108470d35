// The life of one replica: opening it, running it, and recovering it from damage.
//
// Raft assumes that a member never forgets what it has acknowledged, but disks do lose and corrupt
// data. Starting again with an empty log is unsafe: the replica could vote for a candidate that
// lacks a committed entry, and that entry would be lost. Stopping at every damage is safe, but
// leaves the group a replica short until an administrator steps in.
//
// So a damaged replica drops what it cannot trust, keeps its term and vote, and is marked suspect.
// It fetches the data from the leader, and neither votes nor leads until it has caught up. If no
// other replica exists, or this release cannot apply the data, it fails instead and leaves its data
// untouched, because that may be the only copy.
import { assert, errorMessage, ropeBytes, type Logger, type Rope } from "#api/base/index.ts";
import type {
  Configuration,
  Effects,
  GroupId,
  GroupStatus,
  LogBase,
  LogIndex,
  MemberId,
  Persist,
  RaftNode,
  RaftSettings,
  RequestId,
  RoleChange,
  Term,
  Trace,
} from "#workloads/core/grid/raft/index.ts";
import { DEFAULT_SETTINGS, makeConfiguration, membersOf } from "#workloads/core/grid/raft/index.ts";
import { isDamage, type StoreWrite } from "#workloads/core/grid/store/index.ts";

import { Applier } from "./applier.ts";
import { COMMAND_BYTES_MAX } from "./commands.ts";
import type {
  CommandOutcome,
  Group,
  GroupOptions,
  GroupReader,
  GroupSettings,
  GroupStanding,
  GroupView,
  ReadReady,
  WantedGroup,
} from "./group.ts";
import { DEFAULT_GROUP_SETTINGS } from "./group.ts";
import { Leadership } from "./leadership.ts";
import type { StatePlace } from "./log.ts";
import { MatchedIndex } from "./matched-index.ts";
import { ProposalHold } from "./proposal-hold.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { NEWER_DATA, ReplicaStorage } from "./replica-storage.ts";
import { Requests } from "./requests.ts";
import type { GroupState } from "./state.ts";
import { logTrace } from "./traces.ts";
import { viewOf } from "./view.ts";

/**
 * This member's replica of one Raft group. It passes its user's commands and reads to the Raft
 * core, carries out the core's effects for the group, and recovers when its log or state is
 * damaged.
 */
export class Replica implements Group {
  readonly id: GroupId;
  readonly host: ReplicaHost<Replica>;
  readonly log: Logger;
  private readonly options: GroupOptions;
  private readonly settings: GroupSettings;
  /** Moves the group towards its desired members and leader. */
  readonly leadership: Leadership;
  /** Tracks the log index that every member has on disk, for early compaction. */
  readonly matchedIndex: MatchedIndex;
  readonly hold: ProposalHold = new ProposalHold(this, () => this.host.scheduleProposals(this));
  private readonly storage: ReplicaStorage;
  private readonly applier: Applier;
  /**
   * Incremented by `startCore` and `stopCore`. The host tags each write with the current value, and
   * `onPersisted` ignores a write with an older one, which belongs to a stopped core.
   */
  private coreEpoch = 0;
  private readonly requests: Requests;
  /** The leader that the core last reported. Set by `roleChanged` and cleared by `stopCore`. */
  private knownLeader: MemberId | undefined;
  /**
   * The replica's lifecycle state. It starts as `joining`. `recoverAtOpen` and `rebuild` set
   * `rebuilding`, `updateStanding` sets `ready`, and `fail` sets `failed`, which is final.
   */
  standing: GroupStanding = "joining";
  standingMessage = "waits for a snapshot of the leader";
  private isClosed = false;
  /**
   * True while the write that installs a snapshot is not durable yet. Set by `writesOf`; reset by
   * `onPersisted` and `stopCore`.
   */
  isRestoring = false;
  /** Set when the replica fails because a newer release has written its data; never reset. */
  hasNewerData = false;
  /** Set by `keepLeases`, so that `startCore` can tell a new core; never reset. */
  private keepsLeases = false;
  /** Set by `proposeQueued` when commands wait for a batch, and reset by its timer. */
  private isBatching = false;

  constructor(host: ReplicaHost<Replica>, options: GroupOptions) {
    this.host = host;
    this.id = options.group;
    this.options = options;
    this.settings = { ...DEFAULT_GROUP_SETTINGS, ...options.settings };
    this.leadership = new Leadership(this, host, options.wanted);
    this.matchedIndex = new MatchedIndex(this, host);
    this.log = host.world.log.child({ group: options.name });
    const { clock, observer } = host.world;
    const nextRequest = (): RequestId => host.nextRequest();
    this.requests = new Requests({ clock, observer, log: this.log, nextRequest });
    this.storage = new ReplicaStorage(
      {
        self: host.self,
        world: host.world,
        removedLogs: host.removedLogs,
        log: this.log,
        commit: (writes) => host.commit(writes),
      },
      options,
    );
    this.applier = this.makeApplier();
    const dataLoss = host.damage ?? this.storage.stateDamage;
    if (dataLoss === undefined && this.storage.damagedAt === undefined) this.startCore();
    else this.recoverAtOpen(dataLoss);
    if (this.standing !== "failed") host.sweep(this.sparePrefix);
    // This saves the election timeout of a new group, and of one whose members have all restarted.
    // The pre-vote does not disturb a running leader.
    if (this.leadership.isFirstCandidate) this.step({ kind: "campaign" });
  }

  private makeApplier(): Applier {
    const leader = (): MemberId | undefined => this.knownLeader;
    return new Applier({
      storage: this.storage,
      requests: this.requests,
      machine: this.options.machine,
      settings: this.settings,
      hasher: this.host.world.hasher,
      matchedIndex: this.matchedIndex,
      step: (input) => this.step(input),
      get leader() {
        return leader();
      },
    });
  }

  get state(): GroupReader {
    return this.storage.state;
  }

  /** The applied state with its internals, which the snapshot sender reads. */
  get appliedState(): GroupState {
    return this.storage.state;
  }

  get appliedIndex(): LogIndex {
    return this.storage.state.applied;
  }

  get leader(): MemberId | undefined {
    return this.knownLeader;
  }

  /** The status of the core; undefined while it is stopped. */
  get status(): GroupStatus | undefined {
    return this.raft?.status();
  }

  get isSuspect(): boolean {
    return this.raft?.status().suspect === true;
  }

  get takesPart(): boolean {
    return this.leadership.takesPart;
  }

  get hasRoom(): boolean {
    return this.leadership.hasRoom;
  }

  /** The committed configuration as this replica knows it; empty while the core is stopped. */
  get config(): Configuration {
    return this.raft?.status().config ?? makeConfiguration([]);
  }

  /** True if the group has more than one voter. */
  get hasOtherVoters(): boolean {
    return this.config.voters.length > 1;
  }

  get level(): number {
    return this.raft?.level ?? 0;
  }

  reaches(level: number, isAssured = false): boolean {
    if (this.level < level) this.step({ kind: "raise", level, isAssured });
    return this.level >= level;
  }

  get isLeading(): boolean {
    return this.raft?.isEstablished === true;
  }

  private get raft() {
    return this.isClosed ? undefined : this.host.node.group(this.id);
  }

  /** The group's key prefix that the current state does not use; snapshots are received there. */
  get sparePrefix(): number {
    return this.storage.sparePrefix;
  }

  private get raftSettings(): RaftSettings {
    return { ...DEFAULT_SETTINGS, ...DEFAULT_GROUP_SETTINGS.raft, ...this.settings.raft };
  }

  /**
   * Recovers from damage found when the replica is opened. `dataLoss` describes any damage beyond
   * the log's.
   *
   * If only unapplied entries are damaged, the log is truncated there. Otherwise log and state are
   * discarded. In both cases the replica is marked suspect until it has caught up from the leader.
   * If no other replica exists, it fails and leaves its data untouched for manual recovery.
   */
  private recoverAtOpen(dataLoss: string | undefined): void {
    const { storage } = this;
    const { log, hard, damagedAt } = storage;
    const at = damagedAt ?? log.lastIndex() + 1;
    const why = dataLoss ?? `the log is damaged at entry ${at}`;
    if (!storage.hasOtherMember(storage.loggedVoters())) {
      this.fail(`${why}; there is no other replica to recover from`);
      return;
    }
    this.log.error("replica is damaged", { why, at, applied: this.appliedIndex });
    this.standing = "rebuilding";
    this.standingMessage = why;
    const mustDiscard = dataLoss !== undefined || at <= this.appliedIndex;
    storage.markSuspect(mustDiscard ? 0 : Math.min(hard.commit, log.lastIndex()));
    if (damagedAt !== undefined) storage.truncateLog();
    if (mustDiscard) storage.discard(false);
    this.startCore();
  }

  private startCore(): void {
    if (this.storage.log.base().level > this.raftSettings.supports) {
      this.failAtNewerData();
      return;
    }
    this.coreEpoch += 1;
    this.host.node.open(this.id, {
      view: this.storage.log,
      hard: this.storage.hard,
      applied: this.storage.state.applied,
      settings: this.raftSettings,
    });
    if (this.keepsLeases) this.keepLeases();
    this.host.configChanged();
    this.leadership.updateElectionDelay();
    this.updateStanding();
    this.host.schedule();
  }

  propose(data: Uint8Array | Rope, done: (outcome: CommandOutcome) => void): void {
    const refusal = this.refusalReason(data);
    if (refusal !== undefined) {
      done({ kind: "refused", reason: refusal, leader: this.knownLeader });
      return;
    }
    this.requests.add(data, done);
    this.host.scheduleProposals(this);
  }

  private refusalReason(data: Uint8Array | Rope) {
    if (this.isClosed) return "closed";
    if (this.standing === "failed") return "failed";
    if (ropeBytes(data) > COMMAND_BYTES_MAX) return "too-large";
    const canPropose = this.raft?.isLeader === true || this.raftSettings.forwardProposals;
    if (this.knownLeader === undefined) return "no-leader";
    return canPropose ? undefined : "not-leader";
  }

  read(mode: "quorum" | "lease", done: (outcome: ReadReady) => void): void {
    if (this.isClosed || this.standing === "failed") {
      const reason = this.isClosed ? "closed" : "failed";
      done({ kind: "refused", reason, leader: undefined });
      return;
    }
    const isLease = mode === "lease" && this.raftSettings.leaseReads;
    const id = this.requests.addRead(isLease ? (ready) => this.finishLeaseRead(ready, done) : done);
    this.step({ kind: "read", id, mode: isLease ? "lease" : "quorum" });
    this.host.schedule();
  }

  /**
   * Completes a lease read, or repeats it as a quorum read if the lease has expired. The core
   * checks the lease against the time of its last tick, which is stale after a process stall.
   */
  private finishLeaseRead(ready: ReadReady, done: (outcome: ReadReady) => void): void {
    if (ready.kind === "ready" && ready.stillHolds?.() === false) this.read("quorum", done);
    else done(ready);
  }

  trimLog(index: LogIndex, monotonicMs: number): void {
    if (this.standing === "ready") this.applier.trim(index, monotonicMs);
  }

  keepLeases(): void {
    this.keepsLeases = true;
    this.step({ kind: "keep-leases" });
  }

  setWanted(wanted: WantedGroup): void {
    this.leadership.setWanted(wanted);
    this.host.scheduleReconfigure(this);
  }

  view(): GroupView {
    const { detector, self } = this.host;
    return viewOf({
      self,
      status: this.raft?.status(),
      state: this.storage.state,
      standing: this.standing,
      message: this.standingMessage,
      wanted: this.leadership.wanted,
      isConfigKnown: this.leadership.isConfigKnown,
      caughtUpAt: this.leadership.caughtUpAt,
      isDown: (member) => detector.isDown(member),
    });
  }

  close(): void {
    if (this.isClosed) return;
    this.storage.state.flush();
    this.stopCore("closed");
    this.isClosed = true;
    this.host.onReplicaClosed(this);
  }

  remove(): void {
    if (this.isClosed) return;
    this.log.info("replica removed", { applied: this.storage.state.applied });
    const { storage } = this;
    const numbers = [storage.state.number, storage.sparePrefix];
    this.stopCore("closed");
    this.isClosed = true;
    storage.markSuspect(0);
    storage.discard(true);
    for (const number of numbers) this.host.sweep(number);
    this.host.onReplicaClosed(this);
  }

  /** Records a leader's confirmation that the group does without this replica. */
  markRemoved(): void {
    this.leadership.markRemoved();
    this.changed();
  }

  /** Returns the metadata (index, term, configuration) for a snapshot of the state at `applied`. */
  baseAt(applied: LogIndex): LogBase {
    const { raft } = this;
    assert(raft !== undefined, "a snapshot is taken of a group that is open");
    // A state to which no entry has been applied corresponds to the base of the log.
    return raft.baseAt(Math.max(applied, this.storage.log.base().index));
  }

  /** True if this replica is the leader and `term` is its current term. */
  leadsTerm(term: Term): boolean {
    const { raft } = this;
    return raft?.isLeader === true && raft.status().term === term;
  }

  /** The number of committed entries that this replica has not applied yet. */
  get applyLag(): number {
    return Math.max(0, (this.raft?.commitIndex ?? 0) - this.storage.state.applied);
  }

  step(input: Parameters<RaftNode["step"]>[1]): void {
    this.host.node.step(this.id, input);
  }

  /** Proposes the queued commands in as few entries as possible; see `Requests.batchWaitMs`. */
  proposeQueued(timeMs: number): void {
    if (this.hold.isOn) return;
    const waitMs = this.requests.batchWaitMs;
    if (waitMs <= 0) {
      for (const proposal of this.requests.take(timeMs))
        this.step({ kind: "propose", ...proposal });
    } else if (!this.isBatching) {
      this.isBatching = true;
      this.host.world.timers.schedule(waitMs, () => {
        this.isBatching = false;
        this.host.scheduleProposals(this);
      });
    }
  }

  /**
   * Converts a persist request of the core into store writes; `place` is given if it installs a
   * snapshot. The host calls {@link onPersisted} when the writes are durable.
   */
  writesOf(persist: Persist, place: StatePlace | undefined): readonly StoreWrite[] {
    if (place !== undefined) {
      this.isRestoring = true;
      this.applier.drop();
    }
    return this.storage.writesOf(persist, place);
  }

  /** Identifies the current run of the core. The host passes it back to {@link onPersisted}. */
  get epoch(): number {
    return this.coreEpoch;
  }

  /** Updates the log once a write is durable, and switches to the snapshot if the write had one. */
  onPersisted(persist: Persist, epoch: number): void {
    if (epoch !== this.coreEpoch || this.isClosed) return;
    this.storage.log.onPersisted(persist);
    if (persist.snapshot === undefined) return;
    this.isRestoring = false;
    this.host.sweep(this.storage.installSnapshot());
    const { index } = persist.snapshot.base;
    this.log.info("snapshot taken over", { index, bytes: this.appliedState.bytes });
    this.options.onApplied?.(index);
    this.requests.onSnapshotInstalled(index);
  }

  /** Carries out the effects that the Raft core produced for this group in one turn. */
  runEffects(effects: Effects): void {
    if (effects.role !== undefined) this.roleChanged(effects.role);
    for (const outcome of effects.proposals) this.requests.proposed(outcome);
    if (effects.apply.length > 0) {
      this.applier.add(effects.apply);
      this.host.scheduleApply(this);
    }
    for (const outcome of effects.reads) this.requests.answered(outcome);
    for (const trace of effects.traces) this.onTrace(trace);
    if (effects.diverged !== undefined) {
      this.rebuild(`the state differs from the leader's after entry ${effects.diverged}`);
    } else if (effects.halted === "damaged") {
      this.rebuild("an entry of the log cannot be read");
    } else if (effects.halted === "level") {
      this.failAtNewerData();
    }
    this.updateStanding();
  }

  private roleChanged(change: RoleChange): void {
    const { world } = this.host;
    if (change.leader !== this.knownLeader) world.observer.leaderChanged();
    this.knownLeader = change.leader;
    this.leadership.roleChanged();
    if (change.role === "leader") this.log.info("leads", { term: change.term });
    else this.log.debug("role", { ...change });
    this.requests.leaderLost();
    this.host.configChanged();
    this.host.scheduleReconfigure(this);
    this.options.onChange?.();
  }

  /** Applies committed entries until the time budget is spent. Returns true if entries remain. */
  applySome(isBudgetSpent: () => boolean): boolean {
    if (this.applier.hasWork) this.apply(isBudgetSpent);
    return this.applier.hasWork;
  }

  private apply(isBudgetSpent: () => boolean): void {
    try {
      this.applier.apply(isBudgetSpent);
    } catch (cause: unknown) {
      // A half-applied entry needs no rollback: the state is either replaced or never used again.
      if (isDamage(cause)) this.rebuild(`the state is damaged: ${errorMessage(cause)}`);
      else this.fail(`cannot apply: ${errorMessage(cause)}`);
      return;
    }
    this.storage.log.appliedTo(this.appliedIndex);
    this.options.onApplied?.(this.appliedIndex);
    this.applier.compactIfDue();
    if (this.isBatching) this.host.scheduleProposals(this);
  }

  private onTrace(trace: Trace): void {
    logTrace(this.log, trace);
    if (trace.kind !== "config") return;
    this.leadership.configChanged();
    this.host.configChanged();
    this.host.scheduleReconfigure(this);
    this.options.onChange?.();
  }

  /** Marks the replica `ready` once the core knows a configuration and is not suspect. */
  private updateStanding(): void {
    if (this.standing === "failed" || this.standing === "ready") return;
    const status = this.raft?.status();
    if (status === undefined || status.suspect || membersOf(status.config).length === 0) return;
    this.standing = "ready";
    this.standingMessage = "";
    this.options.onChange?.();
  }

  /** Rebuilds the replica after a read has found the applied state damaged. */
  stateDamaged(why: string): void {
    this.rebuild(`the state is damaged: ${why}`);
  }

  /**
   * Discards log and state and restarts the core, which then waits for the leader's snapshot. If no
   * other replica exists, this one fails instead and keeps its data.
   */
  private rebuild(why: string): void {
    const { storage } = this;
    if (!storage.hasOtherMember(this.raft?.status().config ?? storage.log.base().config)) {
      this.fail(`${why}; there is no other replica to recover from`);
      return;
    }
    this.log.error("replica is rebuilt", { why });
    this.stopCore("not-leader");
    this.standing = "rebuilding";
    this.standingMessage = why;
    storage.markSuspect(0);
    storage.discard(false);
    this.startCore();
    this.options.onChange?.();
  }

  private failAtNewerData(): void {
    this.hasNewerData = true;
    this.fail(NEWER_DATA);
  }

  private fail(why: string): void {
    this.log.error("replica failed", { why });
    this.storage.state.abandon();
    this.stopCore("failed");
    this.standing = "failed";
    this.standingMessage = why;
    this.options.onChange?.();
  }

  private stopCore(reason: "closed" | "failed" | "not-leader"): void {
    this.host.node.close(this.id);
    this.coreEpoch += 1;
    this.isRestoring = false;
    this.applier.reset();
    this.knownLeader = undefined;
    this.requests.end(reason);
  }

  /** Times out the commands that have had no outcome since a leader change. */
  tick(): void {
    this.requests.tick((term) => this.leadsTerm(term));
  }

  /** True while commands proposed before a leader change may still be waiting for an outcome. */
  get awaitsOutcomes(): boolean {
    return this.requests.awaitsOutcomes;
  }

  /** Samples the commit index, against which followers are judged to be caught up. */
  sampleCommitIndex(): void {
    this.leadership.sampleCommitIndex(this.raft?.commitIndex ?? 0);
  }

  /** Takes one step towards the desired members and leader. Returns false if none is needed. */
  reconfigure(): boolean {
    return this.standing === "ready" && this.leadership.reconfigure();
  }

  untrackedProposalId(): RequestId {
    return this.requests.addUntracked();
  }

  changed(): void {
    this.options.onChange?.();
  }
}
