// Wishes to move one copy of a volume with `policy.locality: Preferred` to the node that uses it.
// Pure.
import type { VolumeLocality } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";

import type { Copies } from "../copies-plan.ts";
import type { Place } from "../placement.ts";
import { activeCopies, planMove, type Wish } from "./move.ts";

/** A node gets a copy after it has used the volume for this long, so short jobs move no data. */
const SETTLED_AFTER_MS = 5 * 60_000;

/** The wish for a local copy if one can be made, and the locality to report in status. */
export interface LocalityPlan {
  readonly wish?: Wish;
  readonly locality?: VolumeLocality;
  readonly dueInMs?: number;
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

/**
 * Gives up a copy on a cordoned target, or else the oldest, so a pod that alternates between two
 * nodes ends up with a copy on each. A copy in the node's failure domain is the only one that can
 * move there.
 */
export function planLocality(map: Copies, { places, now, before }: LocalityInput): LocalityPlan {
  const node = attachmentOf(map.spec)?.node;
  if (map.spec.policy.locality !== "Preferred" || node === undefined) return {};
  const since = before?.node === node ? before.since : now.toISOString().replace(/\.\d+/, "");
  const report = (message: string): LocalityPlan => ({ locality: { node, since, message } });
  const placeOf = (name: string) => places.find(({ target }) => target === name);
  const active = activeCopies(map);
  const local = active.find(({ target }) => placeOf(target)?.host === node);
  if (local !== undefined) {
    const state = local.state === "Current" ? "is" : "is being made";
    return report(`a copy ${state} on ${local.target}`);
  }
  const dueInMs = Date.parse(since) + SETTLED_AFTER_MS - now.getTime();
  if (dueInMs > 0) return { ...report("a copy moves here after five minutes of use"), dueInMs };
  const allows = ({ host }: Place): boolean => host === node;
  const isOpen = ({ from }: Wish): number => Number(placeOf(from)?.closed === undefined);
  const wishes = active
    .map(({ target }): Wish => ({ reason: "Locality", map, from: target, allows }))
    .sort((a, b) => isOpen(a) - isOpen(b));
  let why = "the node has no OstTarget";
  for (const wish of places.some(allows) ? wishes : []) {
    const move = planMove(wish, places);
    if (move.kind === "begins") return { ...report("a copy moves here next"), wish };
    why = move.message;
  }
  // Requeue by timer, since free space on a target without a copy of this volume does not wake it.
  return { ...report(`no copy can move here: ${why}`), dueInMs: SETTLED_AFTER_MS };
}
