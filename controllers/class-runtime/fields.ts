// The fields of ClassRuntime.spec that this controller serves. A field that is set but not listed
// is refused as Unsupported by the framework; values that are legal but not supported yet are
// refused by `unsupportedValues`.

import { effectiveClassRuntime, type ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import { fileStoreOf } from "#api/workload/oaas/classes/files.ts";
import type { Problem } from "#controllers/objects/index.ts";
import {
  RAFT_PERSISTENT,
  servedClassFields,
  servedFunctionFields,
  timerProblems,
  unsupported,
  unsupportedFunctionValues,
  bindingProblems,
  fileProblems,
  keyProblems,
} from "#controllers/objects/index.ts";

import { classModelProblems } from "./plan/class-model.ts";
import { siteProblems } from "./plan/site.ts";

/** The supported fields, relative to spec. An entry covers all fields below it. */
export const CLASS_RUNTIME_SERVED: readonly string[] = [
  "addons",
  "class",
  "collection.grid",
  "collection.group.members[].cluster",
  "collection.group.members[].collection",
  "collection.group.members[].environment",
  "collection.group.members[].id",
  "collection.group.revision",
  "collection.group.site",
  "collection.nodes",
  "collection.options",
  "collection.partitioning",
  "collection.partitions",
  "collection.placement",
  "collection.replicas",
  "collection.resources",
  "collection.shardType",
  "collection.storage",
  "constraints.budget",
  "constraints.hardLatencyMs",
  "constraints.jurisdiction",
  "constraints.maxConcurrency",
  "constraints.maxReplicas",
  "deletionPolicy",
  "disabledFunctions",
  "durableCalls",
  "enforcement",
  "environment",
  ...servedFunctionFields("functions[]"),
  "functions[].provision.code",
  "pods",
  "requirements.availability",
  "requirements.backgroundDelayMs",
  "requirements.latencyMs",
  "requirements.throughputRps",
  "resolvedClass.ancestors",
  "resolvedClass.callers",
  "resolvedClass.relatedClasses",
  ...servedClassFields("resolvedClass"),
  "standbyFunctions",
  "state",
  "suspend",
  "telemetry",
  "templateHint",
].toSorted();

/** Fields of the kind that are not supported yet, in the same notation. */
export const CLASS_RUNTIME_UNSERVED: readonly string[] = [
  "collection.assignments",
  "collection.group.members[].address",
  "requirements.locality",
  "resolvedClass.hasTables",
  "resolvedClass.indexes",
];

/** Finds values that the schema allows in supported fields, but that are not supported yet. */
export function unsupportedValues(spec: ClassRuntimeSpec): readonly Problem[] {
  const found: Problem[] = [];
  const shardType = spec.collection?.shardType ?? "Basic";
  const keys = spec.resolvedClass?.keys ?? [];
  found.push(...keyProblems(keys, "spec.resolvedClass", shardType));
  const bindings = spec.resolvedClass?.functions ?? [];
  found.push(...bindingProblems(bindings, "spec.resolvedClass", shardType));
  const hasData = effectiveClassRuntime(spec).collection !== undefined;
  const { triggers = [], timers = [] } = spec.resolvedClass ?? {};
  found.push(...timerProblems(timers, "spec.resolvedClass"));
  if (triggers.length + timers.length > 0 && !hasData) {
    const name = triggers.length > 0 ? "triggers" : "timers";
    const message = "events are stored in data pods, and this class has none; add odgm";
    found.push(unsupported(`spec.resolvedClass.${name}`, message));
  }
  found.push(
    ...fileProblems(spec.resolvedClass, (at, below) => `spec.resolvedClass.${at}${below}`),
  );
  if (fileStoreOf(spec.resolvedClass) !== undefined && !hasData) {
    const message = "data pods sign the URLs of files, and this class has none; add odgm";
    found.push(unsupported("spec.resolvedClass.files", message));
  }
  if ((spec.standbyFunctions ?? []).length > 0 && !hasData) {
    const message = "standby functions are called by data pods, and this class has none; add odgm";
    found.push(unsupported("spec.standbyFunctions", message));
  }
  if (spec.resolvedClass?.persistent === false && shardType === "Raft") {
    found.push(unsupported("spec.resolvedClass.persistent", RAFT_PERSISTENT));
  }
  found.push(...classModelProblems(spec), ...siteProblems(spec));
  (spec.functions ?? []).forEach((fn, index) => {
    const path = `spec.functions[${index}]`;
    found.push(...unsupportedFunctionValues(fn, path));
    const isInner = fn.type === "Macro" || fn.type === "Builtin";
    if (isInner && !hasData) {
      const where = "run in data pods, and this class has none; add odgm";
      const message = `${fn.type} functions ${where}`;
      found.push(unsupported(`${path}.type`, message));
    }
  });
  return found;
}
