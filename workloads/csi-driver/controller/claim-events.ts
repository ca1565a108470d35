// Warnings on claims. An Event is named after its claim and message, so replicas create one.
import { createHash } from "node:crypto";

import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import type { Claim } from "./kube-objects.ts";

/** Creates the Event, unless it exists. Rejects with KubeError. */
export async function warnOnClaim(
  kube: KubeClient,
  claim: Claim,
  { reason, message }: { readonly reason: string; readonly message: string },
  now: Date,
): Promise<void> {
  const { name, namespace, uid } = claim.metadata;
  const digest = createHash("sha256").update(`${uid} ${message}`).digest("hex").slice(0, 16);
  const body = {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: `${name.slice(0, 200)}.${digest}`, namespace },
    involvedObject: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
    type: "Warning",
    reason,
    message: message.slice(0, 1024),
    count: 1,
    firstTimestamp: now.toISOString(),
    lastTimestamp: now.toISOString(),
    source: { component: CSI_DRIVER_NAME },
  };
  try {
    await kube({ method: "POST", path: `/api/v1/namespaces/${namespace}/events`, body });
  } catch (cause: unknown) {
    // A conflict means that the event exists. It is recreated once the API server drops it.
    if (!(cause instanceof KubeError && cause.status === 409)) throw cause;
  }
}
