// Tests the behaviour that is specific to a durable call that holds its object.
import { expect, it } from "@jest/globals";

import { GrpcCode } from "#api/workload/reasons.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import type { ObjectProxy } from "../../api/oaas-object.ts";
import { ScriptedCall, type Tools } from "../../testing/scripted-call.ts";

/** Each read of the other object finds a higher `n`. */
function durable(body: (tools: Tools, other: ObjectProxy) => unknown, holds = true) {
  const job = new ScriptedCall({ durable: true }, (tools) =>
    body(tools, tools.self.object("p.C/0/other")),
  );
  let reads = 0;
  const next = () => ({ version: 1n, entries: new Map([["n", Buffer.from(`${(reads += 1)}`)]]) });
  job.world.read = ({ id }) => Promise.resolve(id === "other" ? next() : undefined);
  job.terms = { holds, hasScopedKeys: true };
  return job;
}

it.each<[string, (other: ObjectProxy) => Promise<unknown>, unknown]>([
  ["get", (other) => other.get("n"), 1],
  ["a missing entry", async (other) => typeof (await other.get("none")), "undefined"],
  ["getRaw", async (other) => (await other.getRaw("n"))?.[0], "1".charCodeAt(0)],
  ["getMany", async (other) => Object.keys(await other.getMany("n", "none")), ["n", "none"]],
  ["getAll", (other) => other.getAll(), { n: 2 }],
  ["equal reads", (other) => Promise.all([other.get("n"), other.get("n")]), [1, 2]],
])("a retry makes no second call with the value of %s", async (_what, read, result) => {
  const job = durable(async ({ call }, other) => {
    const value = await read(other);
    await call("add", value);
    return value;
  });
  const ended = { result, report: { unreached: [] } };
  expect([await job.attempt(), await job.attempt()]).toMatchObject([ended, ended]);
  expect([job.keys.length, job.lines]).toEqual([1, []]);
});

it("a read that no effect follows is made again", async () => {
  const job = durable(({ call }, other) => call("start").then(() => other.get("n")));
  expect([(await job.attempt()).result, (await job.attempt()).result]).toEqual([1, 2]);
});

it.each([true, false])(
  "a send inside a step is fatal with a hold, and logged without; holds: %s",
  async (holds) => {
    const job = durable(({ step }, other) => step("a", () => other.send("run")), holds);
    const { report } = await job.attempt();
    expect([report?.isFatal, job.records.size]).toEqual([holds, holds ? 0 : 1]);
    expect(report?.failure?.message ?? job.lines[0]).toContain("move it after the step");
  },
);

it.each([
  ["CALL_CYCLE", true, true],
  ["CALL_CYCLE", false, false],
  ["CALL_CANCELLED", true, true],
  ["CALL_CANCELLED", false, true],
])("an unhandled %s with holds: %s ends the call: %s", async (code, holds, isFatal) => {
  const job = durable(({ call }) => call("back"), holds);
  job.answer = () => new GrpcFailure(GrpcCode.failedPrecondition, code, "refused");
  expect((await job.attempt()).report?.isFatal).toBe(isFatal);
});

it("the report says when a later step has made a failure final", async () => {
  const job = durable(({ step }) =>
    step("a", () => Promise.reject(new Error("down"))).finally(() => step("unlock", () => 1)),
  );
  expect((await job.attempt()).report?.whyFinal).toContain("another step or call began");
});
