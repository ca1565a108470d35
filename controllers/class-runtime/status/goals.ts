// The status of goals: measured and wanted values, the resulting decisions, and the state that
// enforcement must remember. Figures change with every measurement, so they are rewritten only from
// time to time, or when they change a goal's verdict.

import { conditions as types, REASONS } from "#api/meta/index.ts";
import type { Condition, ConditionDraft } from "#api/meta/index.ts";
import type {
  EnforcementDimension,
  NfrDecision,
  NfrObservation,
  NfrStatus,
} from "#api/oaas/v1alpha1/index.ts";
import { compareText, nonEmpty, present } from "#controllers/objects/index.ts";

import type { ObservedRuntime, RuntimePlan } from "../plan.ts";
import type { ClassGoals } from "../plan/goals/class-goals.ts";
import { sumCalls } from "../plan/goals/figures.ts";
import { hasGoals } from "../plan/goals/judge.ts";
import type { Measurement } from "../plan/goals/measurement.ts";
import { decimal, formatTime, writeApplied, writeMemory } from "../plan/goals/memory.ts";
import { entryOf } from "../plan/goals/raised.ts";
import type { RaisePlan } from "../plan/goals/raises.ts";
import { formatAmount } from "../plan/goals/requests.ts";
import { isWatched, metCondition, summaryOf, type GoalsEvent } from "./goals-met.ts";

/** The status fields and conditions of goals. */
export interface GoalsStatus {
  readonly nfr: NfrStatus | undefined;
  readonly conditions: readonly ConditionDraft[];
}

/** The metrics in the status of a class with goals are refreshed at least this often. */
const REFRESH_MS = 60_000;
/** The refresh interval of the figures of a class without goals. */
const REFRESH_IDLE_MS = 300_000;
/** Among fewer calls, a single failure would decide the availability of a class. */
const AVAILABILITY_CALLS_MIN = 20;
const MESSAGE_MAX = 2_000;

/** The status of the goals: measured and wanted values, and the state of their enforcement. */
export function goalsStatus(observed: ObservedRuntime, plan: RuntimePlan): GoalsStatus {
  const { goals, raises } = plan;
  const before = observed.runtime.status;
  const next = {
    nfr: nfrOf(goals, raises, before?.nfr),
    conditions: conditionsOf(observed, goals),
  };
  return isStillTold(next, before, goals) ? lastTold(next, before) : next;
}

/** One Event for each step that this pass has decided on. */
export function goalsEvents(
  { runtime }: ObservedRuntime,
  { goals, raises }: RuntimePlan,
): readonly GoalsEvent[] {
  const scaled = goals.functions.flatMap(
    ({ name, decision, isEnforced }): readonly NfrDecision[] => {
      if (!isEnforced || decision?.memory.changedMs !== raises.nowMs) return [];
      const step = writeApplied(name, decision.memory, decision.why);
      const previous = entryOf(runtime.status?.nfr?.applied, step)?.target;
      return previous === step.target ? [] : [present({ ...step, previous })];
    },
  );
  return [...scaled, ...raises.unreported].map((step) => {
    const { name, dimension, previous, target, basis = "" } = step;
    const from = previous === undefined ? "" : ` from ${formatTarget(dimension, previous)}`;
    return {
      type: step.reverted === true ? "Warning" : "Normal",
      reason: REASONS.NfrApplied,
      action: "Scale",
      message: `${name}: ${dimension}${from} to ${formatTarget(dimension, target)}: ${basis}`,
    };
  });
}

function formatTarget(dimension: EnforcementDimension, target: number): string {
  if (dimension === "FunctionCpu") return formatAmount("cpu", target);
  return dimension === "FunctionMemory" ? formatAmount("memory", target) : String(target);
}

type Before = ObservedRuntime["runtime"]["status"];

function lastTold(next: GoalsStatus, before: Before): GoalsStatus {
  const conditions = next.conditions.map((draft) => {
    const recorded = conditionBefore(before, draft.type);
    return recorded === undefined ? draft : { ...draft, message: recorded.message };
  });
  return { nfr: before?.nfr, conditions };
}

function isStillTold(next: GoalsStatus, before: Before, goals: ClassGoals) {
  const { figures } = goals;
  const [recorded] = before?.nfr?.observed ?? [];
  if (figures === undefined || recorded?.time === undefined) return false;
  const ageMs = figures.atMs - Date.parse(recorded.time);
  if (ageMs < 0 || ageMs >= (isWatched(goals) ? REFRESH_MS : REFRESH_IDLE_MS)) return false;
  return (
    textOf(next.nfr?.applied) === textOf(before?.nfr?.applied) &&
    textOf(next.nfr?.pending) === textOf(before?.nfr?.pending) &&
    textOf(next.nfr?.estimates) === textOf(before?.nfr?.estimates) &&
    textOf(next.nfr?.served) === textOf(before?.nfr?.served) &&
    next.nfr?.budget === before?.nfr?.budget &&
    textOf(next.nfr?.memory) === textOf(before?.nfr?.memory) &&
    textOf(namesOf(next.nfr)) === textOf(namesOf(before?.nfr)) &&
    next.conditions.every((draft) => {
      const condition = conditionBefore(before, draft.type);
      return condition?.status === draft.status && condition.reason === draft.reason;
    })
  );
}

/** Serializes a value independently of key order, because the API server sorts keys. */
function textOf(value: unknown): string {
  return JSON.stringify(value ?? null, (_key, part: unknown) =>
    typeof part === "object" && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => compareText(a, b)))
      : part,
  );
}

function namesOf(nfr: NfrStatus | undefined): readonly string[] {
  return (nfr?.observed ?? []).map(({ name }) => name);
}

