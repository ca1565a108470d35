// Fills an index with the entries of small objects, lists them, and writes beside a replacement.
import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { assert } from "#api/base/index.ts";
import type { IndexBed } from "#test/conformance/s3/index-bed.ts";
import { OBJECT, objectKey, objectPrefix } from "#workloads/core/s3/layout/entries.ts";
import type { Index } from "#workloads/s3/index/port.ts";

const BUCKET = "0123456789abcdef";
const BATCH_ENTRIES = 1000;
const PROGRESS_ENTRIES = 250_000;
const FOLDERS = 100;
const PAGE_ENTRIES = 1000;
const SAMPLED_PAGES = 100;
const WRITERS = 16;
const WRITER_PAUSE_MS = 100;
const REPLACE_MS_MAX = 3_600_000;

/** Keys ascend within each folder, as those with a date do, and all folders grow at once. */
function keyOf(number: number): string {
  const name = String(number).padStart(10, "0");
  return objectKey(BUCKET, `pictures/camera-${number % FOLDERS}/2026/IMG_${name}.jpg`);
}

/** The entry of an object with one chunk, a checksum and a content type. */
function newValue(): Uint8Array {
  const hex = (bytes: number): string => randomBytes(bytes).toString("hex");
  const segment = { name: `main-${hex(10)}`, id: randomUUID() };
  const [bytes, hash] = [163_840, randomBytes(8).readBigUInt64BE()];
  return OBJECT.encode({
    version: hex(8),
    sizeBytes: bytes,
    modifiedMs: Date.now(),
    etag: hex(16),
    checksum: { algorithm: "CRC32", type: "FULL_OBJECT", value: randomBytes(4).toString("base64") },
    headers: [["content-type", "image/jpeg"]],
    content: {
      kind: "chunks",
      chunks: [{ segment, offset: 2 ** 30, storedBytes: bytes, bytes, hash, encoding: 0 }],
    },
  });
}

/** Adds the entries from `from` up to `to`, or until `stop`. Returns how many the index has. */
export async function load(
  index: Index,
  { from, to, stop }: { readonly from: number; readonly to: number; readonly stop: AbortSignal },
): Promise<{ readonly entries: number; readonly entryBytes: number }> {
  let next = from;
  const loader = async (): Promise<void> => {
    while (next < to && !stop.aborted) {
      const first = next;
      next = Math.min(to, first + BATCH_ENTRIES);
      if (first % PROGRESS_ENTRIES === 0) console.error(`${new Date().toISOString()} ${first}`);
      const value = newValue();
      const set = Array.from({ length: next - first }, (_, at) => ({
        key: keyOf(first + at),
        value,
      }));
      await index.commit({ conditions: [], set, remove: [] });
    }
  };
  await Promise.all([loader(), loader()]);
  return { entries: next, entryBytes: keyOf(to).length + newValue().byteLength };
}

/** Reads pages of 1,000 entries that start at places spread over the whole index. */
export async function listPages(index: Index, entries: number): Promise<object> {
  const pagesMs: number[] = [];
  for (let page = 0; page < SAMPLED_PAGES; page += 1) {
    const after = keyOf(Math.floor(entries / FOLDERS / SAMPLED_PAGES) * page * FOLDERS + page);
    const startedAtMs = performance.now();
    await index.scan({ prefix: objectPrefix(BUCKET), after, limit: PAGE_ENTRIES });
    pagesMs.push(Math.round(performance.now() - startedAtMs));
  }
  pagesMs.sort((a, b) => a - b);
  const pageMsMedian = pagesMs[pagesMs.length >> 1];
  return { pages: SAMPLED_PAGES, pageMsMedian, pageMsMax: pagesMs.at(-1) };
}

/** Reads all entries, as the sweeper does, and throws unless there are that many. */
export async function listAll(index: Index, entries: number): Promise<object> {
  let listed = 0;
  let after: string | undefined;
  for (let more = true; more;) {
    const page = await index.scan({ prefix: objectPrefix(BUCKET), after, limit: PAGE_ENTRIES });
    listed += page.entries.length;
    after = page.entries.at(-1)?.key;
    more = page.more;
  }
  assert(listed === entries, `${listed} of ${entries} entries were listed`);
  return { listed };
}

/** Replaces a member with an empty one while clients create entries with random keys. */
export async function replaceUnderLoad(bed: IndexBed, index: Index): Promise<object> {
  const stop = new AbortController();
  let [writes, writeMsMax] = [0, 0];
  const writer = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      const key = objectKey("fedcba9876543210", randomUUID());
      const conditions = [{ key, equals: undefined }];
      const startedAtMs = performance.now();
      const set = [{ key, value: newValue() }];
      const outcome = await index.commit({ conditions, set, remove: [] });
      assert(outcome.committed, "a write that is repeated runs once");
      writeMsMax = Math.max(writeMsMax, Math.round(performance.now() - startedAtMs));
      writes += 1;
      await delay(WRITER_PAUSE_MS);
    }
  };
  const replaced = bed.replaceMember(REPLACE_MS_MAX).finally(() => stop.abort());
  await Promise.all([replaced, ...Array.from({ length: WRITERS }, writer)]);
  return { writes, writeMsMax };
}
