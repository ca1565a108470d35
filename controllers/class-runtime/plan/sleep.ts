// A function that scales to zero. The operator's scaler closes its Service and moves its Deployment
// between zero and one pod; this plan reads both back, as it does the count of an autoscaler. An
// edit wakes the old version first, so that a broken new one has a good one to fall back to.

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Service } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, FunctionSpec, SleepState } from "#api/oaas/v1alpha1/index.ts";
import { effectiveFunction, idleSecondsOf } from "#api/oaas/v1alpha1/index.ts";

import { functionChildName } from "../render/names.ts";
import type { FunctionPlan, ObservedRuntime, SleepPlan } from "./observed.ts";
import { versionOf } from "./rollback.ts";
import { sourceOf } from "./source.ts";

interface SleepFacts {
  /** The idle time before scaling to zero; undefined if the spec asks for at least one pod. */
  readonly idleSeconds: number | undefined;
  /** Digest of the present spec and source. */
  readonly edit: string;
  /** The pod template of the present spec is not applied. */
  readonly isHalted: boolean;
  /** The sleep state that the status records. */
  readonly recordedState: SleepState | undefined;
  readonly deployment: Deployment | undefined;
  readonly service: Service | undefined;
}

/** Calls wait this long for the first pod. After that, the pod is reported as missing. */
const WAKING_MS_MAX = 120_000;
const RECHECK_MS = 15_000;

/** Adds the sleep state to the plan of a function that scales to zero. */
export function withSleep(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  isHalted: boolean,
  now: Date,
): FunctionPlan {
  if (fn.scale === undefined) return fn;
  const { runtime, deployments, services, sources } = observed;
  const { name, provision } = fn.spec;
  const sleep = planSleep(
    {
      idleSeconds: idleSecondsOf(fn.spec),
      edit: versionOf(runtime.metadata.generation ?? 0, sourceOf(provision?.code, sources)),
      isHalted,
      recordedState: runtime.status?.functions?.find((one) => one.name === name)?.sleep,
      deployment: deployments.get(functionChildName(runtime, "Deployment", name)),
      service: services?.get(functionChildName(runtime, "Service", name)),
    },
    now,
  );
  return sleep === undefined ? fn : { ...fn, sleep };
}

function planSleep(facts: SleepFacts, now: Date): SleepPlan | undefined {
  const { deployment, service, edit, isHalted } = facts;
  const { metadata, spec, status } = deployment ?? {};
  const closedAt = service?.spec?.selector?.[LABELS.closedAt];
  const isClosed = closedAt !== undefined;
  // After `min` was raised, calls go on waiting until the first pod is ready.
  const former = isClosed || isHalted ? metadata?.labels?.[LABELS.idleSeconds] : undefined;
  if (facts.idleSeconds === undefined && former === undefined) return undefined;
  const applied = metadata?.annotations?.[ANNOTATIONS.appliedEdit] ?? edit;
  const isOutdated = isClosed && applied !== edit && !isHalted;
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);
  const keepsOld = isOutdated && (spec?.replicas === 0 || !isSeen);
  const maySleep = isClosed && !isOutdated && (isHalted || facts.idleSeconds !== undefined);
  return {
    idleSeconds: facts.idleSeconds ?? Number(former),
    state: maySleep ? closedState(facts, now) : "Awake",
    closedAt,
    edit: keepsOld || isHalted ? applied : edit,
    isOutdated,
    template: keepsOld ? spec?.template : undefined,
  };
}

function closedState({ deployment, recordedState }: SleepFacts, now: Date): SleepState {
  if (deployment?.spec?.replicas === 0) return "Asleep";
  if (deployment === undefined || (recordedState !== "Asleep" && recordedState !== "Waking"))
    return "Awake";
  const available = deployment.status?.conditions?.find(({ type }) => type === "Available");
  const waitedMs = now.getTime() - Date.parse(String(available?.lastTransitionTime));
  return available?.status === "False" && waitedMs > WAKING_MS_MAX ? "Awake" : "Waking";
}

/** The requeue delay while a function wakes, since no event reports that its first pod is late. */
export function wakingRecheckMs(functions: readonly FunctionPlan[]): number | undefined {
  return functions.some(({ sleep }) => sleep?.state === "Waking") ? RECHECK_MS : undefined;
}

/**
 * Extra time that calls wait for a function to wake, within the hard limits. It is at least 1, so
 * that calls wait at all.
 */
export function wakeTimeoutOf(fn: FunctionSpec, { spec }: ClassRuntime): number {
  const limits = [fn.constraints, spec.constraints].flatMap((one) => one?.hardLatencyMs ?? []);
  const roomMs = Math.min(...limits) - effectiveFunction(fn).timeoutMs;
  return Math.max(1, Math.min(WAKING_MS_MAX, roomMs));
}
