// Surveys a class's folder before any blob in it is deleted. Beside blobs and their marks, it
// holds two kinds of empty objects; times are seconds since 1970:
//
//   f1-OWNER.shared1-OTHER       the collection OTHER may name blobs of OWNER, as after a restore
//   f1-OWNER.scans1-SINCE-LAST   OWNER has scanned regularly from SINCE to LAST
import { parseBlobName } from "#api/workload/oaas/classes/files.ts";

import type { BlobFolder, GroupedFolder } from "./bucket.ts";

/** An unbroken series of scans, by the times at which they ended. */
export interface Series {
  readonly sinceMs: number;
  readonly lastMs: number;
}

/** The folder as one owner sees it. */
export interface Survey {
  /** The other owners whose blobs this collection references. */
  readonly lenders: ReadonlySet<string>;
  /**
   * Another collection that may reference this owner's blobs, and the key that is evidence of that.
   */
  readonly sharer: { readonly owner: string; readonly key: string } | undefined;
  /** This owner's records, latest first. There are several if a pass was interrupted. */
  readonly series: readonly Series[];
}

const BLOBS = /^f1-([0-9a-f]{12})-$/;
const SHARED = /^f1-([0-9a-f]{12})\.shared1-([0-9a-f]{12})$/;
const SCANS = /^f1-([0-9a-f]{12})\.scans1-(\d{1,12})-(\d{1,12})$/;

/** The key with which `borrower` prevents `lender` from deleting blobs. */
export function sharedKeyOf(lender: string, borrower: string): string {
  return `f1-${lender}.shared1-${borrower}`;
}

/**
 * Prevents every other owner of blobs in the folder from deleting them. This costs one short
 * listing.
 */
export async function announceSharer(folder: GroupedFolder, owner: string): Promise<void> {
  for await (const group of folder.groups("f1-")) {
    const [, other = owner] = BLOBS.exec(group) ?? [];
    if (other !== owner) await folder.touch(sharedKeyOf(other, owner));
  }
}

/** The key that records a series. */
export function seriesKeyOf(owner: string, { sinceMs, lastMs }: Series): string {
  return `f1-${owner}.scans1-${Math.ceil(sinceMs / 1000)}-${Math.ceil(lastMs / 1000)}`;
}

/**
 * Lists the whole folder. A collection that has issued a blob after this owner's oldest one counts
 * as a sharer too, because it may be a restored copy that never scans. One that had stopped by
 * then is a predecessor, and cannot name this owner's blobs.
 */
export async function surveyFolder(
  folder: BlobFolder,
  owner: string,
  isUsed: (name: string) => boolean,
): Promise<Survey> {
  const lenders = new Set<string>();
  const series: Series[] = [];
  let sharer: Survey["sharer"];
  let oldestOwnMs = Infinity;
  let newestOther: { owner: string; key: string; atMs: number } | undefined;
  for await (const key of folder.list("f1-")) {
    const [, lender, borrower = ""] = SHARED.exec(key) ?? [];
    if (lender === owner) sharer = { owner: borrower, key };
    const [, scanner, since, last] = SCANS.exec(key) ?? [];
    if (scanner === owner) {
      series.push({ sinceMs: Number(since) * 1000, lastMs: Number(last) * 1000 });
    }
    const blob = parseBlobName(key);
    if (blob?.owner === owner) oldestOwnMs = Math.min(oldestOwnMs, blob.issuedAtMs);
    if (blob === undefined || blob.owner === owner) continue;
    if (isUsed(key)) lenders.add(blob.owner);
    if (blob.issuedAtMs > (newestOther?.atMs ?? -Infinity)) {
      newestOther = { owner: blob.owner, key, atMs: blob.issuedAtMs };
    }
  }
  if (newestOther !== undefined && newestOther.atMs >= oldestOwnMs) sharer ??= newestOther;
  return { lenders, sharer, series: series.toSorted((a, b) => b.lastMs - a.lastMs) };
}
