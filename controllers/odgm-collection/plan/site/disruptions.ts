// Restarts and evictions at one site. Raft needs a majority across all sites, so Raft sites take
// turns. Mst and Basic sites consider only their own pods, so that an unreachable site blocks no
// update or drain.
import { ShardState, type MemberStatus, type ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { DisruptionInput, DisruptionPlan } from "../disruptions.ts";
import type { Observed } from "../observed.ts";
import { isOwnOrdinal } from "../ordinals.ts";
import { planRestart } from "../restart.ts";
import { ownStatuses } from "./history.ts";
import { planTurn } from "./turn.ts";

/** Decides which pod of this site may stop. */
export function planSiteDisruptions(observed: Observed, input: DisruptionInput): DisruptionPlan {
  const { shardType } = effectiveOdgmCollection(observed.collection.spec);
  const own = ownStatuses(observed);
  const doAllAnswer = own.length > 0 && own.length >= (observed.set?.replicas ?? 0);
  const isNamed = input.meta.committed?.members.some(({ ordinal }) =>
    isOwnOrdinal(observed, ordinal),
  );
  // A site that waits for the hub to admit it holds no replica that could be missed.
  const isOutside = doAllAnswer && isNamed !== true && own.every((one) => one.generation === 0n);
  if (shardType === "Raft" && !isOutside) return planTurn(observed, input);
  const isQuiet = !input.isBusy && doAllAnswer && own.every((status) => isWell(status, own));
  return {
    ...planRestart(observed, input.inTrouble, isQuiet),
    mayLoseOne: isQuiet && input.inTrouble.size === 0,
  };
}

/** True if the member's replicas serve, and have all writes of the other members of this site. */
function isWell(status: MemberStatus, own: readonly MemberStatus[]): boolean {
  const isOwn = (incarnation: string): boolean =>
    own.some((one) => one.incarnation === incarnation);
  const isCutOff = status.sites.some(({ reachable }) => !reachable);
  const serves = ({ state, partition }: ShardStatus): boolean => {
    if (state === ShardState.READY || state === ShardState.STORAGE_FULL) return true;
    // A new Mst replica waits for all other replicas, including those of an unreachable site.
    const holders = own.filter(({ shards }) => shards.some((one) => one.partition === partition));
    return state === ShardState.STARTING && isCutOff && holders.length === 1;
  };
  const voters = status.meta?.members.filter(({ incarnation }) => isOwn(incarnation)) ?? [];
  return (
    status.shards.every((shard) => serves(shard) && !shard.unheard.some(isOwn)) &&
    voters.every(({ caughtUp }) => caughtUp)
  );
}
