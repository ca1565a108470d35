// Decides which suites a run wants and how urgent each is, from its form, the record of passes and
// the changed files. The time budget is applied later, by schedule.ts.
import type { Changes } from "./changes.ts";
import type { Graph } from "./graph.ts";
import { USED_BY_ALL } from "./inputs.ts";
import type { Options } from "./options.ts";
import { unprovenSinceOf, type Entry } from "./record.ts";
import { FORMAT_SUITES, STORED_FORMATS } from "./stored-formats.ts";
import type { Suite } from "./suite.ts";
import type { Skip } from "./tally.ts";
import { isWithin } from "./tree.ts";

/** A suite that was selected to run. */
export interface Selected extends Suite {
  /** Whether the suite runs regardless of the time budget. */
  readonly isRequired: boolean;
  readonly reason: string;
}

/** A suite that need not run, because it has passed with the same inputs. */
export interface Reused {
  readonly name: string;
  readonly tests: number;
}

/** Every suite is either selected, reused or skipped. */
export interface Selection {
  /** The selected suites, most urgent first. */
  readonly selected: readonly Selected[];
  readonly reused: readonly Reused[];
  readonly skips: readonly Skip[];
  /** The names of the selected suites that the change concerns. */
  readonly concerned: readonly string[];
}

/** The facts that are known when a run begins, from which suites are selected. */
export interface Evidence {
  readonly changed: Changes["files"];
  readonly graph: Graph;
  readonly runStartMs: number;
  entryOf(suite: Suite): Entry;
  /** The hash of the suite's present inputs. */
  inputsOf(suite: Suite): string;
}

/** One pass that had to compile its tools must not keep a suite out of every later budget. */
const EXPECTED_SECONDS_MAX = 20 * 60;

/**
 * The suites that the change concerns come before the other unproven ones. Within each group, one
 * that failed is the most urgent, and then the one that has been unproven longest, so that repeated
 * runs finish the set. Among equals, those that guard data come first; else the given order holds.
 */
export function selectSuites(
  suites: readonly Suite[],
  { form, steps }: Pick<Options, "form" | "steps">,
  evidence: Evidence,
): Selection {
  const { changed, graph, runStartMs } = evidence;
  const always: Selected[] = [];
  const unproven: { suite: Selected; isConcerned: boolean; sinceMs: number }[] = [];
  const reused: Reused[] = [];
  const skips: Skip[] = [];
  for (const suite of suites) {
    const { name, step, tier } = suite;
    const entry = evidence.entryOf(suite);
    const secondsMax = Math.max(suite.seconds, EXPECTED_SECONDS_MAX);
    const seconds = Math.min(Math.ceil(entry.seconds ?? suite.seconds), secondsMax);
    const skip = (reason: string): void => void skips.push({ name, reason });
    const want = (reason: string): void =>
      void always.push({ ...suite, seconds, reason, isRequired: true });
    if (!steps.includes(step)) skip("not named by --only");
    else if (tier === "quick" && form !== "all") want("part of every run");
    else if (tier === "random" && form !== "all") skip("only --all draws new seeds");
    else if (form === "quick") skip("not a quick suite; use --changed or --all");
    else if (tier === "ci" && form !== "all") want("part of every run of --changed");
    else if (form === "steps" && tier === "regular") want("--only");
    else if (entry.pass !== undefined && entry.pass.inputs === evidence.inputsOf(suite)) {
      reused.push({ name, tests: entry.pass.tests });
    } else {
      const format = findFormatChange(suite, changed);
      const change = format ?? findChange(suite, changed, graph);
      const sinceMs = unprovenSinceOf(entry, runStartMs);
      const reason = [describeAge(sinceMs), change ?? []].flat().join("; ");
      const selected = { ...suite, seconds, reason, isRequired: format !== undefined };
      if (form === "steps" && change === undefined) skip("its code has not changed");
      else unproven.push({ suite: selected, isConcerned: change !== undefined, sinceMs });
    }
  }
  unproven.sort(
    (a, b) =>
      Number(b.isConcerned) - Number(a.isConcerned) ||
      a.sinceMs - b.sinceMs ||
      Number(b.suite.guardsData === true) - Number(a.suite.guardsData === true),
  );
  const selected = [...always, ...unproven.map(({ suite }) => suite)];
  const concerned = unproven.filter((one) => one.isConcerned).map(({ suite }) => suite.name);
  return { selected, reused, skips, concerned };
}

function describeAge(sinceMs: number): string {
  if (sinceMs <= 0) return sinceMs < 0 ? "failed in its last run" : "no recorded pass";
  return `unproven since ${new Date(sinceMs).toISOString().slice(0, 16)}Z`;
}

/** The test file of a suite and its helpers under test/, without the product that they import. */
export function testCodeOf({ command }: Suite, graph: Graph): ReadonlySet<string> {
  if (command.kind !== "jest" || command.file === undefined) return new Set();
  return graph.reach([command.file], (file) => /^(test|docs|config\/samples)\//.test(file));
}

/** Names a changed stored format, if the suite opens the data of another release. */
function findFormatChange({ command }: Suite, changed: Changes["files"]): string | undefined {
  if (changed === "everything" || command.kind !== "jest") return undefined;
  if (!isWithin(command.file ?? "", FORMAT_SUITES)) return undefined;
  const format = changed.find((file) => isWithin(file, STORED_FORMATS));
  return format === undefined ? undefined : `the stored format ${format} changed`;
}

/** Names one change that concerns the suite. */
function findChange(suite: Suite, changed: Changes["files"], graph: Graph): string | undefined {
  if (changed === "everything") return "every file counts as changed";
  const { about, harness = [], unused = [] } = suite;
  const used = graph.reach(about, (file) => !unused.includes(file));
  const own = testCodeOf(suite, graph);
  const isHarness = (file: string): boolean => isWithin(file, harness) && !file.endsWith(".md");
  const file = changed.find(
    (one) => used.has(one) || own.has(one) || isHarness(one) || USED_BY_ALL.includes(one),
  );
  return file === undefined ? undefined : `${file} changed`;
}
