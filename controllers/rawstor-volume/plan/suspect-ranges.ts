// The ranges of a volume that no copy may be able to serve, from the damage that targets report.
// Their lists are bounded, so whatever a full list leaves out counts as damaged.
import type { DamagedRange, ObjectDamage } from "#api/rawstor/v1alpha1/index.ts";
import { OST_DAMAGE_LISTED_MAX, OST_DAMAGED_RANGES_MAX } from "#api/workload/rawstor/ost.ts";

type Span = readonly [start: number, end: number];

/** `reports` has the list of each available copy's target. Undefined if no range is suspect. */
export function suspectRangesOf(
  { id, sizeBytes }: { readonly id: string; readonly sizeBytes: number },
  reports: readonly (readonly ObjectDamage[])[],
): readonly DamagedRange[] | undefined {
  if (reports.length === 0) return undefined;
  const common = reports.map((report) => spansOf(report, id, sizeBytes)).reduce(intersection);
  const lastEnd = common.at(-1)?.[1];
  if (lastEnd === undefined) return undefined;
  return common.slice(0, OST_DAMAGED_RANGES_MAX).map(([offset, end], at) => ({
    offset,
    lengthBytes: (at === OST_DAMAGED_RANGES_MAX - 1 ? lastEnd : end) - offset,
  }));
}

function spansOf(report: readonly ObjectDamage[], id: string, sizeBytes: number): readonly Span[] {
  const found = report.find((one) => one.id === id);
  if (found === undefined) return report.length < OST_DAMAGE_LISTED_MAX ? [] : [[0, sizeBytes]];
  // Older targets count the blocks without listing them.
  if (found.ranges === undefined) return [[0, sizeBytes]];
  return found.ranges.map(({ offset, lengthBytes }, at) => [
    offset,
    at === OST_DAMAGED_RANGES_MAX - 1 ? sizeBytes : offset + lengthBytes,
  ]);
}

function intersection(some: readonly Span[], others: readonly Span[]): readonly Span[] {
  return some
    .flatMap((a) => others.map((b): Span => [Math.max(a[0], b[0]), Math.min(a[1], b[1])]))
    .filter(([start, end]) => start < end);
}
