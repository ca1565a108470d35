// Tests flows step by step: the order and keys of their calls, and the handling of failures.
import { describe, expect, it } from "@jest/globals";

import type { Macro, MacroStep } from "#api/oaas/v1alpha1/index.ts";
import { readFlow } from "#api/workload/oaas/flow/index.ts";

import { FlowProgress, type FlowCall, type FlowStart } from "./progress.ts";

const START: FlowStart = {
  id: "run",
  cls: "shop.Cart",
  partition: 2,
  object: "anna",
  input: { to: "ben", n: 3 },
  state: { total: 7 },
};

function begin(macro: Macro, start = START): FlowProgress {
  const read = readFlow(macro);
  if (read.kind === "invalid") throw new Error(JSON.stringify(read.problems));
  return new FlowProgress(read.flow, start);
}

const step = (name: string, more: Partial<MacroStep> = {}): MacroStep => {
  return { name, function: "f", ...more };
};
const names = (calls: readonly FlowCall[]) => calls.map((call) => call.step);
const ok = (result: unknown) => ({ ok: true as const, result });
const bad = (message: string) => ({ ok: false as const, message });

describe("a flow", () => {
  it("calls branches side by side and the rest when all before it has ended", () => {
    const last = step("c", {
      args: [{ name: "sum", value: "$.steps.a.result" }],
      dependsOn: ["b"],
    });
    const flow = begin({ steps: [step("a"), step("b"), last] });
    const [a, b] = flow.next();
    if (a === undefined || b === undefined) throw new Error("two calls");
    expect([names([a, b]), flow.next(), flow.end]).toEqual([["a", "b"], [], undefined]);
    flow.ended(a, ok(5));
    expect(flow.next()).toEqual([]);
    flow.ended(b, ok(null));
    const [c] = flow.next();
    expect(c).toMatchObject({ payload: '{"sum":5}', key: "run.c", object: undefined });
    flow.ended(c as FlowCall, ok("end"));
    expect(flow.end).toEqual({ kind: "done", output: "end" });
  });

  it.each([
    ["$.self", { cls: "shop.Cart", partition: 2, object: "anna" }],
    ["{$.input.to}", { cls: "shop.Cart", partition: 2, object: "ben" }],
    ["Order/0/A@b/é c", { cls: "shop.Order", partition: 0, object: "A@b/é c" }],
    ["Order/0/o-{$.input.n}", { cls: "shop.Order", partition: 0, object: "o-3" }],
    ["mail.Box/1", { cls: "mail.Box", partition: 1, object: undefined }],
    ["{$.input.n}", { cls: "shop.Cart", partition: 2, object: "3" }],
  ])("with target %s calls the right object", (target, place) => {
    expect(begin({ steps: [step("a", { target })] }).next()).toEqual([
      expect.objectContaining(place),
    ]);
  });

  it.each(["a//b", "a/b/c", "a/1/", "$.input.missing", "$.input", "a/4294967296/b"])(
    "with target %s fails and says so, and steps beside it do not begin",
    (target) => {
      const flow = begin({ steps: [step("a"), step("b", { target })] });
      expect(flow.next()).toEqual([]);
      expect(flow.end).toEqual({
        kind: "failed",
        message: expect.stringContaining("step b: target is"),
      });
    },
  );

  it("tries a step again under another key, later each time, and then ends with its fault", () => {
    const retry = { maxAttempts: 3, backoffMs: 100 };
    const flow = begin({ steps: [step("a", { retry }), step("b")] });
    const [a, b] = flow.next() as [FlowCall, FlowCall];
    const second = flow.ended(a, bad("no")) as FlowCall;
    const third = flow.ended(second, bad("no")) as FlowCall;
    expect([second, third].map(({ key, delayMs }) => [key, delayMs])).toEqual([
      ["run.a~2", 100],
      ["run.a~3", 200],
    ]);
    expect(flow.ended(third, bad("never"))).toBeUndefined();
    expect([flow.next(), flow.end]).toEqual([[], undefined]);
    flow.ended(b, ok(1));
    expect(flow.end).toEqual({ kind: "failed", message: "step a: never" });
  });

  it("answers its output, which may look at the object", () => {
    const flow = begin({ steps: [step("a")], output: "{$.object.total} and {$.steps.a.result}" });
    flow.ended(flow.next()[0] as FlowCall, ok({ x: 1 }));
    expect(flow.end).toEqual({ kind: "done", output: '7 and {"x":1}' });
  });
});
