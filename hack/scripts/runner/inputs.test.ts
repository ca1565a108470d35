// Tests which passes an edit of the real source tree invalidates.
import { describe, expect, it } from "@jest/globals";

import { ODGM_MUTANTS } from "#test/mutants/odgm/index.ts";

import { E2E_SUITES } from "./e2e-suites.ts";
import { Graph } from "./graph.ts";
import { inputHasher, inputsOf } from "./inputs.ts";
import { testCodeOf } from "./select.ts";
import type { Suite } from "./suite.ts";
import { listSuites } from "./suites.ts";
import { readTree, type Tree } from "./tree.ts";

const onDisk = readTree();
const contents = new Map<string, Buffer>();
/** Reads each file once, because every case hashes the inputs again. */
const tree: Tree = {
  files: onDisk.files,
  read(path) {
    const data = contents.get(path) ?? onDisk.read(path);
    contents.set(path, data);
    return data;
  },
};
const graph = new Graph(tree);
const suites = listSuites(tree.files, 5_000_000);
const e2e = suites.filter(({ name }) => name.startsWith("e2e/"));
const hashBefore = inputHasher(tree, graph);
const CODE = "export const edited = 1;\n";
const CLAIMS = "handover claim claim-database snapshots rebalance".split(" ");
const METHOD_RUN = "workloads/odgm/invoke/method-run.ts";

/** The names of those suites whose pass is lost when the file gets a further line. */
function invalidated(some: readonly Suite[], file: string, line: string): readonly string[] {
  expect(tree.files).toContain(file);
  const read = (path: string): Buffer =>
    path === file ? Buffer.concat([tree.read(path), Buffer.from(line)]) : tree.read(path);
  const hashAfter = inputHasher({ ...tree, read }, graph);
  return some.filter((one) => hashBefore(one) !== hashAfter(one)).map(({ name }) => name);
}

describe("an edit", () => {
  it.each([
    {
      file: "workloads/s3/sweeper/sweep.ts",
      line: CODE,
      want: ["s3", "s3-recovery", "locked-down", "release"],
    },
    {
      file: "workloads/csi-driver/node/growth.ts",
      line: CODE,
      want: [...CLAIMS, "locked-down", "release", "velero", "stock-kernel"],
    },
    {
      file: METHOD_RUN,
      line: CODE,
      want: E2E_SUITES.map(({ name }) => name).filter(
        (name) => ![...CLAIMS, "velero", "stock-kernel"].includes(name),
      ),
    },
    // These suites write a release, whose chart has the dashboards.
    {
      file: "config/monitoring/dashboards/class.json",
      line: "\n",
      want: ["upgrade", "grid", "locked-down", "zenoh", "release", "argocd"],
    },
    // Comments count only for a suite that runs the compiler, as this one does for its package.
    { file: METHOD_RUN, line: "// A comment.\n", want: ["operator"] },
    { file: "config/gateway/deployment.yaml", line: "# A comment.\n", want: ["operator"] },
    { file: "workloads/odgm/Dockerfile", line: "# A comment.\n", want: ["operator"] },
  ])("%#, of $file, invalidates only the e2e suites that use it", ({ file, line, want }) => {
    expect(invalidated(e2e, file, line)).toEqual(want.map((name) => `e2e/${name}`));
  });

  it.each([
    { file: "workloads/core/grid/raft/leader.ts", want: ["lint", "sim-odgm", "e2e/drift"] },
    { file: "workloads/ost/Dockerfile", want: ["lint", "e2e/claim"] },
    { file: "test/simulation/run/regressions.ts", want: ["lint", "sim-odgm"] },
    { file: "docs/glossary.md", want: ["lint"] },
  ])("of $file invalidates $want", ({ file, want }) => {
    const some = suites.filter(({ name }) => /^(lint|sim-odgm|e2e\/(drift|claim))$/.test(name));
    expect(invalidated(some, file, CODE)).toEqual(want);
  });

  it.each([
    { file: METHOD_RUN, reader: "mutants-calls", runner: "sim-calls" },
    { file: "workloads/sdk/classes/index.ts", reader: "guides/package", runner: "e2e/code" },
    { file: "examples/shop/account.ts", reader: "e2e/applications", runner: "e2e/code" },
  ])("of a comment in $file invalidates $reader, which reads it", ({ file, reader, runner }) => {
    const some = suites.filter(({ name }) => ["lint", reader, runner].includes(name));
    expect(invalidated(some, file, "// A comment.\n")).toEqual(["lint", reader]);
  });
});

describe("the inputs of a suite", () => {
  it.each([
    ["guides/first-operator", "controllers/runtime/base/metrics.ts"],
    ["guides/first-operator", "hack/gen/crd-main.ts"],
    ["conformance/runner/dev", "cli/dev/class/main.ts"],
    ["guides/class-tests", "cli/tests/hook/main.ts"],
    ["integration/cli/console", "console/main.tsx"],
    ["integration/release/chart", "config/operators/oaas/deployment.yaml"],
    ["integration/volumes/claims", "crds/issuers.oaas.io.yaml"],
    ["integration/sites/three-clusters", "docs/runbooks/lost-hub.md"],
    ["integration/volumes/claims", "docs/runbooks/restore-after-namespace-deletion.md"],
    ["integration/sites/three-clusters", "docs/guides/sites.md"],
    ["integration/sites/three-clusters", "cli/join/commands.ts"],
    ["e2e/sites", "config/optional/relay/deployment.yaml"],
    ["e2e/s3", "config/optional/s3-flags/kustomization.yaml"],
    ["e2e/grid", "config/gateway/deployment.yaml"],
    ["e2e/grid", "crds/odgmcollections.oaas.io.yaml"],
    ["e2e/claim", "config/csi/node.yaml"],
    ["e2e/grid", "tsconfig.base.json"],
    ["mutants-volume", "test/simulation/volume/suite.ts"],
    ["e2e/s3", "docs/runbooks/wrong-disk.md"],
    ["e2e/model", "test/e2e/support/model/probe/main.ts"],
  ])("%s has %s, which it finds by a computed path", (name, file) => {
    const suite = suites.filter((one) => one.name === name);
    expect(suite.flatMap((one) => inputsOf(one, tree, graph).files)).toContain(file);
  });

  it("mutants-odgm has every mutated file and every killing test", () => {
    const used = graph.reach(["test/mutants/odgm"]);
    const files = ODGM_MUTANTS.flatMap((one) => [one, ...one.killers]).map(({ file }) => file);
    expect(files.filter((file) => !used.has(file))).toEqual([]);
  });

  it("can leave out `oaas dev` and `oaas test`, because no e2e suite starts them", () => {
    const start = /\bOaasDev\b|\["(dev|test)"[,\]]|(OAAS|oaas\.mjs"\)?), "(dev|test)"/;
    const startersIn = (some: readonly Suite[]): readonly string[] =>
      [...new Set(some.flatMap((suite) => [...testCodeOf(suite, graph)]))].filter(
        (file) => file !== "test/support/oaas-dev.ts" && start.test(tree.read(file).toString()),
      );
    expect(startersIn(suites.filter(({ name }) => name === "conformance/runner/dev"))).not.toEqual(
      [],
    );
    expect(startersIn(e2e)).toEqual([]);
  });
});
