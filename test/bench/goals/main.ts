// `npm run bench -- goals`: compares enforcement with a HorizontalPodAutoscaler and with Knative,
// or with `--estimates` checks the capacity in status. JSON lines on stdout; exit code 1 if a call
// up to the goal fails with `reserve`, or if an estimate is refuted.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Command, Option } from "commander";

import type { World } from "#test/e2e/support/world.ts";

import { onCluster, say } from "./bed.ts";
import { ARMS, clear, compare, sum, type Run } from "./comparison.ts";
import { CANDIDATES, checkEstimates } from "./estimates.ts";
import { WORKLOADS } from "./functions.ts";
import { plot } from "./plot.ts";

interface Options {
  readonly estimates?: true;
  readonly functions: readonly string[];
  readonly arms: readonly string[];
  readonly together?: string;
  readonly out: string;
}

function someOf(flags: string, text: string, all: object): Option {
  return new Option(flags, text).choices(Object.keys(all)).default(Object.keys(all), "all");
}

const command = new Command("npm run bench -- goals")
  .description("Steps of load under four ways to scale, on a real cluster; about 45 minutes.")
  .option("--estimates", "compare predicted and measured capacity instead; about 6 minutes")
  .addOption(someOf("--functions <name...>", "class is only for --estimates", CANDIDATES))
  .addOption(someOf("--arms <name...>", "the ways to scale", ARMS))
  .addOption(
    new Option("--together <arms>", "arms at a time; default: 1 waiting, 2 computing").choices([
      "1",
      "2",
      "4",
    ]),
  )
  .option("--out <folder>", "for goals.svg and samples.json", join(".build", "bench", "goals"))
  .parse();
const { estimates, functions, arms, together, out } = command.opts<Options>();
const workloads = Object.entries(WORKLOADS).filter(([name]) => functions.includes(name));
if (!estimates && workloads.length === 0) command.error("class is only for --estimates");

/** Prints a line for each step, and one with their sums. */
function print({ fn, arm, steps }: Run): void {
  const bench = `goals.${fn}.${arm}`;
  for (const [index, figures] of steps.entries()) {
    console.log(JSON.stringify({ bench, step: index + 1, ...figures }));
  }
  const totals = (["calls", "failed", "late", "podSeconds"] as const).map(
    (figure) => [figure, sum(steps.map((step) => step[figure]))] as const,
  );
  console.log(JSON.stringify({ bench, step: "all", ...Object.fromEntries(totals) }));
}

/** Returns whether `reserve` has answered every call of the steps up to the goal. */
async function compareAll(world: World): Promise<boolean> {
  mkdirSync(out, { recursive: true });
  const runs: Run[] = [];
  for (const [fn, workload] of workloads) {
    const size = Number(together ?? workload.together);
    for (let first = 0; first < arms.length; first += size) {
      await clear(world);
      const round = await compare(world, fn, workload, arms.slice(first, first + size));
      for (const run of round) print(run);
      runs.push(...round);
      writeFileSync(join(out, "samples.json"), JSON.stringify(runs));
      writeFileSync(join(out, "goals.svg"), plot(runs));
    }
  }
  say(`plot and samples: ${out}`);
  return runs
    .filter(({ arm }) => arm === "reserve")
    .every(({ steps, goalRps }) =>
      steps.every((one) => one.perSecond > goalRps || one.failed === 0),
    );
}

const hasHeld = estimates
  ? await onCluster(false, (world) => checkEstimates(world, functions))
  : await onCluster(arms.includes("knative"), compareAll);
if (!hasHeld) {
  say(estimates ? "an estimate is refuted" : "with reserve, calls failed up to the goal");
  process.exitCode = 1;
}
