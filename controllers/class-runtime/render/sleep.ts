// The objects of a function that scales to zero: labelled for the scaler, with its decisions kept.
// An autoscaler stays as it is, because Kubernetes suspends it while its target has no replicas.

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Service } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import type { SleepPlan } from "../plan/observed.ts";

/** The objects of one function; the same ones if it does not scale to zero. */
export function withSleep(
  objects: readonly Rendered[],
  sleep: SleepPlan | undefined,
): readonly Rendered[] {
  if (sleep === undefined) return objects;
  return objects.map((object) => marked(object, sleep));
}

function marked(object: Rendered, sleep: SleepPlan): Rendered {
  const { idleSeconds, state, closedAt, edit } = sleep;
  const labels = { ...object.metadata.labels, [LABELS.idleSeconds]: String(idleSeconds) };
  switch (object.kind) {
    case "Deployment": {
      const { spec } = object as Rendered<Deployment>;
      const annotations = { ...object.metadata.annotations, [ANNOTATIONS.appliedEdit]: edit };
      const metadata = { ...object.metadata, labels, annotations };
      const replicas = state === "Asleep" ? 0 : Math.max(1, spec?.replicas ?? 1);
      const template = sleep.template ?? spec?.template;
      return { ...object, metadata, spec: { ...spec, replicas, template } } as Rendered<Deployment>;
    }
    case "Service": {
      const { spec } = object as Rendered<Service>;
      const mark = closedAt === undefined ? {} : { [LABELS.closedAt]: closedAt };
      const selector = { ...spec?.selector, ...mark };
      const metadata = { ...object.metadata, labels };
      return { ...object, metadata, spec: { ...spec, selector } } as Rendered<Service>;
    }
    default:
      return object;
  }
}
