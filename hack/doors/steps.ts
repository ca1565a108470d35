// The steps of `npm test` and `npm run check`, cheapest first, and how they are run and told.
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage } from "#api/base/index.ts";
import { removeClustersOf } from "#hack/cluster/index.ts";

import { FAILURE_LOGS, keepE2eLogs, removeE2eCluster } from "./e2e-cluster.ts";
import { JEST_STEPS, jestArguments, type JestStep } from "./jest.ts";
import { leaveOutLongTests } from "./long-e2e.ts";
import { runNode } from "./run-node.ts";
import { exitCodeOf, inSequence, Signals } from "./signals.ts";
import { budgetTable, closingLine, tallyCheck, tallyJest, type StepResult } from "./tally.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const REPORTS = join(ROOT, ".build", "reports");
/** Steps that run on a cluster: its programs are built before the first of them. */
const CLUSTER_STEPS = ["data-plane", "conformance", "mutation", "integration", "e2e"];

/** Static checks: name and the command line of Node. */
const CHECKS: Readonly<Record<string, readonly string[]>> = {
  format: [
    ...["node_modules/prettier/bin/prettier.cjs", "--check", "--log-level", "warn", "."],
    ...["--cache", "--cache-strategy", "content", "--cache-location", ".build/cache/prettier"],
  ],
  lint: ["node_modules/eslint/bin/eslint.js", "--max-warnings", "0", "."],
  types: ["node_modules/typescript/bin/tsc", "-b"],
  tidy: ["hack/tidy/main.ts"],
  gen: ["hack/gen/main.ts", "--check"],
};

/** Thousands of simulated runs: name and the command line of Node. */
const SEEDS: Readonly<Record<string, readonly string[]>> = {
  "sim-operators": ["test/simulation/run/main.ts", "operators", "--seeds", "2000"],
  "sim-odgm": ["test/simulation/run/main.ts", "odgm", "--seeds", "2000"],
  "sim-volume": ["test/simulation/run/main.ts", "volume", "--seeds", "2000"],
};

/** Proofs that the tests bite: name and the command line of Node. */
const PROOFS: Readonly<Record<string, readonly string[]>> = {
  mutants: ["hack/mutants/main.ts", "operators"],
  "mutants-odgm": ["hack/mutants/main.ts", "odgm"],
  "mutants-volume": ["hack/mutants/main.ts", "volume"],
};

/** The steps that need no cluster, no network and no disk of their own. */
export const CHECK_STEPS: readonly string[] = [...Object.keys(CHECKS), "unit"];
/** Every step, in order. */
export const ALL_STEPS: readonly string[] = [
  ...CHECK_STEPS,
  ...Object.keys(SEEDS),
  ...Object.keys(JEST_STEPS).filter((step) => step !== "unit" && step !== "e2e"),
  ...Object.keys(PROOFS),
  "e2e",
];

/** What runs at the same time: lanes of steps that run one after the other. */
type Lanes = readonly (readonly string[])[];

/** Steps that share nothing and leave a core free run beside each other. Mutants give way. */
const BESIDE: readonly Lanes[] = [
  [["lint"], ["format", "types", "tidy", "gen"]],
  [["data-plane"], ["conformance", "mutation", "integration"]],
  [["e2e"], ["mutants", "mutants-odgm", "mutants-volume"]],
];

/** Shares of the warm budget, in seconds; together 43 minutes by the clock. */
const STEP_BUDGETS_SECONDS: Readonly<Record<string, number>> = {
  format: 60,
  lint: 180,
  types: 80,
  tidy: 20,
  gen: 10,
  unit: 170,
  "sim-operators": 90,
  "sim-odgm": 90,
  "sim-volume": 90,
  simulation: 60,
  "data-plane": 900,
  conformance: 300,
  mutation: 230,
  integration: 330,
  mutants: 160,
  "mutants-odgm": 170,
  "mutants-volume": 170,
  e2e: 760,
};
const WARM_BUDGET_MINUTES = 43;
/** With empty caches: the programs of the cluster are built first. */
const COLD_BUDGET_MINUTES = 45;
/** Jest waits for whatever a failed test has left open, perhaps for ever. */
const LINGER_MS = 30_000;
/** Marks the clusters that tests bring up as this run's. */
const RUN = `test-${process.pid}`;

