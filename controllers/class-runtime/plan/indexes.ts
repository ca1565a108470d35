// The indexes of a class that runs from its source. An index is built as soon as one pod declares
// it, and is kept until no pod does, so both versions of the code can query during a rollout.
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime, IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf } from "#api/workload/oaas/classes/indexes.ts";

import { runningReportsOf } from "./methods.ts";

/** The `maxItems` of the field. */
const DEFINITIONS_MAX = 32;

/** The indexes, the oldest first; those of the last status while no pod runs. */
export function indexesOf(runtime: ClassRuntime, pods: readonly Pod[]): readonly IndexDefinition[] {
  const reports = runningReportsOf(runtime, pods);
  if (reports === undefined) return [];
  const before = runtime.status?.indexes ?? [];
  if (reports.length === 0) return before;
  // Older code refuses migrated objects, so an index migrates none until all pods can read them.
  const known = Math.min(...reports.map(({ migrations = 0 }) => migrations));
  const usable = reports
    .flatMap(({ indexes = [] }) => indexes)
    .filter(({ migrations = 0 }) => migrations <= known);
  const declared = new Map(usable.map((one) => [keyOf(one), one] as const));
  const keys = new Set([...before.map(keyOf), ...[...declared.keys()].sort()]);
  return [...keys].flatMap((key) => declared.get(key) ?? []).slice(0, DEFINITIONS_MAX);
}

function keyOf(definition: IndexDefinition): string {
  return `${definition.name} ${contentOf(definition)}`;
}
