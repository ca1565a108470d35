// Refuses specs that are invalid for a site of a group, and stores that belong to another site.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS, type FieldProblem } from "#api/meta/index.ts";
import type { ReplicationGroup } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { groupProblems, invalid } from "#controllers/objects/index.ts";

import type { IdentityRecord, Observed } from "../observed.ts";
import { firstOrdinal, isOwnOrdinal, ownSite } from "../ordinals.ts";

/** The stored record, if it can be read. */
export function storedRecord({ identity }: Observed): IdentityRecord | undefined {
  return identity === undefined || "malformed" in identity ? undefined : identity;
}

/** The site that the existing stores belong to; undefined if there are none. */
export function siteOfStores(observed: Observed): number | undefined {
  const record = storedRecord(observed);
  const claims = observed.claims.filter(({ deleting }) => !deleting).map(({ ordinal }) => ordinal);
  const ordinals = record === undefined ? claims : [...record.members.keys()];
  const ordinal = ordinals.find((one) => !isOwnOrdinal(observed, one)) ?? ordinals[0];
  return ordinal === undefined ? undefined : siteNumberOf(ordinal);
}

/** True until the StatefulSet shows the site's `ordinals.start`, which an API server may drop. */
export function awaitsOrdinals(observed: Observed): boolean {
  return ownSite(observed) > 0 && observed.set?.firstOrdinal !== firstOrdinal(observed);
}

/**
 * True while the StatefulSet must have no replicas, so that no pod or claim gets an ordinal of site
 * 0. Pods that have outlived their StatefulSet prove that the API server keeps `ordinals.start`.
 */
export function withholdsPods(observed: Observed): boolean {
  const { set, pods } = observed;
  const hasOrphans =
    set === undefined && pods.some(({ ordinal }) => isOwnOrdinal(observed, ordinal));
  return awaitsOrdinals(observed) && !hasOrphans;
}

/** Returns the first problem with the collection's role as a site, which blocks all changes. */
export function siteRefusal(
  observed: Observed,
  committed: CollectionSpec | undefined,
): FieldProblem | undefined {
  const { spec } = observed.collection;
  const { group } = spec;
  if (group === undefined) return ungroupedRefusal(observed, committed);
  if (spec.gridOf !== undefined) {
    return invalid("spec.group", "a grid stays in one environment; remove group");
  }
  return (
    groupProblems(spec, "spec")[0] ?? namesRefusal(observed, group) ?? movedRefusal(observed, group)
  );
}

/**
 * The site's own entry in `group.members` must name this collection, and no other entry may.
 * Otherwise two sites of one cluster would mistake each other's pods for their own.
 */
function namesRefusal(
  { collection, trust }: Observed,
  { members }: ReplicationGroup,
): FieldProblem | undefined {
  if (trust === undefined) return undefined;
  const own = `${trust.clusterUid}/${collection.metadata.name}`;
  const names = members.map(
    (one) => `${one.cluster ?? trust.clusterUid}/${one.collection ?? collection.metadata.name}`,
  );
  const self = members.findIndex(({ id }) => id === ownSite({ collection }) + 1);
  if (names[self] !== own) {
    const message = `this member is the site itself, so its cluster and collection must be ${own}`;
    return invalid(`spec.group.members[${self}]`, message);
  }
  const at = names.findIndex((name, index) => index !== self && name === own);
  if (at < 0) return undefined;
  const message = "it names this OdgmCollection; set the cluster or collection of the other site";
  return invalid(`spec.group.members[${at}]`, message);
}

/**
 * Refuses stores of another site number. This happens when a site is removed and listed again: it
 * gets a new number, while Retain has kept its old stores.
 */
function movedRefusal(observed: Observed, { members }: ReplicationGroup): FieldProblem | undefined {
  const site = siteOfStores(observed);
  if (site === undefined || site === ownSite(observed)) return undefined;
  const { namespace, name } = observed.collection.metadata;
  const record = collectionNames(namespace, name).identity;
  const hasLeft = site < ownSite(observed) && members.every(({ id }) => id !== site + 1);
  const whose = hasLeft ? "which has left the group" : `not to site ${ownSite(observed)}`;
  const message =
    `the existing stores belong to site ${site}, ${whose}. If their data is not needed any more, ` +
    `delete the claims of OdgmCollection ${name}, then ConfigMap ${record}, in this site's ` +
    "cluster, which erases it; the site then joins with empty stores";
  return { reason: REASONS.NameConflict, path: "spec.group.site", message };
}

/**
 * Refuses a spec without `group` if the stores belong to a group, because the collection would
 * propose a generation without the other sites. While no member answers, the record shows the
 * membership; only a committed generation without sites overrules the record.
 */
function ungroupedRefusal(
  observed: Observed,
  committed: CollectionSpec | undefined,
): FieldProblem | undefined {
  const site = siteOfStores(observed) ?? 0;
  const isNamed =
    committed === undefined
      ? storedRecord(observed)?.site !== undefined
      : committed.sites.length > 0;
  const hasPeers = [...observed.members.values()].some(
    (seen) => seen.kind === "known" && seen.status.sites.length > 0,
  );
  if (site === 0 && !isNamed && !hasPeers) return undefined;
  const message =
    `the existing stores are site ${site} of a group, which decides where their data is: ` +
    "set group again, or list all environments of the group in the package";
  return invalid("spec.group", message);
}
