// One backup: a file for each partition, as it was at one moment while it served, and at the end
// the manifest that makes a backup of them. Then the oldest ones go.
import type { Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { JobReport } from "#api/workload/backup.ts";
import type { BackupCollection, BackupFile, BackupManifest } from "#workloads/core/backup/index.ts";
import {
  BACKUP_FORMAT,
  encodeManifest,
  idOf,
  MANIFEST_NAME,
  outdatedBackups,
  partitionPath,
  timeOfId,
} from "#workloads/core/backup/index.ts";

import type { Members } from "./members.ts";
import { writePartition } from "./partition-file.ts";
import type { BackupStore } from "./store.ts";
import { textChunks } from "./store.ts";

/** What a run needs. */
export interface BackupRun {
  readonly store: BackupStore;
  readonly collections: readonly Members[];
  readonly keep: number;
  readonly nowMs: () => number;
  readonly version: string;
  readonly log: Logger;
}

/** Longest time for one partition. */
const EXPORT_MS = 24 * 3_600_000;
/** Files that are written at the same time. */
const AT_ONCE = 2;
/** Slots that moved meanwhile: the collection is copied anew so often. */
const ATTEMPTS_MAX = 3;
/** What a run left that did not end is removed after so long: until then another may be at work. */
const UNFINISHED_MS = 24 * 3_600_000;

/** See the top of the file. Throws what stood in the way; then there is no new backup. */
export async function runBackup(run: BackupRun): Promise<JobReport & { readonly kind: "done" }> {
  const { store, log, nowMs, version } = run;
  const startedMs = nowMs();
  const id = idOf(startedMs);
  if ((await store.folders()).includes(id)) {
    throw new Error(`${store.place} has a backup ${id} already: two runs began in one second`);
  }
  const collections: BackupCollection[] = [];
  for (const members of run.collections) {
    const copied = await copyCollection(run, id, members);
    const objects = copied.files.reduce((sum, file) => sum + file.objects, 0);
    log.info("collection copied", { collection: members.name, objects });
    collections.push(copied);
  }
  const startedAt = new Date(startedMs).toISOString();
  const finishedAt = new Date(nowMs()).toISOString();
  const manifest: BackupManifest = {
    ...{ format: BACKUP_FORMAT, id, startedAt, finishedAt, program: version, collections },
  };
  await store.write(`${id}/${MANIFEST_NAME}`, textChunks(encodeManifest(manifest)));
  await prune(run, id);
  return { kind: "done", backup: id, at: startedAt, ...sizeOf(manifest) };
}

/** Objects and bytes of a backup. */
export function sizeOf({ collections }: Pick<BackupManifest, "collections">): {
  readonly objects: number;
  readonly bytes: number;
} {
  const files = collections.flatMap((collection) => collection.files);
  const sum = (of: (file: BackupFile) => number): number =>
    files.reduce((total, file) => total + of(file), 0);
  return { objects: sum(({ objects }) => objects), bytes: sum(({ bytes }) => bytes) };
}

async function copyCollection(
  run: BackupRun,
  id: string,
  members: Members,
): Promise<BackupCollection> {
  for (let attempt = 1; ; attempt += 1) {
    const spec = await members.settled();
    const files = await copyPartitions(run, { id, members, spec });
    // An object whose slot moved meanwhile may be in two files or in none.
    if (placesOf(await members.settled()) !== placesOf(spec)) {
      if (attempt < ATTEMPTS_MAX) continue;
      throw new Error(`collection ${members.name}: its slots moved during ${attempt} attempts`);
    }
    const { collection, shardType, partitioning, partitions } = spec;
    const shape = { collection, shardType, partitioning, partitions: partitions.length };
    return { name: members.name, ...shape, files };
  }
}

async function copyPartitions(
  { store, nowMs, log }: BackupRun,
  of: { readonly id: string; readonly members: Members; readonly spec: CollectionSpec },
): Promise<readonly BackupFile[]> {
  const { id, members, spec } = of;
  const waiting = spec.partitions.map(({ partition }) => partition);
  const files: BackupFile[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const partition = next;
      const path = partitionPath(members.name, partition);
      const file = await members.lead(spec, partition, async (client) => {
        const at = new Date(nowMs()).toISOString();
        const request = { collection: members.collection, partition };
        const parts = client.export(request, { timeoutMs: EXPORT_MS });
        return { at, ...(await writePartition(store, `${id}/${path}`, parts)) };
      });
      log.debug("partition copied", { collection: members.name, partition, bytes: file.bytes });
      files.push({ partition, path, ...file });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return files.toSorted((a, b) => a.partition - b.partition);
}

/** Where objects are, as text. */
function placesOf({ partitions, slots }: CollectionSpec): string {
  const spans = slots.map(({ first, last, partition }) => `${first}-${last}:${partition}`);
  return `${partitions.length} ${spans.join()}`;
}

/** There is a new good one: the oldest beyond those that stay go, and what was never finished. */
async function prune(run: BackupRun, newest: string): Promise<void> {
  const { store, keep, log, nowMs } = run;
  const good: string[] = [];
  const unfinished: string[] = [];
  for (const id of await store.folders()) {
    const startedMs = timeOfId(id);
    if (startedMs === undefined) continue;
    const isGood = (await store.readText(`${id}/${MANIFEST_NAME}`)) !== undefined;
    if (isGood) good.push(id);
    else if (startedMs < nowMs() - UNFINISHED_MS) unfinished.push(id);
  }
  for (const id of [...outdatedBackups(good, keep), ...unfinished]) {
    if (id === newest) continue;
    await store.remove(id);
    log.info("backup removed", { backup: id });
  }
}
