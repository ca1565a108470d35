// The leader decides whether the key of a method's commit is unused, so that no replica has to look
// for it on disk. Those lookups miss every cache, and get slower as the stored results grow.
//
// The leader looks when it proposes the commit, and logs how far it had applied the log. Only the
// entries from there on can have used the key, and a replica usually still has their changes in
// memory, because its state is written behind. If it has not, or finds the key there, it checks
// the key as for any command.
//
// The outcome and the state are the same either way, so earlier releases can ignore the decision.
import { hasNoRecord, type KeyedResult } from "#workloads/core/grid/invocations/index.ts";

import type { GroupWriter } from "../../raft/group.ts";
import type { LoggedProposal } from "./raft-commands.ts";
import { termsOf } from "./raft-commands.ts";

/** The result of a commit, if this replica knows without its disk that the key has no record. */
export function decidedResultOf(
  { command, fence }: LoggedProposal,
  { recent }: GroupWriter,
): KeyedResult | undefined {
  if (command.kind !== "finish" || command.keyed === undefined) return undefined;
  if (fence?.unusedAt === undefined || recent?.reachBackTo(fence.unusedAt) !== true)
    return undefined;
  return hasNoRecord(command.keyed, recent) ? command.keyed : undefined;
}

/** Whether the commit itself can store records of other calls, before it stores its result. */
export function storesOtherCalls({ effects, outbox }: LoggedProposal): boolean {
  const queues = effects?.writes.some((write) => termsOf(write)?.later !== undefined);
  return queues === true || outbox !== undefined;
}
