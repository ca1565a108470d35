// Deployments that share data pods (`deployments[].grid`): what they must agree on, and the shape
// of the pods. Only `telemetry`, `dataResources` and `spreadBy` of a deployment reach the pod
// template, so adding a class without them restarts no pod.
import { childName, parseQuantity, type Quantity } from "#api/meta/index.ts";
import {
  effectiveClass,
  effectiveEnvironment,
  parseClassRef,
  podTemplateOf,
  type EnvironmentTier,
  type OdgmCollection,
  type OdgmCollectionSpec,
  type ShardType,
} from "#api/oaas/v1alpha1/index.ts";
import { gridWireName } from "#api/workload/oaas/programs/grid.ts";
import type { Problem } from "#controllers/objects/index.ts";
import { invalid, nonEmpty, nonEmptyMap, present } from "#controllers/objects/index.ts";

import { dataResourcesOf } from "./data-resources.ts";
import { planDeployments, type DeploymentPlan } from "./deployments.ts";
import { packageName, type ObservedPackage } from "./observed.ts";

/** The OdgmCollection of one grid. */
export interface GridPlan {
  readonly name: string;
  readonly environment: string;
  /** The deployments in the grid, in document order. */
  readonly deployments: readonly DeploymentPlan[];
  readonly spec: OdgmCollectionSpec;
  /** The object from which the pod count and the size were read back. */
  readonly existing: OdgmCollection | undefined;
}

/** The maximum number of data pods over which a template spreads the partitions of one class. */
const DATA_NODES: Readonly<Record<EnvironmentTier, number>> = { Dev: 1, Edge: 2, Cloud: 3 };

/** Name of the OdgmCollection that holds a deployment in this environment, if it names a grid. */
export function gridName(
  { metadata }: ObservedPackage["package"],
  grid: string | undefined,
  environment: string,
): string | undefined {
  if (grid === undefined) return undefined;
  return childName({
    childKind: "OdgmCollection",
    namespace: metadata.namespace ?? "",
    parentKind: "OPackage",
    parentName: metadata.name ?? "",
    childKey: `${grid}/${environment}`,
  });
}

/** Plans all deployments. A deployment without a shardType takes that of its grid. */
export function planSharedDeployments(observed: ObservedPackage): readonly DeploymentPlan[] {
  const alone = planDeployments(observed);
  const types = new Map([...byGrid(alone)].map(([grid, plans]) => [grid, sharedType(plans)]));
  if (types.size === 0) return alone;
  const deployments = alone.map(({ deployment }) => {
    const shardType = deployment.shardType ?? types.get(deployment.grid ?? "");
    return shardType === undefined ? deployment : { ...deployment, shardType };
  });
  const spec = { ...observed.package.spec, deployments };
  return planDeployments({ ...observed, package: { ...observed.package, spec } }).map((plan, i) => {
    const { grid = "", shardType } = plan.deployment;
    if (shardType === alone[i]?.deployment.shardType) return plan;
    const why = plan.why.map((text) =>
      text === plan.data?.whyShardType
        ? `shardType ${shardType ?? ""}: that of grid ${grid}`
        : text,
    );
    return { ...plan, why };
  });
}

/**
 * The type that is written, else the replicated type that the grid has or that a new grid needs.
 * Existing Basic data is never converted because of a consistency or a replica count.
 */
function sharedType(plans: readonly DeploymentPlan[]): ShardType | undefined {
  const written = plans.find(({ deployment }) => deployment.shardType !== undefined);
  if (written !== undefined) return written.deployment.shardType;
  const existing = plans.filter(isDeployed);
  const types = (existing.length > 0 ? existing : plans).map(({ data }) => data?.shardType);
  return (["Raft", "Mst"] as const).find((type) => types.includes(type));
}

function isDeployed({ runtimes }: DeploymentPlan): boolean {
  return runtimes[0]?.existing !== undefined;
}

function byGrid(plans: readonly DeploymentPlan[]): ReadonlyMap<string, readonly DeploymentPlan[]> {
  const names = new Set(plans.flatMap(({ deployment }) => deployment.grid ?? []));
  return new Map(
    [...names].map((name) => [name, plans.filter(({ deployment }) => deployment.grid === name)]),
  );
}

