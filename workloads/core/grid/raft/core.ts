// The state of one replica of one group, and its primitive operations: queueing messages, changing
// role and term, and switching the configuration.
//
// Many Raft messages are promises: a vote, or the acknowledgement of an entry. A member that sent
// one at once and then crashed would forget it, and could vote twice in a term or lose a committed
// entry. Holding every message until the disk has synced is safe, but puts the leader's sync and
// the followers' syncs in sequence. So the protocol rules send nothing themselves. They queue
// messages here, and only those that promise durable state wait for the write.
//
// The rules are in election.ts, leader.ts, follower.ts, proposals.ts, reading.ts and quiesce.ts;
// group.ts is the public interface. This class is private to the folder.
import type { Rng } from "#api/base/index.ts";

import type {
  HaltReason,
  PersistId,
  ProposalOutcome,
  ReadOutcome,
  RequestId,
  Role,
  SnapshotRequest,
  Trace,
} from "./effects.ts";
import { ForwardQueue } from "./forwards.ts";
import { Lease } from "./lease.ts";
import type { RaftLog } from "./log.ts";
import { membersOf } from "./membership.ts";
import type { KnownCommit, Message, MessageBody, Refetch, Standing } from "./messages.ts";
import { Progress } from "./progress.ts";
import { ReadQueue } from "./reads.ts";
import type { RaftSettings } from "./settings.ts";
import type {
  Configuration,
  Entry,
  HardState,
  LogBase,
  LogIndex,
  MemberId,
  SnapshotHandle,
  Term,
} from "./types.ts";

/** The configuration and feature level that apply from a log index on. */
export interface ConfigPoint {
  readonly index: LogIndex;
  readonly config: Configuration;
  readonly level: number;
}

/** A replica's mutable state, changed only by the functions of this folder. */
export class GroupCore {
  readonly self: MemberId;
  readonly settings: RaftSettings;
  readonly log: RaftLog;
  private readonly rng: Rng;

  // State that is persisted in addition to the log.
  term: Term;
  vote: MemberId | undefined;
  logEpoch: number;
  suspect: boolean;

  role: Role = "follower";
  lead: MemberId | undefined = undefined;
  nowMs = 0;
  halted: HaltReason | undefined = undefined;
  quiesced = false;

  config: Configuration;
  level: number;
  /** Configurations in index order. The first is at or before the log's base. */
  history: ConfigPoint[];
  /** The `config` and `level` entries above the commit index, in ascending order. */
  pendingSpecial: Entry[] = [];

  // Timers, counted in ticks.
  electionElapsed = 0;
  heartbeatElapsed = 0;
  electionTimeout = 0;
  electionDelay = 0;
  /** The highest feature level that a `raise` input has requested on this replica. */
  levelAsked = 0;
  /** The highest feature level that was requested with `isAssured`. */
  levelAssured = 0;
  /** Ticks since the last message from a leader, or since the start. */
  sinceLeader = 0;
  /** Whether a leader may read by lease. Set by `leaseReads` or by `keep-leases`; never reset. */
  keepsLeases: boolean;
  idleTicks = 0;

  // The state of a candidate.
  /** Whether this replica has yielded an election since it last followed a leader. */
  hasYielded = false;
  /** This replica's campaigns since it last knew a leader. Raised by `becomeCandidate`. */
  campaigns = 0;
  readonly votes = new Map<MemberId, boolean>();
  /** This replica's vote for itself, which counts once the write that records it is durable. */
  selfVote: { readonly term: Term; persistId: PersistId | undefined } | undefined = undefined;

  // The state of a leader.
  readonly progress = new Map<MemberId, Progress>();
  readonly down = new Set<MemberId>();
  readonly lease: Lease;
  transferee: MemberId | undefined = undefined;
  /** No membership change may be proposed until the entry at this index is committed. */
  pendingChangeIndex: LogIndex = 0;
  uncommittedBytes = 0;
  round = 0;
  /** Whether the next flush sends the commit index even to members that get no entries. */
  tellsCommit = true;

