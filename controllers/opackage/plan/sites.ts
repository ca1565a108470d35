// The sites of one deployment: those that it names, and those that still hold its data. A site is
// never dropped because it cannot be seen. It leaves only after its OdgmGroup has reported it as
// removed, and the set of sites stays as it is while a new one cannot be placed.

import type {
  ClassRuntime,
  EffectiveMember,
  OdgmGroup,
  OPackageDeployment,
  ShardType,
} from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_ENVIRONMENT, effectiveMembers, isGivenUp } from "#api/oaas/v1alpha1/index.ts";

import type { SitesInput } from "./data.ts";
import { groupName, packageKeyOf, runtimeName } from "./names.ts";
import { absentPlace, placesOf, type ObservedPackage, type Place } from "./observed.ts";
import { candidatesOf, placeDeployment, plainPlacement, type Placement } from "./placement.ts";

/** Active: it holds data. Draining: it is no longer listed. Lost: its data was given up. */
export type SiteState = "Active" | "Draining" | "Lost";

/** One environment of a deployment. */
export interface Site extends Placement {
  /** The name of the site's ClassRuntime. */
  readonly name: string;
  readonly state: SiteState;
  /** True once the generation names no member in this site, so its ClassRuntime can be deleted. */
  readonly isRemoved: boolean;
}

/** Where a deployment runs, and what it waits for. */
export interface SitesPlan {
  /** The listed sites in their order, then the others. */
  readonly sites: readonly Site[];
  /** Whether the deployment needs an OdgmGroup. */
  readonly isGrouped: boolean;
  /** The existing OdgmGroup, if any. */
  readonly group: OdgmGroup | undefined;
  /** All places, including sites whose Environment is gone. */
  readonly places: readonly Place[];
  /** The reason why nothing new is placed. Existing sites continue. */
  readonly pending: string | undefined;
  /** Whether a listed site cannot join yet. */
  readonly awaitsSite: boolean;
  readonly why: readonly string[];
}

/** A site that the deployment has already. */
interface KnownSite {
  readonly environment: string;
  /** The site's cluster; undefined if it was not recorded. */
  readonly cluster: string | undefined;
  readonly state: SiteState;
  /** True for a site in an unreadable cluster that is known only from the package's status. */
  readonly isUnseen?: true;
}

interface Situation {
  readonly deployment: OPackageDeployment;
  readonly places: readonly Place[];
  readonly known: readonly KnownSite[];
  /** The sites that are listed or known. */
  readonly all: readonly Site[];
  readonly wasGrouped: boolean;
}

/** Plans the sites of a deployment. `shardType` is the type that new data would have in several. */
export function planSites(
  observed: ObservedPackage,
  deployment: OPackageDeployment,
  existing: readonly ClassRuntime[],
  shardType: ShardType,
): SitesPlan {
  const key = packageKeyOf(observed);
  const name = groupName(key, deployment.name);
  const group = observed.groups?.find(({ metadata }) => metadata.name === name);
  const known = knownSites(observed, deployment, existing, group);
  const places = withKnownSites(observed, known);
  const current = known.filter(({ state }) => state !== "Draining").map((one) => one.environment);
  const { isLocalOnly = false } = observed;
  const hints = { current, shardType: isLocalOnly ? undefined : shardType };
  const usable = isLocalOnly ? places.filter(({ remote }) => !remote) : places;
  const { placements, pending, why } = placeDeployment(deployment, usable, existing, hints);
  const toSite = (placement: Placement, state: SiteState): Site => {
    const environment = placement.place.name;
    const isRemoved = state !== "Active" && hasLeft(group, environment);
    return { ...placement, name: runtimeName(key, deployment.name, environment), state, isRemoved };
  };
  const listed = placements.map((placement) => toSite(placement, "Active"));
  const unlisted = known.flatMap(({ environment, state }) => {
    const place = places.find((one) => one.name === environment);
    if (place === undefined || listed.some((site) => site.place === place)) return [];
    const placement = plainPlacement(place, existing);
    return [toSite({ ...placement, member: memberOf(placement.existing) }, state)];
  });
  const wasGrouped = group !== undefined || existing.some(({ spec }) => spec.collection?.group);
  const all = [...listed, ...unlisted];
  const situation = { deployment, places: usable, known, all, wasGrouped };
  if (isPlain(situation, listed.length)) {
    // A new runtime in an environment that was given up would serve the stores retained there.
    const sites = listed.filter(
      (one) => one.existing !== undefined || one.place.isGivenUp !== true,
    );
    const told = pending ?? (sites.length < listed.length ? lossOf(sites) : undefined);
    return { sites, isGrouped: false, group, places, pending: told, awaitsSite: false, why };
  }
  const waiting = pending ?? awaited(situation);
  const inState = (site: Site, state: SiteState): Site =>
    toSite(site, site.place.isGivenUp === true ? "Lost" : state);
  const sites = [
    ...listed
      .filter(({ place }) => isKnown(known, place) || (!waiting && place.isGivenUp !== true))
      .map((site) => inState(site, "Active")),
    ...unlisted
      .map((site) => inState(site, waiting === undefined ? "Draining" : site.state))
      .filter((site) => !isGone(site, existing) && (wasGrouped || site.state !== "Lost")),
  ];
  const isGrouped = wasGrouped || sites.length > 1;
  const isNew = ({ environment }: EffectiveMember): boolean =>
    !sites.some(({ place }) => place.name === environment);
  const awaitsSite = waiting !== undefined && effectiveMembers(deployment).some(isNew);
  return { sites, isGrouped, group, places, pending: waiting ?? lossOf(sites), awaitsSite, why };
}

