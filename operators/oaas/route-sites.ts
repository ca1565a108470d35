// Computes the sites in the route of a class. A cluster has one entry per class, however many of
// the class's sites it holds. Pure.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ClsRouting, FunctionRoute } from "#api/gen/oprc-route_pb.ts";
import { ClsRoutingSchema, FunctionRouteSchema, SiteRouteSchema } from "#api/gen/oprc-route_pb.ts";
import { LABELS } from "#api/meta/index.ts";
import { DEFAULT_ENVIRONMENT } from "#api/oaas/v1alpha1/index.ts";
import {
  isRetiredSite,
  siteIdentityOf,
  siteNumberOf,
  siteOf,
} from "#api/workload/oaas/programs/odgm-sites.ts";
import { ownSite } from "#controllers/odgm-collection/plan/ordinals.ts";

import { withAccess } from "./route-access.ts";
import type { RoutedClass, RoutedCollection, RoutedFunctions } from "./routed.ts";
import { runtimeAccess } from "./routed.ts";

/** The entry that one site would have alone, without rules. */
type RouteOf = (routed: RoutedClass) => ClsRouting;

/** The entry of a class without its rules, and the site that it takes them from. */
export interface JoinedSites {
  readonly first: RoutedClass;
  readonly route: ClsRouting;
}

/**
 * Joins the objects that claim one class in one namespace. The oldest is served, together with
 * those that are other sites of the same class.
 */
export function joinSites(
  oldest: RoutedClass,
  younger: readonly RoutedClass[],
  context: { readonly clusterUid: string; readonly routeOf: RouteOf },
): JoinedSites {
  if (oldest.kind === "functions") {
    const owner = packageOf(oldest);
    const others = younger
      .filter((one) => one.kind === "functions")
      .filter((one) => owner !== undefined && packageOf(one) === owner);
    return { first: oldest, route: joinRuntimes(oldest, others, context.routeOf) };
  }
  const { sites, founder } = oldest.committed;
  const isSite = oldest.collection.spec.group !== undefined;
  if (!isSite || sites.length === 0) return { first: oldest, route: context.routeOf(oldest) };
  const others = younger
    .filter((one) => one.kind === "collection")
    .filter(({ collection }) => collection.spec.group !== undefined)
    .filter(({ committed }) => committed.founder === founder);
  const [first = oldest, ...rest] = withoutRetired([oldest, ...others]);
  return joinCollections(first, rest, context);
}

/** A site that was given up keeps its own generation, whose number may be the highest. */
function withoutRetired(sites: readonly RoutedCollection[]): readonly RoutedCollection[] {
  return sites.filter(
    (site) => !sites.some(({ committed }) => isRetiredSite(committed, ownSite(site))),
  );
}

/** Identifies the package that has rendered the runtime, in this cluster or at the hub. */
function packageOf({ runtime: { metadata } }: RoutedFunctions): string | undefined {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  return owner?.uid ?? metadata.labels?.[LABELS.remotePackage];
}

/**
 * Joins the sites' entries. A site with only silent members is not passed in, so is never the
 * default.
 */
function joinCollections(
  oldest: RoutedCollection,
  others: readonly RoutedCollection[],
  { clusterUid, routeOf }: { readonly clusterUid: string; readonly routeOf: RouteOf },
): JoinedSites {
  const reported = others.reduce(
    (newest, one) => (one.committed.generation > newest.generation ? one.committed : newest),
    oldest.committed,
  );
  const committed = withListedSites(reported, [oldest, ...others], clusterUid);
  const serving = [oldest, ...others].filter(({ disabled }) => !disabled);
  const here = committed.sites.map(({ cluster, name }) =>
    serving.find(({ collection }) => cluster === clusterUid && collection.metadata.name === name),
  );
  const first = here.find((one) => one !== undefined) ?? oldest;
  const sites = committed.sites.map((site, at) => {
    const routed = here[at];
    const own = routed && routeOf({ ...routed, committed });
    return create(SiteRouteSchema, {
      environment: site.environment,
      linkIdentity: siteIdentityOf(site),
      members: committed.members
        .filter(({ ordinal }) => siteNumberOf(ordinal) === site.number)
        .map(({ linkAddress }) => linkAddress),
      servesHere: own !== undefined,
      linkAddress: own?.linkAddress ?? "",
      functions: own === undefined || routed === first ? [] : forwarded(own.functions, committed),
    });
  });
  const route = routeOf({ ...first, committed });
  const functions = forwarded(route.functions, committed);
  return { first, route: create(ClsRoutingSchema, { ...route, functions, sites }) };
}

