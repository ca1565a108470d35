// One restore. Every file and every partition is checked before anything is changed. Then all
// collections go out of service, are filled, and serve again, so that a restored call never reaches
// a collection that is still to be restored. The number of partitions may differ from the backup's.
import { createHash } from "node:crypto";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { JobObject, JobReport, RestoreCallTerms } from "#api/workload/oaas/programs/backup.ts";
import { objectIdsOf } from "#api/workload/oaas/classes/object-ids.ts";
import type { BackupCollection, BackupFile } from "#workloads/core/grid/backup/index.ts";
import {
  describeHistories,
  hasDurableCalls,
  newestCallFormatOf,
  MANIFEST_NAME,
} from "#workloads/core/grid/backup/index.ts";
import { encodeRestored } from "#workloads/core/grid/invocations/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { checkDistinct, chooseCollection, chooseManifest, RefusedError } from "./choice.ts";
import { readFolders } from "./folders.ts";
import { heldHistory, hold, release, type Holder } from "./holds.ts";
import { holdClock } from "./job-clock.ts";
import { findLaterErasures, readMarkers, type ChosenBackup } from "./later-erasures.ts";
import type { Members } from "./members.ts";
import { checkFile, readPartition } from "./partition-file.ts";
import { RestoredCalls } from "./restore-calls.ts";
import { awaitObjectIds, checkObjectIds } from "./restore-ids.ts";
import { restoreObjects } from "./restore-objects.ts";
import { RestoreTarget } from "./restore-target.ts";
import { lacksCalls, reportOf } from "./run-backup.ts";

/** The inputs of a restore run; see `BackupJob`. */
export interface RestoreRun extends Holder, RestoreCallTerms {
  readonly collections: readonly Members[];
  readonly at: string | undefined;
  readonly finishedBy: string | undefined;
  readonly history: string | undefined;
  readonly replace: boolean;
  readonly objects?: readonly JobObject[] | undefined;
  readonly dryRun?: boolean | undefined;
}

/** One collection of the backup, and the collection into which it is restored. */
interface Step {
  readonly found: BackupCollection;
  readonly erasures: readonly BackupFile[];
  readonly members: Members;
  readonly target: RestoreTarget;
  readonly calls: RestoredCalls;
}

const WITHOUT_CALLS = "alarms and sends are missing: an older release made the backup without them";

/** Restores one backup. After any error but {@link RefusedError} it can be run again. */
export async function runRestore(run: RestoreRun): Promise<JobReport & { readonly kind: "done" }> {
  const { store, log } = run;
  const folders = await readFolders(store);
  log.info("backups found", { histories: describeHistories(folders.backups, Infinity) });
  const history = run.history ?? (await heldHistory(run, folders.backups));
  const manifest = chooseManifest(folders, { ...run, history, place: store.place });
  checkDistinct(manifest, run.collections);
  await hold({ ...run, nowMs: await holdClock(run) }, manifest.id);
  try {
    const report = await restoreFrom({ ...run, folders, manifest });
    await release(run, manifest.id);
    return report;
  } catch (cause: unknown) {
    // Release the backup only after a refusal. After other errors the next attempt needs it.
    if (cause instanceof RefusedError) await release(run, manifest.id);
    throw cause;
  }
}

