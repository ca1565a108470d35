// The versions of a class's code that calls can reach. When this changes, gateways run watched
// methods again, and workflows check their conditions. So it must not change when the class only
// scales, not even to zero.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue } from "#api/meta/index.ts";
import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";

import { HASH_LABEL } from "./replica-sets.ts";

/** The `maxLength` of the field. */
const LENGTH_MAX = 128;

/** The template hashes of the serving pods; those of the last status while there is none. */
export function codeRevisionOf(runtime: ClassRuntime, pods: readonly Pod[]): string | undefined {
  const code = runtime.spec.functions?.find((fn) => fn.provision?.code !== undefined);
  if (code === undefined) return undefined;
  const hashes = pods
    .filter((pod) => pod.metadata?.labels?.[LABELS.function] === labelValue(code.name))
    .filter(mayServe)
    .flatMap((pod) => pod.metadata?.labels?.[HASH_LABEL] ?? []);
  if (hashes.length === 0) return runtime.status?.codeRevision;
  return [...new Set(hashes)].sort().join(",").slice(0, LENGTH_MAX);
}

/** A terminating pod may still answer on the connections that it has. */
function mayServe({ metadata, status }: Pod): boolean {
  if (metadata?.deletionTimestamp !== undefined) return true;
  return status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}
