// The inputs and effects of a group. Inputs are stepped one by one, and the effects of a whole turn
// are taken together (`RaftGroup.take`), so that a turn costs one write and one message per peer
// for any number of inputs. The types below describe the driver's duties.
import type { Message, RefusalReason } from "./messages.ts";
import type {
  Entry,
  EntryKind,
  HardState,
  LogBase,
  LogIndex,
  MemberId,
  Snapshot,
  SnapshotHandle,
  Term,
} from "./types.ts";

/** The number of a write to disk. Each group counts its writes from 1. */
export type PersistId = number;
/**
 * The number that the driver gives to a proposal or a read. It increases within one run of a
 * replica.
 */
export type RequestId = number;

/** The addition or removal of one member. Adding a voter as a learner demotes it. */
export type MemberChange =
  | { readonly kind: "add-voter"; readonly member: MemberId }
  | { readonly kind: "add-learner"; readonly member: MemberId }
  | { readonly kind: "remove"; readonly member: MemberId };

/**
 * A membership change. `auto` uses a joint configuration if more than one voter changes, and leaves
 * it automatically. `joint` always does so. `joint-explicit` stays in the joint configuration until
 * a change with empty `changes` is proposed.
 */
export interface ConfigChange {
  readonly transition: "auto" | "joint" | "joint-explicit";
  readonly changes: readonly MemberChange[];
}

/** An event or request that the driver passes to a group. */
export type Input =
  /**
   * One tick of the clock has passed. `nowMs` is monotonic. `isBeat` says whether leaders send
   * heartbeats on this tick, so that all groups of a node send them together. Without it, each
   * group counts its own ticks.
   */
  | { readonly kind: "tick"; readonly nowMs: number; readonly isBeat?: boolean }
  /** The event loop has stalled, which invalidates leases. */
  | { readonly kind: "lag" }
  | { readonly kind: "receive"; readonly message: Message }
  /** This write and all earlier ones are durable and visible in the LogView. */
  | { readonly kind: "persisted"; readonly id: PersistId }
  /** Entries up to `index` have been applied. */
  | { readonly kind: "applied"; readonly index: LogIndex }
  | {
      readonly kind: "propose";
      readonly id: RequestId;
      readonly data: Uint8Array;
      /**
       * The kind of the entry; `command` by default. The other kinds are internal to the Raft core.
       */
      readonly entryKind?: EntryKind;
    }
  | { readonly kind: "change"; readonly id: RequestId; readonly change: ConfigChange }
  /** A linearizable read: `quorum` asks a majority, `lease` trusts the leader's clock. */
  | { readonly kind: "read"; readonly id: RequestId; readonly mode: "quorum" | "lease" }
  /** Hands leadership to `target`. A follower forwards the request to the leader. */
  | { readonly kind: "transfer"; readonly target: MemberId }
  /**
   * Asks the leader to log this feature level as soon as every member supports it. Other replicas
   * take no action. With `isAssured`, a member that the leader has not heard from counts as
   * supporting it.
   */
  | { readonly kind: "raise"; readonly level: number; readonly isAssured?: boolean }
  /** Starts an election now, regardless of the election timer. */
  | { readonly kind: "campaign" }
  /** Reports whether a requested snapshot was delivered. Exactly once per request. */
  | {
      readonly kind: "snapshot-sent";
      readonly to: MemberId;
      readonly index: LogIndex;
      readonly delivered: boolean;
    }
  /** Messages to this member were probably lost. */
  | { readonly kind: "unreachable"; readonly member: MemberId }
  /** Node-level liveness: this member has become unreachable, or reachable again. */
  | { readonly kind: "peer-down"; readonly member: MemberId }
  | { readonly kind: "peer-up"; readonly member: MemberId }
  /** Entries up to `index`, which is applied and durable, are no longer needed. */
  | { readonly kind: "compact"; readonly index: LogIndex }
  /** Election timeouts of this replica are longer by this many ticks; 0 for a preferred leader. */
  | { readonly kind: "election-delay"; readonly ticks: number }
  /**
   * Other replicas may be opened with `leaseReads` from now on, so this replica must honour their
   * leases.
   */
  | { readonly kind: "keep-leases" }
  /** The digest of the state after applying `index`, a multiple of DIGEST_INTERVAL_ENTRIES. */
  | { readonly kind: "digest"; readonly index: LogIndex; readonly digest: Uint8Array };

