// The part of a store's status that is about the loss of its index: whether the store would survive
// it, and how far a restore has come.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { S3RecoveredStatus } from "#api/rawstor/v1alpha1/index.ts";
import type { S3JournalReport } from "#api/workload/s3/s3-journal.ts";
import { counted, oneLine, present } from "#controllers/objects/index.ts";

import { RUNBOOK } from "../plan/disks.ts";
import { conditionOf, timeOf, type Trouble } from "../plan/model.ts";
import { restoreOriginOf } from "../plan/recovery.ts";
import { isIndexReady, type ObservedStore, type StorePlan } from "../plan/store.ts";
import { secretTrouble } from "./passphrase.ts";
import { conditionFor } from "./ready.ts";

const MESSAGE_MAX = 1_000;

/** Why a store that is not new has an empty index, and what happens next. */
export function lostIndex(observed: ObservedStore, { restore, recovery }: StorePlan): Trouble {
  if (recovery !== undefined) {
    const { reason, message } = recovery.kind === "Waiting" ? recovery : progressOf(observed);
    return { reason, message: `spec.index.restore: ${message}` };
  }
  const has = counted(observed.segments.total, "segment");
  const mend = restore === "Ended" ? afterRestore(observed) : "set spec.index.restore";
  const message = `the index is empty, but the store is not new and has ${has}: ${mend}`;
  return { reason: REASONS.IndexEmpty, message: `${message} (${RUNBOOK})` };
}

function afterRestore({ restore }: ObservedStore): string {
  if (conditionOf(restore, conditions.READY)?.reason !== REASONS.NotEmpty) {
    return "the last restore has ended; to repeat it, remove spec.index.restore and set it again";
  }
  return (
    "no backup is restored over the entries of an interrupted recovery; set " +
    "spec.index.restore.from to Journal, or discard the claims of the index"
  );
}

function progressOf({ report }: ObservedStore): Trouble {
  const { entries = 0, problem } = (report.kind === "known" && report.value.recovery) || {};
  const progress = `recovering the index from its journal, entries so far: ${entries}`;
  const failure =
    problem === undefined ? "" : `; the last attempt failed: ${oneLine(problem, MESSAGE_MAX)}`;
  return { reason: REASONS.Restoring, message: progress + failure };
}

/** Reports the volumes of an earlier store of this name, whose objects the index does not have. */
export function foreignJournals(observed: ObservedStore): Trouble | undefined {
  const own = journalOf(observed)?.id;
  const others = observed.disks.journals.filter((id) => id !== own);
  if (own === undefined || others.length === 0) return undefined;
  const message =
    `the disks hold another store of this name, whose objects are not served: its journal is ` +
    `${others.join(", ")}, and that of the index is ${own}. Recover it or delete it (${RUNBOOK})`;
  return { reason: REASONS.RetainedData, message };
}

/** `status.recovered`, which keeps its value while the index does not answer. */
export function recoveredOf(observed: ObservedStore): S3RecoveredStatus | undefined {
  const { store, report } = observed;
  if (report.kind === "unknown" || report.value.index === "Unavailable") {
    return store.status?.recovered;
  }
  const { reachedMs, finishedMs, warning } = journalOf(observed)?.recovered ?? {};
  const [reachedAt, finishedAt] = [timeOf(reachedMs), timeOf(finishedMs)];
  if (reachedAt === undefined || finishedAt === undefined) return undefined;
  return present({ reachedAt, finishedAt, warning: warning && oneLine(warning, MESSAGE_MAX) });
}

/** Recoverable and, while the spec asks for a restore, Restored. `data` is that of DataReady. */
export function recoveryConditions(
  observed: ObservedStore,
  data: Trouble | undefined,
): readonly ConditionDraft[] {
  const isAsked = restoreOriginOf(observed) !== undefined;
  return [recoverable(observed), ...(isAsked ? [restored(observed, data)] : [])];
}

function recoverable(observed: ObservedStore): ConditionDraft {
  const type = conditions.RECOVERABLE;
  const secret = secretTrouble(observed);
  if (secret !== undefined) return conditionFor(type, secret, "");
  const journal = journalOf(observed);
  if (journal === undefined) {
    const message = "no gateway reports on the journal of the index";
    return { type, status: "Unknown", reason: REASONS.WaitingForData, message };
  }
  const { id, problem, checkpointMs } = journal;
  if (problem === undefined && checkpointMs !== undefined) {
    return conditionFor(type, undefined, `the index can be recovered from its journal ${id}`);
  }
  const reason = checkpointMs === undefined ? REASONS.Pending : REASONS.Degraded;
  const message = oneLine(problem ?? "the first checkpoint is being written", MESSAGE_MAX);
  return { type, status: "False", reason, message };
}

function restored(observed: ObservedStore, data: Trouble | undefined): ConditionDraft {
  const type = conditions.RESTORED;
  if (data !== undefined && !isIndexReady(observed)) return conditionFor(type, data, "");
  const result = resultOf(observed);
  if (result !== undefined) {
    const message = `${result}; remove spec.index.restore`;
    return { type, status: "True", reason: REASONS.Succeeded, message };
  }
  const message =
    "spec.index.restore does not run, because the index is not empty: remove the field, or " +
    `discard the index first (${RUNBOOK})`;
  return { type, status: "False", reason: REASONS.NotEmpty, message };
}

/** Describes the requested restore if it has filled the index. */
function resultOf(observed: ObservedStore): string | undefined {
  const { store, restore } = observed;
  if (restoreOriginOf(observed) === "Backup") {
    const isDone = conditionOf(restore, conditions.READY)?.status === "True";
    return isDone ? "the index was restored from a backup" : undefined;
  }
  const [recovered, id] = [recoveredOf(observed), journalOf(observed)?.id];
  if (recovered === undefined || (store.spec.index?.restore?.journal ?? id) !== id)
    return undefined;
  const reached = `the index was recovered with every change before ${recovered.reachedAt}`;
  return recovered.warning === undefined ? reached : `${reached}; ${recovered.warning}`;
}

function journalOf({ report }: ObservedStore): S3JournalReport | undefined {
  return report.kind === "known" ? report.value.journal : undefined;
}
