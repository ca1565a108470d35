// The health of a Knative Service: its condition Ready, explained by its pods where they can.

import type { Pod } from "kubernetes-types/core/v1.js";

import { REASONS } from "#api/meta/index.ts";
import { oneLine, podTrouble } from "#controllers/objects/index.ts";

import type { KnativeService } from "../plan/knative-service.ts";
import { readySinceMs, type Trouble, type WorkloadHealth } from "./workload.ts";

/** Judges one Service and its pods. A Service that has scaled to zero is ready. */
export function judgeKnativeService(
  service: KnativeService | undefined,
  pods: readonly Pod[],
): WorkloadHealth {
  const staying = pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  const ready = staying.filter((pod) => readySinceMs(pod) !== undefined).length;
  const trouble = troubleOf(service, staying);
  const counts = { ready, replicas: staying.length };
  return { ...counts, settled: trouble === undefined, ...(trouble && { trouble }) };
}

function troubleOf(service: KnativeService | undefined, pods: readonly Pod[]): Trouble | undefined {
  if (service === undefined) {
    return { reason: REASONS.Pending, message: "not created yet", failing: false };
  }
  const { metadata, status } = service;
  const subject = `Knative Service ${metadata?.name ?? ""}`;
  const find = (type: string) => status?.conditions?.find((one) => one.type === type);
  const ready = find("Ready");
  if (ready === undefined || (status?.observedGeneration ?? 0) < (metadata?.generation ?? 0)) {
    const message = `${subject} has not reported yet`;
    return { reason: REASONS.WaitingForPods, message, failing: false };
  }
  if (ready.status === "True") return undefined;
  // Knative does not retry a revision that has failed.
  const stalled = find("ConfigurationsReady")?.status === "False" && { stalled: true as const };
  const [ofPod] = pods.flatMap((pod) => podTrouble(pod) ?? []);
  if (ofPod !== undefined) return { ...ofPod, failing: true, ...stalled };
  const words = [`${subject} is not ready`, ready.reason, ready.message];
  const message = oneLine(words.filter((word) => word !== undefined).join(": "));
  return ready.status === "False"
    ? { reason: REASONS.KnativeFailed, message, failing: true, ...stalled }
    : { reason: REASONS.WaitingForPods, message, failing: false };
}
