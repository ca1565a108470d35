// Tells an election from an outage. Every change of a Raft leader, even a planned one, leaves its
// partition without a leader for a moment, during which calls wait.
import { conditions, type StatusBase } from "#api/meta/index.ts";

import type { GroupSeen } from "../plan/groups.ts";
import type { Observed } from "../plan/observed.ts";

/** Long enough for a handover and for the new leader's report, which can be a second late. */
const ELECTION_GRACE_MS = 2_000;

/**
 * How long `status` may go on saying that the data is ready. It is 0 unless every partition that
 * does not serve only lacks a leader. A missing replica shows at once, because users wait for
 * FullyReplicated before they stop the next pod.
 */
export function electionGraceMs(
  status: StatusBase | undefined,
  groups: readonly GroupSeen[],
  members: Observed["members"],
): number {
  const data = status?.conditions?.find(({ type }) => type === conditions.DATA_READY);
  const paused = groups.filter(({ serving, empty }) => !serving && !empty);
  if (data?.status !== "True" || paused.length === 0) return 0;
  const areElecting = paused.every(
    ({ leader, replicas }) => leader === undefined && replicas.length > 0,
  );
  const areReached = groups
    .flatMap(({ replicas }) => replicas)
    .every(({ ordinal }) => members.get(ordinal)?.kind === "known");
  return areElecting && areReached ? ELECTION_GRACE_MS : 0;
}
