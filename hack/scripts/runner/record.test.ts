// Tests sequences of runs that share one record of passes.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { Graph } from "./graph.ts";
import { inputHasher } from "./inputs.ts";
import type { Form } from "./options.ts";
import { PassRecord } from "./record.ts";
import { selectSuites, type Evidence, type Selection } from "./select.ts";
import type { Suite } from "./suite.ts";

const PASS = { passed: 3, failed: 0, skipped: 0, seconds: 42, cpuSeconds: 7 };
const tree = { files: ["a.ts"], read: () => Buffer.from("") };
const graph = new Graph(tree);
let folder: string;
let record: PassRecord;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "record-"));
  record = new PassRecord(folder);
});
afterEach(() => rmSync(folder, { recursive: true }));

function suite(name: string, more?: Partial<Suite>): Suite {
  const command = { kind: "node", args: [] } as const;
  return { name, step: "e2e", command, seconds: 1, tier: "long", about: [], ...more };
}

function select(suites: readonly Suite[], inputs: string, form: Form = "changed"): Selection {
  const evidence: Evidence = {
    changed: ["a.ts"],
    graph,
    runStartMs: 100,
    entryOf: ({ name }) => new PassRecord(folder).read(name),
    inputsOf: () => inputs,
  };
  return selectSuites(suites, { form, steps: ["e2e"] }, evidence);
}

it("reuses a pass for the same inputs, and plans with its duration for others", () => {
  const suites = [suite("e2e/a")];
  record.add("e2e/a", PASS, "v1", 1);
  expect(select(suites, "v1")).toMatchObject({ selected: [], reused: [{ tests: 3 }] });
  expect(select(suites, "v2")).toMatchObject({ selected: [{ seconds: 42 }], reused: [] });
});

it("keeps both durations of the last run without a failure", () => {
  record.add("a", { ...PASS, skipped: 1 }, "v1", 1);
  record.add("a", { ...PASS, failed: 1, seconds: 1, cpuSeconds: 1 }, "v1", 2);
  record.add("a", { ...PASS, passed: 0, seconds: 2, cpuSeconds: 2 }, "v1", 3);
  expect(record.read("a")).toMatchObject({ seconds: 42, cpuSeconds: 7 });
});

it("reuses a quick suite only in --all", () => {
  const suites = [suite("a", { tier: "quick" })];
  record.add("a", PASS, "v1", 1);
  expect(select(suites, "v1").selected).toMatchObject([{ isRequired: true }]);
  expect(select(suites, "v1", "all").selected).toEqual([]);
});

it.each([
  { what: "a failed test", verdict: { ...PASS, failed: 1 }, inputs: "v1" },
  { what: "a skipped test", verdict: { ...PASS, skipped: 1 }, inputs: "v1" },
  { what: "no test", verdict: { ...PASS, passed: 0 }, inputs: "v1" },
  { what: "an edit meanwhile", verdict: PASS, inputs: undefined },
])("a run with $what leaves the suite unproven, even after a pass", ({ verdict, inputs }) => {
  record.add("a", PASS, "v1", 1);
  record.add("a", verdict, inputs, 2);
  expect(select([suite("a")], "v1").selected).toHaveLength(1);
});

it("orders by the change, and then by failure, time unproven, and data", () => {
  const ranks = ["failed", "never", "older", "newer", "data", "other"];
  const want = [["a.ts"], []].flatMap((about) =>
    ranks.map((rank) => suite(`${rank}${about.length}`, { about, guardsData: rank === "data" })),
  );
  for (const group of [0, 1]) {
    for (const rank of ranks.slice(2)) record.add(`${rank}${group}`, PASS, "v1", 1);
    record.markOutdated(`other${group}`, "v1", 2);
    record.markOutdated(`older${group}`, "v2", 2);
    record.markOutdated(`newer${group}`, "v3", 3);
    record.markOutdated(`older${group}`, "v4", 4);
    record.add(`failed${group}`, { ...PASS, failed: 1 }, "v4", 4);
  }
  const { selected } = select(want.toReversed(), "v5");
  expect(selected.map(({ name }) => name)).toEqual(want.map(({ name }) => name));
});

it("does not let a suite wait for a date that a wrong clock has recorded", () => {
  for (const name of ["a", "b"]) record.add(name, PASS, "v1", 1);
  record.markOutdated("a", "v2", 50);
  record.markOutdated("b", "v2", 9_000_000);
  const { selected } = select([suite("a"), suite("b")], "v2");
  expect(selected.map(({ name }) => name)).toEqual(["b", "a"]);
});

it.each(['{"pass":', "null"])("treats the damaged entry %s as missing", (text) => {
  record.add("a", PASS, "v1", 1);
  writeFileSync(join(folder, "a.json"), text);
  expect(record.read("a")).toEqual({});
});

it("warns once about a folder that cannot be written, and lets the run go on", () => {
  writeFileSync(join(folder, "file"), "");
  const warnings: string[] = [];
  const broken = new PassRecord(join(folder, "file", "record"), (line) => void warnings.push(line));
  for (const name of ["a", "b"]) broken.add(name, PASS, "v1", 1);
  expect(broken.read("a")).toEqual({});
  expect(warnings).toEqual([expect.stringContaining("ENOTDIR")]);
});

it("hashes the command and the variables that tests read, but no others", () => {
  const hash = (env: NodeJS.ProcessEnv, ...args: string[]): string =>
    inputHasher(tree, graph, env)(suite("a", { command: { kind: "node", args } }));
  expect(hash({ CI: "true", PWD: "/another/clone" })).toBe(hash({}));
  expect(hash({ OAAS_UPGRADE_FROM: "c029429" })).not.toBe(hash({}));
  expect(hash({}, "--start=2")).not.toBe(hash({}));
});
