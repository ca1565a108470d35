// Tests calls that return to the object of the call that caused them, on real members. They run
// beside that call if both functions are Reentrant, and are refused at once otherwise. Other calls
// stay excluded.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";

import { DataClient, failureOf } from "../support/data-client.ts";
import { handedOn, HeldFunction, type Begun } from "../support/held-function.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

/** The maximum number of calls of one chain that run on an object at once. */
const TOGETHER_MAX = 32;

let held: HeldFunction;
let grid: Grid;
let client: DataClient;
let invoker: GrpcClient<typeof OprcFunction>;

beforeAll(async () => {
  held = await HeldFunction.start();
  grid = await Grid.make();
  await Promise.all([0, 1].map((ordinal) => grid.start(ordinal)));
  grid.pods.sort((one, two) => one.ordinal - two.ordinal);
  const incarnations = await grid.format();
  const members = grid
    .spec(2)
    .members.map((member) => ({ ...member, incarnation: incarnations[member.ordinal] ?? "" }));
  const { url } = held;
  const functions = [
    { name: "enter", url, concurrency: "Reentrant" },
    { name: "alone", url, concurrency: "Exclusive" },
    { name: "open", url },
  ];
  await grid.rollOut(0n, grid.spec(2, { members, functions }));
  // The first member forwards the calls for half of the objects.
  const address = grid.pod(0).odgm.at("grpc");
  client = new DataClient(address, COLLECTION);
  invoker = createGrpcClient(OprcFunction, { address });
});

afterAll(async () => {
  client.close();
  invoker.close();
  grid.close();
  held.close();
  await clearAll();
});

beforeEach(() => {
  held.begun.length = 0;
});

type Headers = Readonly<Record<string, string>>;

function invoke(fnId: string, objectId: string, headers: Headers = {}, timeoutMs = 10_000) {
  const request = { clsId: COLLECTION, fnId, objectId, payload: Buffer.from(fnId) };
  return invoker.invokeObj(request, { timeoutMs, headers });
}

describe.each(["a", "b", "c", "d"])("a call that comes back to object %s", (a) => {
  it("runs beside the one that it was made for, over whatever way; others wait", async () => {
    const outer = invoke("enter", a);
    const first = await held.whenBegun(1);
    const waiting = invoke("enter", a);
    const way = invoke("open", `${a}-open`, handedOn(first));
    const further = invoke("alone", `${a}-alone`, handedOn(await held.whenBegun(2)));
    const back = invoke("enter", a, handedOn(await held.whenBegun(3)));
    expect((await held.whenBegun(4)).token).toBe(first.token);
    for (const begun of held.begun.slice(1)) begun.answer();
    await Promise.all([back, further, way]);
    expect(held.begun).toHaveLength(4);
    first.answer();
    await outer;
    (await held.whenBegun(5)).answer();
    await waiting;
  });

  it("is refused at once if either function is Exclusive", async () => {
    for (const [one, two] of [
      ["alone", "alone"],
      ["alone", "enter"],
      ["enter", "alone"],
    ] as const) {
      held.begun.length = 0;
      const outer = invoke(one, a);
      const way = invoke("open", `${a}-open`, handedOn(await held.whenBegun(1)));
      const back = invoke(two, a, handedOn(await held.whenBegun(2)));
      expect(await failureOf(back)).toMatchObject({
        status: status.FAILED_PRECONDITION,
        code: "CALL_CYCLE",
      });
      for (const begun of held.begun) begun.answer();
      await Promise.all([outer, way]);
    }
  });
});

describe("who was not called out of the turn", () => {
  it("does not get in with names and tokens of its own making", async () => {
    const outer = invoke("enter", "guarded");
    const { token, answer } = await held.whenBegun(1);
    const made = { tracestate: `oaas-turns=${"A".repeat(16)}` };
    const late = await failureOf(invoke("enter", "guarded", made, 300));
    expect(late.status).toBe(status.DEADLINE_EXCEEDED);
    const guessed = { ...made, "x-oprc-exclusive": token };
    expect(await failureOf(invoke("enter", "guarded", guessed))).toMatchObject({
      code: "TOKEN_STALE",
    });
    answer();
    await outer;
    expect(held.begun).toHaveLength(1);
  });

  it("does not get in with those of a call that has ended", async () => {
    const outer = invoke("enter", "over");
    const first = await held.whenBegun(1);
    first.answer();
    await outer;
    const late = await failureOf(invoke("enter", "over", handedOn(first)));
    expect(late).toMatchObject({ status: status.ABORTED, code: "TOKEN_STALE" });
    // A later call in the same trace, for example through a queue, is treated like any other call.
    const { tracestate = "" } = handedOn(first);
    const follows = invoke("enter", "over", { tracestate });
    (await held.whenBegun(2)).answer();
    await follows;
  });
});

it("a function that calls itself without end is stopped", async () => {
  const calls = [invoke("enter", "deep")];
  for (let count = 1; count < TOGETHER_MAX; count += 1) {
    calls.push(invoke("enter", "deep", handedOn(await held.whenBegun(count))));
  }
  const last = await held.whenBegun(TOGETHER_MAX);
  const failure = await failureOf(invoke("enter", "deep", handedOn(last)));
  expect(failure).toMatchObject({ code: "CALL_CYCLE" });
  for (const begun of held.begun) begun.answer();
  await Promise.all(calls);
});

describe("within a call that is remembered", () => {
  const keyed = (key: string) => ({ "idempotency-key": key });
  const count = async ({ token }: Begun): Promise<void> => {
    const mine = { ...options, headers: { "x-oprc-exclusive": token } };
    const at = { ...client.to("stock"), key: "n" };
    const { value } = await client.raw.getValue(at, mine);
    const next = Number(Buffer.from(value?.data ?? []).toString()) + 1;
    await client.raw.setValue({ ...at, value: { data: Buffer.from(`${next}`) } }, mine);
  };

  it("one that comes back sees what it has written, and what both write is there at once", async () => {
    const outer = invoke("enter", "stock", keyed("s-1"));
    const first = await held.whenBegun(1);
    await count(first);
    const back = invoke("enter", "stock", handedOn(first));
    const second = await held.whenBegun(2);
    await count(second);
    second.answer();
    await back;
    await count(first);
    expect(await client.get("stock")).toBeUndefined();
    first.answer();
    await outer;
    expect(await client.get("stock")).toEqual({ n: "3" });
    expect(await failureOf(count(second))).toMatchObject({ code: "TOKEN_STALE" });
  });

  it("one that comes back has no key of its own, and what is to run later does so", async () => {
    const outer = invoke("enter", "stock", keyed("s-2"));
    const first = await held.whenBegun(1);
    const mine = handedOn(first);
    expect(await failureOf(invoke("enter", "stock", { ...mine, ...keyed("s-3") }))).toMatchObject({
      code: "UNSUPPORTED",
    });
    await invoke("enter", "stock", { ...mine, prefer: "respond-async" });
    first.answer();
    await outer;
    (await held.whenBegun(2)).answer();
  });
});
