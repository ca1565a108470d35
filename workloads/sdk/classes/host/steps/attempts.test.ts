// Tests which records one attempt of a durable call leaves for the next, in virtual time.
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { ATTEMPT_MS_MAX } from "#api/workload/oaas/calls/attempts.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { STEP_BYTES_MAX, STEPS_BYTES_MAX, STEPS_MAX } from "#api/workload/oaas/calls/durable.ts";
import { parseStepRecord } from "#api/workload/oaas/calls/step-records.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { ObjectError } from "../../../errors.ts";
import { FailedCall, OaaSError } from "../../errors.ts";
import { ALARM_OPTION } from "../../state/alarms.ts";
import { encodeSystemEntry, parseSystemEntry } from "../../state/system-entry.ts";
import { ScriptedCall, type Tools } from "../../testing/scripted-call.ts";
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

const LONG = { remainingMs: ATTEMPT_MS_MAX };
const durable = (body: (tools: Tools) => unknown) => new ScriptedCall({ durable: true }, body);
const down = (): never => {
  throw new Error("down");
};
/** A provider that fails once. */
const flaky = () => jest.fn(() => "done").mockImplementationOnce(down);
/**
 * Makes the call one that does not hold its object, and lets its nested call "credit" fail once.
 */
function failCredit(job: ScriptedCall) {
  const credit = jest.fn<() => unknown>().mockReturnValueOnce(new FailedCall("down"));
  job.terms = { holds: false, hasScopedKeys: true };
  job.answer = (method) => (method === "credit" ? credit() : null);
  return credit;
}
const aborted = (signal: AbortSignal) =>
  new Promise((resolve) => signal.addEventListener("abort", () => resolve(signal.reason.name)));

describe("concurrent steps", () => {
  it("a step finishes with its nested calls although a concurrent step fails", async () => {
    const [mail, model] = [flaky(), jest.fn(() => after(1_000))];
    const job = durable(({ step, call }) =>
      Promise.all([step("model", () => model().then(() => call("show"))), step("mail", mail)]),
    );
    expect((await job.attempt()).report).toMatchObject({ isFatal: false, hadEffects: true });
    expect((await job.attempt()).result).toEqual([null, "done"]);
    expect([model.mock.calls.length, job.requests]).toEqual([1, ["show", "commit"]]);
  });

  it("a race keeps its winner, also one of several steps", async () => {
    const job = durable(({ step }) =>
      Promise.race([
        step("slow", () => after(500, "slow")),
        step("first", () => after(10)).then(() => step("fast", () => after(10, "fast"))),
      ]),
    );
    expect([(await job.attempt()).result, (await job.attempt()).result]).toEqual(["fast", "fast"]);
    expect([...job.records.keys()]).toEqual(["first", "fast", "slow"]);
  });

  it("a race keeps a winner that reads before its step", async () => {
    const job = durable(({ step, self }) => {
      const other = self.object("p.C/0/other");
      const fast = async () => {
        await other.get("a");
        await other.get("b");
        return await step("fast", () => "fast");
      };
      return Promise.race([step("slow", () => after(500, "slow")), fast()]);
    });
    job.terms = { holds: false, hasScopedKeys: true };
    job.world.read = () => after(10, undefined);
    expect([(await job.attempt()).result, (await job.attempt()).result]).toEqual(["fast", "fast"]);
  });

  it("the loser of a race neither changes the state nor starts a step", async () => {
    const late = jest.fn();
    const job = durable(({ step, self }) => {
      const run = (ms: number) => step(`${ms}`, () => after(ms)).then(() => self.list.push(ms));
      return Promise.race([run(1), run(2).then(() => step("late", late))]);
    });
    await job.attempt();
    expect([job.commits[0]?.set?.["list"], late.mock.calls]).toEqual(["[1]", []]);
  });
});