/**
 * The door with these steps and the command line's `--only a,b`: runs them one after the other, all
 * of them, and tells the result. Returns the exit code, 2 for a command line that means nothing. A
 * signal ends all of it: programs are stopped, clusters removed, and no result is told.
 */
export async function runDoor(
  available: readonly string[],
  args: readonly string[],
): Promise<number> {
  const steps = selectSteps(available, args);
  if (steps !== undefined) {
    const signals = new Signals();
    try {
      return await runSteps(steps, signals);
    } finally {
      signals.close();
    }
  }
  console.error(`usage: [--only STEP,STEP], with steps out of ${available.join(",")}`);
  return args.includes("--help") ? 0 : 2;
}

/** The steps to run, in their order; undefined if the arguments are anything but `--only a,b`. */
export function selectSteps(
  available: readonly string[],
  args: readonly string[],
): readonly string[] | undefined {
  const words = args.flatMap((arg) => (arg.startsWith("--only=") ? arg.split("=") : [arg]));
  if (words.length === 0) return available;
  const [flag, value, ...rest] = words;
  const names = (value ?? "").split(",").filter((name) => name !== "");
  const isKnown = names.length > 0 && names.every((name) => available.includes(name));
  if (flag !== "--only" || rest.length > 0 || !isKnown) return undefined;
  return available.filter((name) => names.includes(name));
}

/** The steps as what runs one after the other: mostly one lane with one step. */
export function inLanes(steps: readonly string[]): readonly Lanes[] {
  const seen = new Set<string>();
  return steps.flatMap((step): readonly Lanes[] => {
    if (seen.has(step)) return [];
    const lanes = BESIDE.find((some) => some.flat().includes(step)) ?? [[step]];
    for (const one of lanes.flat()) seen.add(one);
    const wanted = lanes.map((lane) => lane.filter((one) => steps.includes(one)));
    return [wanted.filter(({ length }) => length > 0)];
  });
}

async function runSteps(steps: readonly string[], signals: Signals): Promise<number> {
  const startedMs = performance.now();
  const isCold = !(await hasClusterPrograms());
  await mkdir(REPORTS, { recursive: true });
  await rm(join(ROOT, FAILURE_LOGS), { recursive: true, force: true });
  const results: StepResult[] = [];
  let isPrepared = false;
  const { ended } = signals;
  const runOne = async (step: string, isQuiet: boolean): Promise<void> => {
    console.log(`\n== ${step} (${steps.indexOf(step) + 1} of ${steps.length}) ==`);
    const result = await runStep(step, { ended, isQuiet });
    if (ended.aborted) return;
    results.push(result);
    const seconds = (result.elapsedMs / 1000).toFixed(1);
    console.log(`== ${step}: ${closingLine([result])}, ${seconds} s ==`);
  };
  const signal = await inSequence(signals, inLanes(steps), async (lanes) => {
    if (!isPrepared && lanes.flat().some((step) => CLUSTER_STEPS.includes(step))) {
      results.push(await prepare(ended));
      isPrepared = true;
    }
    // The first lane is the one to watch; the steps of others are told in one piece.
    const run = async (lane: readonly string[], index: number): Promise<unknown> =>
      await inSequence(signals, lane, async (step) => await runOne(step, index > 0));
    await Promise.all(lanes.map(run));
  });
  if (signal !== undefined) {
    const failures = await failuresOf([() => removeClustersOf(RUN)]);
    for (const failure of failures) console.log(failure);
    console.log(`\nended by ${signal}: this run has no result`);
    return exitCodeOf(signal);
  }
  await tell(results, isCold, performance.now() - startedMs);
  return results.some((result) => result.failed > 0) ? 1 : 0;
}

/** Building what is missing is no test: it counts only when it fails. */
async function prepare(ended: AbortSignal): Promise<StepResult> {
  const startedMs = performance.now();
  const exitCode = await runNode(["hack/doors/cluster-step.ts", "programs"], { ended });
  const told = tallyCheck("programs", exitCode, performance.now() - startedMs);
  return { ...told, passed: 0 };
}

