// The condition SpecWarning of a package.
import type { ConditionDraft, FieldProblem } from "#api/meta/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { optionWarnings, specWarning } from "#controllers/objects/index.ts";

import type { PackagePlan } from "../plan.ts";
import type { DeploymentPlan } from "../plan/deployments.ts";

/**
 * The condition, if deployments have options without effect on their planned shard type, if
 * classes cannot call each other in every cluster, or if sites hide the type of the data.
 */
export function packageWarning({ deployments }: PackagePlan): readonly ConditionDraft[] {
  return specWarning([
    ...deployments.flatMap(({ deployment, path, data }) =>
      data === undefined
        ? []
        : optionWarnings(deployment.options, `${path}.options`, data.shardType),
    ),
    ...deployments.flatMap((plan) => missingSiteWarning(plan, deployments)),
    ...deployments.flatMap(implicitTypeWarning),
  ]);
}

/** A package that is created again does not know the type of its retained data. */
function implicitTypeWarning({ group, data, path }: DeploymentPlan): readonly FieldProblem[] {
  if (group === undefined || data === undefined || data.shardType === data.freshShardType)
    return [];
  const message =
    `the data is ${data.shardType}, but a package that is created again would plan ` +
    `${data.freshShardType} and could not use it; set shardType ${data.shardType}`;
  return [{ reason: REASONS.ImplicitShardType, path: `${path}.shardType`, message }];
}

/** A gateway knows only the classes that have a site in its cluster. */
function missingSiteWarning(
  plan: DeploymentPlan,
  all: readonly DeploymentPlan[],
): readonly FieldProblem[] {
  const clusters = new Set(plan.runtimes.map(({ place }) => place.cluster));
  const lacking = all
    .flatMap(({ runtimes }) => runtimes)
    .filter(({ place }) => !clusters.has(place.cluster))
    .map(({ place }) => place.name);
  if (clusters.size === 0 || lacking.length === 0) return [];
  const message =
    `other classes of the package run in ${[...new Set(lacking)].join(", ")} and cannot call ` +
    `${plan.class} there; give all classes the same environments`;
  return [{ reason: REASONS.DifferentSites, path: plan.path, message }];
}
