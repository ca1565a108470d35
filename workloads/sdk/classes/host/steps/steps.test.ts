// Durable methods. This repository sets noUncheckedIndexedAccess, so the class here declares `step`;
// test/conformance/runner/types.test.ts checks classes that do not.
import { expect, it, jest } from "@jest/globals";

import { DURABLE_RETRY_MS, STEPS_MAX } from "#api/workload/oaas/calls/durable.ts";

import { ObjectError } from "../../../errors.ts";
import type { Invocation } from "../../../serve.ts";
import { classHandlers } from "../host.ts";
import { OaaSError, OaaSObject, TestWorld, type Step } from "../../index.ts";
import { expose } from "../../testing/expose.ts";
import { callHandler } from "../../testing/invocation.ts";

type Body = (step: Step, job: Job) => unknown;
let body: Body;
let onAdd: () => void;

class Job extends OaaSObject {
  declare step: Step;
  declare callId: string;
  count = 0;
  run(): unknown {
    return body(this.step, this);
  }
  plain(): unknown {
    return body(this.step, this);
  }
  add(by: number): number {
    onAdd();
    return (this.count += by);
  }
  addDurably(by: number): number {
    return this.add(by);
  }
}
expose(Job, { run: { durable: true }, addDurably: { durable: true }, plain: {}, add: {} });

function open(given: Body, add = (): void => undefined) {
  [body, onAdd] = [given, add];
  const world = new TestWorld({ "p.C": Job });
  return { world, job: world.object("p.C", "a"), other: world.object("p.C", "b") };
}

/** Throws the first `count` times. */
function failing(count: number): () => void {
  let left = count;
  return () => {
    if ((left -= 1) >= 0) throw new Error("provider is down");
  };
}

const addOther = (job: Job, by: number, name = "add") => job.object("p.C/0/b").invoke(name, by);

it("TestWorld runs a method twice, its steps once, and stores one run's changes", async () => {
  const seen: string[] = [];
  const { job } = open(async (step, self) => {
    seen.push(`outside ${self.callId}`);
    self.count += 1;
    return await step("a", () => {
      seen.push("inside");
      return new Map([["at", new Date(0)]]);
    });
  });
  expect(await job.invoke("run")).toEqual(new Map([["at", new Date(0)]]));
  expect(seen).toEqual([expect.stringMatching(/^outside \S{36}$/), "inside", seen[0]]);
  expect(await job.get("count")).toBe(1);
});

