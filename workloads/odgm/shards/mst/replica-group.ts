// One replica's view of its Mst partition: the members, and the slots that are moving.
import type { SlotSpan } from "#workloads/core/grid/moves/index.ts";
import type { SlotTable } from "#workloads/core/grid/slots/index.ts";

/** The replicas of a partition, and how one of them reaches the others. */
export interface ReplicaGroup {
  readonly generation: bigint;
  /** The generation that created the partition; 0 if that was not recorded. */
  readonly founded: bigint;
  /**
   * The generation that gave this member its replica. 0 means the generation that created the
   * partition.
   */
  readonly since: bigint;
  /** The incarnations of all replicas, including this one. Retiring ones come last. */
  readonly members: readonly string[];
  /** The members that are leaving. They accept no writes and hand over their data. */
  readonly retiring: readonly string[];
  /** The members that have finished retiring. Every serving replica has all their writes. */
  readonly retired: readonly string[];
  /** Undefined if the collection has no slots, because callers choose the partition. */
  readonly slots?: GroupSlots | undefined;
  /**
   * Sends to another replica and calls back with its answer, or with undefined if there will be
   * none. In that case the message may still have arrived.
   */
  send(to: string, payload: Uint8Array, answered: (payload: Uint8Array | undefined) => void): void;
}

/** The slots of one partition in one generation. */
export interface GroupSlots {
  readonly table: SlotTable;
  /** Whether slots have ever moved or are moving now. */
  readonly haveMoved: boolean;
  /** The moves from and to this partition. */
  readonly moves: readonly GroupMove[];
}

/** A move as the generation describes it, seen from its source or its target. */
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
  /** Sends a message to a replica at the other end of the move, like `ReplicaGroup.send`. */
  send(to: string, payload: Uint8Array, answered: (payload: Uint8Array | undefined) => void): void;
}
