// The interface that every kind of shard implements: one partition as this member keeps it.
import type {
  ExclusiveToken,
  ReadDemand,
  SessionMark,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { IndexListener, IndexPage, IndexScan } from "#workloads/core/grid/indexes/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type {
  Entry,
  EntryBounds,
  ObjectItem,
  ObjectWrite,
  StoreItem,
  TableFilter,
  WritePlan,
} from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { DamageGuard } from "../storage/damage-guard.ts";
import type { WriteHold } from "../storage/write-hold.ts";
import type { ShardInvocations } from "./invocations.ts";
import type { ShardEvents } from "./shard-events.ts";
import type { ChangeListener, ShardSlots, SlotPlaces } from "./slots.ts";

/** An object as a reader sees it. */
export interface StoredObject {
  readonly version: number;
  readonly entries: readonly Entry[];
  readonly event: Uint8Array | undefined;
  /** Identifies the content together with the version, where equal versions may differ. */
  readonly digest?: Uint8Array | undefined;
  /** Set if the object's rows exceed the limits of a whole read; `entries` then has no rows. */
  readonly hasTooManyRows?: true | undefined;
}

/** How a write ended. */
export type WriteOutcome =
  | Extract<WritePlan, { kind: "version-mismatch" | "crdt-merge" | "entry-missing" }>
  | { readonly kind: "growth-refused" }
  /** The condition on this entry did not hold. Nothing was changed. */
  | { readonly kind: "condition-failed"; readonly key: string }
  /** This shard cannot take the write, for a reason of its own. Nothing was changed. */
  | { readonly kind: "refused"; readonly failure: GrpcFailure }
  | {
      readonly kind: "done";
      readonly version: number;
      /** The object afterwards, if it was asked for. */
      readonly object: StoredObject | undefined;
      /** Set if this is the stored result of an earlier write with the same identity. */
      readonly repeated?: boolean;
    };

/** The options of a write. */
export interface WriteOptions {
  /** If false, writes that could make the store larger are refused. */
  readonly mayGrow: boolean;
  /** If true, the outcome includes the object as it is after the write. */
  readonly view: boolean;
  /** Identifies retries, which get the stored result and are not executed again. */
  readonly identity?: RequestIdentity | undefined;
  /** The token of the exclusive call that writes. An outdated one fails with TOKEN_STALE. */
  readonly token?: ExclusiveToken | undefined;
  /** The depth of the event that caused the write; absent if a client writes. */
  readonly depth?: number;
  /** True if a restore makes the write, which then fires no triggers. Used only by Mst. */
  readonly isRestore?: boolean;
}

/** The consistency that a read demands, and how long it may wait for it. */
export interface ReadRequest extends ReadDemand {
  readonly waitMs: number;
}

/**
 * Called once when a shard may be read. If `holds` is given, call it after reading: false means
 * that the data may be stale after all, and that `whenReadable` must be called again.
 */
export type WhenReadable = (failure: GrpcFailure | undefined, holds?: () => boolean) => void;

/**
 * The replica that accepts the partition's writes: this one, the one with this incarnation, or none
 * that is known.
 */
export type Lead =
  | { readonly kind: "here" }
  | { readonly kind: "elsewhere"; readonly incarnation: string }
  | { readonly kind: "nobody" };

/**
 * Whether the shard answers, and if not why. `unheard` are replicas that take writes of their own
 * and may have acknowledged some that are not here; see {@link MstReplica.unheard}.
 */
export type Standing =
  | { readonly kind: "ready"; readonly unheard?: readonly string[] }
  | { readonly kind: "starting"; readonly message: string };

/** One page of a listing. */
export interface PageOf {
  readonly prefix: string;
  readonly after: string | undefined;
  readonly limit: number;
  /** Selects the objects to list. Without a filter, all objects are listed. */
  readonly has?: ((id: string) => boolean) | undefined;
}

/** The objects that one step of a listing has found. */
export interface ObjectPage {
  readonly items: readonly ObjectItem[];
  /** The id after which the next step continues; undefined if the page is complete. */
  readonly resumeAfter: string | undefined;
}

/** The indexes of a Basic or Raft shard. */
export interface ShardIndexes {
  /** Whether this replica decides the writes, may use their format, and has a step to take. */
  needsStep(wanted: readonly string[], hasRoom?: boolean): boolean;
  /** Commits `Indexes.step`. Calls `done` once, also if the step has failed. */
  step(wanted: readonly string[], done: () => void, guard: Pick<DamageGuard, "run">): void;
  /** One step of a query; a text in its place says why its index is not ready. */
  scan(scan: IndexScan, page: IndexPage): ObjectPage | string;
  /** Sets the listener. Queries see its changes once `ShardSlots.whenSettled` calls back. */
  listen(listener: IndexListener | undefined): void;
}

/** An edit of a table that has left its checksum as it is. All replicas note the same one. */
export interface RowEdit {
  /** The entry of a row that the write has changed. */
  readonly key: string;
  /** The object's version after the write. */
  readonly version: number;
}

/** One page of a listing of entries. */
export type ValuesPage = Omit<PageOf, "has"> & Pick<EntryBounds, "start" | "end" | "reverse">;

