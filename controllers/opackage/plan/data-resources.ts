// The CPU and memory of data pods, from `deployments[].dataResources`.
import type { ResourceRequirements } from "#api/meta/index.ts";
import { ODGM_RESOURCES } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { mergeResources } from "#controllers/objects/index.ts";

import type { DeploymentPlan } from "./deployments.ts";

/** The resources of the pods that hold these deployments; undefined if none of them sets any. */
export function dataResourcesOf(
  plans: readonly DeploymentPlan[],
): ResourceRequirements | undefined {
  const given = plans.flatMap(({ deployment }) => deployment.dataResources ?? []);
  return given.length === 0 ? undefined : mergeResources(given, ODGM_RESOURCES);
}
