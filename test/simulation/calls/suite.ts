// `npm run sim -- calls`: random programs against the contract of calls. See
// docs/design/simulations.md.
import { hash } from "node:crypto";
import { join } from "node:path";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { backupPlan, objectsPlan } from "./backups/plan.ts";
import { violationsOf } from "./check/index.ts";
import { flowViolationsOf } from "./check/workflows.ts";
import { loadProduct, type Product, type Versions } from "./cluster/product.ts";
import { replaceGlobals } from "./machine/globals.ts";
import { overloadPlan, SLOW_PARTS, SURGES } from "./overload/plan.ts";
import { crashPlan } from "./program/crash-plan.ts";
import { describeFlows, describeIndexes, describePlan } from "./program/describe.ts";
import { flowPlan } from "./program/flows.ts";
import { asUpgrade, generatePlan } from "./program/generate.ts";
import type { History } from "./program/history.ts";
import { indexPlan } from "./program/index-plan.ts";
import { FAULT_KINDS, type Plan } from "./program/plan.ts";
import { shrink } from "./program/shrink.ts";
import { storyPlan } from "./program/stories.ts";
import { SCRIPT_STORIES, scriptPlan } from "./scripts/plans.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
/** The remainders, modulo 100, of the seeds of each story. They spare the regressions of calls. */
const SHARES = {
  workflows: [10, 15, 30, 35, 50, 55, 70, 75, 90, 95],
  indexes: [2, 22, 42, 62, 82],
  crashes: [18, 38, 58, 78, 98],
  branches: [12, 52, 92],
  edits: [8, 28, 45, 88, 99],
  doubts: [32, 59, 68],
  interruptions: [25, 65],
  losers: [72, 77],
  backups: [17, 27, 57, 67, 87, 97],
  replacements: [13, 63],
  erasures: [33, 83],
  overload: [7, 19, 31, 56, 79],
};
/** The stories that need the features of this tree. */
const OWN_STORIES = [
  "workflows",
  "indexes",
  "replacements",
  "erasures",
  "overload",
  "doubts",
  "losers",
];
/** Faults with a lower minimum per thousand seeds. Most stories leave out `cancel`. */
const RARE_FAULTS: Readonly<Record<string, number>> = { "clock-restart": 15, cancel: 35 };
const products = new Map<string, Product>();

// The order matters: modules keep references to what these two calls replace.
replaceGlobals();
const own = await loadProduct(ROOT);
const { runPlan } = await import("./cluster/scenario.ts");
const { directYear, yearPlan } = await import("./cluster/year.ts");
const { FlowDirector } = await import("./cluster/workflows.ts");
const { IndexDirector } = await import("./cluster/indexes.ts");
const { CrashDirector } = await import("./cluster/crashes.ts");
const { ScriptDirector } = await import("./scripts/director.ts");
const { BackupDirector } = await import("./backups/director.ts");
const { ReplacementDirector } = await import("./backups/replacements.ts");
const { ErasureDirector } = await import("./backups/erasures.ts");
const { OverloadDirector } = await import("./overload/director.ts");

async function productAt(root: string): Promise<Product> {
  const product = products.get(root) ?? (await loadProduct(root));
  products.set(root, product);
  return product;
}

/** The smallest plan that violates the invariant which this one violates first. */
async function smallest(versions: Versions, plan: Plan): Promise<Plan> {
  const violated = async (one: Plan) =>
    violationsOf(one, await runPlan(versions, one)).map((text) => text.split(":")[0]);
  const [first] = await violated(plan);
  if (first === undefined) return plan;
  return shrink(plan, async (one) => (await violated(one)).includes(first));
}

async function runYear(seed: number): Promise<SeedReport> {
  const history = await runPlan({ own, first: own }, yearPlan(seed), false, directYear);
  const { problems: violations, trace, runs } = history;
  const digest = hash("sha256", trace.join("\n")).slice(0, 16);
  return { seed, violations, trace, faults: {}, writes: runs.length, digest };
}

async function runWorkflows(seed: number, traceAll: boolean): Promise<SeedReport> {
  const plan = flowPlan(seed);
  const versions = { own, first: own };
  const history = await runPlan(versions, plan, traceAll, (_versions, _plan, fresh) =>
    new FlowDirector(versions, plan, fresh, traceAll).direct(),
  );
  const trace = traceAll ? [...describeFlows(plan), ...history.trace] : [];
  return { seed, violations: flowViolationsOf(plan, history), trace, ...summaryOf(history) };
}