/** One partition on one member. */
export interface Shard {
  readonly partition: number;
  /** The shard's number in the store's keys. */
  readonly number: number;
  /** The number of objects that exist in the durable state. */
  readonly objects: number;
  /** The index of the last operation that is durable on this replica. */
  readonly appliedIndex: number;
  readonly standing: Standing;
  /** The age of this replica's knowledge of the others; 0 if there are none. */
  readonly lagMs: number;

  /** The shard's slots, if they move by commands that are ordered with the writes. */
  readonly slots: ShardSlots | undefined;
  /** The slots that the shard serves, for shards without {@link slots}. */
  readonly places?: SlotPlaces;
  /** The events that the shard's writes fire, if it supports triggers. */
  readonly events?: ShardEvents;
  /**
   * The shard's recorded invocations. Absent on shards with several writers, which cannot detect
   * duplicates.
   */
  readonly invocations?: ShardInvocations;
  /** Absent on shards with several writers. */
  readonly indexes?: ShardIndexes;
  /** Absent on shards with several writers. */
  readonly hold?: WriteHold;
  /** Absent on shards with several writers. */
  readonly rowEdits?: { lastOf(id: string, table: string): RowEdit | undefined };
  /** Present if the shard honors `WriteTerms.conditions`; no other may be given such a write. */
  readonly checksConditions?: true;
  /** False while a Raft leader refuses growth. Other shards depend on `Member.mayGrow`. */
  readonly hasRoom?: boolean;
  /** The replica that takes writes; the others refuse them with NOT_LEADER or NO_LEADER. */
  readonly lead: Lead;
  /**
   * The partition's progress as a reader of this replica sees it. A read that demands this mark,
   * here or at another replica, sees every write that was acknowledged here before.
   */
  readonly mark: SessionMark;

  /**
   * Calls back once, in this turn or later, when the shard has all writes that the read must see.
   * Reports a failure if that cannot be ensured in time.
   */
  whenReadable(demand: ReadRequest, done: WhenReadable): void;
  /** Runs a write. `done` is called once, when the outcome and all earlier writes are durable. */
  write(write: ObjectWrite, options: WriteOptions, done: (outcome: WriteOutcome) => void): void;
  /** Opens a client session or keeps it open; see {@link RequestIdentity}. */
  openSession(session: string, done: (failure: GrpcFailure | undefined) => void): void;
  /** Ends a client session. Closing a session that is not open is not an error. */
  closeSession(session: string, done: (failure: GrpcFailure | undefined) => void): void;
  /**
   * Issues a token for an exclusive call of this object, newer than all that were issued for it
   * before. A shard that stores a bounded number of tokens keeps this one while `isHeld` returns
   * true.
   */
  issueToken(
    id: string,
    done: (result: ExclusiveToken | GrpcFailure) => void,
    isHeld?: () => boolean,
  ): void;
  /** The object without the tables that `omits` selects, or undefined if it does not exist. */
  get(id: string, omits?: TableFilter): StoredObject | undefined;
  /** Returns an entry, and the version of the object or of its tombstone if there is one. */
  getValue(
    id: string,
    key: string,
  ): {
    readonly value: Uint8Array | undefined;
    readonly version: number | undefined;
    readonly digest?: Uint8Array | undefined;
  };
  /** Entries within the bounds of the page, in its order; `more` if the page is full. */
  listValues(
    id: string,
    page: ValuesPage,
  ): { readonly version: number; readonly entries: readonly Entry[]; readonly more: boolean };
  /**
   * At most `limit` objects after `after` whose id starts with `prefix`, in byte order. It skips a
   * bounded number of records, so the page may need further calls.
   */
  listObjects(page: PageOf): ObjectPage;
  /** Sets the single listener for changes. Absent on shards with several writers. */
  listen?(listener: ChangeListener | undefined): void;
  /** Handles a message from another replica. Calls `answer` at most once. */
  receive(from: string, payload: Uint8Array, answer: (payload: Uint8Array) => void): void;
  /**
   * Removes a batch of expired data, and returns true if more is left. It must be called
   * periodically with the wall-clock time.
   */
  sweep(nowMs: number): boolean;
  /** Raft only, called periodically: drops the log entries that may hold erased data. */
  trimLog?(monotonicMs: number): void;
  /** Whether the log still has such entries. */
  readonly logsErased?: boolean;
  /**
   * Basic only: removes the copy of the object from these idempotency records, which must have been
   * read in this turn. Calls `done` when that is durable.
   */
  dropCopies?(records: readonly StoreItem[], done: (failure?: GrpcFailure) => void): void;
  /** Removes tombstones and tokens. Absent on Mst shards, whose replicas agree on a cut instead. */
  readonly purge?: { step(monotonicMs: number): boolean };
  /** Stops the shard's timers. Pending writes still reach the disk. */
  close(): void;
}

/** The methods of a shard that read one object. */
export type ObjectView = Pick<Shard, "partition" | "get" | "getValue" | "listValues">;

/**
 * The maximum bytes of values in one page of ListValues. A page ends early rather than exceed this.
 */
export const PAGE_BYTES_MAX = 4 * 1024 * 1024;
