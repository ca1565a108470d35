// `npm run sim -- operators [--seeds 2000] [--start 1] [--steps M] [--bug NAME]`: many seeds on all
// cores. `--seed S [--trace]`: exactly one. Prints what fails, with the command that replays it;
// exit code 1 if anything does.
import { Command, InvalidArgumentError } from "commander";

import { sourcesAt } from "#test/support/release-at.ts";

import { OLD_RULES } from "./old-rules.ts";
import { REGRESSION_SEEDS } from "./regressions.ts";
import { runSeeds, type RunResult } from "./runner.ts";
import { loadSuite, SUITES, type SeedReport } from "./suite.ts";

interface Flags {
  readonly seeds: number;
  readonly start: number;
  readonly seed?: number;
  readonly steps?: number;
  readonly workers?: number;
  readonly bug?: string;
  readonly release?: string;
  readonly upgrade: boolean;
  readonly story?: string;
  readonly shrink: boolean;
  readonly trace: boolean;
  readonly regressions: boolean;
}

const PROGRESS_MS = 30_000;

function count(text: string): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError("a whole number");
  return value;
}

const command = new Command("sim")
  .argument("<simulation>", Object.keys(SUITES).join(", "))
  .option("--seeds <count>", "how many seeds", count, 2000)
  .option("--start <seed>", "the first of them", count, 1)
  .option("--regressions", "also every seed that has ever failed", false)
  .option("--seed <seed>", "only this one", count)
  .option("--steps <count>", "length of the phase with faults; by the seed if not given", count)
  .option("--workers <count>", "processes; one per core if not given", count)
  .option("--bug <name>", "with a deliberate bug")
  .option("--trace", "print every request of --seed", false)
  .option("--release <revision>", "calls, client: run the programs of this commit")
  .option("--upgrade", "calls: upgrade from --release during each seed", false)
  .option("--story <name>", "calls: run a written plan; operators: git runs only that world")
  .option("--shrink", "calls: trace the smallest program with which --seed fails", false)
  .parse();
const [name = ""] = command.args;
const flags = command.opts<Flags>();
const isGitStory = name === "operators" && flags.story === "git";
const hasStory = flags.story !== undefined && !isGitStory;
if (name !== "calls" && (hasStory || flags.shrink || flags.upgrade)) {
  command.error("only the simulation calls takes --story, --shrink and --upgrade");
}
const isOfSources = name === "calls" || name === "client";
if (!isOfSources && flags.release !== undefined) {
  command.error("only the simulations calls and client take --release");
}
if (flags.upgrade && flags.release === undefined) command.error("--upgrade needs --release");
const story = flags.story === undefined ? {} : { story: flags.story };
const tree =
  flags.release === undefined
    ? {}
    : { sources: await sourcesAt(flags.release), upgrades: flags.upgrade };
const oldRule = OLD_RULES[name]?.find(({ id }) => id === flags.bug);
const bug = oldRule === undefined ? flags.bug : undefined;
if (isOfSources && bug !== undefined) {
  command.error(`no such bug; there are: ${OLD_RULES[name]?.map(({ id }) => id).join(", ")}`);
}
if (oldRule !== undefined) {
  // The workers inherit both variables.
  const hook = import.meta.resolve("#hack/mutants/hook.mjs");
  process.env["OAAS_MUTANT"] = JSON.stringify(oldRule);
  process.env["NODE_OPTIONS"] = `${process.env["NODE_OPTIONS"] ?? ""} --import ${hook}`;
  await import(hook);
}

/** Returns the arguments that follow the seed in the command that reruns it. */
function rest(): string {
  const given = (["steps", "bug", "release", "story"] as const).flatMap((flag) =>
    flags[flag] === undefined ? [] : [` --${flag} ${JSON.stringify(flags[flag])}`],
  );
  return `${given.join("")}${flags.upgrade ? " --upgrade" : ""}`;
}

function tell(report: SeedReport): void {
  console.log(`seed ${report.seed} FAILS`);
  for (const violation of report.violations) console.log(`  ${violation}`);
  console.log(`  replay: npm run sim -- ${name} --seed ${report.seed}${rest()} --trace`);
}

async function one(seed: number): Promise<number> {
  const { steps, trace } = flags;
  const suite = await loadSuite(name);
  const report = await suite.runSeed({
    seed,
    traceAll: trace || flags.shrink,
    shrinks: flags.shrink,
    ...story,
    ...tree,
    ...(steps === undefined ? {} : { steps }),
    ...(bug === undefined ? {} : { bug }),
  });
  for (const line of report.trace) console.log(line);
  console.log(`seed ${seed}: digest ${report.digest}, ${report.writes} writes`);
  if (report.violations.length === 0) return 0;
  tell(report);
  return 1;
}

async function many(): Promise<number> {
  const { start, seeds, steps, workers } = flags;
  let done = 0;
  let toldAtMs = performance.now();
  const result = await runSeeds({
    suite: name,
    ...story,
    ...tree,
    start,
    seeds,
    also: flags.regressions ? (REGRESSION_SEEDS[name] ?? []) : [],
    ...(steps === undefined ? {} : { steps }),
    ...(bug === undefined ? {} : { bug }),
    ...(workers === undefined ? {} : { workers }),
    onReport(report) {
      done += 1;
      if (report.violations.length > 0) tell(report);
      if (performance.now() - toldAtMs < PROGRESS_MS) return;
      toldAtMs = performance.now();
      console.log(`${done} of ${seeds} seeds`);
    },
  });
  const injected = Object.values(result.faults).reduce((sum, times) => sum + times, 0);
  const seconds = (result.elapsedMs / 1_000).toFixed(1);
  const failed = result.failed.length;
  const also = result.seeds > seeds ? ` and ${result.seeds - seeds} that once failed` : "";
  console.log(
    `${name}: ${seeds} seeds from ${start}${also}, ${failed} failed, ${result.writes} writes, ` +
      `${injected} faults, ${seconds} s`,
  );
  for (const [fault, times] of Object.entries(result.faults).sort()) {
    console.log(`  ${fault.padEnd(18)} ${times}`);
  }
  const rare = rest() === "" ? await tooRare(result) : [];
  for (const line of rare) console.log(line);
  return failed + rare.length === 0 ? 0 : 1;
}

/** Returns the faults that occurred less often than required, in a run of 1,000 seeds or more. */
async function tooRare({ seeds, faults }: RunResult): Promise<readonly string[]> {
  if (seeds < 1_000) return [];
  const { faultsPerThousand } = await loadSuite(name);
  return Object.entries(faultsPerThousand).flatMap(([fault, perThousand]) => {
    const [times, least] = [faults[fault] ?? 0, Math.floor((perThousand * seeds) / 1_000)];
    return times >= least ? [] : [`fault ${fault} was injected ${times} times, not ${least}`];
  });
}

process.exitCode = flags.seed === undefined ? await many() : await one(flags.seed);
