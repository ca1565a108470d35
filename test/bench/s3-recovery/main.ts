// Measures a checkpoint of an S3 store's index under writes, and its recovery. Linux only.
//   npm run bench -- s3-recovery [--entries 100000] [--members 3] [--generated]
// With --generated the first index is not loaded: the checkpoint reads computed entries, and only
// the changes pass through members. The recovery and the verification always use real members.
// Each phase prints one JSON line, as in s3-index. The client is this process, which runs the
// journal, mds and three targets. `targetsDiskMiB` is the sum over those.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

import type { Logger } from "#api/base/index.ts";
import { bundle, nodeArgs, removeBundles } from "#test/bench/odgm/subject.ts";
import { diskMiB, measure } from "#test/bench/s3-index/measure.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";
import { RecoveryDrill } from "#test/conformance/s3/recovery-drill.ts";
import { silentLogger } from "#workloads/platform/index.ts";

const ENTRIES_MAX = 1e9;
const INDEX_OPTIONS = { logBytesMax: "268435456", logEntriesMax: "1000000" };

const { values } = parseArgs({
  options: {
    entries: { type: "string", default: "100000" },
    members: { type: "string", default: "3" },
    generated: { type: "boolean", default: false },
  },
});
const [entries, members] = [Number(values.entries), Number(values.members)];
if (!Number.isInteger(entries) || entries < 1 || entries > ENTRIES_MAX) {
  throw new Error(`--entries must be an integer from 1 to ${ENTRIES_MAX}, not "${values.entries}"`);
}
if (members !== 1 && members !== 3) {
  throw new Error(`--members must be 1 or 3, not "${values.members}"`);
}

const log: Logger = {
  ...silentLogger,
  warn: (message, fields) => console.error(message, fields?.["error"] ?? ""),
};
const program = { main: await bundle("odgm"), nodeArgs: nodeArgs("odgm") };
let bed = await IndexBed.start(INDEX_OPTIONS, program, members);
const folder = mkdtempSync(join(tmpdir(), "s3-recovery-"));
const drill = new RecoveryDrill({ folder, entries, isGenerated: values.generated, log });

function run(phase: "load" | "checkpoint" | "recover" | "verify"): Promise<object> {
  return measure(bed, phase, async () => ({
    ...(await drill[phase](bed)),
    targetsDiskMiB: diskMiB(folder),
    clientPeakMiB: Math.round(process.resourceUsage().maxRSS / 1024),
  }));
}

try {
  const source = values.generated ? "generated in this process" : "loaded into the members";
  console.log(JSON.stringify({ entries, members, source }));
  await run("load");
  await run("checkpoint");
  await drill.lose(bed);
  console.error("the index is destroyed");
  bed = await IndexBed.start(INDEX_OPTIONS, program, members);
  await run("recover");
  await run("verify");
} catch (cause: unknown) {
  for (const { odgm } of bed.grid.pods) console.error(odgm.log().slice(-4000));
  throw cause;
} finally {
  await bed.close();
  await drill.close();
  rmSync(folder, { recursive: true });
  removeBundles();
}
