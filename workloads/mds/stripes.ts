// Coordinates the stripes of a volume, each of which mds otherwise treats as its own volume. Stripe
// 0 is made last and released last, and its revocations and detaches are applied to the others.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { stripeChangeOf, type StripeChange } from "#api/workload/rawstor/volume/stripe-handover.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { isLaterStripe, stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import type { MapStore } from "./maps.ts";

/** How often stripe 0 checks whether the other stripes have been created or released. */
export const STRIPE_POLL_MS = 500;

/** The ids of the later stripes if `map` is stripe 0, else none. */
export function laterIdsOf(map: RawstorMap | undefined): readonly string[] {
  if (map === undefined || isLaterStripe(map.spec)) return [];
  return stripeIdsOf(map.metadata.name ?? "", map.spec).slice(1);
}

/**
 * Whether `map` is a stripe 0 that must wait. It is created after the other stripes, so that its
 * epoch shows that the whole volume exists, and released after them, because the operator finds
 * them through it.
 */
export function waitsForLaterStripes(maps: MapStore, map: RawstorMap): boolean {
  const later = laterIdsOf(map).map((id) => maps.get(id));
  if (isReleasing(map)) return later.some((one) => one !== undefined);
  return map.spec.epoch === 0 && later.some((one) => (one?.spec.epoch ?? 0) === 0);
}

/** The change that a later stripe needs in order to follow the attachment of stripe 0. */
export function followingChangeOf(maps: MapStore, { spec }: RawstorMap): StripeChange | undefined {
  const first = isLaterStripe(spec) ? maps.get(spec.stripe?.volumeId ?? "") : undefined;
  return first === undefined ? undefined : stripeChangeOf(first.spec, spec);
}
