// Tests flows and templates as users write them, and the messages for their faults.
import { describe, expect, it } from "@jest/globals";

import type { Macro, MacroStep } from "../../../oaas/v1alpha1/index.ts";

import { MACRO_LENGTH_MAX, readFlow } from "./flow.ts";
import { evaluate, parseTemplate } from "./template.ts";

const ROOT = {
  input: { name: "anna", list: [1, { "a b": true }], n: 3 },
  self: "shop.Cart/0/a",
  steps: { "step-1": { result: { id: "x" } } },
};

function valueOf(text: string): unknown {
  const read = parseTemplate(text);
  if (read.kind === "invalid") throw new Error(read.message);
  return evaluate(read.template, ROOT);
}

describe("a template", () => {
  it.each([
    ["$.self", "shop.Cart/0/a"],
    ["{$.input.list[0]}", 1],
    ["$.input.list[1]['a b']", true],
    ["$.steps.step-1.result", { id: "x" }],
    ["hello {$.input.name}, {$.input.n}", "hello anna, 3"],
    ["640", 640],
    ['"640"', "640"],
    ['{"a":[1]}', { a: [1] }],
    ["plain text", "plain text"],
    ["", ""],
    ["$.input.nothing.there", undefined],
    ["$.input.name.length", undefined],
    ["$.input.constructor", undefined],
  ])("%s", (text, value) => expect(valueOf(text)).toEqual(value));

  it("with a hole that nothing fills says which", () => {
    expect(() => valueOf("to {$.input.missing}")).toThrow("$.input.missing is not there");
  });

  it.each(["$input", "$.a..b", "{$.input.name", "$.list[*]", "a {$.x[?(@.y)]}"])(
    "%s is refused",
    (text) => expect(parseTemplate(text).kind).toBe("invalid"),
  );
});

const step = (name: string, more: Partial<MacroStep> = {}): MacroStep => {
  return { name, function: "add", ...more };
};

function problemsOf(macro: Macro): readonly string[] {
  const read = readFlow(macro);
  return read.kind === "ok" ? [] : read.problems.map((p) => `${p.path}: ${p.message}`);
}

describe("a flow", () => {
  it("has a step wait for those whose results it uses", () => {
    const target = "{$.steps.a.result}";
    const args = [{ name: "x", value: "from {$.steps.b.result.y}" }];
    const read = readFlow({ steps: [step("a"), step("b"), step("c", { target, args })] });
    expect(read.kind === "ok" && read.flow.steps.map(({ after }) => after)).toEqual([
      [],
      [],
      ["a", "b"],
    ]);
  });

  it.each<[string, Macro, string]>([
    [
      "a step that is not there",
      { steps: [step("a", { dependsOn: ["b"] })] },
      "steps[0].dependsOn: there is no step b",
    ],
    [
      "an unknown root",
      { steps: [step("a")], output: "$.imput" },
      "output: $.imput begins with none of",
    ],
    [
      "no step after steps",
      { steps: [step("a")], output: "$.steps" },
      "output: $.steps needs the name",
    ],
    [
      "a cycle",
      {
        steps: [
          step("a"),
          step("b", { dependsOn: ["c"] }),
          step("c", { target: "$.steps.b.result" }),
        ],
      },
      "steps: steps wait for each other: b -> c -> b",
    ],
    [
      "too much text",
      { steps: [step("a", { args: [{ name: "x", value: "y".repeat(MACRO_LENGTH_MAX) }] })] },
      "at most 65536 are stored",
    ],
  ])("with %s is refused with the place", (_, macro, message) => {
    expect(problemsOf(macro)).toEqual([expect.stringContaining(message)]);
  });
});
