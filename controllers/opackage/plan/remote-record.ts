// status.remoteRuntimes: what the hub remembers about its ClassRuntimes in other clusters, for the
// time when a cluster cannot be read or the package no longer has the deployment.

import type { RemoteWrite } from "#api/meta/index.ts";
import { LABELS, labelValue } from "#api/meta/index.ts";
import type {
  DeletionPolicy,
  OPackageDeployment,
  RemoteRuntimeRef,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveDeploymentDeletionPolicy, isGivenUp } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import type { ObservedPackage } from "./observed.ts";

/** Identifies a ClassRuntime of the package in another cluster. */
type RuntimeKey = Pick<RemoteRuntimeRef, "deployment" | "environment">;

/**
 * The value of status.remoteRuntimes: those that are seen or about to be written, and those last
 * recorded for a cluster that cannot be read.
 */
export function remoteRuntimesOf(
  observed: ObservedPackage,
  calls: readonly RemoteWrite[],
): readonly RemoteRuntimeRef[] {
  const recorded = observed.package.status?.remoteRuntimes ?? [];
  const keys = [...(observed.remotes ?? [])].flatMap(([environment, { problem, runtimes }]) => {
    if (isAbandoned(observed, environment)) return [];
    if (problem !== undefined) return recorded.filter((ref) => ref.environment === environment);
    const written = calls.filter(({ cluster }) => cluster === environment);
    const names = [...runtimes, ...written.map(({ object }) => object)].flatMap(
      ({ metadata }) => metadata.labels?.[LABELS.instance] ?? [],
    );
    return [...new Set(names)].sort().map((deployment) => ({ deployment, environment }));
  });
  return keys.map((key) =>
    present({
      deployment: key.deployment,
      environment: key.environment,
      deletionPolicy: lastPolicyOf(observed, key) === "Delete" ? ("Delete" as const) : undefined,
    }),
  );
}

/** True if the environment is given up, so that nothing is written or awaited there. */
export function isAbandoned({ environments }: ObservedPackage, environment: string): boolean {
  const declared = environments.get(environment);
  return declared !== undefined && isGivenUp(declared);
}

/** The policy that the package last gave a runtime, which its site may not have received. */
export function lastPolicyOf(observed: ObservedPackage, key: RuntimeKey): DeletionPolicy {
  const deployment = deploymentOf(observed, key);
  if (deployment !== undefined) return effectiveDeploymentDeletionPolicy(deployment);
  return recordOf(observed, key)?.deletionPolicy ?? "Retain";
}

function deploymentOf(observed: ObservedPackage, key: RuntimeKey): OPackageDeployment | undefined {
  return observed.package.spec.deployments?.find(({ name }) => labelValue(name) === key.deployment);
}

function recordOf(observed: ObservedPackage, key: RuntimeKey): RemoteRuntimeRef | undefined {
  return observed.package.status?.remoteRuntimes?.find(
    (ref) => ref.deployment === key.deployment && ref.environment === key.environment,
  );
}
