// Validates the sites of a generation and their changes; see docs/design/sites.md.
import type { CollectionSite, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  isRetiredSite,
  SITE_NUMBER_MAX,
  siteIdentityOf,
  siteNumberOf,
  siteOf,
} from "#api/workload/oaas/programs/odgm-sites.ts";

import { invalid, unsupported, type SpecProblem } from "./problem.ts";

/** Checks that the generation's sites, if any, are distinct and hold all its members. */
export function checkSites(spec: CollectionSpec): SpecProblem | undefined {
  const { sites, members, founder, nextSite } = spec;
  if (sites.length === 0) return undefined;
  if (spec.grid !== undefined) return unsupported("a grid with sites");
  if (founder === "") return invalid("founder is empty: a generation with sites must name it");
  if (nextSite > SITE_NUMBER_MAX + 1) return unsupported(`${nextSite} site numbers`);
  if (new Set(sites.map(({ number }) => number)).size !== sites.length) {
    return invalid("two sites have one number");
  }
  if (new Set(sites.map(siteIdentityOf)).size !== sites.length) {
    return invalid("two sites have one OdgmCollection");
  }
  const stray = members.find(({ ordinal }) => siteOf(spec, ordinal) === undefined);
  if (stray !== undefined) {
    const number = siteNumberOf(stray.ordinal);
    return invalid(`member ${stray.ordinal} belongs to site ${number}, which sites does not list`);
  }
  return sites.map((site) => checkSite(site, nextSite)).find((problem) => problem !== undefined);
}

function checkSite(site: CollectionSite, nextSite: number): SpecProblem | undefined {
  const { number, functions } = site;
  if (number >= nextSite) return invalid(`site ${number}: next_site must be higher than that`);
  const fields = ["environment", "cluster", "namespace", "name"] as const;
  const empty = fields.find((field) => site[field] === "");
  if (empty !== undefined) return invalid(`site ${number}: ${empty} is empty`);
  if (new Set(functions.map(({ name }) => name)).size === functions.length) return undefined;
  return invalid(`site ${number}: two functions have one name`);
}

/**
 * Returns the founder, which identifies the history that a generation belongs to, as seen by a
 * store with this identity. Only the stores that founded a collection serve generations that name
 * no founder.
 */
export function founderOf(spec: Pick<CollectionSpec, "founder">, identity: string): string {
  return spec.founder === "" ? identity : spec.founder;
}

/**
 * Why a store with this identity must refuse `offered`; undefined if that continues the history of
 * the generation that the store holds, or if it holds none.
 */
export function historyProblem(
  store: { readonly identity: string; readonly held: Pick<CollectionSpec, "founder"> | undefined },
  offered: Pick<CollectionSpec, "founder">,
): string | undefined {
  if (store.held === undefined) return undefined;
  const own = founderOf(store.held, store.identity);
  const other = founderOf(offered, store.identity);
  if (own === other) return undefined;
  const fix = "a store joins another history only after it has been emptied";
  return `founder is ${other}, but this store serves the history of ${own}: ${fix}`;
}

/**
 * Why `later` cannot descend from `earlier`, however many generations lie between them. A site that
 * was given up keeps the founder, so its own generations differ only in that they still list it.
 */
export function forkProblem(earlier: CollectionSpec, later: CollectionSpec): string | undefined {
  const site = later.sites.find(({ number }) => isRetiredSite(earlier, number));
  return site && `site ${site.number} was removed, and its number is never used again`;
}

/** Checks that the history and the existing sites stay, and that new sites have new numbers. */
export function checkSiteSteps(
  current: CollectionSpec,
  wanted: CollectionSpec,
): SpecProblem | undefined {
  if (current.sites.length === 0) return undefined;
  if (wanted.sites.length === 0) {
    // Without sites, the collection of site 0 continues alone and proposes its own generations
    // again.
    const other = current.sites.find(({ number }) => number !== 0);
    return other && invalid(`sites is empty while site ${other.number} has not been drained`);
  }
  if (wanted.founder !== current.founder) return invalid("the founder never changes");
  if (wanted.nextSite < current.nextSite) return invalid("next_site never decreases");
  const fork = forkProblem(current, wanted);
  if (fork !== undefined) return invalid(fork);
  for (const site of wanted.sites) {
    const had = current.sites.find(({ number }) => number === site.number);
    if (had !== undefined && siteIdentityOf(had) !== siteIdentityOf(site)) {
      return invalid(`site ${site.number} cannot move to another cluster or OdgmCollection`);
    }
  }
  return undefined;
}
