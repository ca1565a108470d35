// Which sites hold each partition. Every site gets a share of the replicas that depends on the spec
// alone, so its pod count is known before any data pod runs. Within those shares, replicas stay in
// the sites that have them.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { EffectiveOdgmGroup, OdgmGroupSpec } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { counted, invalid, type Problem } from "#controllers/objects/index.ts";

import type { NumberedSite } from "./numbers.ts";
import { isActive } from "./observed.ts";

/** The properties of a site that the layout depends on. */
export type LayoutSite = Pick<NumberedSite, "spec" | "index" | "number">;

/** The site of each replica of each partition, with the leader's site first. */
export type Layout = readonly (readonly LayoutSite[])[];

/** Plans the layout. It must not be used if `problems` is not empty. */
export function planLayout(
  spec: OdgmGroupSpec,
  sites: readonly LayoutSite[],
  current: CollectionSpec | undefined,
): { readonly layout: Layout; readonly problems: readonly Problem[] } {
  const shape = effectiveOdgmGroup(spec);
  const active = sites.filter(isActive);
  const early = shapeProblems(spec, shape, active);
  if (early.length > 0) return { layout: [], problems: early };
  const held = heldLayout(sites, current);
  const chosen = spec.assignments?.map(({ owners }) =>
    owners.flatMap((id) => active.filter((site) => site.spec.id === id)),
  );
  const isBasic = shape.shardType === "Basic";
  const placed =
    chosen ??
    (isBasic ? atHome(shape, active, held) : spread(shape, sharesOf(shape, active), held));
  const layout = placed.map((owners, partition) =>
    withLeaderFirst(owners, partition, spec.assignments?.[partition]?.primary),
  );
  const moved = isBasic && current?.shardType === "Basic" ? movedHome(layout, held) : [];
  return { layout, problems: [...moved, ...limitProblems(shape, active, layout)] };
}

function shapeProblems(
  { assignments }: OdgmGroupSpec,
  { partitions, replicas, shardType }: EffectiveOdgmGroup,
  active: readonly LayoutSite[],
): readonly Problem[] {
  if (active.length === 0) return [invalid("spec.sites", "at least one site must be Active")];
  if (shardType === "Basic" && replicas !== 1) {
    return [invalid("spec.replicas", "Basic has one replica; set 1, or set shardType Raft")];
  }
  const ids = active.flatMap(({ spec }) => spec.id ?? []);
  const twice = active.find(({ spec: { id } }) => ids.filter((one) => one === id).length > 1);
  if (twice !== undefined) {
    return [invalid(`spec.sites[${twice.index}].id`, "two sites have this id; change one")];
  }
  if (assignments === undefined) return [];
  if (assignments.length !== partitions) {
    return [invalid("spec.assignments", `list one entry for each of the ${partitions} partitions`)];
  }
  return assignments.flatMap(({ owners, primary }, partition): readonly Problem[] => {
    const path = `spec.assignments[${partition}]`;
    const unknown = owners.find((id) => !ids.includes(id));
    if (unknown !== undefined) {
      return [invalid(`${path}.owners`, `no active site has the id ${unknown}; name another`)];
    }
    if (owners.length !== replicas) {
      return [invalid(`${path}.owners`, `name ${counted(replicas, "owner")}, one per replica`)];
    }
    const isOwner = primary === undefined || owners.includes(primary);
    return isOwner ? [] : [invalid(`${path}.primary`, "name one of the owners")];
  });
}

function heldLayout(sites: readonly LayoutSite[], current: CollectionSpec | undefined): Layout {
  const siteOfMember = new Map(
    current?.members.map(({ id, ordinal }) => [
      id,
      sites.filter(({ number }) => number === siteNumberOf(ordinal)),
    ]),
  );
  const partitions = current?.partitions.toSorted((a, b) => a.partition - b.partition) ?? [];
  return partitions.map(({ members }) => members.flatMap((id) => siteOfMember.get(id) ?? []));
}

/**
 * Places the partitions of a Basic collection. They stay in their site, and new ones join the first
 * partition.
 */
function atHome(
  { partitions }: EffectiveOdgmGroup,
  active: readonly LayoutSite[],
  held: Layout,
): Layout {
  const home =
    held[0]?.[0] ??
    active.find(({ spec }) => spec.allPartitions === true) ??
    active.find(({ number }) => number === 0) ??
    active[0];
  const owners = home === undefined ? [] : [home];
  return Array.from({ length: partitions }, (_, partition) => held[partition] ?? owners);
}

function movedHome(layout: Layout, held: Layout): readonly Problem[] {
  const fix = "Basic data moves only after its conversion: set shardType Raft first";
  for (const [partition, [home]] of held.entries()) {
    if (home === undefined || home.spec.state === "Lost") continue;
    const where = `${home.spec.environment} holds partition ${partition}`;
    if (!isActive(home)) return [invalid(`spec.sites[${home.index}].state`, `${where}; ${fix}`)];
    const wanted = layout[partition]?.[0];
    if (wanted !== undefined && wanted.index !== home.index) {
      return [invalid(`spec.assignments[${partition}].owners`, `${where}; ${fix}`)];
    }
  }
  return [];
}

