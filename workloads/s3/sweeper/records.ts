// The entries of the index that belong to the sweeper: its election, the report of its last scan,
// and the operator's record of backups.
import type { S3BackupRecord, S3ScanReport } from "#api/workload/s3/s3-admin.ts";
import { plainCodec, STORE_KEY } from "#workloads/core/s3/layout/entries.ts";

import { IndexError, type Index } from "../index/port.ts";

/** The key of the entry that names the elected sweeper. */
export const ELECTION_KEY = "sweeper/election";
/** The report of the last complete scan. */
export const REPORT_KEY = "sweeper/report";
/** The key of the backup record. While it is absent, no segment is deleted. */
export const BACKUPS_KEY = "sweeper/backups";

/** The findings of the last sweep. Lists of names hold the first 100. */
export interface SweepReport extends S3ScanReport {
  readonly startedMs: number;
  /** Objects, parts and uploads that the scan read. */
  readonly entries: number;
  /** Space that referenced chunks occupy, with padding. */
  readonly liveBytes: number;
  /** Sizes of the unreferenced segments that wait for `reclaimDelay` or for a backup. */
  readonly reclaimableBytes: number;
  /** The share of `reclaimableBytes` that waits only for a backup. */
  readonly awaitingBackupBytes: number;
  /** Volumes that the index does not record. They are never deleted. */
  readonly unknownNames: readonly string[];
  /** Segments that entries refer to and that do not exist. */
  readonly missingNames: readonly string[];
}

/** The value under `ELECTION_KEY`. The token is new at every beat. */
export const ELECTION = plainCodec<{ readonly holder: string; readonly token: string }>("election");
/** The codec of the value under `REPORT_KEY`. */
export const REPORT = plainCodec<SweepReport>("report");
/** The codec of the value under `BACKUPS_KEY`. */
export const BACKUPS = plainCodec<S3BackupRecord>("backups");

/** Reads the last report; undefined before the first sweep. Throws IndexError. */
export async function readSweepReport(index: Index): Promise<SweepReport | undefined> {
  const value = await index.get(REPORT_KEY);
  return value === undefined ? undefined : REPORT.decode(value);
}

/** Reads the record that `recordBackups` last wrote. Throws IndexError. */
export async function readBackups(index: Index): Promise<S3BackupRecord | undefined> {
  const value = await index.get(BACKUPS_KEY);
  return value === undefined ? undefined : BACKUPS.decode(value);
}

/** Throws IndexError, also for an index without a store marker, which must stay empty. */
export async function recordBackups(index: Index, record: S3BackupRecord): Promise<void> {
  const marker = await index.get(STORE_KEY);
  if (marker !== undefined) {
    const conditions = [{ key: STORE_KEY, equals: marker }];
    const set = [{ key: BACKUPS_KEY, value: BACKUPS.encode(record) }];
    if ((await index.commit({ conditions, set, remove: [] })).committed) return;
  }
  throw new IndexError("UNAVAILABLE", "the index is empty; initialize or restore it first");
}
