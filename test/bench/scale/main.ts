// Backups, splits, restarts and other operations on a class of millions of objects, under steady
// calls. docs/benchmarks/odgm.md has the method.
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";

import { errorMessage } from "#api/base/index.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";

import { removeBundles } from "../odgm/subject.ts";
import { Kept } from "./kept.ts";
import { OBJECTS_MAX } from "./objects.ts";
import { PHASES } from "./phases.ts";
import { buildPrograms } from "./programs.ts";
import { missedAims, renderComparison, renderResults, type Result } from "./report.ts";
import { Run } from "./run.ts";
import { Bed } from "./trials/bed.ts";
import { TRIAL_OBJECTS_MIN, TRIALS } from "./trials/trials.ts";

const USAGE = `usage: npm run bench -- scale [PHASE...] [OPTIONS]
       npm run bench -- scale compare SMALLER.jsonl LARGER.jsonl
PHASE is one of ${[...PHASES.keys()].join(", ")}; all but the last three by default.
Alone and without --keep, backup stands for: import backup export.
These phases load classes of their own, and run only if named: ${[...TRIALS.keys()].join(", ")}.
  --objects 1000000        size of the class
  --partitions 3           partitions of a newly loaded class
  --rate 50                calls per second
  --keep FOLDER            keeps the data there, and continues with data that is there
  --soak-seconds 3600      length of the phase soak
  --timeout-seconds 14400  limit of each phase
  --rounds 3               rounds of each side of a comparison
  --seconds 3              length of a round
  --streams 1000           streams that are open at once
  --chunk-rate 20          chunks per second of each stream
  --alone                  leaves out Restate, and installs nothing
Exit code 1: data is wrong. 2: a phase failed, or bad usage. A missed aim is only reported.`;
const SECONDS_MAX = 1_000_000;

const { values, positionals } = parseCommandLine();
if (values.help) exitWithUsage();
if (positionals[0] === "compare") compare(positionals.slice(1));
else await runPhases();

function parseCommandLine() {
  const options = {
    objects: { type: "string", default: "1000000" },
    partitions: { type: "string", default: "3" },
    rate: { type: "string", default: "50" },
    keep: { type: "string" },
    "soak-seconds": { type: "string", default: "3600" },
    "timeout-seconds": { type: "string", default: "14400" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
    streams: { type: "string", default: "1000" },
    "chunk-rate": { type: "string", default: "20" },
    alone: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  } as const;
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (cause: unknown) {
    return exitWithUsage(errorMessage(cause));
  }
}

function exitWithUsage(problem?: string): never {
  console.error(problem === undefined ? USAGE : `${problem}\n${USAGE}`);
  process.exit(problem === undefined ? 0 : 2);
}

function wholeNumber(
  name: Exclude<keyof typeof values, "alone" | "help" | "keep">,
  most: number,
): number {
  const value = Number(values[name]);
  if (Number.isInteger(value) && value >= 1 && value <= most) return value;
  return exitWithUsage(`--${name} must be a whole number from 1 to ${most}`);
}

function roundSeconds(): number {
  const seconds = Number(values.seconds);
  return seconds >= 0.1 && seconds <= 300
    ? seconds
    : exitWithUsage("--seconds must be from 0.1 to 300");
}

function compare(paths: readonly string[]): void {
  if (paths.length !== 2) exitWithUsage("compare needs two files");
  try {
    const [smaller = [], larger = []] = paths.map((path) => {
      const lines = readFileSync(path, "utf8").split("\n");
      const all = lines.filter((line) => line.startsWith("{"));
      return all
        .map((line) => JSON.parse(line) as Result)
        .filter(({ phase }) => !TRIALS.has(phase));
    });
    const comparison = renderComparison(smaller, larger);
    console.log([renderResults(smaller), renderResults(larger), comparison].join("\n\n"));
  } catch (cause: unknown) {
    exitWithUsage(errorMessage(cause));
  }
}

function parseSettings() {
  const settings = {
    objects: wholeNumber("objects", OBJECTS_MAX),
    partitions: wholeNumber("partitions", 64),
    callsPerSecond: wholeNumber("rate", 100_000),
    soakMs: wholeNumber("soak-seconds", SECONDS_MAX) * 1000,
    deadlineMs: wholeNumber("timeout-seconds", SECONDS_MAX) * 1000,
    rounds: wholeNumber("rounds", 100),
    roundMs: roundSeconds() * 1000,
    streams: wholeNumber("streams", 4_000),
    chunksPerSecond: wholeNumber("chunk-rate", 1_000),
    isAlone: values.alone,
  };
  if (positionals.includes("soak") && settings.soakMs >= settings.deadlineMs) {
    exitWithUsage("--timeout-seconds must be greater than --soak-seconds");
  }
  if (positionals.some((name) => TRIALS.has(name)) && settings.objects < TRIAL_OBJECTS_MIN) {
    exitWithUsage(`these phases need --objects ${TRIAL_OBJECTS_MIN} or more`);
  }
  return settings;
}

function phaseNames(): readonly string[] {
  const isBackup = positionals.join() === "backup" && values.keep === undefined;
  if (isBackup) return ["import", "backup", "export"];
  if (positionals.length > 0) return positionals;
  return [...PHASES.keys()].filter((name) => !["soak", "import", "export"].includes(name));
}

async function runPhases(): Promise<void> {
  const phases = phaseNames().map((name) => {
    const phase = PHASES.get(name) ?? TRIALS.get(name);
    return { name, phase: phase ?? exitWithUsage(`there is no phase ${name}`) };
  });
  const settings = parseSettings();
  let fail: (cause: unknown) => void = () => undefined;
  const failure = new Promise<never>((_, reject) => (fail = reject));
  for (const event of ["SIGINT", "SIGTERM", "unhandledRejection"]) process.on(event, fail);
  const kept = new Kept(values.keep ?? scratch());
  const results: Result[] = [];
  let run: Run | undefined;
  let bed: Bed | undefined;
  try {
    const programs = await Promise.race([buildPrograms(), failure]);
    run = new Run({ ...settings, kept, programs, fail, say: console.error });
    bed = new Bed({ ...settings, programs, fail, say: console.error });
    for (const { name, phase } of phases) {
      const running = typeof phase === "function" ? bed.run(name, phase) : run.phase(name, phase);
      const result = await Promise.race([running, failure]);
      if (!("missed" in result)) results.push(result);
      const missed = "missed" in result ? result.missed : missedAims(result);
      console.log(JSON.stringify({ ...result, missed }));
      if (result.faults === 0) continue;
      console.error(`${name}: DATA IS WRONG\n${result.examples.join("\n")}`);
      process.exitCode = 1;
      break;
    }
  } catch (cause: unknown) {
    console.error(`${run?.logs() ?? ""}${bed?.logs() ?? ""}\nFAILED: ${errorMessage(cause)}`);
    process.exitCode = 2;
  }
  if (results.length > 0) console.error(renderResults(results));
  await bed?.stopServers();
  await clearAll();
  removeBundles();
  // After a failure the callers still run, so the state is saved last, in the same tick as the
  // exit.
  if (values.keep !== undefined) run?.save();
  process.exit();
}
