// Assigns a number to each site. The generation is authoritative; while it is unknown, the numbers
// come from the group's status. A new site gets a number only once all used numbers are known.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import type { MemberSeen } from "../observed.ts";
import type { ObservedGroup, ObservedSite, ObservedSites } from "./observed.ts";
import { collectionOf, isActive } from "./observed.ts";

/**
 * Advice for stores that cannot join. They may hold an earlier class's data, or writes that no
 * other site has.
 */
const IF_NOT_NEEDED = "if their data is not needed any more";

/** A site with its number in the group. */
export interface NumberedSite extends ObservedSite {
  /** The site's position in the spec. */
  readonly index: number;
  /** The site number; undefined while the site waits for one, or if it cannot have one. */
  readonly number: number | undefined;
  /** Why the OdgmCollection that exists there cannot be a site of this group. */
  readonly objection?: string;
}

/** All sites of the spec, in its order. */
export interface Numbering {
  readonly sites: readonly NumberedSite[];
  /** Higher than every number that was ever used, as far as is known. */
  readonly nextSite: number;
}

/** Numbers by environment, and the lowest number that no generation has had. */
interface Taken {
  readonly numbers: ReadonlyMap<string, number>;
  readonly nextSite: number;
}

/** The observed sites, and their members once those have been queried. */
type Seen = ObservedSites & Partial<Pick<ObservedGroup, "members">>;

/** Assigns each site its number. `generation` is the newest known one. */
export function numberSites(observed: Seen, generation: CollectionSpec | undefined): Numbering {
  const told = new Map(
    observed.group.status?.sites?.flatMap(({ environment, number }) =>
      number === undefined ? [] : [[environment, number] as const],
    ),
  );
  const taken = takenBy(observed, generation, told);
  const owners = new Map([...taken.numbers].map(([environment, number]) => [number, environment]));
  const claimed = new Map<ObservedSite, Pick<NumberedSite, "number" | "objection">>();
  // If several sites claim a number, existing stores win over a number that was only promised, and
  // stores with a history win over empty ones.
  for (const site of observed.sites.toSorted((a, b) => weightOf(b) - weightOf(a))) {
    const { environment } = site.spec;
    const claim = claimOf(site);
    const number = taken.numbers.get(environment) ?? claim ?? told.get(environment);
    if (number === undefined) continue;
    const owner = owners.get(number);
    const isFree = owner === environment || (owner === undefined && number >= taken.nextSite);
    if (isFree) {
      owners.set(number, environment);
      claimed.set(site, { number });
    } else if (claim !== undefined) {
      claimed.set(site, { number: undefined, objection: objection(observed, site, claim, owner) });
    }
  }
  let nextSite = Math.max(taken.nextSite, ...[...owners.keys()].map((number) => number + 1));
  const mayAllocate = areNumbersKnown(observed, generation, told);
  const sites = observed.sites.map((site, index): NumberedSite => {
    const isDue = mayAllocate && isActive(site) && site.view.kind === "absent";
    return { ...site, index, ...(claimed.get(site) ?? { number: isDue ? nextSite++ : undefined }) };
  });
  return { sites, nextSite };
}

function takenBy(
  { group }: ObservedSites,
  generation: CollectionSpec | undefined,
  told: ReadonlyMap<string, number>,
): Taken {
  const remembered = group.status?.nextSite ?? 0;
  if (generation === undefined || generation.nextSite < remembered) {
    const numbers = new Map([...told].filter(([, number]) => number < remembered));
    return { numbers, nextSite: remembered };
  }
  const numbers = new Map(generation.sites.map(({ environment, number }) => [environment, number]));
  return { numbers, nextSite: generation.nextSite };
}

/** The number that the site's collection has; one that was never in a group is site 0. */
export function claimOf(site: ObservedSite): number | undefined {
  const collection = collectionOf(site);
  if (collection === undefined) return undefined;
  return collection.status?.site?.number ?? collection.spec.group?.site ?? 0;
}

/**
 * The priority of a site's claim to a number: highest if its stores have served a generation, then
 * if an earlier collection has left them behind.
 */
function weightOf(site: ObservedSite): number {
  const collection = collectionOf(site);
  if (collection === undefined) return 0;
  const { status, metadata } = collection;
  if (status?.assignmentGeneration !== undefined) return 3;
  return status?.site !== undefined && status.site.identity !== metadata.uid ? 2 : 1;
}

/**
 * True if all used numbers are known. Until a generation lists sites, an unreadable site may have a
 * number from an earlier hub.
 */
function areNumbersKnown(
  observed: Seen,
  generation: CollectionSpec | undefined,
  told: ReadonlyMap<string, number>,
): boolean {
  if (generation === undefined) return hasNoSitesYet(observed);
  if (generation.sites.length > 0) return true;
  return observed.sites.every(
    ({ spec, view }) =>
      view.kind !== "unknown" || spec.state === "Lost" || told.has(spec.environment),
  );
}

/** Every site was seen, and none can have served a generation with sites. */
function hasNoSitesYet({ group, sites, members }: Seen): boolean {
  if ((group.status?.nextSite ?? 0) > 0) return false;
  return sites.every((site) => {
    const collection = collectionOf(site);
    if (collection === undefined) return site.view.kind === "absent" || site.spec.state === "Lost";
    const { spec, status } = collection;
    if (spec.group === undefined) return true;
    if (status?.assignmentGeneration !== undefined) return false;
    // The status may be older than the first generation, so the stores must confirm it.
    const stores = site.spec.state === "Lost" ? [] : (status?.site?.stores ?? []);
    return stores.every(
      (store) => store.state !== "Formatted" || isBlank(members?.get(store.ordinal)),
    );
  });
}

function isBlank(seen: MemberSeen | undefined): boolean {
  return (
    seen?.kind === "known" && seen.status.generation === 0n && seen.status.metaGeneration === 0n
  );
}

function objection(
  { namespace }: ObservedSites,
  { spec }: ObservedSite,
  claim: number,
  owner: string | undefined,
): string {
  const why = owner === undefined ? "which has left the group" : `which is ${owner}`;
  return `its stores belong to site ${claim}, ${why}: ${emptyItAdvice(namespace, spec.collection)}`;
}

/** The advice for a site whose stores cannot join: start again, empty and with a new number. */
export function emptyItAdvice(namespace: string, collection: string): string {
  return `${IF_NOT_NEEDED}, remove the site, ${deletion(namespace, collection)}, and add it again`;
}

/** The advice for a site that already has its new number but still has its old stores. */
export function discardAdvice(namespace: string, collection: string): string {
  return `${IF_NOT_NEEDED}, ${deletion(namespace, collection)}`;
}

function deletion(namespace: string, collection: string): string {
  const record = collectionNames(namespace, collection).identity;
  const objects = `the claims of OdgmCollection ${collection} and ConfigMap ${record}`;
  return `delete ${objects} there, which erases it`;
}
