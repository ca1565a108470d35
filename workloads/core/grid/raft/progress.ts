// The leader's view of one follower's log, and the flow control of appends to that follower.
//
//   probe      where the logs agree is not known: one append per heartbeat or answer
//   replicate  they agree: appends follow each other without waiting, within the limits
//   snapshot   the entries needed are gone: nothing until the snapshot's fate is known
//
// Invariant: match < next. Source: the design of etcd-io/raft, "Progress".
import type { LogIndex, MemberId } from "./types.ts";

/** The replication state of a follower; the file's header describes each one. */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** The unacknowledged appends, oldest first. Their number and total size are bounded. */
class Inflights {
  private readonly messagesMax: number;
  private readonly bytesMax: number;
  private readonly lasts: LogIndex[] = [];
  private readonly sizes: number[] = [];
  private bytes = 0;

  constructor(messagesMax: number, bytesMax: number) {
    this.messagesMax = messagesMax;
    this.bytesMax = bytesMax;
  }

  get count(): number {
    return this.lasts.length;
  }

  get full(): boolean {
    return this.lasts.length >= this.messagesMax || this.bytes >= this.bytesMax;
  }

  add(last: LogIndex, bytes: number): void {
    this.lasts.push(last);
    this.sizes.push(bytes);
    this.bytes += bytes;
  }

  /** Frees the appends that the follower has acknowledged, up to `index`. */
  free(index: LogIndex): void {
    let count = 0;
    while (count < this.lasts.length && (this.lasts[count] ?? 0) <= index) {
      this.bytes -= this.sizes[count] ?? 0;
      count += 1;
    }
    if (count === 0) return;
    this.lasts.splice(0, count);
    this.sizes.splice(0, count);
  }

  clear(): void {
    this.lasts.length = 0;
    this.sizes.length = 0;
    this.bytes = 0;
  }
}

/** The replication progress of one follower. Only the leader mutates it. */
export class Progress {
  readonly member: MemberId;
  isLearner: boolean;
  state: ProgressState = "probe";
  /** The highest index that is durable on the follower and matches the leader's log. */
  match: LogIndex = 0;
  /** The next entry to send. */
  next: LogIndex;
  /** The highest commit index that was sent to the follower. */
  sentCommit: LogIndex = 0;
  /** Index of the delivered snapshot whose acknowledgement is awaited; 0 if none. */
  pendingSnapshot: LogIndex = 0;
  /** Set by every reply of the follower, and reset by the leader's quorum check. */
  isActive = false;
  /** While set, no append is sent. The follower's next reply resets it. */
  isPaused = false;
  /** An append must be sent even if it is empty. */
  mustSend = false;
  /** The highest heartbeat round that the follower has answered. */
  round = 0;
  /** The follower's feature level, from its replies; 0 until the first reply. */
  supports = 0;
  logEpoch = 0;
  isSuspect = false;
  /**
   * The leader's last index when it first learned of `logEpoch`. The follower must fetch the log
   * again up to this index.
   */
  refetchTarget: LogIndex = 0;
  /**
   * Ids of the proposals that the follower forwarded in its current run, from `settledBelow` on.
   */
  private readonly seen = new Set<number>();
  private run = 0;
  settledBelow = 0;
  readonly inflights: Inflights;

  constructor(options: {
    readonly member: MemberId;
    readonly isLearner: boolean;
    readonly next: LogIndex;
    readonly inflightMessagesMax: number;
    readonly inflightBytesMax: number;
  }) {
    this.member = options.member;
    this.isLearner = options.isLearner;
    this.next = options.next;
    this.inflights = new Inflights(options.inflightMessagesMax, options.inflightBytesMax);
  }

  becomeProbe(): void {
    const pending = this.state === "snapshot" ? this.pendingSnapshot : 0;
    this.enter("probe");
    this.next = Math.max(this.match, pending) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.enter("replicate");
    this.next = this.match + 1;
  }

  becomeSnapshot(): void {
    this.enter("snapshot");
  }

  private enter(state: ProgressState): void {
    this.state = state;
    this.isPaused = state === "snapshot";
    this.pendingSnapshot = 0;
    this.inflights.clear();
  }

  /** Records a sent append that ends at `last`, which is `next - 1` for an empty one. */
  sent(last: LogIndex, bytes: number): void {
    if (this.state === "probe") {
      this.isPaused = true;
      return;
    }
    if (last >= this.next) {
      this.next = last + 1;
      this.inflights.add(last, bytes);
    }
    this.isPaused = this.inflights.full;
  }

  /** Records an acknowledgement. Returns false if it does not advance `match`. */
  acknowledge(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    if (this.state !== "snapshot") this.isPaused = false;
    return true;
  }

  /** Handles the rejection of an append at `prevIndex`. Returns false if the rejection is stale. */
  reject(prevIndex: LogIndex, matchHint: LogIndex): boolean {
    if (this.state === "replicate") {
      if (prevIndex <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    if (this.state === "snapshot" || this.next - 1 !== prevIndex) return false;
    this.next = Math.max(Math.min(prevIndex, matchHint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.isPaused = false;
    return true;
  }

  /** Whether sending this commit index could advance the follower's own. */
  wantsCommit(commit: LogIndex): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /**
   * The ids of the proposals already received in this run of the follower. The caller adds to it.
   */
  seenIn(run: number, settledBelow: number): Set<number> {
    if (run !== this.run) {
      this.run = run;
      this.seen.clear();
      this.settledBelow = 0;
    }
    if (settledBelow > this.settledBelow) {
      this.settledBelow = settledBelow;
      for (const id of this.seen) if (id < settledBelow) this.seen.delete(id);
    }
    return this.seen;
  }

  /** Discards the follower's earlier acknowledgements, because it has lost part of its log. */
  restartFrom(logEpoch: number, lastIndex: LogIndex): void {
    this.logEpoch = logEpoch;
    this.refetchTarget = lastIndex;
    this.match = 0;
    this.sentCommit = 0;
    this.enter("probe");
    this.next = lastIndex + 1;
  }
}
