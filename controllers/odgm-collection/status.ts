// Computes a collection's status from the observation: counts, the worst partitions and reasons.
import { SlotMoveState, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { effectiveOdgmCollection, type OdgmCollectionStatus } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { SITE_ORDINALS } from "#api/workload/oaas/programs/odgm-sites.ts";
import { callFormatOf } from "#api/workload/oaas/calls/call-format.ts";
import type { FieldRefusal } from "#controllers/objects/index.ts";
import {
  nonEmpty,
  present,
  PROGRESS_DEADLINE_SECONDS,
  refusedFields,
  statusProblems,
  withCrowding,
} from "#controllers/objects/index.ts";

import { groupsTold, type GroupSeen } from "./plan/groups.ts";
import type { Observed } from "./plan/observed.ts";
import { firstOrdinal } from "./plan/ordinals.ts";
import type { CollectionPlan } from "./plan/plan.ts";
import { isConfirmed } from "./plan/site/confirmation.ts";
import { NO_VOTER } from "./plan/site/history.ts";
import { slotsLeft, slotsToMove } from "./plan/slots.ts";
import { podSelector } from "./render.ts";
import { callsConditions } from "./status/calls.ts";
import { failingFunctions } from "./status/failing-functions.ts";
import { indexConditions } from "./status/indexes.ts";
import { clockConditions } from "./status/clocks.ts";
import { diskConditions } from "./status/disks.ts";
import { connectionConditions, failingConnections } from "./status/connections.ts";
import type { ConversionEvent } from "./status/conversion.ts";
import {
  committedShardType,
  conversionConditions,
  conversionEvents,
  conversionFields,
} from "./status/conversion.ts";
import type { Told } from "./status/missing-pods.ts";
import { missingPods, withoutNewPodTrouble, withPodCause } from "./status/missing-pods.ts";
import { summarize, type Summary } from "./status/partitions.ts";
import { protectionConditions } from "./status/protection.ts";
import { ordinalsProblem, siteFields, withSiteView } from "./status/site.ts";
import { storageConditions } from "./status/storage.ts";
import { replicasApart, survivedFailure } from "./status/survival.ts";
import { collectionWarning } from "./status/warning.ts";

/** The status fields, without those that the framework adds. */
export type CollectionFields = Omit<OdgmCollectionStatus, "conditions" | "observedGeneration">;

const PROGRESS_DEADLINE_MS = PROGRESS_DEADLINE_SECONDS * 1000;

function balanced(leaders: ReadonlyMap<number, number>, nodes: number): boolean {
  const counts = Array.from({ length: nodes }, (_, ordinal) => leaders.get(ordinal) ?? 0);
  return counts.length === 0 || Math.max(...counts) - Math.min(...counts) <= 1;
}

/** Whether the data can be used, and the worst reason if not. */
function dataReady(observed: Observed, plan: CollectionPlan, summary: Summary): ConditionDraft {
  const type = conditions.DATA_READY;
  const not = (reason: string, message: string): ConditionDraft => ({
    type,
    status: "False",
    reason,
    message,
  });
  if (plan.nodes === 0) return not(REASONS.Disabled, restMessage(observed));
  const dropped = ordinalsProblem(observed);
  if (dropped !== undefined) return not(REASONS.Unsupported, dropped);
  const counts = `${summary.serving} of ${summary.total} partitions serve`;
  const [trouble] = plan.troubles;
  if (trouble !== undefined) {
    return not(trouble.reason, `${counts}; member ${trouble.ordinal}: ${trouble.message}`);
  }
  const first = summary.troubled[0]?.message ?? "";
  if (summary.serving === summary.total) {
    // The owners of a collection repeat this message, so it also mentions a conversion.
    const told = plan.conversion === undefined ? counts : `${counts}; ${plan.conversion.message}`;
    if (summary.full === 0)
      return { type, status: "True", reason: REASONS.Available, message: told };
    const message = `${counts}, ${summary.full} take no new data: ${summary.whyFull}`;
    return not(REASONS.StorageFull, message);
  }
  const missing = missingPods(observed, plan);
  if (missing !== undefined) return not(missing.reason, `${counts}; ${missing.message}`);
  const silent = [...observed.members].find(
    ([ordinal, seen]) =>
      ordinal < firstOrdinal(observed) + plan.nodes && seen.kind === "unreachable",
  );
  const reason = silent === undefined ? REASONS.WaitingForData : REASONS.Unreachable;
  const why = plan.progress?.message ?? first;
  return not(plan.progress?.reason ?? reason, `${counts}; ${why}`);
}

function restMessage(observed: Observed): string {
  const { inMemory } = effectiveOdgmCollection(observed.collection.spec);
  const what = inMemory ? "data in memory is lost" : "the data is kept in its claims";
  return `spec.nodes is 0: it has no pods, ${what}`;
}

/** Also true until the StatefulSet's controller has seen an edit, which may outdate every pod. */
function isOutdated({ set, pods }: Observed): boolean {
  return set !== undefined && pods.some(({ revision }) => revision !== set.updateRevision);
}

/** Describes the work in progress, if any. None of it needs manual intervention. */
function work(
  observed: Observed,
  plan: CollectionPlan,
  data: ConditionDraft,
  summary: Summary,
): Told | undefined {
  if (plan.suspended || plan.troubles.length > 0) return undefined;
  if (plan.nodes === 0) {
    const { length } = observed.pods;
    if (length === 0) return undefined;
    return { reason: REASONS.Progressing, message: `${length} data pods are being stopped` };
  }
  if (plan.conversion?.isBusy === true) return plan.conversion;
  if (plan.progress !== undefined) return plan.progress;
  if (data.status !== "True" && data.reason !== REASONS.StorageFull) return data;
  const moves = rebalancing(plan, summary);
  if (moves.status === "True") return moves;
  if (!isOutdated(observed)) return plan.conversion;
  return { reason: REASONS.Progressing, message: "pods are being restarted one by one" };
}

/** Whether every replica of every partition serves. */
function fullyReplicated(
  observed: Observed,
  plan: CollectionPlan,
  data: ConditionDraft,
  summary: Summary,
): ConditionDraft {
  const type = conditions.FULLY_REPLICATED;
  if (data.status !== "True") return { ...data, type };
  if (observed.collection.spec.group !== undefined && plan.committed === undefined) {
    return { type, status: "Unknown", reason: REASONS.Unreachable, message: NO_VOTER };
  }
  const { replicas } = effectiveOdgmCollection(observed.collection.spec);
  const few = plan.groups.filter((group) => !group.empty && group.replicas.length < replicas);
  if (plan.committed !== undefined && few.length > 0) {
    const counts = `${few.length} of ${summary.total} partitions`;
    const message = `${counts} have fewer than ${replicas} replicas`;
    const reason = plan.conversion?.reason ?? REASONS.WaitingForData;
    return withPodCause({ type, status: "False", reason, message }, observed, plan);
  }
  const kept = replicas === 1 ? "its one replica" : `its ${replicas} replicas`;
  if (summary.whole === summary.total)
    return { ...data, type, message: `every partition has ${kept}` };
  if (summary.whole + summary.onFullDisk === summary.total) {
    const counts = `${summary.onFullDisk} of ${summary.total} partitions`;
    const message = `${counts} have a replica without room; ${summary.troubled[0]?.message ?? ""}`;
    return { type, status: "False", reason: REASONS.StorageFull, message };
  }
  const all = replicas === 1 ? "their replica" : `all ${replicas} replicas`;
  const counts = `${summary.whole} of ${summary.total} partitions have ${all}`;
  const message = `${counts}; ${summary.troubled[0]?.message ?? ""}`;
  const reason = REASONS.WaitingForData;
  return withPodCause({ type, status: "False", reason, message }, observed, plan);
}

/** The condition Rebalancing: whether replicas or slots are being moved. */
function rebalancing(plan: CollectionPlan, { moving, total }: Summary): ConditionDraft {
  const type = conditions.REBALANCING;
  const slots = movingSlots(plan.committed);
  const isMoving = plan.nodes > 0 && (moving > 0 || slots !== undefined);
  if (!isMoving) {
    return { type, status: "False", reason: REASONS.Succeeded, message: "nothing moves" };
  }
  const first = plan.groups.find((group) => !group.settled && (group.serving || group.empty));
  const which = `partition ${first?.partition ?? 0}: ${first?.message ?? ""}`;
  const replicas = moving === 0 ? [] : [`${moving} of ${total} partitions move; ${which}`];
  const message = [...(slots === undefined ? [] : [slots]), ...replicas].join("; ");
  return { type, status: "True", reason: REASONS.Moving, message };
}

/** Describes the progress of moving slots to new partitions; undefined if none is moving. */
function movingSlots(committed: CollectionSpec | undefined): string | undefined {
  if (committed?.partitioning !== "Hashed") return undefined;
  const left = slotsLeft(committed);
  if (left === 0 && committed.moves.length === 0) return undefined;
  const all = slotsToMove(committed);
  const [first] = committed.moves;
  const counts = `${all - left} of ${all} slots have moved to their new partitions`;
  if (first === undefined) return counts;
  const doing = DOING[first.state];
  return `${counts}; partition ${first.from} to ${first.to}: ${doing}`;
}

const DOING: Readonly<Record<SlotMoveState, string>> = {
  [SlotMoveState.UNSPECIFIED]: "waiting",
  [SlotMoveState.COPYING]: "copying",
  [SlotMoveState.CUT_OVER]: "handing over",
  [SlotMoveState.ACTIVATED]: "deleting what was left behind",
};

/** The condition Ready, which follows DataReady. Its message mentions a suspension. */
function readyCondition(plan: CollectionPlan, data: ConditionDraft): ConditionDraft {
  const status = plan.nodes === 0 ? "True" : data.status;
  const ready = { ...data, type: conditions.READY, status };
  if (!plan.suspended) return ready;
  const message = `spec.suspend is set: nothing is changed; ${data.message}`;
  return { ...ready, reason: REASONS.Suspended, message };
}

interface Judged {
  readonly data: ConditionDraft;
  readonly summary: Summary;
  /** True if waiting longer will not make the pods start. */
  readonly isStuck: boolean;
}

/** The lasting problem of a pod that would block work forever, even while other replicas serve. */
function blockingPod({ pods }: Observed, summary: Summary): Told | undefined {
  const trouble = pods
    .map((pod) => (pod.deleting ? undefined : pod.trouble))
    .find((one) => one?.isLasting === true || one?.reason === REASONS.ImagePullFailed);
  if (trouble === undefined) return undefined;
  const counts = `${summary.serving} of ${summary.total} partitions serve`;
  return { reason: trouble.reason, message: `${counts}; ${trouble.message}` };
}

function drafts(
  observed: Observed,
  plan: CollectionPlan,
  { data, summary, isStuck }: Judged,
): readonly ConditionDraft[] {
  const busy = isStuck ? undefined : work(observed, plan, data, summary);
  const blocked =
    busy === undefined || plan.nodes === 0 ? undefined : blockingPod(observed, summary);
  // A member's trouble needs manual intervention, so it makes the collection Stalled.
  const stalled = plan.troubles.length > 0 || isStuck ? data : blocked;
  const type = stalled === undefined ? conditions.RECONCILING : conditions.STALLED;
  const told = stalled ?? busy;
  return [
    readyCondition(plan, blocked === undefined ? data : { ...data, ...blocked, status: "False" }),
    data,
    ...withCrowding(fullyReplicated(observed, plan, data, summary), replicasApart(observed, plan)),
    rebalancing(plan, summary),
    ...conversionConditions(observed, plan),
    ...protectionConditions(observed, plan),
    ...collectionWarning(observed, storedFormatOf(observed, plan)),
    ...callsConditions(observed, summary.serving === summary.total),
    ...connectionConditions(observed),
    ...clockConditions(observed),
    ...diskConditions(observed),
    ...indexConditions(observed),
    ...storageConditions(observed, plan),
    ...(told === undefined
      ? []
      : [{ type, status: "True" as const, reason: told.reason, message: told.message }]),
  ];
}

/** Omits `bytes` if it is 0 despite objects, since members count bytes only for Raft partitions. */
function bytes(summary: Summary): Pick<CollectionFields, "bytes"> {
  return summary.bytes === 0 && summary.objects > 0 ? {} : { bytes: summary.bytes };
}

/** Omits lag fields that are 0, as they always are with one replica per partition. */
function lag({ lagEntries, lagMs }: Summary): Pick<CollectionFields, "lagEntries" | "lagMs"> {
  return { ...(lagEntries === 0 ? {} : { lagEntries }), ...(lagMs === 0 ? {} : { lagMs }) };
}

/** The status fields from the identity record, which are valid even while there are no pods. */
function recorded(
  { move }: Observed,
  { identity }: CollectionPlan,
): Pick<CollectionFields, "objectIds" | "storeCount"> {
  if (identity === undefined) return {};
  // Owners never ask for fewer pods than `storeCount`, so it leaves out the spare of a move.
  const kept = [...identity.members].filter(
    ([ordinal, { kind }]) => kind !== "evacuated" && ordinal !== move?.marks?.spare,
  );
  const storeCount = Math.max(0, ...kept.map(([ordinal]) => (ordinal % SITE_ORDINALS) + 1));
  return { objectIds: identity.objectIds ?? "Folded", storeCount };
}

/**
 * The partitions to report. If no voter of the meta group answers, uses the members' own reports.
 */
function groupsToTell(observed: Observed, plan: CollectionPlan): readonly GroupSeen[] {
  if (plan.committed !== undefined || plan.nodes === 0) return plan.groups;
  const { shardType } = effectiveOdgmCollection(observed.collection.spec);
  return groupsTold(observed, shardType, plan.groups.length) ?? plan.groups;
}

/** The committed generation or, if no voter answers, the one last reported in the status. */
function newestGeneration({ collection }: Observed, plan: CollectionPlan): number | undefined {
  if (plan.committed === undefined) return collection.status?.assignmentGeneration;
  return Number(plan.committed.generation);
}

/**
 * Returns the call format. It is undefined before the first generation, and for a grid, whose
 * classes each have their own.
 */
function storedFormatOf(
  { collection }: Observed,
  { committed }: CollectionPlan,
): number | undefined {
  if (collection.spec.gridOf !== undefined) return undefined;
  if (committed === undefined) return collection.status?.callFormat;
  return callFormatOf(committed);
}

/** True if the image cannot be pulled or is unsupported, or pods were refused past the deadline. */
function isWaitingInVain({ refusal }: Observed, reason: string, now: Date | undefined): boolean {
  if (reason === REASONS.ImagePullFailed || reason === REASONS.Unsupported) return true;
  if (refusal === undefined || now === undefined) return false;
  return now.getTime() - refusal.sinceMs > PROGRESS_DEADLINE_MS;
}

/**
 * Computes the status fields and conditions. The framework adds refusals, failures and deletion.
 */
export function computeStatus(
  observed: Observed,
  plan: CollectionPlan,
  outcome?: { readonly kind: string; readonly refusal?: FieldRefusal },
  now?: Date,
): {
  readonly fields: CollectionFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly ConversionEvent[];
} {
  const { namespace, name } = observed.collection.metadata;
  const summary = summarize(groupsToTell(observed, plan));
  const { leaders, moving, troubled } = summary;
  const { replicas } = effectiveOdgmCollection(observed.collection.spec);
  const isSite = observed.collection.spec.group !== undefined;
  const rests = plan.nodes === 0;
  const ofData = withoutNewPodTrouble(observed, plan);
  const data = withSiteView(observed, plan, dataReady(ofData, plan, summary));
  const isStuck = data.status !== "True" && isWaitingInVain(ofData, data.reason, now);
  const isServing = !rests && summary.serving === summary.total;
  const generation = newestGeneration(observed, plan);
  const selector = Object.entries(podSelector(name)).map(([key, value]) => `${key}=${value}`);
  return {
    fields: {
      ...present({ problems: statusProblems(refusedFields(outcome?.refusal)) }),
      nodeCount: observed.pods.length,
      ...recorded(observed, plan),
      ...present({ callFormat: storedFormatOf(observed, plan) }),
      ...present({ failingConnections: nonEmpty(failingConnections(observed)) }),
      ...present({ failingFunctions: nonEmpty(failingFunctions(observed)) }),
      ...present({ shardType: committedShardType(plan.committed, observed.collection.status) }),
      ...siteFields(observed),
      ...(isSite ? { siteConfirmed: isConfirmed(observed) } : {}),
      ...conversionFields(observed, plan),
      ...(rests ? {} : { copies: `${summary.copies}/${replicas}` }),
      ...present({ survives: survivedFailure(observed, plan) }),
      selector: selector.join(","),
      partitions: {
        total: summary.total,
        serving: summary.serving,
        unavailable: summary.total - summary.serving,
        ...(rests ? {} : { degraded: summary.serving - summary.whole, moving }),
      },
      ...(rests || troubled.length === 0 ? {} : { troubledPartitions: troubled }),
      // Omitted for a site, because the leaders of a group prefer one site.
      ...(isSite || !isServing ? {} : { leadersBalanced: balanced(leaders, plan.nodes) }),
      ...(generation === undefined ? {} : { assignmentGeneration: generation }),
      // A sum that lacks a partition would look like a loss of objects.
      ...(isServing ? { objects: summary.objects, ...bytes(summary) } : {}),
      ...(rests ? {} : lag(summary)),
      service: collectionNames(namespace, name).service,
    },
    conditions: drafts(observed, plan, { data, summary, isStuck }),
    events: conversionEvents(observed, plan),
  };
}
