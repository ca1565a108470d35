// Makes Ready wait until the gateways route the class, so that a call after Ready finds it.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";

import type { ObservedRuntime, RuntimePlan } from "../plan.ts";

/** True until an enabled class is Ready. A gateway that starts later gets the current routes. */
export function awaitsRoute({ spec, status }: ClassRuntime): boolean {
  const ready = status?.conditions?.find(({ type }) => type === types.READY);
  const isServed = ready?.status === "True" && ready.reason !== REASONS.Disabled;
  return !isServed && spec.state !== "Disabled";
}

/** The reason why a class that is otherwise ready cannot be called yet; empty if it can. */
export function routeTroubles(
  { runtime, missingRoute: message }: ObservedRuntime,
  plan: RuntimePlan,
): readonly ConditionDraft[] {
  const isServing = plan.halt === undefined && plan.collection?.nodes !== 0;
  if (message === undefined || !isServing || !awaitsRoute(runtime)) return [];
  return [{ type: types.READY, status: "False", reason: REASONS.Progressing, message }];
}
