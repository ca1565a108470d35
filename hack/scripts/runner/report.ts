// The text that ends a run, and the text of `--list`.
import { forecast } from "./schedule.ts";
import type { Reused, Selection } from "./select.ts";
import { closingLine, type Counts, type Skip, type StepResult } from "./tally.ts";

/** More names of one folder than this are given as a count; e2e suites are always named. */
const NAMES_MAX = 3;

/** Times, skips, failures, and the closing line last. `rest` counts what belongs to no batch. */
export function summaryLines(run: {
  readonly results: readonly StepResult[];
  readonly rest: Counts;
  readonly reused: readonly Reused[];
  /** The suites that the change concerns, and that this machine could have run. */
  readonly concerned: readonly string[];
  readonly seconds: number;
  readonly budgetSeconds: number;
  readonly logFolders: readonly string[];
}): readonly string[] {
  const counts = [...run.results, run.rest];
  const skips = counts.flatMap((one) => one.skips);
  const failures = counts.flatMap((one) => one.failures).map((failure) => `  ${failure}`);
  const logs = run.logFolders.map((folder) => `logs: ${folder}`);
  const steps = [...Map.groupBy(run.results, ({ step }) => step)].map(([step, results]) => {
    const seconds = results.reduce((sum, one) => sum + one.seconds, 0);
    const expected = results.reduce((sum, one) => sum + one.expectedSeconds, 0);
    return timeRow(step, seconds, expected);
  });
  return [
    "",
    `  ${"step".padEnd(16)}${"took".padStart(8)}${"expected".padStart(10)}`,
    ...steps,
    timeRow("total, budget", run.seconds, run.budgetSeconds),
    ...skipLines(skips),
    ...(failures.length === 0 ? [] : ["", "failed:", ...failures, ...logs]),
    "",
    ...incompleteLines(run.concerned, skips),
    ...reusedLines(run.reused),
    closingLine(counts),
  ];
}

/** Every suite by name, with the reason why it would run or be skipped. */
export function listLines(
  { selected, reused, skips, concerned }: Selection,
  budgetSeconds: number,
): readonly string[] {
  const { run, skips: cut, seconds } = forecast(selected, budgetSeconds);
  const skipped = [...cut, ...skips];
  const row = (verb: string, { name, reason }: Skip): string =>
    `${verb.padEnd(6)}${name.padEnd(40)} ${reason}`;
  const minutes = Math.ceil(seconds / 60);
  return [
    ...run.map((suite) => row("run", suite)),
    ...reused.map(({ name }) => row("reuse", { name, reason: "passed with the same inputs" })),
    ...skipped.map((skip) => row("skip", skip)),
    "",
    ...incompleteLines(concerned, cut),
    `${run.length} suites to run in about ${minutes} minutes, ` +
      `${reused.length} to reuse, ${skipped.length} to skip`,
  ];
}

/** Formats the skips as one entry per reason, with their count and names. */
export function skipLines(skips: readonly Skip[]): readonly string[] {
  if (skips.length === 0) return [];
  const entries = [...Map.groupBy(skips, ({ reason }) => reason)].flatMap(([reason, some]) => {
    const names = [...new Set(some.map(({ name }) => name))];
    const folders = [...Map.groupBy(names, (name) => name.replace(/\/.*/, ""))];
    const parts = folders.map(([folder, inside]) => {
      if (folder === "e2e") return `e2e: ${inside.join(" ").replaceAll("e2e/", "")}`;
      return inside.length > NAMES_MAX ? `${folder}: ${inside.length} files` : inside.join(", ");
    });
    return [`  ${String(some.length).padStart(3)}  ${reason}`, `       ${parts.join(", ")}`];
  });
  return ["", "skipped:", ...entries];
}

/** A run without failures does not prove the change while one of its suites has no result. */
function incompleteLines(concerned: readonly string[], skips: readonly Skip[]): readonly string[] {
  const cut = concerned.filter((name) => skips.some((skip) => skip.name === name));
  if (cut.length === 0) return [];
  return [
    `incomplete: ${cut.length} of the ${concerned.length} unproven suites ` +
      "that the change concerns are left for the next run:",
    `  ${cut.join(", ")}`,
  ];
}

function reusedLines(reused: readonly Reused[]): readonly string[] {
  if (reused.length === 0) return [];
  const tests = reused.reduce((sum, one) => sum + one.tests, 0);
  return [`${tests} reused from ${reused.length} suites with unchanged inputs; --fresh runs them`];
}

function timeRow(name: string, seconds: number, expected: number): string {
  const limit = Number.isFinite(expected) ? `${Math.round(expected)} s` : "";
  const times = `${Math.round(seconds)} s`.padStart(8) + limit.padStart(10);
  return `  ${name.padEnd(16)}${times}${seconds > expected ? "  over" : ""}`.trimEnd();
}
