// Counting for `npm test`. Every test, static check, range of seeds and set of mutants is one. A
// test file that did not run is one too, because only running it would count its tests.
import { stripVTControlCharacters } from "node:util";

/** A suite or test that did not run. */
export interface Skip {
  readonly name: string;
  readonly reason: string;
}

/** The test counts of a group of suites. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** Per failure: the file and full name of the test with its error, or the name of the check. */
  readonly failures: readonly string[];
  readonly skips: readonly Skip[];
}

/** The counts and times of one batch of a step. */
export interface StepResult extends Counts {
  readonly step: string;
  readonly seconds: number;
  readonly expectedSeconds: number;
}

/** The part of Jest's `--json` output that is read here. */
interface JestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
}

/** test/support/skip.ts puts the reason into the name. */
const SKIP_REASON = /\[skipped: (.+?)\]/;
/** How much of an error the summary repeats, for CI systems that keep only the end of a log. */
const EXCERPT = { lines: 8, columns: 200 };

/**
 * The counts of a Jest run from its `--json` output. A file that failed without a failed test (it
 * could not be loaded, or a hook threw) counts as one failure, and so does one of `files` that the
 * report lacks. A missing report is a failure too: a run that died is never a success.
 */
export function tallyJest(options: {
  readonly step: string;
  /** The files that Jest was asked to run, below the root; none for a whole project. */
  readonly files: readonly string[];
  readonly exitCode: number;
  readonly report: string | undefined;
  readonly root: string;
}): Counts {
  const { step, exitCode, root } = options;
  const reported = parseReport(options.report)?.testResults;
  const ending = `${step}: jest ended with code ${exitCode}`;
  const unreported = new Set(options.files);
  let passed = 0;
  const skips: Skip[] = [];
  const failures = reported === undefined ? [`${ending} and no report`] : [];
  for (const file of reported ?? []) {
    const path = file.name.startsWith(root) ? file.name.slice(root.length + 1) : file.name;
    unreported.delete(path);
    const failedBefore = failures.length;
    for (const { status, fullName, failureMessages: [error = ""] = [] } of file.assertionResults) {
      if (status === "passed") passed += 1;
      else if (status === "failed") failures.push(`${path}: ${fullName}${excerpt(error)}`);
      else skips.push({ name: path, reason: SKIP_REASON.exec(fullName)?.[1] ?? "no reason given" });
    }
    if (failures.length === failedBefore && file.status === "failed") {
      failures.push(`${path}: did not run`);
    }
  }
  failures.push(...[...unreported].map((path) => `${path}: has no result`));
  if (failures.length === 0 && exitCode !== 0) failures.push(ending);
  return { passed, failed: failures.length, failures, skips };
}

/** The counts of a program that either succeeds or fails. */
export function tallyCheck(name: string, exitCode: number, output = ""): Counts {
  const lastLines = output.trimEnd().split("\n").slice(-EXCERPT.lines).join("\n");
  const failures =
    exitCode === 0 ? [] : [`${name}: ended with code ${exitCode}${excerpt(lastLines)}`];
  return { passed: 1 - failures.length, failed: failures.length, failures, skips: [] };
}

/** `12 passed, 0 failed, 3 skipped`. */
export function closingLine(counts: readonly Counts[]): string {
  const sum = (part: (one: Counts) => number): number =>
    counts.reduce((total, one) => total + part(one), 0);
  const skipped = sum(({ skips }) => skips.length);
  const [passed, failed] = [sum((one) => one.passed), sum((one) => one.failed)];
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}

/** The first lines of an error, each on an indented line of its own. */
function excerpt(error: string): string {
  return stripVTControlCharacters(error)
    .split("\n")
    .filter((line) => line.trim() !== "")
    .slice(0, EXCERPT.lines)
    .map((line) => `\n      ${line.slice(0, EXCERPT.columns)}`)
    .join("");
}

function parseReport(text: string | undefined): JestReport | undefined {
  if (text === undefined) return undefined;
  const parsed: unknown = JSON.parse(text);
  if (typeof parsed !== "object" || parsed === null) return undefined;
  const { testResults } = parsed as { testResults?: unknown };
  return Array.isArray(testResults) ? (parsed as JestReport) : undefined;
}
