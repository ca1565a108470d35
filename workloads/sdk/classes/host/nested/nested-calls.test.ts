// Tests runs whose nested calls are refused or have an unknown outcome, in virtual time.
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import { conflictOf } from "#workloads/core/grid/turns/index.ts";
import { GrpcFailure, lockConflict } from "#workloads/platform/grpc/index.ts";

import { isLockConflict } from "../../../errors.ts";
import { FailedCall } from "../../errors.ts";
import { ScriptedCall, type Ended, type Tools } from "../../testing/scripted-call.ts";
import { after, driveTimers } from "../../testing/virtual-time.ts";

let stopTimers: () => Promise<void>;
beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "queueMicrotask", "setImmediate"] });
  stopTimers = driveTimers(() => jest.advanceTimersToNextTimer());
});
afterEach(async () => {
  await stopTimers();
  jest.useRealTimers();
});

type Body = (tools: Tools) => unknown;

const refusal = (reason: Reason, text = "no") =>
  new GrpcFailure(REASON_ROWS[reason].code, reason, text);
const conflict = (hasEffects = false) => {
  const releases = [{ turn: "a", admit: "b" }];
  return lockConflict({ text: "cycle", releases, hasEffects, isReported: false });
};

function outcomeOf({ error }: Ended): string {
  if (!isLockConflict(error)) return error === undefined ? "returns" : "fails";
  return conflictOf(error).hasEffects ? "gives way after effects" : "gives way";
}

const transfer: Body = async ({ call }) => {
  await call("debit");
  await call("credit").catch(() => call("refund"));
};

