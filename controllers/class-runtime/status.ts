// Computes the status of a ClassRuntime from the observed state, never from what was only
// requested. The reason of a problem in a child (a pod, a Deployment, the collection) becomes the
// reason of Ready.

import type { Pod } from "kubernetes-types/core/v1.js";

import { conditions as types, LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import type { Condition, ConditionDraft, FieldProblem } from "#api/meta/index.ts";
import type {
  ClassRuntimeStatus,
  CollectionSummary,
  FunctionStatus,
  OdgmCollection,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import type { FieldRefusal, Halt, Warning } from "#controllers/objects/index.ts";
import {
  atOrigins,
  counted,
  describeProblems,
  mirrorPodFaults,
  mirrorRetainedData,
  nonEmpty,
  present,
  ready,
  refusedFields,
  statusProblems,
} from "#controllers/objects/index.ts";

import type { FunctionPlan, ObservedRuntime, RuntimePlan } from "./plan.ts";
import { workloadFields } from "./plan/knative.ts";
import { functionChildName } from "./render/names.ts";
import { addressOf, elsewhere } from "./status/address.ts";
import { callsStatus } from "./status/calls.ts";
import { withConnections } from "./status/connections.ts";
import { COLLECTION_ORIGINS } from "./status/field-origins.ts";
import { goalsEvents, goalsStatus } from "./status/goals.ts";
import { metEvents, type GoalsEvent } from "./status/goals-met.ts";
import { judgeKnativeService } from "./status/knative.ts";
import { protectionStatus } from "./status/protection.ts";
import { replicationConditions } from "./status/replication.ts";
import { routeTroubles } from "./status/route.ts";
import { migrationCountsOf, withRemovedMigrations } from "./status/migrations.ts";
import { asleepSummary, healthInSleep, sleepMessage } from "./status/sleep.ts";
import { upgradeConditions } from "./status/upgrade.ts";
import { withUrlRefusal } from "./status/url-refusal.ts";
import { runtimeWarning } from "./status/warning.ts";
import { judgeWorkload, type WorkloadHealth } from "./status/workload.ts";

/** Status fields besides conditions and observedGeneration. */
export type ClassRuntimeFields = Omit<ClassRuntimeStatus, "observedGeneration" | "conditions">;

/** The fields, conditions and Events of a ClassRuntime's status. */
export interface ClassRuntimeStatusDraft {
  readonly fields: ClassRuntimeFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly (GoalsEvent | Warning)[];
}

/** The part of a pass's outcome that the status depends on. */
export interface PassOutcome {
  readonly kind: "applied" | "refused" | "held" | "failed" | "finalizing";
  readonly refusal?: FieldRefusal;
  /** The error message of a `failed` pass. */
  readonly message?: string;
  /**
   * For a `failed` pass, `complete` means that the children were applied and a bundle's call
   * failed.
   */
  readonly changeSet?: { readonly complete: boolean };
}

/** Computes the status of the ClassRuntime. */
export function computeStatus(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  outcome: PassOutcome,
  deferNewFormats = false,
): ClassRuntimeStatusDraft {
  const functions = plan.functions.map((fn) =>
    withUrlRefusal(withRemovedMigrations(judgeFunction(observed, fn, plan.nowMs), observed), fn),
  );
  const functionsReady = functionsCondition(plan, functions);
  const dataReady = dataCondition(plan, observed.collection);
  const goals = goalsStatus(observed, plan);
  const calls = callsStatus(observed);
  const retained = mirrorRetainedData(observed.runtime, [observed.collection]);
  const isHalted = outcome.kind === "refused" || plan.halt !== undefined;
  const rules = protectionStatus(observed, plan, isHalted);
  const troubles = troublesOf(observed, functionsReady, dataReady);
  // Ready waits for the rules, so that a finished rollout means that they are enforced.
  const waits =
    rules?.condition.status === "False" ? [rules.condition] : routeTroubles(observed, plan);
  return {
    fields: present({
      acceptedGeneration:
        outcome.kind === "applied" || hasCallFailed(outcome)
          ? (observed.runtime.metadata.generation ?? 0)
          : observed.runtime.status?.acceptedGeneration,
      problems: statusProblems(problemsOf(observed, plan, outcome)),
      template: plan.isKnative ? ("Knative" as const) : plan.template,
      templateReason: plan.isKnative
        ? `${plan.templateReason}; Deployments and data pods follow ${plan.template}`
        : plan.templateReason,
      address: addressOf(observed)?.path,
      functions: functions.length === 0 ? undefined : functions.map((fn) => fn.status),
      methods: nonEmpty(plan.methods),
      indexes: nonEmpty(plan.indexes),
      codeRevision: plan.codeRevision,
      migrations: migrationCountsOf(observed),
      collection: collectionSummary(observed.collection),
      survives: observed.collection?.status?.survives,
      confirmedRules: rules?.confirmedRules,
      nfr: goals.nfr,
    }),
    conditions: [
      ...summary(
        observed,
        { ...plan, halt: plan.halt ?? codeWaitOf(plan, outcome) },
        functions,
        troubles.length === 0 ? waits : troubles,
      ),
      functionsReady,
      dataReady,
      ...replicationConditions(observed.collection),
      ...retained.conditions,
      ...goals.conditions,
      ...(rules === undefined ? [] : [rules.condition, ...rules.warnings]),
      ...runtimeWarning(observed.runtime, plan.methods),
      ...upgradeConditions(observed, deferNewFormats),
      ...calls.conditions,
      ...mirrorPodFaults([observed.collection]),
    ],
    events: [
      ...goalsEvents(observed, plan),
      ...metEvents(observed.runtime, goals.conditions),
      ...calls.events,
      ...retained.events,
    ],
  };
}

/** The owning package shows only Ready, so Ready must say why a bundle could not be copied. */
function codeWaitOf({ codeWait }: RuntimePlan, outcome: PassOutcome): Halt | undefined {
  if (codeWait === undefined || !hasCallFailed(outcome)) return codeWait;
  const message = `${codeWait.message} failed: ${outcome.message ?? ""}`;
  return { ...codeWait, reason: REASONS.ApplyFailed, message };
}

function hasCallFailed({ kind, changeSet }: PassOutcome): boolean {
  return kind === "failed" && changeSet?.complete === true;
}

interface JudgedFunction {
  readonly status: FunctionStatus;
  readonly health: WorkloadHealth | undefined;
}

function judgeFunction(observed: ObservedRuntime, fn: FunctionPlan, nowMs: number): JudgedFunction {
  const name = fn.spec.name;
  if (!fn.served) {
    const message = "disabled: it has no pods and is not called";
    const status = { name, condition: "Down", ready: false, reason: REASONS.Disabled, message };
    return { status: status as FunctionStatus, health: undefined };
  }
  if (fn.scale === undefined && fn.knative === undefined) {
    const status: FunctionStatus = present({
      name,
      condition: "Running" as const,
      ready: true,
      url: fn.url,
      message:
        fn.url === undefined
          ? "runs inside the data pods"
          : "runs at an external URL; its health is not monitored",
    });
    return { status, health: undefined };
  }
  const deployment = observed.deployments.get(
    functionChildName(observed.runtime, "Deployment", name),
  );
  const pods = podsOf(observed, name);
  const { knative } = fn;
  // During a switch the new workload is judged, because only that one follows the spec.
  const isKnative = knative?.wanted === "Knative";
  const running = isKnative
    ? judgeKnativeService(knative.live, podsOf(observed, name, LABELS.knativeFunction))
    : healthInSleep(judgeWorkload(deployment, pods), fn.sleep);
  const seen = withConnections(running, { observed, fn, deployment, pods, nowMs });
  const health = isKnative
    ? seen
    : withBlockedRollback(withRollback(withCanary(seen, fn), fn, observed), fn);
  const isAbsent = (isKnative ? knative.live : deployment) === undefined;
  const isSwitching = knative !== undefined && knative.serving !== knative.wanted;
  const sleep = knative?.serving === "Knative" ? undefined : fn.sleep;
  return {
    health,
    status: present({
      name,
      condition: isSwitching ? ("Deploying" as const) : conditionOf(isAbsent, health),
      ready: health.settled,
      reason: health.trouble?.reason,
      replicas: health.replicas,
      readyReplicas: health.ready,
      url: fn.url,
      sleep: sleep?.state,
      ...workloadFields(knative),
      frozenProtocol: fn.isFrozen === true ? fn.protocol : undefined,
      message: health.trouble?.message ?? sleepMessage(sleep) ?? frozenMessage(fn),
      canary: fn.canary?.record,
      rollback: fn.rollback?.record,
    }),
  };
}

function frozenMessage({ isFrozen, knative }: FunctionPlan): string | undefined {
  if (knative?.serving === "Knative") return undefined;
  return isFrozen === true ? "frozen: its pods keep their version and their number" : undefined;
}

/** Explains in the health message that a canary holds the rollout on purpose. */
function withCanary(health: WorkloadHealth, { canary }: FunctionPlan): WorkloadHealth {
  const isServing = health.ready > health.replicas && health.trouble?.failing === false;
  if (canary?.isHeld !== true || !isServing) return health;
  const message =
    "one pod runs the new version; the rest follow if its calls stay good for a few minutes";
  return { ...health, trouble: { reason: REASONS.Progressing, message, failing: false } };
}

/**
 * After a rollback, ready pods belong to the last good version, so they do not make the current
 * version healthy.
 */
function withRollback(
  health: WorkloadHealth,
  { rollback }: FunctionPlan,
  { runtime }: ObservedRuntime,
): WorkloadHealth {
  if (rollback === undefined) return health;
  const { message: failure, exceptions } = rollback.record;
  // Conditions reach Events and Argo CD, so they leave out the error texts that rules protect.
  const { allow } = runtime.spec.resolvedClass ?? {};
  const shown = allow === undefined ? exceptions : `see "oaas logs ${runtime.spec.class}"`;
  const why = exceptions === undefined ? failure : `${failure}; its exceptions: ${shown}`;
  const message = `the last good version runs until the next edit; the present one failed: ${why}`;
  const trouble = { reason: REASONS.RolledBack, message, failing: true, stalled: true } as const;
  return { ...health, settled: false, trouble };
}

/** A failed version that must stay needs a fix from the user, even if its pods are ready. */
function withBlockedRollback(health: WorkloadHealth, fn: FunctionPlan): WorkloadHealth {
  if (fn.blockedRollback === undefined) return health;
  const message =
    "the present version is not rolled back, because the previous one lacks its migrations; " +
    `deploy a fix that keeps them. It failed: ${fn.blockedRollback}`;
  const reason = REASONS.RollbackBlocked;
  return { ...health, settled: false, trouble: { reason, message, failing: true, stalled: true } };
}

function conditionOf(
  absent: boolean,
  health: WorkloadHealth,
): FunctionStatus["condition"] & string {
  if (absent) return "Pending";
  if (health.settled) return "Running";
  if (health.trouble?.reason === REASONS.ConnectionFailed) return "Down";
  return health.trouble?.failing === true && health.ready === 0 ? "Down" : "Deploying";
}

function podsOf(
  observed: ObservedRuntime,
  functionName: string,
  label: string = LABELS.function,
): readonly Pod[] {
  const wanted = labelValue(functionName);
  return observed.pods.filter((pod) => pod.metadata?.labels?.[label] === wanted);
}

function functionsCondition(
  plan: RuntimePlan,
  functions: readonly JudgedFunction[],
): ConditionDraft {
  const troubled = functions.filter((fn) => fn.health !== undefined && !fn.health.settled);
  const served = plan.functions.filter((fn) => fn.served).length;
  if (troubled.length === 0) {
    return {
      type: types.FUNCTIONS_READY,
      status: "True",
      reason: served === 0 && plan.functions.length > 0 ? REASONS.Disabled : REASONS.Available,
      message: `${served} of ${counted(plan.functions.length, "function")} served`,
    };
  }
  // Report a failing function before one that is only starting.
  const worst = troubled.find((fn) => fn.health?.trouble?.failing === true) ?? troubled[0];
  const others = troubled.length - 1;
  const more = others === 0 ? "" : `; ${others} more not ready`;
  return {
    type: types.FUNCTIONS_READY,
    status: "False",
    reason: worst?.health?.trouble?.reason ?? REASONS.WaitingForPods,
    message: `function ${worst?.status.name ?? ""}: ${worst?.status.message ?? ""}${more}`,
  };
}

function dataCondition(plan: RuntimePlan, collection: OdgmCollection | undefined): ConditionDraft {
  const draft = (status: ConditionDraft["status"], reason: string, message: string) => ({
    type: types.DATA_READY,
    status,
    reason,
    message,
  });
  if (plan.collection === undefined) {
    return draft("True", REASONS.Available, "a class without data");
  }
  if (plan.collection.nodes === 0) {
    return draft("True", REASONS.Disabled, "the data pods are stopped; their claims keep the data");
  }
  if (collection === undefined) {
    return draft("False", REASONS.WaitingForData, "the collection is not created yet");
  }
  const seen = currentCondition(collection, types.DATA_READY);
  if (seen === undefined) {
    return draft("False", REASONS.WaitingForData, "the collection has not reported yet");
  }
  return draft(seen.status, seen.reason, seen.message);
}

/** The collection's condition, if it is about the present spec. */
function currentCondition(collection: OdgmCollection, type: string): Condition | undefined {
  const seen = collection.status?.observedGeneration ?? -1;
  if (seen < (collection.metadata.generation ?? 0)) return undefined;
  return collection.status?.conditions?.find((condition) => condition.type === type);
}

function collectionSummary(collection: OdgmCollection | undefined): CollectionSummary | undefined {
  if (collection === undefined) return undefined;
  const { partitions, replicas, nodes, shardType } = effectiveOdgmCollection(collection.spec);
  return present({
    name: collection.metadata.name ?? "",
    partitions,
    readyPartitions: collection.status?.partitions?.serving,
    copies: collection.status?.copies,
    objectIds: collection.status?.objectIds,
    replicas,
    nodes,
    shardType,
  });
}

/**
 * The problems, most serious first. Unavailable data comes before problems of functions, unless it
 * is still being created and has never served.
 */
function troublesOf(
  { collection }: ObservedRuntime,
  functions: ConditionDraft,
  data: ConditionDraft,
): readonly ConditionDraft[] {
  const hasServed = collection?.status?.assignmentGeneration !== undefined;
  const parts = hasServed || isFailing(data) ? [data, functions] : [functions, data];
  const troubles = parts.filter((part) => part.status !== "True");
  // Data pods that cannot reach each other may be the reason why the data does not serve.
  return data.status === "True"
    ? troubles
    : [...troubles, ...mirrorPodFaults([collection], [types.CONNECTIONS_FAILING])];
}

/** Computes Ready, and Reconciling or Stalled if they are true. */
function summary(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  functions: readonly JudgedFunction[],
  troubles: readonly ConditionDraft[],
): readonly ConditionDraft[] {
  const { halt } = plan;
  const [unready] = troubles;
  const message = troubles.map((trouble) => trouble.message).join("; ");
  if (halt?.kind === "held") {
    const status = unready === undefined && halt.reason === REASONS.Suspended ? "True" : "False";
    const also = unready === undefined ? "" : `; ${message}`;
    const held = ready(status, halt.reason, halt.message + also);
    return isFailing(held) ? [held] : [held, { ...held, type: types.RECONCILING, status: "True" }];
  }
  const { codeWait } = plan;
  const stalled =
    codeWait?.kind === "refused"
      ? ({ status: "True", reason: codeWait.reason, message: codeWait.message } as const)
      : stalledBelow(observed.collection);
  if (stalled !== undefined) {
    return [ready("False", stalled.reason, stalled.message), { ...stalled, type: types.STALLED }];
  }
  if (unready === undefined) {
    const asleep = asleepSummary(functions.map((fn) => fn.status));
    if (asleep !== undefined) return [ready("True", REASONS.Asleep, asleep + elsewhere(observed))];
    const disabled = observed.runtime.spec.state === "Disabled";
    return disabled
      ? [ready("True", REASONS.Disabled, "spec.state is Disabled: nothing is served")]
      : [ready("True", REASONS.Available, `functions and data are served${elsewhere(observed)}`)];
  }
  const draft = ready("False", unready.reason, message);
  const stuck = functions.find(({ health }) => health?.trouble?.stalled === true);
  if (stuck?.health?.trouble !== undefined) {
    const { reason, message: why } = stuck.health.trouble;
    const told = `function ${stuck.status.name}: ${why}`;
    return [draft, { type: types.STALLED, status: "True", reason, message: told }];
  }
  const failing = plan.functions.length > 0 && isFailing(unready);
  return failing ? [draft] : [draft, { ...draft, type: types.RECONCILING, status: "True" }];
}

const passing: ReadonlySet<string> = new Set([
  REASONS.Pending,
  REASONS.Progressing,
  REASONS.WaitingForPods,
  REASONS.WaitingForData,
  REASONS.WaitingForChildren,
  REASONS.WaitingForDependency,
  REASONS.Unconfirmed,
  REASONS.Formatting,
  REASONS.Moving,
  REASONS.Resyncing,
]);

/** True if the condition reports a failure, as opposed to work in progress. */
function isFailing(condition: ConditionDraft): boolean {
  return !passing.has(condition.reason);
}

/** The collection's Stalled condition, reported as the runtime's own. */
function stalledBelow(
  collection: OdgmCollection | undefined,
): { readonly status: "True"; readonly reason: string; readonly message: string } | undefined {
  if (collection === undefined) return undefined;
  const stalled = currentCondition(collection, types.STALLED);
  if (stalled?.status !== "True") return undefined;
  const name = collection.metadata.name ?? "";
  const problems = problemsBelow(collection);
  const why = problems.length === 0 ? stalled.message : describeProblems(problems);
  return {
    status: "True",
    reason: REASONS.ChildStalled,
    message: `OdgmCollection ${name}: ${stalled.reason}: ${why}`,
  };
}

/** The problems that Ready reports: first those of this runtime, then those of its collection. */
function problemsOf(
  { collection }: ObservedRuntime,
  { halt, codeWait }: RuntimePlan,
  { refusal }: PassOutcome,
): readonly FieldProblem[] {
  const own = refusal ?? halt ?? codeWait;
  if (own !== undefined) return refusedFields(own);
  return collection === undefined ? [] : problemsBelow(collection);
}

/** The fields that stall the collection, with the paths of this runtime. */
function problemsBelow(collection: OdgmCollection): readonly FieldProblem[] {
  if (currentCondition(collection, types.STALLED)?.status !== "True") return [];
  return atOrigins(collection.status?.problems ?? [], COLLECTION_ORIGINS);
}