/**
 * The generation without the sites that no `spec.group` lists, and without their members. It comes
 * from a tenant's pod, which could otherwise point gateways at the members of any other class. No
 * controller may have accepted that list, so a collection of this cluster must also agree to it.
 */
function withListedSites(
  reported: CollectionSpec,
  routed: readonly RoutedCollection[],
  clusterUid: string,
): CollectionSpec {
  const listed = routed.flatMap(({ collection: { metadata, spec }, strangers = [] }) =>
    (spec.group?.members ?? []).flatMap(({ cluster = clusterUid, collection }) => {
      const name = collection ?? metadata.name ?? "";
      if (cluster === clusterUid && strangers.includes(name)) return [];
      return siteIdentityOf({ cluster, namespace: metadata.namespace ?? "", name });
    }),
  );
  const sites = reported.sites.filter((site) => listed.includes(siteIdentityOf(site)));
  const members = reported.members.filter(
    ({ ordinal }) => siteOf({ sites }, ordinal) !== undefined,
  );
  return { ...reported, sites, members };
}

/**
 * Routes a function that this site has disabled to a member, which forwards the call to a site that
 * runs it.
 */
function forwarded(
  functions: readonly FunctionRoute[],
  { sites }: CollectionSpec,
): FunctionRoute[] {
  const running = sites.flatMap((site) => site.functions).filter(({ disabled }) => !disabled);
  return functions.map((fn) => {
    const other = fn.disabled ? running.find(({ name }) => name === fn.name) : undefined;
    if (other === undefined) return fn;
    const { timeoutMs, wakeTimeoutMs, durable, http, requiredVariables } = other;
    const terms = { timeoutMs, wakeTimeoutMs, durable, http, requiredVariables };
    const way = { disabled: false, stateless: false, url: "" };
    return create(FunctionRouteSchema, { ...fn, ...terms, ...way });
  });
}

/**
 * Joins the sites of a class without data. It has no members to forward calls, so only a site of
 * this cluster can stand in for another.
 */
function joinRuntimes(
  oldest: RoutedFunctions,
  others: readonly RoutedFunctions[],
  routeOf: RouteOf,
): ClsRouting {
  const byEnvironment = Map.groupBy(
    [oldest, ...others],
    ({ runtime }) => runtime.spec.environment ?? DEFAULT_ENVIRONMENT,
  );
  const route = routeOf(oldest);
  if (byEnvironment.size === 1) return route;
  const sites = [...byEnvironment].map(([environment, [routed = oldest]]) => {
    const functions = routed === oldest ? [] : functionsOf(routed, routeOf);
    const running = functions.filter(({ disabled }) => !disabled);
    return create(SiteRouteSchema, { environment, servesHere: true, functions: running });
  });
  const running = sites.flatMap((site) => site.functions);
  const functions = route.functions.map(
    (fn) => (fn.disabled ? running.find(({ name }) => name === fn.name) : undefined) ?? fn,
  );
  return create(ClsRoutingSchema, { ...route, functions, sites });
}

/** The functions of a runtime, with those marked that must get no credential. */
function functionsOf(routed: RoutedFunctions, routeOf: RouteOf): readonly FunctionRoute[] {
  return withAccess(routeOf(routed), runtimeAccess(routed.runtime), false, undefined).functions;
}
