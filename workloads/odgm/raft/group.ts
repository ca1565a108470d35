// The interface between a Raft group and its user. The user supplies a deterministic state machine
// over keys of the store, and the group feeds it the committed commands. The users are the
// partitions and the meta group of a collection.
import type { Rope } from "#api/base/index.ts";
import type {
  Configuration,
  GroupId,
  LogIndex,
  MemberId,
  RaftSettings,
  RefusalReason,
  Role,
  Term,
} from "#workloads/core/grid/raft/index.ts";
import { DIGEST_INTERVAL_ENTRIES } from "#workloads/core/grid/raft/index.ts";
import type {
  RangeShortcuts,
  ScanOrder,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";

import type { WriteHold } from "../storage/write-hold.ts";

/**
 * The group id of a collection's meta group; the ids of partitions are lower. Every group uses two
 * key prefixes in the store: its id, and its id plus 2^31.
 */
export const META_GROUP = 0x7fff_fffe as GroupId;

/**
 * Read access to a group's applied state, including changes that are not durable yet. Keys have the
 * format of workloads/core/grid/store, with `number` as the shard. `number` changes when a snapshot
 * replaces the state, so callers must not cache keys.
 */
export interface GroupReader {
  readonly number: number;
  /** See `StateDigest`. A replica's state has it, but a view of that state need not. */
  readonly digest?: bigint | undefined;
  /** Returns the value of a key. Throws STORE_DAMAGED if the value is corrupt. */
  get(key: Uint8Array): StoreValue | undefined;
  /** Iterates in byte order of keys. The result must be consumed in the same event-loop turn. */
  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem>;
}

/** Read and write access to the state, given to the state machine while it applies a command. */
export interface GroupWriter extends GroupReader, RangeShortcuts {
  /** Sets a key, or deletes it if `value` is undefined. The bytes must not change afterwards. */
  set(key: Uint8Array, value: Uint8Array | undefined): void;
  /** A replica's state has this, but a view of that state need not. */
  readonly recent?: RecentChanges | undefined;
}

/**
 * The changes that a replica still has in memory. `get` sees only those, and so never reads the
 * disk. Replicas differ in what they have there, so no state may depend on it.
 */
export interface RecentChanges extends Pick<GroupReader, "number" | "get"> {
  /** Whether they include all changes of this entry and the later ones. */
  reachBackTo(index: LogIndex): boolean;
  /** Like {@link GroupWriter.set}, for a key that certainly has no value. */
  insert(key: Uint8Array, value: Uint8Array): void;
}

/** One committed command. All its fields are the same on every replica. */
export interface GroupCommand {
  readonly index: LogIndex;
  readonly term: Term;
  /** The command's position within its log entry, counted from 0. */
  readonly position: number;
  /** The proposer's wall-clock time. It can go backwards after a leader change. */
  readonly timeMs: number;
  readonly data: Uint8Array;
}

/**
 * A deterministic state machine. It may keep data in memory only if `load` can rebuild that data
 * from the stored state and the bytes that `seal` returned.
 */
export interface GroupMachine {
  /**
   * Applies a command to the state and returns its result. The result goes to the proposer if the
   * command was proposed on this member, and is not stored. The method must not throw, and may
   * depend only on its arguments and on earlier commands.
   */
  apply(command: GroupCommand, state: GroupWriter): Uint8Array;
  /**
   * Predicts the large ranges that `apply` will clear, so that the replica can read them first
   * without blocking the event loop. Changes nothing. A wrong prediction only costs time.
   */
  removedBy?(
    command: Pick<GroupCommand, "data" | "position" | "timeMs">,
    state: GroupReader,
  ): readonly StoreRange[];
  /** Returns a few bytes, such as counters, to store with the state. Called before each commit. */
  seal(): Uint8Array;
  /**
   * Rebuilds the machine's memory after the state was opened or replaced by a snapshot. `sealed` is
   * the result of {@link seal} stored with that state, and is empty for an empty state.
   */
  load(state: GroupReader, sealed: Uint8Array): void;
}

/** The outcome of a proposed command. */
export type CommandOutcome =
  /** The command was just applied on this replica, and no later command has been applied yet. */
  | { readonly kind: "applied"; readonly index: LogIndex; readonly result: Uint8Array }
  /** The command was not applied and never will be. `leader` is the member to retry at. */
  | {
      readonly kind: "refused";
      readonly reason: RefusalReason | "no-leader" | "closed" | "failed";
      readonly leader: MemberId | undefined;
    }
  /** Leadership was lost. The command may have been committed, or may still be, or neither. */
  | { readonly kind: "unknown" };

/** The outcome of a request for a linearizable read. */
export type ReadReady =
  /** The state contains every write acknowledged before the request, and must be read now. */
  | {
      readonly kind: "ready";
      /**
       * Present for a lease read. Call it after reading the state: false means that the lease has
       * expired and the data may be stale.
       */
      readonly stillHolds: (() => boolean) | undefined;
    }
  | {
      readonly kind: "refused";
      readonly reason: "no-leader" | "not-leader" | "overloaded" | "closed" | "failed";
      readonly leader: MemberId | undefined;
    };

/** The desired membership of a group. */
export interface WantedGroup {
  /**
   * Numbers the desired memberships in ascending order. Once the group has this membership, its
   * leader reports the number as {@link GroupView.reachedGeneration}.
   */
  readonly generation: bigint;
  /** The desired voters. The first one is the preferred leader. */
  readonly members: readonly MemberId[];
  /**
   * After the preferred leader was unreachable, it must answer for this long before leadership
   * returns to it. Absent: it only has to catch up.
   */
  readonly probationMs?: number;
  /** Desired voters that lead only while no other one can, like members with a full disk. */
  readonly lastResort?: readonly MemberId[];
}

/** The leader's view of another member's replication progress. */
export interface GroupMemberView {
  readonly member: MemberId;
  readonly isLearner: boolean;
  /** The number of committed entries that the member has not acknowledged. */
  readonly lagEntries: number;
  /** True unless the failure detector considers the member down. */
  readonly isActive: boolean;
  /** True if the member is active and has all entries committed until about a second ago. */
  readonly isCaughtUp: boolean;
  /** True while the leader waits for a snapshot to reach the member. */
  readonly isInSnapshot: boolean;
}

/**
 * The lifecycle state of a replica.
 *
 * - `ready`: the replica knows the group's configuration and works normally.
 * - `joining`: the replica is new and waits for its first snapshot from the leader.
 * - `rebuilding`: the replica's log or state was damaged or had diverged, and it is recovering from
 *   the leader.
 * - `failed`: the replica has stopped because it cannot recover, and refuses all requests.
 */
export type GroupStanding = "ready" | "joining" | "rebuilding" | "failed";

/** The status of one replica at one moment. */
export interface GroupView {
  readonly self: MemberId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | undefined;
  /** The committed configuration: the group's voters and learners. */
  readonly config: Configuration;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** The last log index whose effects are in the state on disk. */
  readonly durableIndex: LogIndex;
  readonly firstIndex: LogIndex;
  readonly level: number;
  readonly standing: GroupStanding;
  /** The reason for `standing`; empty when the replica is ready. */
  readonly message: string;
  /** Total size of the state's keys and values. */
  readonly stateBytes: number;
  /** On the leader, the progress of all other members. Empty on any other replica. */
  readonly members: readonly GroupMemberView[];
  /**
   * On the leader, the desired generation once its members are exactly the voters and a majority
   * knows that configuration. In all other cases 0.
   */
  readonly reachedGeneration: bigint;
}

/** The tuning of a group. All members should use the same values. */
export interface GroupSettings {
  /** Overrides of the Raft core's default settings. */
  readonly raft: Partial<RaftSettings>;
  /** The log is compacted when it has more entries than this. A tail is kept for slow followers. */
  readonly logEntriesMax: number;
  /** The log is compacted when it is larger than this. A tail is kept for slow followers. */
  readonly logBytesMax: number;
  /** The log is compacted early when the entries that every member has exceed this size. */
  readonly heldBytesMax: number;
  /** The interval, in entries, at which replicas compare a state digest with the leader's. */
  readonly digestEntries: number;
}

/**
 * The highest feature level that a leader enables by itself. The oldest supported release can read
 * this level, so data pods can be rolled back until a command needs a higher one.
 */
const AUTOMATIC_LEVEL_MAX = 5;

/** The default {@link GroupSettings}. With them, a group quiesces after 5 s of inactivity. */
export const DEFAULT_GROUP_SETTINGS: GroupSettings = {
  raft: {
    levelUnasked: AUTOMATIC_LEVEL_MAX,
    quiesceTicks: 100,
    forwardProposals: false,
    applyBytesMax: 256 << 10,
    lazyCommit: true,
    eagerElections: true,
  },
  logEntriesMax: 10_000,
  logBytesMax: 32 << 20,
  heldBytesMax: 1 << 20,
  digestEntries: DIGEST_INTERVAL_ENTRIES,
};

/** The arguments for opening a group's replica. */
export interface GroupOptions {
  readonly group: GroupId;
  /** The group's name in log messages. */
  readonly name: string;
  readonly machine: GroupMachine;
  readonly wanted: WantedGroup;
  /**
   * The group's initial voters, used only if the store has never held the group. A founder starts
   * with this configuration and an empty state; any other member waits for a snapshot.
   */
  readonly founders: readonly MemberId[];
  readonly settings?: Partial<GroupSettings>;
  /** Called when the replica's role, leader, term, configuration or standing has changed. */
  readonly onChange?: () => void;
  /** Called when the state has advanced to `index`, by applied entries or by a snapshot. */
  readonly onApplied?: (index: LogIndex) => void;
}

/** The handle through which a user works with this member's replica of a group. */
export interface Group {
  readonly id: GroupId;
  /** The applied state. It is up to date in the callback of a ready read or an applied command. */
  readonly state: GroupReader;
  /** The current leader as this replica knows it. */
  readonly leader: MemberId | undefined;
  /** The index of the last log entry applied to the state. */
  readonly appliedIndex: LogIndex;
  /** The feature level that all members are known to support. It only rises; 0 means unknown. */
  readonly level: number;
  /**
   * Returns true if commands of this feature level may be proposed. Otherwise it asks the core to
   * raise the level, which a leader does as soon as every member supports it. `isAssured` says
   * that all have confirmed this elsewhere, so the leader does not wait for a silent one.
   */
  reaches(level: number, isAssured?: boolean): boolean;
  /** The replica's lifecycle state. Unless it is `ready`, `standingMessage` gives the reason. */
  readonly standing: GroupStanding;
  readonly standingMessage: string;
  /**
   * False once the group is known to do without this replica: it has removed the unwanted member,
   * or has a leader while the replica has failed. The user then calls `remove`, and opens a new
   * replica if the member is wanted.
   */
  readonly takesPart: boolean;
  /** True if this replica is the leader and has committed an entry in its term. */
  readonly isLeading: boolean;
  /**
   * False on a leader that must refuse writes that grow the data: no reachable majority of voters
   * has free disk space, or a reachable voter's disk is overfull.
   */
  readonly hasRoom: boolean;
  readonly hold: WriteHold;
  /**
   * Proposes a command of at most 1 MiB, whose bytes must not change afterwards. `done` is called
   * once, possibly synchronously. Commands proposed in one turn are batched into log entries, and
   * are applied in the order of their proposal.
   */
  propose(data: Uint8Array | Rope, done: (outcome: CommandOutcome) => void): void;
  /**
   * Requests a linearizable read. The mode `lease` falls back to `quorum` unless
   * {@link RaftSettings.leaseReads} is enabled.
   */
  read(mode: "quorum" | "lease", done: (outcome: ReadReady) => void): void;
  /**
   * Reports that a read found the state damaged. The replica rebuilds itself from the other
   * replicas, or fails if there are none.
   */
  stateDamaged(why: string): void;
  /** Respects leader leases from now on, although this replica was opened without them. */
  keepLeases(): void;
  /** Compacts the log up to this applied entry soon. It must be called periodically. */
  trimLog(index: LogIndex, monotonicMs: number): void;
  /** Sets the desired membership, which the leader then approaches one change at a time. */
  setWanted(wanted: WantedGroup): void;
  view(): GroupView;
  /**
   * Closes the replica and deletes its log and state, after this member has left the group. Term
   * and vote are kept, so that the member can safely rejoin.
   */
  remove(): void;
  /** Closes the replica and keeps its data, so that it can be opened again. */
  close(): void;
}
