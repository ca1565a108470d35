// A Frozen function keeps the pods that it has: their template and their number are read back from
// its Deployment. Without a Deployment it starts as its spec says. Rules for callers still reach
// its pods (render/trust.ts).

import { functionChildName } from "../render/names.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";
import { endpointOf } from "./replica-sets.ts";

/** The function with the pods that it keeps; the same plan unless it is Frozen and has pods. */
export function withFreeze(
  { runtime, deployments }: ObservedRuntime,
  fn: FunctionPlan,
): FunctionPlan {
  const { spec, scale } = fn;
  if (spec.state !== "Frozen" || scale === undefined) return fn;
  const live = deployments.get(functionChildName(runtime, "Deployment", spec.name))?.spec;
  const planned = scale.kind === "fixed" ? scale.replicas : scale.min;
  // A function that was asleep gets a pod, because nothing would wake it.
  const replicas = Math.max(1, live?.replicas ?? planned);
  const protocol = live === undefined ? fn.protocol : endpointOf(live.template).protocol;
  return { ...fn, isFrozen: true, scale: { kind: "fixed", replicas }, protocol };
}
