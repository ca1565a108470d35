// Computes status.remoteRuntimes, the hub's record of its ClassRuntimes in other clusters. It is
// needed when a cluster cannot be read or the package no longer has the deployment.

import { LABELS, labelValue, type RemoteWrite } from "#api/meta/index.ts";
import {
  GIVE_UP_ANNOTATION,
  isGivenUp,
  type ClassRuntime,
  type OPackageDeployment,
  type RemoteRuntimeRef,
} from "#api/oaas/v1alpha1/index.ts";
import { invalid, present, type Problem } from "#controllers/objects/index.ts";

import type { ObservedPackage } from "./observed.ts";
import { namedEnvironments } from "./placement.ts";

/** Identifies a ClassRuntime of the package in another cluster. */
type RuntimeKey = Pick<RemoteRuntimeRef, "deployment" | "environment">;

/**
 * The value of status.remoteRuntimes: the runtimes that are seen or about to be written, those that
 * have vanished with data, and those last recorded for a cluster that cannot be read.
 */
export function remoteRuntimesOf(
  observed: ObservedPackage,
  calls: readonly RemoteWrite[],
): readonly RemoteRuntimeRef[] {
  const recorded = observed.package.status?.remoteRuntimes ?? [];
  const vanished = vanishedRuntimes(observed);
  const keys = [...(observed.remotes ?? [])].flatMap(([environment, { problem, runtimes }]) => {
    if (isAbandoned(observed, environment)) return [];
    if (problem !== undefined) return recorded.filter((ref) => ref.environment === environment);
    const written = calls.filter(({ cluster }) => cluster === environment);
    const names = [...runtimes, ...written.map(({ object }) => object)].flatMap(
      ({ metadata }) => metadata.labels?.[LABELS.instance] ?? [],
    );
    const lost = vanished.filter((ref) => ref.environment === environment);
    const all = new Set([...names, ...lost.map(({ deployment }) => deployment)]);
    return [...all].sort().map((deployment) => ({ deployment, environment }));
  });
  return keys.map((key) =>
    present({
      deployment: key.deployment,
      environment: key.environment,
      uid: soleHolderOf(observed, key),
    }),
  );
}

/**
 * Refuses to create a runtime again that had the only copy of the data. It may have gone with its
 * namespace and volumes, and the class would then start empty. An OdgmGroup guards its own sites.
 */
export function vanishedProblems(observed: ObservedPackage): readonly Problem[] {
  const { metadata, spec } = observed.package;
  const vanished = vanishedRuntimes(observed);
  const accepted = metadata.annotations?.[GIVE_UP_ANNOTATION]?.split(",") ?? [];
  const fix = `${GIVE_UP_ANNOTATION}=${vanished.map(({ uid }) => uid).join(",")}`;
  return vanished.flatMap((ref) => {
    if (accepted.includes(ref.uid ?? "")) return [];
    const index = spec.deployments?.findIndex((one) => one === deploymentOf(observed, ref));
    const message =
      `its ClassRuntime in ${ref.environment} was deleted there, and a new one starts empty if ` +
      `the volumes are gone too; restore them if you can, then annotate the package with ${fix}`;
    return [invalid(`spec.deployments[${index}]`, message)];
  });
}

function vanishedRuntimes(observed: ObservedPackage): readonly RemoteRuntimeRef[] {
  const { metadata, status } = observed.package;
  if (metadata.deletionTimestamp !== undefined) return [];
  return (status?.remoteRuntimes ?? []).filter((ref) => {
    const remote = observed.remotes?.get(ref.environment);
    const isRead = remote !== undefined && remote.problem === undefined;
    const isGone = isRead && runtimeOf(observed, ref) === undefined;
    const isGuarded = soleHolderOf(observed, ref) !== undefined;
    return isGone && isGuarded && !isAbandoned(observed, ref.environment);
  });
}

/** UID of the runtime that has or had the only copy of a deployment that still names its site. */
function soleHolderOf(observed: ObservedPackage, key: RuntimeKey): string | undefined {
  const deployment = deploymentOf(observed, key);
  if (deployment === undefined || !namedEnvironments(deployment).includes(key.environment)) {
    return undefined;
  }
  const recorded = recordOf(observed, key)?.uid;
  const runtime = runtimeOf(observed, key);
  if (runtime === undefined) return recorded;
  const { metadata, spec, status } = runtime;
  if (spec.collection?.group !== undefined) return undefined;
  const hasData = status?.collection !== undefined && metadata.deletionTimestamp === undefined;
  return hasData || metadata.uid === recorded ? metadata.uid : undefined;
}

function runtimeOf({ remotes }: ObservedPackage, key: RuntimeKey): ClassRuntime | undefined {
  return remotes
    ?.get(key.environment)
    ?.runtimes.find(({ metadata }) => metadata.labels?.[LABELS.instance] === key.deployment);
}

/** True if the environment is given up, so that nothing is written or awaited there. */
export function isAbandoned({ environments }: ObservedPackage, environment: string): boolean {
  const declared = environments.get(environment);
  return declared !== undefined && isGivenUp(declared);
}

function deploymentOf(observed: ObservedPackage, key: RuntimeKey): OPackageDeployment | undefined {
  return observed.package.spec.deployments?.find(({ name }) => labelValue(name) === key.deployment);
}

function recordOf(observed: ObservedPackage, key: RuntimeKey): RemoteRuntimeRef | undefined {
  return observed.package.status?.remoteRuntimes?.find(
    (ref) => ref.deployment === key.deployment && ref.environment === key.environment,
  );
}
