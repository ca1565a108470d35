// The time by which a Job names backups and ends holds. A Job runs too briefly to notice that its
// node's clock is wrong, so it compares that clock with the time of a data pod.
import type { Logger } from "#api/base/index.ts";
import { timeOfId } from "#workloads/core/grid/backup/index.ts";
import { AHEAD_MS_MAX } from "#workloads/core/grid/invocations/index.ts";

import type { Members } from "./members.ts";
import type { BackupStore } from "./store.ts";

/** The parts of a run that choosing its clock needs. */
export interface TimedRun {
  readonly store: Pick<BackupStore, "folders">;
  readonly collections: readonly Pick<Members, "nowMs">[];
  /** The clock of the Job's node. */
  readonly nowMs: () => number;
  readonly log: Logger;
}

/**
 * The clock of a backup. If two clocks disagree it takes the earlier, which prunes less, unless
 * only the later is after the newest folder of the target.
 */
export async function backupClock(run: TimedRun): Promise<() => number> {
  const aheadMs = await podAheadMs(run);
  if (aheadMs === 0) return run.nowMs;
  const ids = await run.store.folders();
  const newestMs = ids.reduce((ms, id) => Math.max(ms, timeOfId(id) ?? 0), 0);
  const offsetsMs = [Math.min(0, aheadMs), Math.max(0, aheadMs)] as const;
  const offsetMs = offsetsMs.find((ms) => run.nowMs() + ms >= newestMs) ?? offsetsMs[0];
  return () => run.nowMs() + offsetMs;
}

/**
 * Returns the clock for a restore's hold. It uses the later of the Job's and the data pod's times,
 * so that the hold lasts longer.
 */
export async function holdClock(run: TimedRun): Promise<() => number> {
  const offsetMs = Math.max(0, await podAheadMs(run));
  return () => run.nowMs() + offsetMs;
}

/**
 * How far the data pod's clock is ahead. Returns 0 if the two clocks agree, or if the data pod does
 * not report its time.
 */
async function podAheadMs({ collections, nowMs, log }: TimedRun): Promise<number> {
  const podMs = await collections[0]?.nowMs();
  const aheadMs = podMs === undefined ? 0 : podMs - nowMs();
  if (Math.abs(aheadMs) <= AHEAD_MS_MAX) return 0;
  log.warn("the clocks of this Job and of a data pod disagree", { podAheadMs: aheadMs });
  return aheadMs;
}
