// Declarations of the OdgmBackup and OdgmRestore controllers for the framework.
import type { Job } from "kubernetes-types/batch/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { assertNever } from "#api/base/index.ts";
import { FIELD_MANAGERS } from "#api/meta/index.ts";
import type {
  OdgmBackup,
  OdgmBackupStatus,
  OdgmRestore,
  OdgmRestoreStatus,
} from "#api/oaas/v1alpha1/index.ts";
import type { AnyController, Kind } from "#controllers/runtime/index.ts";
import { defineController, KINDS, watch } from "#controllers/runtime/index.ts";

import { BACKUP_SERVED, RESTORE_SERVED } from "./fields.ts";
import {
  BACKUPS,
  COLLECTIONS,
  observeBackup,
  observeRestore,
  ownersOf,
  RESTORES,
  RUN_SELECTOR,
} from "./observe.ts";
import { permissions } from "./permissions.ts";
import { plan, type Observed, type RunPlan } from "./plan.ts";
import type { RunCall, RunPort } from "./port.ts";
import { isReplacing, renderRecord } from "./record.ts";
import { renderJob, type BackupDefaults } from "./render.ts";
import { computeStatus, type RunStatus } from "./status.ts";

type PlanWithCalls = RunPlan & { readonly calls: readonly RunCall[] };
type Fields<Status> = Omit<Status, "conditions" | "observedGeneration">;

/**
 * Tenants' Secrets are not watched, so a scheduled backup checks this often that the objects for
 * its target exist.
 */
const LOOK_MS = 300_000;
const MISSING_LOOK_MS = 10_000;

/** The parts of the declaration that the backup and restore controllers share. */
function common<T extends OdgmBackup | OdgmRestore>(kind: Kind<T>, defaults: BackupDefaults) {
  return {
    kind,
    children: [],
    permissions,
    unserved: [],
    defaults,
    plan: (observed: Observed, now: Date): PlanWithCalls => {
      const next = plan(observed, now, defaults.allowedPodSettings);
      return { ...next, calls: callsOf(observed, next, defaults) };
    },
    render: (_observed: Observed, { refused, held }: PlanWithCalls) => {
      if (refused !== undefined) return { refused };
      return held === undefined ? [] : { held };
    },
    calls: ({ calls }: PlanWithCalls) => calls,
    // Once a Job is gone, Ready is the only record that its run succeeded.
    keepsReady: true,
    act,
    requeueAfterMs: ({ missing, runs }: Observed, { nextMs }: PlanWithCalls, now: Date) => {
      // No watch reports that the pod of a Job was refused.
      const isWaiting = missing !== undefined || runs.at(-1)?.lacksPod === true;
      if (nextMs === undefined) return isWaiting ? MISSING_LOOK_MS : undefined;
      return Math.min(isWaiting ? MISSING_LOOK_MS : LOOK_MS, nextMs - now.getTime());
    },
  };
}

function watches<T extends OdgmBackup | OdgmRestore>(kind: Kind<T>) {
  return [
    watch<Job>({ kind: KINDS.Job, labelSelector: RUN_SELECTOR, wakes: ownersOf(kind) }),
    watch<Pod>({ kind: KINDS.Pod, labelSelector: RUN_SELECTOR, wakes: ownersOf(kind) }),
    // A new or deleted collection wakes the objects in its namespace, which may be waiting for it.
    watch({
      kind: COLLECTIONS,
      wakes: ({ metadata: { namespace = "" } }, reader) =>
        reader.list(kind, { namespace }).map(({ metadata: { name } }) => ({ namespace, name })),
      matters: () => false,
    }),
  ];
}

/** The calls that carry out a plan, in their order. */
export function callsOf(
  observed: Observed,
  { start, outdated }: RunPlan,
  defaults: BackupDefaults,
): readonly RunCall[] {
  const { namespace } = observed.owner.metadata;
  const removed = outdated.map((job) => ({ kind: "remove" as const, job: { namespace, ...job } }));
  if (start === undefined) return removed;
  const job = renderJob(observed, start.dueMs, defaults);
  // The record comes first, so that no Job runs without it.
  const recorded: readonly RunCall[] = isReplacing(observed.task)
    ? [{ kind: "record", record: renderRecord(observed.owner) }]
    : [];
  return [...removed, ...recorded, { kind: "start", job }];
}

/** Makes the calls one after the other, and stops at the first that fails. */
export async function act(calls: readonly RunCall[], port: RunPort): Promise<void> {
  for (const call of calls) {
    switch (call.kind) {
      case "record":
        await port.record(call.record);
        break;
      case "start":
        await port.start(call.job);
        break;
      case "remove":
        await port.remove(call.job);
        break;
      default:
        assertNever(call);
    }
  }
}

/** The controller of OdgmBackup. */
export function odgmBackupController(defaults: BackupDefaults, port: RunPort): AnyController {
  return defineController<
    OdgmBackup,
    Observed,
    PlanWithCalls,
    Fields<OdgmBackupStatus>,
    RunCall,
    RunPort,
    BackupDefaults
  >({
    ...common(BACKUPS, defaults),
    name: "odgm-backup",
    fieldManager: FIELD_MANAGERS.odgmBackup,
    watches: watches(BACKUPS),
    served: BACKUP_SERVED,
    port,
    observe: observeBackup,
    computeStatus: (observed, next, outcome) => {
      const { fields, conditions } = computeStatus(observed, next, outcome);
      const { finished, ...others } = fields;
      const last = finished === undefined ? {} : { lastBackup: finished };
      return { fields: { ...others, ...last }, conditions };
    },
  });
}

/** The controller of OdgmRestore. */
export function odgmRestoreController(defaults: BackupDefaults, port: RunPort): AnyController {
  return defineController<
    OdgmRestore,
    Observed,
    PlanWithCalls,
    Fields<OdgmRestoreStatus>,
    RunCall,
    RunPort,
    BackupDefaults
  >({
    ...common(RESTORES, defaults),
    name: "odgm-restore",
    fieldManager: FIELD_MANAGERS.odgmRestore,
    watches: [
      ...watches(RESTORES),
      watch<OdgmBackup>({
        kind: BACKUPS,
        wakes: ({ metadata: { namespace = "", name } }, reader) =>
          reader
            .list(RESTORES, { namespace })
            .filter(({ spec }) => spec.backup === name)
            .map(({ metadata }) => ({ namespace, name: metadata.name })),
        matters: () => false,
      }),
    ],
    served: RESTORE_SERVED,
    port,
    observe: observeRestore,
    computeStatus: (observed, next, outcome) => {
      const { fields, conditions } = computeStatus(observed, next, outcome);
      return { fields: restoreFields(fields), conditions };
    },
  });
}

function restoreFields({
  acceptedGeneration,
  finished,
  lastFailure,
}: RunStatus): Fields<OdgmRestoreStatus> {
  return {
    ...(acceptedGeneration === undefined ? {} : { acceptedGeneration }),
    ...(finished && (finished.differences ? { dryRun: finished } : { restored: finished })),
    ...(lastFailure === undefined ? {} : { lastFailure }),
  };
}
