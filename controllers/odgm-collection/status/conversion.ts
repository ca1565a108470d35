// The condition and the Events that report the conversion of a Basic collection to Raft.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { ShardType } from "#api/oaas/v1alpha1/index.ts";

import type { Observed } from "../plan/observed.ts";
import type { CollectionPlan } from "../plan/plan.ts";
import { withPodCause, type Told } from "./missing-pods.ts";

const SHARD_TYPES: readonly ShardType[] = ["Basic", "Mst", "Raft"];

/** An Event about the collection. */
export interface ConversionEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

/** The type that the data has. While no voter of the meta group answers, the last one is kept. */
export function committedShardType(
  committed: CollectionSpec | undefined,
  previous: { readonly shardType?: ShardType } | undefined,
): ShardType | undefined {
  return SHARD_TYPES.find((type) => type === committed?.shardType) ?? previous?.shardType;
}

/** Records that retained volumes were adopted as Basic, until their data is Raft. */
export function conversionFields(
  { collection: { metadata, spec, status } }: Observed,
  { identity, committed }: CollectionPlan,
): { readonly adoptedAsBasic?: true } {
  const isBasic = (spec.shardType ?? "Basic") === "Basic";
  const isAdopted = identity !== undefined && identity.identity !== metadata.uid;
  const isKept = status?.adoptedAsBasic === true && committed?.shardType !== "Raft";
  return (isBasic && isAdopted) || isKept ? { adoptedAsBasic: true } : {};
}

/** The condition Converting, which exists only until the shard type has changed. */
export function conversionConditions(
  observed: Observed,
  plan: CollectionPlan,
): readonly ConditionDraft[] {
  // While no voter of the meta group answers, the last known state is kept.
  const state =
    plan.committed === undefined ? previousCondition(observed) : stateOf(observed, plan);
  if (state === undefined) return [];
  const { reason, message } = state;
  return [{ type: conditions.CONVERTING, status: "True", reason, message }];
}

/** One Event when the conversion begins, is blocked, continues, and ends. */
export function conversionEvents(
  observed: Observed,
  plan: CollectionPlan,
): readonly ConversionEvent[] {
  const conversion = stateOf(observed, plan);
  const previous = previousCondition(observed);
  if (previous !== undefined && plan.committed?.shardType === "Raft") {
    const message = "the data is of type Raft; FullyReplicated tells when it has all replicas";
    return [{ type: "Normal", reason: REASONS.Converted, message }];
  }
  if (conversion === undefined || conversion.reason === previous?.reason) return [];
  const { reason, message } = conversion;
  return [{ type: reason === REASONS.Converting ? "Normal" : "Warning", reason, message }];
}

/**
 * The state of a conversion. A waiting one names why pods do not run, as each step needs all pods.
 */
function stateOf(observed: Observed, plan: CollectionPlan): Told | undefined {
  const { conversion } = plan;
  const isWaiting = conversion?.reason === REASONS.Converting && !conversion.isBusy;
  return isWaiting ? withPodCause(conversion, observed, plan) : conversion;
}

function previousCondition({ collection }: Observed) {
  return collection.status?.conditions?.find(({ type }) => type === conditions.CONVERTING);
}
