// Decides whether a site's stores still belong to its group. A site that was given up never learns
// of it, so its stores keep a generation that names them, and perhaps a meta group of their own. An
// OdgmCollection that finds such stores therefore serves only once every other site has answered
// with the same generation. Members answer only the sites that their own generation lists.
import type { MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { Observed } from "../observed.ts";
import { ownStatuses } from "./history.ts";
import { storedRecord } from "./refusal.ts";

/**
 * True if the collection is no site, or if its status records the confirmation. One that has served
 * without that field, under an older operator or before it became a site, counts as confirmed.
 */
export function wasConfirmed({ spec, status }: Pick<OdgmCollection, "spec" | "status">): boolean {
  if (spec.group === undefined) return true;
  return status?.siteConfirmed ?? status?.assignmentGeneration !== undefined;
}

/** True if the collection may serve its stores. Those that it formatted need no confirmation. */
export function isConfirmed(observed: Observed): boolean {
  if (wasConfirmed(observed.collection) || hasFormattedAll(observed)) return true;
  return ownStatuses(observed).some((one) => one.generation > 0n && awaitedBy(one).length === 0);
}

/**
 * True if this collection has formatted the store of every pod and claim. A new record alone does
 * not show that, because a pod keeps its old store after its claim and the record were deleted.
 */
function hasFormattedAll(observed: Observed): boolean {
  const record = storedRecord(observed);
  if (record?.identity !== observed.collection.metadata.uid) return false;
  const stores = [...observed.pods, ...observed.claims].map((one) =>
    record.members.get(one.ordinal),
  );
  return stores.length > 0 && stores.every((store) => store?.kind === "formatted");
}

/** The names of the sites that have not confirmed this one. */
export function awaitedSites(observed: Observed): readonly string[] {
  const listed = observed.collection.spec.group?.members ?? [];
  return [...new Set(ownStatuses(observed).flatMap(awaitedBy))].map(
    (site) => listed.find(({ id }) => id === site + 1)?.environment ?? `site ${site}`,
  );
}

function awaitedBy({ sites, generation }: MemberStatus): readonly number[] {
  return sites
    .filter((contact) => !contact.reachable || contact.generation !== generation)
    .map(({ site }) => site);
}
