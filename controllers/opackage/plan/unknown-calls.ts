// The warnings for macro steps, triggers and timers of a package that call nothing.
import type { FieldProblem } from "#api/meta/index.ts";
import { parseClassRef } from "#api/oaas/v1alpha1/index.ts";
import {
  callableNames,
  eventCalls,
  macroCalls,
  unknownCallWarnings,
  type Callable,
  type NamedCall,
} from "#controllers/objects/index.ts";

import type { DeploymentPlan } from "./deployments.ts";
import { declaredClass, lineageOf } from "./lineage.ts";
import { knownPackages, type ObservedPackage } from "./observed.ts";

/** Checks the calls of the deployed classes. Packages that are no dependencies are not judged. */
export function callWarnings(
  observed: ObservedPackage,
  deployments: readonly DeploymentPlan[],
): readonly FieldProblem[] {
  const packages = knownPackages(observed);
  const callableOf = (cls: string): Callable => {
    const deployed = deployments.find((plan) => plan.class === cls);
    if (deployed !== undefined) return deployedNames(deployed);
    const member = parseClassRef(cls, "");
    const declared = declaredClass(packages, member);
    if (declared === undefined) return packages.has(member.package) ? "no-class" : "unknown";
    const lineage = lineageOf(packages, declared);
    const bodies = lineage.kind === "ok" ? lineage.classes.map(({ body }) => body) : undefined;
    if (bodies === undefined || bodies.some(({ code }) => code !== undefined)) return "unknown";
    return bodies.flatMap(({ functions = [] }) => functions.map(({ name }) => name));
  };
  const warnings = unknownCallWarnings(deployments.flatMap(callsOf), callableOf);
  // Classes that share a macro or inherit a trigger repeat its mistake.
  return [...new Map(warnings.map((one) => [`${one.path} ${one.message}`, one])).values()];
}

function callsOf({ class: own, path, resolution, functions }: DeploymentPlan): NamedCall[] {
  const origins = new Map(resolution?.paths);
  const pathOf = (entry: string, below: string): string => {
    const origin = origins.get(entry) ?? `${path}.class`;
    return origin.endsWith("]") ? origin + below : origin;
  };
  return [
    ...functions.flatMap((fn) =>
      macroCalls(fn.spec.macro, own, `${fn.path ?? `${path}.class: ${fn.spec.name}`}.macro`),
    ),
    ...eventCalls(resolution?.resolved ?? {}, own, pathOf),
  ];
}

function deployedNames({ resolution, functions, runtimes }: DeploymentPlan): Callable {
  if (resolution === undefined) return "unknown";
  const methods = runtimes.flatMap(({ existing }) => existing?.status?.methods ?? []);
  const specs = functions.map(({ spec }) => spec);
  return callableNames(resolution.resolved.functions ?? [], specs, methods);
}
