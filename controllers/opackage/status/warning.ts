// The conditions SpecWarning and UpgradePending of a package.
import { conditions, REASONS, type ConditionDraft, type FieldProblem } from "#api/meta/index.ts";
import type { ClassRuntime, DurableCalls } from "#api/oaas/v1alpha1/index.ts";
import { durableCallsWarnings, optionWarnings, specWarning } from "#controllers/objects/index.ts";

import type { PackagePlan } from "../plan.ts";
import type { DeploymentPlan } from "../plan/deployments.ts";

/**
 * The condition, if calls name nothing, if deployments have settings without effect, if classes
 * cannot call each other in every cluster, if sites hide the type of the data, or if
 * durable methods lack `durableCalls`.
 */
export function packageWarning(
  { deployments, callWarnings }: PackagePlan,
  durableCalls?: DurableCalls,
): readonly ConditionDraft[] {
  const classes = runtimesOf(deployments).map(({ spec, status }) => ({
    name: spec.class,
    methods: status?.methods ?? [],
  }));
  return specWarning([
    ...callWarnings,
    ...durableCallsWarnings(classes, durableCalls, "the OPackage or oaas.yaml"),
    ...deployments.flatMap(({ deployment, path, data }) =>
      data === undefined
        ? []
        : optionWarnings(deployment.options, `${path}.options`, data.shardType),
    ),
    ...deployments.flatMap((plan) => missingSiteWarning(plan, deployments)),
    ...deployments.flatMap(implicitTypeWarning),
    ...deployments.flatMap(idleReserveWarning),
  ]);
}

/** The condition UpgradePending of the first runtime that has it, with the number of others. */
export function pendingUpgrade({ deployments }: PackagePlan): readonly ConditionDraft[] {
  const [first, ...others] = runtimesOf(deployments)
    .flatMap(({ status }) => status?.conditions ?? [])
    .filter(({ type }) => type === conditions.UPGRADE_PENDING);
  if (first === undefined) return [];
  const { type, status, reason, message } = first;
  const more = others.length === 0 ? "" : `; and ${others.length} more`;
  return [{ type, status, reason, message: message + more }];
}

function runtimesOf(deployments: readonly DeploymentPlan[]): readonly ClassRuntime[] {
  return deployments.flatMap(({ runtimes }) => runtimes).flatMap(({ existing }) => existing ?? []);
}

function idleReserveWarning({ deployment, path }: DeploymentPlan): readonly FieldProblem[] {
  const { reserve, mode } = deployment.enforcement ?? {};
  if (reserve !== true || mode === "Enforce") return [];
  const message = "reserves no pods; set enforcement.mode to Enforce";
  return [{ reason: REASONS.NoEffect, path: `${path}.enforcement.reserve`, message }];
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
