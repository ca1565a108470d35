// Renders a function during a canary or after a rollback. A canary holds the rollout at its first
// pod; after a rollback, pods, port, protocol and account are those of the last good version. While
// new code is awaited or the function is Frozen, they stay as the Deployment has them.

import type { Deployment, DeploymentSpec } from "kubernetes-types/apps/v1.js";

import type { ContainerParts } from "#api/oaas/v1alpha1/index.ts";
import { present, PROGRESS_DEADLINE_SECONDS, type Rendered } from "#controllers/objects/index.ts";

import type { FunctionPlan } from "../plan/observed.ts";
import { endpointOf } from "../plan/replica-sets.ts";

/**
 * A pod gets calls once it is ready, but replaces an old one only after `minReadySeconds`. The
 * operator ends the wait earlier; without it the rollout goes on at this pace.
 */
const HOLD_SECONDS = 240;

/** The fields of a Deployment that decide which pods run, and how fast they replace others. */
export type Rollout = Partial<
  Pick<DeploymentSpec, "template" | "minReadySeconds" | "progressDeadlineSeconds">
>;

/** The fields that differ from what the spec asks for. `live` is the function's Deployment. */
export function rolloutOf(fn: FunctionPlan, live: Deployment | undefined): Rollout {
  const { canary, rollback } = fn;
  if (fn.isFrozen === true) return present({ template: fn.frozenTemplate ?? live?.spec?.template });
  if (fn.awaitsCode === true && rollback?.template === undefined) {
    const { template, minReadySeconds, progressDeadlineSeconds } = live?.spec ?? {};
    return present({ template, minReadySeconds, progressDeadlineSeconds });
  }
  return present({
    template: rollback?.template,
    minReadySeconds: canary?.isHeld === true ? HOLD_SECONDS : undefined,
    progressDeadlineSeconds: canary && HOLD_SECONDS + PROGRESS_DEADLINE_SECONDS,
  });
}

/** The parts from which Service, policy and account are rendered; `account` is the name of ours. */
export function partsOfVersion(
  parts: ContainerParts,
  { template }: Rollout,
  account: string,
): ContainerParts {
  if (template === undefined) return parts;
  const { port, protocol } = endpointOf(template);
  const used = template.spec?.serviceAccountName;
  const serviceAccountName = used === account ? undefined : used;
  return present({ ...parts, port, protocol, serviceAccountName });
}

/** Sets these fields if the object is the Deployment, and returns any other object unchanged. */
export function withVersion(object: Rendered, rollout: Rollout): Rendered {
  if (object.kind !== "Deployment") return object;
  const { spec } = object as Rendered<Deployment>;
  return { ...object, spec: { ...spec, ...rollout } } as Rendered<Deployment>;
}
