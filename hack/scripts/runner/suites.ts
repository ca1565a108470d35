// Everything that `npm test` can run, as suites: the smallest parts that are selected, skipped or
// remembered. A suite is a static check, a range of seeds, a set of mutants or a test file.
import { readDurations } from "./durations.ts";
import {
  E2E_SUITES,
  e2eSuiteOf,
  GUARDING_DATA,
  IMAGE_FOLDERS,
  SHORT_E2E,
  type E2eSuite,
} from "./e2e-suites.ts";
import { simulationSuites } from "./simulations.ts";
import { STATIC_CHECKS } from "./static-checks.ts";
import type { Command, DeclaredSuite, Suite } from "./suite.ts";
import { isWithin } from "./tree.ts";

/** The quick part of conformance. */
export const QUICK_CONFORMANCE: readonly string[] = [
  ...["odgm/objects/data-service", "odgm/calls/durable", "odgm/backup/backup", "gateway/routed"],
  ...["kv/suite", "ost/protocol", "mds/mds", "volume/volume", "runner/test-world"],
].map((name) => `test/conformance/${name}.test.ts`);

/** The tests against former releases, which every run of `--changed` includes. */
const COMPAT = ["test/conformance/compat"];

const GUARDS_DATA = /^test\/\w+\/(odgm|kv|ost|volumes?|mds|csi|s3|sdk)\//;

/** A test file belongs to the first step that matches. */
const FILE_STEPS = [
  { step: "conformance-load", files: /^test\/conformance\/.*\/(program\/scale|watches-many)\./ },
  { step: "conformance-data", files: /^test\/conformance\/(odgm|gateway|s3)\// },
  { step: "spec-edits", files: /^test\/conformance\/mutation\// },
  { step: "conformance", files: /^test\/conformance\// },
  { step: "integration", files: /^test\/(integration|guides)\// },
] as const;

/** The expected durations of suites that have never been measured. */
const NEW_SECONDS = 30;
const NEW_E2E_SECONDS = 300;

const MUTANT_LISTS = ["volume", "odgm", "calls", "operators"];

/**
 * What every e2e suite uses besides its own file and its images. esbuild reads the compiler's
 * options when it bundles the program of an image.
 */
const E2E_HARNESS = ["hack/cluster", "test/e2e/support/image-check.ts", "tsconfig.base.json"];

/**
 * The commands `oaas dev` and `oaas test` load the whole platform, and no e2e suite starts them.
 * The table of suites counts through the images that it declares, not through each of its entries.
 */
const UNUSED_IN_CLUSTERS = [
  "cli/dev/dev.ts",
  "cli/tests/run.ts",
  "hack/scripts/runner/e2e-suites.ts",
];

/** This integration test starts three control planes, so it runs among the long e2e suites. */
const SITES_TEST = "test/integration/sites/three-clusters.test.ts";
const SITES_SUITE: DeclaredSuite = {
  name: nameOf(SITES_TEST),
  step: "e2e",
  command: { kind: "jest", project: "integration", file: SITES_TEST },
  tier: "long",
  about: [SITES_TEST, "operators/oaas", "workloads/odgm/main.ts", "workloads/gateway/main.ts"],
  system: [...programsOf(e2eSuiteOf("sites")), "hack/cluster"],
  unused: UNUSED_IN_CLUSTERS,
  cluster: "none",
};

/** Every suite of a tree with these files. Equally urgent suites get time in this order. */
export function listSuites(files: readonly string[], firstNewSeed: number): readonly Suite[] {
  const durations = readDurations();
  return declareSuites(files, firstNewSeed).map((suite) => ({
    ...suite,
    seconds:
      durations[suite.name]?.seconds ??
      (suite.cluster === undefined ? NEW_SECONDS : NEW_E2E_SECONDS),
  }));
}

function declareSuites(files: readonly string[], firstNewSeed: number): readonly DeclaredSuite[] {
  const tests = files.filter((file) => file.endsWith(".test.ts") && file !== SITES_TEST);
  const declared = E2E_SUITES.map(({ name }) => `test/e2e/${name}.test.ts`);
  // A file without an entry still runs with `--all`; a unit test asks for the entry.
  const undeclared = tests
    .filter((file) => file.startsWith("test/e2e/") && !declared.includes(file))
    .map(e2eSuiteOf);
  return [
    ...STATIC_CHECKS.map(({ step, args }) => always(step, node(...args))),
    always("unit", { kind: "jest", project: "unit" }),
    ...simulationSuites(firstNewSeed),
    { ...always("simulation", { kind: "jest", project: "simulation" }), tier: "ci" },
    ...tests.flatMap(testFile),
    docsSite(files),
    ...MUTANT_LISTS.map(mutants),
    ...[...E2E_SUITES, ...undeclared].map(e2e),
    SITES_SUITE,
  ];
}

function node(...args: readonly string[]): Command {
  return { kind: "node", args };
}

function nameOf(file: string): string {
  return file.slice("test/".length, -".test.ts".length);
}

function always(step: string, command: Command): DeclaredSuite {
  return { name: step, step, command, tier: "quick", about: [] };
}

function testFile(file: string): readonly DeclaredSuite[] {
  const found = FILE_STEPS.find(({ files }) => files.test(file));
  if (found === undefined) return [];
  const { step } = found;
  const project = step === "integration" ? "integration" : "conformance";
  const slower = isWithin(file, COMPAT) ? "ci" : "regular";
  const tier = QUICK_CONFORMANCE.includes(file) ? "quick" : slower;
  const command: Command = { kind: "jest", project, file };
  const guardsData = GUARDS_DATA.test(file);
  return [{ name: nameOf(file), step, command, tier, about: [file], guardsData }];
}

/** The graph leaves Markdown out of folders, so each page is named. */
function docsSite(files: readonly string[]): DeclaredSuite {
  const program = "hack/docs-site/main.ts";
  const pages = files.filter((file) => file.startsWith("docs/") || file.endsWith(".md"));
  return {
    name: "docs",
    step: "docs",
    command: node(program, "--check"),
    tier: "regular",
    about: [program, ...pages],
  };
}

/** The lists name the mutated files and the killing tests by path, so the graph finds both. */
function mutants(subject: string): DeclaredSuite {
  const step = `mutants-${subject}`;
  return {
    name: step,
    step,
    command: node("hack/mutants/main.ts", subject),
    tier: "regular",
    about: [`test/mutants/${subject}`],
    harness: ["hack/mutants"],
  };
}

function programsOf({ images }: E2eSuite): readonly string[] {
  return images.map((image) => IMAGE_FOLDERS[image]);
}

function e2e(suite: E2eSuite): DeclaredSuite {
  const file = `test/e2e/${suite.name}.test.ts`;
  const tier = SHORT_E2E.includes(suite) ? "regular" : "long";
  return {
    name: nameOf(file),
    step: suite.needsAllCores === true ? "e2e-load" : "e2e",
    command: { kind: "jest", project: "e2e", file },
    tier: suite === SHORT_E2E[0] ? "quick" : tier,
    about: suite.about,
    system: suite.cluster === "none" ? [] : [...programsOf(suite), ...E2E_HARNESS],
    unused: UNUSED_IN_CLUSTERS,
    guardsData: SHORT_E2E.includes(suite) || GUARDING_DATA.includes(suite),
    cluster: suite.cluster ?? "shared",
  };
}