describe("time", () => {
  it("the method's timer pauses during a step, and goes on after it", async () => {
    const job = durable(async ({ step, attempt }) => {
      await after(600);
      await step("slow", () => after(60_000));
      return await after(attempt === 1 ? 600 : 300, "done");
    });
    job.terms = { holds: true, hasScopedKeys: true, methodMs: 1_000 };
    expect((await job.attempt(LONG)).error).toMatchObject({
      message: "run took longer than 1000 ms",
    });
    expect([...job.records.keys()]).toEqual(["slow"]);
    expect((await job.attempt(LONG)).result).toBe("done");
  });

  it.each([
    [{}, 300_000],
    [{ timeout: 50 }, 50],
  ])("a step with %j is aborted after %d ms, and then calls nothing", async (options, ms) => {
    const seen = jest.fn();
    const job = durable(({ step, call }) =>
      step(
        "hang",
        (_key, { signal }) =>
          aborted(signal)
            .then(seen)
            .then(() => call("late")),
        options,
      ),
    );
    const { report } = await job.attempt(LONG);
    expect(report?.failure?.message).toBe(`step "hang" took longer than ${ms} ms`);
    expect([seen.mock.calls, job.requests]).toEqual([[["TimeoutError"]], []]);
  });

  it("the deadline of the attempt ends a step, and the method cannot catch that", async () => {
    const [seen, caught] = [jest.fn(), jest.fn()];
    const job = durable(({ step }) =>
      step("hang", (_key, { signal }) => aborted(signal).then(seen)).catch(caught),
    );
    const { report } = await job.attempt();
    await after(1);
    expect(report?.failure?.message).toBe("run and its steps took longer than 30000 ms");
    expect([seen.mock.calls.length, caught.mock.calls, job.records.size]).toEqual([1, [], 0]);
  });

  it("a cancellation aborts the step, records its result and starts no other", async () => {
    const job = durable(async ({ step, call }) => {
      await step("wait", (_key, { signal }) => aborted(signal).then(() => after(100)));
      await call("next");
    });
    job.world.awaitCancel = () => after(1_000);
    expect((await job.attempt()).error).toMatchObject({ message: "the call was cancelled" });
    expect([[...job.records.keys()], job.requests]).toEqual([["wait"], []]);
  });

  it("a step that is tried again after its timeout does not repeat its open call", async () => {
    const job = durable(({ step, call }) => {
      const order = () => step("order", () => call("take"), { timeout: 50 });
      return order().catch(order);
    });
    job.answer = () => after(1_000, "taken");
    expect([(await job.attempt()).result, job.requests]).toEqual(["taken", ["take", "commit"]]);
  });
});

it("an alarm with `at` is not delayed by the steps that follow it", async () => {
  const job = durable(async ({ step, self }) => {
    const at = Date.now() + 100_000;
    self.setAlarm("run", { at });
    await step("slow", () => after(60_000));
    await self.object(self.ref).send("run", null, { at });
    await self.object(self.ref).send("run", null, { after: 5 });
  });
  await job.attempt(LONG);
  expect(job.commits[0]?.later?.map(({ afterMs }) => afterMs)).toEqual([40_000, 40_000, 5]);
});

