// The room for new segments, from the status that targets report.
import type { OstTarget, StoragePolicy } from "#api/rawstor/v1alpha1/index.ts";
import { effectivePolicy } from "#api/rawstor/v1alpha1/index.ts";
import { freeByDomain } from "#api/workload/rawstor/target-space.ts";
import type { SegmentRoom } from "#workloads/core/s3/layout/entries.ts";

/**
 * Follows the placement of immutable volumes: they avoid overcommitted targets, and start with
 * fewer copies while failure domains are missing.
 */
export function computeRoom(policy: StoragePolicy, targets: readonly OstTarget[]): SegmentRoom {
  const { failureDomain, redundancy } = effectivePolicy(policy);
  const usable = targets.filter(({ spec }) => (spec.overcommitPercent ?? 100) <= 100);
  const domains = [...freeByDomain(failureDomain, policy.selector, usable).values()];
  const wanted = redundancy.kind === "copies" ? redundancy.copies : 1;
  const copies = Math.max(1, Math.min(wanted, domains.length));
  const totals = domains.map(sumOf).sort((a, b) => b - a);
  // A domain holds at most one copy, so the other copies must fit beside the largest domains.
  const bounds = Array.from({ length: copies }, (_, at) => sumOf(totals.slice(at)) / (copies - at));
  const largest = domains.map((free) => Math.max(...free)).sort((a, b) => b - a);
  return {
    freeBytes: Math.floor(Math.min(...bounds)),
    largestBytes: largest[copies - 1] ?? 0,
    spread: Math.ceil(domains.flat().length / copies),
  };
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0);
}
