import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { TestWorld } from "../index.ts";
import { readDurableCalls } from "./project-settings.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "project-settings-"));
  mkdirSync(join(folder, "tests"));
  writeFileSync(join(folder, "package.json"), "{}");
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

it.each([
  ["\uFEFFspec:\r\n  durableCalls: Hold # why\r\n", "Hold"],
  ['{"spec": {"durableCalls": "Interleave"}}', "Interleave"],
  ["spec:\n  # durableCalls: Hold\n", undefined],
  ["", undefined],
])("%j sets %s, also for a folder below it", (text, want) => {
  writeFileSync(join(folder, "oaas.yaml"), text);
  expect(readDurableCalls(join(folder, "tests"))).toBe(want);
});

it("a project does not take the setting of one around it", () => {
  writeFileSync(join(folder, "oaas.yaml"), "spec: { durableCalls: Hold }");
  writeFileSync(join(folder, "tests", "package.json"), "{}");
  expect(readDurableCalls(join(folder, "tests"))).toBeUndefined();
});

it("a TestWorld reads the file of the working directory, unless it is given the option", () => {
  writeFileSync(join(folder, "oaas.yaml"), "spec: { durableCalls: hold }");
  jest.spyOn(process, "cwd").mockReturnValue(folder);
  expect(() => new TestWorld({})).toThrow('oaas.yaml: durableCalls is "hold": give "Hold" or');
  expect(new TestWorld({}, { durableCalls: "Hold" }).namespace).toBe("default");
});
