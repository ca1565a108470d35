// The definition of the class in the next generation. Each site resolves its own functions. A site
// that cannot be read, or has not yet accepted the current revision, keeps its current definition.
import { create } from "@bufbuild/protobuf";

import type { CollectionMember, CollectionSite, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSiteSchema } from "#api/gen/oaas-admin_pb.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { encodeClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { objectIdsOf } from "#api/workload/oaas/classes/object-ids.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { sortedFunctions, type WantedCollection } from "../assignment.ts";
import { routedFunctions, type RoutedFunction } from "../functions.ts";
import type { GroupSeen } from "../groups.ts";
import { planObjectIds, type ObjectIdsPlan } from "../object-ids.ts";
import type { ObservedCollection } from "../observed.ts";
import type { NumberedSite } from "./numbers.ts";
import { collectionOf, isActive, type ObservedGroup } from "./observed.ts";
import { publishedStores } from "./roster.ts";

/** The settings that all sites share. */
export type Definition = ObjectIdsPlan &
  Pick<WantedCollection, "partitioning" | "persistent" | "options" | "resolvedClassJson">;

/**
 * Takes the shared settings from an active site that has accepted the group's revision, or else
 * from the current generation. Returns undefined if neither exists.
 */
export function planDefinition(
  observed: ObservedGroup,
  sites: readonly NumberedSite[],
  current: CollectionSpec | undefined,
  groups: readonly GroupSeen[],
): Definition | undefined {
  // A site whose code has not started yet knows none of its methods.
  const routesOf = (site: NumberedSite): number => collectionOf(site)?.spec.routes?.length ?? 0;
  const [source] = sites
    .filter((site) => isActive(site) && hasRevision(observed, site))
    .sort((a, b) => routesOf(b) - routesOf(a));
  const collection = source && acceptedCollection(observed, source);
  if (collection === undefined) {
    if (current === undefined) return undefined;
    const { persistent, options, resolvedClassJson, disabled } = current;
    const partitioning = current.partitioning === "Explicit" ? "Explicit" : "Hashed";
    const objectIds = objectIdsOf(current.objectIds);
    return { partitioning, persistent, options, resolvedClassJson, objectIds, disabled };
  }
  const { spec, status } = collection;
  const { partitioning, persistent } = effectiveOdgmCollection(spec);
  const isExact = (status?.objectIds ?? spec.defaultObjectIds) === "Exact";
  const seen = { collection, members: observed.members };
  return {
    partitioning,
    persistent,
    options: Object.fromEntries((spec.options ?? []).map(({ name, value }) => [name, value])),
    resolvedClassJson: encodeClassSettings(spec.resolvedClass),
    ...planObjectIds(seen, isExact ? { objectIds: "Exact" } : {}, current, groups),
  };
}

function hasRevision({ group }: ObservedGroup, site: NumberedSite): boolean {
  const spec = collectionOf(site)?.spec;
  if (spec?.collection !== group.spec.collection || site.number === undefined) return false;
  return spec.group !== undefined && spec.group.revision === group.spec.revision;
}

/** The site's collection, if its own operator has checked this spec and serves it. */
function acceptedCollection(
  observed: ObservedGroup,
  site: NumberedSite,
): ObservedCollection | undefined {
  const collection = collectionOf(site);
  if (collection === undefined || !hasRevision(observed, site)) return undefined;
  const { metadata, spec, status } = collection;
  const isChecked = status?.observedGeneration === metadata.generation;
  const isServed = (status?.problems ?? []).length === 0 && spec.suspend !== true;
  return isChecked && isServed && publishedStores(site) !== undefined ? collection : undefined;
}

/** The entries of these sites in the next generation. */
export function describeSites(
  observed: ObservedGroup,
  sites: readonly NumberedSite[],
  current: CollectionSpec | undefined,
  members: readonly CollectionMember[],
): CollectionSite[] {
  const routed = new Map(
    sites.map((site) => {
      const spec = acceptedCollection(observed, site)?.spec;
      return [site.number, spec && routedFunctions(spec)];
    }),
  );
  const had = (number: number | undefined): Pick<CollectionSite, "functions"> | undefined =>
    current?.sites.length === 0 && number === 0
      ? current
      : current?.sites.find((site) => site.number === number);
  const isActiveAt = (name: string, { ordinal }: CollectionMember): boolean => {
    const number = siteNumberOf(ordinal);
    const functions = routed.get(number) ?? had(number)?.functions ?? [];
    return functions.some((fn) => fn.name === name && !fn.standby && !fn.disabled);
  };
  // Calls of a standby function go to a site where it is active, while a member there is available.
  const withActive = (fn: RoutedFunction): RoutedFunction => {
    if (!fn.standby || fn.activeOrdinals.length > 0) return fn;
    const active = members.filter((member) => isActiveAt(fn.name, member));
    return { ...fn, activeOrdinals: active.map(({ ordinal }) => ordinal) };
  };
  return sites.map((site) => {
    const own = routed.get(site.number);
    const before = current?.sites.find(({ number }) => number === site.number);
    const spec = collectionOf(site)?.spec;
    return create(CollectionSiteSchema, {
      number: site.number ?? 0,
      environment: site.spec.environment,
      cluster: before?.cluster ?? site.cluster,
      namespace: observed.namespace,
      name: before?.name ?? site.spec.collection,
      functions:
        own === undefined
          ? (had(site.number)?.functions ?? [])
          : sortedFunctions(own.map(withActive), members),
      zenohRouters: [...((spec === undefined ? before : spec)?.zenohRouters ?? [])],
    });
  });
}
