// Plans the next step for one OstTarget. Pure.
//
// A disk is formatted once: the intent is recorded in the identity ConfigMap first, the pod may
// then format a blank disk, and the incarnation that it serves is recorded. From there on a blank
// disk is a lost or swapped one and stays refused.
//
// A device takes one more step. The pod that may format also makes the kubelet change the group of
// every file on the volume, which would damage a foreign file system. So a pod without that right
// looks at the device first, and only its finding that the device is empty allows formatting.
import { REASONS } from "#api/meta/index.ts";
import { effectiveOstTarget } from "#api/rawstor/v1alpha1/index.ts";
import type { OstTarget, OstTargetStatus } from "#api/rawstor/v1alpha1/index.ts";
import type { OstRefusal, OstStatus } from "#api/workload/rawstor/ost.ts";

import {
  diskOf,
  diskRefusal,
  formerDiskOf,
  isAstray,
  needsRebuilding,
  type Built,
  type ClassClaim,
} from "./location.ts";

/** An OstTarget with the metadata that the API server sets. */
export type ObservedTarget = OstTarget & {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
};

/** The one pod of a target. */
export interface TargetPod {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly ready: boolean;
  readonly deleting: boolean;
  /** Value of {@link TEMPLATE_ANNOTATION}. */
  readonly template: string;
  /** True if it was made with permission to format a blank disk. */
  readonly mayFormat: boolean;
  /** True if the pod has the label by which a disruption budget refuses its eviction. */
  readonly isProtected?: boolean;
  /** True if the pod has the label by which the disruption budgets ignore it. */
  readonly isVacated?: boolean;
  /** The value of the annotation rawstor.io/vacated-pods; absent if that is empty. */
  readonly vacatedPods?: string;
  /** The program's own reason for refusing the disk, until a later run is ready. */
  readonly refusal?: OstRefusal;
  /** Set while a pod with a local disk waits to start. `failure` is the kubelet's mount error. */
  readonly mounting?: { readonly failure?: string };
  /** Any other reason why the pod does not run, as the kubelet or the scheduler reports it. */
  readonly trouble?: {
    readonly reason: string;
    readonly message: string;
    /** True if the pod has been crashing for longer than a rollout may take. */
    readonly isLasting?: true;
  };
}

/** The content of a target's identity record. */
export interface TargetRecord {
  readonly target: string;
  /** The incarnation of the formatted disk; undefined while formatting is only intended. */
  readonly incarnation?: string;
  /** Uid of the OstTarget whose device was found empty. Removed once it has an incarnation. */
  readonly blankFor?: string;
}

/** The status that a target's program reports, or the reason why there is none. */
export type OstSeen =
  | { readonly kind: "absent" }
  /** `isHanging`: the node accepted the connection, but the program did not answer in time. */
  | { readonly kind: "unreachable"; readonly message: string; readonly isHanging?: true }
  | { readonly kind: "known"; readonly status: OstStatus };

/** The state that one reconcile pass has observed. */
export interface Observed {
  readonly target: ObservedTarget;
  /** The labels of the target's node; undefined if the node does not exist. */
  readonly nodeLabels?: Readonly<Record<string, string>>;
  /** True if the node has the annotation that stops Karpenter's drift. */
  readonly isNodeKept?: boolean;
  readonly pod?: TargetPod;
  readonly record?: TargetRecord | { readonly malformed: string };
  /** The annotation rawstor.io/disk of the record. See {@link recordedDiskOf}. */
  readonly recordedDisk?: string;
  readonly seen: OstSeen;
  readonly clusterIp?: string;
  /** The state of the claim, which is the first child to be deleted. `none`: it does not exist. */
  readonly claim: "none" | "kept" | "going";
  /** The uid of the claim, which changes when the claim is recreated. */
  readonly claimUid?: string;
  /** Value of the node's hostname label that its volume asks for; undefined: no volume. */
  readonly volumeHostname?: string;
  /** True if the PersistentVolume has the mount options that keep the kubelet from formatting. */
  readonly isVolumeProtected?: boolean;
  /** What the claim and the volume were made for. */
  readonly built?: Built;
  /** While its disk is refused as another's: the target whose record names that disk. */
  readonly diskOwner?: string;
  /** Names of the other targets that were set up and are not serving now. */
  readonly othersDown: readonly string[];
  /** Degraded volumes that would stop without this target, sorted. */
  readonly lastCopyOf?: readonly string[];
  /** The volumes that still have a copy on this target, sorted. Empty unless it is drained. */
  readonly drainWaitsFor?: readonly string[];
  /** A summary of the snapshots that the target stores. */
  readonly snapshots?: OstTargetStatus["snapshots"];
  /** Set when the target stays down and only deleted volumes wait for it. */
  readonly vacated?: { readonly deletions: number };
  /** The pods of all targets that have left the disruption budget, sorted. */
  readonly vacatedPods?: readonly string[];
}