/**
 * Replicas per site. With fewer replicas than sites, the shares are as equal as the limits allow.
 * Otherwise the first sites take the extra replica of every partition, so that as few sites as
 * possible hold a majority.
 */
function sharesOf(
  { partitions, replicas }: EffectiveOdgmGroup,
  active: readonly LayoutSite[],
): ReadonlyMap<LayoutSite, number> {
  const shares = new Map(active.map((site) => [site, 0]));
  const shareOf = (site: LayoutSite): number => shares.get(site) ?? 0;
  const roomOf = (site: LayoutSite): number => (site.spec.maxShards ?? Infinity) - shareOf(site);
  let left = partitions * replicas;
  const give = (site: LayoutSite, most: number): void => {
    const count = Math.min(most, left, roomOf(site));
    shares.set(site, shareOf(site) + count);
    left -= count;
  };
  for (const site of active) if (site.spec.allPartitions === true) give(site, partitions);
  const step = replicas >= active.length ? partitions : 1;
  while (left > 0) {
    const [least] = active
      .filter((site) => roomOf(site) > 0)
      .sort((a, b) => shareOf(a) - shareOf(b));
    if (least === undefined) break;
    give(least, step);
  }
  return shares;
}

/**
 * Distributes the shares over the partitions. A site's share gives every partition the same number
 * of replicas, and some partitions an extra one. A site that has as many extra replicas left as
 * there are partitions left must take one now. Next come the sites that already hold the replica.
 */
function spread(
  { partitions, replicas }: EffectiveOdgmGroup,
  shares: ReadonlyMap<LayoutSite, number>,
  held: Layout,
): Layout {
  const base = [...shares].flatMap(([site, share]) =>
    Array.from({ length: Math.floor(share / partitions) }, () => site),
  );
  const extras = new Map([...shares].map(([site, share]) => [site, share % partitions]));
  const leftOf = (site: LayoutSite): number => extras.get(site) ?? 0;
  return Array.from({ length: partitions }, (_, partition) => {
    const urgency = (site: LayoutSite): number => {
      if (leftOf(site) >= partitions - partition) return 2;
      return countOf(held[partition] ?? [], site) > countOf(base, site) ? 1 : 0;
    };
    const more = [...extras.keys()]
      .filter((site) => leftOf(site) > 0)
      .sort((a, b) => urgency(b) - urgency(a) || leftOf(b) - leftOf(a))
      .slice(0, replicas - base.length);
    for (const site of more) extras.set(site, leftOf(site) - 1);
    return [...base, ...more];
  });
}

/** How many of these replicas a site has. */
export function countOf(owners: readonly LayoutSite[], { index }: LayoutSite): number {
  return owners.filter((site) => site.index === index).length;
}

/**
 * Puts the leader first. That is the primary site, if any. Otherwise the preferred sites take
 * turns, and without those the first site leads.
 */
function withLeaderFirst(
  owners: readonly LayoutSite[],
  partition: number,
  primary: number | undefined,
): readonly LayoutSite[] {
  const sorted = owners.toSorted((a, b) => a.index - b.index);
  const preferred = [...new Set(sorted)].filter(({ spec }) => spec.preferred === true);
  const leader =
    sorted.find(({ spec }) => primary !== undefined && spec.id === primary) ??
    preferred[partition % Math.max(1, preferred.length)];
  return sorted.sort((a, b) => Number(b === leader) - Number(a === leader));
}

function limitProblems(
  { partitions, replicas }: EffectiveOdgmGroup,
  active: readonly LayoutSite[],
  layout: Layout,
): readonly Problem[] {
  const all = layout.flat();
  const missing = partitions * replicas - all.length;
  return active.flatMap((site): readonly Problem[] => {
    const { maxShards, allPartitions, environment } = site.spec;
    const path = `spec.sites[${site.index}]`;
    const count = countOf(all, site);
    if (maxShards !== undefined && (count > maxShards || missing > 0)) {
      const needs =
        missing > 0
          ? `the sites have room for ${all.length} of ${counted(all.length + missing, "replica")}`
          : `${environment} would hold ${counted(count, "replica")}`;
      return [invalid(`${path}.maxShards`, `${needs}; raise the limit, or lower replicas`)];
    }
    const lacking = layout.findIndex((owners) => countOf(owners, site) === 0);
    if (allPartitions !== true || lacking < 0) return [];
    const why = `${environment} would hold no replica of partition ${lacking}`;
    const fix = "raise replicas or its maxShards, name it in assignments, or leave this out";
    return [invalid(`${path}.allPartitions`, `${why}; ${fix}`)];
  });
}