/** The problems that keep deployments from sharing pods as specified. */
export function gridProblems(
  observed: ObservedPackage,
  plans: readonly DeploymentPlan[],
): readonly Problem[] {
  const groups = [...byGrid(plans).values()];
  return [
    ...(observed.grids ?? []).flatMap(rollbackProblems),
    ...plans.flatMap((plan) => changeProblems(observed, plan)),
    ...groups.flat().flatMap((plan) => classProblems(observed, plan)),
    ...groups.flatMap(spreadProblems),
    ...groups.flatMap((group) => {
      // Compare with the deployment that is already running, so that the problem names the new one.
      const first = group.find(isDeployed) ?? group[0];
      return first === undefined ? [] : group.flatMap((plan) => disagreements(plan, first));
    }),
  ];
}

/** The CRDs of an older release drop all grid fields, and the grid would then count as removed. */
function rollbackProblems({ metadata, spec }: OdgmCollection): readonly Problem[] {
  if (spec.gridOf !== undefined) return [];
  const message =
    `OdgmCollection ${metadata.name ?? ""} has lost spec.gridOf in a rollback: set ` +
    "deletionPolicy Retain on every deployment, because Delete erases its data; then delete this " +
    "package, and apply it with its grids";
  return [invalid("spec.deployments", message)];
}

function changeProblems(observed: ObservedPackage, plan: DeploymentPlan): readonly Problem[] {
  const { grid, name } = plan.deployment;
  return plan.runtimes.flatMap(({ existing, place }) => {
    const had = existing?.spec.collection?.grid;
    if (existing === undefined || had === gridName(observed.package, grid, place.name)) return [];
    const where = had === undefined ? "data pods of its own" : `OdgmCollection ${had}`;
    const message =
      `the objects of deployment ${name} are in ${where}: undo this change, or back the class ` +
      "up, remove it from the package, which erases them under deletionPolicy Delete, add it " +
      "again with this grid setting and restore the backup";
    return [invalid(`${plan.path}.grid`, message)];
  });
}

function classProblems(observed: ObservedPackage, plan: DeploymentPlan): readonly Problem[] {
  const own = packageName(observed);
  if (parseClassRef(plan.deployment.class, own).package !== own) {
    return [invalid(`${plan.path}.grid`, `a grid holds only classes of package ${own}`)];
  }
  if (storageOf(plan).provider !== "Memory") return [];
  const message = `provider Memory needs data pods of its own: leave out ${plan.path}.grid`;
  return [invalid(storagePath(plan), message)];
}

function disagreements(plan: DeploymentPlan, first: DeploymentPlan): readonly Problem[] {
  const found: Problem[] = [];
  const { grid = "", members } = plan.deployment;
  const differs = (path: string, what: string, fix: string): void => {
    const has = `grid ${grid} has ${what}, as ${first.path} does`;
    found.push(invalid(path, `${has}; ${fix}, or use another grid`));
  };
  const [place, ours] = [first, plan].map(({ runtimes }) => runtimes[0]?.place.name);
  if (place !== undefined && ours !== undefined && place !== ours) {
    const field = members === undefined ? "environments" : "members";
    differs(`${plan.path}.${field}`, `environment ${place}`, "set it here");
  }
  const [type, wanted] = [first, plan].map(({ data }) => data?.shardType);
  if (type !== undefined && wanted !== undefined && type !== wanted) {
    const isConvertible = type === "Basic" && wanted === "Raft";
    const fix = isConvertible
      ? "this class needs Raft: write shardType Raft and no other type in the grid to convert it"
      : `set it here instead of ${wanted}`;
    differs(`${plan.path}.shardType`, `shardType ${type}`, fix);
  }
  const storageClass = storageOf(first).class;
  if (storageClass !== storageOf(plan).class) {
    const what = storageClass === undefined ? "no storage.class" : `storage.class ${storageClass}`;
    differs(storagePath(plan), what, "set the same here");
  }
  return found;
}

function setsSpreadBy({ deployment }: DeploymentPlan): boolean {
  return deployment.spreadBy !== undefined;
}

