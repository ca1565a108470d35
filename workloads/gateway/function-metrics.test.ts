import { create, toBinary } from "@bufbuild/protobuf";
import { beforeEach, describe, expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { ClsRoutingSchema } from "#api/gen/oprc-route_pb.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";

import { FunctionMetrics } from "./function-metrics.ts";
import { indexClass, type ClassRoute } from "./routing/class-route.ts";

const NOTHING = new Uint8Array(0);

function classOf(namespace: string, latencyGoalMs = 100): ClassRoute {
  const functions = [{ name: "add", latencyGoalMs }, { name: "free" }];
  const entry = create(ClsRoutingSchema, { name: "p.C", namespace, partitions: 1, functions });
  const indexed = indexClass(entry);
  if (indexed.kind !== "ok") throw new Error(indexed.problem);
  return indexed.route;
}

let registry: Registry;
let metrics: FunctionMetrics;
let table: ClassRoute[];

beforeEach(() => {
  registry = new Registry();
  metrics = new FunctionMetrics(registry, [0.1, 1]);
  table = [classOf("shop")];
  metrics.watch(() => table);
});

function begin(fn: string, method: Method = Method.INVOKE_FN) {
  const subject = { cls: "p.C", fn, method, partition: 0, zeroIsNone: false, object: "" };
  const [route] = table;
  return route && metrics.begin(route, subject);
}

/** Returns the values of those lines of a metric that contain all of these texts. */
async function values(...texts: readonly string[]): Promise<readonly number[]> {
  return (await registry.metrics())
    .split("\n")
    .filter((line) => !line.startsWith("#") && texts.every((text) => line.includes(text)))
    .map((line) => Number(line.split(" ").at(-1)));
}

const callsOf = (fn: string) => values("calls_total{", `function="${fn}"`);

describe("series", () => {
  it("begin at 0 with their class, data included, and go with it", async () => {
    const wanted =
      'oaas_function_calls_total{namespace="shop",class="p.C",function="",outcome="ok"}';
    expect(await values(wanted)).toEqual([0]);
    for (const fn of ["", "add", "free"]) expect(await callsOf(fn)).toEqual([0, 0, 0]);
    expect(await values("oaas_function_in_flight{")).toEqual([0, 0, 0]);
    expect(await values("duration_seconds_count{")).toEqual([0, 0, 0]);
    table = [classOf("bank")];
    expect(await values('"shop"')).toEqual([]);
    expect(await values("calls_total{", '"bank"')).toHaveLength(9);
  });

  it("count calls over the goal only where there is one", async () => {
    expect(await values("over_goal_total{")).toEqual([0]);
    begin("add")?.answered(undefined, NOTHING, 0.2);
    table = [classOf("shop", 0)];
    expect(await values("over_goal_total{")).toEqual([]);
  });

  it("are none for functions that the class does not have", async () => {
    expect(begin("made-up")).toBeUndefined();
    expect(await values("made-up")).toEqual([]);
  });
});

describe("a call", () => {
  const fault = (code: number, reason: string) => ({ code, reason, message: "why" });

  it.each([
    ["the function refuses", fault(GrpcCode.notFound, "FUNCTION_STATUS"), [0, 1, 0]],
    ["the function breaks down", fault(GrpcCode.unknown, "FUNCTION_STATUS"), [0, 0, 1]],
    ["its condition does not hold", fault(9, "CONDITION_FALSE"), [0, 1, 0]],
    ["no member is there", fault(GrpcCode.unavailable, "SHARD_NOT_READY"), [0, 0, 1]],
    ["it is late", fault(GrpcCode.deadlineExceeded, "DEADLINE_EXCEEDED"), [0, 0, 1]],
    ["too many calls run", fault(GrpcCode.resourceExhausted, "FUNCTION_BUSY"), [0, 0, 1]],
  ])("where %s", async (_name, ending, want) => {
    begin("add")?.answered(ending, NOTHING, 0.2);
    expect(await callsOf("add")).toEqual(want);
    expect(await values("duration_seconds_count{", '"add"')).toEqual([0]);
    expect(await values("over_goal_total{")).toEqual([want[2]]);
  });

  it.each([
    [ResponseStatus.OKAY, [1, 0, 0]],
    [ResponseStatus.INVALID_REQUEST, [0, 1, 0]],
    [ResponseStatus.APP_ERROR, [0, 1, 0]],
    [ResponseStatus.SYSTEM_ERROR, [0, 0, 1]],
  ])("whose response has status %i", async (status, want) => {
    const response = create(InvocationResponseSchema, {
      payload: new Uint8Array(300),
      status,
      headers: { a: "b" },
      invocationId: "i",
    });
    begin("add")?.answered(undefined, toBinary(InvocationResponseSchema, response), 0.05);
    expect(await callsOf("add")).toEqual(want);
  });

  it("of the data service counts as ok regardless of its bytes, and has no function", async () => {
    begin("", Method.GET)?.answered(undefined, Uint8Array.of(16, 3), 0.05);
    expect(await callsOf("")).toEqual([1, 0, 0]);
  });

  it("is in flight until it ends, and is over its goal by more than its time", async () => {
    const running = [0.1, 0.1001].map((seconds) => ({ call: begin("add"), seconds }));
    expect(await values("in_flight{", '"add"')).toEqual([2]);
    for (const { call, seconds } of running) call?.answered(undefined, NOTHING, seconds);
    expect(await values("in_flight{", '"add"')).toEqual([0]);
    expect(await values("over_goal_total{")).toEqual([1]);
  });

  it("that its caller gives up counts only once it is over its goal", async () => {
    begin("add")?.left(0.05);
    begin("free")?.left(60);
    expect([await callsOf("add"), await callsOf("free")]).toEqual([
      [0, 0, 0],
      [0, 0, 0],
    ]);
    begin("add")?.left(5);
    expect(await callsOf("add")).toEqual([0, 0, 1]);
    expect(await values("over_goal_total{")).toEqual([1]);
    expect(await values("in_flight{")).toEqual([0, 0, 0]);
  });
});
