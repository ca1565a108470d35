// Decides which copies stay when a map has more than its policy asks for. Pure.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";

import { domainOf, type Place } from "./placement.ts";

/**
 * The copies that count towards the policy, best first. A second copy in a failure domain comes
 * last, and does not count at all if it is only there until the first has replaced it.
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
  const first = ranked.filter((one) => ranked.find(({ domain }) => domain === one.domain) === one);
  // An older operator adds a local copy without recording the move.
  const second =
    spec.policy.locality === "Preferred" ? [] : ranked.filter((one) => !first.includes(one));
  return [...first, ...second]
    .map(({ copy }) => copy)
    .filter((copy) => !isDoubled(spec, copy, candidates, places));
}

/** The number of these copies. Both ends of a move within one failure domain count as one. */
export function spreadCount(
  spec: RawstorMapSpec,
  copies: readonly MapCopy[],
  places: readonly Place[],
): number {
  return copies.filter((copy) => !isDoubled(spec, copy, copies, places)).length;
}

/** Whether the target of the copy exists and is Ready. */
export function isUp(copy: MapCopy, places: readonly Place[]): boolean {
  return places.some(
    ({ target, downSinceMs }) => target === copy.target && downSinceMs === undefined,
  );
}

/** Whether one of `others` replaces the copy within its failure domain. */
function isDoubled(
  spec: RawstorMapSpec,
  copy: MapCopy,
  others: readonly MapCopy[],
  places: readonly Place[],
): boolean {
  const next = others.find(({ move }) => move?.from === copy.target);
  if (next === undefined) return false;
  return domainOfCopy(spec, next, places) === domainOfCopy(spec, copy, places);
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
