// Refuses the settings that a ClassRuntime cannot have as one site of a group.
import { effectiveEnforcement, type ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import { groupProblems, memoryProblem, unsupported } from "#controllers/objects/index.ts";

/** The problems of a spec with `collection.group`; none for any other. */
export function siteProblems(spec: ClassRuntimeSpec): readonly Problem[] {
  const { collection, resolvedClass, disabledFunctions = [] } = spec;
  if (collection?.group === undefined) return [];
  const found = [...groupProblems(collection, "spec.collection")];
  if (collection.storage === undefined && resolvedClass?.storage?.provider === "Memory") {
    found.push(memoryProblem("spec.resolvedClass"));
  }
  const hasPeers = collection.group.members.length > 1;
  if (collection.shardType === "Raft" && hasPeers && disabledFunctions.length > 0) {
    const message =
      "any site of a Raft class may lead a partition and must then call every function; " +
      "remove this list, or use standbyFunctions";
    found.push(unsupported("spec.disabledFunctions", message));
  }
  const { mode, dimensions } = effectiveEnforcement(spec.enforcement);
  const at = dimensions.findIndex((one) => one === "Partitions" || one === "DataReplicas");
  if (mode === "Enforce" && at >= 0) {
    const message =
      "all sites share partitions and replicas; remove it, and set them in the package";
    found.push(unsupported(`spec.enforcement.dimensions[${at}]`, message));
  }
  return found;
}
