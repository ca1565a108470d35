// Tests calls that a write queues, on a real process. They are stored with the write, survive a
// crash, and run once.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { ObjectClient, type LaterCall } from "#workloads/sdk/index.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

describe.each(["Basic", "Raft"])("a %s partition", (shardType) => {
  let grid: Grid;
  let held: HeldFunction;
  let objects: ObjectClient;

  /** Connects with a function's credential, so that the test writes as functions do. */
  async function connect(): Promise<void> {
    const address = grid.pods[0]?.odgm.at("grpc") ?? "";
    const invoker = createGrpcClient(OprcFunction, { address });
    const me = { clsId: COLLECTION, fnId: "call", objectId: "me" };
    const isAnswered = () =>
      invoker.invokeObj(me, options).then(
        () => true,
        () => false,
      );
    await waitUntil(isAnswered, { what: "a first answer", deadlineMs: 20_000 });
    invoker.close();
    const caller = held.begun.at(-1)?.header("x-oprc-caller") ?? "";
    objects = new ObjectClient({ address, headers: { "x-oprc-caller": caller } });
  }

  /** Makes the function answer every call at once. */
  async function answerAll(): Promise<void> {
    for (let count = 1; ; count += 1) (await held.whenBegun(count)).answer();
  }

  beforeAll(async () => {
    held = await HeldFunction.start();
    grid = await Grid.make();
    await grid.start(0);
    const [incarnation = ""] = await grid.format();
    const members = grid.spec(1).members.map((member) => ({ ...member, incarnation }));
    const founders = shardType === "Raft" ? [incarnation] : [];
    const partitions = [{ partition: 0, members: [1n], founded: 1n, founders }];
    const functions = [
      { name: "call", url: held.url },
      { name: "once", url: held.url, concurrency: "Exclusive" },
    ];
    await grid.rollOut(0n, grid.spec(1, { functions, shardType, members, partitions }));
    void answerAll();
    await connect();
  });

  afterAll(async () => {
    objects.close();
    grid.close();
    held.close();
    await clearAll();
  });

  const ref = (object: string) => ({ class: COLLECTION, partition: 0, object });
  const later = (name: string, afterMs: number, text = name): LaterCall => ({
    name,
    afterMs,
    call: {
      ref: ref("target"),
      fn: "once",
      payload: Buffer.from(text),
      key: `${shardType}-${text}`,
    },
  });
  const called = (): readonly string[] => [...new Set(held.begun.map(({ payload }) => payload))];
  const whenCalled = (text: string) =>
    waitUntil(() => called().includes(text), { what: `a call with ${text}`, deadlineMs: 20_000 });

  it("makes them once, in their time, though its process dies", async () => {
    const calls = [later("now", 0), later("soon", 1_500), later("never", 1_500)];
    await objects.batchSet(ref("a"), { set: { n: "1" }, expectedVersion: 0n, later: calls });
    const taken = { name: "never", afterMs: 0, call: undefined };
    await objects.batchSet(ref("a"), { later: [taken, later("soon", 2_000, "replaced")] });
    await whenCalled("now");
    objects.close();
    await grid.kill(0);
    await grid.start(0);
    await whenCalled("replaced");
    await connect();
    expect(called()).toEqual(["", "now", "replaced"]);
  });

  it("makes none if its write is refused, or comes from outside", async () => {
    const refused = { set: { n: "2" }, expectedVersion: 99n, later: [later("x", 0)] };
    await expect(objects.batchSet(ref("a"), refused)).rejects.toThrow("version");
    const outside = new ObjectClient({ address: grid.pods[0]?.odgm.at("grpc") ?? "" });
    const stolen = outside.batchSet(ref("a"), { later: [later("y", 0)] });
    await expect(stolen).rejects.toThrow("only functions of class");
    outside.close();
    await objects.batchSet(ref("a"), { later: [later("z", 0)] });
    await whenCalled("z");
    expect(called()).toEqual(["", "now", "replaced", "z"]);
  });
});
