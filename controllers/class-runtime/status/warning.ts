// The condition SpecWarning of a ClassRuntime.
import type { ConditionDraft } from "#api/meta/index.ts";
import type { ClassRuntimeSpec, MethodStatus } from "#api/oaas/v1alpha1/index.ts";
import { effectiveClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { durableCallsWarnings, optionWarnings, specWarning } from "#controllers/objects/index.ts";

/** The condition, if the spec has options without effect or lacks a needed `durableCalls`. */
export function runtimeWarning(
  spec: ClassRuntimeSpec,
  methods: readonly MethodStatus[] = [],
): readonly ConditionDraft[] {
  const shardType = effectiveClassRuntime(spec).collection?.shardType;
  return specWarning([
    ...durableCallsWarnings([{ name: spec.class, methods }], spec.durableCalls, "your manifest"),
    ...optionWarnings(spec.collection?.options, "spec.collection.options", shardType),
  ]);
}
