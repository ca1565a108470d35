// The inputs of a suite, and their hash. Paths are relative to the root, so equal files have the
// same hash in every clone.
import { createHash } from "node:crypto";

import type { Graph } from "./graph.ts";
import type { Suite } from "./suite.ts";
import { isWithin, type Tree } from "./tree.ts";

/** Every suite depends on these: the dependencies, the version of Node, and Jest's settings. */
export const USED_BY_ALL: readonly string[] = [
  "package.json",
  "package-lock.json",
  "bin/node.mjs",
  "jest.config.mjs",
  "hack/jest-strip-types.mjs",
];

/** Environment variables that change what a test checks. */
const VARIABLES = [
  ...["CONVERSION_FAULT", "POWER_CUTS", "SEED"],
  ...["OAAS_GOLDEN", "OAAS_MUTANT", "OAAS_TEST_S3", "OAAS_UPGRADE_FROM"],
];

/** Returns a function that hashes the inputs of a suite. It reads each file once. */
export function inputHasher(
  tree: Tree,
  graph: Graph,
  env: NodeJS.ProcessEnv = process.env,
): (suite: Suite) => string {
  const settings = [process.platform, process.arch, ...VARIABLES.map((name) => env[name])];
  const digests = new Map<string, string>();
  const digestOf = (file: string): string => {
    const digest = digests.get(file) ?? createHash("sha256").update(tree.read(file)).digest("hex");
    digests.set(file, digest);
    return digest;
  };
  return (suite) => {
    const lines = inputsOf(suite, tree, graph).map((file) => `${file}\0${digestOf(file)}`);
    const text = [JSON.stringify([suite.command, settings]), ...lines].join("\n");
    return createHash("sha256").update(text).digest("hex");
  };
}

/** A suite with an empty `about`, such as a static check, depends on every file. */
function inputsOf(suite: Suite, tree: Tree, graph: Graph): readonly string[] {
  const { about, command, harness = [], system = [] } = suite;
  if (about.length === 0) return tree.files;
  const own = command.kind === "jest" && command.file !== undefined ? [command.file] : [];
  const used = graph.reach([...about, ...own, ...system]);
  for (const file of USED_BY_ALL) used.add(file);
  return tree.files.filter((file) => used.has(file) || isWithin(file, harness));
}
