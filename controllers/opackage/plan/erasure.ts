// Which data a package condemns. A deleted package condemns the deployments that say Delete. A
// removed deployment says nothing any more, so status.erasable remembers when it last said Delete,
// which counts only for the generation that follows.

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, Erasable, OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import {
  collectionNameOf,
  DEFAULT_ENVIRONMENT,
  hasDataOnVolumes,
  parseClassRef,
  wireClassId,
} from "#api/oaas/v1alpha1/index.ts";
import { gridWireName } from "#api/workload/oaas/programs/grid.ts";
import type { Erasure, Stamp } from "#controllers/objects/index.ts";
import { planErasure, stampsOf } from "#controllers/objects/index.ts";

import { withCode } from "./code.ts";
import type { DeploymentPlan } from "./deployments.ts";
import { gridName, type GridPlan } from "./grids.ts";
import { packageKeyOf, runtimeName } from "./names.ts";
import { packageName, type ObservedPackage } from "./observed.ts";
import { namedEnvironments } from "./placement.ts";
import { isAbandoned } from "./remote-record.ts";

/** The erasure of the deployments that have left a package. */
export interface Removal extends Erasure {
  /** The value of status.erasable. */
  readonly erasable: readonly Erasable[];
  /** The runtimes that have left the package, and whose data stays. */
  readonly kept: readonly RuntimeKey[];
}

/** The data of one deployment in one environment. */
type RuntimeKey = Omit<Erasable, "generation">;

type Deployment = OPackageDeployment & { readonly id: string };

/** The deployments of the spec with the wire ids of their classes, also the implicit ones. */
function deploymentsOf(observed: ObservedPackage): readonly Deployment[] {
  return (withCode(observed.package.spec).deployments ?? []).map((one) => ({
    ...one,
    id: wireClassId(parseClassRef(one.class, packageName(observed))),
  }));
}

function saysDelete({ deletionPolicy }: OPackageDeployment): boolean {
  return deletionPolicy === "Delete";
}

/** Whether a deletion of the package may have data to erase. */
export function mayErase({ package: { spec } }: ObservedPackage): boolean {
  return (spec.deployments ?? []).some(saysDelete);
}

/** The deployment, environment and class of a runtime. */
export function erasableOf({ metadata, spec }: ClassRuntime): RuntimeKey {
  const deployment = metadata.labels?.[LABELS.instance] ?? "";
  return { deployment, environment: spec.environment ?? DEFAULT_ENVIRONMENT, class: spec.class };
}

function isSame(a: RuntimeKey, b: RuntimeKey): boolean {
  return a.deployment === b.deployment && a.environment === b.environment && a.class === b.class;
}

/** Whether the spec has this runtime's deployment, and allows its environment. */
function isPlaced(deployments: readonly Deployment[], key: RuntimeKey): boolean {
  return deployments.some((one) => {
    const named = namedEnvironments(one);
    const isAllowed = named.length === 0 || named.includes(key.environment);
    return one.name === key.deployment && one.id === key.class && isAllowed;
  });
}

/** The runtimes of status.erasable that the spec does not have. */
export function removedRuntimes(observed: ObservedPackage): readonly Erasable[] {
  const listed = observed.package.status?.erasable ?? [];
  const deployments = listed.length === 0 ? [] : deploymentsOf(observed);
  return listed.filter((key) => !isPlaced(deployments, key));
}

/** Whether the data of this runtime is to be erased once the runtime is not wanted. */
export function condemns(observed: ObservedPackage, key: RuntimeKey): boolean {
  const { metadata, status } = observed.package;
  const related = deploymentsOf(observed).filter(
    ({ name, id }) => name === key.deployment || id === key.class,
  );
  // A rename must not erase what the same commit retains.
  if (!related.every(saysDelete)) return false;
  const listed = status?.erasable?.find((one) => isSame(one, key));
  const isListed = listed !== undefined;
  if (metadata.deletionTimestamp !== undefined) {
    const hasDeployment = related.some(
      ({ name, id }) => name === key.deployment && id === key.class,
    );
    return isPlaced(related, key) || (hasDeployment && isListed);
  }
  // A site leaves its group within one generation, long after the edit that began its drain.
  const edits = (metadata.generation ?? 0) - (listed?.generation ?? 0);
  // In a grid, the data stays with its class under any name of the deployment.
  const isInherited = related.some(({ name, grid }) => name !== key.deployment && grid);
  return isListed && (edits === 0 || edits === 1) && !isPlaced(related, key) && !isInherited;
}

function erasableOfStamp({
  deployment,
  environment = "",
  class: cls,
}: Stamp): RuntimeKey | undefined {
  return deployment === undefined ? undefined : { deployment, environment, class: cls };
}

