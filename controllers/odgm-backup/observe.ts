// All reads of one pass, from caches only.
import type { Job } from "kubernetes-types/batch/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS, labelValue } from "#api/meta/index.ts";
import type {
  FailedRun,
  FinishedBackup,
  OdgmBackup,
  OdgmCollection,
  OdgmRestore,
} from "#api/oaas/v1alpha1/index.ts";
import {
  effectiveOdgmCollection,
  ODGM_BACKUP,
  ODGM_COLLECTION,
  ODGM_RESTORE,
} from "#api/oaas/v1alpha1/index.ts";
import { BACKUP_COMPONENT, parseReport } from "#api/workload/backup.ts";
import { podTrouble } from "#controllers/objects/index.ts";
import type { Kind, Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import type { Observed, ObservedCollection, ObservedRun, Owner, Task } from "./plan.ts";

/** OdgmBackups. */
export const BACKUPS: Kind<OdgmBackup> = defineKind<OdgmBackup>(ODGM_BACKUP);
/** OdgmRestores. */
export const RESTORES: Kind<OdgmRestore> = defineKind<OdgmRestore>(ODGM_RESTORE);
/** OdgmCollections. */
export const COLLECTIONS: Kind<OdgmCollection> = defineKind<OdgmCollection>(ODGM_COLLECTION);

/** Selects Jobs and pods of runs. */
export const RUN_SELECTOR = `${LABELS.component}=${BACKUP_COMPONENT}`;

/** Reads a backup; undefined if it is gone. */
export function observeBackup(key: ObjectKey, reader: Reader): Observed | undefined {
  const backup = reader.get(BACKUPS, key);
  if (backup === undefined) return undefined;
  const { spec, status } = backup;
  const task: Task = { kind: "backup", spec, target: spec.target, folder: key.name };
  const owner = ownerOf(backup, { ...status, finished: status?.lastBackup });
  return observed(reader, { owner, task, names: spec.collections });
}

/** Reads a restore, and the backup that it names; undefined if it is gone. */
export function observeRestore(key: ObjectKey, reader: Reader): Observed | undefined {
  const restore = reader.get(RESTORES, key);
  if (restore === undefined) return undefined;
  const { spec, status } = restore;
  const named = spec.backup === undefined ? undefined : { ...key, name: spec.backup };
  const backup = named && reader.get(BACKUPS, named)?.spec;
  const task: Task = {
    kind: "restore",
    spec,
    target: spec.source ?? backup?.target,
    folder: spec.backup ?? "",
  };
  const owner = ownerOf(restore, { ...status, finished: status?.restored });
  const names = spec.collections ?? backup?.collections ?? [];
  return observed(reader, { owner, task, names });
}

/** The objects of this kind in whose name the Job or pod runs. */
export function ownersOf<T extends OdgmBackup | OdgmRestore>(kind: Kind<T>) {
  return ({ metadata }: Live<Job | Pod>, reader: Reader): readonly ObjectKey[] => {
    const namespace = metadata.namespace ?? "";
    return reader
      .list(kind, { namespace })
      .filter(({ metadata: { name } }) => labelValue(name) === metadata.labels?.[LABELS.instance])
      .map(({ metadata: { name } }) => ({ namespace, name }));
  };
}

function ownerOf(
  { apiVersion, kind, metadata }: Live<OdgmBackup | OdgmRestore>,
  status: {
    readonly acceptedGeneration?: number | undefined;
    readonly lastDueAt?: string | undefined;
    readonly finished: FinishedBackup | undefined;
    readonly lastFailure?: FailedRun | undefined;
  },
): Owner {
  const { name, uid } = metadata;
  return {
    ...{ apiVersion, kind, status },
    metadata: {
      ...{ name, uid, namespace: metadata.namespace ?? "" },
      generation: metadata.generation ?? 0,
      creationTimestamp: metadata.creationTimestamp ?? "",
    },
  };
}

function observed(
  reader: Reader,
  of: { readonly owner: Owner; readonly task: Task; readonly names: readonly string[] },
): Observed {
  const { owner, task, names } = of;
  const { namespace, uid } = owner.metadata;
  const runs = reader
    .list(KINDS.Job, { namespace, labels: { [LABELS.component]: BACKUP_COMPONENT } })
    .filter(({ metadata }) => metadata.ownerReferences?.some((one) => one.uid === uid) === true)
    .map((job) => observeRun(job, reader))
    .toSorted((a, b) => a.dueMs - b.dueMs);
  return {
    owner,
    task,
    runs,
    collections: names.map((name) => collectionOf(name, namespace, reader)),
  };
}

function collectionOf(name: string, namespace: string, reader: Reader): ObservedCollection {
  const found = reader.get(COLLECTIONS, { namespace, name });
  if (found === undefined) return { name, collection: undefined, nodes: 0 };
  const { nodes, shardType } = effectiveOdgmCollection(found.spec);
  return {
    ...{ name, shardType, collection: found.spec.collection },
    nodes: found.status?.nodeCount ?? nodes,
  };
}

function observeRun({ metadata, status }: Live<Job>, reader: Reader): ObservedRun {
  const { name, uid, annotations = {} } = metadata;
  const ended = status?.conditions?.find(
    ({ type, status: holds }) => holds === "True" && (type === "Complete" || type === "Failed"),
  );
  const pods = reader
    .list(KINDS.Pod, { namespace: metadata.namespace ?? "", labels: { "job-name": name } })
    .toSorted((a, b) => startOf(a) - startOf(b));
  const told = pods.map(toldBy).filter((text) => text !== undefined);
  const last = pods.at(-1);
  return {
    ...{ name, uid },
    generation: Number(annotations[ANNOTATIONS.generation] ?? 0),
    dueMs: Date.parse(annotations[ANNOTATIONS.dueAt] ?? metadata.creationTimestamp ?? ""),
    state: ended === undefined ? "running" : ended.type === "Complete" ? "succeeded" : "failed",
    endedAt: ended?.lastTransitionTime ?? status?.completionTime,
    report: parseReport(told.at(-1) ?? ""),
    trouble: (last && troubleOf(last)) ?? (ended?.type === "Failed" ? ended.message : undefined),
  };
}

/** A program that has ended well is no trouble, nor one that has told why it ended. */
function troubleOf(pod: Live<Pod>): string | undefined {
  if (pod.status?.phase === "Succeeded" || parseReport(toldBy(pod) ?? "") !== undefined) {
    return undefined;
  }
  return podTrouble(pod)?.message;
}

function startOf({ metadata }: Live<Pod>): number {
  return Date.parse(metadata.creationTimestamp ?? "");
}

/** The last words of its program. */
function toldBy({ status }: Live<Pod>): string | undefined {
  return status?.containerStatuses?.[0]?.state?.terminated?.message;
}
