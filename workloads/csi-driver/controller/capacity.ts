// Computes the room for new volumes from the status that targets report.
import type { FailureDomain, OstTarget, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { chunkSizeBytes } from "#api/rawstor/v1alpha1/index.ts";
import type { StripePolicy } from "#api/workload/rawstor/volume/stripe-capacity.ts";
import {
  finestStripesOf,
  largestVolumeBytes,
  stripeShortageOf,
  totalSlotsOf,
} from "#api/workload/rawstor/volume/stripe-capacity.ts";
import { selectorAdviceOf } from "#api/workload/rawstor/target-selector.ts";
import { freeByDomain } from "#api/workload/rawstor/target-space.ts";
import { STRIPE_BYTES_MAX, stripeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import type { ClassPolicy } from "./parameters.ts";
import { sizeText } from "./quantity.ts";

/** The defaults for a StorageClass that does not set these parameters. */
const COPIES = 2;
const DOMAIN: FailureDomain = "Host";

/** The room for the volumes of one StorageClass. */
export interface VolumeRoom {
  /** The room for all new volumes together. */
  readonly totalBytes: number;
  /** The size of the largest single volume that fits. */
  readonly largestBytes: number;
}

/** Computes the capacity for volumes of this policy. No two copies may share a failure domain. */
export function roomFor(policy: ClassPolicy, targets: readonly OstTarget[]): VolumeRoom {
  const { copies = COPIES } = policy;
  const domains = freeIn(policy, targets);
  const largest = [...domains.values()].map((all) => Math.max(...all)).sort((a, b) => b - a);
  const striped = stripePolicyOf(policy);
  const largestBytes =
    striped === undefined
      ? (largest[copies - 1] ?? 0)
      : largestVolumeBytes([...domains.values()], striped);
  const sum = [...domains.values()].flat().reduce((all, free) => all + free, 0);
  return { totalBytes: largestBytes === 0 ? 0 : Math.floor(sum / copies), largestBytes };
}

/** The stripe policy of a class; undefined if its volumes are not striped. */
function stripePolicyOf(policy: ClassPolicy): StripePolicy | undefined {
  const { copies = COPIES, failureDomain = DOMAIN, chunkSize = "Whole", targets = 0 } = policy;
  const chunkBytes = chunkSizeBytes(chunkSize);
  return chunkBytes === undefined ? undefined : { chunkBytes, targets, copies, failureDomain };
}

function missingStripeRoom(
  policy: StripePolicy,
  sizeBytes: number,
  domains: readonly (readonly number[])[],
): string | undefined {
  const largestBytes = largestVolumeBytes(domains, policy);
  if (sizeBytes <= largestBytes) return undefined;
  const stripes = finestStripesOf(domains, policy, sizeBytes);
  const demand = { ...policy, ...stripes, isAutomatic: policy.targets === 0 };
  const largest = `the largest volume of this class that fits has ${sizeText(largestBytes)}`;
  const fits = totalSlotsOf(domains, stripes) >= stripes.count * stripes.copies;
  return fits ? largest : `${stripeShortageOf(domains, demand, sizeText)}; ${largest}`;
}

const DOMAINS_MAX = 8;

/**
 * Describes the room that the failure domains lack for a volume of this size; undefined if there is
 * room. Where rooms are listed, the largest come first.
 */
export function missingRoom(
  policy: ClassPolicy,
  sizeBytes: number,
  targets: readonly OstTarget[],
): string | undefined {
  const shortage = shortageOf(policy, sizeBytes, targets);
  if (shortage === undefined) return undefined;
  const labelled = targets.map(({ metadata }) => metadata);
  return [shortage, ...selectorAdviceOf(policy.selector, labelled)].join("; ");
}

function shortageOf(
  policy: ClassPolicy,
  sizeBytes: number,
  targets: readonly OstTarget[],
): string | undefined {
  const { copies = COPIES, failureDomain = DOMAIN } = policy;
  const striped = stripePolicyOf(policy);
  if (striped !== undefined) {
    return missingStripeRoom(striped, sizeBytes, [...freeIn(policy, targets).values()]);
  }
  const rooms = [...freeIn(policy, targets)]
    .map(([name, all]) => ({ name, free: Math.max(...all) }))
    .sort((a, b) => b.free - a.free || (a.name < b.name ? -1 : 1));
  const count = rooms.filter(({ free }) => free >= sizeBytes).length;
  if (count >= copies) return undefined;
  const domain = failureDomain.toLowerCase();
  const size = sizeText(sizeBytes);
  const need = `${String(copies)} ${domain}${copies === 1 ? "" : "s"} with ${size} free wanted`;
  const has =
    count === 0 ? "there is none" : `there ${count === 1 ? "is" : "are"} ${String(count)}`;
  if (rooms.length === 0) return `${need}; no ${domain} has an OstTarget that takes volumes`;
  const most = rooms.slice(0, DOMAINS_MAX).map(({ name, free }) => `${name} has ${sizeText(free)}`);
  const rest =
    rooms.length > DOMAINS_MAX ? [`${String(rooms.length - DOMAINS_MAX)} more have less`] : [];
  return `${need}, ${has}: ${[...most, ...rest].join(", ")}`;
}

/**
 * Which targets lack the room to grow a volume to this size; undefined if none does. `maps` are
 * those of its stripes, several of which may have a copy on the same target.
 */
export function missingGrowth(
  maps: readonly RawstorMapSpec[],
  sizeBytes: number,
  targets: readonly OstTarget[],
): string | undefined {
  const needs = new Map<string, number>();
  for (const map of maps) {
    const stripeBytes = stripeBytesOf(map.stripe, sizeBytes, map.stripe?.index ?? 0);
    if (stripeBytes > STRIPE_BYTES_MAX) {
      return `it holds at most ${sizeText((map.stripe?.count ?? 1) * STRIPE_BYTES_MAX)}`;
    }
    for (const { target } of map.copies.filter(({ state }) => state !== "Out")) {
      needs.set(target, (needs.get(target) ?? 0) + stripeBytes - map.sizeBytes);
    }
  }
  const short = [...needs].flatMap(([target, needed]) => {
    const { status } = targets.find(({ metadata }) => metadata.name === target) ?? {};
    const free = status?.capacity?.availableBytes;
    if (free === undefined || free >= needed) return [];
    return [{ needs: `needs ${sizeText(needed)} more`, has: `has ${sizeText(free)}`, target }];
  });
  if (short[0] === undefined) return undefined;
  if (maps.length > 1)
    return short.map((one) => `${one.target} ${one.needs} and ${one.has}`).join(", ");
  const rooms = short.map((one) => `${one.target} ${one.has}`).join(", ");
  return `each copy ${short[0].needs}, but ${rooms}`;
}

/** Free bytes of the targets that take volumes of this class, by failure domain. */
function freeIn(
  { failureDomain = DOMAIN, selector }: ClassPolicy,
  targets: readonly OstTarget[],
): ReadonlyMap<string, readonly number[]> {
  return freeByDomain(failureDomain, selector, targets);
}
