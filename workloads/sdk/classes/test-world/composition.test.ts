// Waits, steps and children that a workflow combines, and its interruption.
import { setTimeout as delay } from "node:timers/promises";

import { describe, expect, it, jest } from "@jest/globals";

import type { Calls, Step } from "../index.ts";
import {
  interrupt,
  Interrupted,
  OaaSError,
  OaaSObject,
  remote,
  sleep,
  TestWorld,
  until,
} from "../index.ts";
import { expose } from "../testing/expose.ts";

const DAY = 86_400_000;

class Base extends OaaSObject {
  declare step: Step;
  notes: unknown[] = [];
  note(value: unknown): void {
    this.notes.push(value);
  }
  has(value: unknown): unknown {
    return this.notes.includes(value) && value;
  }
  async nap(days: number): Promise<number> {
    await sleep("nap", { after: Math.abs(days) * DAY });
    if (days < 0) throw new OaaSError("failed");
    await remote<Base>(this.ref).note("awake");
    return days;
  }
  async blocked(): Promise<unknown> {
    const self = remote<Base>(this.ref);
    return await until("open", self.has, { argument: "open" }).finally(() => self.note("left"));
  }
  async doomed(): Promise<void> {
    await this.step("s", () => Promise.reject(new Error("down")), { attempts: 1 });
  }
  async stubborn(): Promise<string> {
    await nap("first", 1).catch(() => nap("second", 1));
    return "finished";
  }
}
const workflow = { workflow: true };
expose(Base, {
  note: {},
  has: { readonly: true },
  nap: workflow,
  blocked: workflow,
  doomed: workflow,
  stubborn: workflow,
});

type Body = (self: Calls<Base>, step: Step) => Promise<unknown>;

const child = (id: string) => remote<Base>("t.Item", id);
const nap = (name: string, days: number) => sleep(name, { after: days * DAY }).then(() => name);
const nameOf = (error: Error): string => error.name;

/** Starts a workflow, which notes the outcome of this body as its last note. */
async function started(body: Body) {
  class Item extends Base {
    async run(): Promise<void> {
      const self = remote<Base>(this.ref);
      await self.note(await body(self, this.step.bind(this)).catch(nameOf));
    }
  }
  expose(Item, { run: workflow });
  const world = new TestWorld({ "t.Item": Item });
  const item = (id = "root") => world.object("t.Item", id);
  await item().send("run");
  const notes = async (id?: string) => (await item(id).get("notes")) ?? [];
  return { world, item, notes, stop: () => world.interrupt("t.Item", "root") };
}