describe.each([{}, { durable: true }])("a method with %j", (options) => {
  /**
   * Creates a call whose nested "credit" fails with this error. Other nested calls succeed after a
   * delay.
   */
  function open(body: Body, error: () => Error = conflict): ScriptedCall {
    const job = new ScriptedCall(options, body);
    job.answer = (method) => (method === "credit" ? error() : after(10, null));
    return job;
  }

  it.each<[string, string, Body, string[]]>([
    ["has done nothing else", "gives way", ({ call }) => call("credit").catch(() => 0), ["credit"]],
    [
      "lets the refusal escape",
      "gives way after effects",
      ({ call }) => call("debit").then(() => call("credit")),
      ["debit", "credit"],
    ],
    [
      "has an open call",
      "gives way after effects",
      ({ call }) => Promise.all([call("debit").then(() => call("late")), call("credit")]),
      ["debit", "credit"],
    ],
    ["compensates", "returns", transfer, ["debit", "credit", "seal credit", "refund", "commit"]],
    [
      "catches after an effect",
      "returns",
      ({ call }) => call("debit").then(() => call("credit").catch(() => 0)),
      ["debit", "credit", "seal credit", "commit"],
    ],
    [
      "writes in finally",
      "fails",
      ({ call, self }) => call("credit").finally(() => self.object("p.C/0/other").set("a", 1)),
      ["credit", "seal credit", "write"],
    ],
  ])("that %s in a cycle: %s", async (_what, outcome, body, requests) => {
    const job = open(body);
    expect([outcomeOf(await job.attempt()), job.requests]).toEqual([outcome, requests]);
  });

  it("seals a refused call whose own nested calls have had effects", async () => {
    const job = open(
      ({ call }) => call("credit").catch(() => 0),
      () => conflict(true),
    );
    await job.attempt();
    expect(job.requests).toEqual(["credit", "seal credit", "commit"]);
  });

  it.each([
    { error: conflict(), sealed: "taken", code: "LOCK_CONFLICT" },
    { error: conflict(), sealed: "unsupported", code: "LOCK_CONFLICT" },
    { error: refusal("LOCK_CONFLICT", "wait-die"), sealed: "sealed", code: "LOCK_CONFLICT" },
    { error: refusal("NO_FUNCTION"), sealed: "taken", code: "FUNCTION_UNAVAILABLE" },
  ] as const)("does not compensate for $error.message if a seal is $sealed", async (row) => {
    const job = open(transfer, () => row.error);
    job.sealed = row.sealed;
    expect((await job.attempt()).error).toMatchObject({ code: row.code });
    await after(100);
    expect(job.requests.filter((one) => one !== "seal credit")).toEqual(["debit", "credit"]);
  });

  it("seals a missing method before it compensates", async () => {
    const job = open(transfer, () => refusal("NO_FUNCTION"));
    await job.attempt();
    expect(job.requests).toEqual(["debit", "credit", "seal credit", "refund", "commit"]);
  });

  it.each([
    "OVERLOADED",
    "OUTCOME_UNKNOWN",
    "LINK_LOST",
    "RESULT_NOT_KEPT",
    "RESULT_ERASED",
    "WRONG_PARTITION",
    "INTERNAL",
  ] as const)("never catches %s", async (reason) => {
    const caught = jest.fn();
    const job = open(
      ({ call }) => call("credit").catch(caught),
      () => refusal(reason),
    );
    expect(outcomeOf(await job.attempt())).toBe("fails");
    await after(100);
    expect([caught.mock.calls, job.requests]).toEqual([[], ["credit"]]);
  });

  it.each(["ACCESS_DENIED", "NO_CLASS", "NO_FUNCTION", "STORAGE_FULL", "ERASED"] as const)(
    "gets %s again after its refund, if no target can seal it",
    async (reason) => {
      const codes: string[] = [];
      const refunding: Body = ({ call }) =>
        call("credit").catch((error: unknown) => {
          codes.push((error as GrpcFailure).code);
          return call("refund");
        });
      const job = open(refunding, () => refusal(reason));
      job.sealed = "unsupported";
      await job.attempt();
      job.replaceRunner();
      job.answer = () => null;
      await job.attempt();
      expect([codes, job.requests.lastIndexOf("credit")]).toEqual([[reason, reason], 0]);
    },
  );

  it("does not compensate for a refusal that it cannot record", async () => {
    const job = open(
      ({ call }) => call("credit").catch(() => call("refund")),
      () => refusal("NO_CLASS"),
    );
    job.world.recordStep = () => Promise.reject(refusal("TOKEN_STALE"));
    expect([outcomeOf(await job.attempt()), job.requests]).toEqual(["fails", ["credit"]]);
  });

  it.each([true, false])(
    "repeats no effect after a caught conflict whose call goes on; format 2: %s",
    async (hasScopedKeys) => {
      const job = open(
        async ({ call, attempt }) => {
          await call("debit", attempt);
          await call("credit").catch(() => call("refund"));
        },
        () => conflict(true),
      );
      [job.sealed, job.terms] = ["taken", { holds: false, hasScopedKeys }];
      await job.attempt();
      if (hasScopedKeys) job.replaceRunner();
      expect(String((await job.attempt()).error)).toContain("did not repeat its call of debit");
      expect(job.requests).toEqual(["debit", "credit", "seal credit"]);
    },
  );

  it.each([
    ["in another order", "s", { b: 2, a: 1 }],
    ["of a run under format 2", undefined, { a: 1, b: 2 }],
  ])("repeats a call %s after giving way", async (_name, seed, again) => {
    const job = open(
      async ({ call, attempt }) => {
        await call("debit", attempt === 1 ? { a: 1, b: 2 } : again);
        if (attempt === 1) await call("credit");
      },
      () => conflict(false),
    );
    job.terms = { holds: false, hasScopedKeys: true, seed };
    await job.attempt();
    job.terms = { ...job.terms, seed: "s" };
    expect((await job.attempt()).error).toBeUndefined();
    expect([job.requests[1], job.requests.at(-1)]).toEqual(["credit", "commit"]);
  });

  it("starts no request after its timeout", async () => {
    const job = open(async ({ call, self }) => {
      await after(40_000);
      await Promise.all([call("late"), self.object("p.C/0/other").set("a", 1)]);
    });
    expect(outcomeOf(await job.attempt())).toBe("fails");
    await after(60_000);
    expect(job.requests).toEqual([]);
  });

  it.each<[string, Body]>([
    [
      "changes an argument",
      ({ call, attempt }) => call("debit", attempt).then(() => call("credit")),
    ],
    [
      "returns early",
      ({ call, attempt }) => attempt > 1 || call("debit").then(() => call("credit")),
    ],
  ])("fails before any new effect if its rerun %s", async (_what, body) => {
    const job = open(body);
    await job.attempt();
    const { error } = await job.attempt();
    expect(String(error)).toContain("did not repeat its call of debit on p.C/0/other");
    expect(job.requests).toEqual(["debit", "credit"]);
    expect(job.lines).toEqual([expect.stringContaining("use send")]);
  });

  it("may repeat its concurrent calls in another order", async () => {
    const job = open(({ call, attempt }) =>
      Promise.all([
        after(attempt === 1 ? 1 : 90).then(() => call("debit")),
        after(30)
          .then(() => call("credit"))
          .then(() => call("mail")),
      ]),
    );
    await job.attempt();
    job.answer = () => null;
    expect([outcomeOf(await job.attempt()), new Set(job.keys).size]).toEqual(["returns", 3]);
  });
});

it("a durable method replays a refusal that no target can seal", async () => {
  const job = new ScriptedCall({ durable: true }, transfer);
  job.answer = (method) => (method === "credit" ? refusal("ACCESS_DENIED") : null);
  await job.attempt();
  await job.attempt();
  expect(job.requests).toEqual(["debit", "credit", "refund", "commit", "commit"]);
});

