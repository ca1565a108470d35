// Spreading the pods of one workload over nodes.
import type { TopologySpreadConstraint } from "kubernetes-types/core/v1.js";

import { nonEmptyMap, present } from "../present.ts";

/** Input of {@link spreadOverNodes}. */
export interface SpreadInput {
  /** Labels that select the workload's pods and nothing else. */
  readonly selector: Readonly<Record<string, string>>;
  /** Hard: a pod that would unbalance the nodes stays Pending. Soft: it is placed all the same. */
  readonly mode: "Hard" | "Soft";
  /** For a Deployment: spread each revision's pods separately, or a rollout may get stuck. */
  readonly perRevision?: boolean | undefined;
  /** The node label to spread by (the topology key); default `kubernetes.io/hostname`. */
  readonly by?: string | undefined;
}

/**
 * A topology spread constraint with a skew of at most one. Only nodes that can accept the pods
 * count. Otherwise a hard constraint would wait for a tainted node, such as a control plane,
 * cordoned or lost node, to get a pod.
 */
export function spreadOverNodes(input: SpreadInput): TopologySpreadConstraint {
  return present({
    labelSelector: { matchLabels: nonEmptyMap(input.selector) ?? {} },
    matchLabelKeys: input.perRevision === true ? ["pod-template-hash"] : undefined,
    maxSkew: 1,
    nodeTaintsPolicy: "Honor",
    topologyKey: input.by ?? "kubernetes.io/hostname",
    whenUnsatisfiable: input.mode === "Hard" ? "DoNotSchedule" : "ScheduleAnyway",
  });
}