async function restoreFrom(
  run: RestoreRun & ChosenBackup,
): Promise<JobReport & { readonly kind: "done" }> {
  const { store, log, manifest } = run;
  const restore = importNumber(run.restore, manifest.id);
  const { objects } = run;
  if (objects !== undefined) return await restoreObjects({ ...run, restore, objects });
  const steps: Step[] = [];
  for (const members of run.collections) {
    const found = chooseCollection(manifest, members);
    for (const file of found.files) await checkFile(store, `${manifest.id}/${file.path}`, file);
    const erasures = await findLaterErasures(run, members);
    const sent = { ...found, files: [...found.files, ...erasures] };
    const target = await targetOf({ ...run, restore }, members, sent);
    steps.push({
      found,
      erasures,
      members,
      target,
      calls: new RestoredCalls(run, manifest, target.spec),
    });
  }
  // An Mst class serves throughout, so it is replaced only while the others are out of service.
  steps.sort((a, b) => Number(a.found.shardType === "Mst") - Number(b.found.shardType === "Mst"));
  // Pruning that began before the hold was written removes the manifest first.
  if ((await store.readText(`${manifest.id}/${MANIFEST_NAME}`)) === undefined) {
    throw new Error(`${store.place}: backup ${manifest.id} was removed while it was checked`);
  }
  await beginAll(steps);
  for (const { found, erasures, target, calls } of steps) {
    for (const file of erasures) {
      for await (const markers of readMarkers(store, file))
        await target.add(markers, file.partition);
    }
    // A partition applies only the markers that it has stored.
    await target.flush();
    for (const { path, partition } of found.files) {
      for await (const { records } of readPartition(store, `${manifest.id}/${path}`)) {
        await target.add(calls.adapt(records), partition);
      }
    }
    if (calls.state !== undefined) await target.addToAll(encodeRestored(calls.state));
    await target.flush();
    log.info("collection loaded", { class: found.collection, backup: manifest.id });
  }
  for (const { target } of steps.toReversed()) await target.finish();
  const collections = steps.map(({ found }) => found);
  const report = reportOf({ ...manifest, collections });
  const warnings = new Set(steps.flatMap(({ calls }) => calls.warnings));
  if (lacksCalls(collections)) warnings.add(WITHOUT_CALLS);
  return warnings.size === 0 ? report : { ...report, warning: [...warnings].join("; ") };
}

/**
 * Partitions skip an import that they have finished. Its number includes the backup, so that a
 * retry that finds another backup replaces those partitions too, or is refused as NotEmpty.
 */
function importNumber(restore: number, backup: string): number {
  return Math.max(1, createHash("sha256").update(`${restore}/${backup}`).digest().readUIntBE(0, 6));
}

async function targetOf(
  { restore, replace, nowMs }: RestoreRun,
  members: Members,
  found: BackupCollection,
): Promise<RestoreTarget> {
  const spec = await members.settled();
  const problem = mismatchOf(found, spec);
  if (problem !== undefined) {
    throw new RefusedError("Invalid", `collection ${members.name}: ${problem}`);
  }
  const attempt = Math.floor(nowMs() / 1000);
  const withCalls = found.files.some(({ callRecords = 0 }) => callRecords > 0);
  const options = {
    members,
    spec,
    restore,
    attempt,
    withCalls,
    withDurableCalls: hasDurableCalls(found),
    callFormat: newestCallFormatOf(found),
    // A restored partition can receive slots from any file, so the floor covers all files.
    versionFloor: found.files.reduce((most, file) => Math.max(most, file.versionFloor ?? 0), 0),
  };
  await checkObjectIds(members, spec, objectIdsOf(found.objectIds), () =>
    new RestoreTarget({ ...options, replace: false }).check(),
  );
  return new RestoreTarget({ ...options, replace });
}

async function beginAll(steps: readonly Step[]): Promise<void> {
  const targets = steps.map(({ target }) => target);
  try {
    for (const target of targets) await target.check();
    for (const { found, members } of steps) {
      await awaitObjectIds(members, objectIdsOf(found.objectIds));
    }
    for (const target of targets) await target.begin();
  } catch (cause: unknown) {
    if (!(cause instanceof GrpcFailure) || cause.code !== "NOT_EMPTY") throw cause;
    // If a client wrote after the check, the partitions that have begun serve again, still empty.
    for (const target of targets) await target.finish();
    throw new RefusedError("NotEmpty", cause.message);
  }
}

/** Why the backup cannot be restored into the collection; undefined if it can. */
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
