// One run of `npm test` or `npm run check`: select, prepare, run, report. See docs/testing.md.
import { randomInt } from "node:crypto";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import { CommanderError } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { FAILURE_LOGS } from "../deploy/e2e-cluster.ts";
import { exitCodeOf, Signals } from "../process/signals.ts";
import type { Report } from "./batch.ts";
import { findChanges, type Changes } from "./changes.ts";
import { readDurations, saveDurations, withRecorded } from "./durations.ts";
import { e2eSuiteOf, sharedImagesOf } from "./e2e-suites.ts";
import { Executor } from "./execute.ts";
import { Graph } from "./graph.ts";
import { inputHasher } from "./inputs.ts";
import { failuresOfUnmet, NEEDS, needsOf, withoutUnmet, type Need } from "./needs.ts";
import { parseOptions, type Options } from "./options.ts";
import { runPhases } from "./phases.ts";
import { PassRecord } from "./record.ts";
import { listLines, summaryLines } from "./report.ts";
import { selectSuites, type Evidence, type Selection } from "./select.ts";
import { suitesOfShard } from "./shard.ts";
import { listSuites } from "./suites.ts";
import { readTree, ROOT } from "./tree.ts";

/** A run before anything has started. */
interface Plan extends Selection {
  readonly options: Options;
  readonly evidence: Evidence;
  readonly record: PassRecord;
}

/**
 * Runs the suites of these steps that the command line asks for. Returns the exit code: 1 if
 * anything failed, 2 for a wrong command line. A signal stops the programs, removes the clusters
 * and ends the run without a result.
 */
export async function runSteps(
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
  const record = new PassRecord(join(cachesFolder(), "test-record"));
  if (options.isSaveDurations) {
    const names = listSuites(readTree().files, 0).map(({ name }) => name);
    say(saveDurations(withRecorded(readDurations(), names, (name) => record.read(name))));
    return 0;
  }
  const plan = makePlan(available, options, changed, record);
  if (options.isList) {
    say(listLines(plan, options.minutes * 60).join("\n"));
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

function makePlan(
  available: readonly string[],
  options: Options,
  changed: Changes["files"],
  record: PassRecord,
): Plan {
  const tree = readTree();
  const graph = new Graph(tree, changed === "everything" ? [] : changed);
  const suites = listSuites(tree.files, randomInt(10_000_000, 2_000_000_000));
  const evidence: Evidence = {
    changed,
    graph,
    runStartMs: Date.now(),
    entryOf: ({ name }) => (options.isFresh ? {} : record.read(name)),
    inputsOf: inputHasher(tree, graph),
  };
  const offered = suites.filter(({ step }) => available.includes(step));
  const own = options.shard === undefined ? offered : suitesOfShard(offered, options.shard);
  return { ...selectSuites(own, options, evidence), options, evidence, record };
}

/** Notes which passes are outdated, and returns the function that records each verdict. */
function startRecording({ selected, evidence, record }: Plan): Report {
  const { graph, runStartMs } = evidence;
  const atStart = new Map(selected.map((suite) => [suite.name, evidence.inputsOf(suite)]));
  for (const [name, inputs] of atStart) record.markOutdated(name, inputs, runStartMs);
  return (suite, verdict) => {
    // After an edit during the run, it is unknown which version of a file was tested.
    const inputs = inputHasher(readTree(), graph)(suite);
    const tested = inputs === atStart.get(suite.name) ? inputs : undefined;
    record.add(suite.name, verdict, tested, runStartMs);
  };
}

async function runPlan(plan: Plan, signals: Signals): Promise<number> {
  const { selected, reused } = plan;
  const { graph } = plan.evidence;
  const { ended } = signals;
  const report = startRecording(plan);
  const logs = join(ROOT, FAILURE_LOGS);
  rmSync(logs, { recursive: true, force: true });
  const e2e = selected.filter(({ cluster }) => cluster === "shared");
  const executor = new Executor(ended, sharedImagesOf(e2e.map(({ name }) => e2eSuiteOf(name))));
  const needs = [...new Set(selected.flatMap((one) => needsOf(one, graph)))];
  const provided = executor.provide(needs).then((unmet) => {
    for (const [need, why] of Object.entries(unmet)) {
      say(`skipping the tests that need ${NEEDS[need as Need]}: ${why}`);
    }
    return { unmet, possible: withoutUnmet(selected, unmet, graph) };
  });
  const budgetSeconds = plan.options.minutes * 60;
  const { results, skips } = await runPhases(selected, budgetSeconds, {
    possible: provided.then(({ possible }) => possible.selected),
    elapsedSeconds,
    run: (batch, isFirstLane) => executor.run(batch, isFirstLane, report),
    say,
    ended,
  }).finally(() => executor.close());
  if (signals.first !== undefined) {
    for (const failure of executor.failures) say(failure);
    say(`\nended by ${signals.first}: this run has no result; finished suites are recorded`);
    return exitCodeOf(signals.first);
  }
  const { unmet, possible } = await provided;
  const failures = [...failuresOfUnmet(unmet, process.env["CI"] === "true"), ...executor.failures];
  const skipped = [...possible.skips, ...skips, ...plan.skips];
  const rest = { passed: 0, failed: failures.length, failures, skips: skipped };
  const logFolders = existsSync(logs)
    ? readdirSync(logs).map((one) => join(FAILURE_LOGS, one))
    : [];
  const seconds = elapsedSeconds();
  const concerned = plan.concerned.filter(
    (one) => !possible.skips.some(({ name }) => name === one),
  );
  const summary = { results, rest, reused, concerned, seconds, budgetSeconds, logFolders };
  say(summaryLines(summary).join("\n"));
  return [...results, rest].some(({ failed }) => failed > 0) ? 1 : 0;
}