describe("a workflow combines", () => {
  it.each<[string, number, unknown, Body]>([
    ["sleeps in all", 3, ["a", "b"], () => Promise.all([nap("a", 3), nap("b", 2)])],
    ["sleeps in a race", 2, "b", () => Promise.race([nap("a", 3), nap("b", 2)])],
    [
      "a branch and a deadline",
      3,
      "c",
      () => Promise.race([nap("a", 2).then(() => nap("b", 2)), nap("c", 3)]),
    ],
    ["children in a race", 2, 2, () => Promise.race([child("a").blocked(), child("b").nap(2)])],
    ["children in any", 2, 2, () => Promise.any([child("a").nap(-1), child("b").nap(2)])],
    [
      "a failing child and its sibling",
      1,
      "OaaSError",
      () => Promise.all([child("a").blocked(), child("b").nap(-1)]),
    ],
    ["a child and its deadline", 1, "a", () => Promise.race([child("a").nap(2), nap("a", 1)])],
    [
      "a step and a lost sleep",
      2,
      "b",
      (_, step) =>
        Promise.race([step("s", () => delay(5)), nap("a", 1)]).then((won) => won ?? nap("b", 2)),
    ],
    [
      "a child with a later sleep and signal",
      1,
      "open",
      async (self) => {
        const result = child("a").blocked();
        await self.has("nothing").then(() => nap("pause", 1));
        await child("a").note("open");
        return await result;
      },
    ],
    [
      "a child and the timeout of its step",
      1 / 128,
      "TimeoutError",
      (_, step) => step("s", () => child("a").blocked(), { timeout: DAY / 128, attempts: 1 }),
    ],
    [
      "a step and the child in it",
      1 / 256,
      1 / 256,
      (_, step) => step("s", () => child("a").nap(1 / 256), { timeout: DAY / 128 }),
    ],
    [
      "a step that keeps failing and a deadline",
      1 / 48,
      "a",
      (_, step) => {
        const failing = step("s", () => Promise.reject(new Error("down")), {
          attempts: 50,
          delay: DAY / 480,
        });
        return Promise.race([failing, nap("a", 1 / 48)]);
      },
    ],
  ])("%s", async (_, days, outcome, body) => {
    const { world, notes } = await started(body);
    await world.pass(days * DAY - 1);
    expect(await notes()).toEqual([]);
    await world.pass(1);
    expect(await notes()).toEqual([outcome]);
  });

  it("two conditions, and leaves its children running", async () => {
    const { world, item, notes } = await started((self) => {
      const approvers = ["anna", "ben"].map((name) => until(name, self.has, { argument: name }));
      return Promise.race([...approvers, child("a").nap(2)]);
    });
    await world.pass(DAY).then(() => item().invoke("note", "ben"));
    await world.pass(DAY);
    expect([await notes(), await notes("a")]).toEqual([["ben", "ben"], ["awake"]]);
  });

  it.each<[string, (wait: Promise<unknown>) => Promise<unknown>]>([
    ["itself", (wait) => wait],
    ["in a chain", (wait) => wait.finally(() => null).then(String, nameOf)],
    ["as a result", (wait) => new Promise((resolve) => resolve(wait))],
  ])("a lone wait, awaited %s, with the loser of an earlier race", async (_, wrap) => {
    const { world, notes } = await started(async (self, step) => {
      const slow = step("slow", () => delay(50)).then(() => self.note("slow"));
      await Promise.race([self.note("quick"), slow]);
      return await wrap(until("true", self.has, { argument: "quick" }));
    });
    await world.pass();
    expect(await notes()).toEqual(["quick", "slow", "quick"]);
  });

  it("a running step with a wait that begins later", async () => {
    const { world, notes } = await started(async (self, step) => {
      const slow = step("slow", () => delay(200, "slow"));
      await self.note("quick");
      return await Promise.race([slow, until("a", self.has, { argument: "quick" }).then(String)]);
    });
    await world.pass();
    expect(await notes()).toEqual(["quick", "quick"]);
  });

  it("a dead letter and open waits, and never asks again", async () => {
    const { world, notes } = await started(() => {
      const dead = child("a").doomed();
      return Promise.all([dead.catch(() => "dead"), nap("a", 30)]);
    });
    await world.pass(DAY);
    const invoke = jest.spyOn(world, "invoke");
    await world.pass(29 * DAY);
    expect(invoke.mock.calls.map(([, method]) => method)).toEqual(["note"]);
    expect(await notes()).toEqual([["dead", "a"]]);
  });

  it("a caught failure and open waits, and does not try its step again", async () => {
    const fail = jest.fn(() => delay(5).then(() => Promise.reject(new Error("down"))));
    const { world, notes } = await started((_, step) =>
      Promise.all([step("s", fail).catch(nameOf), nap("a", 1), nap("b", 2)]),
    );
    await world.pass(2 * DAY);
    expect([fail.mock.calls.length, await notes()]).toEqual([1, [["Error", "a", "b"]]]);
  });

  it("events by their time, although one attempt finds them all", async () => {
    let isDown = true;
    const { world, notes } = await started(async (_, step) => {
      const order: unknown[] = [];
      const events = [child("a").nap(0.3), nap("sleep", 0.2), child("b").nap(0.1)];
      const flaky = () => (isDown ? Promise.reject(new Error("down")) : "step");
      const last = nap("start", 0.01).then(() => step("s", flaky, { attempts: 2, delay: DAY / 2 }));
      await Promise.all([last, ...events].map(async (one) => order.push(await one)));
      return order;
    });
    await world.pass(DAY / 4);
    isDown = false;
    await world.pass(DAY);
    expect(await notes()).toEqual([[0.1, "sleep", 0.3, "step"]]);
  });
});

