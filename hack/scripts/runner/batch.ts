// Runs the program of one batch, and reports each of its suites as it ends.
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

import { jestArguments, type JestProject } from "../process/jest.ts";
import { runNode, type RunOptions } from "../process/run-node.ts";
import type { Suite } from "./suite.ts";
import { tallyCheck, tallyJest, type Counts } from "./tally.ts";
import { ROOT } from "./tree.ts";
import { followVerdicts, type FileVerdict, type Verdict } from "./verdicts.ts";

/** The folder for the reports of programs. */
export const REPORTS = join(ROOT, ".build", "reports");
const REPORTERS = ["default", join(ROOT, "hack", "jest-file-reporter.mjs")];
/**
 * The time that Jest gets to exit. It could wait forever for handles that a failed test left open.
 */
const LINGER_MS = 30_000;
const STOPPED = "stopped because it overran the budget; a later run makes it up";

/** Receives the verdict of a suite. A later verdict of the same suite replaces the earlier one. */
export type Report = (suite: Suite, verdict: Verdict) => void;

/** The options of a batch's program, which must be stoppable. */
export type BatchOptions = RunOptions & { readonly ended: AbortSignal };

type Suites = readonly [Suite, ...Suite[]];

/** Once `ended` aborts, the unfinished suites get no verdict and count as skipped. */
export async function runBatch(
  suites: Suites,
  options: BatchOptions,
  report: Report,
): Promise<Counts> {
  const [{ name, command, tier }] = suites;
  const startMs = performance.now();
  const verdicts = new Map<Suite, Verdict>();
  const onFile = (verdict: FileVerdict): void => {
    const suite = suites.find((one) => fileOf(one) === verdict.file);
    // Stopping a batch kills the programs under test, which makes tests fail.
    if (suite === undefined || (options.ended.aborted && verdict.failed > 0)) return;
    verdicts.set(suite, verdict);
    report(suite, verdict);
  };
  const label = command.kind === "node" && tier === "random" ? command.args.join(" ") : name;
  const counts =
    command.kind === "node"
      ? await runCheck(label, command.args, options)
      : await runJestFiles(suites, command.project, options, onFile);
  if (options.ended.aborted) return tallyStopped(suites, verdicts);
  const { passed, failed, skips } = counts;
  const seconds = (performance.now() - startMs) / 1000;
  // If Jest failed outside of every file, any of them may be the cause.
  const isUnexplained = failed > 0 && [...verdicts.values()].every((one) => one.failed === 0);
  for (const suite of suites.filter((one) => isUnexplained || !verdicts.has(one))) {
    report(suite, { passed, failed, skipped: skips.length, seconds });
  }
  return counts;
}

async function runCheck(
  label: string,
  args: readonly string[],
  options: RunOptions,
): Promise<Counts> {
  let output = "";
  const exitCode = await runNode(args, { ...options, onOutput: (text) => void (output = text) });
  return tallyCheck(label, exitCode, output);
}

function fileOf({ command }: Suite): string | undefined {
  return command.kind === "jest" ? command.file : undefined;
}

async function runJestFiles(
  suites: Suites,
  project: JestProject,
  options: RunOptions,
  onFile: (verdict: FileVerdict) => void,
): Promise<Counts> {
  const [{ name, step }] = suites;
  const stem = join(REPORTS, name.replaceAll("/", "-"));
  const [path, verdictsPath] = [`${stem}.json`, `${stem}.verdicts`];
  mkdirSync(REPORTS, { recursive: true });
  rmSync(path, { force: true });
  const files = suites.flatMap((suite) => fileOf(suite) ?? []);
  const paths = files.length === 0 ? [] : ["--runTestsByPath", ...files];
  const output = ["--reporters", ...REPORTERS, "--json", `--outputFile=${path}`];
  const exitCode = await followVerdicts(verdictsPath, onFile, () =>
    runNode(jestArguments([project], [...output, ...paths]), {
      ...options,
      env: { ...options.env, OAAS_TEST_VERDICTS: verdictsPath },
      last: { path, lingerMs: LINGER_MS },
    }),
  );
  const report = existsSync(path) ? readFileSync(path, "utf8") : undefined;
  return tallyJest({ step, files, exitCode, report, root: ROOT });
}

function tallyStopped(suites: Suites, verdicts: ReadonlyMap<Suite, Verdict>): Counts {
  const failing = [...verdicts].filter(([, { failed }]) => failed > 0);
  const unfinished = suites.filter((suite) => !verdicts.has(suite));
  return {
    passed: [...verdicts.values()].reduce((sum, { passed }) => sum + passed, 0),
    failed: failing.length,
    failures: failing.map(([{ name }]) => `${name}: failed, see above`),
    skips: unfinished.map(({ name }) => ({ name, reason: STOPPED })),
  };
}