  // The state of a follower.
  /** The index up to which this log is known to match the log of the current term's leader. */
  matchedTo: LogIndex = 0;
  refetch: Refetch | undefined = undefined;

  readonly reads: ReadQueue;
  readonly forwards = new ForwardQueue();
  /** Distinguishes this run of the member from earlier ones. */
  readonly run: number;
  readonly ownDigests = new Map<LogIndex, Uint8Array>();
  readonly loggedDigests = new Map<LogIndex, Uint8Array>();

  // Effects that accumulate until `take` collects them.
  send: Message[] = [];
  sendAfter: Message[] = [];
  proposalOutcomes: ProposalOutcome[] = [];
  readOutcomes: ReadOutcome[] = [];
  snapshotRequests: SnapshotRequest[] = [];
  discards: SnapshotHandle[] = [];
  traces: Trace[] = [];
  newBase: LogBase | undefined = undefined;
  /** Set when a commit has changed the membership, so the commit index must be persisted. */
  commitMatters = false;
  diverged: LogIndex | undefined = undefined;

  constructor(options: {
    readonly self: MemberId;
    readonly settings: RaftSettings;
    readonly rng: Rng;
    readonly log: RaftLog;
    readonly hard: HardState;
    readonly base: LogBase;
  }) {
    this.self = options.self;
    this.keepsLeases = options.settings.leaseReads;
    this.settings = options.settings;
    this.rng = options.rng;
    this.log = options.log;
    this.term = options.hard.term;
    this.vote = options.hard.vote;
    this.logEpoch = options.hard.logEpoch;
    this.suspect = options.hard.suspect;
    this.config = options.base.config;
    this.level = options.base.level;
    this.history = [{ ...options.base }];
    this.lease = new Lease(options.settings);
    this.run = Math.floor(options.rng.next() * 2 ** 48);
    this.reads = new ReadQueue(this.run);
    this.randomizeTimeout();
  }

  /** Returns the current hard state, which may not be persisted yet. */
  hardState(): HardState {
    return {
      term: this.term,
      vote: this.vote,
      commit: this.log.committed,
      logEpoch: this.logEpoch,
      suspect: this.suspect,
    };
  }

  standing(): Standing {
    return { logEpoch: this.logEpoch, suspect: this.suspect, supports: this.settings.supports };
  }

  knownCommit(): KnownCommit {
    const commitIndex = this.log.committed;
    return { commitIndex, commitTerm: this.log.term(commitIndex) ?? 0 };
  }

  /** Queues a message that may be sent without waiting for the disk. */
  post(to: MemberId, body: MessageBody, term: Term = this.term): void {
    this.send.push({ from: this.self, to, term, ...body });
  }

  /** Queues a message that may be sent only when all earlier writes are durable. */
  postAfterPersist(to: MemberId, body: MessageBody, term: Term = this.term): void {
    this.sendAfter.push({ from: this.self, to, term, ...body });
  }

  trace(trace: Trace): void {
    this.traces.push(trace);
  }

  refuse(id: RequestId, reason: (ProposalOutcome & { kind: "refused" })["reason"]): void {
    this.proposalOutcomes.push({ kind: "refused", id, reason, leader: this.lead });
  }

  /** Picks a timeout of 1 to 2 times `electionTicks`, plus the delay of a less preferred leader. */
  randomizeTimeout(): void {
    const spread = Math.floor(this.rng.next() * this.settings.electionTicks);
    this.electionTimeout = this.settings.electionTicks + spread + this.electionDelay;
  }

  /** Becomes a follower in `term`, of `lead` if the leader is known. */
  becomeFollower(term: Term, lead: MemberId | undefined): void {
    this.reset(term);
    this.role = "follower";
    this.lead = lead;
  }

  /** Becomes a pre-candidate, which changes neither term nor vote. */
  becomePreCandidate(): void {
    this.lead = undefined;
    this.abortRequests();
    this.votes.clear();
    this.selfVote = undefined;
    this.role = "pre-candidate";
  }

