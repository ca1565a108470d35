// Where the copies of a volume go: weighted rendezvous over failure domains. Every target draws a
// number from the volume's id and its own name, longer for more weight, and the longest win, no two
// of one failure domain. So a new target takes its share of new volumes, and one that goes moves
// nothing but its own. Pure.
// Source: Highest Random Weight, weighted by -w/ln(u) (Schindelhauer and Schomaker, 2005).
import { sha256, type LabelSelector } from "#api/meta/index.ts";
import type { FailureDomain, ObjectDamage } from "#api/rawstor/v1alpha1/index.ts";
import { utf8Encode } from "#api/base/index.ts";
import { selectorAdviceOf, selects } from "#api/workload/rawstor/target-selector.ts";

/** A target as a place for data. */
export interface Place {
  readonly target: string;
  /** host:port; undefined until its Service has one. */
  readonly address: string | undefined;
  /** Incarnation of its disk; undefined until the disk is formatted. */
  readonly disk?: string | undefined;
  /** Objects with damaged blocks. */
  readonly damage?: readonly ObjectDamage[];
  readonly labels: Readonly<Record<string, string>>;
  readonly host: string;
  readonly rack: string | undefined;
  readonly zone: string | undefined;
  /** Relative to targets of the same size, in percent. */
  readonly weight: number;
  readonly totalBytes: number;
  /** What is left, less what has been promised to copies that are being made. */
  readonly freeBytes: number;
  /** What the target reports as left for new copies, before any promises. */
  readonly availableBytes?: number;
  /** What its file system has left; undefined if it does not report. */
  readonly diskFreeBytes?: number | undefined;
  /** Its file system has no room for writes. */
  readonly isFull?: boolean;
  /** It promises more space than its disk has. */
  readonly isOvercommitted?: boolean;
  /** Why nothing new may go there, such as `is cordoned`. */
  readonly closed?: string;
  /** Its data is to be moved away. */
  readonly isLeaving?: boolean;
  /** Since when it does not serve, in milliseconds since the epoch. */
  readonly downSinceMs?: number;
}

/** `closed` of a target that takes copies again as soon as it is ready. */
export const NOT_READY = "is not ready";

/** What is to be placed. */
export interface Placing {
  readonly volumeId: string;
  readonly sizeBytes: number;
  /** How many places are wanted. */
  readonly count: number;
  readonly failureDomain: FailureDomain;
  readonly selector: LabelSelector | undefined;
  /** Targets that have a copy, whose domains are taken. */
  readonly taken: readonly string[];
  /** Targets that are chosen last; one that is listed more often is chosen later. */
  readonly avoid?: readonly string[] | undefined;
}

/** Targets in the order of their draw, or which failure domain is short of what. */
export type Placement =
  | { readonly kind: "placed"; readonly places: readonly Place[] }
  | { readonly kind: "short"; readonly message: string };

/** Finds `count` places, or none. */
export function place(wanted: Placing, all: readonly Place[]): Placement {
  const domains = new Set(
    all
      .filter(({ target }) => wanted.taken.includes(target))
      .map((one) => domainOf(one, wanted.failureDomain)),
  );
  const places: Place[] = [];
  const fit = all.filter((one) => obstacle(wanted, one) === undefined);
  for (const one of byDraw(wanted, fit)) {
    const domain = domainOf(one, wanted.failureDomain);
    if (places.length === wanted.count || domains.has(domain)) continue;
    domains.add(domain);
    places.push(one);
  }
  if (places.length === wanted.count) return { kind: "placed", places };
  return { kind: "short", message: shortage(wanted, all) };
}

/** The places after `bytes` have been promised to each of `targets` in the same pass. */
export function withPromised(
  places: readonly Place[],
  targets: readonly string[],
  bytes: number,
): readonly Place[] {
  return places.map((one) =>
    targets.includes(one.target) ? { ...one, freeBytes: Math.max(0, one.freeBytes - bytes) } : one,
  );
}

