// The sends of a class on real members: once and in order, through failures and wrong clocks.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { ORIGIN_HEADER, OWNER_HEADER, parseOwner } from "#api/workload/oaas/calls/owners.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { ASYNC, DurableBed, JUMPING } from "../support/durable-bed.ts";
import { DurableFunction, eventually } from "../support/durable-function.ts";
import { Expander } from "../support/expansion.ts";
import { COLLECTION, Grid, MEMBER, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const refOf = (object: string) => ({ class: COLLECTION, partition: 0, object });

/** Writes to an object, and queues a send for each "function payload" as a method does. */
async function write(
  shop: Pick<DurableBed, "address">,
  [from, to]: [string, string],
  sends: string[],
  headers = {},
) {
  const later = sends.map((text) => {
    const [fn = "", payload = ""] = text.split(" ");
    const key = crypto.randomUUID();
    const call = { ref: refOf(to), fn, payload: Buffer.from(payload), key };
    return { name: `send ${key}`, afterMs: 0, call };
  });
  const objects = new ObjectClient({ address: shop.address(), headers });
  await objects
    .batchSet(refOf(from), { set: { a: crypto.randomUUID() }, later })
    .finally(() => objects.close());
}

/** Waits until the stored calls of an object have these states. */
async function whenStored(
  shop: Pick<DurableBed, "address">,
  objectId: string,
  want: string[],
  headers = {},
) {
  const client = createGrpcClient(StoredCalls, { address: shop.address() });
  const query = { clsId: COLLECTION, objectId, states: ["waiting", "running", "failing", "dead"] };
  const isSo = async (): Promise<boolean> => {
    const { calls } = await client.listCalls(query, { ...options, headers });
    return calls.map(({ state }) => state).join() === want.join();
  };
  await waitUntil(isSo, eventually(`[${want.join()}] in ${objectId}`)).finally(() =>
    client.close(),
  );
}

afterAll(clearAll);

describe.each([
  { shardType: "Basic", members: 1, partitions: 2 },
  { shardType: "Raft", members: 3, partitions: 1, replicas: 3 },
] as const)("$shardType", (shape) => {
  let shop: DurableBed;
  let own: Record<string, string>;
  const seen = (object: string): string =>
    shop.fn
      .of(object)
      .map(({ payload }) => payload)
      .join("");

  beforeAll(async () => {
    shop = await DurableBed.start(shape);
    const credentials = new CallerCredentials(await shop.bed.grid.tls(MEMBER), systemClock);
    own = { [CALLER_HEADER]: credentials.issue(COLLECTION) };
  });
  afterAll(() => shop.close());

  it("retries a send in its place, and goes on after one that became a letter", async () => {
    await write(shop, ["a", "list"], ["plain 1", "plain 2", "plain 3"], own);
    await write(shop, ["a", "list"], ["plain 4", "plain 5"], own);
    (await shop.fn.attempt("list", 1)).fail(status.UNAVAILABLE);
    (await shop.fn.attempt("list", 2)).answer();
    (await shop.fn.attempt("list", 3)).answer("no", ResponseStatus.APP_ERROR);
    for (const count of [4, 5, 6]) (await shop.fn.attempt("list", count)).answer();
    await whenStored(shop, "a", ["dead"], own);
    expect(seen("list")).toBe("112345");
  });

  it("retries a send whose target was written while it ran", async () => {
    await write(shop, ["b", "busy"], ["plain 1"], own);
    const first = await shop.fn.attempt("busy", 1);
    await first.count(shop.address());
    await write(shop, ["busy", ""], [], own);
    first.answer();
    const second = await shop.fn.attempt("busy", 2);
    await second.count(shop.address());
    second.answer();
    await whenStored(shop, "b", [], own);
    expect(await shop.object("busy")).toMatchObject({ n: "1" });
  });

  it("waits for the end of a holding target, whose failure is a letter of the target", async () => {
    await write(shop, ["c", "held"], ["hold 1", "plain 2"], own);
    (await shop.fn.attempt("held", 1)).crash();
    const second = await shop.fn.attempt("held", 2);
    await whenStored(shop, "c", ["running", "waiting"], own);
    expect(second.header(ORIGIN_HEADER)).toBe("");
    second.answer("no", ResponseStatus.APP_ERROR);
    (await shop.fn.attempt("held", 3)).answer();
    await whenStored(shop, "c", [], own);
    await whenStored(shop, "held", ["dead"], own);
    expect(seen("held")).toBe("112");
  });

  it("waits only for the first attempt of a target that interleaves", async () => {
    shop.fn.onAttempt = (attempt) => {
      if (attempt.object !== "open") return;
      if (seen("open").includes("2")) attempt.answer();
      else attempt.crash();
    };
    await write(shop, ["d", "open"], ["pay 1", "plain 2"], own);
    await whenStored(shop, "d", [], own);
    await whenStored(shop, "open", [], own);
    expect(seen("open")).toMatch(/^1+21$/);
  });

  it("does not wait for a target without turns, whose failure is its own letter", async () => {
    await write(shop, ["e", "free"], ["shared 1", "shared 2"], own);
    (await shop.fn.attempt("free", 2)).answer();
    await whenStored(shop, "e", [], own);
    (await shop.fn.attempt("free", 1)).answer("no", ResponseStatus.APP_ERROR);
    await whenStored(shop, "free", ["dead"], own);
    expect(seen("free")).toHaveLength(2);
  });

  it("keeps the order through the death of the leader", async () => {
    await write(shop, ["f", "log"], ["plain 1", "plain 2", "plain 3"], own);
    (await shop.fn.attempt("log", 1)).answer();
    await shop.fn.attempt("log", 2);
    await shop.strike(shape.members === 1 ? 0 : await shop.leader());
    await shop.fn.attempt("log", 3);
    await write(shop, ["f", "log"], ["plain 4"], own);
    // The restarted member takes the leadership back, which repeats the attempt that runs then.
    shop.fn.onAttempt = (attempt) => attempt.answer();
    for (const attempt of shop.fn.of("log").slice(2)) attempt.answer();
    await whenStored(shop, "f", [], own);
    expect(seen("log")).toMatch(shape.members === 1 ? /^12234$/ : /^122+3+4+$/);
  });
});

it("keeps the order while partitions are added", async () => {
  const [grid, fn] = [await Grid.make(), new DurableFunction()];
  await Promise.all([grid.start(0), fn.start()]);
  const routes = [{ name: "plain", url: fn.url, concurrency: "Exclusive" } as const];
  const expander = new Expander(grid, await grid.format(), {
    shape: {
      shardType: "Basic",
      replicas: 1,
      partitions: 2,
      options: {},
      resolvedClassJson: "",
      routes,
    },
    onGeneration: () => undefined,
  });
  const credentials = new CallerCredentials(await grid.tls(MEMBER), systemClock);
  const own = { [CALLER_HEADER]: credentials.issue(COLLECTION) };
  const shop = { address: () => grid.pod(0).odgm.at("grpc") };
  const targets = Array.from({ length: 12 }, (_, at) => `to-${at}`);
  const sendToAll = (sends: string[]) =>
    Promise.all(targets.map((to) => write(shop, [`from-${to}`, to], sends, own)));
  const taken = new Map<string, string>();
  try {
    // A timeout is retried, and does not open the circuit breaker.
    fn.onAttempt = (attempt) => attempt.fail(status.DEADLINE_EXCEEDED);
    expander.start();
    await waitUntil(() => expander.isDone, eventually("two partitions"));
    await sendToAll(["plain 1", "plain 2", "plain 3"]);
    expander.want({ partitions: 4 });
    await waitUntil(() => expander.isDone, eventually("four partitions"));
    await sendToAll(["plain 4"]);
    fn.onAttempt = (attempt) => {
      taken.set(attempt.object, (taken.get(attempt.object) ?? "") + attempt.payload);
      attempt.answer();
    };
    await whenStored(shop, "", [], own);
    expect([...taken.values()]).toEqual(targets.map(() => "1234"));
  } finally {
    await expander.stop();
    grid.close();
    fn.close();
  }
}, 120_000);

describe("one member", () => {
  let shop: DurableBed;

  beforeAll(async () => {
    const macro = JSON.stringify({ steps: [{ name: "one", function: "plain", target: "step" }] });
    const functions = [{ name: "flow", url: "", macro, timeoutMs: 60_000 }];
    const shape = { shardType: "Basic", members: 1, partitions: 1, functions } as const;
    shop = await DurableBed.start(shape, JUMPING);
  });
  afterAll(() => shop.close());

  it("runs hundreds of waiting durable calls at once, and a send among them", async () => {
    const objects = Array.from({ length: 300 }, (_, at) => `job-${at}`);
    for (const object of objects) await shop.call(object, { headers: ASYNC });
    const attempts = await Promise.all(objects.map((object) => shop.fn.attempt(object, 1)));
    await write(shop, ["g", "prompt"], ["plain 1"]);
    (await shop.fn.attempt("prompt", 1)).answer();
    expect(shop.fn.attempts).toHaveLength(301);
    for (const attempt of attempts) attempt.answer();
    for (const { object, id } of attempts) await shop.ended(object, id);
  });

  it("delivers the send for which the durable target of another sender waits", async () => {
    shop.fn.onAttempt = (attempt) => {
      if (shop.fn.of("order").some(({ payload }) => payload === "paid")) attempt.answer();
      else attempt.report({ hadEffects: false, retryDelayMs: 200 });
    };
    try {
      await write(shop, ["cart", "order"], ["hold ship"]);
      await shop.fn.attempt("order", 1);
      await write(shop, ["bank", "order"], ["plain paid"]);
      await whenStored(shop, "bank", []);
      await whenStored(shop, "cart", []);
    } finally {
      shop.fn.onAttempt = () => undefined;
    }
  }, 90_000);

  it.each([
    ["a queued call", "plain", "queued", "queued"],
    ["a macro", "flow", "run", "step"],
  ])("%s owns the calls that it makes", async (_name, fn, object, called) => {
    await shop.call(object, { fn, key: object, headers: ASYNC });
    const attempt = await shop.fn.attempt(called, 1);
    expect(parseOwner(attempt.header(OWNER_HEADER))).toMatchObject({ kind: "send", object });
    attempt.answer();
    await shop.ended(object, object);
  });

  it("keeps an expired receipt for its owner, and refuses a duplicate after it", async () => {
    await write(shop, ["done", "gone"], ["plain 1"]);
    await write(shop, ["pending", "caller"], ["plain 1"]);
    const [sent, caller] = [await shop.fn.attempt("gone", 1), await shop.fn.attempt("caller", 1)];
    const nested = {
      fn: "plain",
      key: "nested",
      headers: { [OWNER_HEADER]: caller.header(OWNER_HEADER) },
    };
    const answered = shop.call("kept", nested);
    (await shop.fn.attempt("kept", 1)).answer("first");
    const first = await answered;
    await shop.call("client", { fn: "plain", key: "client", headers: ASYNC });
    const owner = (await shop.fn.attempt("client", 1)).header(OWNER_HEADER);
    const ofQueued = { ...nested, headers: { [OWNER_HEADER]: owner } };
    const alsoAnswered = shop.call("also-kept", ofQueued);
    (await shop.fn.attempt("also-kept", 1)).answer("second");
    const second = await alsoAnswered;
    sent.answer();
    await whenStored(shop, "done", []);

    shop.bed.grid.pod(0).odgm.kill("SIGUSR2");
    const isDeleted = () =>
      shop.status("gone", sent.id).then(
        () => false,
        (cause: unknown) => cause instanceof GrpcFailure && cause.status === status.NOT_FOUND,
      );
    await waitUntil(isDeleted, eventually("the deletion of a receipt"));
    expect(await shop.call("kept", nested)).toEqual(first);
    expect(await shop.call("also-kept", ofQueued)).toEqual(second);
    const headers = { [OWNER_HEADER]: sent.header(OWNER_HEADER), [ORIGIN_HEADER]: "ordered" };
    const duplicate = shop.call("gone", { fn: "plain", key: sent.id, payload: "1", headers });
    await expect(duplicate).rejects.toMatchObject({ code: "CALL_CANCELLED" });
    expect([shop.fn.of("kept").length, shop.fn.of("gone").length]).toEqual([1, 1]);
  });
});
