// A function with ready pods is still down if its data pods cannot connect to it. The data pods'
// last attempt may be older than the function's pods, so a failure counts only after a delay.
// On Knative they connect to its ingress, which accepts them also while the function has no pod.
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { conditions, REASONS } from "#api/meta/index.ts";
import type { FailingConnection } from "#api/oaas/v1alpha1/index.ts";
import {
  checkedAddressOf,
  CONNECTION_CHECKS,
} from "#api/workload/oaas/programs/connection-checks.ts";
import { CONNECTION_ADVICE } from "#controllers/objects/index.ts";

import type { FunctionPlan, ObservedRuntime } from "../plan.ts";
import { readySinceMs, type WorkloadHealth } from "./workload.ts";

/** The time after which every data pod has made an attempt and reported it. */
const REPORTED_MS = CONNECTION_CHECKS.pauseMs + 15_000;
const RECHECK_MS = 5_000;

/** The inputs for checking the connections to one function. */
export interface ConnectionInput {
  readonly observed: Pick<ObservedRuntime, "runtime" | "collection">;
  readonly fn: Pick<FunctionPlan, "url" | "sleep" | "knative">;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  readonly nowMs: number;
}

/**
 * A runtime becomes Ready only when its data pods have connected to the function, unless that may
 * sleep. It stops being Ready only for a lasting failure.
 */
export function withConnections(health: WorkloadHealth, input: ConnectionInput): WorkloadHealth {
  const { observed, fn, nowMs } = input;
  const failure = failureOf(observed, fn);
  const isListening = health.ready > 0 || fn.knative?.serving === "Knative";
  if (failure === undefined || !health.settled || !isListening) return health;
  if (failure.lasting && nowMs - servingSinceMs(input) >= REPORTED_MS) {
    const message = `${failure.message}: ${CONNECTION_ADVICE}`;
    const reason = REASONS.ConnectionFailed;
    return {
      ...health,
      settled: false,
      trouble: { reason, message, failing: true, stalled: true },
    };
  }
  const ready = observed.runtime.status?.conditions?.find(({ type }) => type === conditions.READY);
  if (ready?.status === "True" || fn.sleep !== undefined) return health;
  const trouble = { reason: REASONS.Progressing, message: failure.message, failing: false };
  return { ...health, settled: false, trouble };
}

/** A pod's time comes from its node, whose clock may be behind, so the Deployment must agree. */
function servingSinceMs({ fn, deployment, pods, nowMs }: ConnectionInput): number {
  if (fn.knative?.serving === "Knative") {
    const ready = fn.knative.live?.status?.conditions?.find(({ type }) => type === "Ready");
    return ready?.lastTransitionTime === undefined ? nowMs : Date.parse(ready.lastTransitionTime);
  }
  const ofPods = Math.min(nowMs, ...pods.flatMap((pod) => readySinceMs(pod) ?? []));
  const available = deployment?.status?.conditions?.find(({ type }) => type === "Available");
  const at = available?.lastTransitionTime;
  return at === undefined ? ofPods : Math.max(ofPods, Date.parse(at));
}

/** Returns when to check the connections again, because no event marks the end of the delay. */
export function connectionRecheckMs({
  runtime,
  collection,
}: ConnectionInput["observed"]): number | undefined {
  const isAwaited = (runtime.status?.functions ?? []).some(
    (fn) =>
      ((fn.readyReplicas ?? 0) > 0 || fn.workload === "Knative") &&
      fn.reason !== REASONS.ConnectionFailed &&
      failureOf({ collection }, fn) !== undefined,
  );
  return isAwaited ? RECHECK_MS : undefined;
}

function failureOf(
  { collection }: Pick<ObservedRuntime, "collection">,
  { url = "" }: { readonly url?: string | undefined },
): FailingConnection | undefined {
  const address = checkedAddressOf(url);
  return collection?.status?.failingConnections?.find((one) => one.address === address);
}
