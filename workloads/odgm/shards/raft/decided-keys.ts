// The leader decides whether the key of a method's commit is unused, so that no replica has to look
// for it. Those lookups miss every cache, and get slower as the stored results grow.
//
// The leader looks when it proposes the commit, and logs how far it had applied the log. Entries
// from there on may still use the key:
//
// - Another decided commit has the same object, because the id includes that. So it is a
//   predecessor, which the leader knows, or else it makes this commit fail its fence.
// - Any other command stores its record in the usual way, which each replica notices. That replica
//   then looks for itself, as it does after a restart.
//
// Either way the state is the same, so replicas of earlier releases can ignore the decision.
import { hasNoRecord, INVOCATION_KINDS } from "#workloads/core/grid/invocations/index.ts";
import type { KeyedResult } from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { GroupWriter } from "../../raft/group.ts";
import type { ProposedCommit } from "./proposed-object.ts";
import type { LoggedProposal } from "./raft-commands.ts";

/** On the leader: whether neither the applied state nor a predecessor has the key. */
export function isKeyUnused(
  keyed: KeyedResult,
  applied: RecordReader,
  predecessors: readonly Pick<ProposedCommit, "id">[],
): boolean {
  return predecessors.every(({ id }) => id !== keyed.id) && hasNoRecord(keyed, applied);
}

/** On any replica: the result of a commit whose key is certainly unused if its fence holds. */
export function decidedResultOf(
  { command, fence }: LoggedProposal,
  { inserts }: GroupWriter,
): KeyedResult | undefined {
  if (command.kind !== "finish" || fence?.unusedAt === undefined) return undefined;
  return inserts?.isQuietSince(INVOCATION_KINDS.first, fence.unusedAt) ? command.keyed : undefined;
}
