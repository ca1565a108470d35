// Where the fields of a ClassRuntime come from in the package that it was rendered from.
import type { FieldOrigin, FieldRefusal } from "#controllers/objects/index.ts";
import { refusalAtOrigins } from "#controllers/objects/index.ts";

import type { DeploymentPlan, RuntimeTarget } from "./deployments.ts";
import { storagePath, type GridPlan } from "./grids.ts";

/** Translates the paths in a refusal of a runtime or grid to those of the package. */
export function explainRefusal(
  deployments: readonly DeploymentPlan[],
  refusal: FieldRefusal,
  grids: readonly GridPlan[] = [],
): FieldRefusal {
  const [first] = grids.find(({ name }) => name === refusal.child?.name)?.deployments ?? [];
  if (first !== undefined) {
    return refusalAtOrigins(refusal, [
      { from: "spec.storage", to: storagePath(first), isWhole: true },
      { from: "spec", to: `${first.path}.grid`, isWhole: true },
    ]);
  }
  for (const plan of deployments) {
    if (plan.group !== undefined && plan.group.name === refusal.child?.name) {
      return refusalAtOrigins(refusal, groupOrigins(plan));
    }
    const target = plan.runtimes.find((one) => one.name === refusal.child?.name);
    if (target !== undefined) return refusalAtOrigins(refusal, runtimeOrigins(plan, target));
  }
  return refusal;
}

/** The origin of each field of the deployment's OdgmGroup. */
export function groupOrigins({ deployment, path, sites }: DeploymentPlan): readonly FieldOrigin[] {
  const list = `${path}.${deployment.members === undefined ? "environments" : "members"}`;
  return [
    { from: "spec", to: path },
    { from: "spec.collection", to: `${path}.class` },
    { from: "spec.sites", to: list, isWhole: true },
    ...sites.flatMap(({ memberIndex }, i) =>
      memberIndex === undefined ? [] : { from: `spec.sites[${i}]`, to: `${list}[${memberIndex}]` },
    ),
  ];
}

/** The origin of each field of the runtime `target`. */
export function runtimeOrigins(
  plan: DeploymentPlan,
  target: RuntimeTarget,
): readonly FieldOrigin[] {
  const member =
    target.memberIndex === undefined ? plan.path : `${plan.path}.members[${target.memberIndex}]`;
  const environment =
    target.memberIndex === undefined ? `${plan.path}.environments` : `${member}.environment`;
  const origins: readonly (readonly [string, string])[] = [
    ["spec.class", `${plan.path}.class`],
    ["spec.environment", environment],
    ["spec.templateHint", `${member}.template`],
    ["spec.disabledFunctions", `${member}.disabledFunctions`],
    ["spec.standbyFunctions", `${member}.standbyFunctions`],
    ["spec.collection", plan.path],
    ["spec.collection.group.site", environment],
    ["spec.collection.resources", `${plan.path}.dataResources`],
    ["spec.requirements", `${plan.path}.requirements`],
    ["spec.constraints", `${plan.path}.constraints`],
    ["spec.deletionPolicy", `${plan.path}.deletionPolicy`],
    ["spec.resolvedClass.callers", "spec"],
    ...plan.functions.map(
      (fn, i) => [`spec.functions[${i}]`, fn.path ?? `${plan.path}.class`] as const,
    ),
    ...(plan.resolution?.paths ?? []).map(
      ([below, path]) => [`spec.resolvedClass.${below}`, path] as const,
    ),
    // Partitioning and storage come from the class, even where a child repeats them.
    ...(plan.resolution?.paths ?? []).flatMap(([below, path]) =>
      below === "partitioning" || below === "storage"
        ? [[`spec.collection.${below}`, path] as const]
        : [],
    ),
  ];
  return origins.map(([from, to]) => ({
    from,
    to,
    // A field declared by another package maps to the field of this document that refers to it.
    isWhole: /\.(parents|class)$/.test(to),
  }));
}
