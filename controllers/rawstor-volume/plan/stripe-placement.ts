// Chooses the number of stripes of a new volume and the targets of each stripe. Pure.
import type { LabelSelector } from "#api/meta/index.ts";
import type { EffectivePolicy, MapPolicy } from "#api/rawstor/v1alpha1/index.ts";
import { chunkSizeBytes } from "#api/rawstor/v1alpha1/index.ts";
import { slotsOf, stripeShortageOf } from "#api/workload/rawstor/volume/stripe-capacity.ts";
import { selectorAdviceOf, selects } from "#api/workload/rawstor/target-selector.ts";
import type { StripeLayout } from "#api/workload/rawstor/volume/volume-stripes.ts";
import {
  STRIPE_BYTES_MAX,
  stripeBytesOf,
  stripeCountsOf,
  stripeIdOf,
} from "#api/workload/rawstor/volume/volume-stripes.ts";
import { sizeText } from "#controllers/objects/index.ts";

import type { Place, Placing } from "./placement.ts";
import { domainOf, obstacle, place, withPromised } from "./placement.ts";

/** A volume whose stripes need targets. */
export interface StripedPlacing {
  readonly volumeId: string;
  readonly sizeBytes: number;
  readonly policy: MapPolicy;
  readonly selector: LabelSelector | undefined;
}

/** One stripe with the targets of its copies. */
export interface PlacedStripe {
  readonly index: number;
  readonly sizeBytes: number;
  readonly places: readonly Place[];
}

/** All stripes that were asked for, or why they do not fit. */
export type StripePlacement =
  | {
      readonly kind: "placed";
      readonly layout: StripeLayout;
      readonly stripes: readonly PlacedStripe[];
    }
  | { readonly kind: "short"; readonly message: string };

/** The stripes that need targets, and the targets of the copies that the volume already has. */
export interface MissingStripes {
  readonly layout: StripeLayout;
  readonly indexes: readonly number[];
  readonly used: readonly string[];
}

const REASONS_MAX = 8;

/** Places a new volume: whole, in `targets` stripes, or in an automatic number if that is 0. */
export function placeVolume(
  volume: StripedPlacing,
  { chunkSize, targets }: Pick<EffectivePolicy, "chunkSize" | "targets">,
  places: readonly Place[],
): StripePlacement {
  const { sizeBytes } = volume;
  const chunkBytes = chunkSizeBytes(chunkSize);
  if (chunkBytes === undefined) {
    const found = place(placingOf(volume, sizeBytes), places);
    if (found.kind === "short") return found;
    const stripes = [{ index: 0, sizeBytes, places: found.places }];
    return { kind: "placed", layout: { count: 1, chunkBytes: sizeBytes }, stripes };
  }
  const targetCount = [...domainsOf(volume, places).values()].flat().length;
  const choices = stripeCountsOf({ sizeBytes, chunkBytes, targets, targetCount });
  let message = "";
  for (const count of choices) {
    const indexes = Array.from({ length: count }, (_, index) => index);
    const missing = { layout: { count, chunkBytes }, indexes, used: [] };
    const found = placeStripes(volume, missing, places);
    if (found.kind === "placed") return found;
    message = shortageOf(volume, { ...missing, isAutomatic: targets === 0 }, places);
  }
  return { kind: "short", message };
}

/**
 * Places stripes on the targets that the volume uses least. On a tight cluster that can leave the
 * last stripe with room in one failure domain only; a second attempt therefore always takes the
 * domains with the most room, which succeeds whenever stripes of equal size fit at all.
 */
export function placeStripes(
  volume: StripedPlacing,
  missing: MissingStripes,
  places: readonly Place[],
): StripePlacement {
  const stripes =
    placeInTurn(volume, missing, places, "any") ?? placeInTurn(volume, missing, places, "roomiest");
  if (stripes !== undefined) return { kind: "placed", layout: missing.layout, stripes };
  return { kind: "short", message: shortageOf(volume, { ...missing, isAutomatic: false }, places) };
}

