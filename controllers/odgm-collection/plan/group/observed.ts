// The observations of the OdgmGroup controller, as plain data.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { GroupSite, GroupSiteStatus, OdgmGroup } from "#api/oaas/v1alpha1/index.ts";

import type { MemberSeen, ObservedCollection, SeenTarget } from "../observed.ts";
import { wasConfirmed } from "../site/confirmation.ts";

/** A site's OdgmCollection. If the hub can see the site's pods, `absent` also means it has none. */
export type SiteView =
  | { readonly kind: "unknown"; readonly message: string }
  | { readonly kind: "absent" }
  | { readonly kind: "found"; readonly collection: ObservedCollection };

/** One site of the spec. */
export interface ObservedSite {
  readonly spec: GroupSite;
  /** UID of the site's cluster. */
  readonly cluster: string;
  readonly view: SiteView;
}

/** The group and the objects of its sites. */
export interface ObservedSites {
  readonly group: OdgmGroup;
  readonly namespace: string;
  /** The sites in the order of the spec. */
  readonly sites: readonly ObservedSite[];
}

/** All observations of one reconciliation pass. */
export interface ObservedGroup extends ObservedSites {
  /** The members by ordinal. Members of a site that was given up are never queried. */
  readonly members: ReadonlyMap<number, MemberSeen>;
  readonly targets: ReadonlyMap<number, SeenTarget>;
  /** The newest generation that a member serves; read only while no voter reports it. */
  readonly served?: CollectionSpec;
}

/** The OdgmCollection of a site, if it was seen. */
export function collectionOf({ view }: ObservedSite): ObservedCollection | undefined {
  return view.kind === "found" ? view.collection : undefined;
}

/** The site's row in the group's status, which remembers it while its cluster cannot be read. */
export function lastRowOf(
  { group }: ObservedSites,
  site: ObservedSite,
): GroupSiteStatus | undefined {
  return group.status?.sites?.find(({ environment }) => environment === site.spec.environment);
}

/** Whether the site's stores were confirmed when it was last read; undefined if never read. */
export function confirmationOf(observed: ObservedSites, site: ObservedSite): boolean | undefined {
  if (site.view.kind === "unknown") return lastRowOf(observed, site)?.confirmed;
  const collection = collectionOf(site);
  return collection && wasConfirmed(collection);
}

/** True unless the site is being drained or was given up. */
export function isActive({ spec }: Pick<ObservedSite, "spec">): boolean {
  return (spec.state ?? "Active") === "Active";
}
