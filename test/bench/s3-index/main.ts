// Whether three replicas of odgm carry the index of a large S3 store. Linux only.
//   npm run bench -- s3-index [--entries 100000]
// Loads entries in batches, lists them all, and replaces a member while clients write. Prints one
// JSON line for each phase. `anonymousMiB` is the memory that a member needs at the most, sampled
// twice a second; `residentMiB` also counts its mapped file, which the kernel can reclaim.
import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";

import { assert } from "#api/base/index.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";
import type { Index } from "#workloads/s3/index/port.ts";

const BATCH_ENTRIES = 1000;
/** About the entry of a small object with its content type and one chunk. */
const VALUE_BYTES = 200;
const WRITERS = 16;

/** Keys arrive in random order, which is the worst case for the store. */
function keyOf(number: number): string {
  const folder = createHash("md5").update(String(number)).digest("hex").slice(0, 16);
  return `o/0123456789abcdef/pictures/${folder}/${number}.jpg`;
}

async function load(index: Index, entries: number): Promise<object> {
  let next = 0;
  const loader = async (): Promise<void> => {
    while (next < entries) {
      const first = next;
      next = Math.min(entries, first + BATCH_ENTRIES);
      const value = randomBytes(VALUE_BYTES);
      const set = Array.from({ length: next - first }, (_, at) => ({
        key: keyOf(first + at),
        value,
      }));
      await index.commit({ conditions: [], set, remove: [] });
    }
  };
  await Promise.all([loader(), loader()]);
  return { entries };
}

async function list(index: Index, entries: number): Promise<object> {
  const pagesMs: number[] = [];
  let listed = 0;
  let after: string | undefined;
  for (let more = true; more;) {
    const startedAtMs = performance.now();
    const page = await index.scan({ prefix: "o/", after, limit: 1000 });
    pagesMs.push(Math.round(performance.now() - startedAtMs));
    listed += page.entries.length;
    after = page.entries.at(-1)?.key;
    more = page.more;
  }
  assert(listed === entries, `${listed} of ${entries} entries were listed`);
  pagesMs.sort((a, b) => a - b);
  return { pageMsMedian: pagesMs[pagesMs.length >> 1], pageMsMax: pagesMs.at(-1) };
}

async function replaceUnderLoad(bed: IndexBed, index: Index): Promise<object> {
  const stop = new AbortController();
  let [writes, writeMsMax] = [0, 0];
  const writer = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      const key = `n/${randomBytes(16).toString("hex")}`;
      const set = [{ key, value: randomBytes(VALUE_BYTES) }];
      const startedAtMs = performance.now();
      const outcome = await index.commit({
        conditions: [{ key, equals: undefined }],
        set,
        remove: [],
      });
      assert(outcome.committed, "a write that is repeated runs once");
      writeMsMax = Math.max(writeMsMax, Math.round(performance.now() - startedAtMs));
      writes += 1;
    }
  };
  const replaced = bed.replaceMember(3_600_000).finally(() => stop.abort());
  await Promise.all([replaced, ...Array.from({ length: WRITERS }, writer)]);
  return { writes, writeMsMax };
}

/** Runs a phase, and prints its figures with its time and the peak memory of each member. */
async function measure(bed: IndexBed, phase: string, run: () => Promise<object>): Promise<void> {
  const peaks = { anonymousMiB: [0, 0, 0], residentMiB: [0, 0, 0] };
  const sample = (): void => {
    for (const { ordinal, odgm } of bed.grid.pods) {
      const { pid, exitCode, signalCode } = odgm.child;
      if (exitCode !== null || signalCode !== null) continue;
      const text = readFileSync(`/proc/${String(pid)}/status`, "utf8");
      const raise = (list: number[], field: string): void => {
        const kibibytes = Number(new RegExp(`${field}:\\s+(\\d+)`).exec(text)?.[1] ?? 0);
        list[ordinal] = Math.max(list[ordinal] ?? 0, Math.round(kibibytes / 1024));
      };
      raise(peaks.anonymousMiB, "RssAnon");
      raise(peaks.residentMiB, "VmRSS");
    }
  };
  const timer = setInterval(sample, 500);
  const startedAtMs = performance.now();
  const figures = await run().finally(() => clearInterval(timer));
  const seconds = Math.round((performance.now() - startedAtMs) / 100) / 10;
  sample();
  console.log(JSON.stringify({ phase, seconds, ...figures, ...peaks }));
}

const { values } = parseArgs({ options: { entries: { type: "string", default: "100000" } } });
const entries = Number(values.entries);
if (!Number.isSafeInteger(entries) || entries < 1) {
  throw new Error(`--entries must be a positive integer, not "${values.entries}"`);
}
const bed = await IndexBed.start({ logBytesMax: String(256 << 20), logEntriesMax: "1000000" });
try {
  const index = await bed.open();
  await measure(bed, "load", () => load(index, entries));
  await measure(bed, "list", () => list(index, entries));
  await measure(bed, "replace", () => replaceUnderLoad(bed, index));
} finally {
  await bed.close();
}
