// The messages between the members of a group. A message is a plain value; which group it belongs
// to and how it becomes bytes is added outside (node.ts, codec.ts). Delivery may lose, repeat and
// reorder messages; the sender is authenticated by the transport, which must refuse a message whose
// `from` is not the peer's.
import type {
  Entry,
  LogBase,
  LogIndex,
  MemberId,
  SnapshotHandle,
  Term,
  EntryKind,
} from "./types.ts";

/** The fields of every message. `term` is the sender's, or the one it campaigns for. */
export interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: Term;
}

/**
 * Tells a member that lost entries how far it must refetch the log before it may vote again.
 * `target` is the leader's last index when it first heard of `epoch`.
 */
export interface Refetch {
  readonly epoch: number;
  readonly target: LogIndex;
}

/** The state that a member reports about itself in every reply to the leader. */
export interface Standing {
  /** See {@link HardState.logEpoch}. */
  readonly logEpoch: number;
  /** See {@link HardState.suspect}. */
  readonly suspect: boolean;
  /** The highest feature level that the member's release supports. */
  readonly supports: number;
}

/**
 * The last entry that the sender knows to be committed. Commitment is permanent, so a member that
 * holds this same entry may treat all entries up to it as committed. Without this, a candidate that
 * has not learned that a membership change was committed could wait forever for the vote of a
 * removed member.
 */
export interface KnownCommit {
  readonly commitIndex: LogIndex;
  readonly commitTerm: Term;
}

/** A proposal that is forwarded to the leader. `id` is unique per origin, and increases. */
export interface ForwardedProposal {
  readonly id: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/**
 * The reason why a proposal did not become an entry. It had no effect, and may be proposed again.
 */
export type RefusalReason =
  /** This replica is not the leader. The outcome names the leader if one is known. */
  | "not-leader"
  /**
   * Too many bytes of entries are uncommitted, or too many proposals are waiting for the leader.
   */
  | "overloaded"
  /** The entry exceeds the size limit, so a retry cannot succeed. */
  | "too-large"
  /** Leadership is being handed to another member. */
  | "transferring"
  /** Not all members support entries of this kind yet. */
  | "level"
  /**
   * A change of members is under way, the leader has not committed anything in its term, or the
   * voters would change while one of the next ones is suspect.
   */
  | "change-pending"
  /** The membership change is invalid in the current configuration. */
  | "change-invalid";

/** The leader's answer to a forwarded proposal. */
export interface ForwardOutcome {
  readonly id: number;
  /** The index of the new entry, unless the proposal was refused. */
  readonly index: LogIndex;
  readonly refused: RefusalReason | undefined;
}

/** The content of a message, without its envelope. */
export type MessageBody =
  /** From the leader: entries, possibly none, that follow (prevIndex, prevTerm). */
  | {
      readonly kind: "append";
      readonly prevIndex: LogIndex;
      readonly prevTerm: Term;
      readonly entries: readonly Entry[];
      readonly commit: LogIndex;
      readonly refetch: Refetch | undefined;
    }
  /** The sender's log is durable and matches the leader's up to `index`. */
  | ({ readonly kind: "append-ack"; readonly index: LogIndex } & Standing)
  /**
   * The sender lacks (prevIndex, prevTerm); its log may match at (hintIndex, hintTerm) or below.
   */
  | ({
      readonly kind: "append-reject";
      readonly prevIndex: LogIndex;
      readonly hintIndex: LogIndex;
      readonly hintTerm: Term;
    } & Standing)
  /** The leader's heartbeat. `commit` never exceeds the index that the receiver acknowledged. */
  | {
      readonly kind: "heartbeat";
      readonly commit: LogIndex;
      readonly round: number;
      readonly refetch: Refetch | undefined;
    }
  | ({ readonly kind: "heartbeat-ack"; readonly round: number } & Standing)
  /** Asks whether the receiver would grant its vote at `term`, without changing its state. */
  | { readonly kind: "pre-vote"; readonly lastIndex: LogIndex; readonly lastTerm: Term }
  | ({ readonly kind: "pre-vote-reply"; readonly granted: boolean } & KnownCommit)
  /** A vote request. `transfer` is true if the leader itself asked the sender to campaign. */
  | {
      readonly kind: "vote";
      readonly lastIndex: LogIndex;
      readonly lastTerm: Term;
      readonly transfer: boolean;
    }
  | ({ readonly kind: "vote-reply"; readonly granted: boolean } & KnownCommit)
  /**
   * Reports that the snapshot data identified by `handle` has arrived completely. The leader's
   * driver sends this message through the bulk stream.
   */
  | { readonly kind: "snapshot"; readonly base: LogBase; readonly handle: SnapshotHandle }
  /** From the leader: the receiver's log is complete, and it should campaign at once. */
  | { readonly kind: "timeout-now" }
  /** Asks the leader to hand leadership to `target`. */
  | { readonly kind: "transfer"; readonly target: MemberId }
  /** Tells a leader of an older term the current term. It has no body. */
  | { readonly kind: "newer-term" }
  /**
   * Forwards proposals to the leader. Those with ids below `settledBelow` already have an outcome.
   * Ids are counted within one `run` of the sender.
   */
  | {
      readonly kind: "propose";
      readonly run: number;
      readonly proposals: readonly ForwardedProposal[];
      readonly settledBelow: number;
    }
  | { readonly kind: "propose-reply"; readonly outcomes: readonly ForwardOutcome[] }
  /** Asks the leader for its commit index. `batch` identifies the request to the sender. */
  | { readonly kind: "read"; readonly batch: number }
  | { readonly kind: "read-reply"; readonly batch: number; readonly index: LogIndex }
  /** From the leader: all members hold the whole log, up to `commit`, so the group sleeps. */
  | { readonly kind: "quiesce"; readonly commit: LogIndex };

/** A Raft message with its envelope. */
export type Message = Envelope & MessageBody;
/** The message of one kind. */
export type MessageOf<Kind extends Message["kind"]> = Extract<Message, { readonly kind: Kind }>;
