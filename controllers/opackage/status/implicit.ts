// A class with code runs even without an entry in `spec.deployments`, so removing its entry drops
// its settings but does not stop it. The status marks such a deployment, and an Event reports when
// it takes the place of a written one.
import { LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import type { DeploymentStatus } from "#api/oaas/v1alpha1/index.ts";
import type { Warning } from "#controllers/objects/index.ts";

import type { DeploymentPlan } from "../plan/deployments.ts";
import type { ObservedPackage } from "../plan/observed.ts";

/** The field `implicit`. Until an edit is applied, it describes the deployment that runs. */
export function implicitOf(
  observed: ObservedPackage,
  plan: DeploymentPlan,
  isApplied: boolean,
): boolean | undefined {
  const stored = storedStatusOf(observed, labelValue(plan.deployment.name))?.implicit;
  return isApplied ? isImplicit(observed, plan) : (stored ?? isImplicit(observed, plan));
}

/** The Events of a pass that has applied these deployments. */
export function implicitEvents(
  observed: ObservedPackage,
  plans: readonly DeploymentPlan[],
): readonly Warning[] {
  return plans.flatMap((plan): readonly Warning[] => {
    if (isImplicit(observed, plan) !== true) return [];
    const written = observed.runtimes
      .filter(({ spec }) => spec.class === plan.class)
      .map(({ metadata }) => storedStatusOf(observed, metadata.labels?.[LABELS.instance]))
      .find((stored) => stored?.implicit === false);
    if (written === undefined) return [];
    const message =
      `deployment ${written.name} was removed, but class ${plan.deployment.class} has code and ` +
      `keeps running as the implicit deployment ${plan.deployment.name}, with default settings ` +
      "and no requirements; to stop it, set its state to Disabled";
    return [{ type: "Warning", reason: REASONS.ImplicitDeployment, message }];
  });
}

function isImplicit(
  observed: ObservedPackage,
  { deployment }: DeploymentPlan,
): boolean | undefined {
  const { classes = [], deployments = [] } = observed.package.spec;
  if (classes.find(({ name }) => name === deployment.class)?.code === undefined) return undefined;
  return !deployments.some((one) => one.class === deployment.class);
}

function storedStatusOf(
  observed: ObservedPackage,
  label: string | undefined,
): DeploymentStatus | undefined {
  return observed.package.status?.deployments?.find(({ name }) => labelValue(name) === label);
}
