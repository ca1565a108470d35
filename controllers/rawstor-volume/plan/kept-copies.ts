// Decides which copies stay when a map has more than its policy asks for. Pure.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";

import { domainOf, type Place } from "./placement.ts";

/**
 * The copies that count towards the policy, best first: one in each failure domain. A domain has a
 * second one during a move, or when a lost target returns beside its replacement.
 */
export function keptCopies(
  spec: RawstorMapSpec,
  candidates: readonly MapCopy[],
  places: readonly Place[],
): readonly MapCopy[] {
  const ranked = candidates.map((copy) => {
    const at = places.find(({ target }) => target === copy.target);
    const isReplaced = candidates.some(({ move }) => move?.from === copy.target);
    const merits = [Number(!isReplaced), ...meritsOf(spec, at)];
    return { copy, domain: domainOfCopy(spec, copy, places), merits };
  });
  ranked.sort((a, b) => b.merits.map((one, at) => one - (a.merits[at] ?? 0)).find(Boolean) ?? 0);
  return ranked
    .filter((one) => ranked.find(({ domain }) => domain === one.domain) === one)
    .map(({ copy }) => copy);
}

/** The number of failure domains that these copies are in. */
export function spreadCount(
  spec: RawstorMapSpec,
  copies: readonly MapCopy[],
  places: readonly Place[],
): number {
  return new Set(copies.map((copy) => domainOfCopy(spec, copy, places))).size;
}

/** Whether the target of the copy exists and is Ready. */
export function isUp(copy: MapCopy, places: readonly Place[]): boolean {
  return places.some(
    ({ target, downSinceMs }) => target === copy.target && downSinceMs === undefined,
  );
}

function domainOfCopy(spec: RawstorMapSpec, copy: MapCopy, places: readonly Place[]): string {
  const at = places.find(({ target }) => target === copy.target);
  return (at && domainOf(at, spec.policy.failureDomain)) ?? copy.target;
}

/** The reasons to keep a copy on a target, the weightiest first; a higher number is better. */
function meritsOf(spec: RawstorMapSpec, at: Place | undefined): readonly number[] {
  if (at === undefined) return [0, 0, 0, 0];
  return [
    Number(at.downSinceMs === undefined),
    Number(spec.policy.locality === "Preferred" && at.host === attachmentOf(spec)?.node),
    Number(at.closed === undefined),
    at.freeBytes / Math.max(1, at.limitBytes ?? at.totalBytes),
  ];
}

/** Current copies on targets that serve the disk of the copy. */
export function servedCopies(
  { places }: { readonly places: readonly Place[] },
  { spec }: { readonly spec: RawstorMapSpec },
): readonly MapCopy[] {
  return copiesIn(spec, "Current").filter(({ target, disk }) => {
    const found = places.find((one) => one.target === target);
    if (found === undefined || found.downSinceMs !== undefined) return false;
    return disk === undefined || disk === found.disk;
  });
}