function conditionBefore(before: Before, type: string): Condition | undefined {
  return before?.conditions?.find((condition) => condition.type === type);
}

function nfrOf(
  goals: ClassGoals,
  raises: RaisePlan,
  before: NfrStatus | undefined,
): NfrStatus | undefined {
  const measured = [...goals.functions, ...(goals.data === undefined ? [] : [goals.data])];
  const enforced = goals.functions.filter((fn) => fn.isEnforced);
  const nfr = present({
    // If there are no new figures, the previous ones are kept with their timestamp.
    observed:
      goals.figures === undefined && goals.mode !== "Disabled"
        ? nonEmpty(before?.observed)
        : nonEmpty(measured.flatMap((one) => observationOf(one, goals))),
    availability: availabilityOf(goals),
    capacity: goals.throughput.capacity,
    estimates: nonEmpty(goals.throughput.estimates),
    served: goals.throughput.served,
    recommended:
      goals.figures === undefined && goals.mode !== "Enforce"
        ? undefined
        : nonEmpty(recommendationsOf(goals, raises, before)),
    applied: nonEmpty([...enforced.flatMap((one) => appliedOf(one, before)), ...raises.raised]),
    pending: nonEmpty(raises.pending),
    budget: raises.budget,
    memory: nonEmpty(
      enforced.flatMap(({ name, decision }) =>
        decision === undefined ? [] : (writeMemory(name, decision.memory) ?? []),
      ),
    ),
    summary: summaryOf(goals),
  });
  return Object.keys(nfr).length === 0 ? undefined : nfr;
}

function observationOf(
  { name, seen, usage }: Measurement,
  { figures }: ClassGoals,
): readonly NfrObservation[] {
  const { okRps, refusedRps = 0, latencyMs, availability, backgroundDelayMs } = seen ?? {};
  const known = present({
    throughputRps: okRps === undefined ? undefined : decimal(okRps + refusedRps),
    latencyMs: latencyMs === undefined ? undefined : decimal(latencyMs),
    availability: availability === undefined ? undefined : share(availability),
    backgroundDelayMs: backgroundDelayMs === undefined ? undefined : decimal(backgroundDelayMs),
    cpuMillicores: usage.cpuMillicores === undefined ? undefined : Math.round(usage.cpuMillicores),
    memoryBytes: usage.memoryBytes === undefined ? undefined : Math.round(usage.memoryBytes),
  });
  if (figures === undefined || Object.keys(known).length === 0) return [];
  return [{ name, ...known, time: formatTime(figures.atMs) }];
}

function availabilityOf({ figures }: ClassGoals): string | undefined {
  const { calls = 0, failures = 0 } = sumCalls([...(figures?.calls.values() ?? [])]);
  return calls < AVAILABILITY_CALLS_MIN ? undefined : share(1 - failures / calls);
}

function share(value: number): string {
  return value.toFixed(6).replace(/\.?0+$/, "");
}

function recommendationsOf(
  { functions, figures }: ClassGoals,
  { proposals }: RaisePlan,
  before: NfrStatus | undefined,
): readonly NfrDecision[] {
  const replicas = functions.flatMap(({ name, decision, goals, sizing }) => {
    const { need } = sizing ?? {};
    const advice = need !== undefined && need.wanted >= (decision?.wanted ?? 0) ? need : decision;
    if (figures === undefined || advice === undefined || !hasGoals(goals)) return [];
    const { wanted, why: basis } = advice;
    return [{ name, dimension: "FunctionReplicas" as const, wanted, basis }];
  });
  return [...replicas, ...proposals].map(({ name, dimension, wanted: target, basis }) => {
    const recorded = entryOf(before?.recommended, { name, dimension });
    const since = recorded?.target === target ? recorded.time : undefined;
    const time = figures && (since ?? formatTime(figures.atMs));
    return present({ name, dimension, target, basis: basis.slice(0, 512), time });
  });
}

/** The decisions in force for a function. Each keeps its reason until its value changes. */
function appliedOf(
  { name, decision }: Measurement,
  before: NfrStatus | undefined,
): readonly NfrDecision[] {
  if (decision === undefined) return [];
  const why = decision.memory.changedMs === undefined ? "not changed by goals" : decision.why;
  const next = writeApplied(name, decision.memory, why.slice(0, 512));
  const recorded = entryOf(before?.applied, next);
  return [recorded?.target === next.target && recorded.time === next.time ? recorded : next];
}

function conditionsOf(observed: ObservedRuntime, goals: ClassGoals): readonly ConditionDraft[] {
  const seen = observedCondition(observed, goals);
  return [
    { type: types.NFR_OBSERVED, ...seen },
    { type: types.NFR_MET, ...metCondition(goals, seen) },
  ].map((draft) => ({ ...draft, message: draft.message.slice(0, MESSAGE_MAX) }));
}

function observedCondition(
  { measured, runtime }: ObservedRuntime,
  { mode, figures }: ClassGoals,
): Omit<ConditionDraft, "type"> {
  if (mode === "Disabled") {
    const message = "spec.enforcement.mode is Disabled";
    return { status: "Unknown", reason: REASONS.Disabled, message };
  }
  if (measured?.source === undefined) {
    const environment = runtime.spec.environment ?? "default";
    const message = `no Prometheus: name it in spec.prometheusUrl of Environment ${environment}`;
    return { status: "Unknown", reason: REASONS.NoData, message };
  }
  if (figures !== undefined) {
    const message = `measured by ${measured.source}`;
    return { status: "True", reason: REASONS.Observed, message };
  }
  if (measured.problem !== undefined) {
    return { status: "False", reason: REASONS.Unreachable, message: measured.problem };
  }
  const message = `${measured.source} has not been asked yet`;
  return { status: "Unknown", reason: REASONS.NoData, message };
}
