// One run of `npm test` or `npm run check`: select, prepare, run, report. See docs/testing.md.
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import { CommanderError } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { FAILURE_LOGS } from "../e2e-cluster.ts";
import { exitCodeOf, Signals } from "../signals.ts";
import { findChanges, type Changes } from "./changes.ts";
import { Executor } from "./execute.ts";
import { Graph } from "./graph.ts";
import { failuresOfUnmet, NEEDS, needsOf, withoutUnmet, type Need } from "./needs.ts";
import { parseOptions, type Options } from "./options.ts";
import { runPhases, unfinished } from "./phases.ts";
import { ProgressFile } from "./progress.ts";
import { listLines, summaryLines } from "./report.ts";
import { selectSuites, type Selection } from "./select.ts";
import { FULL_SEEDS, listSuites } from "./suites.ts";
import { hashTree, readTree, ROOT, type Tree } from "./tree.ts";

/** A run before anything has started. */
interface Plan extends Selection {
  readonly options: Options;
  readonly graph: Graph;
  /** Only `--all` has one. */
  readonly file: ProgressFile | undefined;
}

/**
 * Runs the suites of these steps that the command line asks for. Returns the exit code: 1 if
 * anything failed, 2 for a wrong command line. A signal stops the programs, removes the clusters
 * and ends the run without a result.
 */
export async function runDoor(
  available: readonly string[],
  args: readonly string[],
): Promise<number> {
  let options: Options;
  let changed: Changes["files"];
  try {
    options = parseOptions(available, args, (text) => void process.stderr.write(text));
    changed = await changedFiles(options);
  } catch (cause) {
    if (cause instanceof CommanderError) return cause.exitCode === 0 ? 0 : 2;
    console.error(errorMessage(cause));
    return 2;
  }
  const plan = makePlan(available, options, changed);
  if (options.isList) {
    const selected = unfinished(plan.selected, plan.file?.progress.finished ?? []);
    say(listLines({ selected, skips: plan.skips }, options.minutes * 60).join("\n"));
    return 0;
  }
  const signals = new Signals();
  try {
    return await runPlan(plan, signals);
  } finally {
    signals.close();
  }
}

function say(line: string): void {
  console.log(line);
}

/** The clock of the budget starts with this process. */
function elapsedSeconds(): number {
  return performance.now() / 1000;
}

async function changedFiles({ form, since, steps }: Options): Promise<Changes["files"]> {
  if (form !== "changed" && !(form === "steps" && steps.includes("e2e"))) return [];
  const revision = since ?? process.env["OAAS_E2E_SINCE"];
  const changes = await findChanges(revision === "" ? undefined : revision, Date.now(), hostRunner);
  say(changes.summary);
  return changes.files;
}

function makePlan(available: readonly string[], options: Options, changed: Changes["files"]): Plan {
  const tree = readTree();
  const graph = new Graph(tree, changed === "everything" ? [] : changed);
  const file = options.form === "all" ? openProgress(tree, options) : undefined;
  const suites = listSuites(tree.files, file?.progress.firstNewSeed ?? 1);
  const offered = suites.filter(({ step }) => available.includes(step));
  return { ...selectSuites(offered, options, changed, graph), options, graph, file };
}

function openProgress(tree: Tree, { steps }: Options): ProgressFile {
  const path = join(ROOT, ".build", "test-progress.json");
  const file = new ProgressFile(path, `${hashTree(tree)} ${steps.join(",")}`);
  const count = file.progress.finished.flatMap(({ names }) => names).length;
  if (count > 0) say(`continuing an interrupted run; finished suites: ${count}`);
  return file;
}

function sayNewSeeds({ file, selected }: Plan): void {
  if (file === undefined || !selected.some(({ tier }) => tier === "random")) return;
  const { firstNewSeed } = file.progress;
  say(`new seeds: npm run sim -- NAME --start ${firstNewSeed} --seeds ${FULL_SEEDS}`);
}

async function runPlan(plan: Plan, signals: Signals): Promise<number> {
  const { graph, file } = plan;
  const { ended } = signals;
  const before = file?.progress.finished ?? [];
  const logs = join(ROOT, FAILURE_LOGS);
  if (before.length === 0) rmSync(logs, { recursive: true, force: true });
  const executor = new Executor(ended);
  const waiting = unfinished(plan.selected, before);
  const unmet = await executor.provide([...new Set(waiting.flatMap((one) => needsOf(one, graph)))]);
  for (const [need, why] of Object.entries(unmet)) {
    say(`skipping the tests that need ${NEEDS[need as Need]}: ${why}`);
  }
  sayNewSeeds(plan);
  const possible = withoutUnmet(waiting, unmet, graph);
  const budgetSeconds = plan.options.minutes * 60;
  const { results, skips } = await runPhases(
    possible.selected,
    { budgetSeconds, before },
    {
      elapsedSeconds,
      run: (batch, isQuiet) => executor.run(batch, isQuiet),
      remember: (finished) => file?.add(finished),
      say,
      ended,
    },
  ).finally(() => executor.close());
  if (signals.first !== undefined) {
    for (const failure of executor.failures) say(failure);
    const next = file === undefined ? "" : "; the same command continues it";
    say(`\nended by ${signals.first}: this run has no result${next}`);
    return exitCodeOf(signals.first);
  }
  file?.remove();
  const failures = [...failuresOfUnmet(unmet, process.env["CI"] === "true"), ...executor.failures];
  const skipped = [...possible.skips, ...skips, ...plan.skips];
  const rest = { passed: 0, failed: failures.length, failures, skips: skipped };
  const logFolders = existsSync(logs)
    ? readdirSync(logs).map((one) => join(FAILURE_LOGS, one))
    : [];
  sayNewSeeds(plan);
  const seconds = elapsedSeconds();
  say(summaryLines({ results, rest, seconds, budgetSeconds, logFolders }).join("\n"));
  return [...results, rest].some(({ failed }) => failed > 0) ? 1 : 0;
}
