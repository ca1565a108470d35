// Totals over all groups of a member, for metrics.
import type { RaftNode } from "#workloads/core/grid/raft/index.ts";

import type { FailureDetector } from "./failure-detector.ts";
import type { Replica } from "./replica.ts";

/** Totals over all groups. */
export interface HostStats {
  readonly groups: number;
  readonly awake: number;
  readonly leading: number;
  /** The number of groups that this member leads although another member could. */
  readonly holding: number;
  /** Bytes sent to other members and not answered. */
  readonly queueBytes: number;
  /** The number of entries that are committed but not yet applied. */
  readonly applyLag: number;
}

/** Computes the current statistics of a host. */
export function statsOf(
  replicas: Iterable<Pick<Replica, "applyLag" | "hasOtherVoters" | "isLeading">>,
  host: {
    readonly node: Pick<RaftNode, "awakeCount">;
    readonly detector: Pick<FailureDetector, "unansweredBytes">;
  },
): HostStats {
  let groups = 0;
  let leading = 0;
  let holding = 0;
  let applyLag = 0;
  for (const replica of replicas) {
    groups += 1;
    if (replica.isLeading) leading += 1;
    if (replica.isLeading && replica.hasOtherVoters) holding += 1;
    applyLag += replica.applyLag;
  }
  const { awakeCount: awake } = host.node;
  const { unansweredBytes: queueBytes } = host.detector;
  return { groups, awake, leading, holding, queueBytes, applyLag };
}