/** True for a deployment in a single environment of this cluster, which needs no site handling. */
function isPlain(situation: Situation, placed: number): boolean {
  const { deployment, all, wasGrouped } = situation;
  const count = Math.max(placed, effectiveMembers(deployment).length);
  const isRemote = all.some(({ place }) => place.remote) || awaitsChoice(situation);
  return !wasGrouped && count <= 1 && !isRemote;
}

function isKnown(known: readonly KnownSite[], { name }: Place): boolean {
  return known.some(({ environment }) => environment === name);
}

/** The facts about the sites on which the shape of the data depends. */
export function sitesInputOf({ sites, group }: SitesPlan): SitesInput {
  const holders = sites.filter(
    ({ state, member }) => state === "Active" && member?.maxShards !== 0,
  );
  const planned = group?.spec.sites.filter(
    ({ state = "Active", maxShards }) => state === "Active" && maxShards !== 0,
  );
  return {
    availabilities: holders.map(({ place }) => place.availability),
    complete: holders.filter(({ member }) => member?.allPartitions).length,
    planned: planned?.length ?? 0,
  };
}

/** The sites of its group, of its runtimes, and those of its status that cannot be read now. */
function knownSites(
  observed: ObservedPackage,
  deployment: OPackageDeployment,
  existing: readonly ClassRuntime[],
  group: OdgmGroup | undefined,
): readonly KnownSite[] {
  const active = (environment: string, cluster?: string): KnownSite => {
    return { environment, cluster, state: "Active" };
  };
  const unseen = (observed.package.status?.remoteRuntimes ?? []).filter(
    (ref) =>
      group === undefined &&
      ref.deployment === deployment.name &&
      observed.remotes?.get(ref.environment)?.problem !== undefined,
  );
  const all = [
    ...(group?.spec.sites ?? []).map(({ environment, cluster, state = "Active" }) => {
      return { environment, cluster: cluster ?? observed.clusterUid, state };
    }),
    ...inheritedSites(observed, deployment, existing, group),
    ...existing.map(({ spec }) => active(spec.environment ?? DEFAULT_ENVIRONMENT)),
    ...unseen.map(({ environment }): KnownSite => ({ ...active(environment), isUnseen: true })),
  ];
  return all.filter((one, i) => all.findIndex((it) => it.environment === one.environment) === i);
}

/**
 * The sites that a former hub recorded in the runtimes. A site that the package does not list is
 * left out unless it is given up, so that the group stalls and an outdated package drains nothing.
 */
function inheritedSites(
  { environments }: ObservedPackage,
  deployment: OPackageDeployment,
  existing: readonly ClassRuntime[],
  group: OdgmGroup | undefined,
): readonly KnownSite[] {
  const listed = effectiveMembers(deployment).map(({ environment }) => environment);
  const takesAll = listed.length === 0 && group === undefined;
  return existing
    .flatMap(({ spec }) => spec.collection?.group?.members ?? [])
    .filter(({ environment }) => {
      const declared = environments.get(environment);
      return takesAll || listed.includes(environment) || (declared && isGivenUp(declared));
    })
    .map(({ environment, cluster }) => ({ environment, cluster, state: "Active" }));
}