  /** Votes for itself in the next term. */
  becomeCandidate(): void {
    this.reset(this.term + 1);
    this.role = "candidate";
    this.campaigns += 1;
    this.vote = this.self;
    this.selfVote = { term: this.term, persistId: undefined };
  }

  /** Becomes the leader of the current term. election.ts appends the term's empty first entry. */
  becomeLeader(): void {
    this.reset(this.term);
    this.role = "leader";
    this.lead = this.self;
    this.campaigns = 0;
    for (const member of membersOf(this.config)) this.addProgress(member, this.log.last + 1);
    const own = this.progress.get(this.self);
    if (own !== undefined) {
      own.becomeReplicate();
      own.match = this.log.stable;
    }
    this.pendingChangeIndex = this.log.last;
  }

  private reset(term: Term): void {
    if (term !== this.term) {
      this.term = term;
      this.vote = undefined;
    }
    this.lead = undefined;
    this.abortRequests();
    this.quiesced = false;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.idleTicks = 0;
    this.randomizeTimeout();
    this.votes.clear();
    this.selfVote = undefined;
    this.progress.clear();
    this.lease.restart();
    this.transferee = undefined;
    this.pendingChangeIndex = 0;
    this.uncommittedBytes = 0;
    this.matchedTo = 0;
    this.refetch = undefined;
  }

  /** Aborts the pending reads and forwarded proposals, because the leader has changed. */
  abortRequests(): void {
    if (this.reads.count > 0 || this.reads.hasAsked) this.abortReads(this.reads.abort());
    if (this.forwards.count === 0) return;
    const { unknown, unsent } = this.forwards.abort();
    for (const id of unknown) this.proposalOutcomes.push({ kind: "unknown", id });
    for (const id of unsent) this.refuse(id, "not-leader");
  }

  abortReads(ids: readonly RequestId[]): void {
    for (const id of ids) {
      this.readOutcomes.push({ kind: "refused", id, reason: "not-leader", leader: this.lead });
    }
  }

  private addProgress(member: MemberId, next: LogIndex): Progress {
    const progress = new Progress({
      member,
      isLearner: this.config.learners.includes(member),
      next,
      inflightMessagesMax: this.settings.inflightMessagesMax,
      inflightBytesMax: this.settings.inflightBytesMax,
    });
    this.progress.set(member, progress);
    return progress;
  }

  /** Makes `config` the current configuration from `index` on. */
  switchConfig(index: LogIndex, config: Configuration): void {
    this.config = config;
    this.commitMatters = true;
    this.history.push({ index, config, level: this.level });
    this.trace({ kind: "config", index, config });
    if (this.role !== "leader") return;
    const members = membersOf(config);
    for (const member of [...this.progress.keys()]) {
      if (!members.includes(member)) this.progress.delete(member);
    }
    for (const member of members) {
      // A new member counts as active, or the leader might step down before it could answer.
      const progress = this.progress.get(member) ?? this.addProgress(member, this.log.last);
      if (progress.match === 0 && progress.supports === 0) progress.isActive = true;
      progress.isLearner = config.learners.includes(member);
    }
    this.lease.void();
  }

  /** Tracks configuration and level entries, which take effect when they are committed. */
  noteAppended(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    if (this.pendingSpecial.length > 0) {
      this.pendingSpecial = this.pendingSpecial.filter((entry) => entry.index < first.index);
    }
    for (const entry of entries) {
      if (entry.kind === "config" || entry.kind === "level") this.pendingSpecial.push(entry);
    }
  }

  /** The configuration and level at `index`, which must be at or above the log's base. */
  pointAt(index: LogIndex): ConfigPoint {
    let found = this.history[0];
    for (const point of this.history) if (point.index <= index) found = point;
    return found ?? { index: 0, config: this.config, level: this.level };
  }

  get committedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }
}
