// Explains why a pod does not run, quoting the kubelet, the scheduler or the program itself.
import type { ContainerStatus, Pod } from "kubernetes-types/core/v1.js";

import { REASONS, type Reason } from "#api/meta/index.ts";

import { lastWords, oneLine, TOLD_MAX } from "./one-line.ts";
import { PROGRESS_DEADLINE_SECONDS } from "../builders/workloads.ts";

/** A pod's problem: a reason, and one sentence for people. */
export interface PodTrouble {
  readonly reason: Reason;
  readonly message: string;
  /** See {@link lastingCrash}. */
  readonly isLasting?: true;
}

/**
 * Minimum restarts for a crash to count as lasting. Fewer may just mean that the pod has waited
 * long for its node or image.
 */
const LASTING_RESTARTS_MIN = 3;

const REASONS_OF_WAITING: ReadonlyMap<string, Reason> = new Map([
  ["ErrImagePull", REASONS.ImagePullFailed],
  ["ImagePullBackOff", REASONS.ImagePullFailed],
  ["InvalidImageName", REASONS.ImagePullFailed],
  ["ErrImageNeverPull", REASONS.ImagePullFailed],
  ["ImageInspectError", REASONS.ImagePullFailed],
  ["RegistryUnavailable", REASONS.ImagePullFailed],
  ["SignatureValidationFailed", REASONS.ImagePullFailed],
  ["CreateContainerConfigError", REASONS.ConfigError],
  ["CreateContainerError", REASONS.ConfigError],
  ["CreatePodSandboxError", REASONS.ConfigError],
  ["RunContainerError", REASONS.ConfigError],
  ["PostStartHookError", REASONS.ConfigError],
  ["PreCreateHookError", REASONS.ConfigError],
]);

/**
 * The problem of a pod; undefined if it runs or is merely starting. A container that has crashed
 * and is not ready again counts, unless `matters` returns false for it.
 */
export function podTrouble(
  pod: Pod,
  matters: (container: ContainerStatus) => boolean = () => true,
): PodTrouble | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const unfinished = initContainerStatuses.filter((one) => one.state?.terminated?.exitCode !== 0);
  for (const container of [...unfinished, ...containerStatuses].filter(matters)) {
    const trouble = containerTrouble(container);
    if (trouble !== undefined) return trouble;
  }
  const scheduled = pod.status?.conditions?.find((c) => c.type === "PodScheduled");
  if (scheduled?.status === "False" && scheduled.reason === "Unschedulable") {
    return { reason: REASONS.Unschedulable, message: oneLine(scheduled.message ?? "no node fits") };
  }
  if (pod.status?.phase !== "Failed") return undefined;
  const why = [pod.status.reason, pod.status.message].filter((x) => x !== undefined).join(": ");
  return { reason: REASONS.PodsRejected, message: oneLine(why === "" ? "the pod failed" : why) };
}

/**
 * The crash of a container that was started when its pod had been unready for longer than a rollout
 * may take. It holds through the kubelet's further restarts, until the pod is ready. All times are
 * the pod's own, so no timer is needed.
 */
export function lastingCrash({ metadata, status }: Pod): PodTrouble | undefined {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status !== "False" || metadata?.deletionTimestamp !== undefined) return undefined;
  const deadlineMs = Date.parse(ready.lastTransitionTime ?? "") + PROGRESS_DEADLINE_SECONDS * 1000;
  for (const container of status?.containerStatuses ?? []) {
    const ended = container.state?.terminated ?? container.lastState?.terminated;
    const isLate = Date.parse(ended?.startedAt ?? "") > deadlineMs;
    if (isLate && container.restartCount >= LASTING_RESTARTS_MIN) {
      return { ...crashTrouble(container, ended), isLasting: true };
    }
  }
  return undefined;
}

function containerTrouble(container: ContainerStatus): PodTrouble | undefined {
  const waiting = container.state?.waiting;
  const why = waiting?.reason ?? "";
  const reason = REASONS_OF_WAITING.get(why);
  if (reason === REASONS.ImagePullFailed) {
    return { reason, message: oneLine(`image ${container.image}: ${waiting?.message ?? why}`) };
  }
  if (reason !== undefined) {
    return { reason, message: oneLine(`${why}: ${waiting?.message ?? "no detail"}`) };
  }
  const ended = container.state?.terminated ?? container.lastState?.terminated;
  const crashes =
    why === "CrashLoopBackOff" ||
    container.state?.terminated !== undefined ||
    (ended !== undefined && ended.exitCode !== 0 && !container.ready);
  return crashes ? crashTrouble(container, ended) : undefined;
}

type Ended = NonNullable<NonNullable<ContainerStatus["state"]>["terminated"]>;

function crashTrouble(container: ContainerStatus, ended: Ended | undefined): PodTrouble {
  const detail = ended?.reason === undefined ? "" : ` (${ended.reason})`;
  const how = ended === undefined ? "ended" : `ended with code ${ended.exitCode}${detail}`;
  const head = `container ${container.name} ${how}, ${container.restartCount} restarts`;
  // A program that is killed for its memory writes no error, so its log ends with unrelated lines.
  if (ended?.reason === "OOMKilled") return { reason: REASONS.CrashLooping, message: head };
  // If the program left no message, the kubelet uses its log, as our pods request.
  const last = lastWords(ended?.message ?? "", TOLD_MAX - head.length - 2);
  return { reason: REASONS.CrashLooping, message: last === "" ? head : `${head}: ${last}` };
}

/** Classifies the message with which the API server refused to create a workload's pods. */
export function refusedPods(answer: string): PodTrouble {
  const message = oneLine(answer);
  if (message.includes("exceeded quota") || message.includes("failed quota")) {
    return { reason: REASONS.QuotaExceeded, message };
  }
  if (message.includes("violates PodSecurity")) {
    return { reason: REASONS.PodSecurityViolation, message };
  }
  return { reason: REASONS.PodsRejected, message };
}
