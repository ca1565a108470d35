// What is wrong with the gateways of a store.
import { REASONS } from "#api/meta/index.ts";
import { S3_STORE_DEFAULTS } from "#api/rawstor/v1alpha1/index.ts";
import { counted, podTrouble, refusedPods } from "#controllers/objects/index.ts";

import type { Trouble } from "../plan/model.ts";
import type { ObservedStore } from "../plan/store.ts";

/** Set if any gateway lacks the passphrase. The others would lack it too after a restart. */
export function passphraseTrouble({ gatewayTroubles }: ObservedStore): Trouble | undefined {
  const found = gatewayTroubles.find(({ reason }) => reason === REASONS.WrongPassphrase);
  return found && { ...found, message: `no object can be read or written at ${found.message}` };
}

/** Why some gateway is not ready, according to Kubernetes or the gateway itself. */
export function podsTrouble(observed: ObservedStore): Trouble | undefined {
  const { deployment, pods, gatewayTroubles } = observed;
  const refusal = deployment?.status?.conditions?.find(({ type }) => type === "ReplicaFailure");
  if (refusal?.status === "True") return refusedPods(refusal.message ?? "");
  const ofPod = pods.map((pod) => podTrouble(pod)).find((one) => one !== undefined);
  return passphraseTrouble(observed) ?? ofPod ?? gatewayTroubles[0];
}

/** Set while gateways of an earlier spec are still needed. */
export function rolloutTrouble(observed: ObservedStore): Trouble | undefined {
  const { deployment } = observed;
  const wanted = wantedOf(observed);
  const { readyReplicas = 0, updatedReplicas = 0, replicas = 0 } = deployment?.status ?? {};
  const isSeen = deployment?.status?.observedGeneration === deployment?.metadata?.generation;
  const outdated = replicas - updatedReplicas;
  const ready = isSeen ? Math.max(0, readyReplicas - outdated) : 0;
  if (ready >= (outdated > 0 ? wanted : 1)) return undefined;
  const message = `${ready} of ${counted(wanted, "gateway")} ready and up to date`;
  return podsTrouble(observed) ?? { reason: REASONS.WaitingForPods, message };
}

/** Describes a lack of ready gateways; undefined if there are enough. */
export function gatewayShortage(observed: ObservedStore): string | undefined {
  const [ready, wanted] = [observed.deployment?.status?.readyReplicas ?? 0, wantedOf(observed)];
  if (ready >= wanted) return undefined;
  const count = `${ready} of ${counted(wanted, "gateway")} ready`;
  const cause = podsTrouble(observed);
  return cause === undefined ? count : `${count}: ${cause.message}`;
}

function wantedOf({ store }: ObservedStore): number {
  return store.spec.replicas ?? S3_STORE_DEFAULTS.replicas;
}
