// Tests how a function's binding affects its calls, on a real process.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";

import { failureOf } from "../support/data-client.ts";
import { EventTarget, type Told } from "../support/event-target.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const target = new EventTarget();
let held: HeldFunction;
let grid: Grid;
let client: GrpcClient<typeof OprcFunction>;

beforeAll(async () => {
  await target.start();
  grid = await Grid.make();
  const { odgm } = await grid.start(0);
  await grid.format();
  const { url } = target;
  held = await HeldFunction.start();
  const functions = [
    { name: "price", url, defaultArgs: { unit: "piece", currency: "eur" }, defaultRoute: true },
    { name: "strict", url, defaultArgs: { unit: "box" }, requiredVariables: ["item", "unit"] },
    { name: "narrow", url: held.url, maxConcurrency: 2 },
    {
      name: "picky",
      url,
      defaultArgs: { unit: "box" },
      condition: "request.options.unit == 'box' && object.id != 'closed'",
    },
  ];
  const call = { function: "price", options: [{ name: "unit", value: "box" }] };
  const timers = [{ name: "often", intervalSeconds: 1, target: call }];
  const resolvedClassJson = JSON.stringify({ timers });
  await grid.rollOut(0n, grid.spec(1, { functions, resolvedClassJson }));
  client = createGrpcClient(OprcFunction, { address: odgm.at("grpc") });
});

afterAll(async () => {
  client.close();
  grid.close();
  held.close();
  target.stop();
  await clearAll();
});

beforeEach(() => {
  target.told.length = 0;
});

async function told(about: (call: Told) => boolean): Promise<Told> {
  const what = { what: "the call of the function", deadlineMs: 10_000 };
  return waitUntil(() => target.told.find(about) ?? false, what);
}

describe("default arguments", () => {
  const ofObject = (call: Told): boolean => call.object === "a";

  it("are options that the caller has left out, and never those that came", async () => {
    const request = { clsId: COLLECTION, fnId: "price", objectId: "a", payload: Buffer.from("p") };
    await client.invokeObj({ ...request, options: { unit: "box", more: "1" } }, options);
    const { options: came, payload } = await told(ofObject);
    expect(came).toEqual({ unit: "box", currency: "eur", more: "1" });
    expect(Buffer.from(payload).toString()).toBe("p");
  });

  it("come with calls that are carried out later, too", async () => {
    const request = { clsId: COLLECTION, fnId: "price", objectId: "a", payload: Buffer.from("p") };
    await client.invokeObj(request, { ...options, headers: { prefer: "respond-async" } });
    expect((await told(ofObject)).options).toEqual({ unit: "piece", currency: "eur" });
  });

  it("come with calls of timers", async () => {
    const { options: came } = await told(({ object }) => object === undefined);
    expect(came).toMatchObject({ unit: "box", currency: "eur" });
  });
});

describe("the default function", () => {
  it("answers calls that name none, and is told its own name", async () => {
    const request = { clsId: COLLECTION, objectId: "nameless", payload: Buffer.from("p") };
    await client.invokeObj(request, options);
    expect((await told(({ object }) => object === "nameless")).fn).toBe("price");
  });

  it("also where nobody waits for the answer, who is told which function it is", async () => {
    const request = { clsId: COLLECTION, objectId: "later", payload: Buffer.from("p") };
    const async = { ...options, headers: { prefer: "respond-async" } };
    const { headers } = await client.invokeObj(request, async);
    expect(headers).toMatchObject({ "x-oprc-function": "price" });
    expect((await told(({ object }) => object === "later")).fn).toBe("price");
  });
});

describe("a condition", () => {
  it("lets calls pass of which it is true, defaults counted", async () => {
    await client.invokeObj({ clsId: COLLECTION, fnId: "picky", objectId: "open" }, options);
    expect((await told(({ object }) => object === "open")).fn).toBe("picky");
  });

  it.each([
    { objectId: "closed", options: {} },
    { objectId: "open", options: { unit: "piece" } },
  ])("refuses others before the function hears of them: %j", async (request) => {
    const call = client.invokeObj({ clsId: COLLECTION, fnId: "picky", ...request }, options);
    await expect(call).rejects.toMatchObject({ code: "CONDITION_FALSE" });
    expect(target.told.filter(({ fn }) => fn === "picky")).toEqual([]);
  });
});

describe("required variables", () => {
  const strict = (objectId: string, payload: string, headers = {}) =>
    client.invokeObj(
      { clsId: COLLECTION, fnId: "strict", objectId, payload: Buffer.from(payload) },
      { ...options, headers },
    );

  it("may come from the payload and from the default arguments", async () => {
    await strict("whole", '{"item": 1}');
    expect((await told(({ object }) => object === "whole")).fn).toBe("strict");
  });

  it.each([{}, { prefer: "respond-async" }])("refuse a call without one: %j", async (headers) => {
    await expect(strict("lacking", "{}", headers)).rejects.toMatchObject({
      code: "INVALID_REQUEST",
      message: expect.stringContaining('requires "item",'),
    });
  });
});

it("calls of a function over its limit wait for their turn, and are refused in time", async () => {
  const call = (objectId: string, timeoutMs: number) =>
    client.invokeObj(
      { clsId: COLLECTION, fnId: "narrow", objectId, payload: Buffer.from(objectId) },
      { timeoutMs },
    );
  const running = ["a", "b", "c"].map((object) => call(object, 60_000));
  const two = [await held.whenBegun(1), await held.whenBegun(2)];
  // The call is refused in the last tenth of its timeout.
  const late = await failureOf(call("d", 5_000));
  expect([late.status, late.code]).toEqual([status.RESOURCE_EXHAUSTED, "FUNCTION_BUSY"]);
  expect(held.begun).toHaveLength(2);
  for (const begun of two) begun.answer();
  (await held.whenBegun(3)).answer();
  expect(await Promise.all(running)).toHaveLength(3);
});
