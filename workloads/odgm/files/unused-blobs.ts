// Deletes the blobs that no entry names any more. Backups may still name them, so a blob goes only
// after two complete scans, far apart, have found no reference. The first scan leaves a mark in the
// bucket, an empty object that is listed directly after the blob:
//
//   NAME.unused1-SECONDS     SECONDS since 1970, when that scan had ended
//
// A scan is not a snapshot. That is safe because a name cannot be written to an entry once it is an
// hour old, and younger blobs are left alone. A restore can bring a name back; the next scan then
// removes the mark. So the time of a mark counts only while scans follow each other closely, and
// nothing is deleted while another collection may name the blobs (folder-survey.ts).
import { parseBlobName } from "#api/workload/oaas/classes/files.ts";

import type { BlobFolder } from "./bucket.ts";
import type { Series, Survey } from "./folder-survey.ts";
import { seriesKeyOf, sharedKeyOf, surveyFolder } from "./folder-survey.ts";

/** A complete scan of a collection. */
export interface Scan {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** The number of objects that the scan has seen. */
  readonly objects: number;
  /** Whether an entry references the blob. False positives are possible. */
  readonly isUsed: (name: string) => boolean;
}

/** The owner of the blobs to remove, and how long after their mark they are removed. */
export interface Retention {
  /**
   * The owner part in the names of this collection's blobs. The blobs of other collections are
   * never touched.
   */
  readonly owner: string;
  readonly keptMs: number;
}

/** The number of blobs that one pass has marked and deleted. */
export interface Cleared {
  marked: number;
  deleted: number;
}

/**
 * Blobs younger than this are never deleted, because an object may still come to refer to them: a
 * client has an hour to upload a blob and store its name. The rest is a margin for clock skew.
 */
const YOUNG_MS = 86_400_000;
/** After a longer pause between two scans, all marks count from the later scan. */
const PAUSE_MS_MAX = 3 * 86_400_000;
const MARK = /^(.+)\.unused1-(\d{1,12})$/;

/**
 * One pass over the folder; it can be repeated at any point. Passes on the folder's errors, and
 * also throws if another collection shares the folder.
 */
export async function clearUnused(
  folder: BlobFolder,
  scan: Scan,
  retention: Retention,
): Promise<Cleared> {
  const { owner } = retention;
  // A collection without objects may be waiting for its restore.
  if (scan.objects === 0) return { marked: 0, deleted: 0 };
  const { lenders, sharer, series } = await surveyFolder(folder, owner, scan.isUsed);
  for (const lender of lenders) await folder.touch(sharedKeyOf(lender, owner));
  if (sharer !== undefined) {
    throw new Error(
      `the key ${sharer.key} shows that another collection uses the same files.folder; ` +
        adviceOn(sharer, lenders.has(sharer.owner)),
    );
  }
  const [latest] = series;
  const isUnbroken = latest !== undefined && scan.startedAtMs - latest.lastMs <= PAUSE_MS_MAX;
  const now = { sinceMs: isUnbroken ? latest.sinceMs : scan.endedAtMs, lastMs: scan.endedAtMs };
  const cleared = await markAndDelete(folder, scan, retention, now);
  const record = seriesKeyOf(owner, now);
  await folder.touch(record);
  for (const key of series.map((earlier) => seriesKeyOf(owner, earlier))) {
    if (key !== record) await folder.remove(key);
  }
  return cleared;
}

function adviceOn({ owner, key }: NonNullable<Survey["sharer"]>, isLender: boolean): string {
  if (!isLender) return `if it is gone for good, delete the keys that contain ${owner}`;
  const keep = "keep its blobs, because this class names some of them";
  const isBlob = parseBlobName(key) !== undefined;
  return isBlob ? keep : `if it is gone for good, delete only that key and ${keep}`;
}

async function markAndDelete(
  folder: BlobFolder,
  scan: Scan,
  { owner, keptMs }: Retention,
  { sinceMs }: Series,
): Promise<Cleared> {
  const cleared = { marked: 0, deleted: 0 };
  for await (const { name, marks } of blobsOf(folder, owner)) {
    const isYoung = (parseBlobName(name)?.issuedAtMs ?? Infinity) > scan.startedAtMs - YOUNG_MS;
    const isKept = isYoung || scan.isUsed(name);
    if (!isKept && marks.length === 0) {
      await folder.touch(`${name}.unused1-${Math.ceil(scan.endedAtMs / 1000)}`);
      cleared.marked += 1;
    }
    const isDue =
      marks.length > 0 &&
      marks.every(({ atMs }) => Math.max(atMs, sinceMs) + keptMs <= scan.startedAtMs);
    if (!isKept && !isDue) continue;
    if (!isKept) {
      await folder.remove(name);
      cleared.deleted += 1;
    }
    for (const { key } of marks) await folder.remove(key);
  }
  return cleared;
}

interface Blob {
  readonly name: string;
  readonly marks: { readonly key: string; readonly atMs: number }[];
}

/**
 * Yields the owner's blobs with their marks, and also the marks whose blob is gone. Other keys are
 * skipped.
 */
async function* blobsOf(folder: BlobFolder, owner: string): AsyncGenerator<Blob> {
  let blob: Blob | undefined;
  for await (const key of folder.list(`f1-${owner}-`)) {
    const [, name = key, seconds] = MARK.exec(key) ?? [];
    if (parseBlobName(name)?.owner !== owner) continue;
    if (blob !== undefined && blob.name !== name) yield blob;
    if (blob?.name !== name) blob = { name, marks: [] };
    if (seconds !== undefined) blob.marks.push({ key, atMs: Number(seconds) * 1000 });
  }
  if (blob !== undefined) yield blob;
}
