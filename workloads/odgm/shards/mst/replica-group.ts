// The replicas of an Mst partition as one of them knows them, and the slots that come and go.
import type { SlotSpan } from "#workloads/core/grid/moves/index.ts";
import type { SlotTable } from "#workloads/core/grid/slots/index.ts";

/** The replicas of a partition, and how one of them reaches the others. */
export interface ReplicaGroup {
  readonly generation: bigint;
  /** Generation that made the partition; 0 if that was not recorded. */
  readonly founded: bigint;
  /** Generation that gave this member its replica; 0: the one that made the partition. */
  readonly since: bigint;
  /** Incarnations, this member's included, those that are to go last. */
  readonly members: readonly string[];
  /** The members that are leaving: they take no writes and hand over their data. */
  readonly retiring: readonly string[];
  /** The members that have left this way: every serving replica has all their writes. */
  readonly retired: readonly string[];
  /** Undefined where callers choose partitions. */
  readonly slots?: GroupSlots | undefined;
  /**
   * Sends to another replica and calls back with its answer, or with undefined if there will be
   * none. The message may have arrived all the same.
   */
  send(to: string, payload: Uint8Array, answered: (payload: Uint8Array | undefined) => void): void;
}

/** Slots as a generation has them, for one partition. */
export interface GroupSlots {
  readonly table: SlotTable;
  /** Slots have moved before, or do so now. */
  readonly haveMoved: boolean;
  /** Moves from here and to here. */
  readonly moves: readonly GroupMove[];
}

/** A move as a generation names it, seen from one end. */
export interface GroupMove {
  readonly id: number;
  readonly role: "source" | "target";
  /** See SlotMoveState. */
  readonly state: "copying" | "cut-over" | "activated";
  readonly spans: readonly SlotSpan[];
  /** The partition that takes the slots. */
  readonly to: number;
  /** Incarnations of the replicas at the other end. */
  readonly others: readonly string[];
  /** As `ReplicaGroup.send`, to a replica at the other end. */
  send(to: string, payload: Uint8Array, answered: (payload: Uint8Array | undefined) => void): void;
}
