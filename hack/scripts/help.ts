// `npm run help`: every command of this repository, one line each.
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The description of each script in package.json. */
export const COMMANDS: Readonly<Record<string, string>> = {
  start: "a cluster with samples; where none can run, or with --embedded, the example shop",
  test: "the quick suites; -- --changed: also unproven ones; -- --all; -- --list",
  down: "remove everything that `npm start` made; --all: every local cluster",
  help: "this list",
  check: "format, lint, types, layers, unit tests, generated files: what needs no cluster",
  cluster: "up | down | status | load | logs | kubectl | node stop|start|cut|heal|exec",
  images: "build container images of every folder with a Dockerfile",
  crd: "CRDs from your own types; lint; breaking changes (docs/guides/crd-compiler.md)",
  gen: "write generated files (CRDs, RBAC, protos, reference); --check: fail if one differs",
  docs: "the documentation as a site with search, on loopback; --check: fail on a dead link",
  golden: "rewrite golden files of unit tests; look at the difference before you commit it",
  unit: "tests beside the sources; npm run unit -- PATH",
  integration: "tests under test/ that need sockets, disks or an API server",
  e2e: "tests on a real cluster; npm run e2e -- NAME, or all",
  types: "compile all layers",
  lint: "promises, assertions and other rules of oxlint; npm run lint -- PATH",
  format: "rewrite files with oxfmt; npm run format -- PATH",
  tidy: "layers, sizes, banned calls, cycles",
  plan: "changes that applying a file would cause, without writing; -- -f FILE",
  sim: "simulate the operators under faults; -- --seed N --steps M",
  mutants: "deliberate bugs and the tests that kill them; -- operators --only ID",
  bench: "measure one part, JSON lines; -- NAME",
  workload: "run one program without Kubernetes: odgm, gateway, ost, mds; -- NAME --help",
  convert: "turn upstream documents into objects of this project",
  operator:
    "a folder for an operator of your own (docs/guides/first-operator.md); -- init KIND FOLDER",
  package: "the modules and commands as one file for npm; -- --client or --framework for a part",
  prepare: "for npm: makes the package when a project depends on this repository by a git URL",
  release: "manifests and Helm chart of a version; -- --version V --registry R --out FOLDER",
};

/** The lines of the help text in the order given; a script without a text still has a line. */
export function helpLines(scripts: readonly string[]): readonly string[] {
  const call = (script: string): string =>
    script === "start" || script === "test" ? `npm ${script}` : `npm run ${script}`;
  const width = Math.max(...scripts.map((script) => call(script).length));
  return scripts.map((script) =>
    `${call(script).padEnd(width)}  ${COMMANDS[script] ?? ""}`.trimEnd(),
  );
}

/** Names of the scripts in package.json, in order. */
export function scriptNames(): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, "..", "..", "package.json"), "utf8");
  const { scripts } = JSON.parse(text) as { readonly scripts: Readonly<Record<string, string>> };
  return Object.keys(scripts);
}

if (import.meta.main) {
  const text = [
    "Options of a command come after `--`; most commands have --help.",
    "",
    ...helpLines(scriptNames()),
  ];
  process.stdout.write(`${text.join("\n")}\n`);
}
