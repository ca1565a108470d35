// The fields of OPackage.spec that this controller serves. A field that is set but not listed is
// refused as Unsupported by the framework; values that are legal but not supported yet are refused
// by `unsupportedValues`.

import type { OPackageSpec } from "#api/oaas/v1alpha1/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import {
  RAFT_PERSISTENT,
  servedClassFields,
  servedFunctionFields,
  unsupported,
  unsupportedFunctionValues,
  bindingProblems,
  keyProblems,
} from "#controllers/objects/index.ts";

/** The supported fields, relative to spec. An entry covers all fields below it. */
export const OPACKAGE_SERVED: readonly string[] = [
  "apiKeys",
  "audit",
  "author",
  "classes[].code",
  ...servedClassFields("classes[]"),
  "classes[].name",
  "classes[].parents",
  "classes[].state",
  "dependencies",
  "deployments[].assignments[].owners",
  "deployments[].assignments[].primary",
  "deployments[].availableEnvironments",
  "deployments[].class",
  "deployments[].constraints.budget",
  "deployments[].constraints.hardLatencyMs",
  "deployments[].constraints.jurisdiction",
  "deployments[].constraints.maxConcurrency",
  "deployments[].constraints.maxReplicas",
  "deployments[].dataResources",
  "deployments[].deletionPolicy",
  "deployments[].enforcement",
  "deployments[].environments",
  "deployments[].grid",
  "deployments[].members[].allPartitions",
  "deployments[].members[].disabledFunctions",
  "deployments[].members[].environment",
  "deployments[].members[].id",
  "deployments[].members[].maxShards",
  "deployments[].members[].standbyFunctions",
  "deployments[].members[].template",
  "deployments[].name",
  "deployments[].options",
  "deployments[].partitions",
  "deployments[].replicas",
  "deployments[].requirements",
  "deployments[].shardType",
  "deployments[].spreadBy",
  "deployments[].telemetry",
  "description",
  "durableCalls",
  "edition",
  ...servedFunctionFields("functions[]"),
  "origins",
  "pods",
  "rateLimit",
  "state",
  "suspend",
  "tags",
  "version",
].toSorted();

/** Fields of the kind that are not supported yet, in the same notation. */
export const OPACKAGE_UNSERVED: readonly string[] = [
  "deployments[].assignments[].shardIds",
  "functions[].provision.code",
];

/**
 * Finds values that are valid but not supported yet. Deployments are checked when they are planned.
 */
export function unsupportedValues(spec: OPackageSpec): readonly Problem[] {
  const found: Problem[] = [];
  (spec.classes ?? []).forEach((cls, i) => {
    const path = `spec.classes[${i}]`;
    found.push(...keyProblems(cls.keys ?? [], path, undefined));
    found.push(...bindingProblems(cls.functions ?? [], path, undefined));
    if (cls.persistent === false && cls.consistency === "Strong") {
      found.push(unsupported(`${path}.persistent`, RAFT_PERSISTENT));
    }
  });
  (spec.functions ?? []).forEach((fn, i) => {
    found.push(...unsupportedFunctionValues(fn, `spec.functions[${i}]`));
  });
  return found;
}
