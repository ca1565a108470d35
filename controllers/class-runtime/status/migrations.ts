// Code with fewer migrations than an earlier version refuses every object that that version has
// written. render/migrations.ts keeps such pods from starting, but a user can override that, and a
// revert during the rollout keeps old pods that still run. Status remembers the highest count that
// has served, because the pods of that version are gone by then.

import { REASONS } from "#api/meta/index.ts";
import type { FunctionStatus, MigrationCounts } from "#api/oaas/v1alpha1/index.ts";
import { removedMigrationsText, RESTORE_MIGRATIONS } from "#api/workload/oaas/classes/code.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { migrationsOf, reportsOf } from "../plan/reports.ts";
import { readySinceMs, type WorkloadHealth } from "./workload.ts";

type Seen = Pick<ObservedRuntime, "runtime" | "pods">;

interface Judged {
  readonly status: FunctionStatus;
  readonly health: WorkloadHealth | undefined;
}

/**
 * The migration counts; those of the last status while no pod serves. Undefined if no pod has ever
 * served.
 */
export function migrationCountsOf({ runtime, pods }: Seen): MigrationCounts | undefined {
  const before = runtime.status?.migrations;
  const serving = pods.filter((pod) => readySinceMs(pod) !== undefined);
  if (reportsOf(serving).length === 0) return before;
  const current = migrationsOf(serving);
  const highest = Math.max(current, before?.highest ?? 0);
  return highest === 0 ? undefined : { current, highest };
}

/**
 * Stalls the class's code if it lacks migrations. Only a finished rollout is judged, so that the
 * edit that restores them is not blamed for the old pods. The function stays Running, because it
 * serves the other objects.
 */
export function withRemovedMigrations(judged: Judged, seen: Seen): Judged {
  const { status, health } = judged;
  const spec = seen.runtime.spec.functions?.find(({ name }) => name === status.name);
  if (spec?.provision?.code === undefined || health?.settled !== true) return judged;
  const { current = 0, highest = 0 } = migrationCountsOf(seen) ?? {};
  if (current >= highest) return judged;
  const reason = REASONS.MigrationsRemoved;
  const message = `the code ${removedMigrationsText(current, highest)}; ${RESTORE_MIGRATIONS}`;
  const trouble = { reason, message, failing: true, stalled: true } as const;
  return {
    status: { ...status, ready: false, reason, message },
    health: { ...health, settled: false, trouble },
  };
}
