// Tests invocations with an id on a Basic partition of a real process. Repeated ones get the stored
// result, and those without a waiting caller still run. An exclusive one commits its writes once,
// together with its result, wherever the process dies.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { fromBinary } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";

import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { freePort } from "#test/support/free-ports.ts";

import { failureOf } from "../support/data-client.ts";
import type { Begun } from "../support/held-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { OneMember } from "../support/one-member.ts";

let member: OneMember;

beforeAll(async () => {
  const closedPort = await freePort();
  member = await OneMember.start(2, (url) => ({
    functions: [
      { name: "alone", url, concurrency: "Exclusive" },
      { name: "shared", url },
      { name: "method", url, method: true },
      { name: "away", url: `http://127.0.0.1:${closedPort}` },
      { name: "brief", url, resultTtlSeconds: 1 },
      { name: "inner", url, access: "Private" },
    ],
  }));
});

beforeEach(() => {
  member.held.begun.length = 0;
});

afterAll(async () => {
  await member?.close();
});

function keyed(key: string, more: Readonly<Record<string, string>> = {}) {
  return { ...options, headers: { "idempotency-key": key, ...more } };
}

const later = { prefer: "respond-async" };

function callOf(objectId: string, text: string, fnId = "alone") {
  return { clsId: COLLECTION, fnId, objectId, payload: Buffer.from(text) };
}

const textOf = (payload: Uint8Array | undefined): string => Buffer.from(payload ?? []).toString();

/** Increments an object's number, acting as the function that received this token. */
async function count(objectId: string, { token }: Begun): Promise<number> {
  const mine = { ...options, headers: { "x-oprc-exclusive": token } };
  const { value } = await member.client.raw.getValue(
    { ...member.client.to(objectId), key: "n" },
    mine,
  );
  const next = Number(textOf(value?.data) || "0") + 1;
  const data = Buffer.from(String(next));
  await member.client.raw.setValue(
    { ...member.client.to(objectId), key: "n", value: { data } },
    mine,
  );
  return next;
}

describe("an invocation with an idempotency key", () => {
  it("calls the function once and has one answer, over a crash, too", async () => {
    const first = member.invoker.invokeObj(callOf("once", "p", "shared"), keyed("k-1"));
    const joined = member.invoker.invokeObj(callOf("once", "p", "shared"), keyed("k-1"));
    const call = await member.held.whenBegun(1);
    expect(call.header("x-oprc-invocation-id")).toBe("k-1");
    call.answer("the answer");
    for (const answer of [await first, await joined]) {
      expect(answer.invocationId).toBe("k-1");
      expect(textOf(answer.payload)).toBe("the answer");
    }
    await member.restart();
    const again = await member.invoker.invokeObj(callOf("once", "p", "shared"), keyed("k-1"));
    expect(textOf(again.payload)).toBe("the answer");
    expect(member.held.begun.length).toBe(1);
  });

  it("keeps a failure of the function, and not that of the way to it", async () => {
    const chosen = member.invoker.invokeObj(callOf("fails", "p"), keyed("f-1"));
    (await member.held.whenBegun(1)).fail(status.OUT_OF_RANGE, "no more");
    const failure = await failureOf(chosen);
    expect(failure).toMatchObject({ status: status.OUT_OF_RANGE, message: "no more" });
    expect(await failureOf(member.invoker.invokeObj(callOf("fails", "p"), keyed("f-1")))).toEqual(
      failure,
    );
    const lost = member.invoker.invokeObj(callOf("fails", "p"), keyed("f-2"));
    (await member.held.whenBegun(2)).fail(status.UNAVAILABLE, "not now");
    expect(await failureOf(lost)).toMatchObject({ code: "FUNCTION_UNAVAILABLE" });
    const second = member.invoker.invokeObj(callOf("fails", "p"), keyed("f-2"));
    (await member.held.whenBegun(3)).answer();
    expect(textOf((await second).payload)).toBe("p");
  });

  it("is told apart from another one under the same key, which does not run", async () => {
    const call = member.invoker.invokeObj(callOf("apart", "one"), keyed("a-1"));
    const other = failureOf(member.invoker.invokeObj(callOf("apart", "two"), keyed("a-1")));
    expect(await other).toMatchObject({ status: status.FAILED_PRECONDITION, code: "KEY_REUSED" });
    (await member.held.whenBegun(1)).answer();
    await call;
    const later = member.invoker.invokeObj(callOf("apart", "three"), keyed("a-1"));
    expect(await failureOf(later)).toMatchObject({ code: "KEY_REUSED" });
  });

  it("is remembered for the time that the function says", async () => {
    const call = () => member.invoker.invokeFn(callOf("", "p", "brief"), keyed("t-1"));
    const first = call();
    (await member.held.whenBegun(1)).answer();
    await first;
    await call();
    expect(member.held.begun.length).toBe(1);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    const second = call();
    (await member.held.whenBegun(2)).answer();
    await second;
  });
});