/** The failure domain that a place is in; undefined if its node does not tell. */
export function domainOf(one: Place, domain: FailureDomain): string | undefined {
  switch (domain) {
    case "Target":
      return one.target;
    case "Host":
      return one.host;
    case "Rack":
      return one.rack === undefined ? undefined : `${one.zone ?? ""}/${one.rack}`;
    case "Zone":
      return one.zone;
  }
}

/** Why the volume cannot have a copy there. */
export function obstacle(wanted: Placing, one: Place): string | undefined {
  if (wanted.taken.includes(one.target)) return "has a copy";
  if (!selects(wanted.selector, one.labels)) return "is not selected";
  if (one.closed !== undefined) return one.closed;
  if (one.address === undefined) return "has no address yet";
  if (one.weight === 0) return "has weight 0";
  if (domainOf(one, wanted.failureDomain) === undefined) {
    return `is in no ${wanted.failureDomain.toLowerCase()}: label its node, or set spec.topology`;
  }
  if (one.freeBytes < wanted.sizeBytes) return `has ${sizeText(one.freeBytes)} left`;
  return undefined;
}

function byDraw({ volumeId, avoid = [] }: Placing, places: readonly Place[]): readonly Place[] {
  const drawn = places.map((one) => ({
    one,
    uses: avoid.filter((target) => target === one.target).length,
    length: draw(volumeId, one),
  }));
  drawn.sort(
    (a, b) => a.uses - b.uses || b.length - a.length || (a.one.target < b.one.target ? -1 : 1),
  );
  return drawn.map(({ one }) => one);
}

/** Exponentially distributed with the weight as its mean. */
function draw(volumeId: string, one: Place): number {
  const digest = sha256(utf8Encode(`${volumeId}/${one.target}`));
  const view = new DataView(digest.buffer, digest.byteOffset, digest.byteLength);
  const unit = (view.getUint32(0) * 2 ** 20 + (view.getUint32(4) >>> 12) + 0.5) / 2 ** 52;
  return (-1 / Math.log(unit)) * one.weight * one.totalBytes;
}

const REASONS_MAX = 8;

function shortage(wanted: Placing, all: readonly Place[]): string {
  const domain = wanted.failureDomain.toLowerCase();
  const fit = all.filter((one) => obstacle(wanted, one) === undefined);
  const used = new Set(
    all
      .filter(({ target }) => wanted.taken.includes(target))
      .map((one) => domainOf(one, wanted.failureDomain)),
  );
  const free = new Set(fit.map((one) => domainOf(one, wanted.failureDomain)));
  const names = [...free].filter((name) => !used.has(name)).sort();
  const size = sizeText(wanted.sizeBytes);
  const more = used.size === 0 ? "" : "more ";
  const need = `${wanted.count} ${more}${domain}${wanted.count === 1 ? "" : "s"} with ${size} free`;
  const has = names.length === 0 ? "there is none" : `there is ${names.join(", ")}`;
  const selected = all.filter(({ labels }) => selects(wanted.selector, labels));
  const others = selected.flatMap((one) => {
    const why = obstacle(wanted, one);
    return why === undefined || why === "has a copy" ? [] : [`${one.target} ${why}`];
  });
  if (all.length === 0) return `${need} wanted; there is no OstTarget`;
  const rest = others.length > REASONS_MAX ? [`${others.length - REASONS_MAX} more`] : [];
  const advice = selectorAdviceOf(wanted.selector, all);
  return [`${need} wanted, ${has}`, ...advice, ...others.slice(0, REASONS_MAX), ...rest].join("; ");
}

const UNITS = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];

/** Such as `1.5Gi`, rounded down. */
export function sizeText(bytes: number): string {
  let unit = 0;
  let value = Math.max(0, bytes);
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${Math.floor(value * 10) / 10}${UNITS[unit] ?? ""}`;
}
