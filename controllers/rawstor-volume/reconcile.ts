// Declaration of the RawstorVolume controller for the framework.
import type { Node, PersistentVolume, Pod } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, FIELD_MANAGERS, FINALIZERS } from "#api/meta/index.ts";
import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";
import type { AnyController, EventDraft, StatusDraft } from "#controllers/runtime/index.ts";
import { defineController, KINDS, watch } from "#controllers/runtime/index.ts";

import { exportChildren, exportPodWatch, withExport } from "./export-objects.ts";
import { withExportStatus } from "./export-status.ts";
import { served } from "./fields.ts";
import { INDEXES } from "./indexes.ts";
import { isServing, MDS_SELECTOR } from "./mds.ts";
import {
  attachedVolumes,
  MAP,
  nodeMatters,
  observe,
  VOLUME,
  volumesOfMap,
  volumesOfNode,
  volumesOfPersistentVolume,
} from "./observe.ts";
import { withPassphraseStatus } from "./passphrase-status.ts";
import { permissions } from "./permissions.ts";
import { PERSISTENT_VOLUMES } from "./persistent-volumes.ts";
import { exportNamespaceOf } from "./plan/export.ts";
import { keptDataWarnings } from "./plan/finalize.ts";
import { begunMoveOf } from "./plan/moves/plan.ts";
import type { Observed, VolumeCall, VolumeDefaults, VolumePlan } from "./plan/plan.ts";
import { renamedDataWarnings, shownOf } from "./plan/plan.ts";
import { expiredPromotionOf } from "./plan/promotion.ts";
import { planSource } from "./plan/source.ts";
import { planVolume } from "./plan/stripes.ts";
import { finalizeWithExport, planWithExport } from "./plan/with-export.ts";
import type { VolumePort } from "./port.ts";
import { withSnapshotStatus } from "./snapshot-status.ts";
import { clonesOfMap } from "./sources.ts";
import { redundancyEvents } from "./redundancy-events.ts";
import { renderExport } from "./render.ts";
import { withRevertStatus } from "./revert-status.ts";
import type { VolumeFields } from "./status.ts";
import { computeVolumeStatus } from "./stripe-status.ts";
import { targetWatches } from "./target-watches.ts";

/** A deleted volume waits until its data is gone. After this long it is reported as `Stalled`. */
const FINALIZE_TIMEOUT_MS = 10 * 60 * 1000;

/** Polling interval of a volume that waits for a target with room. */
const LOOK_AGAIN_MS = 30_000;

/** Status shows a move only while it runs, so an Event records its start. */
function moveEvents(plan: VolumePlan): readonly EventDraft[] {
  const { message } = begunMoveOf(plan) ?? {};
  return message === undefined ? [] : [{ type: "Normal", reason: "MovingCopy", message }];
}

function statusOf(observed: Observed, plan: VolumePlan): StatusDraft<VolumeFields> {
  const ofData = withSnapshotStatus(observed, computeVolumeStatus(observed, plan));
  const status = withPassphraseStatus(
    observed,
    withExportStatus(observed, withRevertStatus(observed, ofData)),
  );
  const events = [
    ...status.events,
    ...keptDataWarnings(observed),
    ...renamedDataWarnings(observed),
    ...redundancyEvents(observed, status.conditions),
  ];
  const promotion = present({ expiredPromotion: expiredPromotionOf(observed) });
  return { ...status, fields: { ...status.fields, ...promotion }, events };
}

/** The controller of RawstorVolume. `port` changes maps. */
export function rawstorVolumeController(defaults: VolumeDefaults, port: VolumePort): AnyController {
  const namespace = exportNamespaceOf(defaults);
  return defineController<
    RawstorVolume,
    Observed,
    VolumePlan,
    VolumeFields,
    VolumeCall,
    VolumePort,
    VolumeDefaults
  >({
    name: "rawstor-volume",
    kind: VOLUME,
    fieldManager: FIELD_MANAGERS.rawstorVolume,
    children: exportChildren(namespace),
    watches: [
      watch<RawstorMap>({
        kind: MAP,
        wakes: (map, reader) => [...volumesOfMap(map, reader), ...clonesOfMap(map, reader)],
      }),
      ...targetWatches,
      exportPodWatch(namespace),
      watch<Node>({ kind: KINDS.Node, wakes: volumesOfNode, matters: nodeMatters }),
      watch<PersistentVolume>({ ...PERSISTENT_VOLUMES, wakes: volumesOfPersistentVolume }),
      watch<Pod>({
        kind: KINDS.Pod,
        namespaces: [namespace],
        labelSelector: MDS_SELECTOR,
        wakes: (_pod, reader) => attachedVolumes(reader),
        matters: (pod, before) => isServing(pod) !== isServing(before),
      }),
    ],
    indexes: INDEXES,
    permissions,
    served,
    port,
    defaults,
    // Reconcile one volume at a time, so that each pass sees the space that the previous one took.
    concurrency: 1,
    observe: (key, reader) => withExport(observe(key, reader), reader, namespace),
    plan: (observed, now, settings) =>
      planWithExport(observed, planSource(observed, planVolume(observed, now, settings))),
    render: (observed, next) =>
      next.refusal === undefined ? renderExport(observed, defaults) : { refused: next.refusal },
    calls: (next) => next.calls,
    keepsReady: true,
    act: async (calls, at, signal) => {
      for (const call of calls) await at.change(call, signal);
    },
    events: (_observed, next, { kind }) => (kind === "applied" ? moveEvents(next) : []),
    computeStatus: (observed, next) => statusOf(shownOf(observed, next), next),
    requeueAfterMs: (_observed, { trouble, shortage, dueInMs }) =>
      trouble === undefined && shortage === undefined
        ? dueInMs
        : Math.min(LOOK_AGAIN_MS, dueInMs ?? Infinity),
    finalizer: {
      name: FINALIZERS.rawstorVolume,
      timeoutMs: FINALIZE_TIMEOUT_MS,
      escapeAnnotation: ANNOTATIONS.abandonRawstor,
      finalize: finalizeWithExport,
    },
  });
}
