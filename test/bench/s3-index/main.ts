// Measures whether three replicas of odgm carry the index of a large S3 store. Linux only.
//   npm run bench -- s3-index [--entries 1000000,10000000] [--replace SIZES] [--restore SIZES]
// At each size it lists some pages. At the sizes of --replace it replaces a member while clients
// write, and at those of --restore it makes a backup and restores it; both default to the first
// size. After either, and at the last size, it counts all entries with a scan.
// SIGUSR2 ends the loading at the size that it has reached.
// Each phase prints one JSON line. `anonymousMiB` is the memory that a member needs at the most;
// `residentMiB` also counts its mapped file, which the kernel can reclaim.
import { parseArgs } from "node:util";

import { bundle, nodeArgs, removeBundles } from "#test/bench/odgm/subject.ts";
import { GATEWAY } from "#test/conformance/odgm/support/members.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";

import { listAll, listPages, load, replaceUnderLoad } from "./entries.ts";
import { measure } from "./measure.ts";
import { backUp, restoreInterrupted } from "./restore.ts";

/** The client retries for this long, so that a busy machine does not end a long run. */
const RETRY_MS = 600_000;

const { values } = parseArgs({
  options: {
    entries: { type: "string", default: "100000" },
    replace: { type: "string" },
    restore: { type: "string" },
  },
});
const sizes = values.entries.split(",").map(Number);
if (!sizes.every((size, at) => Number.isSafeInteger(size) && size > (sizes[at - 1] ?? 0))) {
  throw new Error(`--entries must be ascending positive integers, not "${values.entries}"`);
}

function sizesOf(option: "replace" | "restore"): readonly number[] {
  const text = values[option];
  if (text === "none") return [];
  const chosen = text?.split(",").map(Number) ?? sizes.slice(0, 1);
  if (chosen.every((size) => sizes.includes(size))) return chosen;
  throw new Error(`--${option} must be "none" or sizes of --entries, not "${text ?? ""}"`);
}

const [replaceAt, restoreAt] = [sizesOf("replace"), sizesOf("restore")];
const stop = new AbortController();
process.on("SIGUSR2", () => stop.abort());

const program = { main: await bundle("odgm"), nodeArgs: nodeArgs("odgm") };
const bed = await IndexBed.start({ logBytesMax: "268435456", logEntriesMax: "1000000" }, program);
try {
  const index = await bed.open(GATEWAY, RETRY_MS);
  let from = 0;
  for (const to of sizes) {
    const range = { from, to, stop: stop.signal };
    const { entries } = await measure(bed, "load", () => load(index, range));
    await measure(bed, "pages", () => listPages(index, entries));
    if (replaceAt.includes(entries))
      await measure(bed, "replace", () => replaceUnderLoad(bed, index));
    if (restoreAt.includes(entries)) {
      const folder = scratch();
      const { bytes } = await measure(bed, "backup", () => backUp(bed, folder));
      await measure(bed, "restore", () => restoreInterrupted(bed, folder, bytes));
    }
    const isLast = stop.signal.aborted || to === sizes.at(-1);
    if (isLast || [...replaceAt, ...restoreAt].includes(entries)) {
      await measure(bed, "scan", () => listAll(index, entries));
    }
    if (isLast) break;
    from = entries;
  }
} catch (cause: unknown) {
  for (const { odgm } of bed.grid.pods) console.error(odgm.log().slice(-4000));
  throw cause;
} finally {
  await bed.close();
  removeBundles();
}
