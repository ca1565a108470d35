// How much room there is for new volumes, by what targets say of themselves.
import type { FailureDomain, OstTarget, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveOstTarget } from "#api/rawstor/v1alpha1/index.ts";

import type { ClassPolicy } from "./parameters.ts";
import { sizeText } from "./quantity.ts";

/** Of a class that does not say it. */
const COPIES = 2;
const DOMAIN: FailureDomain = "Host";

/** Of the volumes of one StorageClass. */
export interface VolumeRoom {
  /** For all of them together. */
  readonly totalBytes: number;
  /** For the largest one. */
  readonly largestBytes: number;
}

/** The room for volumes of this policy: no two copies share a failure domain. */
export function roomFor(policy: ClassPolicy, targets: readonly OstTarget[]): VolumeRoom {
  const { copies = COPIES, failureDomain = DOMAIN } = policy;
  const domains = freeIn(failureDomain, targets);
  const largest = [...domains.values()].map((all) => Math.max(...all)).sort((a, b) => b - a);
  const largestBytes = largest[copies - 1] ?? 0;
  const sum = [...domains.values()].flat().reduce((all, free) => all + free, 0);
  return { totalBytes: largestBytes === 0 ? 0 : Math.floor(sum / copies), largestBytes };
}

const DOMAINS_MAX = 8;

/**
 * Which failure domain is short of what for a volume of this size; undefined if there is room.
 * Where rooms are listed, the largest come first.
 */
export function missingRoom(
  policy: ClassPolicy,
  sizeBytes: number,
  targets: readonly OstTarget[],
): string | undefined {
  const { copies = COPIES, failureDomain = DOMAIN } = policy;
  const rooms = [...freeIn(failureDomain, targets)]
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

/** Which targets of a volume lack the room to grow it to this size; undefined if none does. */
export function missingGrowth(
  map: RawstorMapSpec,
  sizeBytes: number,
  targets: readonly OstTarget[],
): string | undefined {
  const moreBytes = sizeBytes - map.sizeBytes;
  const short = map.copies.flatMap(({ target, state }) => {
    const { status } = targets.find(({ metadata }) => metadata.name === target) ?? {};
    const free = status?.capacity?.availableBytes;
    if (state === "Out" || free === undefined || free >= moreBytes) return [];
    return [`${target} has ${sizeText(free)}`];
  });
  if (short.length === 0) return undefined;
  return `each copy needs ${sizeText(moreBytes)} more, but ${short.join(", ")}`;
}

/** Free bytes of the targets that take volumes, by failure domain. */
function freeIn(
  failureDomain: FailureDomain,
  targets: readonly OstTarget[],
): ReadonlyMap<string, readonly number[]> {
  const domains = new Map<string, number[]>();
  for (const target of targets) {
    const domain = domainOf(target, failureDomain);
    if (domain === undefined || !takesVolumes(target)) continue;
    const free = target.status?.capacity?.availableBytes ?? 0;
    domains.set(domain, [...(domains.get(domain) ?? []), free]);
  }
  return domains;
}

function takesVolumes({ metadata, spec, status }: OstTarget): boolean {
  const { maintenance, weight } = effectiveOstTarget(spec);
  const isReady = status?.conditions?.some((one) => one.type === "Ready" && one.status === "True");
  const isGoing = (metadata as { readonly deletionTimestamp?: unknown }).deletionTimestamp;
  return isReady === true && isGoing === undefined && maintenance === "None" && weight > 0;
}

function domainOf(
  { metadata, spec, status }: OstTarget,
  domain: FailureDomain,
): string | undefined {
  const { rack, zone } = status?.topology ?? {};
  switch (domain) {
    case "Target":
      return metadata.name;
    case "Host":
      return spec.nodeName;
    case "Rack":
      return rack === undefined ? undefined : `${zone ?? ""}/${rack}`;
    case "Zone":
      return zone;
  }
}