describe("a failure", () => {
  it("with a long message gives a refund the same argument in a retry", async () => {
    const job = durable(({ step, call }) =>
      step("charge", () => Promise.reject(new Error("<html>".repeat(1_000)))).catch(
        (error: Error) => call("refund", error.message),
      ),
    );
    await job.attempt();
    await job.attempt();
    expect(job.requests).toEqual(["refund", "commit", "commit"]);
  });

  it.each<[string, (tools: Tools) => Promise<unknown>]>([
    ["a step", ({ step }) => step("refund", () => 1)],
    ["a call", ({ call }) => call("refund")],
    ["a write", ({ self }) => self.object("p.C/0/other").set("refund", 1)],
  ])("is replayed after the method has reacted with %s", async (_what, react) => {
    const charge = flaky();
    const job = durable((tools) =>
      tools.step("charge", charge).catch((error: Error) => react(tools).then(() => error.message)),
    );
    expect([(await job.attempt()).result, (await job.attempt()).result]).toEqual(["down", "down"]);
    expect(charge).toHaveBeenCalledTimes(1);
  });

  it("is replayed as often as the method has tried the step", async () => {
    const charge = flaky().mockImplementationOnce(down);
    const job = durable(({ step }) => {
      const once = () => step("charge", charge);
      return once()
        .catch(once)
        .catch(() => step("refund", () => "refunded"));
    });
    await job.attempt();
    expect([(await job.attempt()).result, charge.mock.calls.length]).toEqual(["refunded", 2]);
  });

  it.each([
    { holds: true, wraps: false, isFatal: true, then: undefined },
    { holds: true, wraps: true, isFatal: false, then: undefined },
    { holds: false, wraps: false, isFatal: false, then: "done" },
    { holds: false, wraps: true, isFatal: false, then: "done" },
  ])(
    "that is rethrown after a step is final only with a hold: %j",
    async ({ holds, wraps, isFatal, then }) => {
      const charge = flaky();
      const job = durable(({ step }) =>
        step("charge", charge).catch(async (error: unknown) => {
          await step("alert", () => 1);
          throw wraps ? new Error("the charge failed") : error;
        }),
      );
      job.terms = { holds, hasScopedKeys: true };
      expect((await job.attempt()).report).toMatchObject({ isFatal, forget: [] });
      expect((await job.attempt()).result).toBe(then);
    },
  );

  describe.each<[string, (tools: Tools) => Promise<unknown>]>([
    ["a call", ({ call }) => call("refund")],
    ["a call inside a step", ({ step, call }) => step("refund", () => call("refund"))],
    ["a write", ({ self }) => self.object("p.C/0/other").set("refund", 1)],
    [
      "a write inside a step",
      ({ step, self }) => step("refund", () => self.object("p.C/0/other").set("refund", 1)),
    ],
    [
      "a call that the next attempt does not reach",
      async ({ call, attempt }) => (attempt === 2 ? undefined : await call("refund")),
    ],
  ])("of a call that %s has compensated is replayed without a hold", (_what, refund) => {
    it.each([true, false])("if the method throws; wrapped: %s", async (wraps) => {
      const job = durable((tools) =>
        tools.call("credit").catch(async (error: unknown) => {
          await refund(tools);
          throw wraps ? new Error("the transfer failed") : error;
        }),
      );
      const credit = failCredit(job);
      const failed = { report: { isFatal: !wraps, forget: [] }, error: expect.any(Error) };
      const attempts = [await job.attempt(), await job.attempt(), await job.attempt()];
      expect(attempts).toMatchObject([failed, failed, failed]);
      expect(credit).toHaveBeenCalledTimes(1);
    });
  });

  it("of a step is retried without a hold, although a call has followed it", async () => {
    const charge = flaky();
    const job = durable(({ step, call }) => step("charge", charge).finally(() => call("audit")));
    job.terms = { holds: false, hasScopedKeys: true };
    expect((await job.attempt()).report?.isFatal).toBe(false);
    expect((await job.attempt()).result).toBe("done");
  });

  describe("with finalErrors and without a hold", () => {
    function open(body: (tools: Tools) => unknown) {
      const options = { finalErrors: true };
      const job = new ScriptedCall({ durable: options }, body);
      job.terms = { holds: false, hasScopedKeys: true };
      return { job, options };
    }

    it.each([
      ["a step", "rethrows", true],
      ["a step", "throws another error", false],
      ["a call", "rethrows", true],
    ])("of %s is final if the catch has undone it and %s", async (task, end, isFatal) => {
      const [ship, refund] = [flaky(), jest.fn()];
      const { job } = open(({ step, call }) =>
        (task === "a step" ? step("ship", ship) : call("credit")).catch(async (error: unknown) => {
          await step("refund", refund);
          throw end === "rethrows" ? error : new Error("no mail");
        }),
      );
      const credit = failCredit(job);
      const failed = { report: { isFatal, forget: [] }, error: expect.any(Error) };
      expect([await job.attempt(), await job.attempt()]).toMatchObject([failed, failed]);
      const tries = ship.mock.calls.length + credit.mock.calls.length;
      expect([tries, refund.mock.calls.length]).toEqual([1, 1]);
    });

    it("is retried if no other task has followed it", async () => {
      const ship = flaky();
      const { job } = open(({ step }) => step("ship", ship));
      expect((await job.attempt()).report?.isFatal).toBe(false);
      expect((await job.attempt()).result).toBe("done");
    });

    it("is final in a call that has begun before a deploy removed the option", async () => {
      const [pack, ship] = [flaky(), flaky()];
      const { job, options } = open(async ({ step }) => {
        await step("charge", () => 1);
        await step("pack", pack);
        return await step("ship", ship).finally(() => step("refund", () => 1));
      });
      await job.attempt();
      options.finalErrors = false;
      const attempts = [await job.attempt(), await job.attempt()];
      expect(attempts.map(({ report }) => report?.isFatal)).toEqual([true, true]);
      expect(ship).toHaveBeenCalledTimes(1);
    });
  });

  it("that was compensated inside a step is replayed after a crash, without a hold", async () => {
    const job = durable(({ step, call }) =>
      step("transfer", () =>
        call("credit").catch(async (error: unknown) => {
          await step("refund", () => call("refund"));
          throw error;
        }),
      ),
    );
    const credit = failCredit(job);
    const attempts = [await job.attempt(), await job.attempt(), await job.attempt()];
    expect(attempts.map(({ report }) => report?.isFatal)).toEqual([true, true, true]);
    expect(credit).toHaveBeenCalledTimes(1);
  });

  it("is hidden while the step has attempts, and then final until a manual retry", async () => {
    const [charge, seen] = [jest.fn(down), jest.fn()];
    const job = durable(({ step }) =>
      step("charge", charge, { attempts: 3, delay: 70 }).finally(seen),
    );
    const retry = { isFatal: false, retryDelayMs: 70, failure: { step: "charge" } };
    expect([(await job.attempt()).report, (await job.attempt()).report]).toMatchObject([
      retry,
      retry,
    ]);
    expect(seen).not.toHaveBeenCalled();
    await job.attempt();
    const { report } = await job.attempt();
    expect([report?.isFatal, charge.mock.calls.length]).toEqual([true, 3]);
    expect(report?.forget.toSorted()).toEqual([...job.records.keys()].toSorted());
  });

  it("is reported with its step, times and causes", async () => {
    const error = new TypeError("query failed", { cause: new Error("wrong password") });
    error.stack = `TypeError\n    at q (/app/node_modules/pg/a.js:1:1)\n    at async /app/shop.ts:12:3`;
    const job = durable(({ step }) =>
      step("query", () => after(40).then(() => Promise.reject(error))),
    );
    const startedAtMs = Date.now();
    expect((await job.attempt()).report?.failure).toEqual({
      name: "TypeError",
      message: "query failed",
      causes: ["wrong password"],
      source: "shop.ts:12",
      step: "query",
      startedAtMs,
      endedAtMs: startedAtMs + 40,
    });
  });

  it("before any effect is reported with hadEffects false, but not to an older member", async () => {
    expect((await durable(down).attempt()).report?.hadEffects).toBe(false);
    expect((await durable(down).attempt({ terms: undefined })).headers).toEqual({});
  });

  it("of a subclass of OaaSError keeps its class and code in every attempt", async () => {
    class Declined extends OaaSError {
      code = "card_declined";
    }
    const job = durable(({ step }) =>
      step("charge", () => Promise.reject(new Declined("no"))).catch(
        (error: unknown) => error instanceof Declined && error.code,
      ),
    );
    expect((await job.attempt()).result).toBe("card_declined");
    expect((await job.attempt()).result).toBe("card_declined");
  });
});