/** How the programs of a step are run. */
interface Running {
  readonly ended: AbortSignal;
  readonly isQuiet: boolean;
}

async function runStep(step: string, running: Running): Promise<StepResult> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  const check = CHECKS[step] ?? SEEDS[step] ?? PROOFS[step];
  if (check !== undefined) return tallyCheck(step, await runNode(check, running), elapsedMs());
  const { ended } = running;
  const early = step === "e2e" ? await failuresOf([() => bringUp(ended)]) : [];
  const isUp = early.length === 0;
  const tally = isUp ? await runTests(step as JestStep, elapsedMs, running) : undefined;
  const isGood = tally?.failed === 0 || ended.aborted;
  const end = [...(isGood ? [] : [keepE2eLogs]), removeE2eCluster];
  const late = step === "e2e" ? await failuresOf(end) : [];
  const failures = [...early, ...(tally?.failures ?? []), ...late];
  const { passed = 0, failed = 0, skipped = 0 } = tally ?? {};
  const all = failed + early.length + late.length;
  return { step, passed, failed: all, skipped, failures, elapsedMs: elapsedMs() };
}

async function bringUp(ended: AbortSignal): Promise<void> {
  const code = await runNode(["hack/doors/cluster-step.ts", "up"], { ended });
  if (code !== 0) throw new Error("it did not come up, see above");
}

async function runTests(
  step: JestStep,
  elapsedMs: () => number,
  running: Running,
): Promise<StepResult> {
  const reportPath = join(REPORTS, `${step}.json`);
  await rm(reportPath, { force: true });
  const { project, files } = JEST_STEPS[step];
  const output = ["--json", `--outputFile=${reportPath}`, "--passWithNoTests"];
  const left = step === "e2e" ? await leaveOutLongTests((line) => console.log(line)) : [];
  const args = jestArguments([project], [...output, ...files, ...left]);
  const exitCode = await runNode(args, {
    ...running,
    env: { OAAS_CLUSTER_OWNER: RUN },
    last: { path: reportPath, lingerMs: LINGER_MS },
  });
  const report = await readReport(reportPath);
  return tallyJest({ step, exitCode, report, root: ROOT, elapsedMs: elapsedMs() });
}

/** Does these things to the cluster, one after the other whatever happens; what went wrong. */
async function failuresOf(acts: readonly (() => Promise<unknown>)[]): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const act of acts) {
    try {
      await act();
    } catch (cause) {
      failures.push(`cluster of e2e: ${errorMessage(cause)}`);
    }
  }
  return failures;
}

async function tell(
  results: readonly StepResult[],
  isCold: boolean,
  totalMs: number,
): Promise<void> {
  const budget = {
    results,
    totalMs,
    stepBudgetsSeconds: isCold ? {} : STEP_BUDGETS_SECONDS,
    totalBudgetMinutes: isCold ? COLD_BUDGET_MINUTES : WARM_BUDGET_MINUTES,
    label: isCold ? "cold caches" : "warm caches",
  };
  console.log(`\n${budgetTable(budget).join("\n")}`);
  const skipped = results.filter((result) => result.skipped > 0);
  for (const result of skipped) console.log(`${result.step}: ${result.skipped} skipped`);
  const failures = results.flatMap((result) => result.failures);
  if (failures.length > 0) {
    console.log(`\nfailed:\n${failures.map((failure) => `  ${failure}`).join("\n")}`);
    for (const folder of await namesIn(join(ROOT, FAILURE_LOGS))) {
      console.log(`logs: ${join(FAILURE_LOGS, folder)}`);
    }
  }
  console.log(`\n${closingLine(results)}`);
}

/** False if the programs of a cluster are not in the caches: this run builds them first. */
async function hasClusterPrograms(): Promise<boolean> {
  const caches = process.env["OAAS_CACHE_DIR"];
  if (caches === undefined) return true;
  return (await namesIn(join(caches, "bin"))).some((name) => name.startsWith("kube-"));
}

async function readReport(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw cause;
  }
}

async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw cause;
  }
}