/**
 * One write to stable storage. Writes are performed in order of `id`, and several may be in flight.
 * Each must be atomic across a crash: entries without their commit index would break the rule that
 * a member knows its second-to-last membership change to be committed. The parts apply in this
 * order: `snapshot` replaces log and state (after earlier applies have ended or been dropped);
 * `entries` replace the log from their first index on; `hard` replaces the hard state; `base` is
 * the new start of the log, and entries up to it may be removed. Step `persisted` once the write is
 * durable. If it fails, the replica must stop instead.
 */
export interface Persist {
  readonly id: PersistId;
  readonly hard: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly base: LogBase | undefined;
  /** False if this write needs no fsync of its own. `persisted` must still come in order. */
  readonly sync: boolean;
  /** Messages to send once this write and all before it are durable, never earlier. */
  readonly then: readonly Message[];
}

/** The outcome of a proposal or a membership change. */
export type ProposalOutcome =
  /** Appended to the log. It takes effect only if the entry applied at `index` has this `term`. */
  | {
      readonly kind: "appended";
      readonly id: RequestId;
      readonly index: LogIndex;
      readonly term: Term;
    }
  | {
      readonly kind: "refused";
      readonly id: RequestId;
      readonly reason: RefusalReason;
      readonly leader: MemberId | undefined;
    }
  /** Forwarded to the leader without a reply, so it may or may not become an entry. */
  | { readonly kind: "unknown"; readonly id: RequestId };

/** The outcome of a read. */
export type ReadOutcome =
  /**
   * The applied state now reflects everything acknowledged before the read was asked for. With
   * `leaseUntilMs`, only if the monotonic clock is still below it after the state was read.
   */
  | {
      readonly kind: "ready";
      readonly id: RequestId;
      readonly index: LogIndex;
      readonly leaseUntilMs: number | undefined;
    }
  | {
      readonly kind: "refused";
      readonly id: RequestId;
      readonly reason: "not-leader" | "overloaded";
      readonly leader: MemberId | undefined;
    };

/**
 * `to` needs a snapshot of at least `minIndex`. The driver takes one at an index it has applied
 * (`RaftGroup.baseAt`), streams the bytes, then delivers the message `snapshot` with this `term` to
 * the peer, and answers `snapshot-sent`.
 */
export interface SnapshotRequest {
  readonly to: MemberId;
  readonly term: Term;
  readonly minIndex: LogIndex;
}

/** The role of a replica in its group. */
export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * Why a replica has halted. `level`: the group uses features that this release does not know.
 * `damaged`: a log entry cannot be read; truncate the log there and reopen it as damaged.
 */
export type HaltReason = "level" | "damaged";

/** Reported whenever one of its fields changes. */
export interface RoleChange {
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | undefined;
}

/** An event for logs and metrics. The protocol does not depend on it. */
export type Trace =
  | { readonly kind: "config"; readonly index: LogIndex; readonly config: LogBase["config"] }
  | { readonly kind: "level"; readonly index: LogIndex; readonly level: number }
  | {
      readonly kind: "ignored";
      readonly message: Message["kind"];
      readonly from: MemberId;
      readonly reason: string;
    }
  | { readonly kind: "stepped-down"; readonly reason: "no-quorum" | "removed" }
  | { readonly kind: "suspect"; readonly suspect: boolean; readonly epoch: number }
  | { readonly kind: "quiesced" }
  | { readonly kind: "woke" };

/**
 * The effects of the inputs since the last `take`. The receiver owns the lists.
 * - `send` may be sent at once, in any order; `persist.then` must wait for the write.
 * - `apply` in order, at any pace; each entry is committed and durable. Answer with `applied`.
 * - `discard`: snapshots that were delivered and are not needed.
 * - `diverged`: the state here differs from the leader's at this index; quarantine and rebuild.
 * - `halted`: this replica has stopped and will have no further effects.
 */
export interface Effects {
  readonly persist: Persist | undefined;
  readonly send: readonly Message[];
  readonly apply: readonly Entry[];
  readonly proposals: readonly ProposalOutcome[];
  readonly reads: readonly ReadOutcome[];
  readonly snapshots: readonly SnapshotRequest[];
  readonly discard: readonly SnapshotHandle[];
  readonly role: RoleChange | undefined;
  readonly diverged: LogIndex | undefined;
  readonly halted: HaltReason | undefined;
  readonly traces: readonly Trace[];
}
