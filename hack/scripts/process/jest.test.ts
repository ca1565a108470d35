import { describe, expect, it } from "@jest/globals";

import { belowRoot, jestArguments } from "./jest.ts";

it("runs files that share a cluster one at a time, unit tests beside each other", () => {
  expect(jestArguments(["e2e"], [])).toContain("--runInBand");
  expect(jestArguments(["unit"], [])).not.toContain("--runInBand");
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