describe.each(["ACCESS_DENIED", "UNAUTHENTICATED", "NO_CLASS"] as const)(
  "a durable call that meets %s in a retry",
  (reason) => {
    it.each<[string, Body]>([
      ["method", transfer],
      ["step", (tools) => tools.step("transfer", () => transfer(tools))],
    ])("does not refund in its %s a call that an earlier attempt has made", async (_in, body) => {
      const job = new ScriptedCall({ durable: true }, body);
      job.answer = (method) => (method === "credit" ? after(60_000) : null);
      await job.attempt();
      job.answer = (method) => (method === "credit" ? refusal(reason) : null);
      const { report } = await job.attempt();
      job.answer = () => null;
      await job.attempt();
      expect(job.requests).toEqual(["debit", "credit", "credit", "credit", "commit"]);
      expect(report).toMatchObject({ isFatal: false, open: expect.any(Array) });
      expect(report?.failure?.message).toContain("may have run in an earlier attempt");
    });

    it("refunds a call that no earlier attempt has reached", async () => {
      const job = new ScriptedCall({ durable: true }, transfer);
      job.answer = () => new FailedCall("down");
      await job.attempt();
      job.answer = (method) => (method === "credit" ? refusal(reason) : null);
      await job.attempt();
      expect(job.requests).toEqual(["debit", "debit", "credit", "refund", "commit"]);
    });
  },
);

it("a refund whose argument quotes a sealed conflict has the same key after a crash", async () => {
  const job = new ScriptedCall({}, ({ call }) =>
    call("credit").catch((error: Error) => call("refund", error.message)),
  );
  let failure = conflict();
  job.answer = (method) => (method === "credit" ? failure : null);
  job.world.seal = (_ref, _method, _payload, _key, { reason, message }) => {
    failure = refusal(reason, message);
    return Promise.resolve("sealed");
  };
  await job.attempt();
  await job.attempt();
  expect(job.keys.slice(2)).toEqual(job.keys.slice(0, 2));
});

it("a step that has caught a refusal seals it before its result is recorded", async () => {
  const job = new ScriptedCall({ durable: true }, ({ step, call }) =>
    step("try", () => call("credit").catch(() => "refused")),
  );
  [job.answer, job.sealed] = [() => conflict(), "taken"];
  expect([outcomeOf(await job.attempt()), job.records.size]).toEqual([
    "gives way after effects",
    0,
  ]);
});

it("giving way after a step warns that the fields may differ", async () => {
  const job = new ScriptedCall({ durable: true }, ({ step, call }) =>
    step("charge", () => 1).then(() => call("credit")),
  );
  job.answer = () => conflict();
  await job.attempt();
  expect(job.lines).toEqual([expect.stringMatching(/step "charge".*fields may differ/)]);
});

it("an ordinary method may return with an open call", async () => {
  const job = new ScriptedCall({}, ({ call }) => void call("slow"));
  job.answer = () => new Promise(() => undefined);
  await job.attempt();
  expect(job.requests).toEqual(["slow", "commit"]);
});

describe("the keys of an ordinary method's calls", () => {
  it("differ between equal calls, objects and classes, and survive a move", async () => {
    const job = new ScriptedCall({}, ({ call }) => Promise.all([call("inc"), call("inc")]));
    for (const more of [{}, { object: "b" }, { class: "p.D" }, { partition: 7 }])
      await job.attempt(more);
    expect([new Set(job.keys).size, job.keys.slice(-2)]).toEqual([6, job.keys.slice(0, 2)]);
  });

  it.each([{}, { id: "scoped", formerId: "call" }])(
    "come with their former keys: %j",
    async (more) => {
      const job = new ScriptedCall({}, ({ call }) => call("p", 1));
      const invoke = jest.spyOn(job.world, "invoke");
      await job.attempt(more);
      expect(invoke.mock.lastCall?.at(5)).toEqual({ first: "call.1.aDanxSEjTFQKwFwKeLetr6" });
    },
  );

  it("match those of release 28b0dd5a until the member enables scoped keys", async () => {
    const job = new ScriptedCall({}, ({ call }) => Promise.all([call("p", 1), call("q")]));
    await job.attempt({ terms: { holds: false, hasScopedKeys: false } });
    expect(job.keys).toEqual(["call.1.aDanxSEjTFQKwFwKeLetr6", "call.2.Wef90HkUFpjhU5XOPQg4YE"]);
  });
});

it("a durable call that meets an erased result is given up without its catch", async () => {
  const job = new ScriptedCall({ durable: true }, transfer);
  job.answer = (method) => (method === "credit" ? refusal("RESULT_ERASED") : null);
  expect((await job.attempt()).report).toMatchObject({ isFatal: true });
  expect(job.requests).toEqual(["debit", "credit"]);
});

it("a slow rerun reports its changed argument instead of timing out", async () => {
  const job = new ScriptedCall({ durable: true, timeout: 8_000 }, async ({ call, attempt }) => {
    await call("debit", attempt);
    await call("credit");
  });
  job.answer = (method) => (method === "credit" ? conflict() : after(7_500, null));
  await job.attempt();
  expect(String((await job.attempt()).error)).toContain("did not repeat its call of debit");
});
