import { glob } from "node:fs/promises";

import { describe, expect, it } from "@jest/globals";

import { belowRoot, JEST_STEPS, jestArguments } from "./jest.ts";
import { ALL_STEPS, CHECK_STEPS, inLanes, selectSteps } from "./steps.ts";

describe("selectSteps", () => {
  it.each([
    { args: [], want: ["lint", "types", "unit"] },
    { args: ["--only", "unit,lint"], want: ["lint", "unit"] },
    { args: ["--only=types"], want: ["types"] },
    { args: ["--only", "unit,e2e"], want: undefined },
    { args: ["--only"], want: undefined },
    { args: ["--only", "unit", "lint"], want: undefined },
    { args: ["--fast"], want: undefined },
  ])("$args", ({ args, want }) => {
    expect(selectSteps(["lint", "types", "unit"], args)).toEqual(want);
  });
});

describe("steps", () => {
  it("runs static checks before tests, and clusters last", () => {
    expect(ALL_STEPS[0]).toBe("format");
    expect(ALL_STEPS.at(-1)).toBe("e2e");
    expect(ALL_STEPS.slice(0, CHECK_STEPS.length)).toEqual(CHECK_STEPS);
  });

  it("runs files that share a cluster one at a time, unit tests beside each other", () => {
    expect(jestArguments(["e2e"], [])).toContain("--runInBand");
    expect(jestArguments(["unit"], [])).not.toContain("--runInBand");
  });

  it("run every file of a project that some of them share exactly once", async () => {
    const files = await Array.fromAsync(glob("test/conformance/**/*.test.ts"));
    const steps = Object.values(JEST_STEPS).filter(({ project }) => project === "conformance");
    const runs = (file: string): number =>
      steps.filter(({ files: [how = ""] }) => {
        const [option, pattern = ""] = how.split("=");
        return new RegExp(pattern).test(`/${file}`) === (option === "--testPathPatterns");
      }).length;
    expect(files.length).toBeGreaterThan(10);
    expect(files.filter((file) => runs(file) !== 1)).toEqual([]);
  });

  it("run beside each other where a core is free, and each of them once", () => {
    expect(inLanes(["types", "lint", "unit", "mutation", "e2e"])).toEqual([
      [["lint"], ["types"]],
      [["unit"]],
      [["mutation"]],
      [["e2e"]],
    ]);
    expect(inLanes(["mutants", "e2e"])).toEqual([[["e2e"], ["mutants"]]]);
    expect(inLanes(ALL_STEPS).flat(2).toSorted()).toEqual([...ALL_STEPS].toSorted());
  });
});

describe("names of test files", () => {
  it("are looked for below the repository only", () => {
    const root = "/srv/code (new)";
    const [pattern = "", ...others] = belowRoot(["code", "-t", "a b", "later"], root);
    expect(others).toEqual(["-t", "a b", "later"]);
    expect(new RegExp(pattern).test(`${root}/test/e2e/code.test.ts`)).toBe(true);
    expect(new RegExp(pattern).test(`${root}/test/e2e/calls.test.ts`)).toBe(false);
    const [typed = ""] = belowRoot(["./test/e2e"], root);
    expect(new RegExp(typed).test(`${root}/test/e2e/calls.test.ts`)).toBe(true);
  });
});
