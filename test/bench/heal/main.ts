// `npm run bench -- heal`: volumes heal after the loss of a target, at two sizes. It fails if data
// is missing, if repairs are unbounded or out of order, or if a cost grows faster than linearly.
import { Command, InvalidArgumentError } from "commander";

import { REPAIR_CAPACITY } from "#workloads/mds/repair-queue.ts";

import { heal, type Healing } from "./scenario.ts";

/** The small run has fewer volumes than the large one by this factor. */
const FACTOR = 4;
/** A cost per volume may be this much higher in the large run. A quadratic cost gives FACTOR. */
const GROWTH_MAX = 1.5;

function parseCount(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("use a whole number from 1 to 99999");
}

const {
  volumes,
  mds: mdsCount,
  compare,
  segments,
} = new Command("heal")
  .option("--volumes <n>", "volumes of the large run", parseCount, 2_000)
  .option("--mds <n>", "instances of mds", parseCount, 2)
  .option("--segments", "sealed immutable volumes with three copies, as an S3 store has", false)
  .option("--no-compare", "skip the small run and the comparison with it")
  .parse()
  .opts<{ volumes: number; mds: number; compare: boolean; segments: boolean }>();

async function run(count: number): Promise<Healing> {
  const result = await heal({ volumes: count, mdsCount, segments }, (text) => console.error(text));
  const limit = REPAIR_CAPACITY * mdsCount;
  const ok = result.badCopies === 0 && result.repairsMax <= limit && result.overtaken <= limit;
  console.log(JSON.stringify({ bench: "heal", volumes: count, mdsCount, segments, ...result, ok }));
  if (!ok) process.exitCode = 1;
  return result;
}

const small = compare ? await run(Math.ceil(volumes / FACTOR)) : undefined;
const large = await run(volumes);
const costs: Readonly<Record<string, (result: Healing) => number>> = {
  seconds: ({ seconds }) => seconds,
  "operator-cpu": ({ operator }) => operator.cpuMs,
  "operator-memory": ({ operator }) => operator.peakMiB,
  "mds-cpu": ({ mds }) => mds.cpuMs,
  "mds-memory": ({ mds }) => mds.peakMiB,
};
for (const [name, costOf] of Object.entries(costs)) {
  if (small === undefined) break;
  const ratio = Number((costOf(large) / costOf(small) / FACTOR).toFixed(2));
  const ok = ratio <= GROWTH_MAX;
  const target = `per volume <= ${GROWTH_MAX}x of the small run`;
  console.log(JSON.stringify({ bench: `heal.${name}`, ratio, target, ok }));
  if (!ok) process.exitCode = 1;
}
