// The limit `members[].maxShards` of a single member, which holds every replica of every
// partition. Among several members, the OdgmGroup applies the limits.

import type { OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import { effectiveEnforcement, effectiveMembers } from "#api/oaas/v1alpha1/index.ts";
import { counted, invalid, type Problem } from "#controllers/objects/index.ts";

import type { DataPlan } from "./data.ts";

/** The plan with the check of the limit; the same plan if there is no limit. */
export function withShardLimit(
  data: DataPlan,
  deployment: OPackageDeployment,
  path: string,
): DataPlan {
  const [member, other] = effectiveMembers(deployment);
  const limit = member?.maxShards;
  if (limit === undefined || other !== undefined) return data;
  const shards = data.partitions * data.replicas;
  const field = `${path}.members[0].maxShards`;
  const problems: Problem[] = [];
  if (shards > limit) {
    const replicas = counted(data.replicas, "replica");
    const shape = `${counted(data.partitions, "partition")} of ${replicas}`;
    problems.push(invalid(field, `the only member must hold ${shape}; set ${shards}, or -1`));
  }
  const { mode, dimensions } = effectiveEnforcement(deployment.enforcement);
  const growing = dimensions.find((one) => one === "Partitions" || one === "DataReplicas");
  if (mode === "Enforce" && growing !== undefined) {
    const cause = `${growing} in ${path}.enforcement.dimensions would exceed it`;
    problems.push(invalid(field, `${cause}; set -1, and limit by constraints`));
  }
  const why = [...data.why, `shards ${shards}: maxShards allows ${limit}`];
  return { ...data, why, problems: [...data.problems, ...problems] };
}
