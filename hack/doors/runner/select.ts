// Decides which suites a run wants, from its form and the changed files. The time budget is applied
// later, by schedule.ts.
import type { Changes } from "./changes.ts";
import type { Graph } from "./graph.ts";
import type { Options } from "./options.ts";
import { FORMAT_SUITES, STORED_FORMATS } from "./stored-formats.ts";
import type { Suite } from "./suites.ts";
import type { Skip } from "./tally.ts";
import { isWithin } from "./tree.ts";

/** A suite that the run wants. */
export interface Selected extends Suite {
  /** The time budget never cuts it. */
  readonly isRequired: boolean;
  readonly reason: string;
}

/** Every suite is in exactly one of the two lists. */
export interface Selection {
  readonly selected: readonly Selected[];
  readonly skips: readonly Skip[];
}

/** Every suite depends on these: the dependencies, the version of Node, and Jest's settings. */
export const USED_BY_ALL: readonly string[] = [
  "package-lock.json",
  "bin/node.mjs",
  "jest.config.mjs",
  "hack/jest-strip-types.mjs",
];

/** Keeps the order of `suites`. */
export function selectSuites(
  suites: readonly Suite[],
  { form, steps }: Pick<Options, "form" | "steps">,
  changed: Changes["files"],
  graph: Graph,
): Selection {
  const selected: Selected[] = [];
  const skips: Skip[] = [];
  for (const suite of suites) {
    const { name, step, tier } = suite;
    const skip = (reason: string): void => void skips.push({ name, reason });
    const want = (reason: string, isRequired: boolean): void =>
      void selected.push({ ...suite, reason, isRequired });
    if (!steps.includes(step)) skip("not named by --only");
    else if (tier === "quick") want("part of every run", true);
    else if (form === "all") want("--all", true);
    else if (tier === "random") skip("only --all draws new seeds");
    else if (form === "quick") skip("not a quick suite; use --changed or --all");
    else if (form === "steps" && tier === "regular") want("--only", true);
    else {
      const format = findFormatChange(suite, changed);
      const change = format ?? findChange(suite, changed, graph);
      if (change === undefined) skip("its code has not changed");
      else want(change, format !== undefined);
    }
  }
  return { selected, skips };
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
  const { about, harness = [] } = suite;
  const [used, own] = [graph.reach(about), testCodeOf(suite, graph)];
  const isHarness = (file: string): boolean => isWithin(file, harness) && !file.endsWith(".md");
  const file = changed.find(
    (one) => used.has(one) || own.has(one) || isHarness(one) || USED_BY_ALL.includes(one),
  );
  return file === undefined ? undefined : `${file} changed`;
}