it.each<[string, (tools: Tools) => Promise<unknown>]>([
  ["at most 262144 are allowed", ({ step }) => step("a", () => new Uint8Array(200_000))],
  ["is NaN", ({ step }) => step("a", () => Number.NaN)],
  [
    "store at most 2097152 bytes",
    ({ step }) => Promise.all([..."abcdefghi"].map((one) => step(one, () => one.repeat(250_000)))),
  ],
  [
    "at most 1000 steps",
    ({ step, call }) =>
      step("stream", () =>
        Promise.all(Array.from({ length: STEPS_MAX }, (_, at) => call("add", at))),
      ),
  ],
])("a limit is fatal, even if the method catches errors: %s", async (message, body) => {
  const { report } = await durable((tools) => body(tools).catch(() => "caught")).attempt();
  expect(report).toMatchObject({
    isFatal: true,
    failure: { message: expect.stringContaining(message) },
  });
});

it.each([
  [1, STEP_BYTES_MAX, false],
  [1, STEP_BYTES_MAX, true],
  [8, STEPS_BYTES_MAX / 8 - "7".length, true],
])(
  "%i results of %i bytes fit beside their details; format 2: %s",
  async (length, bytes, hasScopedKeys) => {
    const result = "x".repeat(bytes - 'value\n\n""'.length);
    const job = durable(async ({ step }) => {
      await step("optional", down).catch(() => undefined);
      await Promise.all(Array.from({ length }, (_, at) => step(`${at}`, () => result)));
    });
    job.terms = { holds: false, hasScopedKeys };
    expect([(await job.attempt()).error, job.records.size]).toEqual([undefined, length + 1]);
  },
);

it("an exhausted step that cannot reach another object is fatal, also in a replay", async () => {
  const away = new ObjectError("UNAVAILABLE", "away", { retry: { kind: "backoff" } });
  const job = durable(({ step }) => step("read", () => Promise.reject(away), { attempts: 1 }));
  const fatal = { report: { isFatal: true, failure: { message: "away" } } };
  expect([await job.attempt(), await job.attempt()]).toMatchObject([fatal, fatal]);
});

it("changes that exceed the limit of a write are fatal", async () => {
  const job = durable(() => null);
  const fields = { details: { isWriteTooLarge: true } };
  const cause = new GrpcFailure(3, "INVALID_REQUEST", "any words", fields);
  job.world.write = () =>
    Promise.reject(new ObjectError("INVALID_ARGUMENT", "too much", { cause }));
  expect((await job.attempt()).report?.isFatal).toBe(true);
});

