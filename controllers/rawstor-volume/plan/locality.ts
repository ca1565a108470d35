// Moves one copy of a volume with `policy.locality: Preferred` to the node that uses it. This file
// only adds the local copy. Once that is current, plan/copies.ts finds one copy too many and asks
// `keptCopies` which ones stay. Pure.
import type { MapCopy, VolumeLocality } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { copyBytesOf, reserveBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";

import type { Copies, CopiesPlan } from "./copies-plan.ts";
import { domainOf, place, sizeText, type Place } from "./placement.ts";

/** A node gets a copy after it has used the volume for this long, so short jobs move no data. */
const SETTLED_AFTER_MS = 5 * 60_000;

/** The changes that create a local copy, and the locality to report in the volume's status. */
export interface LocalityPlan extends CopiesPlan {
  readonly locality?: VolumeLocality;
}

/** The inputs of {@link planLocality} besides the map. */
export interface LocalityInput {
  readonly places: readonly Place[];
  readonly now: Date;
  /**
   * The locality in the volume's status, the only record of when the node began to use the volume.
   */
  readonly before: VolumeLocality | undefined;
}

/** Adds a copy on the attached node if the volume needs no other change. */
export function planLocality(copies: Copies, input: LocalityInput): LocalityPlan {
  const { spec } = copies;
  const { places, now, before } = input;
  const node = attachmentOf(spec)?.node;
  if (spec.policy.locality !== "Preferred" || node === undefined) return { changes: [] };
  const since = before?.node === node ? before.since : now.toISOString().replace(/\.\d+/, "");
  const report = (message: string): LocalityPlan => ({
    changes: [],
    locality: { node, since, message },
  });
  const active = spec.copies.filter(({ retiring }) => retiring !== true);
  const local = active.find((copy) => placeOf(copy, places)?.host === node);
  if (local !== undefined) {
    const state = local.state === "Current" ? "is" : "is being made";
    return report(`a copy ${state} on ${local.target}`);
  }
  const dueInMs = Date.parse(since) + SETTLED_AFTER_MS - now.getTime();
  if (dueInMs > 0) return { ...report("a copy moves here after five minutes of use"), dueInMs };
  const isAtRest =
    active.length === spec.policy.copies &&
    active.every((copy) => copy.state === "Current" && isUp(placeOf(copy, places)));
  if (!isAtRest) return report("a copy moves here once all copies are current");
  const found = localPlace(copies, places, node);
  if (typeof found === "string") {
    // Requeue by timer, since free space on a target without a copy of this volume does not wake
    // it.
    return { ...report(`no copy can move here: ${found}`), dueInMs: SETTLED_AFTER_MS };
  }
  const { target, address = "" } = found;
  const changes = [{ kind: "add", copy: { target, address } }] as const;
  return { ...report(`a copy is being made on ${target}`), changes };
}

/**
 * The copies that count towards the policy, best first. With locality, a local copy may share its
 * failure domain with the copy that it replaces, so each domain counts once. The local copy comes
 * first and newer copies precede older ones, so a pod that alternates between two nodes ends up
 * with a copy on each.
 */
export function keptCopies(
  { spec }: Copies,
  candidates: readonly MapCopy[],
  places: readonly Place[],
): readonly MapCopy[] {
  if (spec.policy.locality !== "Preferred") return candidates;
  const node = attachmentOf(spec)?.node;
  const isLocal = (copy: MapCopy): number => Number(placeOf(copy, places)?.host === node);
  const domain = (copy: MapCopy): string => {
    const found = placeOf(copy, places);
    return (found && domainOf(found, spec.policy.failureDomain)) ?? copy.target;
  };
  const ordered = candidates.toReversed().sort((a, b) => isLocal(b) - isLocal(a));
  return ordered.filter((copy) => ordered.find((one) => domain(one) === domain(copy)) === copy);
}

/** A target of the node for another copy, or why there is none. */
function localPlace(given: Copies, places: readonly Place[], node: string): Place | string {
  const { id: volumeId, spec, selector, snapshots } = given;
  const sizeBytes = copyBytesOf(spec, snapshots) + reserveBytesOf(spec);
  const candidates = places
    .filter(({ host }) => host === node)
    .map((one): Place => {
      if (spec.copies.some(({ target }) => target === one.target)) {
        return { closed: "has a retiring copy", ...one };
      }
      // On an overcommitted disk the copy would fill the disk, be retired, and be added again.
      if ((one.diskFreeBytes ?? Infinity) >= sizeBytes) return one;
      return { closed: `has less than ${sizeText(sizeBytes)} on its disk`, ...one };
    });
  if (candidates.length === 0) return "the node has no OstTarget";
  const { failureDomain } = spec.policy;
  const wanted = { volumeId, sizeBytes, count: 1, failureDomain, selector, taken: [] };
  const found = place(wanted, candidates);
  return found.kind === "short" ? found.message : (found.places[0] ?? "");
}

function placeOf({ target }: MapCopy, places: readonly Place[]): Place | undefined {
  return places.find((one) => one.target === target);
}

function isUp(one: Place | undefined): boolean {
  return one !== undefined && one.downSinceMs === undefined;
}
