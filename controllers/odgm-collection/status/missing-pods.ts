// Why a collection lacks data pods, as the cause of missing partitions, copies or progress.
import { REASONS } from "#api/meta/index.ts";
import { refusedPods } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";
import type { CollectionPlan } from "../plan/plan.ts";

/** The reason and message of a condition. */
export interface Told {
  readonly reason: string;
  readonly message: string;
}

/**
 * Says why a pod cannot run or is refused, or otherwise how many pods are ready. Returns undefined
 * if all are ready.
 */
export function missingPods(
  { pods, claims, refusal }: Observed,
  { nodes }: CollectionPlan,
): Told | undefined {
  const classless = claims.find(
    ({ unbound, lacksClass, ordinal }) =>
      unbound !== undefined && lacksClass === true && pods.some((pod) => pod.ordinal === ordinal),
  );
  if (classless !== undefined) {
    const message =
      `StorageClass ${classless.storageClass ?? ""} does not exist, so claim ${classless.name} ` +
      "gets no volume: correct the name, or create the StorageClass";
    return { reason: REASONS.Unschedulable, message };
  }
  const trouble = pods.find((pod) => pod.trouble !== undefined)?.trouble;
  if (trouble !== undefined) return trouble;
  const ready = pods.filter((pod) => pod.ready).length;
  if (ready >= nodes) return undefined;
  const message = `${ready} of ${nodes} pods are ready`;
  if (refusal === undefined || pods.length >= nodes) {
    return { reason: REASONS.WaitingForPods, message };
  }
  const why = refusedPods(refusal.message);
  return {
    reason: why.reason,
    message: `${message}, ${nodes - pods.length} refused: ${why.message}`,
  };
}

/** Adds the cause that keeps pods from running, if any, to a message, and takes over its reason. */
export function withPodCause<Given extends Told>(
  told: Given,
  observed: Observed,
  plan: CollectionPlan,
): Given {
  const cause = missingPods(observed, plan);
  if (cause === undefined || cause.reason === REASONS.WaitingForPods) return told;
  return { ...told, reason: cause.reason, message: `${told.message}; ${cause.message}` };
}

/**
 * The observation without the trouble of pods that are being added. They hold no data yet, so they
 * are never the reason why a partition that has served does not serve now.
 */
export function withoutNewPodTrouble(observed: Observed, { identity }: CollectionPlan): Observed {
  const hasServed = observed.collection.status?.assignmentGeneration !== undefined;
  const stores = [...(identity?.members ?? [])]
    .filter(([, { kind }]) => kind !== "evacuated")
    .map(([ordinal]) => ordinal);
  const pods = observed.pods.filter(({ ordinal }) => stores.includes(ordinal));
  if (!hasServed || stores.length === 0 || pods.length < stores.length) return observed;
  const { refusal: _refusal, ...rest } = observed;
  return { ...rest, pods };
}