/** The places, each corrected by what is known about the site of its name. */
function withKnownSites(observed: ObservedPackage, known: readonly KnownSite[]): readonly Place[] {
  const places = new Map(placesOf(observed).map((place) => [place.name, place]));
  for (const site of known) {
    const place = placeOfSite(observed, site, places.get(site.environment));
    if (place !== undefined) places.set(site.environment, place);
  }
  return [...places.values()];
}

function placeOfSite(
  observed: ObservedPackage,
  { environment: name, cluster, state, isUnseen }: KnownSite,
  place: Place | undefined,
): Place | undefined {
  if (place === undefined) {
    const isRemote = observed.remotes?.has(name) === true;
    if (!isRemote && cluster === undefined) return undefined;
    const absent = absentPlace(name, cluster, `there is no Environment ${name}`);
    const isHere = !isRemote && cluster === observed.clusterUid;
    const local = isHere ? { remote: false, problem: undefined } : {};
    return { ...absent, ...local, isGivenUp: state === "Lost" };
  }
  if (isUnseen === true && !place.remote && place.isGivenUp !== true) {
    const fix = `give Environment ${name} its kubeconfigSecretRef again`;
    return absentPlace(name, undefined, `its data is in another cluster; ${fix}`);
  }
  if (cluster === undefined || (place.cluster ?? cluster) === cluster) {
    return { ...place, cluster: place.cluster ?? cluster };
  }
  const message = `its data is in cluster ${cluster}; make Environment ${name} name that cluster`;
  return {
    ...absentPlace(name, cluster, message),
    isGivenUp: place.isGivenUp === true || state === "Lost",
  };
}

/** True if planning has yet to choose, and another cluster is among its candidates. */
function awaitsChoice({ deployment, places, known }: Situation): boolean {
  const isFree = known.length === 0 && effectiveMembers(deployment).length === 0;
  return isFree && candidatesOf(deployment, places).some(({ remote }) => remote);
}

/**
 * Describes the clusters that must answer before the sites change. Until there is a group, any of
 * them may hold data whose shape has to be kept.
 */
function awaited(situation: Situation): string | undefined {
  const { deployment, places, known, all, wasGrouped } = situation;
  const isForming = !wasGrouped && all.length > 1;
  const needed = awaitsChoice(situation)
    ? candidatesOf(deployment, places)
    : all.map(({ place }) => place).filter((place) => isForming || !isKnown(known, place));
  const waits = needed.flatMap(({ name, problem, remote, cluster, isGivenUp: isLost }) => {
    const unknown = remote && cluster === undefined ? "its cluster is not known yet" : undefined;
    const why = problem?.message ?? unknown;
    return why === undefined || isLost === true ? [] : [`waiting for environment ${name}: ${why}`];
  });
  return waits.length === 0 ? undefined : waits.join("; ");
}

function lossOf(sites: readonly Site[]): string | undefined {
  if (sites.some(({ state }) => state === "Active")) return undefined;
  return "all its environments were given up; list another one";
}

function hasLeft(group: OdgmGroup | undefined, environment: string): boolean {
  if (group === undefined || group.status?.observedGeneration !== group.metadata.generation) {
    return false;
  }
  const { state = "Active" } =
    group.spec.sites.find((one) => one.environment === environment) ?? {};
  const row = group.status?.sites?.find((one) => one.environment === environment);
  return state !== "Active" && row?.state === "Removed";
}

/**
 * A removed site stays until its runtime is seen to be gone. One that was given up stays until the
 * other runtimes no longer name it, because it would be inherited from them again.
 */
function isGone(site: Site, runtimes: readonly ClassRuntime[]): boolean {
  const { isRemoved, existing, place, state } = site;
  if (state !== "Lost") return isRemoved && existing === undefined && place.problem === undefined;
  const members = runtimes
    .filter((runtime) => runtime !== existing)
    .flatMap(({ spec }) => spec.collection?.group?.members ?? []);
  return isRemoved && !members.some(({ environment }) => environment === place.name);
}

/** An unlisted site keeps the settings that it had as a member. */
function memberOf(runtime: ClassRuntime | undefined): EffectiveMember | undefined {
  if (runtime === undefined) return undefined;
  const { spec } = runtime;
  return {
    id: 0,
    environment: spec.environment ?? DEFAULT_ENVIRONMENT,
    maxShards: undefined,
    allPartitions: false,
    disabledFunctions: spec.disabledFunctions ?? [],
    standbyFunctions: spec.standbyFunctions ?? [],
    template: spec.templateHint,
  };
}
