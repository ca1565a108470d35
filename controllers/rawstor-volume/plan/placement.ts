// Places the copies of a volume by weighted rendezvous hashing over failure domains. Every target
// gets a score from the volume's id and its own name, scaled by its weight and its free room. The
// highest scores win, with at most one target per failure domain. An empty target therefore takes
// more new copies than a full one. Scores choose only new places, so they never move a copy. Pure.
// Source: Highest Random Weight, weighted by -w/ln(u) (Schindelhauer and Schomaker, 2005).
import { sha256, type LabelSelector } from "#api/meta/index.ts";
import type { FailureDomain, ObjectDamage } from "#api/rawstor/v1alpha1/index.ts";
import { utf8Encode } from "#api/base/index.ts";
import { selectorAdviceOf, selects } from "#api/workload/rawstor/target-selector.ts";
import { sizeText } from "#controllers/objects/index.ts";

/** A target as a candidate for holding a copy. */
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
  /** The target's weight relative to targets with the same free room, in percent. */
  readonly weight: number;
  readonly totalBytes: number;
  /** The sum of sizes that the target admits: more than `totalBytes` if it is overcommitted. */
  readonly limitBytes?: number;
  /** The sum of the sizes of the target's copies once all moves have ended. */
  readonly loadBytes?: number;
  /** The size of the moves from and to the target and of its rebuilds; see `places.ts`. */
  readonly busyBytes?: number;
  /** The free space, less the space promised to copies that are being created. */
  readonly freeBytes: number;
  /** The space that the target reports as available for new copies, before any promises. */
  readonly availableBytes?: number;
  /** The free space of the target's file system; undefined if it is not reported. */
  readonly diskFreeBytes?: number | undefined;
  /** True if the target's file system has no room for writes. */
  readonly isFull?: boolean;
  /** True if the target has found a blank or foreign disk in place of its own. */
  readonly lacksItsDisk?: boolean;
  /** True if the target promises more space than its disk has. */
  readonly isOvercommitted?: boolean;
  /** The reason why the target takes no new copies, such as `is cordoned`. */
  readonly closed?: string;
  /** True if the target's data must be moved away. */
  readonly isLeaving?: boolean;
  /** The time since which the target has been down, in milliseconds since the epoch. */
  readonly downSinceMs?: number;
}

/** The value of `closed` for a target that takes copies again as soon as it is ready. */
export const NOT_READY = "is not ready";

/** A request for places for the copies of one volume. */
export interface Placing {
  readonly volumeId: string;
  readonly sizeBytes: number;
  /** How many targets are needed. */
  readonly count: number;
  readonly failureDomain: FailureDomain;
  readonly selector: LabelSelector | undefined;
  /** Targets that already have a copy, so that their failure domains cannot be used. */
  readonly taken: readonly string[];
  /** Targets that are chosen last; one that is listed more often is chosen later. */
  readonly avoid?: readonly string[] | undefined;
}

/** The chosen targets, highest score first, or a description of the shortage. */
export type Placement =
  | { readonly kind: "placed"; readonly places: readonly Place[] }
  | { readonly kind: "short"; readonly message: string };

/** Finds `count` targets for copies, or none at all. */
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

/** The failure domain of a place; undefined if its rack or zone is unknown. */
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

/** The reason why the volume cannot have a copy on this target, if any. */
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

/** The target's pseudo-random score for this volume, scaled by its weight and free room. */
function draw(volumeId: string, one: Place): number {
  const digest = sha256(utf8Encode(`${volumeId}/${one.target}`));
  const view = new DataView(digest.buffer, digest.byteOffset, digest.byteLength);
  const unit = (view.getUint32(0) * 2 ** 20 + (view.getUint32(4) >>> 12) + 0.5) / 2 ** 52;
  return (-1 / Math.log(unit)) * one.weight * one.freeBytes;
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
    return why === undefined || wanted.taken.includes(one.target) ? [] : [`${one.target} ${why}`];
  });
  if (all.length === 0) return `${need} wanted; there is no OstTarget`;
  const rest = others.length > REASONS_MAX ? [`${others.length - REASONS_MAX} more`] : [];
  const advice = selectorAdviceOf(wanted.selector, all);
  return [`${need} wanted, ${has}`, ...advice, ...others.slice(0, REASONS_MAX), ...rest].join("; ");
}
