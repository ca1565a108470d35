import { existsSync } from "node:fs";

import { expect, it } from "@jest/globals";

import { changedFiles, LONG_TESTS, needNoCluster, selectLongTests } from "./long-e2e.ts";

const TESTS = [
  { name: "grid", areas: ["workloads/odgm"] },
  { name: "claim", areas: ["workloads/csi-driver", "config/rawstor.yaml"] },
  { name: "upgrade", areas: ["api"] },
];

it.each([
  { changed: [], run: [] },
  { changed: ["docs/STYLE.md", "workloads/odgm-tools/x.ts"], run: [] },
  { changed: ["workloads/odgm/raft/a.ts"], run: ["grid"] },
  { changed: ["config/rawstor.yaml"], run: ["claim"] },
  { changed: ["test/e2e/upgrade.test.ts"], run: ["upgrade"] },
  {
    changed: ["workloads/odgm/a.ts", "api/a.ts", "api/b.ts", "config/rawstor.yaml", "api/c.ts"],
    run: ["upgrade", "grid"],
  },
])("$changed run $run", ({ changed, run }) => {
  const selection = selectLongTests(changed, TESTS);
  expect(selection.run).toEqual(run);
  const all = [...selection.run, ...selection.leftOut.map(({ name }) => name)];
  expect(all.toSorted()).toEqual(["claim", "grid", "upgrade"]);
});

it("leaves a short form out only when its long form runs", () => {
  const tests = [{ name: "grid", areas: ["workloads"], shortForm: "raft" }];
  const leftOut = (changed: readonly string[]): readonly string[] =>
    selectLongTests(changed, tests).leftOut.map(({ name }) => name);
  expect(leftOut(["workloads/a.ts"])).toEqual(["raft"]);
  expect(leftOut(["docs/a.md"])).toEqual(["grid"]);
});

it("leaves a standalone test out even when it has changed", () => {
  const { run, leftOut } = selectLongTests(["test/e2e/stock-kernel.test.ts"]);
  expect(run).toEqual([]);
  expect(leftOut.map(({ name }) => name)).toContain("stock-kernel");
});

it.each([
  [["release"], true],
  [["test/e2e/release.test.ts"], true],
  [["release", "-t", "loses"], false],
  [["release", "-t=loses"], true],
  [["release", "grid"], false],
  [["all"], false],
  [[], false],
])("%j need no cluster: %s", (args, isSo) => {
  expect(needNoCluster(args)).toBe(isSo);
});

it("names files that are there", () => {
  const files = LONG_TESTS.flatMap(({ name, areas, shortForm }) => [
    ...[name, shortForm ?? name].map((one) => `test/e2e/${one}.test.ts`),
    ...areas,
  ]);
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
});

it("takes every file for changed where the history ends too soon", async () => {
  const answers = new Map([
    ["log", "1000000"],
    ["ls-files", "a.ts\nb.ts"],
  ]);
  const run = async ([, command = ""]: readonly string[]) =>
    await Promise.resolve({ code: 0, stdout: `${answers.get(command) ?? ""}\n`, stderr: "" });
  const runner = { run };
  expect(await changedFiles(undefined, runner)).toContain("b.ts");
});
