// Tells the owner of a claim why there is no capacity for it. If such a claim waits for its first
// consumer, its pod gets no node, the driver is never asked for the volume, and the scheduler only
// reports too little free storage. This module therefore checks the claims of unschedulable pods,
// and creates an Event for each claim that is too large for its class or whose class is invalid.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { CSI_DRIVER_NAME, csiParameters } from "#api/workload/rawstor/csi.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { missingRoom } from "./capacity.ts";
import { warnOnClaim } from "./claim-events.ts";
import { listTargets, type Claim } from "./kube-objects.ts";
import { parsePolicy } from "./parameters.ts";
import { bytesOf } from "./quantity.ts";

const LOOK_MS = 20_000;
/** The maximum number of pods per check. Those that failed most recently are chosen. */
const PODS_MAX = 50;
const FAILED =
  "/api/v1/events?fieldSelector=reason%3DFailedScheduling%2CinvolvedObject.kind%3DPod&limit=500";

interface Named {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid: string };
}

interface Event {
  readonly involvedObject: { readonly namespace?: string; readonly name?: string };
}

interface Pod extends Named {
  readonly spec: {
    readonly nodeName?: string;
    readonly volumes?: readonly {
      readonly name: string;
      readonly persistentVolumeClaim?: { readonly claimName: string };
      readonly ephemeral?: unknown;
    }[];
  };
}

interface StorageClass {
  readonly provisioner: string;
  readonly parameters?: Readonly<Record<string, string>>;
}

/** Checks periodically until the returned function is called. */
export function watchShortages(kube: KubeClient, log: Logger): () => void {
  let isLooking = false;
  const look = async (): Promise<void> => {
    if (isLooking) return;
    isLooking = true;
    try {
      await tellShortages(kube, new Date());
    } catch (cause: unknown) {
      log.warn("checking pending claims failed", { error: errorMessage(cause) });
    }
    isLooking = false;
  };
  const timer = setInterval(() => void look(), LOOK_MS).unref();
  return () => clearInterval(timer);
}

/**
 * Runs one check. Replicas may run it concurrently, because the same shortage yields the same
 * Event.
 */
export async function tellShortages(kube: KubeClient, now: Date): Promise<void> {
  const { items } = (await kube({ method: "GET", path: FAILED })) as {
    readonly items: readonly Event[];
  };
  const pods = new Set(
    items.map(({ involvedObject: { namespace = "", name = "" } }) => `${namespace}/pods/${name}`),
  );
  for (const path of [...pods].slice(-PODS_MAX)) {
    const pod = (await found(kube, `/api/v1/namespaces/${path}`)) as Pod | undefined;
    if (pod === undefined || pod.spec.nodeName !== undefined) continue;
    for (const claim of await claimsOf(kube, pod)) await tell(kube, claim, now);
  }
}

async function claimsOf(kube: KubeClient, { metadata, spec }: Pod): Promise<readonly Claim[]> {
  const names = (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    if (ephemeral !== undefined) return [`${metadata.name}-${name}`];
    return persistentVolumeClaim === undefined ? [] : [persistentVolumeClaim.claimName];
  });
  const claims: Claim[] = [];
  for (const name of names) {
    const path = `/api/v1/namespaces/${metadata.namespace}/persistentvolumeclaims/${name}`;
    const claim = (await found(kube, path)) as Claim | undefined;
    if (claim !== undefined && claim.spec.volumeName === undefined) claims.push(claim);
  }
  return claims;
}

async function tell(kube: KubeClient, claim: Claim, now: Date): Promise<void> {
  const { storageClassName = "", resources } = claim.spec;
  if (storageClassName === "") return;
  const path = `/apis/storage.k8s.io/v1/storageclasses/${storageClassName}`;
  const one = (await found(kube, path)) as StorageClass | undefined;
  const { provisioner, parameters = {} } = one ?? {};
  if (provisioner !== CSI_DRIVER_NAME || csiParameters.location in parameters) return;
  const targets = await listTargets(kube);
  const sizeBytes = bytesOf(resources?.requests?.storage ?? "");
  try {
    const message = missingRoom(parsePolicy(parameters), sizeBytes, targets);
    if (message !== undefined) await warnOnClaim(kube, claim, { reason: "NoRoom", message }, now);
  } catch (cause: unknown) {
    // A class with a bad parameter reports no capacity, so its pods wait in the same way.
    if (!(cause instanceof GrpcFailure)) throw cause;
    const message = `StorageClass ${storageClassName}: ${cause.message}`;
    await warnOnClaim(kube, claim, { reason: REASONS.Invalid, message }, now);
  }
}

async function found(kube: KubeClient, path: string): Promise<unknown> {
  try {
    return await kube({ method: "GET", path });
  } catch (cause: unknown) {
    if (cause instanceof KubeError && cause.status === 404) return undefined;
    throw cause;
  }
}
