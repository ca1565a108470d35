// Computes the status of a target from the observation.
import { cutText } from "#api/base/index.ts";
import { HOSTNAME_LABEL, conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { OstTargetStatus } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveTopology } from "#api/rawstor/v1alpha1/index.ts";
import { ostPorts, type OstStatus } from "#api/workload/rawstor/ost.ts";
import { present, sizeText, warningsOf, type Warning } from "#controllers/objects/index.ts";

import { mountFailureText } from "./plan/device.ts";
import { ACCEPT_DATA_LOSS, UNKNOWN } from "./plan/finalize.ts";
import { diskOf } from "./plan/location.ts";
import { isDiskFull, recordedDiskOf, type Observed, type TargetPlan } from "./plan/plan.ts";
import { DO_NOT_DISRUPT, targetNames } from "./render.ts";

/** The status fields, without those that the framework adds. */
export type TargetFields = Omit<OstTargetStatus, "conditions" | "observedGeneration">;

/** The maximum length of an error message in the status. See the schema of DiskError. */
const MESSAGE_MAX = 512;

const KARPENTER_POOL_LABEL = "karpenter.sh/nodepool";

const REFUSAL_TEXT: Readonly<Record<string, string>> = {
  EmptyDisk: "the disk is blank but this target was registered before: bring its disk back",
  WrongDisk: "the disk belongs to another target or cluster",
  ForeignDisk: "the disk holds files of something else; nothing was touched",
  NewerFormat: "the disk was written by a newer program",
  DamagedSuperblock: "the superblock does not match its checksum",
  DiskInUse: "another process holds the disk",
  DiskUnavailable: "the disk cannot be read or written",
};

function diskHealthy(observed: Observed, plan: TargetPlan): ConditionDraft {
  const type = conditions.DISK_HEALTHY;
  const { refusal, mounting } = observed.pod ?? {};
  if (mounting?.failure !== undefined) {
    const { device, path } = observed.target.spec;
    const text = mountFailureText(device ?? path ?? "", mounting.failure);
    const message = cutText(text, 2 * MESSAGE_MAX);
    return { type, status: "False", reason: REASONS.DeviceNotMounted, message };
  }
  if (refusal === "EmptyDisk" && plan.record.blankFor !== undefined) {
    const message = "its device is empty and is being formatted";
    return { type, status: "Unknown", reason: REASONS.Formatting, message };
  }
  if (refusal !== undefined && observed.seen.kind !== "known") {
    const { diskOwner } = observed;
    const message =
      diskOwner === undefined
        ? (REFUSAL_TEXT[refusal] ?? refusal)
        : `the disk belongs to OstTarget ${diskOwner}: use that name, or another disk`;
    return { type, status: "False", reason: refusal, message };
  }
  if (plan.trouble !== undefined) return { type, status: "False", ...plan.trouble };
  const { seen } = observed;
  if (seen.kind !== "known") {
    const message = seen.kind === "absent" ? "no pod runs" : seen.message;
    return { type, status: "Unknown", reason: REASONS.Unreachable, message };
  }
  const [last] = seen.status.lastErrors;
  if (seen.status.state === "Failed") {
    const message = last?.message ?? "a write could not be made durable";
    return { type, status: "False", reason: REASONS.DiskFailed, message };
  }
  return { type, status: "True", reason: REASONS.Available, message: errorsText(seen.status) };
}

/** Damage leaves the target in service: its other blocks may be the last copy of their data. */
function errorsText({ lastErrors: [last], damage = [] }: OstStatus): string {
  const blocks = damage.reduce((sum, object) => sum + object.blocks, 0);
  if (blocks > 0) return `serving; damaged blocks: ${blocks}, see status.damage`;
  if (damage.length > 0) return "serving; some snapshots are damaged, see status.damage";
  return last === undefined ? "no errors" : `serving; last error: ${last.message}`;
}

function ready(observed: Observed, disk: ConditionDraft): ConditionDraft {
  const type = conditions.READY;
  if (disk.status === "False") return { ...disk, type };
  if (disk.reason === REASONS.Formatting) return { ...disk, type, status: "False" };
  if (observed.nodeLabels === undefined) {
    const message = `there is no node ${observed.target.spec.nodeName}`;
    return { type, status: "False", reason: REASONS.NotFound, message };
  }
  const { pod } = observed;
  const elsewhere = volumeElsewhere(observed);
  if (elsewhere !== undefined) {
    return { type, status: "False", reason: REASONS.Unschedulable, message: elsewhere };
  }
  if (pod?.trouble !== undefined) return { type, status: "False", ...pod.trouble };
  if (pod?.mayFormat === true && pod.ready) {
    const message = "its disk is formatted; its pod is replaced by one that may not format";
    return { type, status: "False", reason: REASONS.Formatting, message };
  }
  if (isStillClosed(observed)) {
    const message = "an earlier target closed its disk for new objects; it is opened again";
    return { type, status: "False", reason: REASONS.Progressing, message };
  }
  if (pod?.ready !== true || disk.status !== "True" || observed.clusterIp === undefined) {
    const message = waitingText(observed);
    return { type, status: "False", reason: REASONS.WaitingForPods, message };
  }
  // A full target stays Ready, because reads continue and its copies may be the last ones.
  const [full] = diskFull(observed);
  if (full !== undefined) return { ...full, type, message: `serving; ${full.message}` };
  return { type, status: "True", reason: REASONS.Available, message: "serving" };
}

