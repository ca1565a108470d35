// The list of each bucket's unreadable objects in the index: a summary, and pages that fit into
// the status of an S3Bucket. Pages are replaced one by one, so they are no snapshot during a scrub.
import type { S3DamagedObject } from "#api/rawstor/v1alpha1/index.ts";
import type { S3DamageReport } from "#api/workload/s3/s3-admin.ts";
import { liveBucketKey, plainCodec } from "#workloads/core/s3/layout/entries.ts";

import { type Index, IndexError } from "../index/port.ts";
import { scanAll } from "../store/scan.ts";
import type { Term } from "./election.ts";

/** The limits of a page. `bytes` counts the keys as JSON. */
export const DAMAGE_PAGE = { items: 500, bytes: 32 * 1024 } as const;

/**
 * An outage of targets can make every object unreadable, and a second copy of all keys could fill
 * the index. Objects beyond these pages are only counted, but each bucket gets its first page.
 */
const PAGES_MAX = { bucket: 200, store: 1000 } as const;

const PREFIX = "sweeper/damage/";
/** Summaries sort before pages, so they are also removed first. */
const SUMMARIES = `${PREFIX}bucket/`;
const SUMMARY = plainCodec<Omit<S3DamageReport, "page" | "items">>("damage");
const PAGE = plainCodec<readonly S3DamagedObject[]>("damage page");

const pageKey = (bucketId: string, page: number): string => `${PREFIX}page/${bucketId}/${page}`;

/** A page of a bucket's list, or the last if it has fewer; undefined without a list. */
export async function readDamage(
  index: Index,
  bucketId: string,
  wanted: number,
): Promise<S3DamageReport | undefined> {
  const value = await index.get(SUMMARIES + bucketId);
  if (value === undefined) return undefined;
  const summary = SUMMARY.decode(value);
  const page = Math.min(wanted, summary.pages);
  const items = await index.get(pageKey(bucketId, page));
  return { ...summary, page, items: items === undefined ? [] : PAGE.decode(items) };
}

/** The unreadable objects in the buckets that still exist, and those with the cause Unavailable. */
export async function countDamagedObjects(
  index: Index,
): Promise<{ readonly objects: number; readonly unavailable: number }> {
  const sum = { objects: 0, unavailable: 0 };
  for await (const { key, value } of scanAll(index, SUMMARIES)) {
    const live = await index.get(liveBucketKey(key.slice(SUMMARIES.length)));
    if (live === undefined) continue;
    const { objects, unavailable = 0 } = SUMMARY.decode(value);
    sum.objects += objects;
    sum.unavailable += unavailable;
  }
  return sum;
}

/** Replaces all lists with the findings of one scrub. It holds one page of keys at a time. */
export class DamageWriter {
  readonly #index: Index;
  readonly #term: Term;
  readonly #checkedMs: number;
  /** The entries that this scrub has written or confirmed. `finish` removes the others. */
  readonly #kept = new Set<string>();
  /** The pages of the buckets that `write` has finished. */
  #pages = 0;

  constructor(index: Index, term: Term, checkedMs: number) {
    this.#index = index;
    this.#term = term;
    this.#checkedMs = checkedMs;
  }

  /** Writes the list of one bucket, and returns the number of its unreadable objects. */
  async write(bucketId: string, found: AsyncIterable<S3DamagedObject>): Promise<number> {
    const summary = { objects: 0, unavailable: 0, pages: 0, checkedMs: this.#checkedMs };
    const pagesMax = Math.max(1, Math.min(PAGES_MAX.bucket, PAGES_MAX.store - this.#pages));
    for await (const page of pagesOf(found)) {
      summary.objects += page.length;
      summary.unavailable += page.filter(({ cause }) => cause === "Unavailable").length;
      if (summary.pages === pagesMax) continue;
      summary.pages += 1;
      await this.#set(pageKey(bucketId, summary.pages), PAGE.encode(page));
    }
    this.#pages += summary.pages;
    if (summary.objects > 0) await this.#set(SUMMARIES + bucketId, SUMMARY.encode(summary));
    return summary.objects;
  }

  /** Removes what is left of earlier lists. */
  async finish(): Promise<void> {
    for await (const entries of this.#term.pages(PREFIX)) {
      const remove = entries.map(({ key }) => key).filter((key) => !this.#kept.has(key));
      if (remove.length > 0) await this.#term.commit({ remove });
    }
  }

  async #set(key: string, value: Uint8Array): Promise<void> {
    this.#kept.add(key);
    const stored = await this.#index.get(key);
    if (stored !== undefined && Buffer.compare(stored, value) === 0) return;
    if ((await this.#term.commit({ set: [{ key, value }] })).committed) return;
    throw new IndexError("FULL", "no room to list the damaged objects; raise spec.index.size");
  }
}

async function* pagesOf(found: AsyncIterable<S3DamagedObject>): AsyncGenerator<S3DamagedObject[]> {
  let page: S3DamagedObject[] = [];
  let pageBytes = 0;
  for await (const item of found) {
    const bytes = Buffer.byteLength(JSON.stringify(item.key));
    if (page.length === DAMAGE_PAGE.items || pageBytes + bytes > DAMAGE_PAGE.bytes) {
      yield page;
      [page, pageBytes] = [[], 0];
    }
    page.push(item);
    pageBytes += bytes;
  }
  if (page.length > 0) yield page;
}
