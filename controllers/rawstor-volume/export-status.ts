// The condition Exported, and where clients find the export and its key. Pure.
import type { Pod } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { DEFAULT_NBD_PORT, type NbdExport } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { podTrouble, present } from "#controllers/objects/index.ts";

import type { ObservedExport } from "./plan/export-model.ts";
import {
  exportLossOf,
  exportNameOf,
  exportPodOf,
  exportSecretOf,
  isExportDue,
} from "./plan/export.ts";
import { isReassigned, type Observed } from "./plan/plan.ts";
import { ACCESS_FLAGS, accessFlagsOf } from "./render.ts";
import type { computeStatus } from "./status.ts";

type Status = ReturnType<typeof computeStatus>;
type Obstacle = Pick<ConditionDraft, "reason" | "message">;

/**
 * Adds the export to `status`. The endpoint is shown only while the export serves as the spec says.
 */
export function withExportStatus(observed: Observed, status: Status): Status {
  const { volume, export: seen } = observed;
  const nbd = volume.spec.export?.nbd;
  if (nbd === undefined || seen === undefined) return status;
  const port = nbd.port ?? DEFAULT_NBD_PORT;
  const mode = nbd.readOnly === true ? "read-only" : "writable";
  const clients = nbd.requireClientName === true ? " for named clients" : "";
  const what = `the ${mode} export${clients} on port ${port}`;
  const obstacle = obstacleOf(observed, seen, nbd);
  const type = conditions.EXPORTED;
  const exported: ConditionDraft =
    obstacle === undefined
      ? { type, status: "True", reason: REASONS.Available, message: `${what} serves` }
      : { type, status: "False", reason: obstacle.reason, message: `${what} ${obstacle.message}` };
  const endpoint = `${exportNameOf(volume)}.${seen.namespace}.svc:${port}`;
  const fields = present({
    endpoint: obstacle === undefined ? endpoint : undefined,
    exportSecret: exportSecretOf(observed),
  });
  // Only lost writes make the export Stalled. The framework records an Event when that changes.
  const needsUser = exported.reason === REASONS.WritesLost;
  const progress = needsUser ? conditions.STALLED : conditions.RECONCILING;
  const isWaiting =
    obstacle !== undefined && !status.conditions.some((one) => one.type === progress);
  const waiting: ConditionDraft = { ...exported, type: progress, status: "True" };
  return {
    ...status,
    fields: { ...status.fields, ...fields },
    conditions: [...status.conditions, exported, ...(isWaiting ? [waiting] : [])],
  };
}

function obstacleOf(
  observed: Observed,
  seen: ObservedExport,
  nbd: NbdExport,
): Obstacle | undefined {
  const { volume, map } = observed;
  if (volume.metadata.deletionTimestamp !== undefined) {
    return { reason: REASONS.Deleting, message: "ends with the volume" };
  }
  if (isReassigned(observed)) {
    const message = "is refused: the data belongs to a claim of another namespace";
    return { reason: REASONS.InUse, message };
  }
  if (map === undefined || !isExportDue(observed)) {
    return { reason: REASONS.Pending, message: "waits until the volume is allocated" };
  }
  const loss = exportLossOf(observed);
  if (loss !== undefined) {
    const message =
      "refuses clients, because the volume may have lost writes. Stop its clients, then run: " +
      `kubectl annotate --overwrite -n ${volume.metadata.namespace ?? ""} rawstorvolume ` +
      `${volume.metadata.name} ${ANNOTATIONS.acknowledgeLostWrites}=${loss}`;
    return { reason: REASONS.WritesLost, message };
  }
  const name = exportPodOf(volume, seen);
  const attachment = attachmentOf(map.spec);
  if (attachment !== undefined && attachment.pod !== name) {
    const message = `waits while node ${attachment.node} has the volume mounted: end its pods`;
    return { reason: REASONS.InUse, message };
  }
  const { pod } = seen;
  const trouble = pod && podTrouble(pod);
  if (trouble !== undefined) {
    return { reason: trouble.reason, message: `waits for pod ${name}: ${trouble.message}` };
  }
  const isAttached = attachment !== undefined && attachment.node === pod?.spec?.nodeName;
  if (pod !== undefined && isAttached && isServingAs(pod, nbd)) return undefined;
  return { reason: REASONS.WaitingForPods, message: `waits for pod ${name}` };
}

function isServingAs({ metadata, spec, status }: Pod, nbd: NbdExport): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  const flags = Object.values(ACCESS_FLAGS).filter((one) =>
    spec?.containers[0]?.args?.includes(one),
  );
  const isStaying = metadata?.deletionTimestamp === undefined;
  return ready?.status === "True" && isStaying && flags.join() === accessFlagsOf(nbd).join();
}