function placeInTurn(
  volume: StripedPlacing,
  { layout, indexes, used }: MissingStripes,
  all: readonly Place[],
  domains: "any" | "roomiest",
): readonly PlacedStripe[] | undefined {
  const largestBytes = stripeBytesOf(layout, volume.sizeBytes, indexes[0] ?? 0);
  if (largestBytes > STRIPE_BYTES_MAX) return undefined;
  const stripes: PlacedStripe[] = [];
  const avoid = [...used];
  let places = all;
  for (const index of indexes) {
    const sizeBytes = stripeBytesOf(layout, volume.sizeBytes, index);
    const wanted = { ...placingOf(volume, sizeBytes), avoid };
    const left = indexes.length - stripes.length;
    const allowed = domains === "any" ? places : roomiest(volume, places, [left, sizeBytes]);
    const found = place({ ...wanted, volumeId: stripeIdOf(volume.volumeId, index) }, allowed);
    if (found.kind === "short") return undefined;
    const targets = found.places.map(({ target }) => target);
    stripes.push({ index, sizeBytes, places: found.places });
    avoid.push(...targets);
    places = withPromised(places, targets, sizeBytes);
  }
  return stripes;
}

/** The targets of the failure domains that can take the most of `count` remaining stripes. */
function roomiest(
  volume: StripedPlacing,
  places: readonly Place[],
  [count, stripeBytes]: readonly [number, number],
): readonly Place[] {
  const { copies } = volume.policy;
  return [...domainsOf(volume, places).values()]
    .map((members) => ({
      members,
      slots: slotsOf(freeOf(members), { count, copies, stripeBytes }),
    }))
    .sort((a, b) => b.slots - a.slots)
    .slice(0, copies)
    .flatMap(({ members }) => members);
}

function placingOf({ volumeId, policy, selector }: StripedPlacing, sizeBytes: number): Placing {
  const { copies: count, failureDomain } = policy;
  return { volumeId, sizeBytes, count, failureDomain, selector, taken: [] };
}

/** The targets that may take the volume, regardless of their free space, by failure domain. */
function domainsOf(
  volume: StripedPlacing,
  places: readonly Place[],
): ReadonlyMap<string | undefined, readonly Place[]> {
  const wanted = placingOf(volume, 0);
  const domains = new Map<string | undefined, readonly Place[]>();
  for (const one of places) {
    if (obstacle(wanted, one) !== undefined) continue;
    const domain = domainOf(one, wanted.failureDomain);
    domains.set(domain, [...(domains.get(domain) ?? []), one]);
  }
  return domains;
}

function freeOf(places: readonly Place[]): readonly number[] {
  return places.map(({ freeBytes }) => freeBytes);
}

function shortageOf(
  volume: StripedPlacing,
  { layout, indexes, isAutomatic }: MissingStripes & { readonly isAutomatic: boolean },
  places: readonly Place[],
): string {
  const stripeBytes = stripeBytesOf(layout, volume.sizeBytes, indexes[0] ?? 0);
  const demand = { ...volume.policy, count: indexes.length, stripeBytes, isAutomatic };
  const domains = [...domainsOf(volume, places).values()].map(freeOf);
  const selected = places.filter(({ labels }) => selects(volume.selector, labels));
  const reasons = selected.map((one) => {
    const why = obstacle(placingOf(volume, 0), one) ?? `has ${sizeText(one.freeBytes)} left`;
    return `${one.target} ${why}`;
  });
  const rest = reasons.length > REASONS_MAX ? [`${reasons.length - REASONS_MAX} more`] : [];
  const details = places.length === 0 ? ["there is no OstTarget"] : reasons.slice(0, REASONS_MAX);
  const advice = selectorAdviceOf(volume.selector, places);
  return [stripeShortageOf(domains, demand, sizeText), ...advice, ...details, ...rest].join("; ");
}
