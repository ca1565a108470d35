// The copies that the data of a package has, as its runtimes and groups report them.
import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  DeploymentStatus,
  OdgmGroup,
  SurvivedFailure,
} from "#api/oaas/v1alpha1/index.ts";
import { counted, present, withCrowding } from "#controllers/objects/index.ts";

import { availabilityText } from "../plan/data.ts";
import type { DeploymentPlan } from "../plan/deployments.ts";
import { conditionOf, isOfPods } from "./runtime.ts";

/** A message describes at most this many classes. */
const NAMED_MAX = 3;

/** An unknown failure may be the smallest, so only None comes before it. */
const SMALLEST_FIRST = ["None", undefined, "Pod", "Node", "Zone"] as const;

/**
 * FullyReplicated, unless no class serves data; ReplicasApart, if one has several replicas; and
 * Converting while a class is converted.
 */
export function replicationConditions(
  runtimes: readonly ClassRuntime[],
  plans: readonly DeploymentPlan[],
): readonly ConditionDraft[] {
  const staying = runtimes.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const converting = staying
    .flatMap(({ status }) => status?.conditions ?? [])
    .filter(({ type }) => type === types.CONVERTING);
  const reports = [...staying.flatMap(runtimeReports), ...plans.flatMap(groupReports)];
  const apart = worstOf(staying.flatMap(apartReports));
  const whole = fullyReplicated(reports);
  return [...(whole === undefined ? [] : withCrowding(whole, apart)), ...joined(converting)];
}

/** The largest failure that the data of all these runtimes survives, unless they are stopped. */
export function survivedByAll(runtimes: readonly ClassRuntime[]): SurvivedFailure | undefined {
  const reported = runtimes
    .filter(
      ({ metadata, spec }) => metadata.deletionTimestamp === undefined && spec.state !== "Disabled",
    )
    .map(({ status }) => status?.survives);
  return SMALLEST_FIRST.find((failure) => reported.includes(failure));
}

/**
 * The copies of one deployment, and its availability. `isApplied` is false while an edit is refused
 * or held: the copies that exist then belong to another plan.
 */
export function replicationFields(
  plan: DeploymentPlan,
  isApplied: boolean,
): Pick<DeploymentStatus, "copies" | "survives" | "plannedAvailability" | "achievedAvailability"> {
  const { data, group, runtimes } = plan;
  const runtime = runtimes[0]?.existing;
  const copies =
    group === undefined ? runtime?.status?.collection?.copies : group.existing?.status?.copies;
  const existing = runtimes.flatMap((one) => one.existing ?? []);
  const survives = survivedByAll(existing);
  if (data === undefined) return present({ copies, survives });
  const reporter = group === undefined ? runtime : group.existing;
  const { replicas } = data.running;
  const isWhole = reporter && conditionOf(reporter, types.FULLY_REPLICATED)?.status === "True";
  const isAchieved = isApplied && isWhole === true && copies?.endsWith(`/${replicas}`) === true;
  // The plan assumes that replicas fail independently, which those on one node do not.
  const isApart = existing
    .flatMap(apartReports)
    .every(({ reason }) => reason === REASONS.Available);
  const plannedAvailability = availabilityText(data.availability);
  const measured = existing.flatMap(({ status }) => status?.nfr?.availability ?? []).map(Number);
  const lowest = availabilityText(Math.min(data.availability, ...measured));
  const achievedAvailability = isAchieved && isApart ? lowest : undefined;
  return present({ copies, survives, plannedAvailability, achievedAvailability });
}

/** The group reports on data with several sites; a site adds only why its pods do not run. */
function runtimeReports(runtime: ClassRuntime): readonly ConditionDraft[] {
  const { spec } = runtime;
  if (spec.state === "Disabled") return [];
  const seen = conditionOf(runtime, types.FULLY_REPLICATED);
  if (spec.collection?.group === undefined) return [seen ?? unreported(spec.class)];
  return seen?.status === "False" && isOfPods(seen.reason) ? [seen] : [];
}

function apartReports(runtime: ClassRuntime): readonly ConditionDraft[] {
  const { state, collection, class: cls } = runtime.spec;
  if (state === "Disabled") return [];
  const seen = conditionOf(runtime, types.REPLICAS_APART);
  if (seen !== undefined) return [seen];
  const isAwaited = collection?.group === undefined && (collection?.replicas ?? 1) > 1;
  return isAwaited ? [{ ...unreported(cls), type: types.REPLICAS_APART }] : [];
}

function groupReports({ group, disabled, class: cls }: DeploymentPlan): readonly ConditionDraft[] {
  if (group === undefined || disabled) return [];
  const existing: OdgmGroup | undefined = group.existing;
  const seen = existing && conditionOf(existing, types.FULLY_REPLICATED);
  if (seen === undefined) return [unreported(cls)];
  const copies = existing?.status?.copies?.replace("/", " of ") ?? "an unknown number of";
  return [{ ...seen, message: `class ${cls} has ${copies} copies: ${seen.message}` }];
}

function unreported(cls: string): ConditionDraft {
  const message = `class ${cls}: its copies have not been reported yet`;
  return {
    type: types.FULLY_REPLICATED,
    status: "Unknown",
    reason: REASONS.WaitingForChildren,
    message,
  };
}

function fullyReplicated(reports: readonly ConditionDraft[]): ConditionDraft | undefined {
  const worst = worstOf(reports);
  if (worst?.status !== "True") return worst;
  const message = `the data of ${counted(reports.length, "deployment")} has all planned copies`;
  return { ...worst, reason: REASONS.Available, message };
}

/** One condition for those reports that have the worst status. */
function worstOf(reports: readonly ConditionDraft[]): ConditionDraft | undefined {
  return ["False", "Unknown", "True"]
    .flatMap((wanted) => joined(reports.filter(({ status }) => status === wanted)))
    .at(0);
}

/** One condition for several of the same type and status. A cause in the pods comes first. */
function joined(found: readonly ConditionDraft[]): readonly ConditionDraft[] {
  const sorted = found.toSorted((a, b) => Number(isOfPods(b.reason)) - Number(isOfPods(a.reason)));
  const [first] = sorted;
  if (first === undefined) return [];
  const messages = [...new Set(sorted.map(({ message }) => message))];
  const more = messages.length > NAMED_MAX ? [`and ${messages.length - NAMED_MAX} more`] : [];
  const { type, status, reason } = first;
  return [{ type, status, reason, message: [...messages.slice(0, NAMED_MAX), ...more].join("; ") }];
}
