// Cluster Autoscaler keeps the node of a pod with an emptyDir on disk, unless an annotation lists
// that volume as safe to lose. A new annotation makes a new version of the pods, with a rollout or
// a Knative revision. So an existing template gets it only together with another change.
import type { PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { COMPILED_VOLUME, RUNNER_VOLUME } from "./code.ts";
import { TMP_VOLUME } from "./container.ts";

const SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
const SCRATCH: ReadonlySet<string> = new Set([COMPILED_VOLUME, RUNNER_VOLUME, TMP_VOLUME]);

interface Template extends Pick<PodTemplateSpec, "metadata"> {
  readonly spec?: { readonly volumes?: readonly { readonly name: string }[] | undefined };
}

/**
 * Adds the platform's scratch volumes to those that the user has listed. `live` is the template
 * that is applied now.
 */
export function withScratch<T extends Template>(wanted: T, live: Template | undefined): T {
  const listed = wanted.metadata?.annotations?.[SAFE_TO_EVICT];
  const isUnchanged =
    live?.metadata?.annotations?.[SAFE_TO_EVICT] === listed && covers(live, wanted);
  const ours = (wanted.spec?.volumes ?? [])
    .map(({ name }) => name)
    .filter((name) => SCRATCH.has(name));
  if (isUnchanged || ours.length === 0) return wanted;
  const names = new Set([...(listed?.split(",") ?? []), ...ours]);
  const annotations = { ...wanted.metadata?.annotations, [SAFE_TO_EVICT]: [...names].join(",") };
  return { ...wanted, metadata: { ...wanted.metadata, annotations } };
}

/**
 * True if `live` has every wanted value. It may have more, and in other positions of a list: the
 * API server adds defaults and drops empty values, and trust.ts adds a volume and variables.
 */
function covers(live: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted)) {
    const items: readonly unknown[] = Array.isArray(live) ? live : [];
    return wanted.every(
      (one, i) => covers(items[i], one) || items.some((item) => covers(item, one)),
    );
  }
  if (typeof wanted !== "object" || wanted === null) {
    return wanted === undefined || live === wanted || (live === undefined && !wanted);
  }
  const fields = new Map<string, unknown>(Object.entries(live ?? {}));
  return Object.entries(wanted).every(([name, value]) => covers(fields.get(name), value));
}