describe("an interruption", () => {
  it("is thrown by all open waits, and spares the compensation", async () => {
    const { world, notes, stop } = await started(async (self) => {
      const later = sleep("later", { after: 9 * DAY });
      const error = await until("never", self.has).catch((cause: unknown) => cause);
      return [error instanceof Interrupted, await nap("undo", 1), await later.catch(nameOf)];
    });
    await world.pass().then(stop).then(stop);
    await world.pass(DAY);
    expect(await notes()).toEqual([[true, "undo", "Interrupted"]]);
  });

  it("reaches an awaited child, which cleans up once", async () => {
    const { world, notes, stop } = await started(() => child("a").blocked());
    await world.pass().then(stop);
    expect([await notes(), await notes("a")]).toEqual([["Interrupted"], ["left"]]);
  });

  it("leaves a child its outcome, passes a lost wait, and stops the next calls", async () => {
    const { world, notes, stop } = await started(async (self, step) => {
      await Promise.race([step("quick", () => 1), nap("lost", 9)]);
      const outcome = await child("a").stubborn();
      return [outcome, ...(await Promise.all([1, 2].map((one) => self.note(one).catch(nameOf))))];
    });
    await world.pass().then(stop);
    await world.pass(DAY);
    expect(await notes()).toEqual([["finished", "Interrupted", "Interrupted"]]);
  });

  it.each<[string, Body]>([
    ["child", () => child("a").blocked()],
    ["step", (_, step) => step("lost", (_key, { signal }) => delay(200, null, { signal }))],
  ])("is not used up by a %s that has lost a race", async (_, loser) => {
    const { world, notes, stop } = await started(async (self, step) => {
      await Promise.race([loser(self, step), step("quick", () => 1)]);
      const work = async (): Promise<void> => {
        void stop();
        await delay(50);
      };
      await step("work", work);
      return await nap("next", 1);
    });
    await world.pass(2 * DAY);
    expect(await notes()).toEqual(["Interrupted"]);
  });

  it.each<[string, Body]>([
    ["child", () => child("a").blocked()],
    ["deadline", () => nap("lost", 0.5)],
  ])("passes a lost %s while a newer child finishes", async (_, loser) => {
    const { world, notes, stop } = await started(async (self, step) => {
      await Promise.race([loser(self, step), step("quick", () => 1)]);
      return [await child("b").stubborn(), await self.note("late").catch(nameOf)];
    });
    await world.pass().then(stop);
    await world.pass(DAY);
    expect(await notes()).toEqual([["finished", "Interrupted"]]);
  });

  describe("reaches the method, although a lost branch goes on to", () => {
    const losers: Readonly<Record<string, Body>> = {
      "a call": (self, step) => step("b", () => delay(60)).then(() => self.note("lost")),
      "a sleep": () => nap("b", 9),
      "a child": () => child("lost").blocked(),
      "a step with a signal": (_, step) =>
        step("b", (_key, { signal }) => delay(300, 0, { signal })),
    };
    const works: Readonly<Record<string, Body>> = {
      "a step": (_, step) => step("work", () => delay(200)),
      "a child that finishes": () => child("work").stubborn(),
    };
    const rows = Object.entries(losers).flatMap(([lost, loser]) =>
      Object.entries(works).map(([awaited, work]) => [lost, awaited, loser, work] as const),
    );
    it.each(rows)("%s, while the method awaits %s", async (_lost, _awaited, loser, work) => {
      const { world, notes, stop } = await started(async (self, step) => {
        const lost = step("a", () => delay(30)).then(() => loser(self, step));
        await Promise.race([lost, step("quick", () => 1)]);
        void step("stop", () => delay(60).then(() => void stop()));
        await work(self, step);
        const error = await self.note("credit").catch(nameOf);
        return [error, await nap("refund", 1)];
      });
      await world.pass(3 * DAY);
      expect(await notes()).toEqual([["Interrupted", "refund"]]);
    });
  });

  it("keeps the outcome of a child with a deadline, written as in the guide", async () => {
    const { world, notes, stop } = await started(async () => {
      const delivery = child("a").stubborn();
      await Promise.allSettled([Promise.race([delivery, nap("deadline", 9)])]);
      await interrupt(delivery);
      return await delivery;
    });
    await world.pass().then(stop);
    await world.pass(DAY);
    expect(await notes()).toEqual(["finished"]);
  });

  it("aborts the signal of a running step, which is not retried", async () => {
    let runs = 0;
    const { world, notes, stop } = await started((_, step) =>
      step("long", async (_key, { signal }) => {
        runs += 1;
        void stop();
        await delay(60_000, undefined, { signal });
      }),
    );
    await world.pass(DAY);
    expect([await notes(), runs]).toEqual([["Interrupted"], 1]);
  });

  it("refuses neither a step that may have run, nor the refund after a failure", async () => {
    let runs = 0;
    const charge = () =>
      Promise.reject((runs += 1) === 1 ? new Error("lost") : new OaaSError("no"));
    const { world, notes, stop } = await started(async (self, step) => {
      await step("charge", charge, { attempts: 2 }).catch((error: Error) =>
        self.note(error.message),
      );
      return await nap("next", 1);
    });
    await world.pass().then(stop);
    expect(await notes()).toEqual(["no", "Interrupted"]);
  });

  it("leaves the signal of a refund alone", async () => {
    const { world, notes, stop } = await started(async (self, step) => {
      const refund = () => step("refund", (_key, { signal }) => delay(5, "refunded", { signal }));
      const ship = () => {
        void stop();
        return delay(5).then(() => Promise.reject(new OaaSError("no")));
      };
      const next = sleep("next", { after: DAY });
      await self.note(await step("ship", ship).catch(refund));
      return await next;
    });
    await world.pass();
    expect(await notes()).toEqual(["refunded", "Interrupted"]);
  });

  it("of a child is asked for by its promise, even before it is stored", async () => {
    const { world, notes } = await started(async () => {
      const children = [child("a").blocked(), child("b").stubborn(), child("c").has(1)];
      await Promise.all(children.map(interrupt));
      return await Promise.all(children.map((one) => one.catch(nameOf)));
    });
    await world.pass(DAY);
    expect(await notes()).toEqual([["Interrupted", "finished", false]]);
  });

  it("of any other promise names the remedy", async () => {
    const { world } = await started(() => interrupt(child("a").blocked().then(String)));
    await expect(world.pass()).rejects.toThrow("takes the promise that a nested call has returned");
  });
});
