// The ConfigMap that records the values raised by goals (plan/goals/raised.ts).

import { childName, LABELS } from "#api/meta/index.ts";
import { effectiveClassRuntime, type ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { configMap, type Rendered } from "#controllers/objects/index.ts";

import type { RaisePlan } from "../plan/goals/raises.ts";
import { encodeRecord } from "../plan/goals/raised.ts";
import type { ObservedRuntime } from "../plan/observed.ts";
import { nameOf, namespaceOf, runtimeLabels } from "./names.ts";

/** The record as a child; see `PolicyChild` of the framework. */
export interface RecordChild {
  readonly object: Rendered;
  readonly adopt: true;
  readonly ownership?: "Label";
  readonly prune?: "Keep";
}

/** The name of the record of the runtime's goals. */
export function goalsRecordName(runtime: ClassRuntime): string {
  return childName({
    childKind: "ConfigMap",
    namespace: namespaceOf(runtime),
    parentKind: "ClassRuntime",
    parentName: nameOf(runtime),
    childKey: "goals",
  });
}

/**
 * Renders the record of raised settings, once goals have raised any. Under Retain it outlives the
 * runtime and is never pruned, so it is also rendered after its last entry is removed.
 */
export function renderGoalsRecord(
  { runtime, goalsRecord }: ObservedRuntime,
  { raised }: RaisePlan,
): readonly RecordChild[] {
  if (raised.length === 0 && goalsRecord === undefined) return [];
  const object = configMap({
    name: goalsRecordName(runtime),
    namespace: namespaceOf(runtime),
    labels: { ...runtimeLabels(runtime), [LABELS.component]: "goals" },
    data: encodeRecord(raised),
  });
  const isRetained = effectiveClassRuntime(runtime.spec).deletionPolicy === "Retain";
  return [
    isRetained
      ? { object, adopt: true, ownership: "Label", prune: "Keep" }
      : { object, adopt: true },
  ];
}
