// Connects the Raft groups of one member to its disk, its network and its clock.
//
// A pod holds a replica of up to hundreds of partitions, and each partition is a Raft group. If
// each group ran by itself, each would sync the disk for its own writes and send its own
// heartbeats, and the pod's load would grow with the number of groups even while they are idle. All
// groups also share one thread, so a group with a long backlog could delay the heartbeats of the
// others until their leaders are replaced.
//
// So one host drives all groups. It collects their work for one turn of the event loop, and then
// makes one commit and sends one frame to each peer. One failure detector watches the peers for all
// groups, which lets idle groups sleep. Turns have a time budget, and committed entries are applied
// in separate turns, after the writes and messages have left.
import { assert, backoffMs, joined, ropeBytes, type CancelTimer } from "#api/base/index.ts";
import {
  decodeFrame,
  DEFAULT_SETTINGS,
  encodeFrame,
  LAG_MS_MAX,
  membersOf,
  RaftNode,
  type GroupId,
  type GroupMessage,
  type MemberId,
  type NodeEffects,
  type NodePersist,
  type Outbox,
  type RequestId,
} from "#workloads/core/grid/raft/index.ts";
import type { StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { DiskRoom } from "../storage/disk-guard.ts";
import { ClockProbes } from "./clock-probes.ts";
import { Departure } from "./departure.ts";
import { DiskWatch } from "./disk-watch.ts";
import { FailureDetector } from "./failure-detector.ts";
import type { HostMessage, PeerStatus } from "./frames.ts";
import { decodeAnswer, decodeMessage, encodeAnswer, encodeMessage, partsOf } from "./frames.ts";
import type { Group, GroupOptions } from "./group.ts";
import type { StatePlace } from "./log.ts";
import type { GroupCommitMember, GroupWorld, Lane } from "./ports.ts";
import { RemovedLogs } from "./removed-logs.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { Replica } from "./replica.ts";
import { SnapshotReceiver } from "./snapshot-in.ts";
import { SnapshotSender } from "./snapshot-out.ts";
import { statsOf, type HostStats } from "./stats.ts";
import { Sweeper } from "./sweeper.ts";

const { tickMs } = DEFAULT_SETTINGS;
/** A message to a peer counts as lost if no reply arrives within this time. */
const REPLY_TIMEOUT_MS = 2_000;
/** A turn yields to the event loop after this time and leaves the remaining effects to the next. */
const TURN_BUDGET_MS = 8;
/** Time budget of an apply turn. Each group with pending entries applies at least one. */
const APPLY_BUDGET_MS = 1;
/** Ticks between two steps that move groups towards their desired members and leader. */
const RECONFIGURE_TICKS = 4;
/** Ticks between two samples of a leader's commit index, which show whether followers keep up. */
const SAMPLE_TICKS = 20;
/** Ticks between two rounds in which leaderless replicas ask whether they have been removed. */
const REMOVAL_CHECK_TICKS = 40;

/** Ticks between two rounds of answers to frames. A peer is down after five times as many. */
const ANSWER_TICKS = 4;
/** Frames of this total size are answered before that round, because their senders keep them. */
const UNANSWERED_BYTES_MAX = 1 << 20;

/** The pause before a group's failed replica is replaced again. Each needs a whole snapshot. */
const REPLACEMENT_BACKOFF = { baseMs: 10_000, maxMs: 600_000 };

const PING: HostMessage = { kind: "ping" };

/**
 * The group-commit participant for log writes. Its hooks are empty: a log adds no records when a
 * batch is sealed, and the host waits for durability with `whenDurable`.
 */
const LOG_MEMBER: GroupCommitMember = { sealBatch: () => [], batchDurable: () => undefined };

/**
 * Runs all Raft groups of one member (multi-Raft). The groups share one clock and one failure
 * detector, and their disk writes and their messages to each peer are batched. There is one host
 * per store.
 *
 * The host works in turns. Any input to a group schedules a turn, which proposes the queued
 * commands and carries out the effects of the Raft core: it sends messages, starts writes, and
 * hands committed entries to the replicas. Separate apply turns apply those entries.
 */
export class GroupHost implements ReplicaHost<Replica> {
  /** This member's Raft id, which is the incarnation id of its store. */
  readonly self: MemberId;
  readonly world: GroupWorld;
  readonly node: RaftNode;
  readonly detector = new FailureDetector();
  readonly removedLogs: RemovedLogs;
  readonly clockProbes: ClockProbes;
  readonly departure: Departure;
  /**
   * Why the store is known to have lost acknowledged writes; undefined if it has lost none. The
   * host's owner sets it before opening groups. A replica opened while it is set discards its data
   * and does not vote until it has recovered from the other replicas.
   */
  damage: string | undefined;
  /**
   * How full this member's disk is. Set by {@link setDisk}, and reported to peers in every message.
   */
  disk: DiskRoom = "room";
  private readonly replicas = new Map<GroupId, Replica>();
  /**
   * Replicas whose members or leader may need to change. A replica is added when its role, its
   * configuration or a member's status changes; `reconfigure` removes it when nothing is left to
   * do.
   */
  private readonly toReconfigure = new Set<Replica>();
  /** Replicas with commands to propose. Filled by `scheduleProposals` and emptied by each turn. */
  private readonly toPropose = new Set<Replica>();
  /**
   * Replicas with committed entries to apply. Filled by `scheduleApply`; drained by `applyTurn`.
   */
  private readonly toApply = new Set<Replica>();
  /** Replicas whose commands wait for the first check of the clock. Each tick tries them again. */
  private readonly awaitingClock = new Set<Replica>();
  /**
   * The answers to the frames received since the last round. Raft has acknowledgements of its own,
   * so answering each frame at once would only double the messages of an entry.
   */
  private readonly pendingAnswers: (() => void)[] = [];
  /** The size of the frames in `pendingAnswers`. `flushAnswers` resets both. */
  private unansweredBytes = 0;
  private readonly diskWatch: DiskWatch;
  /** By group, how often a failed replica was replaced, and when the next may be. */
  private readonly replacementBackoffs = new Map<GroupId, { count: number; nextAtMs: number }>();
  private readonly sweeper: Sweeper;
  private readonly sender: SnapshotSender;
  private readonly receiver: SnapshotReceiver;
  private readonly stopTicking: CancelTimer;
  private lastRequest: RequestId = 0;
  private isTurnScheduled = false;
  private isApplyScheduled = false;
  /**
   * True during `turn` and `applyTurn`. `schedule` does nothing meanwhile, because both methods
   * schedule the next turn themselves if work remains.
   */
  private isInTurn = false;
  private isClosed = false;
  /** Set by `configChanged`; reset when `refreshPeers` has updated the failure detector's peers. */
  private arePeersStale = false;
  private tickedAtMs: number;
  private ticks = 0;
  /** The monotonic time until which this member avoids leadership. Set by {@link resign}. */
  private resignedUntilMs = 0;

  constructor(self: MemberId, world: GroupWorld) {
    this.self = self;
    this.world = world;
    const { rng, timers, clock } = world;
    this.node = new RaftNode({ self, settings: DEFAULT_SETTINGS, rng, lagMsMax: LAG_MS_MAX });
    this.removedLogs = new RemovedLogs(world);
    this.clockProbes = new ClockProbes(world);
    this.departure = new Departure({
      self,
      world,
      views: () => [...this.replicas.values()].map((replica) => replica.view()),
      // A stalled member resigns too, but is not about to stop.
      isResigned: (member) => this.detector.isResigned(member) && !this.detector.isSlow(member),
      ask: (to, answered) => this.sendMessage(to, "control", { kind: "leave" }, answered),
    });
    this.diskWatch = new DiskWatch(world.committer);
    this.sweeper = new Sweeper(world, LOG_MEMBER);
    this.receiver = new SnapshotReceiver(world, this.sweeper);
    this.sender = new SnapshotSender({
      self,
      world,
      sendAndWait: (to, message) => this.sendAndWait(to, "bulk", message),
      replica: (group) => this.replicas.get(group),
      sent: (group, report) => {
        this.node.step(group, { kind: "snapshot-sent", ...report });
        this.schedule();
      },
    });
    this.tickedAtMs = clock.monotonicMs();
    this.stopTicking = timers.every(tickMs, () => this.tick());
  }

  /** Opens a group's replica. Throws STORE_DAMAGED or STORE_SUSPECT if the store cannot be read. */
  open(options: GroupOptions): Group {
    assert(!this.replicas.has(options.group), `group ${options.group} is open already`);
    const replica = new Replica(this, options);
    this.replicas.set(options.group, replica);
    this.configChanged();
    this.schedule();
    return replica;
  }

  /** True if the store holds a replica of this group, open or not. Throws STORE_DAMAGED. */
  hasReplica(id: GroupId): boolean {
    return this.replicas.has(id) || this.removedLogs.isThere(id);
  }

  /** Returns the replica of this group if it is open. */
  group(id: GroupId): Group | undefined {
    return this.replicas.get(id);
  }

  onReplicaClosed(replica: Replica): void {
    this.replicas.delete(replica.id);
    this.toReconfigure.delete(replica);
    this.toPropose.delete(replica);
    this.awaitingClock.delete(replica);
    this.toApply.delete(replica);
    this.receiver.drop(replica.id);
    this.configChanged();
  }

  /** Transfers leadership to other members and avoids it for `forMs`; 0 ends the resignation. */
  resign(forMs: number): void {
    this.resignedUntilMs = this.world.clock.monotonicMs() + forMs;
    this.reviewLeadership();
  }

  /**
   * Records how full the disk is. A full member leads only groups that no other member can lead.
   */
  setDisk(disk: DiskRoom): void {
    if (disk === this.disk) return;
    this.disk = disk;
    this.reviewLeadership();
  }

  /** Updates election delays and starts leader transfers after this member's status has changed. */
  private reviewLeadership(): void {
    for (const replica of this.replicas.values()) {
      replica.leadership.updateElectionDelay();
      this.toReconfigure.add(replica);
    }
    this.reconfigure();
    this.schedule();
  }

  /** True while this member avoids leadership, because of {@link resign} or a stalled disk. */
  get isResigned(): boolean {
    return this.isStalled || this.world.clock.monotonicMs() < this.resignedUntilMs;
  }

  /** True while writes wait for the disk for seconds; see {@link DiskWatch}. */
  get isStalled(): boolean {
    return this.diskWatch.isStalled;
  }

  /**
   * True if the disk hangs, and all groups have a leader and a majority without this member. Every
   * other member must be well, so that two never restart together.
   */
  get needsRestart(): boolean {
    if (!this.diskWatch.isHung || this.replicas.size === 0) return false;
    const { detector, self } = this;
    const isUnhealthy = (member: MemberId): boolean =>
      detector.isDown(member) || detector.isSlow(member) || detector.isResigned(member);
    const survivesRestart = ({ leader, config }: Replica): boolean =>
      leader !== undefined && leader !== self && config.voters.length > 2;
    return (
      ![...detector.members].some(isUnhealthy) && [...this.replicas.values()].every(survivesRestart)
    );
  }

  private checkDisk(): void {
    if (!this.diskWatch.tick()) return;
    const { log, onStall } = this.world;
    if (this.isStalled) log.warn("the disk stalls, so faster members take over the leadership");
    else log.info("the disk no longer stalls");
    this.reviewLeadership();
    onStall?.();
  }

  /** Closes all replicas and stops the clock. Writes already queued for the disk still complete. */
  close(): void {
    this.isClosed = true;
    this.stopTicking();
    this.flushAnswers();
    for (const replica of [...this.replicas.values()]) replica.close();
  }

  /** Returns totals over all groups, for metrics. */
  stats(): HostStats {
    return statsOf(this.replicas.values(), this);
  }

  // ---- Services for the replicas

  nowMs(): number {
    return this.world.clock.monotonicMs();
  }

  nextRequest(): RequestId {
    this.lastRequest += 1;
    return this.lastRequest;
  }

  schedule(): void {
    if (this.isTurnScheduled || this.isInTurn || this.isClosed) return;
    this.isTurnScheduled = true;
    this.world.timers.endOfTurn(() => {
      this.isTurnScheduled = false;
      this.turn();
    });
  }

  scheduleProposals(replica: Replica): void {
    this.toPropose.add(replica);
    this.schedule();
  }

  /**
   * Schedules an apply turn for the replica. Applying in a separate turn lets the writes and
   * messages of the current turn start first.
   */
  scheduleApply(replica: Replica): void {
    this.toApply.add(replica);
    if (this.isApplyScheduled || this.isClosed) return;
    this.isApplyScheduled = true;
    this.world.timers.endOfTurn(() => {
      this.isApplyScheduled = false;
      this.applyTurn();
    });
  }

  configChanged(): void {
    this.arePeersStale = true;
  }

  scheduleReconfigure(replica: Replica): void {
    this.toReconfigure.add(replica);
  }

  commit(writes: readonly StoreWrite[]): void {
    this.world.committer.add(LOG_MEMBER, writes);
  }

  sweep(number: number, done?: () => void): void {
    this.sweeper.sweep(number, done);
  }

  // ---- Turns

  private turn(): void {
    if (this.isClosed) return;
    this.isInTurn = true;
    const { clock } = this.world;
    const startedAtMs = clock.monotonicMs();
    for (const replica of this.toPropose) this.propose(replica);
    this.toPropose.clear();
    while (this.node.hasEffects && clock.monotonicMs() - startedAtMs < TURN_BUDGET_MS) {
      this.runEffects(this.node.take());
    }
    if (this.arePeersStale) this.refreshPeers();
    this.isInTurn = false;
    // Commands that callbacks proposed during this turn are left to the next turn.
    if (this.node.hasEffects || this.toPropose.size > 0) this.schedule();
  }

  /** Entries carry the leader's time, so a leader with other voters first compares its clock. */
  private propose(replica: Replica): void {
    const { clockProbes } = this;
    let timeMs = clockProbes.timeFor("proposal");
    if (timeMs === undefined && (replica.leader !== this.self || !replica.hasOtherVoters)) {
      timeMs = clockProbes.timeFor("loneProposal");
    }
    if (timeMs === undefined) this.awaitingClock.add(replica);
    else replica.proposeQueued(timeMs);
  }

  private applyTurn(): void {
    if (this.isClosed) return;
    this.isInTurn = true;
    const { clock } = this.world;
    const startedAtMs = clock.monotonicMs();
    const isBudgetSpent = (): boolean => clock.monotonicMs() - startedAtMs >= APPLY_BUDGET_MS;
    const replicas = [...this.toApply];
    this.toApply.clear();
    for (const replica of replicas)
      if (replica.applySome(isBudgetSpent)) this.scheduleApply(replica);
    this.isInTurn = false;
    if (this.node.hasEffects || this.toPropose.size > 0) this.schedule();
  }

  private runEffects(effects: NodeEffects): void {
    this.send(effects.send);
    if (effects.persist !== undefined) this.persist(effects.persist);
    for (const { group, effects: groupEffects } of effects.groups) {
      const replica = this.replicas.get(group);
      if (replica === undefined) continue;
      replica.runEffects(groupEffects);
      for (const request of groupEffects.snapshots) this.sender.start(group, request);
      for (const handle of groupEffects.discard) this.receiver.discard(group, handle);
    }
  }

  /**
   * Adds the core's writes to the group commit. Once they are durable, it notifies the replicas and
   * the core, and sends the messages that had to wait for the disk.
   */
  private persist(persist: NodePersist): void {
    const written: { readonly replica: Replica; readonly epoch: number; readonly at: number }[] =
      [];
    for (const [at, record] of persist.records.entries()) {
      const replica = this.replicas.get(record.group);
      if (replica === undefined) continue;
      const writes = replica.writesOf(record.persist, this.claimSnapshot(replica, record));
      if (writes.length > 0) this.commit(writes);
      written.push({ replica, epoch: replica.epoch, at });
    }
    this.world.committer.whenDurable(() => {
      if (this.isClosed) return;
      for (const { replica, epoch, at } of written) {
        const record = persist.records[at];
        if (record !== undefined) replica.onPersisted(record.persist, epoch);
      }
      this.send(persist.then);
      this.node.persisted(persist.id);
      this.schedule();
    });
  }

  /** If the write installs a snapshot, claims the received snapshot and returns its location. */
  private claimSnapshot(
    replica: Replica,
    { persist }: NodePersist["records"][number],
  ): StatePlace | undefined {
    if (persist.snapshot === undefined) return undefined;
    return this.receiver.take(replica.id, persist.snapshot.handle);
  }

  // ---- Peers

  private send(outbox: Outbox): void {
    for (const [to, messages] of outbox) {
      if (!this.detector.canSendTo(to)) {
        this.reportUnreachable(to, messages);
        continue;
      }
      for (const part of partsOf(messages)) {
        const frame = encodeFrame({ from: this.self, to, messages: part });
        this.sendMessage(to, "control", { kind: "frame", frame }, (answer) => {
          if (answer === undefined) this.reportUnreachable(to, part);
        });
      }
    }
  }

  /**
   * Tells the core that the appends among these messages were probably lost. Other kinds of message
   * need no report, because the core repeats them by itself.
   */
  private reportUnreachable(to: MemberId, messages: readonly GroupMessage[]): void {
    for (const { group, message } of messages) {
      if (message.kind !== "append") continue;
      this.node.step(group, { kind: "unreachable", member: to });
      this.schedule();
    }
  }

  /**
   * Sends a message to a peer's host and reports the result to the failure detector. `onReply`
   * receives whether the peer accepted the message, or undefined if no valid reply came.
   */
  private sendMessage(
    to: MemberId,
    lane: Lane,
    message: HostMessage,
    onReply: (isAccepted: boolean | undefined) => void,
  ): void {
    const { links, clock } = this.world;
    const payload = encodeMessage(message, this.ownStatus);
    const bytes = ropeBytes(payload);
    const sentAtMs = clock.monotonicMs();
    this.detector.recordSent(to, bytes, sentAtMs);
    links.send(to, { lane, payload, timeoutMs: REPLY_TIMEOUT_MS }, (reply) => {
      if (this.isClosed) return;
      const nowMs = clock.monotonicMs();
      this.detector.recordSent(to, -bytes, nowMs);
      const answer = reply === undefined ? undefined : decodeAnswer(reply);
      if (answer !== undefined) this.onPeerActivity(to, answer.status);
      else if (this.detector.recordLost(to, sentAtMs, nowMs)) this.notify(to, PING);
      onReply(answer?.isAccepted);
    });
  }

  /** Sends a message and resolves with true if the peer accepted it, false if refused or lost. */
  private sendAndWait(to: MemberId, lane: Lane, message: HostMessage): Promise<boolean> {
    return new Promise((resolve) => {
      this.sendMessage(to, lane, message, (isAccepted) => resolve(isAccepted === true));
    });
  }

  private get ownStatus(): PeerStatus {
    return { isResigned: this.isResigned, disk: this.disk, isSlow: this.diskWatch.isSlow };
  }

  private onPeerActivity(member: MemberId, status: PeerStatus): void {
    const { wasDown, hasStatusChanged } = this.detector.recordReceived(
      member,
      status,
      this.world.clock.monotonicMs(),
    );
    if (hasStatusChanged)
      for (const replica of this.replicas.values()) this.toReconfigure.add(replica);
    if (!wasDown) return;
    this.world.log.info("member is there", { member });
    this.node.peerUp(member);
    this.schedule();
  }

  /**
   * Handles a message from another member's host. The transport must have authenticated `from` as a
   * member of the collection. `payload` must not change afterwards, because log entries keep views
   * into it.
   */
  receive(from: MemberId, payload: Uint8Array, answer: (payload: Uint8Array) => void): void {
    const decoded = decodeMessage(payload);
    if (decoded === undefined || this.isClosed) {
      answer(encodeAnswer(this.ownStatus, false));
      return;
    }
    this.onPeerActivity(from, decoded.status);
    const done = (isAccepted: boolean): void => answer(encodeAnswer(this.ownStatus, isAccepted));
    const { message } = decoded;
    switch (message.kind) {
      case "ping":
        done(true);
        return;
      case "clock":
        answer(this.clockProbes.answer(this.ownStatus));
        return;
      case "leave":
        done(this.departure.vetoesShutdownOf(from));
        return;
      case "frame": {
        const isAccepted = this.receiveFrame(from, joined(message.frame));
        this.pendingAnswers.push(() => done(isAccepted));
        this.unansweredBytes += payload.byteLength;
        if (this.unansweredBytes > UNANSWERED_BYTES_MAX) this.flushAnswers();
        return;
      }
      case "removed":
      case "failed": {
        const replica = this.replicas.get(message.group);
        if (replica === undefined) done(false);
        else replica.leadership.answerRemovalCheck(from, done, message.kind === "failed");
        return;
      }
      case "held":
        this.replicas.get(message.group)?.matchedIndex.onAnnounced(from, message.index);
        done(true);
        return;
      case "begin":
      case "chunk":
        this.receiver.receive(this.replicas.get(message.group), message, done);
        return;
      case "end": {
        const frame = joined(message.frame);
        this.receiver.receive(this.replicas.get(message.group), message, (isAccepted) => {
          if (isAccepted) this.receiveFrame(from, frame);
          done(isAccepted);
        });
        return;
      }
    }
  }

  private receiveFrame(from: MemberId, bytes: Uint8Array): boolean {
    const frame = decodeFrame(bytes);
    if (frame.kind === "reject" || frame.value.from !== from || frame.value.to !== this.self) {
      this.world.log.warn("frame refused", { from, ...frame });
      return false;
    }
    for (const item of frame.value.messages) this.node.receive(item);
    this.schedule();
    return true;
  }

  private flushAnswers(): void {
    this.unansweredBytes = 0;
    for (const answer of this.pendingAnswers.splice(0)) answer();
  }

  private refreshPeers(): void {
    this.arePeersStale = false;
    const members = new Set<MemberId>();
    for (const { id } of this.replicas.values()) {
      const raft = this.node.group(id);
      if (raft === undefined) continue;
      for (const member of membersOf(raft.status().config)) members.add(member);
      if (raft.leader !== undefined) members.add(raft.leader);
    }
    members.delete(this.self);
    this.detector.setPeers(members, this.world.clock.monotonicMs());
  }

  // ---- Time

  private tick(): void {
    const nowMs = this.world.clock.monotonicMs();
    const gapMs = nowMs - this.tickedAtMs;
    this.tickedAtMs = nowMs;
    this.ticks += 1;
    this.world.observer.loopLag(Math.max(0, gapMs - tickMs));
    if (this.arePeersStale) this.refreshPeers();
    this.checkPeers(nowMs, Math.max(0, gapMs - tickMs));
    this.checkDisk();
    this.clockProbes.tick(nowMs, this.detector.members, () => this.ownStatus);
    for (const replica of this.awaitingClock) this.toPropose.add(replica);
    this.awaitingClock.clear();
    this.node.tick(nowMs);
    if (this.ticks % ANSWER_TICKS === 0) this.flushAnswers();
    for (const replica of this.replicas.values()) if (replica.awaitsOutcomes) replica.tick();
    if (this.ticks % SAMPLE_TICKS === 0) {
      for (const replica of this.replicas.values())
        if (replica.isLeading) replica.sampleCommitIndex();
    }
    if (this.ticks % RECONFIGURE_TICKS === 0) this.reconfigure();
    if (this.ticks % REMOVAL_CHECK_TICKS === 0) this.checkRemovals();
    this.schedule();
  }

  private reconfigure(): void {
    for (const replica of this.toReconfigure)
      if (!replica.reconfigure()) this.toReconfigure.delete(replica);
  }

  /**
   * Lets each replica that may have missed its removal, or recovers without a leader, ask its peers
   * whether it was removed from the group. The question also wakes a quiesced group: a follower
   * that receives it from its supposed leader starts an election.
   */
  private checkRemovals(): void {
    for (const replica of this.replicas.values()) {
      const { mayBeRemoved, awaitsReplacement, isStuckWithoutLeader, wanted } = replica.leadership;
      if (!mayBeRemoved && !isStuckWithoutLeader) continue;
      const { count = 0, nextAtMs = 0 } = this.replacementBackoffs.get(replica.id) ?? {};
      const asksForReplacement = awaitsReplacement && this.nowMs() >= nextAtMs;
      const kind = asksForReplacement ? "failed" : "removed";
      for (const member of wanted.members) {
        if (member === this.self) continue;
        this.sendMessage(member, "control", { kind, group: replica.id }, (isRemoved) => {
          // A desired member that is not in the configuration has not been removed; it has yet to
          // join.
          if (isRemoved !== true || !(mayBeRemoved || asksForReplacement)) return;
          if (asksForReplacement) {
            const delayMs = backoffMs(REPLACEMENT_BACKOFF, count);
            this.replacementBackoffs.set(replica.id, {
              count: count + 1,
              nextAtMs: this.nowMs() + delayMs,
            });
          }
          replica.markRemoved();
        });
      }
    }
  }

  private checkPeers(nowMs: number, loopLagMs: number): void {
    const { down, toPing } = this.detector.check(nowMs, loopLagMs);
    for (const member of down) {
      this.world.log.warn("member is unreachable", { member });
      this.node.peerDown(member);
    }
    for (const member of toPing) this.notify(member, PING);
  }

  notify(member: MemberId, message: HostMessage): void {
    this.sendMessage(member, "control", message, () => undefined);
  }
}
