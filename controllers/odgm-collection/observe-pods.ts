// Extracts the facts that the controller needs from a data pod.
import type { Pod } from "kubernetes-types/core/v1.js";

import { ODGM_PORTS } from "#api/workload/oaas/programs/odgm.ts";
import { lastingCrash, podTrouble } from "#controllers/objects/index.ts";
import type { Live } from "#controllers/runtime/index.ts";

import type { ObservedPod, SeenTarget } from "./plan/observed.ts";

/** Where the member of this pod is reached; none if the pod does not run. */
export function memberTarget(pod: Live<Pod>, identity: string): readonly SeenTarget[] {
  const ip = pod.status?.podIP;
  const ended = pod.metadata.deletionTimestamp !== undefined;
  if (ip === undefined || ip === "" || ended || pod.status?.phase !== "Running") return [];
  const host = ip.includes(":") ? `[${ip}]` : ip;
  return [
    { ordinal: ordinalOf(pod.metadata.name), address: `${host}:${ODGM_PORTS.admin}`, identity },
  ];
}

/** The ordinal in the name of a pod or claim. */
export function ordinalOf(name: string): number {
  return Number(/-(\d+)$/.exec(name)?.[1] ?? "0");
}

/** The waiting reasons of a container that is starting normally; undefined if it is not waiting. */
const STARTING: ReadonlySet<string | undefined> = new Set([
  undefined,
  "ContainerCreating",
  "PodInitializing",
]);

/** Converts a pod into the plain data that the plan reads. */
export function observePod(pod: Live<Pod>): ObservedPod {
  const ready = pod.status?.conditions?.some(
    (entry) => entry.type === "Ready" && entry.status === "True",
  );
  // Ignore a single crash: the member restarts quickly, and its partitions report its state.
  const trouble =
    lastingCrash(pod) ?? podTrouble(pod, ({ state }) => !STARTING.has(state?.waiting?.reason));
  return {
    name: pod.metadata.name,
    uid: pod.metadata.uid,
    ordinal: ordinalOf(pod.metadata.name),
    ready: ready ?? false,
    revision: pod.metadata.labels?.["controller-revision-hash"] ?? "",
    deleting: pod.metadata.deletionTimestamp !== undefined,
    ...(pod.spec?.volumes?.some((one) => one.persistentVolumeClaim) ? { hasClaim: true } : {}),
    ...(trouble === undefined
      ? {}
      : { trouble: { ...trouble, message: `pod ${pod.metadata.name}: ${trouble.message}` } }),
  };
}
