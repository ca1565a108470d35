// Decides when an empty index is filled from its journal. Pure.
//
// A gateway recovers from the volumes that it can list, and cannot tell that a newer one is
// missing. So the operator asks for the recovery only when the store has all its volumes back.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import type { S3RestoreOrigin, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { counted } from "#controllers/objects/index.ts";

import { RUNBOOK, unknownData, type ObservedDisks } from "./disks.ts";
import type { Trouble } from "./model.ts";
import type { RetainedSegment } from "./segments.ts";

/** Waiting: the recovery must not begin yet. Running: every pass asks a gateway for it. */
export type Recovery = ({ readonly kind: "Waiting" } & Trouble) | { readonly kind: "Running" };

/** The part of an observed store on which its recovery depends. */
interface Observed {
  readonly store: S3Store;
  readonly disks: ObservedDisks;
  readonly retained: readonly RetainedSegment[];
  /** The OdgmRestore of an earlier spec, which may still write to the index. */
  readonly restore: object | undefined;
}

/** `spec.index.restore.from` with its default; undefined if no restore is requested. */
export function restoreOriginOf(observed: Observed): S3RestoreOrigin | undefined {
  const { restore, backup } = observed.store.spec.index ?? {};
  if (restore === undefined) return undefined;
  if (restore.from !== undefined) return restore.from;
  if ((restore.source ?? backup) === undefined) return "Journal";
  // A backup is older than the journal and replaces it, so it is never chosen over one unasked.
  const isChosen =
    (restore.source ?? restore.at ?? restore.history ?? observed.restore) !== undefined;
  return isChosen || observed.disks.journals.length === 0 ? "Backup" : "Journal";
}

/** The state of the recovery of an empty index; undefined if the spec asks for none. */
export function planRecovery(observed: Observed, nowMs: number): Recovery | undefined {
  const { store, disks } = observed;
  if (restoreOriginOf(observed) !== "Journal") return undefined;
  const work = unfinishedWork(observed);
  if (work !== undefined) return { kind: "Waiting", reason: REASONS.Restoring, message: work };
  const trouble = unknownData(store, disks, nowMs) ?? journalTrouble(observed);
  return trouble === undefined ? { kind: "Running" } : { kind: "Waiting", ...trouble };
}

function unfinishedWork({ disks, retained, restore }: Observed): string | undefined {
  if (restore !== undefined) return "waiting until the OdgmRestore of the index is deleted";
  if (disks.isIncomplete) {
    return `waiting until "mds reconstruct --write" has stored all maps of the store (${RUNBOOK})`;
  }
  if (disks.isPaused) return `waiting until no map of the store has ${ANNOTATIONS.paused}`;
  const names = [...disks.adopting, ...retained.map(({ name }) => name)];
  if (names.length === 0) return undefined;
  const volumes = counted(names.length, "RawstorVolume");
  return `waiting for ${volumes} to be allocated, such as ${S3_NAMESPACE}/${names[0]}`;
}

function journalTrouble({ store, disks: { journals } }: Observed): Trouble | undefined {
  const wanted = store.spec.index?.restore?.journal;
  if (journals.length === 0) {
    const message =
      "the store has no journal volumes: reconstruct their maps or restore a backup " +
      `(${RUNBOOK}), or remove this field if the store is new`;
    return { reason: REASONS.IndexEmpty, message };
  }
  if (wanted === undefined ? journals.length === 1 : journals.includes(wanted)) return undefined;
  const message = `set journal to one of those on the disks: ${journals.join(", ")}`;
  return { reason: REASONS.IndexEmpty, message };
}
