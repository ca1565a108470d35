// Chooses the version of a function that runs: the one in the spec, possibly as a canary
// (canary.ts), or the last good one after a rollback (rollback.ts).

import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import { ANNOTATIONS, conditions as types, LABELS, labelValue } from "#api/meta/index.ts";
import { effectiveEnforcement } from "#api/oaas/v1alpha1/index.ts";

import { functionChildName } from "../render/names.ts";
import { mountsBundle } from "./bundle.ts";
import { WINDOW_CLEAR_MS, planCanary, type CanaryInput } from "./canary.ts";
import { goalsOf } from "./goals/class-goals.ts";
import { freshFigures, lagOf } from "./goals/figures.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";
import { hasNewerMigrations, planRollback, versionOf, type Versions } from "./rollback.ts";
import { sourceOf } from "./source.ts";

/**
 * Adds the canary and the rollback, if any, to a function's plan. While a rollback is in force, the
 * plan has the protocol and timeout of the good version. `bindings` are the names under which the
 * function is called.
 */
export function planVersion(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  bindings: readonly string[],
  now: Date,
): FunctionPlan {
  if (fn.scale === undefined || fn.isFrozen === true) return fn;
  const { spec, status } = observed.runtime;
  const before = status?.functions?.find(({ name }) => name === fn.spec.name);
  const versions = { ...collectVersions(observed, fn), recordedRollback: before?.rollback };
  const goals = goalsOf(fn.spec, spec.requirements);
  const calls = usableCallMetrics(observed, bindings, now.getTime());
  const lagMs = lagOf(observed.measured?.figures);
  const scrapeMs = observed.measured?.figures?.scrapeMs ?? 0;
  const canary = planCanary(
    { ...versions, recordedCanary: before?.canary, goals, calls, lagMs, scrapeMs },
    now.getTime(),
  );
  const regression =
    canary?.regression === undefined
      ? undefined
      : { message: canary.regression, replicaSet: canary.record.replicaSet };
  const rollback = planRollback(versions, now, regression);
  const planned = canary === undefined ? fn : { ...fn, canary };
  const blockedRollback = canary?.record.regression;
  if (blockedRollback !== undefined) return { ...planned, blockedRollback };
  if (rollback === undefined) return planned;
  // The canary has checked the migrations of its own old version, whose pods may be gone.
  const isPodFault = rollback.template === undefined && regression === undefined;
  if (isPodFault && hasNewerMigrations(versions, rollback.record.replicaSet)) {
    return { ...planned, blockedRollback: rollback.record.message };
  }
  const { protocol = fn.protocol, timeoutMs = fn.timeoutMs } = rollback.template
    ? rollback.record
    : {};
  return { ...planned, rollback, protocol, timeoutMs };
}

function collectVersions(
  observed: ObservedRuntime,
  fn: FunctionPlan,
): Omit<Versions, "recordedRollback"> {
  const { runtime, deployments, pods, replicaSets = [] } = observed;
  const { name, provision } = fn.spec;
  const { generation = 0 } = runtime.metadata;
  const deployment = deployments.get(functionChildName(runtime, "Deployment", name));
  const isOurs = ({ metadata }: { readonly metadata?: ObjectMeta }): boolean =>
    metadata?.labels?.[LABELS.function] === labelValue(name);
  const source = sourceOf(provision?.code, observed.sources);
  const bundle = provision?.code?.bundle;
  const template = deployment?.spec?.template;
  const isCodeDeployed =
    bundle === undefined
      ? template?.metadata?.annotations?.[ANNOTATIONS.classSource] === source
      : mountsBundle(template?.spec, runtime, bundle);
  return {
    wantedVersion: versionOf(generation, source),
    isEdited: runtime.status?.acceptedGeneration !== generation || !isCodeDeployed,
    deployment,
    pods: pods.filter(isOurs),
    replicaSets: replicaSets.filter(isOurs),
  };
}

/** The function's call metrics, if they are fresh and can be used to judge a version. */
function usableCallMetrics(
  { runtime, measured, collection }: ObservedRuntime,
  bindings: readonly string[],
  nowMs: number,
): CanaryInput["calls"] {
  const figures = freshFigures(measured, nowMs);
  const { mode } = effectiveEnforcement(runtime.spec.enforcement);
  if (figures === undefined || mode === "Disabled") return undefined;
  // Calls also fail while the class's data is unavailable, which is not the version's fault. Ignore
  // the metrics until such an outage has left their window.
  const data = collection?.status?.conditions?.find(({ type }) => type === types.DATA_READY);
  const isDataSteady =
    data === undefined ||
    (data.status === "True" &&
      figures.atMs - Date.parse(data.lastTransitionTime) >= WINDOW_CLEAR_MS + lagOf(figures));
  if (!isDataSteady) return undefined;
  const own = <T>(all: ReadonlyMap<string, T> = new Map()): ReadonlyMap<string, T> =>
    new Map([...all].filter(([name]) => bindings.includes(name)));
  return { atMs: figures.atMs, calls: own(figures.calls), runs: own(figures.runs) };
}
