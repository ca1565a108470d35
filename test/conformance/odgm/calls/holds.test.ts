// Tests on real members that a durable call holds its object. The test acts as the runner.
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { StoredCalls, type StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { parseAttemptTerms, TERMS_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { renderKeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import { GIVEN_UP_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { waitUntil } from "#test/support/wait.ts";
import {
  CALLER_HEADER,
  renderSeal,
  SEAL_HEADER,
  SEALED_PREFIX,
} from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { failureOf } from "../support/data-client.ts";
import { ASYNC, DurableBed } from "../support/durable-bed.ts";
import { eventually, textOf } from "../support/durable-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

jest.setTimeout(90_000);

/** Settings under which a call is retried only when the test asks for it. */
const PAUSED = { retryDelayMs: 3_600_000 };

describe.each(["Basic", "Raft"] as const)("on %s", (shardType) => {
  let shop: DurableBed;

  function inspect<T>(ask: (client: GrpcClient<typeof StoredCalls>) => Promise<T>): Promise<T> {
    const client = createGrpcClient(StoredCalls, { address: shop.address() });
    return ask(client).finally(() => client.close());
  }

  async function list(objectId: string, state: string): Promise<readonly StoredCall[]> {
    const request = { clsId: COLLECTION, objectId, states: [state] };
    return (await inspect((client) => client.listCalls(request, options))).calls;
  }

  async function requestOf(objectId: string, state: string) {
    const find = async () => (await list(objectId, state))[0];
    const { id } = await waitUntil(find, eventually(`a ${state} call of ${objectId}`));
    return { clsId: COLLECTION, objectId, callId: id };
  }

  async function show(object: string, state: string): Promise<StoredCall> {
    const request = await requestOf(object, state);
    return await inspect((client) => client.getCall(request, options));
  }

  async function steer(action: "retryCall" | "cancelCall", object: string, state: string) {
    const request = await requestOf(object, state);
    await inspect<unknown>((client) => client[action](request, options));
  }

  /** Stores a call under the key "first", and returns its first attempt. */
  async function begin(object: string, fn = "thrice") {
    await shop.call(object, { fn, key: "first", headers: ASYNC });
    return await shop.fn.attempt(object, 1);
  }

  async function expectHeld(object: string): Promise<void> {
    const calls = [
      { fn: "method" },
      { fn: "method", key: "a" },
      { fn: "plain" },
      { fn: "plain", key: "b" },
    ];
    const refusals = calls.map((call) =>
      failureOf(shop.call(object, { ...call, timeoutMs: 2_500 })),
    );
    for (const { code, message } of await Promise.all(refusals)) {
      expect(`${code}: ${message}`).toMatch(/^DEADLINE_EXCEEDED: .*"thrice" holds it/);
    }
  }

  /** Expects that an ordinary call runs, as call number `count` of the object. */
  async function expectFree(object: string, count: number): Promise<void> {
    const called = shop.call(object, { fn: "method", key: "free" });
    const attempt = await shop.fn.attempt(object, count);
    expect(attempt.id).toBe("free");
    attempt.answer();
    await called;
  }

  beforeAll(async () => {
    shop = await DurableBed.start({ shardType, members: 1, partitions: 1 });
  });

  afterAll(async () => {
    shop.close();
    await clearAll();
  });

  it("a call keeps its object and its last error through a retry and a restart", async () => {
    const first = await begin("held");
    expect(parseAttemptTerms(first.header(TERMS_HEADER))).toMatchObject({
      holds: true,
      methodMs: 600_000,
    });
    await shop.call("held", { fn: "thrice", key: "second", headers: ASYNC });
    first.report(PAUSED);
    await requestOf("held", "failing");
    await shop.strike(0);
    expect(await show("held", "failing")).toMatchObject({
      lastError: { code: "SYSTEM_ERROR", message: "down" },
    });
    await expectHeld("held");
    await steer("retryCall", "held", "failing");
    (await shop.fn.attempt("held", 2)).answer();
    (await shop.fn.attempt("held", 3)).answer();
    const ran = shop.fn.of("held").map(({ id, durable }) => `${id} ${durable?.attempt}`);
    expect(ran).toEqual(["first 1", "first 2", "second 1"]);
  });

  it.each([
    ["fails before any effect", "thrice", false],
    ["does not hold", "pay", true],
  ])("others run between the attempts of a call that %s", async (_what, fn, hadEffects) => {
    (await begin(fn, fn)).report({ ...PAUSED, hadEffects });
    await expectFree(fn, 2);
  });

  it("the last of its attempts makes a letter, whose retry has all attempts again", async () => {
    const called = shop.call("tired", { fn: "thrice" });
    for (const count of [1, 2, 3])
      (await shop.fn.attempt("tired", count)).report({ retryDelayMs: 0 });
    const { status, headers } = await called;
    expect([status, headers]).toEqual([ResponseStatus.SYSTEM_ERROR, {}]);
    await expectFree("tired", 4);
    await steer("retryCall", "tired", "dead");
    (await shop.fn.attempt("tired", 5)).report({ retryDelayMs: 0 });
    (await shop.fn.attempt("tired", 6)).answer();
  });

  it.each([
    ["fatal", { isFatal: true }, ResponseStatus.SYSTEM_ERROR, /^down$/],
    ["sold", { unreached: ["charge"] }, ResponseStatus.APP_ERROR, /^down; .*"charge"/],
    ["early", { unreached: ["charge"] }, ResponseStatus.OKAY, /changes are stored; .*"charge"/],
  ])("the report %s %j leaves a letter at once", async (object, report, status, why) => {
    const called = shop.call(object, { fn: "thrice" });
    const attempt = await shop.fn.attempt(object, 1);
    for (const step of ["charge", "mail"]) await attempt.record(shop.address(), step, "done");
    attempt.report({ ...report, forget: ["mail"] }, status);
    expect(await called).toMatchObject({ status });
    expect(await show(object, "dead")).toMatchObject({
      lastError: { message: expect.stringMatching(why) },
      steps: [{ name: "charge" }],
    });
  });

  it("the letter of a call that has succeeded can only be cancelled", async () => {
    const called = shop.call("paid", { fn: "thrice" });
    (await shop.fn.attempt("paid", 1)).report({ unreached: ["charge"] }, ResponseStatus.OKAY);
    await called;
    await expect(steer("retryCall", "paid", "dead")).rejects.toMatchObject({
      code: "NOT_RETRYABLE",
    });
    await steer("cancelCall", "paid", "dead");
  });

  it("a cancellation records the running step, and only then releases the object", async () => {
    const attempt = await begin("slow");
    const cancelled = steer("cancelCall", "slow", "running");
    expect(await attempt.awaitCancel(shop.address())).toBe(true);
    await Promise.all([cancelled, expectHeld("slow")]);
    await attempt.record(shop.address(), "charge", "receipt");
    await attempt.count(shop.address());
    attempt.report({}, ResponseStatus.OKAY);
    await expectFree("slow", 2);
    expect(await shop.status("slow", "first")).toMatchObject({ reason: "CALL_CANCELLED" });
    expect(await show("slow", "dead")).toMatchObject({ steps: [{ name: "charge" }] });
    expect(await shop.object("slow")).toBeUndefined();
  });

  it("a cancellation that awaits a step survives a restart, but not the retry of its letter", async () => {
    await begin("lost");
    await steer("cancelCall", "lost", "running");
    await shop.strike(0);
    await expectFree("lost", 2);
    await steer("retryCall", "lost", "dead");
    (await shop.fn.attempt("lost", 3)).answer();
    expect(await shop.ended("lost", "first")).toMatchObject({ reason: "" });
  });

  it.each([true, false])("cancelling between attempts, after effects: %s", async (hadEffects) => {
    const object = `paused-${hadEffects}`;
    (await begin(object)).report({ ...PAUSED, hadEffects });
    await steer("cancelCall", object, "failing");
    await expectFree(object, 2);
    expect(await list(object, "dead")).toHaveLength(Number(hadEffects));
  });

  it("the notes of an ordinary call reach its retry, and no other call", async () => {
    const run = async (key: string, count: number) => {
      const failed = failureOf(shop.call("noted", { fn: "method", key }));
      const attempt = await shop.fn.attempt("noted", count);
      const seen = [
        parseAttemptTerms(attempt.header(TERMS_HEADER))?.notes,
        await attempt.steps(shop.address()),
      ];
      for (const name of ["a", "b"]) await attempt.record(shop.address(), name, `${count}`);
      attempt.fail(GrpcCode.unavailable);
      await failed;
      expect(await failureOf(attempt.record(shop.address(), "late", ""))).toMatchObject({
        code: "TOKEN_STALE",
      });
      return seen;
    };
    expect(await run("first", 1)).toEqual(["none", {}]);
    expect(await run("other", 2)).toEqual(["none", {}]);
    for (const count of [3, 4])
      expect(await run("first", count)).toEqual(["some", { a: "1", b: "1" }]);
  });

  it.each(["method", "thrice"])(
    "a class's call of %s gets the result of its former key",
    async (fn) => {
      const object = `renamed-${fn}`;
      const first = shop.call(object, { fn, key: "former" });
      const attempt = await shop.fn.attempt(object, 1);
      attempt.answer("done");
      await first;
      const headers = {
        [CALLER_HEADER]: attempt.header(CALLER_HEADER),
        [FORMER_KEY_HEADER]: "former",
      };
      expect(textOf((await shop.call(object, { fn, key: "scoped", headers })).payload)).toBe(
        "done",
      );
      const different = shop.call(object, { fn: "plain", key: "other", headers });
      const second = await shop.fn.attempt(object, 2);
      second.answer();
      await different;
      expect([second.id, second.header(FORMER_KEY_HEADER)]).toEqual(["other", "former"]);
    },
  );

  it("a reordered retry gets the result of its derived key", async () => {
    const first = shop.call("reordered", { fn: "plain" });
    const outer = await shop.fn.attempt("reordered", 1);
    outer.answer();
    await first;
    const aliases = renderKeyAliases({ derived: { key: "derived", isSeeded: true } });
    const headers = { [CALLER_HEADER]: outer.header(CALLER_HEADER), ...aliases };
    const called = shop.call("reordered", { key: "ab", payload: '{"a":1,"b":2}', headers });
    (await shop.fn.attempt("reordered", 2)).answer("done");
    await called;
    const again = await shop.call("reordered", { key: "ba", payload: '{"b":2,"a":1}', headers });
    expect(textOf(again.payload)).toBe("done");
  });

  it("a method learns that its call was given up, even if the last failure invites retries", async () => {
    const first = await begin("given-up");
    first.crash();
    (await shop.fn.attempt("given-up", 2)).crash();
    (await shop.fn.attempt("given-up", 3)).fail(GrpcCode.unavailable);
    await requestOf("given-up", "dead");
    const headers = {
      [CALLER_HEADER]: first.header(CALLER_HEADER),
      tracestate: first.header("tracestate"),
    };
    expect(await shop.call("given-up", { fn: "thrice", key: "first", headers })).toMatchObject({
      status: ResponseStatus.SYSTEM_ERROR,
      headers: { [GIVEN_UP_HEADER]: "true" },
    });
  });

  it("a seal needs no turn, and takes only a key whose call has not begun", async () => {
    const running = shop.call("sealed", { fn: "method", key: "running" });
    const attempt = await shop.fn.attempt("sealed", 1);
    const headers = {
      [CALLER_HEADER]: attempt.header(CALLER_HEADER),
      [SEAL_HEADER]: renderSeal({ reason: "CALL_CYCLE", message: "refused" }),
    };
    const seal = (key: string, fn = "method") =>
      shop.call("sealed", { fn: SEALED_PREFIX + fn, key, headers });
    const refused = { code: "CALL_CYCLE", message: "refused" };
    for (const fn of ["method", "thrice", "missing"])
      expect(await failureOf(seal(fn, fn))).toMatchObject(refused);
    expect(await failureOf(seal("running"))).toMatchObject({ code: "LOCK_CONFLICT" });
    attempt.answer("done");
    await running;
    expect(textOf((await seal("running")).payload)).toBe("done");
    for (const fn of ["method", "thrice"])
      expect(await failureOf(shop.call("sealed", { fn, key: fn }))).toMatchObject(refused);
    expect(shop.fn.of("sealed")).toHaveLength(1);
  });

  it.each([
    [[], "CALL_CYCLE", "dead"],
    [["charge"], "LOCK_CONFLICT", "failing"],
  ])("a seal between attempts with the steps %j answers %s", async (steps, code, state) => {
    const attempt = await begin(state);
    for (const step of steps) await attempt.record(shop.address(), step, "done");
    attempt.report(PAUSED);
    await requestOf(state, "failing");
    const headers = {
      [CALLER_HEADER]: attempt.header(CALLER_HEADER),
      [SEAL_HEADER]: renderSeal({ reason: "CALL_CYCLE", message: "refused" }),
    };
    expect(
      await failureOf(shop.call(state, { fn: "thrice", key: "first", headers })),
    ).toMatchObject({ code });
    expect(await list(state, state)).toHaveLength(1);
  });

  it.each([
    ["awaited", {}],
    ["queued", ASYNC],
  ])("a method that fails after its write changes nothing: %s", async (object, headers) => {
    const called = shop.call(object, { fn: "method", key: "first", headers });
    const attempt = await shop.fn.attempt(object, 1);
    await attempt.count(shop.address());
    attempt.crash();
    await called;
    await shop.ended(object, "first");
    expect(await shop.object(object)).toBeUndefined();
  });

  it("a running method keeps its key against asynchronous calls, and can be looked up", async () => {
    const keyed = { fn: "method", key: "first" };
    const called = shop.call("twice", keyed);
    const attempt = await shop.fn.attempt("twice", 1);
    const repeated = shop.call("twice", { ...keyed, headers: ASYNC });
    const other = shop.call("twice", { ...keyed, headers: ASYNC, payload: "other" });
    expect(await failureOf(other)).toMatchObject({ code: "KEY_REUSED" });
    expect(await shop.status("twice", "first")).toMatchObject({ state: InvocationState.RUNNING });
    attempt.answer();
    await Promise.all([called, repeated]);
    expect(shop.fn.of("twice")).toHaveLength(1);
  });

  it("an asynchronous call runs under the key of an abandoned attempt", async () => {
    const keyed = { fn: "plain", key: "first" };
    const lost = failureOf(shop.call("abandoned", keyed));
    await shop.fn.attempt("abandoned", 1);
    await shop.strike(0, () => lost);
    await shop.status("abandoned", "first");
    await shop.call("abandoned", { ...keyed, headers: ASYNC });
    (await shop.fn.attempt("abandoned", 2)).answer();
    expect(await shop.ended("abandoned", "first")).toMatchObject({ state: InvocationState.DONE });
  });

  it.each([
    ["method", undefined, 1],
    ["method", "key", 1],
    ["thrice", "key", 2],
  ])("a call of %s with key %s costs %i commits", async (fn, key, want) => {
    const { odgm } = shop.bed.grid.pod(0);
    const metric = shardType === "Raft" ? "odgm_raft_proposals_total" : "odgm_commit_seconds_count";
    const commits = async (): Promise<number> => {
      const lines = (await (await fetch(`http://${odgm.at("health")}/metrics`)).text()).split("\n");
      return lines
        .filter((line) => line.startsWith(metric))
        .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    };
    const counts: number[] = [];
    for (const round of [1, 2, 3]) {
      const object = `cost-${fn}-${key}-${round}`;
      await expectFree(object, 1);
      const before = await commits();
      const called = shop.call(object, key === undefined ? { fn } : { fn, key });
      const attempt = await shop.fn.attempt(object, 2);
      await attempt.count(shop.address());
      attempt.answer();
      await called;
      counts.push((await commits()) - before);
      expect(await shop.object(object)).toEqual({ n: "1" });
    }
    // The metric also counts the commits of the meta group, as after a restart, which can only add.
    expect(Math.min(...counts)).toBe(want);
  });
});

it("a trigger waits for an object that is held, and uses none of its attempts", async () => {
  const source = { key: "order", events: ["Created"] };
  // The class folds ids, so the target knows the object by another spelling.
  const triggers = [{ name: "placed", source, target: { function: "plain", object: "Held" } }];
  const resolvedClassJson = JSON.stringify({ triggers, events: { timeoutMs: 500 } });
  const shape = { shardType: "Basic", members: 1, partitions: 1, resolvedClassJson } as const;
  const shop = await DurableBed.start(shape);
  const objects = new ObjectClient({ address: shop.address() });
  try {
    await shop.call("held", { fn: "hold", key: "first", headers: ASYNC });
    const holder = await shop.fn.attempt("held", 1);
    const cart = { class: COLLECTION, partition: 0, object: "cart" };
    await objects.batchSet(cart, { set: { order: "1" } });
    const verdicts = async () => {
      const metrics = await fetch(`http://${shop.bed.grid.pod(0).odgm.at("health")}/metrics`);
      return (await metrics.text()).match(/^odgm_event_tries_total.* [1-9]/gm)?.join();
    };
    expect(await waitUntil(verdicts, eventually("an attempt"))).toContain('result="busy"');
    holder.answer();
    expect((await shop.fn.attempt("Held", 1)).payload).toContain('"source_object_id":"cart"');
  } finally {
    objects.close();
    shop.close();
    await clearAll();
  }
});
