// The ConfigMap that records the values raised by goals (plan/goals/raised.ts).

import { LABELS } from "#api/meta/index.ts";
import {
  goalsRecordNameOf,
  hasDataOnVolumes,
  type ClassRuntime,
} from "#api/oaas/v1alpha1/index.ts";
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
  return goalsRecordNameOf(namespaceOf(runtime), nameOf(runtime));
}

/**
 * Renders the record of raised settings, once goals have raised any. It outlives the runtime as
 * data on volumes does. It is never pruned, so it is also rendered after its last entry is removed.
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
  return [
    hasDataOnVolumes(runtime.spec)
      ? { object, adopt: true, ownership: "Label", prune: "Keep" }
      : { object, adopt: true },
  ];
}
