// Chooses the backup for a restore, and maps its collections to their targets. An ambiguous choice
// is refused, because a wrong guess would restore other data and report success.
import type { JobRefusal } from "#api/workload/oaas/programs/backup.ts";
import type { BackupCollection, BackupManifest } from "#workloads/core/grid/backup/index.ts";
import {
  byHistory,
  chooseBackup,
  describeHistories,
  MANIFEST_NAME,
  timeOfId,
  UNRECORDED_HISTORY,
} from "#workloads/core/grid/backup/index.ts";

import type { Folders } from "./folders.ts";
import type { Members } from "./members.ts";

/** A restore that must not be retried, because a later attempt might act against the request. */
export class RefusedError extends Error {
  override readonly name = "RefusedError";
  readonly refusal: JobRefusal;

  constructor(refusal: JobRefusal, message: string) {
    super(message);
    this.refusal = refusal;
  }
}

/** A collection that is to be restored. */
export type Wanted = Pick<Members, "name" | "collection" | "environment">;

/** The backup and collections that a restore requests. */
export interface Wish {
  /** The name of the backup target, for use in messages. */
  readonly place: string;
  readonly collections: readonly Wanted[];
  readonly at: string | undefined;
  readonly finishedBy: string | undefined;
  readonly history: string | undefined;
}

/** Chooses the backup to restore. Throws {@link RefusedError}. */
export function chooseManifest({ backups, unreadable }: Folders, wish: Wish): BackupManifest {
  const { place, at, finishedBy } = wish;
  const newestOf = (all: readonly { readonly id: string }[]): string | undefined =>
    chooseBackup(
      all.map(({ id }) => id),
      at === undefined ? undefined : Date.parse(at),
    );
  const candidates = candidatesOf(backups, wish);
  const begun = candidates.filter((backup) => newestOf([backup]) !== undefined);
  const histories = byHistory(begun).size;
  if (histories > 1) {
    const text = `${place} has backups of ${histories} histories; set spec.history to one of`;
    throw new RefusedError("AmbiguousHistory", `${text}: ${describeHistories(begun)}`);
  }
  // A backup that is newer than the Job is never chosen, but its history has counted above: it
  // may have pruned all the others of that history.
  const limitMs = finishedBy === undefined ? Infinity : Date.parse(finishedBy);
  const isLater = (ms: number | undefined): boolean => (ms ?? 0) > limitMs;
  const id = newestOf([
    ...begun.filter(({ finishedAt }) => !isLater(Date.parse(finishedAt))),
    ...unreadable.filter((one) => !isLater(timeOfId(one.id))),
  ]);
  const chosen = begun.find((backup) => backup.id === id);
  if (chosen !== undefined) return chosen;
  const problem = unreadable.find((one) => one.id === id)?.problem;
  if (problem !== undefined) {
    const text = `${place}: ${MANIFEST_NAME} of backup ${id} cannot be used: ${problem}`;
    throw new RefusedError("Invalid", `${text}; spec.at chooses an older backup`);
  }
  if (begun.length > 0) {
    const text = `${place} has only backups that were finished after this restore began`;
    throw new RefusedError("NotFound", `${text}; create the OdgmRestore again to use the newest`);
  }
  const [oldest] = candidates.map((backup) => backup.id).toSorted();
  const has = oldest === undefined ? "it has none at all" : `the oldest is ${oldest}`;
  const by = at === undefined ? "" : ` that was begun by ${at}`;
  throw new RefusedError("NotFound", `${place} has no finished backup${by}: ${has}`);
}

/**
 * Chooses the collection of the backup that is restored into the wanted one. Throws {@link
 * RefusedError}.
 */
export function chooseCollection(manifest: BackupManifest, wanted: Wanted): BackupCollection {
  const [found, ...others] = matchesOf(manifest, wanted);
  if (found !== undefined && others.length === 0) return found;
  const all = manifest.collections.map(({ collection, name }) => `${collection} (${name})`);
  const count = found === undefined ? "no collection" : "several collections";
  const text = `backup ${manifest.id} has ${count} of class ${wanted.collection}`;
  throw new RefusedError(found ? "Invalid" : "NotFound", `${text}; it has ${all.join(", ")}`);
}

/** Throws {@link RefusedError} if one collection of the backup would go into several. */
export function checkDistinct(manifest: BackupManifest, wanted: readonly Wanted[]): void {
  const takers = new Map<BackupCollection, string>();
  for (const one of wanted) {
    const found = chooseCollection(manifest, one);
    const other = takers.get(found);
    takers.set(found, one.name);
    if (other === undefined) continue;
    const text = `backup ${manifest.id} has one collection (${found.name}) for both ${other} and`;
    const fix = "name only one of them, in spec.collections";
    throw new RefusedError("Invalid", `${text} ${one.name}; ${fix}`);
  }
}

/** The backups of the chosen history, or of all histories that have one of the collections. */
function candidatesOf(backups: readonly BackupManifest[], wish: Wish): readonly BackupManifest[] {
  const histories = byHistory(backups);
  if (wish.history === undefined) {
    const relevant = [...histories.values()].filter((all) =>
      all.some((backup) => wish.collections.some((one) => matchesOf(backup, one).length > 0)),
    );
    // If no history matches, use the newest backup to report which classes exist.
    return relevant.length > 0 ? relevant.flat() : ([...histories.values()][0] ?? []);
  }
  const chosen = histories.get(wish.history);
  if (chosen !== undefined) return chosen;
  const what = wish.history === UNRECORDED_HISTORY ? "without a history" : `of ${wish.history}`;
  const has = backups.length === 0 ? "none at all" : describeHistories(backups);
  throw new RefusedError(
    "NotFound",
    `spec.history: ${wish.place} has no backup ${what}; it has ${has}`,
  );
}

/** Matches by class, because a package's collection has a different name in each namespace. */
function matchesOf({ collections }: BackupManifest, wanted: Wanted): readonly BackupCollection[] {
  const ofClass = collections.filter(({ collection }) => collection === wanted.collection);
  const named = (one: BackupCollection): boolean => one.name === wanted.name;
  const choices = [
    ofClass.filter(named),
    ofClass.filter(({ environment }) => environment === wanted.environment),
    ofClass,
    collections.filter(named),
  ];
  return choices.find((choice) => choice.length > 0) ?? [];
}
