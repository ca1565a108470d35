// The inputs of a suite, and their hash. Paths are relative to the root, so equal files have the
// same hash in every clone.
import { createHash } from "node:crypto";

import { withoutComments } from "./comments.ts";
import type { Graph } from "./graph.ts";
import type { Suite } from "./suite.ts";
import { isWithin, type Tree } from "./tree.ts";

/** Every suite depends on these: the dependencies, the version of Node, and Jest's settings. */
export const USED_BY_ALL: readonly string[] = [
  "package.json",
  "package-lock.json",
  "bin/node.mjs",
  "jest.config.mjs",
  "hack/jest-environment.mjs",
  "hack/jest-seed.mjs",
  "hack/jest-shared-modules.mjs",
  "hack/jest-strip-types.mjs",
];

/** Environment variables that change what a test checks. */
const VARIABLES = [
  ...["CONVERSION_FAULT", "POWER_CUTS", "SEED"],
  ...["OAAS_GOLDEN", "OAAS_KUBERNETES_VERSION", "OAAS_MUTANT", "OAAS_TEST_S3", "OAAS_UPGRADE_FROM"],
];

/** Tests of these folders compare sources and manifests with pages or with their copies. */
const READING_TESTS = ["test/guides", "test/integration/release"];
/** Files that tests edit, upload or show as text. */
const TEXTS = /^(examples|config\/samples)\/|\/testdata\//;
/** A file that is named by path is read as text, unless it is started or rendered. */
const STARTED_OR_RENDERED = /\/main\.ts$|^(bin|config|crds|hack\/cluster|hack\/images)\//;

/** The digest without comments, by the digest of the whole file. It only saves time. */
const bareDigests = new Map<string, string>();

/** Returns a function that hashes the inputs of a suite. */
export function inputHasher(
  tree: Tree,
  graph: Graph,
  env: NodeJS.ProcessEnv = process.env,
): (suite: Suite) => string {
  const settings = [process.platform, process.arch, ...VARIABLES.map((name) => env[name])];
  const whole = once((file) => digestOf(tree.read(file)));
  const bare = once((file) => {
    const data = tree.read(file);
    const key = `${file}\0${digestOf(data)}`;
    return remember(bareDigests, key, () => digestOf(withoutComments(file, data)));
  });
  return (suite) => {
    const { files, isText } = inputsOf(suite, tree, graph);
    const lines = files.map((file) => `${file}\0${isText(file) ? whole(file) : bare(file)}`);
    return digestOf([JSON.stringify([suite.command, settings]), ...lines].join("\n"));
  };
}

/** The files that a suite uses. The comments of a file count only if it is used as text. */
interface Inputs {
  readonly files: readonly string[];
  readonly isText: (file: string) => boolean;
}

/** A suite with an empty `about`, such as a static check, reads every file. */
export function inputsOf(suite: Suite, tree: Tree, graph: Graph): Inputs {
  const { about, command, harness = [], system = [], unused = [] } = suite;
  if (about.length === 0) return { files: tree.files, isText: () => true };
  const own = command.kind === "jest" && command.file !== undefined ? [command.file] : [];
  const used = [...graph.reach([...about, ...own, ...system], (file) => !unused.includes(file))];
  const readsAll =
    own.some((file) => isWithin(file, READING_TESTS)) ||
    used.some((file) => graph.readsSources(file));
  const named = new Set(used.flatMap((file) => graph.uses(file).named));
  const all = new Set([...used, ...USED_BY_ALL]);
  return {
    files: tree.files.filter((file) => all.has(file) || isWithin(file, harness)),
    isText: (file) =>
      readsAll || TEXTS.test(file) || (named.has(file) && !STARTED_OR_RENDERED.test(file)),
  };
}

function digestOf(data: string | Buffer): string {
  return createHash("sha256").update(data).digest("hex");
}

function once(compute: (file: string) => string): (file: string) => string {
  const known = new Map<string, string>();
  return (file) => remember(known, file, () => compute(file));
}

function remember(known: Map<string, string>, key: string, compute: () => string): string {
  const value = known.get(key) ?? compute();
  known.set(key, value);
  return value;
}
