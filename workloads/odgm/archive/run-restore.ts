// One restore: the objects of a backup into collections that have none. Every file is checked
// before the first object is written. The partitions need not be as many as they were: an object
// goes to the one that owns it now.
import type { Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { JobReport } from "#api/workload/backup.ts";
import type { BackupCollection, BackupManifest } from "#workloads/core/backup/index.ts";
import {
  chooseBackup,
  MANIFEST_NAME,
  parseManifest,
  timeOfId,
} from "#workloads/core/backup/index.ts";

import type { Members } from "./members.ts";
import { checkFile, readPartition } from "./partition-file.ts";
import { RestoreTarget } from "./restore-target.ts";
import { sizeOf } from "./run-backup.ts";
import type { BackupStore } from "./store.ts";

/** What a run needs. */
export interface RestoreRun {
  readonly store: BackupStore;
  readonly collections: readonly Members[];
  /** See `BackupJob`. */
  readonly restore: number;
  readonly at: string | undefined;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/** See the top of the file. Throws what stood in the way; it can be run again. */
export async function runRestore(run: RestoreRun): Promise<JobReport & { readonly kind: "done" }> {
  const { store, log } = run;
  const manifest = await findBackup(run);
  const pairs = run.collections.map((members) => {
    const found = manifest.collections.find(({ name }) => name === members.name);
    if (found !== undefined) return { members, found };
    const names = manifest.collections.map(({ name }) => name).join(", ");
    throw new Error(`backup ${manifest.id} has no collection ${members.name}; it has ${names}`);
  });
  const chosen = pairs.map(({ found }) => found);
  for (const { files } of chosen) {
    for (const file of files) await checkFile(store, `${manifest.id}/${file.path}`, file);
  }
  for (const { members, found } of pairs) {
    await restoreCollection(run, { id: manifest.id, members, found });
    log.info("collection restored", { collection: members.name, backup: manifest.id });
  }
  const size = sizeOf({ collections: chosen });
  return { kind: "done", backup: manifest.id, at: manifest.startedAt, ...size };
}

async function findBackup({ store, at }: RestoreRun): Promise<BackupManifest> {
  const manifests = new Map<string, string>();
  for (const id of await store.folders()) {
    if (timeOfId(id) === undefined) continue;
    const text = await store.readText(`${id}/${MANIFEST_NAME}`);
    if (text !== undefined) manifests.set(id, text);
  }
  const ids = [...manifests.keys()].toSorted();
  const id = chooseBackup(ids, at === undefined ? undefined : Date.parse(at));
  if (id === undefined) {
    const first = ids[0];
    const has = first === undefined ? "it has none at all" : `the oldest is ${first}`;
    const by = at === undefined ? "" : ` that was begun by ${at}`;
    throw new Error(`${store.place} has no finished backup${by}: ${has}`);
  }
  const parsed = parseManifest(manifests.get(id) ?? "");
  if (parsed.kind === "ok") return parsed.manifest;
  throw new Error(
    `${store.place}: ${MANIFEST_NAME} of backup ${id} cannot be used: ${parsed.problem}`,
  );
}

async function restoreCollection(
  run: RestoreRun,
  of: { readonly id: string; readonly members: Members; readonly found: BackupCollection },
): Promise<void> {
  const { id, members, found } = of;
  const spec = await members.settled();
  const problem = mismatchOf(found, spec);
  if (problem !== undefined) throw new Error(`collection ${members.name}: ${problem}`);
  const attempt = Math.floor(run.nowMs() / 1000);
  const target = new RestoreTarget({ members, spec, restore: run.restore, attempt });
  await target.begin();
  for (const { path, partition } of found.files) {
    for await (const { records } of readPartition(run.store, `${id}/${path}`)) {
      for (const record of records) await target.add(record, partition);
    }
  }
  await target.finish();
}

/** Why the collection cannot take what is in the backup; undefined: it can. */
export function mismatchOf(
  backup: Pick<BackupCollection, "shardType" | "partitioning" | "partitions">,
  spec: Pick<CollectionSpec, "shardType" | "partitioning" | "partitions">,
): string | undefined {
  const merges = (type: string): boolean => type === "Mst";
  if (merges(backup.shardType) !== merges(spec.shardType)) {
    const other = `shardType ${spec.shardType} keeps objects in another form`;
    return `${other}; restore into a collection of shardType ${backup.shardType}`;
  }
  if (backup.partitioning !== spec.partitioning) {
    const its = backup.partitioning;
    return `its partitioning is ${spec.partitioning}, that of the backup ${its}`;
  }
  if (spec.partitioning === "Explicit" && spec.partitions.length < backup.partitions) {
    const count = `${spec.partitions.length} partitions, the backup ${backup.partitions}`;
    return `it has ${count}: with partitioning Explicit it needs as many`;
  }
  return undefined;
}
