// Measures whether three replicas of odgm carry the index of a large S3 store. Linux only.
//   npm run bench -- s3-index [--entries 1000000,10000000]
// At each size it lists the entries and replaces a member while clients write. At the first size
// it also makes a backup and restores it. SIGUSR2 ends the loading at the size that it has reached.
// Each phase prints one JSON line. `anonymousMiB` is the memory that a member needs at the most;
// `residentMiB` also counts its mapped file, which the kernel can reclaim.
import { parseArgs } from "node:util";

import { bundle, nodeArgs, removeBundles } from "#test/bench/odgm/subject.ts";
import { scratch } from "#test/conformance/odgm/odgm-process.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";

import { listAll, listPages, load, replaceUnderLoad } from "./entries.ts";
import { measure } from "./measure.ts";
import { backUp, restoreInterrupted } from "./restore.ts";

const { values } = parseArgs({ options: { entries: { type: "string", default: "100000" } } });
const sizes = values.entries.split(",").map(Number);
if (!sizes.every((size, at) => Number.isSafeInteger(size) && size > (sizes[at - 1] ?? 0))) {
  throw new Error(`--entries must be ascending positive integers, not "${values.entries}"`);
}
const stop = new AbortController();
process.on("SIGUSR2", () => stop.abort());

const program = { main: await bundle("odgm"), nodeArgs: nodeArgs("odgm") };
const bed = await IndexBed.start({ logBytesMax: "268435456", logEntriesMax: "1000000" }, program);
try {
  const index = await bed.open();
  let from = 0;
  for (const to of sizes) {
    const range = { from, to, stop: stop.signal };
    const { entries } = await measure(bed, "load", () => load(index, range));
    await measure(bed, "pages", () => listPages(index, entries));
    await measure(bed, "replace", () => replaceUnderLoad(bed, index));
    if (from === 0) {
      const folder = scratch();
      const { bytes } = await measure(bed, "backup", () => backUp(bed, folder));
      await measure(bed, "restore", () => restoreInterrupted(bed, folder, bytes));
    }
    await measure(bed, "scan", () => listAll(index, entries));
    if (stop.signal.aborted) break;
    from = entries;
  }
} catch (cause: unknown) {
  for (const { odgm } of bed.grid.pods) console.error(odgm.log().slice(-4000));
  throw cause;
} finally {
  await bed.close();
  removeBundles();
}