function waitingText({ pod, seen }: Observed): string {
  if (pod === undefined) return "its pod does not exist yet";
  if (seen.kind === "unreachable" && seen.isHanging === true) {
    return `pod ${pod.name} accepts connections but does not answer, so its disk probably hangs`;
  }
  return `pod ${pod.name} ${pod.mounting === undefined ? "is not ready" : "has not started"}`;
}

function diskFull({ seen }: Observed): readonly ConditionDraft[] {
  if (seen.kind !== "known" || !isDiskFull(seen.status)) return [];
  const message =
    "its file system is full, so writes to new blocks fail: remove other files from it, or grow it";
  return [{ type: conditions.DISK_FULL, status: "True", reason: REASONS.StorageFull, message }];
}

/**
 * No annotation stops an expiry, and the operator may not read the NodePool. With a
 * terminationGracePeriod, drift ignores the pod's annotation, but not the node's (NewCandidate in
 * Karpenter's pkg/controllers/disruption/types.go).
 */
function nodeMayExpire({ nodeLabels, isNodeKept, target }: Observed): readonly ConditionDraft[] {
  const pool = nodeLabels?.[KARPENTER_POOL_LABEL];
  if (pool === undefined) return [];
  const { nodeName } = target.spec;
  const drift =
    ". With a terminationGracePeriod, it also deletes the node when it drifts; prevent that with " +
    `kubectl annotate node ${nodeName} ${DO_NOT_DISRUPT}=true`;
  const message =
    `Karpenter deletes node ${nodeName} and its local disks when the node expires, ` +
    `unless it was made with expireAfter: Never; check NodePool ${pool}, or use another node` +
    (isNodeKept === true ? "" : drift);
  return [
    { type: conditions.NODE_MAY_EXPIRE, status: "True", reason: REASONS.Autoscaled, message },
  ];
}

function vacated(observed: Observed, { record }: TargetPlan): readonly ConditionDraft[] {
  if (observed.vacated === undefined) return [];
  const { deletions } = observed.vacated;
  const waiting = deletions === 0 ? "" : `; deleted volumes that wait for it: ${deletions}`;
  const message =
    `it is down and holds up no drain${waiting}; if its disk is lost, annotate it with ` +
    `${ACCEPT_DATA_LOSS}=${record.incarnation ?? UNKNOWN} and delete it`;
  return [{ type: conditions.VACATED, status: "True", reason: REASONS.Unreachable, message }];
}

/** Describes the problem if the node's hostname label has changed since the volume was created. */
function volumeElsewhere({
  nodeLabels,
  pod,
  target,
  volumeHostname,
}: Observed): string | undefined {
  const hostname = nodeLabels?.[HOSTNAME_LABEL];
  if (volumeHostname === undefined || hostname === undefined || pod?.ready === true)
    return undefined;
  if (volumeHostname === hostname) return undefined;
  const { claim, volume } = targetNames(target.metadata.name);
  return (
    `its volume is for ${HOSTNAME_LABEL}=${volumeHostname}, the node has ${hostname}: delete ` +
    `PersistentVolumeClaim ${claim} and PersistentVolume ${volume}; both are made again, data stays`
  );
}

/**
 * True if the disk is still closed from an earlier target's deletion, while this one is not
 * deleted.
 */
function isStillClosed({ seen, target }: Observed): boolean {
  if (seen.kind !== "known" || target.metadata.deletionTimestamp !== undefined) return false;
  return seen.status.closedFor !== undefined;
}

/** The room for new copies. It is estimated for an older program, which does not report it. */
function availableBytes(status: OstStatus): number {
  const { freeBytes, availableBytes: diskFreeBytes, capacityBytes, usedBytes } = status;
  return freeBytes ?? Math.max(0, Math.min(diskFreeBytes, capacityBytes - usedBytes));
}

