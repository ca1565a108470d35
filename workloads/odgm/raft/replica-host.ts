// The interface between a Raft host and its replicas. It has its own file so that the two classes
// do not import each other.
import type { MemberId, RaftNode, RequestId } from "#workloads/core/grid/raft/index.ts";
import type { StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { DiskRoom } from "../storage/disk-guard.ts";
import type { FailureDetector } from "./failure-detector.ts";
import type { HostMessage } from "./frames.ts";
import type { GroupWorld } from "./ports.ts";
import type { RemovedLogs } from "./removed-logs.ts";

/** The services that a `GroupHost` offers to its replicas, whose type is `R`. */
export interface ReplicaHost<R> {
  readonly self: MemberId;
  /** Why the store is known to have lost acknowledged writes; undefined if it has lost none. */
  readonly damage: string | undefined;
  readonly world: GroupWorld;
  readonly node: RaftNode;
  readonly detector: FailureDetector;
  readonly removedLogs: RemovedLogs;
  readonly isResigned: boolean;
  readonly isStalled: boolean;
  readonly disk: DiskRoom;
  nowMs(): number;
  nextRequest(): RequestId;
  /** Schedules a turn of the host. Must be called after stepping the Raft core outside a turn. */
  schedule(): void;
  /** Schedules a turn that proposes the replica's queued commands. */
  scheduleProposals(replica: R): void;
  /** Schedules a turn that applies the replica's committed entries. */
  scheduleApply(replica: R): void;
  /** Unregisters a replica that was closed or removed. */
  onReplicaClosed(replica: R): void;
  /** Reports that a group's members or leader changed, so the set of peers must be recomputed. */
  configChanged(): void;
  /** Asks the host to check whether the replica's group needs a membership or leader change. */
  scheduleReconfigure(replica: R): void;
  /** Adds writes from outside the state machine, such as log writes, to the open commit batch. */
  commit(writes: readonly StoreWrite[]): void;
  /** Sends a best-effort message to another member and ignores the reply. */
  notify(member: MemberId, message: HostMessage): void;
  /** Deletes all state records with this key prefix, in the background. */
  sweep(number: number): void;
}
