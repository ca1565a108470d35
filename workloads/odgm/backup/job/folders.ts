// The folders of a target, which several OdgmBackups may share: reading them, reserving a new one,
// and pruning. A run marks its folder with a file that names its OdgmBackup before it writes
// anything else.
import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { BackupOwner } from "#api/workload/oaas/programs/backup.ts";
import type { BackupManifest } from "#workloads/core/grid/backup/index.ts";
import {
  idOf,
  MANIFEST_NAME,
  outdatedIn,
  ownerKey,
  parseManifest,
  timeOfId,
} from "#workloads/core/grid/backup/index.ts";

import { isHeld } from "./holds.ts";
import { textChunks, type BackupStore } from "./store.ts";

/** The backups found in the folders of a target. */
export interface Folders {
  readonly backups: readonly BackupManifest[];
  /** Folders whose manifest is damaged or of a newer format. */
  readonly unreadable: readonly { readonly id: string; readonly problem: string }[];
  /** Folders without a manifest. */
  readonly unfinished: readonly string[];
}

/** The parts of a run that managing its folders needs. */
export interface FolderUser {
  readonly store: BackupStore;
  readonly owner: BackupOwner | undefined;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/** A folder without a manifest is removed after this long. Until then its run may be active. */
const UNFINISHED_MS = 7 * 24 * 3_600_000;
const RESERVE_ATTEMPTS = 20;

/** Reads every manifest of the target. */
export async function readFolders(store: BackupStore): Promise<Folders> {
  const backups: BackupManifest[] = [];
  const unreadable: Folders["unreadable"][number][] = [];
  const unfinished: string[] = [];
  for (const id of await store.folders()) {
    if (timeOfId(id) === undefined) continue;
    const text = await store.readText(`${id}/${MANIFEST_NAME}`);
    const parsed = text === undefined ? undefined : parseManifest(text);
    if (parsed === undefined) unfinished.push(id);
    else if (parsed.kind === "ok") backups.push({ ...parsed.manifest, id });
    else unreadable.push({ id, problem: parsed.problem });
  }
  return { backups, unreadable, unfinished };
}

/**
 * Reserves the folder of the current second and returns that time. Equal schedules start runs in
 * the same second. Each writes its marker and then lists the folder, so at most one sees only its
 * own marker; the others try a later second.
 */
export async function reserveFolder({ store, owner, nowMs, log }: FolderUser): Promise<number> {
  const marker = markerPrefix(owner) + randomBytes(4).toString("hex");
  for (let attempt = 1; attempt <= RESERVE_ATTEMPTS; attempt += 1) {
    const startedMs = nowMs();
    const id = idOf(startedMs);
    if (!(await store.folders()).includes(id)) {
      await store.write(`${id}/${marker}`, textChunks(`${JSON.stringify(owner ?? {})}\n`));
      if ((await store.files(id)).every((name) => name === marker)) return startedMs;
      await store.removeFile(`${id}/${marker}`).catch((cause: unknown) => {
        log.warn("a marker stays in the folder of another run", { reason: errorMessage(cause) });
      });
    }
    await delay(randomInt(500, 1_000 * (attempt + 1)));
  }
  throw new Error(`${store.place}: other runs took the folder's name ${RESERVE_ATTEMPTS} times`);
}

/**
 * Removes the oldest backups of the history of `newest` beyond `keep`, and the leftovers of failed
 * runs of the same OdgmBackup. Returns a warning if the target refuses.
 */
export async function prune(
  user: FolderUser,
  of: { readonly folders: Folders; readonly newest: BackupManifest; readonly keep: number },
): Promise<string | undefined> {
  const { store, log } = user;
  const { folders, newest, keep } = of;
  const { history } = newest;
  if (history === undefined) return undefined;
  const own = folders.backups.filter((backup) => backup.history?.name === history.name);
  // Backups that a wrong clock has dated in the future must not displace recent ones.
  const outdated = outdatedIn([...own.filter(({ id }) => id < newest.id), newest], keep);
  const failures: string[] = [];
  for (const id of [...outdated, ...folders.unfinished].filter((one) => one !== newest.id)) {
    try {
      if (!outdated.includes(id) && !(await isAbandoned(user, id))) continue;
      if (await isHeld(store, id, user.nowMs())) {
        log.info("backup kept for a restore", { backup: id });
        continue;
      }
      await store.remove(id);
      log.info("backup removed", { backup: id });
    } catch (cause: unknown) {
      log.warn("backup not removed", { backup: id, reason: errorMessage(cause) });
      failures.push(errorMessage(cause));
    }
  }
  const [first] = failures;
  return first && `old backups that could not be removed: ${failures.length} (${first})`;
}

async function isAbandoned({ store, owner, nowMs }: FolderUser, id: string): Promise<boolean> {
  if ((timeOfId(id) ?? Infinity) > nowMs() - UNFINISHED_MS) return false;
  const markers = (await store.files(id)).filter((name) => !name.startsWith(`${MANIFEST_NAME}.`));
  return markers.length > 0 && markers.every((name) => name.startsWith(markerPrefix(owner)));
}

function markerPrefix(owner: BackupOwner | undefined): string {
  return `run-${owner === undefined ? "unknown" : ownerKey(owner)}-`;
}