function fieldsOf(observed: Observed, plan: TargetPlan): TargetFields {
  const status = observed.seen.kind === "known" ? observed.seen.status : undefined;
  const topology = present(effectiveTopology(observed.target.spec, observed.nodeLabels ?? {}));
  const { clusterIp } = observed;
  // The incarnation fixes the spec, so a target that is added again omits it while its node is
  // unknown, or its disk was last served elsewhere.
  const disk = diskOf(observed.target.spec);
  const isPlaced =
    (observed.nodeLabels !== undefined || observed.claim !== "none") &&
    (recordedDiskOf(observed, plan) ?? disk) === disk;
  return present({
    address: clusterIp === undefined ? undefined : `${clusterIp}:${ostPorts.protocol}`,
    incarnation: isPlaced ? plan.record.incarnation : undefined,
    capacity:
      status === undefined
        ? undefined
        : {
            totalBytes: status.capacityBytes,
            usedBytes: status.usedBytes,
            availableBytes: availableBytes(status),
            diskFreeBytes: status.availableBytes,
            total: sizeText(status.capacityBytes),
            used: sizeText(status.usedBytes),
            available: sizeText(availableBytes(status)),
          },
    objects: status?.objects,
    volumeCopies: status?.volumeCopies,
    lastErrors: status?.lastErrors.map(({ time, code, message }) => ({
      time,
      code,
      message: cutText(message, MESSAGE_MAX),
    })),
    lastScrubTime: status?.scrubbedAt,
    damage: status?.damage?.length === 0 ? undefined : status?.damage,
    topology: Object.keys(topology).length === 0 ? undefined : topology,
  });
}

function registered(plan: TargetPlan): ConditionDraft {
  const type = conditions.REGISTERED;
  const { incarnation } = plan.record;
  if (incarnation !== undefined) {
    const message = `incarnation ${incarnation}`;
    return { type, status: "True", reason: REASONS.Succeeded, message };
  }
  return { type, status: "False", reason: REASONS.Pending, message: "the disk was never seen" };
}

const VOLUMES_NAMED_MAX = 3;

function volumesText(volumes: readonly string[]): string {
  const more = volumes.length - VOLUMES_NAMED_MAX;
  const names = volumes.slice(0, VOLUMES_NAMED_MAX).join(", ");
  return more > 0 ? `${names} and ${more} more` : names;
}

function lastCopy({ lastCopyOf = [] }: Observed): readonly ConditionDraft[] {
  if (lastCopyOf.length === 0) return [];
  const message =
    "its pod is not evicted or restarted until these volumes have another current copy: " +
    volumesText(lastCopyOf);
  return [{ type: conditions.LAST_COPY, status: "True", reason: REASONS.Degraded, message }];
}

function drained(observed: Observed): ConditionDraft {
  const type = conditions.DRAINED;
  if (observed.seen.kind !== "known") {
    return { type, status: "Unknown", reason: REASONS.Unreachable, message: "not known" };
  }
  const { objects } = observed.seen.status;
  const count = objects === 1 ? "1 object is on it" : `${objects} objects are on it`;
  const { drainWaitsFor = [] } = observed;
  const isWaiting = objects > 0 && drainWaitsFor.length > 0;
  const message = isWaiting ? `${count}; the drain waits for ${volumesText(drainWaitsFor)}` : count;
  return { type, status: objects === 0 ? "True" : "False", reason: REASONS.Observed, message };
}

/**
 * Computes the fields and conditions. The framework adds refusal, failure and deletion.
 * `isOutdated` means that the pod still runs with an earlier spec and waits for its restart.
 */
export function computeStatus(
  observed: Observed,
  plan: TargetPlan,
  isOutdated: boolean,
): {
  readonly fields: TargetFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly Warning[];
} {
  const warned = [...diskFull(observed), ...nodeMayExpire(observed)];
  const disk = diskHealthy(observed, plan);
  const summary = ready(observed, disk);
  // A bad disk, image or program needs an administrator. Any other problem may resolve by itself.
  const isStuck =
    disk.status === "False" ||
    summary.reason === REASONS.ImagePullFailed ||
    observed.pod?.trouble?.isLasting === true;
  return {
    fields: { ...fieldsOf(observed, plan), ...present({ snapshots: observed.snapshots }) },
    conditions: [
      summary,
      disk,
      registered(plan),
      drained(observed),
      ...lastCopy(observed),
      ...vacated(observed, plan),
      ...warned,
      progress(summary, { isStuck, isOutdated }),
    ],
    events: warningsOf(warned, observed.target.status?.conditions),
  };
}

function progress(
  { status, reason, message }: ConditionDraft,
  { isStuck, isOutdated }: { readonly isStuck: boolean; readonly isOutdated: boolean },
): ConditionDraft {
  if (isStuck) return { type: conditions.STALLED, status: "True", reason, message };
  const type = conditions.RECONCILING;
  if (status !== "True") return { type, status: "True", reason, message };
  if (!isOutdated) return { type, status: "False", reason, message };
  const waits =
    "its pod serves as before the last change; it restarts once all other targets serve " +
    "and it holds no last copy";
  return { type, status: "True", reason: REASONS.Progressing, message: waits };
}
