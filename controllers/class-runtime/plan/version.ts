// Which version of a function runs: that of the spec, possibly as a canary, or the last good one.

import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import { ANNOTATIONS, conditions as types, LABELS, labelValue } from "#api/meta/index.ts";
import { effectiveEnforcement } from "#api/oaas/v1alpha1/index.ts";

import { functionChildName } from "../render/names.ts";
import type { CanaryInput } from "./canary.ts";
import { CLEAR_MS, planCanary } from "./canary.ts";
import { goalsOf } from "./goals/class-goals.ts";
import { freshFigures, lagOf, sumCalls } from "./goals/figures.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";
import type { Versions } from "./rollback.ts";
import { planRollback, versionOf } from "./rollback.ts";
import { sourceOf } from "./source.ts";

/** The function with its canary or rollback; it is called under the names of `bindings`. */
export function planVersion(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  bindings: readonly string[],
  now: Date,
): FunctionPlan {
  if (fn.scale === undefined) return fn;
  const { spec, status } = observed.runtime;
  const before = status?.functions?.find(({ name }) => name === fn.spec.name);
  const versions = { ...versionsOf(observed, fn), told: before?.rollback };
  const goals = goalsOf(fn.spec, spec.requirements);
  const calls = callsOf(observed, bindings, now.getTime());
  const lagMs = lagOf(observed.measured?.figures);
  const canary = planCanary(
    { ...versions, canary: before?.canary, goals, calls, lagMs },
    now.getTime(),
  );
  const regression =
    canary?.fault === undefined
      ? undefined
      : { message: canary.fault, replicaSet: canary.told.replicaSet };
  const rollback = planRollback(versions, now, regression);
  const planned = canary === undefined ? fn : { ...fn, canary };
  if (rollback === undefined) return planned;
  const { protocol = fn.protocol, timeoutMs = fn.timeoutMs } = rollback.template
    ? rollback.told
    : {};
  return { ...planned, rollback, protocol, timeoutMs };
}

function versionsOf(observed: ObservedRuntime, fn: FunctionPlan): Omit<Versions, "told"> {
  const { runtime, deployments, pods, replicaSets = [] } = observed;
  const { name, provision } = fn.spec;
  const { generation = 0 } = runtime.metadata;
  const deployment = deployments.get(functionChildName(runtime, "Deployment", name));
  const isOurs = ({ metadata }: { readonly metadata?: ObjectMeta }): boolean =>
    metadata?.labels?.[LABELS.function] === labelValue(name);
  const source = sourceOf(provision?.code, observed.sources);
  const deployed = deployment?.spec?.template.metadata?.annotations?.[ANNOTATIONS.classSource];
  return {
    wanted: versionOf(generation, source),
    isEdited: runtime.status?.acceptedGeneration !== generation || deployed !== source,
    deployment,
    pods: pods.filter(isOurs),
    replicaSets: replicaSets.filter(isOurs),
  };
}

function callsOf(
  { runtime, measured, collection }: ObservedRuntime,
  bindings: readonly string[],
  nowMs: number,
): CanaryInput["calls"] {
  const figures = freshFigures(measured, nowMs);
  const { mode } = effectiveEnforcement(runtime.spec.enforcement);
  if (figures === undefined || mode === "Disabled") return undefined;
  // Calls that fail for lack of their objects say nothing about a version.
  const data = collection?.status?.conditions?.find(({ type }) => type === types.DATA_READY);
  const isDataSteady =
    data === undefined ||
    (data.status === "True" &&
      figures.atMs - Date.parse(data.lastTransitionTime) >= CLEAR_MS + lagOf(figures));
  if (!isDataSteady) return undefined;
  const seen = sumCalls(bindings.flatMap((name) => figures.calls.get(name) ?? []));
  return { atMs: figures.atMs, seen };
}
