// The objects of a function whose version is in doubt. A canary holds the rollout at its first pod;
// after a rollback, pods, port, protocol and account are those of the last good version.

import type { Deployment } from "kubernetes-types/apps/v1.js";

import type { ContainerParts } from "#api/oaas/v1alpha1/index.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import { present, PROGRESS_DEADLINE_SECONDS } from "#controllers/objects/index.ts";

import type { FunctionPlan } from "../plan/observed.ts";
import { endpointOf } from "../plan/replica-sets.ts";

/**
 * A pod gets calls once it is ready, but replaces an old one only after `minReadySeconds`. The
 * operator ends the wait earlier; without it the rollout goes on at this pace.
 */
const HOLD_SECONDS = 240;

/** The parts from which Service, policy and account are rendered; `account` is the name of ours. */
export function partsOfVersion(
  parts: ContainerParts,
  { rollback }: FunctionPlan,
  account: string,
): ContainerParts {
  if (rollback?.template === undefined) return parts;
  const { port, protocol } = endpointOf(rollback.template);
  const used = rollback.template.spec?.serviceAccountName;
  const serviceAccountName = used === account ? undefined : used;
  return present({ ...parts, port, protocol, serviceAccountName });
}

/** The object, and if it is the Deployment, with the canary's pace or the last good pods. */
export function withVersion(object: Rendered, { canary, rollback }: FunctionPlan): Rendered {
  if (object.kind !== "Deployment") return object;
  const { spec } = object as Rendered<Deployment>;
  const changes = present({
    template: rollback?.template,
    minReadySeconds: canary?.isHeld === true ? HOLD_SECONDS : undefined,
    progressDeadlineSeconds: canary && HOLD_SECONDS + PROGRESS_DEADLINE_SECONDS,
  });
  return { ...object, spec: { ...spec, ...changes } } as Rendered<Deployment>;
}
