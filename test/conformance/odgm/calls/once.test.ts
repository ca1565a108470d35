// Tests exactly-once execution on a Basic partition of a real process: requests with an idempotency
// key, and exclusive calls with their tokens.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { failureOf, values } from "../support/data-client.ts";
import { COLLECTION, options } from "../support/members.ts";
import { OneMember } from "../support/one-member.ts";

let member: OneMember;

beforeAll(async () => {
  member = await OneMember.start(1, (url) => {
    const alone = { name: "alone", url, concurrency: "Exclusive" };
    return { functions: [alone, { ...alone, name: "brief", timeoutMs: 150 }] };
  });
});

afterAll(async () => {
  await member?.close();
});

function keyed(key: string) {
  return { ...options, headers: { "idempotency-key": key } };
}

/** A conditional write, which succeeds only if the object has this version. */
function guarded(objectId: string, text: string, expected: number) {
  return {
    ...member.client.to(objectId),
    values: values({ k: text }),
    deleteKeys: [],
    expectedObjectVersion: BigInt(expected),
  };
}

describe("a request with an idempotency key", () => {
  it("is carried out once and has one answer, over a crash, too", async () => {
    await member.client.set("order", { k: "zero" });
    const version = await member.client.version("order");
    const once = { ...member.client.to("order"), key: "k", value: { data: Buffer.from("once") } };
    await member.client.raw.setValue(once, keyed("o-2"));
    await member.client.setValue("order", "k", "later");
    await member.client.raw.setValue(once, keyed("o-2"));
    expect(await member.client.value("order", "k")).toMatchObject({
      value: "later",
      version: (version ?? 0n) + 2n,
    });
    await member.restart();
    await member.client.raw.setValue(once, keyed("o-2"));
    expect(await member.client.value("order", "k")).toMatchObject({
      value: "later",
      version: (version ?? 0n) + 2n,
    });
  });

  it("keeps the answer that it had, a refusal and an object as well", async () => {
    await member.client.set("answer", { k: "first" });
    const refused = guarded("answer", "x", 9);
    const failure = await failureOf(member.client.raw.batchSetValues(refused, keyed("a-1")));
    expect(failure).toMatchObject({ status: status.ABORTED, code: "VERSION_MISMATCH" });
    const merge = { ...member.client.to("answer"), object: { entries: values({ k: "merged" }) } };
    const before = await member.client.raw.merge(merge, keyed("a-2"));
    await member.client.set("answer", { k: "second" });
    const again = await failureOf(member.client.raw.batchSetValues(refused, keyed("a-1")));
    expect(again.message).toBe(failure.message);
    expect(await member.client.raw.merge(merge, keyed("a-2"))).toEqual(before);
    expect(await member.client.get("answer")).toEqual({ k: "second" });
  });

  it("is told apart from another one under the same key, which is not carried out", async () => {
    const write = (text: string) => {
      return { ...member.client.to("apart"), object: { entries: values({ k: text }) } };
    };
    await member.client.raw.set(write("one"), keyed("p-1"));
    const failure = await failureOf(member.client.raw.set(write("two"), keyed("p-1")));
    expect(failure).toMatchObject({ status: status.FAILED_PRECONDITION, code: "KEY_REUSED" });
    expect(failure.message).toMatch(/"p-1" was already used for another request/);
    expect(await member.client.get("apart")).toEqual({ k: "one" });
  });

  it("that comes many times at once is carried out once", async () => {
    const write = { ...member.client.to("many"), key: "k", value: { data: Buffer.from("v") } };
    await Promise.all(
      Array.from({ length: 20 }, () => member.client.raw.setValue(write, keyed("m-1"))),
    );
    expect(await member.client.version("many")).toBe(1n);
  });

  it("is refused if it is none", async () => {
    expect(
      await failureOf(
        member.client.raw.set({ ...member.client.to("x"), object: {} }, keyed("a b")),
      ),
    ).toMatchObject({ status: status.INVALID_ARGUMENT, code: "INVALID_IDEMPOTENCY_KEY" });
  });
});

describe("exclusive calls of one object", () => {
  const invoke = (fnId: string, objectId: string, text: string) =>
    member.invoker.invokeObj(
      { clsId: COLLECTION, fnId, objectId, payload: Buffer.from(text) },
      options,
    );

  /** Writes as a function does, with the token that the function was given. */
  const write = (objectId: string, text: string, token: string) =>
    member.client.raw.setValue(
      { ...member.client.to(objectId), key: "k", value: { data: Buffer.from(text) } },
      { ...options, headers: { "x-oprc-exclusive": token } },
    );

  it("come one after the other, those of other objects do not wait", async () => {
    member.held.begun.length = 0;
    const first = invoke("alone", "cart", "first");
    await member.held.whenBegun(1);
    const second = invoke("alone", "cart", "second");
    const other = invoke("alone", "basket", "other");
    expect((await member.held.whenBegun(2)).payload).toBe("other");
    member.held.begun[1]?.answer();
    await other;
    expect(member.held.begun.length).toBe(2);
    member.held.begun[0]?.answer();
    await first;
    expect((await member.held.whenBegun(3)).payload).toBe("second");
    member.held.begun[2]?.answer();
    await second;
  });

  it("that were given up cannot write to the object once a later call has begun", async () => {
    member.held.begun.length = 0;
    expect(await failureOf(invoke("brief", "fenced", "old"))).toMatchObject({
      status: status.DEADLINE_EXCEEDED,
    });
    const old = await member.held.whenBegun(1);
    await write("fenced", "still mine", old.token);
    const call = invoke("alone", "fenced", "new");
    const { token, answer } = await member.held.whenBegun(2);
    expect(await failureOf(write("fenced", "stale", old.token))).toMatchObject({
      status: status.ABORTED,
      code: "TOKEN_STALE",
    });
    await write("fenced", "newest", token);
    await write("elsewhere", "not its object", old.token);
    expect(await member.client.get("fenced")).toEqual({ k: "newest" });
    expect(await member.client.get("elsewhere")).toEqual({ k: "not its object" });
    answer();
    await call;
  });

  it("that the caller has given up hold up nobody", async () => {
    member.held.begun.length = 0;
    const aborter = new AbortController();
    const request = { clsId: COLLECTION, fnId: "alone", objectId: "left" };
    const left = failureOf(
      member.invoker.invokeObj(request, { ...options, signal: aborter.signal }),
    );
    await member.held.whenBegun(1);
    aborter.abort();
    expect(await left).toMatchObject({ status: status.CANCELLED });
    const next = invoke("alone", "left", "next");
    (await member.held.whenBegun(2)).answer();
    await next;
  });

  it("of before a crash cannot write after it", async () => {
    member.held.begun.length = 0;
    const call = invoke("alone", "crashed", "old").catch((cause: unknown) => cause);
    const { token } = await member.held.whenBegun(1);
    await write("crashed", "before", token);
    await member.restart();
    await call;
    expect(await failureOf(write("crashed", "after", token))).toMatchObject({
      code: "TOKEN_STALE",
    });
    expect(await member.client.get("crashed")).toEqual({ k: "before" });
  });

  it("are refused where there is no object to be alone with", async () => {
    const call = member.invoker.invokeFn({ clsId: COLLECTION, fnId: "alone" }, options);
    expect(await failureOf(call)).toMatchObject({ code: "OBJECT_REQUIRED" });
  });
});