function spreadProblems(group: readonly DeploymentPlan[]): readonly Problem[] {
  const [first, ...others] = group.filter(setsSpreadBy);
  if (first === undefined) return [];
  const { grid = "", spreadBy = "" } = first.deployment;
  const message = `${first.path} spreads grid ${grid} by ${spreadBy}; set the same, or remove it`;
  return others
    .filter(({ deployment }) => deployment.spreadBy !== spreadBy)
    .map(({ path }) => invalid(`${path}.spreadBy`, message));
}

function storageOf({ resolution }: DeploymentPlan) {
  return effectiveClass(resolution?.resolved ?? {}).storage;
}

/** Where the class of a deployment sets its storage, or else the deployment's grid. */
export function storagePath({ resolution, path }: DeploymentPlan): string {
  return new Map(resolution?.paths).get("storage") ?? `${path}.grid`;
}

/** One plan per grid that has a placed deployment. */
export function planGrids(
  observed: ObservedPackage,
  plans: readonly DeploymentPlan[],
): readonly GridPlan[] {
  return [...byGrid(plans)].flatMap(([grid, all]): readonly GridPlan[] => {
    const deployments = all.filter(({ runtimes }) => runtimes.length > 0);
    const environment = deployments[0]?.runtimes[0]?.place.name;
    const name = environment && gridName(observed.package, grid, environment);
    if (environment === undefined || name === undefined) return [];
    const existing = observed.grids?.find(({ metadata }) => metadata.name === name);
    const place = effectiveEnvironment(observed.environments.get(environment)?.spec ?? {});
    const spec: OdgmCollectionSpec = present({
      collection: gridWireName(packageName(observed), grid),
      gridOf: packageName(observed),
      deletionPolicy: "Retain" as const,
      nodes: nodesOf(deployments, podTemplateOf(place), existing),
      placement: present({
        nodeSelector: nonEmptyMap(place.nodeSelector),
        spread: podTemplateOf(place) === "Dev" ? ("Soft" as const) : ("Hard" as const),
        spreadBy: deployments.find(setsSpreadBy)?.deployment.spreadBy,
      }),
      pods: observed.package.spec.pods,
      resources: dataResourcesOf(deployments),
      storage: sharedStorage(deployments),
      telemetry: sharedTelemetry(deployments),
      zenohRouters: nonEmpty(place.zenohRouters),
    });
    return [{ name, environment, deployments, spec, existing }];
  });
}

/** The telemetry of the deployment that most explicitly wants traces, without its service name. */
function sharedTelemetry(plans: readonly DeploymentPlan[]): OdgmCollectionSpec["telemetry"] {
  const all = plans.map(({ deployment }) => deployment.telemetry);
  const wanting = all.filter((one) => one?.enabled !== false && one?.traces !== false);
  const chosen =
    wanting.find((one) => one?.enabled === true) ??
    (wanting.length > 0 ? wanting : all).find((one) => one !== undefined);
  if (chosen === undefined) return undefined;
  const { serviceName: _, ...shared } = chosen;
  return shared;
}

/** Returns as many pods as the largest class would have by itself. The count never falls. */
function nodesOf(
  plans: readonly DeploymentPlan[],
  template: EnvironmentTier,
  existing: OdgmCollection | undefined,
): number {
  if (plans.every(({ disabled }) => disabled)) return 0;
  const counts = plans.map(({ data, runtimes }) => {
    const { partitions = 1, replicas = 1 } = data?.running ?? {};
    const own = runtimes[0]?.member?.template ?? template;
    const most = DATA_NODES[own === "Knative" ? template : own];
    return Math.max(replicas, Math.min(most, partitions * replicas));
  });
  return Math.max(...counts, existing?.spec.nodes ?? 0, existing?.status?.storeCount ?? 0);
}

/** The largest size that a class asks for. It is a minimum, so existing claims keep theirs. */
function sharedStorage(plans: readonly DeploymentPlan[]): OdgmCollectionSpec["storage"] {
  const wanted = plans.map(storageOf);
  const bytes = (size: Quantity): bigint => parseQuantity(size)?.nano ?? 0n;
  const size = wanted
    .map((storage) => storage.size)
    .reduce((most, next) => (bytes(next) > bytes(most) ? next : most));
  return present({ class: wanted[0]?.class, size });
}
