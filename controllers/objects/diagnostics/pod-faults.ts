// The conditions about problems of data pods, which owners repeat from their children.
import { conditions, type ConditionDraft } from "#api/meta/index.ts";

interface WithConditions {
  readonly status?: { readonly conditions?: readonly ConditionDraft[] };
}

const POD_FAULTS = [
  conditions.CONNECTIONS_FAILING,
  conditions.CLOCK_SKEWED,
  conditions.DISK_STALLED,
  conditions.INDEX_PENDING,
  conditions.STORAGE_GROWING,
  conditions.STORAGE_OVERSIZED,
];

/** The conditions of these types, each from the first child that has it. */
export function mirrorPodFaults(
  children: readonly (WithConditions | undefined)[],
  types: readonly string[] = POD_FAULTS,
): readonly ConditionDraft[] {
  const all = children.flatMap((child) => child?.status?.conditions ?? []);
  return types
    .flatMap((wanted) => all.find(({ type }) => type === wanted) ?? [])
    .map(({ type, status, reason, message }) => ({ type, status, reason, message }));
}
