// The condition SpecWarning of a ClassRuntime.
import type { ConditionDraft } from "#api/meta/index.ts";
import type { ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import { effectiveClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { optionWarnings, specWarning } from "#controllers/objects/index.ts";

/** The condition, if the spec has options without effect. */
export function runtimeWarning(spec: ClassRuntimeSpec): readonly ConditionDraft[] {
  const shardType = effectiveClassRuntime(spec).collection?.shardType;
  return specWarning(
    optionWarnings(spec.collection?.options, "spec.collection.options", shardType),
  );
}
