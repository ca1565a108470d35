// Plans the OdgmGroup of a deployment with several sites. The package lists the sites, the group
// numbers and sizes them, and the package passes those decisions on to their ClassRuntimes.

import type {
  FunctionSpec,
  GroupSite,
  OdgmGroup,
  OdgmGroupSpec,
  OPackageDeployment,
  RelatedClass,
  SiteOrders,
} from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf, effectiveMembers, siteOrdersOf } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import type { DataPlan } from "./data.ts";
import { hashOf } from "./digest.ts";
import { groupName, packageKeyOf } from "./names.ts";
import type { ObservedPackage } from "./observed.ts";
import { compareLocality } from "./placement.ts";
import { deployedClass, type Resolution } from "./resolve.ts";
import type { Site, SitesPlan } from "./sites.ts";

/** The OdgmGroup of one deployment. */
export interface GroupPlan {
  readonly name: string;
  /** The group's spec. Its sites are those of the deployment, in the same order. */
  readonly spec: OdgmGroupSpec;
  readonly existing: OdgmGroup | undefined;
}

/** The class, functions and data plan that all sites of a deployment share. */
export interface GroupContent {
  readonly class: string;
  readonly resolution: Resolution | undefined;
  readonly functions: readonly FunctionSpec[];
  readonly related: readonly RelatedClass[];
  readonly data: DataPlan | undefined;
}

/** Plans the OdgmGroup of a deployment; undefined if it needs none. */
export function planGroup(
  observed: ObservedPackage,
  deployment: OPackageDeployment,
  { sites, isGrouped, group }: SitesPlan,
  { class: collection, resolution, functions, related, data }: GroupContent,
): GroupPlan | undefined {
  if (!isGrouped) return undefined;
  const key = packageKeyOf(observed);
  const members = effectiveMembers(deployment);
  const preferred = preferredSites(deployment, sites);
  const groupSite = (site: Site): GroupSite => {
    const { place, state } = site;
    const member = members.find(({ environment }) => environment === place.name);
    return present({
      environment: place.name,
      collection: collectionNameOf(key.namespace, site.name),
      cluster: place.remote ? place.cluster : undefined,
      id: deployment.assignments && member?.id,
      maxShards: member?.maxShards,
      allPartitions: member?.allPartitions === true || undefined,
      preferred: preferred.includes(site) || undefined,
      state: state === "Active" ? undefined : state,
    });
  };
  const resolved = resolution && deployedClass(observed.package.spec, resolution);
  const spec: OdgmGroupSpec = present({
    collection,
    sites: sites.map(groupSite),
    // Use the running counts, so that a joining or leaving site cannot undo what goals raised.
    partitions: data?.running.partitions,
    replicas: data?.running.replicas,
    shardType: data?.shardType,
    assignments: deployment.assignments,
    revision: hashOf({ resolved, functions, related, options: deployment.options }),
  });
  return { name: groupName(key, deployment.name), spec, existing: group };
}

/**
 * The sites that need a ClassRuntime, each with what its group has decided. A site of this cluster
 * that was given up gets no orders, and keeps its runtime while that may hold the only copy.
 */
export function runtimeTargetsOf(
  { sites }: SitesPlan,
  group: GroupPlan | undefined,
): readonly (Site & { readonly orders: SiteOrders | undefined })[] {
  return sites
    .filter((site) => !site.isRemoved && (site.state !== "Lost" || isKept(site, group?.existing)))
    .map((site) => {
      if (site.state === "Lost") return { ...site, orders: undefined };
      const orders = group && siteOrdersOf(group.spec, group.existing?.status, site.place.name);
      return { ...site, orders };
    });
}

/**
 * True until the group has found that it can do without this lost site. That is before `Removed`,
 * because `Adopt` waits for the site's pods to go. A row has `ifLost` once the generation is known.
 */
function isKept({ place, existing }: Site, group: OdgmGroup | undefined): boolean {
  if (place.remote || existing === undefined) return false;
  if (group === undefined) return true;
  const told = group.spec.sites.find(({ environment }) => environment === place.name);
  const row = group.status?.sites?.find(({ environment }) => environment === place.name);
  const isCurrent =
    told?.state === "Lost" && group.status?.observedGeneration === group.metadata.generation;
  const isDispensable = row?.state === "Draining" && (row.ifLost ?? "Data") !== "Data";
  return !(isCurrent && isDispensable);
}

/** The sites that suit requirements.locality best; none if it does not tell them apart. */
function preferredSites(deployment: OPackageDeployment, sites: readonly Site[]): readonly Site[] {
  const active = sites.filter(({ state }) => state === "Active");
  const best = active.filter((site) =>
    active.every((other) => compareLocality(deployment, site.place, other.place) <= 0),
  );
  return best.length === active.length ? [] : best;
}
