// Functions without a workload on a real process: new, get, update and delete as JSON, and macros
// that end once, wherever the process dies.
import { fromBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { Macro } from "#api/oaas/v1alpha1/index.ts";
import { waitUntil } from "#test/support/wait.ts";

import { failureOf } from "../support/data-client.ts";
import { COLLECTION, options } from "../support/members.ts";
import { OneMember } from "../support/one-member.ts";

const ORDER: Macro = {
  steps: [
    { name: "pack", function: "alone", target: "$.self", args: [{ name: "n", value: "1" }] },
    { name: "weigh", function: "alone", target: "box-{$.input.box}" },
    {
      name: "ship",
      function: "alone",
      target: "ship",
      args: [{ name: "weight", value: "$.steps.weigh.result" }],
      dependsOn: ["pack"],
    },
  ],
  output: "{$.steps.ship.result} for {$.object.owner}",
};
const TRY: Macro = {
  steps: [{ name: "one", function: "alone", target: "x", retry: { maxAttempts: 2, backoffMs: 1 } }],
};

/** A step that has less time than its macro. */
const SLOW: Macro = {
  steps: [{ name: "one", function: "alone", target: "y", timeoutMs: 300 }],
};

let member: OneMember;

function functions(url: string, order = ORDER) {
  const macros = { order, try: TRY, slow: SLOW, loop: loop("loop") };
  return [
    { name: "alone", url, concurrency: "Exclusive" },
    ...["New", "Get", "Update", "Delete", "Purge"].map((name) => ({
      name: name.toLowerCase(),
      builtin: name,
    })),
    ...Object.entries(macros).map(([name, macro]) => ({ name, macro: JSON.stringify(macro) })),
  ];
}

const loop = (name: string): Macro => ({
  steps: [{ name: "again", function: name, target: "$.self" }],
});

beforeAll(async () => {
  member = await OneMember.start(2, (url) => ({ functions: functions(url) }));
});

beforeEach(() => {
  member.held.begun.length = 0;
});

afterAll(async () => {
  await member?.close();
});

const textOf = (payload: Uint8Array | undefined): string => Buffer.from(payload ?? []).toString();

function request(objectId: string, fnId: string, value?: unknown) {
  const payload = value === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(value));
  return { clsId: COLLECTION, fnId, objectId, payload };
}

async function call(objectId: string, fnId: string, value?: unknown): Promise<unknown> {
  const answer = await member.invoker.invokeObj(request(objectId, fnId, value), options);
  if (answer.status !== ResponseStatus.OKAY) throw new Error(textOf(answer.payload));
  return JSON.parse(textOf(answer.payload));
}

describe("builtin functions", () => {
  it("create, change, answer and delete an object", async () => {
    expect(await call("b-1", "new", { owner: "anna", n: 1 })).toBe(`${COLLECTION}/0/b-1`);
    expect(await failureOf(call("b-1", "new"))).toMatchObject({ code: "VERSION_MISMATCH" });
    await call("b-1", "update", { n: { deep: [2] } });
    expect(await call("b-1", "get")).toEqual({ owner: "anna", n: { deep: [2] } });
    await call("b-1", "delete");
    expect(await failureOf(call("b-1", "get"))).toMatchObject({ code: "NO_OBJECT" });
  });

  it("of a later release are refused, and do not answer with the object", async () => {
    await call("b-2", "new", { secret: 1 });
    expect(await failureOf(call("b-2", "purge"))).toMatchObject({ code: "UNSUPPORTED" });
  });

  it("find an id for a new object, the same one if the call comes again", async () => {
    const keyed = { ...options, headers: { "idempotency-key": "new-1" } };
    const asked = { clsId: COLLECTION, fnId: "new", payload: Buffer.from('{"n":1}') };
    const made = textOf((await member.invoker.invokeFn(asked, keyed)).payload);
    expect(textOf((await member.invoker.invokeFn(asked, keyed)).payload)).toBe(made);
    const id = (JSON.parse(made) as string).split("/")[2] ?? "";
    expect(await call(id, "get")).toEqual({ n: 1 });
  });

  it.each([
    ["update", [1], "must be a JSON object"],
    ["new", "text", "must be a JSON object"],
  ])("%s of %j is refused", async (fn, value, message) => {
    const failure = await failureOf(call("b-2", fn, value));
    expect(failure).toMatchObject({
      code: "INVALID_REQUEST",
      message: expect.stringContaining(message),
    });
  });
});

describe("a macro", () => {
  it("calls branches side by side and hands results on", async () => {
    await call("o-1", "new", { owner: "anna" });
    const run = call("o-1", "order", { box: 7 });
    const first = [await member.held.whenBegun(1), await member.held.whenBegun(2)];
    expect(first.map(({ payload }) => payload).sort()).toEqual(["", '{"n":1}']);
    for (const begun of first) begun.answer("5");
    const last = await member.held.whenBegun(3);
    expect(last.payload).toBe('{"weight":5}');
    last.answer('"shipped"');
    expect(await run).toBe("shipped for anna");
  });

  it("ends once though its process dies and its flow changes meanwhile", async () => {
    await call("o-2", "new", { owner: "ben" });
    const later = { ...options, headers: { prefer: "respond-async", "idempotency-key": "run-2" } };
    await member.invoker.invokeObj(request("o-2", "order", { box: 8 }), later);
    const first = [await member.held.whenBegun(1), await member.held.whenBegun(2)];
    for (const begun of first) begun.answer("6");
    await member.held.whenBegun(3);
    const other: Macro = { steps: [{ name: "pack", function: "get", target: "$.self" }] };
    const changed = { functions: functions(member.held.url, other) };
    await member.restart(() => member.grid.rollOut(1n, member.grid.spec(2, changed)));
    // Steps that have ended are not called again.
    (await member.held.whenBegun(4)).answer('"sent"');
    const answer = await waitUntil(
      async () => {
        const asked = { clsId: COLLECTION, objectId: "o-2", invocationId: "run-2" };
        const found = await member.results.getInvocation(asked, options);
        return found.state === InvocationState.DONE ? found.response : undefined;
      },
      { what: "the end of the run", deadlineMs: 20_000 },
    );
    expect(textOf(fromBinary(InvocationResponseSchema, answer).payload)).toBe('"sent for ben"');
    expect(member.held.begun.map(({ payload }) => payload).slice(2)).toEqual([
      '{"weight":6}',
      '{"weight":6}',
    ]);
  });

  it("tries a step again as often as it says, and names the one that failed", async () => {
    const run = expect(call("o-3", "try")).rejects.toThrow("step one: FUNCTION_STATUS: never");
    (await member.held.whenBegun(1)).fail(9, "not yet");
    (await member.held.whenBegun(2)).fail(9, "never");
    await run;
  });

  it("waits for a step no longer than it says", async () => {
    const startedMs = performance.now();
    await expect(call("o-5", "slow")).rejects.toThrow("step one: DEADLINE_EXCEEDED");
    expect(performance.now() - startedMs).toBeLessThan(options.timeoutMs / 2);
  });

  it("that calls itself ends with the reason", async () => {
    await expect(call("o-4", "loop")).rejects.toThrow("more than 16 deep");
  });
});