describe("a Shared function, whose writes are not staged", () => {
  const call = (key: string, fn = "shared") =>
    member.invoker.invokeObj(callOf("unstaged", "p", fn), keyed(key));

  it.each(["function", "member"])("does not run again after the loss of its %s", async (lost) => {
    const first = failureOf(call(lost));
    const begun = await member.held.whenBegun(1);
    if (lost === "member") await member.restart();
    else begun.fail(status.UNAVAILABLE, "gone");
    await first;
    expect(await failureOf(call(lost))).toMatchObject({ code: "CALL_INTERRUPTED" });
    expect(member.held.begun).toHaveLength(1);
  });

  it("runs again if it is a method without an object", async () => {
    const invoke = () => member.invoker.invokeFn(callOf("", "p", "method"), keyed("method"));
    const first = failureOf(invoke());
    (await member.held.whenBegun(1)).fail(status.UNAVAILABLE, "gone");
    await first;
    const second = invoke();
    (await member.held.whenBegun(2)).answer("done");
    expect(textOf((await second).payload)).toBe("done");
  });

  it("is tried again if it was not reached", async () => {
    await failureOf(call("away", "away"));
    expect(await failureOf(call("away", "away"))).toMatchObject({ code: "FUNCTION_UNAVAILABLE" });
  });
});

describe("what an exclusive call with a key writes", () => {
  it("is seen by itself at once and by others with its end", async () => {
    const call = member.invoker.invokeObj(callOf("staged", "p"), keyed("s-1"));
    const begun = await member.held.whenBegun(1);
    expect(await count("staged", begun)).toBe(1);
    expect(await count("staged", begun)).toBe(2);
    expect(await member.client.get("staged")).toBeUndefined();
    begun.answer();
    await call;
    expect(await member.client.get("staged")).toEqual({ n: "2" });
    expect(await member.client.version("staged")).toBe(2n);
    expect(await failureOf(count("staged", begun))).toMatchObject({ code: "TOKEN_STALE" });
  });

  it("is there once though the process dies between effect and answer", async () => {
    const call = member.invoker
      .invokeObj(callOf("counter", "p"), keyed("c-1"))
      .catch(() => undefined);
    const old = await member.held.whenBegun(1);
    await count("counter", old);
    await member.restart();
    await call;
    expect(await member.client.get("counter")).toBeUndefined();
    const again = member.invoker.invokeObj(callOf("counter", "p"), keyed("c-1"));
    const begun = await member.held.whenBegun(2);
    expect(await failureOf(count("counter", old))).toMatchObject({ code: "TOKEN_STALE" });
    expect(await count("counter", begun)).toBe(1);
    begun.answer("1");
    expect(textOf((await again).payload)).toBe("1");
    await member.restart();
    const third = await member.invoker.invokeObj(callOf("counter", "p"), keyed("c-1"));
    expect(textOf(third.payload)).toBe("1");
    expect(await member.client.get("counter")).toEqual({ n: "1" });
  });

  it("is dropped if what it made sure of was changed by others", async () => {
    await member.client.set("guarded", { n: "1" });
    const call = member.invoker.invokeObj(callOf("guarded", "p"), keyed("g-1"));
    const begun = await member.held.whenBegun(1);
    const mine = { ...options, headers: { "x-oprc-exclusive": begun.token } };
    const values = { n: { data: Buffer.from("2") } };
    const guard = { values, deleteKeys: [], expectedObjectVersion: 1n };
    await member.client.raw.batchSetValues({ ...member.client.to("guarded"), ...guard }, mine);
    await member.client.set("guarded", { m: "x" });
    begun.answer();
    expect(await failureOf(call)).toMatchObject({ code: "VERSION_MISMATCH" });
    expect(await member.client.get("guarded")).toEqual({ n: "1", m: "x" });
  });
});

