// The condition SpecWarning of a package.
import type { ConditionDraft } from "#api/meta/index.ts";
import { optionWarnings, specWarning } from "#controllers/objects/index.ts";

import type { PackagePlan } from "../plan.ts";

/** The condition, if deployments have options without effect on their planned shard type. */
export function packageWarning({ deployments }: PackagePlan): readonly ConditionDraft[] {
  return specWarning(
    deployments.flatMap(({ deployment, path, data }) =>
      data === undefined
        ? []
        : optionWarnings(deployment.options, `${path}.options`, data.shardType),
    ),
  );
}
