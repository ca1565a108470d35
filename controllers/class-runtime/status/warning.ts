// The condition SpecWarning of a ClassRuntime.
import type { ConditionDraft, FieldProblem } from "#api/meta/index.ts";
import type { ClassRuntime, MethodStatus } from "#api/oaas/v1alpha1/index.ts";
import { effectiveClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import {
  callableNames,
  durableCallsWarnings,
  eventCalls,
  macroCalls,
  optionWarnings,
  specWarning,
  strongMstWarnings,
  unknownCallWarnings,
} from "#controllers/objects/index.ts";

import { bindingsOf } from "../plan.ts";

/** The condition, if the spec has settings that fail or have no effect, or lacks `durableCalls`. */
export function runtimeWarning(
  runtime: ClassRuntime,
  methods: readonly MethodStatus[] = [],
): readonly ConditionDraft[] {
  const { spec } = runtime;
  const shardType = effectiveClassRuntime(spec).collection?.shardType;
  return specWarning([
    ...strongMstWarnings(spec.resolvedClass, spec.collection),
    ...ownCallWarnings(runtime, methods),
    ...durableCallsWarnings([{ name: spec.class, methods }], spec.durableCalls, "your manifest"),
    ...optionWarnings(spec.collection?.options, "spec.collection.options", shardType),
  ]);
}

/** A runtime knows only its own class, so calls of other classes are not judged. */
function ownCallWarnings(
  runtime: ClassRuntime,
  methods: readonly MethodStatus[],
): readonly FieldProblem[] {
  const { class: own, functions = [], resolvedClass = {} } = runtime.spec;
  const names = callableNames(bindingsOf(runtime, methods), functions, methods);
  const calls = [
    ...functions.flatMap(({ macro }, i) => macroCalls(macro, own, `spec.functions[${i}].macro`)),
    ...eventCalls(resolvedClass, own, (entry, below) => `spec.resolvedClass.${entry}${below}`),
  ];
  return unknownCallWarnings(calls, (cls) => (cls === own ? names : "unknown"));
}