it.each([
  [{ attempts: 0 }, "attempts must be a whole number from 1 to 100"],
  [{ timeout: "5s" }, "timeout must be milliseconds from 1 to 900000"],
  [{ retries: 3 }, "there is no option retries: use timeout, attempts, delay or fresh"],
])("refuses the options %j", async (options: object, message) => {
  const { error } = await durable(({ step }) => step("a", down, options)).attempt();
  expect(error).toMatchObject({ message: `step "a": ${message}` });
});

it.each<[string, (tools: Tools) => unknown, string[]]>([
  ["the same path", ({ step }) => step("charge", down), []],
  ["a renamed step", ({ step }) => step("chargeCard", () => 1), ["charge"]],
  ["an early refusal", () => Promise.reject(new OaaSError("sold out")), ["charge"]],
  ["a failure that is retried", down, []],
])(
  "reports the recorded steps that were not reached after %s",
  async (_what, second, unreached) => {
    const job = durable((tools) =>
      tools.attempt === 1
        ? tools.step("charge", () => tools.call("inner")).then(down)
        : second(tools),
    );
    await job.attempt();
    expect((await job.attempt()).report?.unreached).toEqual(unreached);
    expect(job.lines).toEqual(unreached.map((name) => expect.stringContaining(`steps "${name}"`)));
  },
);

it.each([
  { hasRecord: true, exists: true, result: "done", unreached: [] },
  { hasRecord: false, exists: true, result: null, unreached: [] },
  { hasRecord: true, exists: false, result: null, unreached: ["charge"] },
])(
  "a replaced alarm is retried only if it has a step and its object exists: %j",
  async ({ hasRecord, exists, result, unreached }) => {
    const mail = flaky();
    const job = durable(async ({ step }) => {
      if (hasRecord) await step("charge", () => 1);
      return await step("mail", mail);
    });
    const listing = (id: string) => {
      const entry = encodeSystemEntry({
        ...parseSystemEntry(undefined),
        alarms: new Map([["run", id]]),
      });
      return { version: 1n, entries: new Map([[SYSTEM_ENTRY, Buffer.from(entry ?? "")]]) };
    };
    const options = { [ALARM_OPTION]: "first" };
    job.world.read = () => Promise.resolve(listing("first"));
    await job.attempt({ options });
    job.world.read = () => Promise.resolve(exists ? listing("second") : undefined);
    expect(await job.attempt({ options })).toMatchObject({ result, report: { unreached } });
    const changed = job.commits.flatMap((one) => [
      ...Object.keys(one.set ?? {}),
      ...(one.delete ?? []),
    ]);
    expect(changed).not.toContain(SYSTEM_ENTRY);
  },
);

describe("compatibility with release 28b0dd5a", () => {
  /** The records that the runner of that release has written for `program`. */
  const RELEASED = new Map([
    ["$aYrwkr2InfOg4f7pkmzqnw.1.1", "value\n\nnull"],
    ["charge", 'value\n\n"607a2eea-f4a5-8150-b596-ce7b45495e86"'],
    ["mail", 'refused\n\n"no"'],
  ]);
  const program = async ({ step, call }: Tools) => [
    await step("charge", (key) => call("take", 1).then(() => key)),
    await step("mail", () => Promise.reject(new OaaSError("no"))).catch(
      (one: Error) => one.message,
    ),
  ];

  it("the records of that release are replayed", async () => {
    const job = durable(program);
    for (const [name, text] of RELEASED) job.records.set(name, Buffer.from(text));
    const ended = await job.attempt({ durable: { acceptedAtMs: 1, attempt: 2 } });
    expect(ended).toMatchObject({ result: [expect.any(String), "no"], report: { unreached: [] } });
    expect(job.requests).toEqual(["commit"]);
  });

  it("new records have the names, keys and first three lines that the release reads", async () => {
    const job = durable(program);
    await job.attempt();
    const read = (bytes: Uint8Array) => Buffer.from(bytes).toString().split("\n", 3).join("\n");
    expect([...job.records].map(([name, bytes]) => [name, read(bytes)])).toEqual([...RELEASED]);
    expect([...job.records.values()].map(parseStepRecord)).toMatchObject([
      { number: 1, target: "p.C/0/other", method: "take", within: "charge" },
      { number: 2 },
      { number: 3, failure: { message: "no" } },
    ]);
  });
});
