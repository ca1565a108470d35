// The dependencies of the driver of Raft groups. The program supplies real timers, links and its
// store, and a simulation supplies its own.
import type { Clock, Hasher, Logger, Rng, Rope } from "#api/base/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import type { Store, StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { Timers } from "../base/timers.ts";

/** The stream to a peer. There are two, so that snapshots do not delay heartbeats. */
export type Lane = "control" | "bulk";

/**
 * Sends messages to other members. Messages may be lost, duplicated or delayed. Frames are at most
 * 256 KiB.
 */
export interface GroupLinks {
  /**
   * Calls back once: with the peer's answer, or with undefined if there will be none. In that case
   * the message may still have arrived.
   */
  send(
    to: MemberId,
    message: { readonly lane: Lane; readonly payload: Rope; readonly timeoutMs: number },
    answered: (payload: Uint8Array | undefined) => void,
  ): void;
  /** Whether the member is in another cluster. If the method is absent, no member is. */
  isRemote?(member: MemberId): boolean;
}

/** A participant in group commits; see {@link GroupCommitter}. */
export interface GroupCommitMember {
  /** Returns the member's own records. Called once, just before its batch is committed. */
  sealBatch(batch: number): readonly StoreWrite[];
  /**
   * The batch is durable, or can be read if no sync was requested. Called before the waiters of the
   * batch.
   */
  batchDurable(batch: number): void;
}

/** The group commit of the store. The writes of one turn become durable together. */
export interface GroupCommitter {
  /** The number of the batch that the next write joins. */
  readonly openBatch: number;
  /**
   * Adds writes that stay together; later writes of a key replace earlier ones. With `sync: false`
   * they need not wait for the disk, and a crash keeps a prefix of them.
   */
  add(
    member: GroupCommitMember,
    writes: readonly StoreWrite[],
    options?: { readonly sync: boolean },
  ): void;
  /** Calls `flush` soon, and before the committer is drained. Repeated requests count once. */
  writeBehind(member: { flush(): void }): void;
  /**
   * Calls back once all writes added so far are durable, or at once if they already are. A patient
   * waiter does not hasten them.
   */
  whenDurable(callback: () => void, isPatient?: boolean): void;
}

/** Receives the events of the groups for the metrics. */
export interface GroupObserver {
  /** Called when this member proposes an entry with this many commands and bytes. */
  proposed(commands: number, bytes: number): void;
  /** Called with the time from a local command's request to its application. */
  commandApplied(milliseconds: number): void;
  /** Called when a local group's leader changes or is lost. */
  leaderChanged(): void;
  /** Called with the delay of a late tick. */
  loopLag(milliseconds: number): void;
  /** Called when a snapshot was sent to or received from another member. */
  snapshot(direction: "sent" | "received", bytes: number): void;
}

/** The size of the portions in which a snapshot is read and sent while commands are applied. */
export interface SnapshotPortions {
  /** The size at which a message is full. */
  readonly messageBytes: number;
  /** The number of records that are read in one turn. */
  readonly turnRecords: number;
  /** The number of keys that may be read in the last turn. */
  readonly lastKeys: number;
}

/** The dependencies of a {@link GroupHost}. */
export interface GroupWorld {
  readonly store: Pick<Store, "get" | "scan">;
  readonly committer: GroupCommitter;
  readonly links: GroupLinks;
  /** A guarded `MemberClock` is compared with the clocks of the other members. */
  readonly clock: Clock;
  /**
   * Members whose clocks are compared even if they share no group with this one. Returns undefined
   * while this member serves no generation.
   */
  readonly otherMembers?: () => readonly MemberId[] | undefined;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly hasher: Hasher;
  readonly log: Logger;
  readonly observer: GroupObserver;
  /** Called when {@link GroupHost.isStalled} has changed. */
  readonly onStall?: () => void;
  /** Defaults to the portions that the program uses. */
  readonly portions?: SnapshotPortions;
}