it("retries a sent call as time passes, with the same key for the provider", async () => {
  const keys: string[] = [];
  const fail = failing(3);
  const { world, job } = open(async (step, self) => {
    self.count += 1;
    await step("charge", (key) => [keys.push(key), fail()]);
  });
  await job.send("run");
  await world.pass();
  expect([keys.length, await job.get("count")]).toEqual([1, undefined]);
  await world.pass(60_000);
  expect([keys.length, new Set(keys).size, await job.get("count")]).toEqual([4, 1, 1]);
  expect(keys[0]).toMatch(/^[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});

it("gives up after a day with the last failure", async () => {
  const times: number[] = [];
  const { world, job } = open(() => Promise.reject(new Error(`attempt ${times.push(Date.now())}`)));
  const failure: unknown = await job.invoke("run").catch((cause: unknown) => cause);
  expect(failure).toMatchObject({ message: `attempt ${times.length}` });
  expect(Number(times.at(-1)) - Number(times[0])).toBeGreaterThanOrEqual(DURABLE_RETRY_MS);
  expect(world.lines.at(-1)).toMatchObject({
    level: "error",
    message: expect.stringContaining("dead letter"),
  });
});

it("the key of a step depends on namespace, class, object, call, acceptance and name", async () => {
  const keyOf = async (
    more: Partial<Invocation>,
    name = "a",
    namespace = "one",
  ): Promise<unknown> => {
    body = (step) => step(name, (key) => key);
    const handlers = classHandlers(Job, new TestWorld({}, { namespace }));
    const durable = { acceptedAtMs: 1, attempt: 1 };
    return (await callHandler(handlers, "run", { id: "call", durable, ...more }))?.payload;
  };
  const first = await keyOf({});
  expect(await keyOf({ partition: 3, durable: { acceptedAtMs: 1, attempt: 2 } })).toBe(first);
  const others = [
    await keyOf({}, "a", "two"),
    await keyOf({ class: "p.D" }),
    await keyOf({ object: "b" }),
    await keyOf({ id: "other" }),
    await keyOf({ durable: { acceptedAtMs: 2, attempt: 1 } }),
    await keyOf({}, "b"),
  ];
  expect(new Set([first, ...others]).size).toBe(7);
});

it("records an OaaSError, so a retry cannot succeed after the compensation", async () => {
  let charges = 0;
  const { job } = open(async (step) => {
    const charge = (): string => {
      if ((charges += 1) === 1) throw new OaaSError("declined");
      return "charged";
    };
    return await step("charge", charge).catch(
      (error: unknown) => error instanceof OaaSError && error.message,
    );
  });
  expect([await job.invoke("run"), charges]).toEqual(["declined", 1]);
});

it("makes each nested call once, also equal ones and those inside a step that is skipped", async () => {
  let runs = 0;
  const { job, other } = open(async (step, self) => {
    const inside = await step("inside", () => addOther(self, 1));
    // The second run makes these calls in the other order.
    const amounts = (runs += 1) === 1 ? [10, 100] : [100, 10];
    const totals = new Map<number, unknown>();
    for (const by of amounts) totals.set(by, await addOther(self, by));
    return [
      inside,
      totals.get(10),
      totals.get(100),
      await addOther(self, 1),
      await addOther(self, 1),
    ];
  });
  expect(await job.invoke("run")).toEqual([1, 11, 111, 112, 113]);
  expect(await other.get("count")).toBe(113);
});

it("uses a new key after a nested call has failed, and the same after no answer", async () => {
  const { world, job, other } = open((_step, self) => addOther(self, 1), failing(1));
  const keys: unknown[] = [];
  const invoke = world.invoke.bind(world);
  world.invoke = (ref, name, payload, key) => {
    if (name === "add" && keys.push(key) === 1) return Promise.reject(new Error("no answer"));
    return invoke(ref, name, payload, key);
  };
  await job.invoke("run");
  expect([keys.length, keys[1] === keys[0], keys[2] === keys[1]]).toEqual([3, true, false]);
  expect(await other.get("count")).toBe(1);
});

it("does not repeat a nested call that the method itself has retried", async () => {
  const retrying: Body = (_step, self) => addOther(self, 1).catch(() => addOther(self, 1));
  const { job, other } = open(retrying, failing(1));
  await job.invoke("run");
  expect(await other.get("count")).toBe(1);
});

it("does not repeat the calls and steps inside a step that the method has retried", async () => {
  const fail = failing(1);
  let marks = 0;
  const { world, job, other } = open((step, self) => {
    const order = () =>
      step("order", async () => {
        await addOther(self, 1);
        await step("mark", () => (marks += 1));
        fail();
      });
    return order().catch(order);
  });
  await job.invoke("run");
  expect([await other.get("count"), marks, world.lines]).toEqual([1, 1, []]);
});

it("joins a nested durable call that has outlasted an attempt", async () => {
  const { job, other } = open((_step, self) => addOther(self, 1, "addDurably"), failing(8));
  expect([await job.invoke("run"), await other.get("count")]).toEqual([1, 1]);
});

it.each<[string, Body, string]>([
  [
    "a repeated name",
    (step) => step("a", () => 1).then(() => step("a", () => 2)),
    'step "a" is used twice',
  ],
  ["no name", (step) => step("", () => 1), "the name of a step must be a text of 1 to 256 bytes"],
])("%s fails the attempt", async (_what, wrong, message) => {
  const { world, job } = open(wrong);
  await job.send("run");
  await world.pass();
  expect(world.lines.map((line) => line.message)).toEqual([expect.stringContaining(message)]);
});

it.each<[string, Body, string]>([
  ["a large result", (step) => step("a", () => "x".repeat(300_000)), "at most 262144 are allowed"],
  ["NaN", (step) => step("a", () => Number.NaN).catch(() => 0), 'result of step "a" is NaN'],
  [
    "too many steps",
    (step) =>
      Promise.all(Array.from({ length: STEPS_MAX + 1 }, (_, at) => step(`s${at}`, () => at))),
    "one call has at most 1000 steps",
  ],
])("%s makes a dead letter at once", async (_what, wrong, message) => {
  const { world, job } = open(wrong);
  await job.send("run");
  await expect(world.pass()).rejects.toThrow(message);
  expect(world.lines.map((line) => line.message)).toEqual([expect.stringContaining("dead letter")]);
});

it("a step that cannot be recorded fails the attempt, even if the method catches that", async () => {
  const effects: string[] = [];
  const { world, job } = open(async (step, self) => {
    self.count += 1;
    await step("charge", () => effects.push("charge")).catch(() => undefined);
    await step("cancel", () => effects.push("cancel")).catch(() => undefined);
  });
  world.recordStep = () => Promise.reject(new ObjectError("FAILED", "the token is stale", {}));
  await job.send("run");
  await world.pass();
  expect([effects, await job.getAll()]).toEqual([["charge"], {}]);
});

it("begins no step after the attempt has ended", async () => {
  let kept: Step | undefined;
  await open((step) => void (kept = step)).job.invoke("run");
  await expect(kept?.("late", () => 1)).rejects.toThrow("came after the method had ended");
});

it("refuses a durable method retryably if the data pod has not stored the call", async () => {
  const { world } = open(() => Promise.reject(new Error("it ran")));
  await expect(callHandler(classHandlers(Job, world), "run", { id: "call" })).rejects.toMatchObject(
    {
      code: "FUNCTION_UNAVAILABLE",
    },
  );
});

it("names the fix for a step in another method", async () => {
  const { job } = open((step) => step("a", () => 1));
  await expect(job.invoke("plain")).rejects.toThrow("put @method({ durable: true }) on plain");
});

class WithFields extends OaaSObject {
  private step = 1;
  declare callId: number;
  constructor() {
    super();
    this.callId ??= 1;
  }
  async next(): Promise<number> {
    await this.object("p.C/0/b").invoke("idle");
    return (this.step += this.callId);
  }
  idle(): void {}
}

class WithMethods extends OaaSObject {
  count = 1;
  step(by: number): number {
    return (this.count += by);
  }
  callId(): number {
    return 1;
  }
  next(): number {
    return this.step(this.callId());
  }
}

it.each([WithFields, WithMethods])("%p keeps its own `step` and `callId`", async (target) => {
  expose(target, { next: { durable: true }, ...(target === WithFields ? { idle: {} } : {}) });
  const object = new TestWorld({ "p.C": target }).object("p.C", "a");
  expect([await object.invoke("next"), await object.invoke("next")]).toEqual([2, 3]);
});

it("a test notices a nested call whose argument has the current time", async () => {
  class Stamper extends OaaSObject {
    count = 0;
    add(): void {
      this.count += 1;
    }
    async stamp(): Promise<void> {
      await this.object("p.C/0/b").invoke("add", Date.now());
    }
  }
  expose(Stamper, { add: {}, stamp: { durable: true } });
  const world = new TestWorld({ "p.C": Stamper });
  jest.useFakeTimers();
  try {
    await world.object("p.C", "a").invoke("stamp");
  } finally {
    jest.useRealTimers();
  }
  expect(await world.object("p.C", "b").get("count")).toBe(2);
});
