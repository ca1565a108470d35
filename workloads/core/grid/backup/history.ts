// Histories keep the backups in one folder apart. A history is the series of backups that one
// OdgmBackup has made of the same data. Another cluster, namespace or OdgmBackup has its own, and
// so has a collection that was created again or that lost a partition's stores: backups of new,
// empty data never push out those of the data that was lost.
import { utf8Encode } from "#api/base/index.ts";
import { sha256 } from "#api/meta/index.ts";
import type { BackupOwner } from "#api/workload/oaas/programs/backup.ts";

import type { BackupCollection, BackupHistory, BackupManifest } from "./manifest.ts";
import { outdatedBackups } from "./manifest.ts";

/** The name under which a restore chooses the backups that record no history. */
export const UNRECORDED_HISTORY = "unrecorded";

type Origin = Pick<BackupCollection, "name" | "stores">;

/** The maximum number of histories that a message lists. */
const LISTED_MAX = 10;

/** The history of a new backup of these collections, given the backups that the folder has. */
export function historyOf(
  owner: BackupOwner,
  collections: readonly Origin[],
  existing: readonly BackupManifest[],
): BackupHistory {
  const own = existing.filter(
    ({ history }) => history && ownerKey(history.owner) === ownerKey(owner),
  );
  for (const [name, backups] of byHistory(own)) {
    const pairs = backups
      .flatMap((backup) => backup.collections)
      .flatMap((then) => {
        const now = collections.find((one) => one.name === then.name);
        return now === undefined ? [] : [{ then, now }];
      });
    const continues = pairs.length > 0 && pairs.every(({ then, now }) => isSameData(then, now));
    if (continues) return { name, owner };
  }
  const origins = collections.map(({ name, stores }) => [name, stores]);
  return { name: digestOf([ownerKey(owner), origins]), owner };
}

/**
 * Returns the backups of one history to delete so that `keep` backups remain. The last backup of a
 * collection also remains when later backups no longer include that collection.
 */
export function outdatedIn(backups: readonly BackupManifest[], keep: number): readonly string[] {
  const lastOf = new Map<string, string>();
  for (const { id, collections } of backups.toSorted((a, b) => (a.id < b.id ? -1 : 1))) {
    for (const { name } of collections) lastOf.set(name, id);
  }
  const needed = new Set(lastOf.values());
  const ids = backups.map(({ id }) => id);
  return outdatedBackups(ids, keep).filter((id) => !needed.has(id));
}

/** A short name of the OdgmBackup that is unique across clusters. */
export function ownerKey({ cluster, namespace, name }: BackupOwner): string {
  return digestOf([cluster, namespace, name]);
}

/** Returns the key that identifies a store in a manifest, which contains no member identities. */
export function storeKey(incarnation: string): string {
  return digestOf(incarnation);
}

/**
 * Groups backups by the name of their history. The histories and the backups in each are sorted
 * newest first.
 */
export function byHistory(
  backups: readonly BackupManifest[],
): ReadonlyMap<string, readonly BackupManifest[]> {
  const histories = new Map<string, BackupManifest[]>();
  for (const backup of backups.toSorted((a, b) => (a.id < b.id ? 1 : -1))) {
    const name = backup.history?.name ?? UNRECORDED_HISTORY;
    const known = histories.get(name);
    if (known === undefined) histories.set(name, [backup]);
    else known.push(backup);
  }
  return histories;
}

/** Lists the histories of these backups with the details that a user needs to choose one. */
export function describeHistories(backups: readonly BackupManifest[], max = LISTED_MAX): string {
  const lines = [...byHistory(backups)].flatMap(([name, all]) =>
    all.slice(0, 1).map((newest) => {
      const owner = newest.history?.owner;
      const by = owner === undefined ? "" : `by ${owner.namespace}/${owner.name}, `;
      const { objects } = sizeOf(newest);
      return `${name} (${by}backups: ${all.length}, newest: ${newest.id}, its objects: ${objects})`;
    }),
  );
  const more = lines.length > max ? [`and ${lines.length - max} older ones in the Job's log`] : [];
  return [...lines.slice(0, max), ...more].join("; ");
}

/** Returns the numbers of objects, pending calls and bytes in a backup. */
export function sizeOf({ collections }: Pick<BackupManifest, "collections">): {
  readonly objects: number;
  readonly pendingCalls: number;
  readonly bytes: number;
} {
  const size = { objects: 0, pendingCalls: 0, bytes: 0 };
  for (const { objects, pendingCalls = 0, bytes } of collections.flatMap(({ files }) => files)) {
    size.objects += objects;
    size.pendingCalls += pendingCalls;
    size.bytes += bytes;
  }
  return size;
}

/**
 * Whether two origins describe the same data: every partition that both have still has one of its
 * earlier stores.
 */
function isSameData({ stores: then = [] }: Origin, { stores: now = [] }: Origin): boolean {
  return (
    then.length > 0 &&
    then.every((stores, partition) => now[partition]?.some((one) => stores.includes(one)) ?? true)
  );
}

function digestOf(value: unknown): string {
  const bytes = sha256(utf8Encode(JSON.stringify(value))).subarray(0, 6);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