async function runIndexes(seed: number, traceAll: boolean): Promise<SeedReport> {
  const plan = indexPlan(seed);
  const versions = { own, first: own };
  const history = await runPlan(versions, plan, traceAll, (_versions, _plan, fresh) =>
    new IndexDirector(versions, plan, fresh, traceAll).direct(),
  );
  const trace = traceAll ? [...describeIndexes(plan), ...history.trace] : [];
  return { seed, violations: history.problems, trace, ...summaryOf(history) };
}

/** Runs a story whose director checks the invariants. */
async function runStory<P extends Plan>(
  Director: new (
    versions: Versions,
    plan: P,
    history: History,
    showsLogs: boolean,
  ) => { direct(): Promise<void> },
  versions: Versions,
  plan: P,
  traceAll: boolean,
): Promise<SeedReport> {
  const history = await runPlan(versions, plan, traceAll, (_versions, _plan, fresh) =>
    new Director(versions, plan, fresh, traceAll).direct(),
  );
  const trace = traceAll ? [...describePlan(plan), ...history.trace] : [];
  return { seed: plan.seed, violations: history.problems, trace, ...summaryOf(history) };
}

/** Some seeds run a random story, unless an option asks for a program of calls. */
function storyOf({ seed, story, steps, sources, upgrades }: SeedOptions): string | undefined {
  if (story !== undefined || steps !== undefined || upgrades === true) return story;
  const drawn = Object.entries(SHARES).find(([, remainders]) =>
    remainders.includes(seed % 100),
  )?.[0];
  return sources !== undefined && OWN_STORIES.includes(drawn ?? "") ? undefined : drawn;
}

function summaryOf(history: History): Pick<SeedReport, "faults" | "writes" | "digest"> {
  const faults: Record<string, number> = {};
  for (const { kind } of history.faults) faults[kind] = (faults[kind] ?? 0) + 1;
  const runs = [...history.runs, ...history.attempts];
  const course = runs.map(({ path, startMs, endMs }) => [path, startMs, endMs]);
  return {
    faults,
    writes: history.objects.flatMap(({ log }) => log).length,
    digest: hash("sha256", JSON.stringify([course, history.objects, history.queries])).slice(0, 16),
  };
}

async function runSeed(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps, sources, traceAll = false } = options;
  const story = storyOf(options);
  if (story === "year") return runYear(seed);
  if (story === "workflows") return runWorkflows(seed, traceAll);
  if (story === "indexes") return runIndexes(seed, traceAll);
  const versions = { own, first: sources === undefined ? own : await productAt(sources) };
  if (story === "crashes") return runStory(CrashDirector, versions, crashPlan(seed), traceAll);
  if (story === "overload")
    return runStory(OverloadDirector, versions, overloadPlan(seed), traceAll);
  if (story === "replacements" || story === "erasures") {
    const Director = story === "erasures" ? ErasureDirector : ReplacementDirector;
    return runStory(Director, versions, objectsPlan(seed), traceAll);
  }
  if (story === "backups") {
    return runStory(
      BackupDirector,
      versions,
      backupPlan(seed, options.upgrades === true),
      traceAll,
    );
  }
  const scripted = SCRIPT_STORIES.find((one) => one === story);
  if (scripted !== undefined) {
    return runStory(
      ScriptDirector,
      versions,
      scriptPlan(scripted, seed, options.upgrades === true),
      traceAll,
    );
  }
  const generated =
    story === undefined ? generatePlan(seed, steps, options.upgrades) : storyPlan(story, seed);
  const drawn = options.upgrades === true ? asUpgrade(generated) : generated;
  const plan = options.shrinks === true ? await smallest(versions, drawn) : drawn;
  const history = await runPlan(versions, plan, traceAll);
  return {
    seed,
    violations: violationsOf(plan, history),
    trace: traceAll ? [...describePlan(plan), ...history.trace] : [],
    ...summaryOf(history),
  };
}

/** The simulation for the runner. Loading it takes over the timers and sockets of its process. */
export const suite: Suite = {
  faultsPerThousand: Object.fromEntries([
    ...[...FAULT_KINDS, "bad-call"].map((kind) => [kind, RARE_FAULTS[kind] ?? 50] as const),
    ...[...SURGES, ...SLOW_PARTS].map((kind) => [kind, 5] as const),
  ]),
  runSeed,
};
