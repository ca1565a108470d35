// Decides from a function's URL whether the function gets the credential of the class, and whether
// the gateway refuses to call it (`--restrict-function-urls`).

import { effectiveClassRuntime, type FunctionSpec } from "#api/oaas/v1alpha1/index.ts";
import { judgeFunctionUrl, serviceNameIn } from "#controllers/objects/index.ts";

import { namespaceOf } from "../render/names.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";

/** Why a function of a class without data cannot run on Knative under the restriction. */
export const NO_KNATIVE_INGRESS =
  "with --restrict-function-urls only data pods call Knative's ingress, and the class has none";

/** Whether the restriction is on, and the class has no data pods that could make its calls. */
export function isRestrictedToGateway({ runtime, restriction }: ObservedRuntime): boolean {
  return restriction !== undefined && effectiveClassRuntime(runtime.spec).collection === undefined;
}

/** The value of `external` in the routes of the function; undefined leaves the field out. */
function externalOf(
  { runtime, restriction }: ObservedRuntime,
  { provision }: FunctionSpec,
): boolean | undefined {
  if (provision?.staticUrl === undefined) return undefined;
  if (provision.staticCredential !== undefined) return !provision.staticCredential;
  const hasRules = runtime.spec.resolvedClass?.allow !== undefined;
  return hasRules || restriction !== undefined ? true : undefined;
}

/** The function with `external`, and with `urlRefusal` if the gateway must refuse it. */
export function withFunctionUrl(observed: ObservedRuntime, fn: FunctionPlan): FunctionPlan {
  return { ...fn, external: externalOf(observed, fn.spec), urlRefusal: refusalOf(observed, fn) };
}

function refusalOf(observed: ObservedRuntime, fn: FunctionPlan): string | undefined {
  const { runtime, restriction, services } = observed;
  if (restriction === undefined || !isRestrictedToGateway(observed)) return undefined;
  if (fn.url === undefined || !fn.served) return undefined;
  // Only a Frozen function stays on Knative here.
  if (fn.knative?.wanted === "Knative") return `state: ${NO_KNATIVE_INGRESS}; remove Frozen`;
  const namespace = namespaceOf(runtime);
  const { refusal } = judgeFunctionUrl(fn.url, {
    namespace,
    cls: runtime.spec.class,
    hosts: restriction.hosts,
    serviceOf: (name) => services?.get(name),
    hasHandMadeEndpoints: (name) => restriction.handMadeEndpoints.has(name),
  });
  if (refusal === undefined) return undefined;
  if (fn.spec.provision?.staticUrl !== undefined) return `provision.staticUrl: ${refusal}`;
  // The health of the workload already covers a Service that is not created yet.
  return services?.has(serviceNameIn(fn.url, namespace) ?? "") === true ? refusal : undefined;
}
