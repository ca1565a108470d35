// The OstTarget controller's port: the status that the targets' programs report, and the calls that
// are not server-side applies.
import type {
  CloseDisk,
  DropClaim,
  OpenDisk,
  OstSeen,
  ProtectPod,
  RestartPod,
} from "./plan/plan.ts";

/** Calls to the programs and pods of targets. The operator implements them. */
export interface TargetPort {
  /**
   * The last status of this target's program. Polls `statusUrl` from now on; another URL replaces
   * the previous one, and undefined stops the polling. A significant change wakes the target. The
   * first response is awaited briefly, so that an operator that has just started does not mistake a
   * target that it has not polled yet for an unreachable one.
   */
  seen(name: string, statusUrl: string | undefined): OstSeen | Promise<OstSeen>;
  /** The kubelet's latest report that it could not mount this PersistentVolume for the pod. */
  mountFailure(
    pod: { readonly namespace: string; readonly uid: string },
    volume: string,
  ): Promise<string | undefined>;
  /** Starts the port, which calls `wake` with the name of a target to reconcile. */
  start(wake: (name: string) => void): () => void;
  /** True if {@link restartPod} recently deleted this pod, which the caches may not show yet. */
  restarted(pod: { readonly name: string; readonly uid: string }): boolean;
  /**
   * Deletes the pod with this uid. If the pod remains, a later pass requests the deletion again.
   */
  restartPod(pod: Omit<RestartPod, "kind">): Promise<void>;
  /** Deletes the claim. Rejects if it has changed. */
  dropClaim(claim: DropClaim): Promise<void>;
  /** Sets the labels that the disruption budgets select by. Rejects after a conflict. */
  protectPod(pod: ProtectPod): Promise<void>;
  /**
   * Durably closes the program's disk to new objects, or reopens it. The status is then polled at
   * once, which wakes the target. Rejects if the program did not carry out the order.
   */
  turnDisk(order: CloseDisk | OpenDisk): Promise<void>;
}
