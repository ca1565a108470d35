// Declaration of the OstTarget controller for the framework.
import type { Node, Pod } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, FIELD_MANAGERS, FINALIZERS, LABELS } from "#api/meta/index.ts";
import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import type { AnyController } from "#controllers/runtime/index.ts";
import { defineController, index, KINDS, watch } from "#controllers/runtime/index.ts";

import { dependentsWatch, MAPS_BY_COPY, MAPS_BY_LAST_COPY } from "./dependents.ts";
import { served, unserved } from "./fields.ts";
import { finalize } from "./plan/finalize.ts";
import { observe, TARGET, targetsOf } from "./observe.ts";
import { permissions } from "./permissions.ts";
import type { Observed, TargetCall, TargetDefaults, TargetPlan } from "./plan/plan.ts";
import { calls, isOutdated, plan } from "./plan/plan.ts";
import type { TargetPort } from "./port.ts";
import { COMPONENT, render, templateName } from "./render.ts";
import { computeStatus, type TargetFields } from "./status.ts";

type PlanWithCalls = TargetPlan & {
  readonly calls: readonly TargetCall[];
  /** Polled until the pod is replaced: no event reports recovered targets or a failed deletion. */
  readonly isOutdated: boolean;
};

const POLL_MS = 10_000;

/** A deleted target waits until it is empty. After this long it is reported as `Stalled`. */
const FINALIZE_TIMEOUT_MS = 10 * 60 * 1000;

/** The controller of OstTarget. `port` reaches the ost programs. */
export function ostTargetController(defaults: TargetDefaults, port: TargetPort): AnyController {
  const namespaces = [defaults.namespace];
  return defineController<
    OstTarget,
    Observed,
    PlanWithCalls,
    TargetFields,
    TargetCall,
    TargetPort,
    TargetDefaults
  >({
    name: "ost-target",
    kind: TARGET,
    fieldManager: FIELD_MANAGERS.ostTarget,
    // In the order of deletion. The claim, which its pod keeps alive, marks the target as released.
    children: [
      { kind: KINDS.ConfigMap, namespaces },
      { kind: KINDS.PersistentVolumeClaim, namespaces },
      { kind: KINDS.PersistentVolume },
      { kind: KINDS.Service, namespaces },
      { kind: KINDS.ServiceAccount, namespaces },
      { kind: KINDS.StatefulSet, namespaces },
    ],
    watches: [
      watch<Pod>({
        kind: KINDS.Pod,
        namespaces,
        labelSelector: `${LABELS.component}=${COMPONENT}`,
        wakes: targetsOf,
      }),
      dependentsWatch,
      watch<Node>({
        kind: KINDS.Node,
        wakes: (node, reader) =>
          reader
            .list(TARGET)
            .filter((target) => target.spec.nodeName === node.metadata.name)
            .map((target) => ({ namespace: "", name: target.metadata.name })),
      }),
    ],
    indexes: [index(MAPS_BY_COPY), index(MAPS_BY_LAST_COPY)],
    sources: [{ start: (wake) => port.start((name) => wake({ namespace: "", name })) }],
    permissions: permissions(defaults.namespace),
    served,
    unserved,
    port,
    defaults,
    // Reconcile one target at a time, so that each pass sees the pods that the previous one
    // deleted.
    concurrency: 1,
    observe: (key, reader, at) => observe(key, reader, at, defaults),
    plan: (observed, now) => {
      const next = plan(observed, now, defaults);
      const template = templateName(observed, next, defaults);
      const isLate = isOutdated(observed, next, template);
      return { ...next, calls: calls(observed, next, template), isOutdated: isLate };
    },
    // The Events of a failed mount are not watched.
    requeueAfterMs: ({ pod }, next) =>
      next.isOutdated || pod?.mounting !== undefined ? POLL_MS : undefined,
    render,
    calls: (next) => next.calls,
    // mds and the CSI driver take a target that is not ready for one that is down.
    keepsReady: true,
    act,
    computeStatus: (observed, next) => computeStatus(observed, next, next.isOutdated),
    finalizer: {
      name: FINALIZERS.ostTarget,
      timeoutMs: FINALIZE_TIMEOUT_MS,
      escapeAnnotation: ANNOTATIONS.abandonRawstor,
      finalize,
    },
  });
}

async function act(list: readonly TargetCall[], port: TargetPort): Promise<void> {
  for (const call of list) {
    if (call.kind === "restart-pod") await port.restartPod(call);
    else if (call.kind === "protect-pod") await port.protectPod(call);
    else if (call.kind === "drop-claim") await port.dropClaim(call);
    else await port.turnDisk(call);
  }
}
