// Durable calls through the real gateway, while their slots move and their leaders are killed.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import { StoredCalls, type StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { Invocations } from "#api/gen/oaas-invocation_pb.ts";
import { Steps } from "#api/gen/oaas-steps_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { DURABLE_RETRY_MS, RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { waitUntil } from "#test/support/wait.ts";
import { ASYNC_IF_DURABLE, CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { failureOf } from "../support/data-client.ts";
import { DurableFunction, type Attempt } from "../support/durable-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { Bed, movingId, read, soon } from "../support/slot-bed.ts";

describe.each([
  ["Basic", 1],
  ["Raft", 3],
] as const)("a durable call on %s through the gateway", (shardType, members) => {
  const fn = new DurableFunction();
  let bed: Bed;

  const member = (): string => bed.grid.pod(0).odgm.at("grpc");
  const gateway = () => ({ address: new URL(bed.url("")).host });
  const pay = (object: string, headers: Record<string, string> = {}) =>
    fetch(bed.url(`/${object}/invokes/pay`), { method: "POST", headers, body: "500" });

  beforeAll(async () => {
    await fn.start();
    const routes = [
      { name: "pay", url: fn.url, durable: true },
      { name: "plain", url: fn.url },
    ];
    const shape = {
      shardType,
      replicas: members,
      partitions: 2,
      resolvedClassJson: "{}",
      options: {},
    };
    bed = await Bed.make(members, { ...shape, routes });
    await waitUntil(async () => (await read(bed, "any")).status === 404, soon("a link"));
  }, 180_000);

  afterAll(async () => {
    await bed.close();
    fn.close();
  }, 30_000);

  it("is answered with 202 at the deadline, and its result is at the Location", async () => {
    const accepted = await pay("rest", { "x-oprc-timeout-ms": "3000" });
    const attempt = await fn.attempt("rest", 1);
    expect([accepted.status, await accepted.json()]).toEqual([
      202,
      { invocation_id: attempt.id, state: "running" },
    ]);
    attempt.answer("paid");
    const location = new URL(accepted.headers.get("location") ?? "", bed.url(""));
    await waitUntil(
      async () => (await (await fetch(location)).text()) === "paid",
      soon("the result"),
    );
  });

  it("is no success for a gRPC caller, unless that only asked to have it stored", async () => {
    const client = createGrpcClient(OprcFunction, gateway());
    const request = { clsId: COLLECTION, fnId: "pay", objectId: "grpc" };
    const failure = await failureOf(client.invokeObj(request, { timeoutMs: 3_000 }));
    const attempt = await fn.attempt("grpc", 1);
    expect(failure.status).toBe(status.DEADLINE_EXCEEDED);
    expect(failure.message).toContain(`"${attempt.id}" is stored`);
    const headers = { prefer: ASYNC_IF_DURABLE, "idempotency-key": attempt.id };
    const stored = await client.invokeObj(request, { ...options, headers });
    expect(stored.headers).toMatchObject({ "x-oprc-invocation-state": "running" });
    client.close();
    const steps = createGrpcClient(Steps, gateway());
    const listing = steps.listSteps({ clsId: COLLECTION, objectId: "grpc" }, options);
    expect((await failureOf(listing)).status).toBe(status.UNIMPLEMENTED);
    steps.close();
    attempt.answer();
  });

  it("has the results of its nested calls kept beyond its retries, unlike a client", async () => {
    const paid = pay("outer");
    const outer = await fn.attempt("outer", 1);
    const client = createGrpcClient(OprcFunction, gateway());
    const results = createGrpcClient(Invocations, { address: member() });
    const outlivesRetries = async (objectId: string, names: readonly string[]) => {
      const passedOn = Object.fromEntries(names.map((name) => [name, outer.header(name)]));
      const headers = { ...passedOn, "idempotency-key": objectId };
      const place = { clsId: COLLECTION, objectId };
      const called = client.invokeObj({ ...place, fnId: "pay" }, { ...options, headers });
      (await fn.attempt(objectId, 1)).answer();
      await called;
      const kept = await results.getInvocation({ ...place, invocationId: objectId }, options);
      return kept.expiresAtMs - kept.acceptedAtMs > 2 * DURABLE_RETRY_MS;
    };
    const ofClass = await outlivesRetries("nested", [RETRIED_BY_HEADER, CALLER_HEADER]);
    const ofClient = await outlivesRetries("outside", [RETRIED_BY_HEADER]);
    outer.answer();
    await paid;
    client.close();
    results.close();
    expect([ofClass, ofClient]).toEqual([true, false]);
  });

  /** Creates a dead letter on an object whose slot will move. */
  async function failBeforeMove(): Promise<StoredCall> {
    const headers = { prefer: "respond-async" };
    await fetch(bed.url(`/${movingId("dead")}/invokes/plain`), { method: "POST", headers });
    (await fn.attempt(movingId("dead"), 1)).crash();
    return await waitUntil(async () => (await deadLetters())[0], soon("a dead letter"));
  }

  async function deadLetters(): Promise<readonly StoredCall[]> {
    const client = createGrpcClient(StoredCalls, { address: member() });
    const listed = client.listCalls({ clsId: COLLECTION, states: ["dead"] }, options);
    return (await listed.finally(() => client.close())).calls;
  }

  /**
   * Checks that the dead letter is listed once, in its new partition, and that its old id works.
   */
  async function retryAfterMove({ id, objectId, partition }: StoredCall): Promise<void> {
    expect((await deadLetters()).map((one) => one.partition === partition)).toEqual([false]);
    fn.onAttempt = (attempt) => attempt.answer();
    const client = createGrpcClient(StoredCalls, { address: member() });
    const request = { clsId: COLLECTION, objectId, callId: id };
    await client.retryCall(request, options).finally(() => client.close());
    await fn.attempt(objectId, 2);
    expect(await deadLetters()).toEqual([]);
  }

  it("charges under one key and writes once while slots move and members are killed", async () => {
    const letter = await failBeforeMove();
    const objects = Array.from({ length: 12 }, (_, at) => (at % 3 ? movingId(`m${at}`) : `o${at}`));
    const keys = new Map(objects.map((object) => [object, new Set<string>()]));
    const recorded = new Set<string>();
    const repeated: string[] = [];
    let isProviderUp = false;
    const run = async (attempt: Attempt): Promise<void> => {
      const { object, id, durable } = attempt;
      const wasRecorded = recorded.has(object);
      if (!("charge" in (await attempt.steps(member())))) {
        if (wasRecorded) repeated.push(object);
        keys.get(object)?.add(`${id} ${durable?.acceptedAtMs}`);
        await attempt.record(member(), "charge", "receipt");
        recorded.add(object);
      }
      await attempt.count(member());
      if (isProviderUp) attempt.answer("paid");
      else attempt.crash();
    };
    fn.onAttempt = (attempt) =>
      void run(attempt).catch((cause: unknown) => attempt.crash(String(cause)));
    const accepted = await Promise.all(
      objects.map((object) => pay(object, { prefer: "respond-async" })),
    );
    await waitUntil(() => recorded.size === objects.length, soon("every charge"));
    bed.hook = async ({ moves: [move] }) => {
      if (move?.state !== SlotMoveState.CUT_OVER || bed.strikes > 0) return;
      await bed.strike(bed.leaderOf(move.from) ?? 0);
    };
    bed.expander.want({ partitions: 4 });
    await bed.done();
    isProviderUp = true;
    for (const response of accepted) {
      const location = new URL(response.headers.get("location") ?? "", bed.url(""));
      await waitUntil(
        async () => (await (await fetch(location)).text()) === "paid",
        soon("a result"),
      );
    }
    expect([bed.strikes, repeated]).toEqual([1, []]);
    for (const object of objects) {
      const entry = await fetch(bed.url(`/${object}/entries/n`));
      expect([object, entry.headers.get("etag"), keys.get(object)?.size]).toEqual([
        object,
        '"1"',
        1,
      ]);
    }
    await retryAfterMove(letter);
  }, 240_000);
});

it("a durable call that runs while its class becomes Raft is finished once", async () => {
  const fn = new DurableFunction();
  await fn.start();
  const routes = [{ name: "pay", url: fn.url, durable: true }];
  const shape = { replicas: 1, partitions: 1, resolvedClassJson: "{}", options: {}, routes };
  const bed = await Bed.make(1, { shardType: "Basic", ...shape });
  try {
    await waitUntil(async () => (await read(bed, "any")).status === 404, soon("a link"));
    const member = bed.grid.pod(0).odgm.at("grpc");
    const paid = fetch(bed.url("/cart/invokes/pay"), { method: "POST", body: "500" });
    const first = await fn.attempt("cart", 1);
    await first.record(member, "reserve", "before");
    bed.expander.want({ shardType: "Raft" });
    await waitUntil(() => bed.expander.committed?.shardType === "Raft", soon("the conversion"));
    await bed.done();
    await first.record(member, "charge", "after");
    first.crash();
    const second = await fn.attempt("cart", 2);
    expect(await second.steps(member)).toEqual({ reserve: "before", charge: "after" });
    await second.count(member);
    second.answer("paid");
    expect(await (await paid).text()).toBe("paid");
    expect((await fetch(bed.url("/cart/entries/n"))).headers.get("etag")).toBe('"1"');
  } finally {
    await bed.close();
    fn.close();
  }
}, 180_000);
