// Validates the environments of a deployment, including the features that several sites or another
// cluster cannot serve. The OdgmGroup checks whether the members' limits leave room for the
// replicas.

import type { ClassRuntime, OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import {
  DEFAULT_ENVIRONMENT,
  effectiveEnforcement,
  effectiveMembers,
  NEEDS_SITES_FLAG,
} from "#api/oaas/v1alpha1/index.ts";
import { counted, invalid, unsupported, type Problem } from "#controllers/objects/index.ts";

import type { DataPlan } from "./data.ts";
import { placesOf, type ObservedPackage, type Place } from "./observed.ts";
import { withinJurisdiction } from "./placement.ts";
import type { SitesPlan } from "./sites.ts";

/** The maximum number of sites, as in the schema of OdgmGroup. */
const SITES_MAX = 32;

interface Subject {
  readonly deployment: OPackageDeployment;
  readonly path: string;
  readonly data: DataPlan | undefined;
}

/** All problems of the deployment's sites, with paths of the package. */
export function siteProblems(
  observed: ObservedPackage,
  subject: Subject,
  placed: SitesPlan,
): readonly Problem[] {
  const isSpread = placed.isGrouped || effectiveMembers(subject.deployment).length > 1;
  return [
    ...environmentProblems(observed, subject, placed),
    ...(observed.isLocalOnly === true ? remoteProblems(subject, placed) : []),
    ...gridProblems(subject, placed, isSpread),
    ...assignmentProblems(subject, isSpread),
    ...(isSpread ? [...spreadProblems(subject, placed), ...disabledProblems(subject)] : []),
  ];
}

/**
 * Without `--sites`, a package that has sites in other clusters is refused as a whole. Otherwise
 * the sites that the operator no longer sees would be left behind.
 */
export function abandonedSiteProblems(observed: ObservedPackage): readonly Problem[] {
  const { clusterUid, isLocalOnly, runtimes } = observed;
  const members = runtimes.flatMap(({ spec }) => spec.collection?.group?.members ?? []);
  const hasRemoteSites =
    (observed.package.status?.remoteRuntimes ?? []).length > 0 ||
    members.some(({ cluster = clusterUid }) => cluster !== clusterUid);
  if (isLocalOnly !== true || !hasRemoteSites) return [];
  const message = `the package has a site in another cluster, which is ${NEEDS_SITES_FLAG}`;
  return [unsupported("spec.deployments", message)];
}

/**
 * Runtimes of this cluster whose Environment now names another one, as a new `default` may. They
 * would not be rendered any more, and so be pruned with their data.
 */
export function displacedProblems(
  { environments, remotes }: ObservedPackage,
  existing: readonly ClassRuntime[],
  path: string,
): readonly Problem[] {
  return existing.flatMap((runtime) => {
    const { environment: name = DEFAULT_ENVIRONMENT } = runtime.spec;
    const isRemote = environments.get(name)?.spec.kubeconfigSecretRef !== undefined;
    if (!isRemote || remotes?.get(name)?.runtimes.includes(runtime) === true) return [];
    const message =
      `Environment ${name} names another cluster, but the deployment runs under that name in ` +
      "this one; give the other cluster an Environment with another name";
    return [invalid(path, message)];
  });
}

/**
 * Runtimes that planning has placed and whose Environment is gone. Planning would place the
 * deployment elsewhere, without its data, and prune them.
 */
export function strandedProblems(
  { deployment, path }: Omit<Subject, "data">,
  existing: readonly ClassRuntime[],
  places: readonly Place[],
): readonly Problem[] {
  if (effectiveMembers(deployment).length > 0) return [];
  return existing.flatMap(({ spec: { environment: name = DEFAULT_ENVIRONMENT } }) => {
    if (places.some((place) => place.name === name)) return [];
    const message =
      `the deployment runs in Environment ${name}, which is gone; create it again, or set ` +
      "environments to start elsewhere without the data, which deletionPolicy Delete may erase";
    return [invalid(path, message)];
  });
}

/**
 * Runtimes that would have to drain, but whose Environment is gone. Without it they cannot join a
 * group, and would be pruned with their data.
 */
export function undrainableProblems(
  { deployment, path }: Omit<Subject, "data">,
  existing: readonly ClassRuntime[],
  places: readonly Place[],
): readonly Problem[] {
  const listed = effectiveMembers(deployment).map(({ environment }) => environment);
  const isRemote = places.some(({ name, remote }) => remote && listed.includes(name));
  if (listed.length <= 1 && !isRemote) return [];
  return existing.flatMap(({ spec: { environment: name = DEFAULT_ENVIRONMENT } }) => {
    if (listed.includes(name) || places.some((place) => place.name === name)) return [];
    const message =
      `the deployment has data in Environment ${name}, which is gone; create it again, and keep ` +
      "it until the data has moved";
    return [invalid(path, message)];
  });
}

function remoteProblems({ deployment, path }: Subject, placed: SitesPlan): readonly Problem[] {
  const list = `${path}.${deployment.members === undefined ? "environments" : "members"}`;
  return effectiveMembers(deployment).flatMap(({ environment }, i) => {
    if (!placed.places.some(({ name, remote }) => name === environment && remote)) return [];
    const field = `${list}[${i}]${deployment.members === undefined ? "" : ".environment"}`;
    return [
      unsupported(
        field,
        `environment ${environment} is another cluster, which is ${NEEDS_SITES_FLAG}`,
      ),
    ];
  });
}

function environmentProblems(
  observed: ObservedPackage,
  { deployment, path }: Subject,
  placed: SitesPlan,
): readonly Problem[] {
  const declared = new Map(placesOf(observed).map((place) => [place.name, place]));
  // A site in another cluster whose Environment was deleted counts as unreachable.
  const exists = (name: string): boolean =>
    declared.has(name) || placed.places.some((place) => place.name === name && place.remote);
  const found: Problem[] = [];
  const seen = new Set<string>();
  const judge = (name: string, field: string): void => {
    const place = declared.get(name);
    if (seen.has(name)) found.push(invalid(field, `environment ${name} is listed twice`));
    seen.add(name);
    if (!exists(name)) found.push(invalid(field, `there is no Environment ${name}`));
    else if (place !== undefined && !withinJurisdiction(deployment, place)) {
      found.push(invalid(field, `environment ${name} is outside of constraints.jurisdiction`));
    }
  };
  (deployment.environments ?? []).forEach((name, i) => {
    judge(name, `${path}.environments[${i}]`);
  });
  (deployment.members ?? []).forEach((member, i) => {
    judge(member.environment, `${path}.members[${i}].environment`);
  });
  (deployment.availableEnvironments ?? []).forEach((name, i) => {
    if (exists(name)) return;
    found.push(invalid(`${path}.availableEnvironments[${i}]`, `there is no Environment ${name}`));
  });
  return found;
}

function gridProblems(
  { deployment, path }: Subject,
  { sites, places }: SitesPlan,
  isSpread: boolean,
): readonly Problem[] {
  if (deployment.grid === undefined) return [];
  const listed = effectiveMembers(deployment).map(({ environment }) => environment);
  const isRemote =
    sites.some(({ place }) => place.remote) ||
    places.some(({ name, remote }) => remote && listed.includes(name));
  if (!isSpread && !isRemote) return [];
  const message = "a grid runs in one environment of this cluster; list one, or leave out grid";
  return [unsupported(`${path}.grid`, message)];
}

function assignmentProblems(
  { deployment, path, data }: Subject,
  isSpread: boolean,
): readonly Problem[] {
  const { assignments } = deployment;
  if (assignments === undefined) return [];
  const ids = effectiveMembers(deployment).map(({ id }) => id);
  if (!isSpread || ids.length === 0) {
    const message = "it chooses among several environments or members; list them, or leave it out";
    return [invalid(`${path}.assignments`, message)];
  }
  if (data !== undefined && assignments.length !== data.running.partitions) {
    const count = data.running.partitions;
    const message = `needs one entry per partition; set partitions to ${count} and list as many`;
    return [invalid(`${path}.assignments`, message)];
  }
  const replicas = deployment.replicas ?? assignments[0]?.owners.length ?? 0;
  return assignments.flatMap(({ owners, primary }, i): readonly Problem[] => {
    const at = `${path}.assignments[${i}]`;
    const stranger = owners.findIndex((id) => !ids.includes(id));
    if (stranger !== -1) {
      const message = `no member has the id ${owners[stranger]}; use one of ${ids.join(", ")}`;
      return [invalid(`${at}.owners[${stranger}]`, message)];
    }
    if (owners.length !== replicas) {
      return [
        invalid(
          `${at}.owners`,
          `every partition has ${counted(replicas, "replica")}; name as many`,
        ),
      ];
    }
    if (data?.shardType === "Raft" && replicas % 2 === 0) {
      return [invalid(`${at}.owners`, `Raft needs an odd count of replicas; name ${replicas + 1}`)];
    }
    if (primary === undefined || owners.includes(primary)) return [];
    return [invalid(`${at}.primary`, `${primary} is not among the owners; use one of them`)];
  });
}

function spreadProblems(
  { deployment, path, data }: Subject,
  { sites }: SitesPlan,
): readonly Problem[] {
  const found: Problem[] = [];
  const list = `${path}.${deployment.members === undefined ? "environments" : "members"}`;
  const { mode, dimensions } = effectiveEnforcement(deployment.enforcement);
  const growing = dimensions.find((one) => one === "Partitions" || one === "DataReplicas");
  if (mode === "Enforce" && growing !== undefined) {
    const message = `goals cannot raise ${growing} across sites; leave it out`;
    found.push(unsupported(`${path}.enforcement.dimensions`, message));
  }
  const home = sites.find(
    ({ state, existing }) =>
      state === "Draining" &&
      existing !== undefined &&
      existing.spec.collection?.group === undefined,
  );
  if (home !== undefined && data?.shardType === "Basic") {
    const message =
      `the Basic data is in ${home.place.name} and cannot move; ` +
      "keep that environment, or set shardType Raft, which converts the data";
    found.push(invalid(list, message));
  }
  if (sites.length > SITES_MAX) {
    const message = `with those that drain it has ${sites.length} sites; add fewer at a time`;
    found.push(invalid(list, `${message}, at most ${SITES_MAX}`));
  }
  return found;
}

/** Any Raft replica may come to lead, and a leader calls only the functions of its own site. */
function disabledProblems({ deployment, path, data }: Subject): readonly Problem[] {
  if (data?.shardType !== "Raft") return [];
  return effectiveMembers(deployment).flatMap(({ id, maxShards, disabledFunctions }, i) => {
    const isOwner = deployment.assignments?.some(({ owners }) => owners.includes(id)) ?? true;
    if (disabledFunctions.length === 0 || maxShards === 0 || !isOwner) return [];
    const message =
      "a site with Raft replicas may lead, so it needs every function; " +
      "leave this out, or set maxShards 0";
    return [invalid(`${path}.members[${i}].disabledFunctions`, message)];
  });
}
