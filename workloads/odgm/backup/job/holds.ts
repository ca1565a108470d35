// A restore puts a hold on the backup that it reads: a file in the backup's folder that tells every
// schedule, also one of another namespace or cluster, not to prune it.
import { errorMessage, type Logger } from "#api/base/index.ts";
import type { BackupManifest } from "#workloads/core/grid/backup/index.ts";
import { byHistory, idOf, timeOfId } from "#workloads/core/grid/backup/index.ts";

import { textChunks, type BackupStore } from "./store.ts";

/** The parts of a restore that its holds need. */
export interface Holder {
  readonly store: BackupStore;
  readonly restore: number;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/** The hold of a restore that failed ends after this time. */
const HOLD_MS = 7 * 24 * 3_600_000;
/**
 * The name of a hold's file has the number of the restore and the time at which the hold expires.
 */
const HOLD_NAME = /^restore-(\d+)-until-(\w+)$/;

/** Puts a hold on the backup. A read-only source can still be restored from, without a hold. */
export async function hold({ store, restore, nowMs, log }: Holder, backup: string): Promise<void> {
  const path = `${backup}/restore-${restore}-until-${idOf(nowMs() + HOLD_MS)}`;
  try {
    await store.write(path, textChunks("A restore is reading this backup.\n"));
  } catch (cause: unknown) {
    log.warn("the backup is not protected from pruning", { backup, reason: errorMessage(cause) });
  }
}

/** Removes the holds of all attempts of this restore. */
export async function release(holder: Holder, backup: string): Promise<void> {
  const { store, log } = holder;
  try {
    for (const name of await holdsOf(holder, backup)) await store.removeFile(`${backup}/${name}`);
  } catch (cause: unknown) {
    log.warn("the hold stays until it expires", { backup, reason: errorMessage(cause) });
  }
}

/** The history of the backup that an earlier attempt of this restore has chosen. */
export async function heldHistory(
  holder: Holder,
  backups: readonly BackupManifest[],
): Promise<string | undefined> {
  for (const [history, all] of byHistory(backups)) {
    for (const { id } of all) if ((await holdsOf(holder, id)).length > 0) return history;
  }
  return undefined;
}

async function holdsOf({ store, restore }: Holder, backup: string): Promise<readonly string[]> {
  const names = await store.files(backup);
  return names.filter((name) => HOLD_NAME.exec(name)?.[1] === `${restore}`);
}

/** Whether a restore holds the backup. */
export async function isHeld(store: BackupStore, backup: string, nowMs: number): Promise<boolean> {
  const names = await store.files(backup);
  return names.some((name) => (timeOfId(HOLD_NAME.exec(name)?.[2] ?? "") ?? 0) > nowMs);
}
