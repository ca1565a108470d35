// What the runs have brought. A Job and its pods may be gone: what was told of them stays.
import type { ConditionDraft } from "#api/meta/index.ts";
import { conditions as types, REASONS } from "#api/meta/index.ts";
import type { FailedRun, FinishedBackup } from "#api/oaas/v1alpha1/index.ts";
import { oneLine } from "#controllers/objects/index.ts";

import type { Observed, ObservedRun, RunPlan } from "./plan.ts";

/** What both kinds report, under the names of neither. */
export interface RunStatus {
  readonly acceptedGeneration?: number;
  readonly lastDueAt?: string;
  readonly nextDueAt?: string;
  readonly finished?: FinishedBackup;
  readonly lastFailure?: FailedRun;
}

/** How the pass went, as far as it matters here. */
export interface PassOutcome {
  readonly kind: "applied" | "refused" | "held" | "failed" | "finalizing";
  readonly reason?: string;
  readonly message?: string;
}

/** The whole status. */
export interface RunStatusDraft {
  readonly fields: RunStatus;
  readonly conditions: readonly ConditionDraft[];
}

const MESSAGE_MAX = 2_000;

/** Computes the status. */
export function computeStatus(
  observed: Observed,
  plan: RunPlan,
  outcome: PassOutcome,
): RunStatusDraft {
  const { owner, runs } = observed;
  const finished = lastFinished(runs) ?? owner.status.finished;
  const lastFailure = lastFailed(runs) ?? owner.status.lastFailure;
  const newest = runs.at(-1);
  const accepted = newest?.generation ?? owner.status.acceptedGeneration;
  const dueAt = newest === undefined ? owner.status.lastDueAt : timeOf(newest.dueMs);
  return {
    fields: {
      ...(accepted === undefined ? {} : { acceptedGeneration: accepted }),
      ...(dueAt === undefined ? {} : { lastDueAt: dueAt }),
      ...(plan.nextMs === undefined ? {} : { nextDueAt: timeOf(plan.nextMs) }),
      ...(finished === undefined ? {} : { finished }),
      ...(lastFailure === undefined ? {} : { lastFailure }),
    },
    conditions: conditionsOf(observed, plan, { outcome, finished, lastFailure }),
  };
}

interface Known {
  readonly outcome: PassOutcome;
  readonly finished: FinishedBackup | undefined;
  readonly lastFailure: FailedRun | undefined;
}

function conditionsOf(
  { task, runs }: Observed,
  plan: RunPlan,
  { outcome, finished, lastFailure }: Known,
): readonly ConditionDraft[] {
  const ready = (status: "True" | "False", reason: string, message: string): ConditionDraft => {
    return { type: types.READY, status, reason, message };
  };
  if (outcome.kind === "held" || outcome.kind === "finalizing") {
    const { reason = REASONS.Pending, message = "" } = outcome;
    const isFine = reason === REASONS.Suspended && finished !== undefined;
    return [ready(isFine ? "True" : "False", reason, message)];
  }
  const newest = runs.at(-1);
  const what = task.kind;
  const isOnce = plan.nextMs === undefined;
  const done = finished && doneMessage(what, finished);
  switch (newest?.state) {
    case "running": {
      const trouble = newest.trouble ?? failureOf(newest);
      const message = trouble === undefined ? `a ${what} is running` : `the ${what}: ${trouble}`;
      const reason = trouble === undefined ? REASONS.Progressing : REASONS.RunFailed;
      const reconciling = { type: types.RECONCILING, status: "True", reason, message } as const;
      // The last good one of a schedule counts until the next one has failed.
      const isGood = !isOnce && done !== undefined && runs.at(-2)?.state !== "failed";
      if (isGood && trouble === undefined) return [ready("True", REASONS.Succeeded, done)];
      return [ready("False", reason, message), reconciling];
    }
    case "failed": {
      const message = `the last ${what} failed: ${lastFailure?.message ?? "no reason is known"}`;
      const condition = ready("False", REASONS.RunFailed, oneLine(message, MESSAGE_MAX));
      // By a schedule it is tried again anyway.
      if (!isOnce) return [condition];
      return [condition, { ...condition, type: types.STALLED, status: "True" }];
    }
    case "succeeded":
      return [ready("True", REASONS.Succeeded, done ?? `the ${what} has ended well`)];
    case undefined: {
      if (done !== undefined) return [ready("True", REASONS.Succeeded, done)];
      if (isOnce) {
        const begins = ready("False", REASONS.Progressing, `the ${what} begins`);
        return [begins, { ...begins, type: types.RECONCILING, status: "True" }];
      }
      const message = `the first ${what} is due at ${timeOf(plan.nextMs ?? 0)}`;
      return [ready("True", REASONS.Pending, message)];
    }
  }
}

function doneMessage(what: "backup" | "restore", { name, objects }: FinishedBackup): string {
  const has = objects === 1 ? "1 object" : `${objects} objects`;
  return what === "backup" ? `backup ${name} has ${has}` : `${has} of backup ${name} are restored`;
}

function lastFinished(runs: readonly ObservedRun[]): FinishedBackup | undefined {
  const report = runs.findLast((run) => run.report?.kind === "done")?.report;
  if (report?.kind !== "done") return undefined;
  const { backup: name, at: startedAt, objects, bytes } = report;
  return { name, startedAt, objects, bytes };
}

function lastFailed(runs: readonly ObservedRun[]): FailedRun | undefined {
  const run = runs.findLast(({ state }) => state === "failed");
  if (run?.endedAt === undefined) return undefined;
  const message = failureOf(run) ?? run.trouble ?? "its pods are gone, and no reason is known";
  return { time: run.endedAt, message: oneLine(message, MESSAGE_MAX) };
}

function failureOf({ report }: ObservedRun): string | undefined {
  return report?.kind === "failed" ? oneLine(report.message, MESSAGE_MAX) : undefined;
}

/** As Kubernetes writes times. */
function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19)}Z`;
}
