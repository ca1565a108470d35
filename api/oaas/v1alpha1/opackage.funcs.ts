// The identity of the kind OPackage, and the defaults of its fields.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

import type { DeploymentMember, OPackageDeployment } from "./opackage.ts";
import type { DeletionPolicy, Template } from "./requirements.ts";
import { DEFAULT_DELETION_POLICY } from "./requirements.funcs.ts";

/** Group, version and names of the kind OPackage. */
export const OPACKAGE = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "OPackage",
  plural: "opackages",
  namespaced: true,
} as const satisfies KindId;

/** A member of a deployment with its defaults filled in. */
export interface EffectiveMember {
  readonly id: number;
  readonly environment: string;
  /** The most shards that the member may hold; undefined for no limit. */
  readonly maxShards: number | undefined;
  readonly allPartitions: boolean;
  readonly disabledFunctions: readonly string[];
  readonly standbyFunctions: readonly string[];
  readonly template: Template | undefined;
}

/**
 * The members that a deployment names: its `members`, else one per entry of `environments` numbered
 * from 1 in their order, else none (planning decides).
 */
export function effectiveMembers(deployment: OPackageDeployment): readonly EffectiveMember[] {
  const members: readonly DeploymentMember[] =
    deployment.members ??
    (deployment.environments ?? []).map((environment, index) => ({ id: index + 1, environment }));
  return members.map((member) => ({
    id: member.id,
    environment: member.environment,
    maxShards:
      member.maxShards === undefined || member.maxShards < 0 ? undefined : member.maxShards,
    allPartitions: member.allPartitions ?? false,
    disabledFunctions: member.disabledFunctions ?? [],
    standbyFunctions: member.standbyFunctions ?? [],
    template: member.template,
  }));
}

/** The policy that applies to a deployment's data when the deployment is removed. */
export function effectiveDeploymentDeletionPolicy(deployment: OPackageDeployment): DeletionPolicy {
  return deployment.deletionPolicy ?? DEFAULT_DELETION_POLICY;
}

/** The name of the deployment that a class with code gets if `deployments` does not list it. */
export function defaultDeploymentName(className: string): string {
  return className
    .toLowerCase()
    .replaceAll("_", "-")
    .replace(/^-+|-+$/g, "");
}