describe("an invocation without a waiting caller", () => {
  const find = (objectId: string, invocationId: string) =>
    member.results.getInvocation({ clsId: COLLECTION, objectId, invocationId }, options);

  it("is accepted, carried out and can be asked for", async () => {
    const accepted = await member.invoker.invokeObj(callOf("later", "p"), keyed("l-1", later));
    expect(accepted).toMatchObject({ invocationId: "l-1" });
    expect(accepted.headers["x-oprc-invocation-state"]).toBe("queued");
    const begun = await member.held.whenBegun(1);
    expect(await find("later", "l-1")).toMatchObject({ state: InvocationState.RUNNING });
    await count("later", begun);
    const joined = member.invoker.invokeObj(callOf("later", "p"), keyed("l-1"));
    begun.answer("done");
    expect(textOf((await joined).payload)).toBe("done");
    const found = await find("later", "l-1");
    expect(found).toMatchObject({ state: InvocationState.DONE, fnId: "alone", attempts: 1 });
    const { payload } = fromBinary(InvocationResponseSchema, found.response);
    expect(textOf(payload)).toBe("done");
    expect(await member.client.get("later")).toEqual({ n: "1" });
  });

  it("is carried out though the process dies while it runs, and gets an id if it has none", async () => {
    const call = callOf("", "p", "shared");
    const { invocationId } = await member.invoker.invokeFn(call, { ...options, headers: later });
    expect(invocationId).toMatch(/^[0-9a-f-]{36}$/);
    await member.held.whenBegun(1);
    await member.restart();
    (await member.held.whenBegun(2)).fail(status.OUT_OF_RANGE, "no more");
    let found = await find("", invocationId);
    while (found.state === InvocationState.RUNNING) found = await find("", invocationId);
    expect(found).toMatchObject({
      state: InvocationState.FAILED,
      attempts: 2,
      code: status.OUT_OF_RANGE,
      reason: "FUNCTION_STATUS",
      message: "no more",
    });
    expect(await failureOf(find("", "none"))).toMatchObject({ code: "NO_INVOCATION" });
  });
});

describe("a Private function", () => {
  it("can be called by functions of its class only", async () => {
    const call = (headers: Readonly<Record<string, string>>) =>
      member.invoker.invokeFn(callOf("", "p", "inner"), { ...options, headers });
    const strange = { "x-oprc-caller": "c2hvcC5DYXJ0LzE.eA.eA" };
    for (const headers of [{}, strange]) {
      expect(await failureOf(call(headers))).toMatchObject({
        status: status.PERMISSION_DENIED,
        code: "ACCESS_DENIED",
      });
    }
    const outer = member.invoker.invokeFn(callOf("", "p", "shared"), options);
    const begun = await member.held.whenBegun(1);
    const inner = call({ "x-oprc-caller": begun.header("x-oprc-caller") });
    (await member.held.whenBegun(2)).answer("from inside");
    expect(textOf((await inner).payload)).toBe("from inside");
    begun.answer();
    await outer;
  });
});