/** The erasure in this cluster of a package that is being deleted. */
export function planDeletion(observed: ObservedPackage): Erasure {
  const deployments = deploymentsOf(observed);
  const places = (observed.stamped ?? [])
    .flatMap(({ record, volumes }) => [record, ...volumes].flatMap(stampsOf))
    .flatMap(({ environment }) => environment ?? []);
  const condemnsGrid = ({ collection }: Stamp): boolean => {
    const members = deployments.filter(({ grid }) =>
      places.some((place) => gridName(observed.package, grid, place) === collection),
    );
    return members.length > 0 && members.every(saysDelete);
  };
  const root = {
    object: observed.package,
    condemns(stamp: Stamp): boolean {
      const key = erasableOfStamp(stamp);
      return key === undefined ? condemnsGrid(stamp) : condemns(observed, key);
    },
  };
  return planErasure(root, observed.stamped ?? []);
}

/** The erasure in this cluster of what has left the package. A halted pass does not make it. */
export function planRemoval(
  observed: ObservedPackage,
  deployments: readonly DeploymentPlan[],
  grids: readonly GridPlan[],
): Removal {
  const { metadata, status } = observed.package;
  const staying = deployments.flatMap(({ sites }) => sites.filter(({ isRemoved }) => !isRemoved));
  const isLeaving = ({ deployment, environment }: RuntimeKey): boolean => {
    const own = runtimeName(packageKeyOf(observed), deployment, environment);
    return !staying.some(({ name }) => name === own);
  };
  const isDoomed = (key: RuntimeKey): boolean => isLeaving(key) && condemns(observed, key);
  const root = {
    object: observed.package,
    condemns(stamp: Stamp): boolean {
      const key = erasableOfStamp(stamp);
      if (key !== undefined) return isDoomed(key);
      const isGrid = stamp.class.startsWith(gridWireName(packageName(observed), ""));
      return isGrid && !grids.some(({ name }) => name === stamp.collection);
    },
  };
  const erasure = planErasure(root, observed.stamped ?? []);
  const removed = removedRuntimes(observed);
  const isPending =
    erasure.progress !== undefined ||
    removed.some((key) => isDoomed(key) && mayExist(observed, key));
  // A refused deployment has no runtime, so reverting it must not erase what was retained earlier.
  const current = erasableNow(observed, deployments).filter((key) => mayExist(observed, key));
  const ending = removed.filter((key) => isPending && !current.some((one) => isSame(one, key)));
  const unmarked = (observed.stamped ?? [])
    .flatMap(({ record }) => stampsOf(record))
    .flatMap((stamp) => (stamp.isMarked === true ? [] : (erasableOfStamp(stamp) ?? [])));
  const going = observed.runtimes.filter(holdsData).map(erasableOf);
  const left = [...going, ...removed.filter((key) => unmarked.some((one) => isSame(one, key)))];
  return {
    ...erasure,
    erasable:
      metadata.deletionTimestamp === undefined ? [...current, ...ending] : (status?.erasable ?? []),
    kept: left.filter(
      (key, i) =>
        isLeaving(key) && !isDoomed(key) && left.findIndex((one) => isSame(one, key)) === i,
    ),
  };
}

/** Whether the runtime is still there, or is in a cluster that cannot be read. */
function mayExist(observed: ObservedPackage, key: RuntimeKey): boolean {
  const isUnseen = observed.remotes?.get(key.environment)?.problem !== undefined;
  if (isAbandoned(observed, key.environment)) return false;
  return isUnseen || observed.runtimes.some((runtime) => isSame(erasableOf(runtime), key));
}

function holdsData({ metadata, spec, status }: ClassRuntime): boolean {
  return (
    hasDataOnVolumes(spec) &&
    status?.collection !== undefined &&
    metadata.deletionTimestamp === undefined
  );
}

function erasableNow(
  { package: { metadata } }: ObservedPackage,
  deployments: readonly DeploymentPlan[],
): readonly Erasable[] {
  const { generation = 0 } = metadata;
  return deployments
    .filter(({ deployment }) => saysDelete(deployment))
    .flatMap(({ deployment: { name }, sites, class: cls }) =>
      sites.map(({ place }) => ({
        generation,
        deployment: name,
        environment: place.name,
        class: cls,
      })),
    );
}

/** The message of the Event about data that stays. */
export function keptMessage(observed: ObservedPackage, key: RuntimeKey): string {
  const { namespace } = packageKeyOf(observed);
  const runtime = runtimeName(packageKeyOf(observed), key.deployment, key.environment);
  return (
    `deployment ${key.deployment} has left environment ${key.environment}, and the objects of ` +
    `${key.class} are kept (OdgmCollection ${collectionNameOf(namespace, runtime)}, or its ` +
    "grid). Add it again to use them. To erase them, add it with deletionPolicy Delete, wait " +
    "until it is Ready, and remove it"
  );
}