/** Pods of this class stop last at node shutdown and are not preempted. */
export const DEFAULT_PRIORITY_CLASS = "system-node-critical";

/** Settings of the operator. */
export interface TargetDefaults {
  readonly image: string;
  readonly namespace: string;
  readonly clusterUid: string;
  /** `spec.path` must lie under one of these. */
  readonly allowedPathPrefixes: readonly string[];
  /** Names of Secrets for the image, in `namespace`. */
  readonly imagePullSecrets?: readonly string[] | undefined;
  /** The PriorityClass of the targets' pods; none if empty or absent. */
  readonly priorityClassName?: string | undefined;
  /** The default of a target's `spec.publishedProtocol`; true if absent. */
  readonly publishedProtocol?: boolean | undefined;
}

/** A call that deletes the pod with this uid. */
export interface RestartPod {
  readonly kind: "restart-pod";
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A call that sets the labels by which the disruption budgets select the pod with this uid. */
export interface ProtectPod extends Omit<RestartPod, "kind"> {
  readonly kind: "protect-pod";
  readonly isProtected: boolean;
  readonly isVacated: boolean;
  /**
   * The annotation rawstor.io/vacated-pods. Kubernetes recomputes only the budget that selects a
   * changed pod, so the budget would count a vacated pod until one of its own pods changes.
   */
  readonly vacatedPods: string;
}

/**
 * A call that makes the program of `target` refuse new objects. `holder` identifies the deletion.
 */
export interface CloseDisk {
  readonly kind: "close-disk";
  readonly target: string;
  readonly holder: string;
}

/** A call that makes the program of `target` accept new objects if it is closed for `holder`. */
export interface OpenDisk {
  readonly kind: "open-disk";
  readonly target: string;
  readonly holder: string;
}

/** A call that deletes a claim, unless it has changed, as by getting a volume. */
export interface DropClaim extends Pick<ClassClaim, "namespace" | "name" | "resourceVersion"> {
  readonly kind: "drop-claim";
}

/** A call that the controller makes besides server-side apply. */
export type TargetCall = RestartPod | ProtectPod | CloseDisk | OpenDisk | DropClaim;

/** The decisions of one pass over a target. */
export interface TargetPlan {
  readonly refusal?: { readonly reason: string; readonly message: string; readonly path?: string };
  readonly record: TargetRecord;
  readonly format: "Never" | "IfBlank";
  /** False until the record is stored. No object that touches the disk is created before then. */
  readonly serve: boolean;
  /** True while the children that were made for another disk are being deleted. */
  readonly isRebuilding?: true;
  /** Set if the disk differs from the one in the record. */
  readonly trouble?: { readonly reason: string; readonly message: string };
}

/** A target keeps at least this much free beside what it has promised to volumes. */
const FULL_BELOW_BYTES = 4 << 20;

/** Whether its file system has no room for writes, as opposed to no room for further volumes. */
export function isDiskFull({ availableBytes, capacityBytes }: OstStatus): boolean {
  return availableBytes < Math.min(FULL_BELOW_BYTES, capacityBytes / 100);
}

/** Pod annotation that identifies the pod's template, ignoring the format policy. */
export const TEMPLATE_ANNOTATION = "rawstor.io/template";
type Problem = NonNullable<TargetPlan["refusal"]>;

/** Decides whether the target may serve, whether it may format its disk, and what is recorded. */
export function plan(observed: Observed, _now: Date, defaults: TargetDefaults): TargetPlan {
  const fresh: TargetRecord = { target: observed.target.metadata.uid };
  const refusal = invalid(observed, defaults) ?? recordProblem(observed);
  if (refusal !== undefined) return { refusal, record: fresh, format: "Never", serve: false };
  const stored =
    observed.record === undefined || "malformed" in observed.record ? undefined : observed.record;
  const record = stored ?? fresh;
  const { seen, built } = observed;
  const { metadata, spec } = observed.target;
  // Formatting is allowed only once the stored record shows the intent.
  const intended = stored !== undefined && stored.incarnation === undefined;
  if ((intended || isAstray(built, observed.recordedDisk)) && needsRebuilding(spec, built)) {
    // The finding that a device is empty does not hold for the next one.
    const { blankFor: _, ...kept } = record;
    return { record: kept, format: "Never", serve: false, isRebuilding: true };
  }
  const former = formerDiskOf(spec, built);
  if (former !== undefined) {
    return { refusal: diskRefusal(former), record: fresh, format: "Never", serve: false };
  }
  if (seen.kind === "known") {
    const message = otherDisk(seen.status, record, defaults);
    if (message !== undefined) {
      const trouble = { reason: REASONS.WrongDisk, message };
      return { record, format: "Never", serve: true, trouble };
    }
    const { incarnation } = seen.status;
    return { record: { target: record.target, incarnation }, format: "Never", serve: true };
  }
  if (intended && spec.device !== undefined && stored.blankFor !== metadata.uid) {
    const isBlank = observed.pod?.refusal === "EmptyDisk";
    const next = isBlank ? { ...record, blankFor: metadata.uid } : record;
    return { record: next, format: "Never", serve: true };
  }
  return { record, format: intended ? "IfBlank" : "Never", serve: stored !== undefined };
}

/**
 * The disk that the record names. A record with an incarnation names the place where that disk was
 * last served; undefined if no place was recorded.
 */
export function recordedDiskOf(observed: Observed, next: TargetPlan): string | undefined {
  const isServed = observed.seen.kind === "known" && next.serve && next.trouble === undefined;
  const isOpen = isServed || next.record.incarnation === undefined;
  return isOpen ? diskOf(observed.target.spec) : observed.recordedDisk;
}

/** How the disk that is served differs from the one on record. */
function otherDisk(
  { target, cluster, incarnation }: OstStatus,
  record: TargetRecord,
  defaults: TargetDefaults,
): string | undefined {
  if (target !== record.target || cluster !== defaults.clusterUid) {
    return `the disk is of target ${target} in cluster ${cluster}`;
  }
  if (record.incarnation === undefined || record.incarnation === incarnation) return undefined;
  return `the disk is incarnation ${incarnation}, on record is ${record.incarnation}`;
}

function invalid(observed: Observed, defaults: TargetDefaults): Problem | undefined {
  const { spec } = observed.target;
  const { medium } = effectiveOstTarget(spec);
  if (medium?.kind !== "path") return undefined;
  const allowed = defaults.allowedPathPrefixes.some((prefix) =>
    medium.path.startsWith(prefix.endsWith("/") ? prefix : `${prefix}/`),
  );
  if (allowed && !medium.path.split("/").includes("..")) return undefined;
  const message = `${medium.path} is not under ${defaults.allowedPathPrefixes.join(" or ")}`;
  return { reason: REASONS.Invalid, path: "spec.path", message };
}

/**
 * Reports a record that is missing or cannot be parsed. Without a record, a blank disk could be
 * mistaken for a new one, so the target waits unless its program still reports which disk it
 * serves. A target that was deleted and recreated under the same name is fine: the record keeps the
 * old uid, which the disk names too, so its data is found again.
 */
function recordProblem({ record, claim, seen, target }: Observed): Problem | undefined {
  const reason = REASONS.IdentityLost;
  if (record !== undefined && "malformed" in record) return { reason, message: record.malformed };
  if (record !== undefined || claim === "none" || seen.kind === "known") return undefined;
  const name = `${target.metadata.name}-identity`;
  const message = `ConfigMap ${name} is missing, and with it the record of the expected disk`;
  return { reason, message };
}

/**
 * The calls of a plan: reopen a disk that was closed for an earlier deletion, protect a pod that
 * holds a last copy, and restart the pod if needed. See {@link restart}.
 */
export function calls(
  observed: Observed,
  next: TargetPlan,
  template: string,
): readonly TargetCall[] {
  if (next.isRebuilding === true) return drop(observed);
  return [...open(observed, next), ...protect(observed), ...restart(observed, next, template)];
}

/** The other children are pruned, but this claim never is. */
function drop({ built, claim }: Observed): readonly TargetCall[] {
  if (built?.classClaim === undefined || claim !== "kept") return [];
  const { namespace, name, resourceVersion } = built.classClaim;
  return [{ kind: "drop-claim", namespace, name, resourceVersion }];
}

function protect(observed: Observed): readonly TargetCall[] {
  const { pod, lastCopyOf = [], vacated } = observed;
  if (pod === undefined) return [];
  const isProtected = lastCopyOf.length > 0;
  const isVacated = vacated !== undefined;
  const isProtectionRight = pod.deleting || isProtected === (pod.isProtected ?? false);
  // On a lost node the pod stays Terminating, and a budget goes on counting it.
  const isVacancyRight = isVacated === (pod.isVacated ?? false);
  const vacatedPods = observed.vacatedPods?.join() ?? "";
  const isListRight = pod.deleting || vacatedPods === (pod.vacatedPods ?? "");
  if (isProtectionRight && isVacancyRight && isListRight) return [];
  const { namespace, name, uid } = pod;
  return [{ kind: "protect-pod", namespace, name, uid, isProtected, isVacated, vacatedPods }];
}

function open({ seen, target }: Observed, next: TargetPlan): readonly TargetCall[] {
  if (seen.kind !== "known" || next.refusal !== undefined || next.trouble !== undefined) return [];
  const { closedFor: holder } = seen.status;
  if (holder === undefined) return [];
  return [{ kind: "open-disk", target: target.metadata.name, holder }];
}

/** True if the pod differs from the desired one, whether or not it may be replaced now. */
export function isOutdated({ pod }: Observed, next: TargetPlan, template: string): boolean {
  if (pod === undefined || next.refusal !== undefined) return false;
  const otherFormat = pod.mayFormat !== (next.format === "IfBlank");
  return pod.template !== template || otherFormat;
}

/**
 * Restarts an outdated pod. Two targets never restart together, with two exceptions: a pod that
 * serves nothing, and a pod that has just formatted its disk. The latter is not Ready until it runs
 * without permission to format, because a restarted container would format a swapped disk too.
 */
function restart(observed: Observed, next: TargetPlan, template: string): readonly TargetCall[] {
  const { pod, othersDown, lastCopyOf = [] } = observed;
  if (pod === undefined || pod.deleting || !isOutdated(observed, next, template)) return [];
  if (pod.ready && !pod.mayFormat && othersDown.length > 0) return [];
  // A restarted target is ready long before its copies catch up, so wait while this one has a last
  // copy.
  if (pod.ready && !pod.mayFormat && lastCopyOf.length > 0) return [];
  const { namespace, name, uid } = pod;
  return [{ kind: "restart-pod", namespace, name, uid }];
}
