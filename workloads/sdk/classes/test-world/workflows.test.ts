// Workflows, typed calls, `http` methods and `emit` in a TestWorld, as an author would write them.
import { describe, expect, it } from "@jest/globals";

import type { Calls, MethodOptions, Step } from "../index.ts";
import { emit, OaaSError, OaaSObject, remote, send, sleep, TestWorld, until } from "../index.ts";
import { expose } from "../testing/expose.ts";

const DAY = 86_400_000;

class Base extends OaaSObject {
  declare step: Step;
  notes: unknown[] = [];
  approver = "";
  note(value: unknown): number {
    return this.notes.push(value);
  }
  approve(name: string): void {
    this.approver = name;
  }
  approvedBy(): string {
    return this.approver;
  }
  hasNotes(count: number): boolean {
    return this.notes.length >= count;
  }
  async othersApprover(): Promise<unknown> {
    return await this.object("t.Item/0/other").get("approver");
  }
  async nap(days: number): Promise<number> {
    await sleep("nap", { after: days * DAY });
    return days;
  }
  hook(): string {
    return "ok";
  }
  remove(): void {
    this.destroy();
  }
}
expose(Base, {
  note: {},
  approve: {},
  remove: {},
  hook: { http: ["POST"] },
  approvedBy: { readonly: true },
  hasNotes: { readonly: true },
  othersApprover: { readonly: true },
  nap: { workflow: true },
});

type Body = (this: Base, self: Calls<Base>, argument: never) => unknown;

/** A world whose method `run` has this body. */
function open(body: Body, options: MethodOptions = { workflow: true }) {
  class Item extends Base {
    run(argument: never): unknown {
      return body.call(this, remote<Base>(this.ref), argument);
    }
  }
  expose(Item, { run: options });
  const world = new TestWorld({ "t.Item": Item });
  const item = world.object("t.Item", "a");
  const start = async (): Promise<void> => {
    await item.send("run");
    await world.pass();
  };
  const deploy = (): void => world.deploy({ "t.Item": Item });
  return { world, item, start, deploy, notes: () => item.get("notes") };
}

describe("a workflow", () => {
  it("leaves its object free, and goes on when its condition holds", async () => {
    let charges = 0;
    const { world, item, start, notes } = open(async function (self) {
      await this.step("charge", () => (charges += 1));
      this.log("info", "waiting");
      await self.note(await until("approval", self.approvedBy, { after: 3 * DAY }));
    });
    await start();
    for (const text of ["one", "two"]) await item.invoke("note", text).then(() => world.pass(DAY));
    await item.invoke("approve", "anna");
    await world.pass();
    expect([await notes(), charges]).toEqual([["one", "two", "anna"], 1]);
    expect(world.lines.map(({ message }) => message)).toEqual(["waiting"]);
  });

  it("gets undefined at the deadline, which checks of the condition do not move", async () => {
    const { world, item, start, notes } = open(async (self) => {
      await self.note((await until("approval", self.approvedBy, { after: 3 * DAY })) ?? "expired");
    });
    await start();
    await world.pass(2 * DAY);
    await item.invoke("approve", "");
    await world.pass(DAY - 1);
    expect(await notes()).toEqual([]);
    await world.pass(1);
    expect(await notes()).toEqual(["expired"]);
  });

  it("sees an event that came before its wait, and passes its argument", async () => {
    const { item } = open((self) => until("two", self.hasNotes, { argument: 2, after: 0 }));
    await item.invoke("note", 1);
    expect(await item.invoke("run")).toBeNull();
    await item.invoke("note", 2);
    expect(await item.invoke("run")).toBe(true);
  });

  it("bills a subscription once a month, and sends its mails in order", async () => {
    const bills: number[] = [];
    const { world, start, notes } = open(async function (self) {
      for (let month = 1; month <= 12; month += 1) {
        await this.step(`bill ${month}`, () => bills.push(month));
        void send(self).note(`a${month}`);
        void send(self).note(`b${month}`);
        await sleep(`month ${month}`, { after: 30 * DAY });
      }
    });
    await start();
    await world.pass(30 * DAY);
    expect([bills, await notes()]).toEqual([
      [1, 2],
      ["a1", "b1", "a2", "b2"],
    ]);
    await world.pass(365 * DAY);
    expect([bills.length, ((await notes()) as unknown[]).length]).toEqual([12, 24]);
  });

  it("sleeps until a time, and delays a send", async () => {
    const { world, item, notes } = open(async (self, atMs: number) => {
      await send(self, { after: 2 * DAY }).note("sent");
      await sleep("eve", { at: atMs });
      await self.note("awake");
    });
    await item.send("run", Date.now() + DAY);
    await world.pass(DAY - 60_000);
    expect(await notes()).toBeUndefined();
    await world.pass(2 * DAY);
    expect(await notes()).toEqual(["awake", "sent"]);
  });

  it("runs neither catch nor finally when it suspends", async () => {
    const seen: string[] = [];
    const { start } = open(async () => {
      await sleep("nap", { after: DAY })
        .catch(() => seen.push("catch"))
        .finally(() => seen.push("finally"));
    });
    await start();
    expect(seen).toEqual([]);
  });

  it("keeps a failure that it has handled before a wait", async () => {
    let tries = 0;
    const { item } = open(async function () {
      const call = () =>
        this.step("flaky", () => ((tries += 1) === 1 ? Promise.reject(new Error("down")) : "up"));
      const first = await call().catch(() => "failed");
      await sleep("backoff", { after: DAY });
      return [first, await call()];
    });
    expect([await item.invoke("run"), tries]).toEqual([["failed", "up"], 2]);
  });

  it("retries for a day after each wait", async () => {
    let tries = 0;
    const { item } = open(async function () {
      await sleep("month", { after: 30 * DAY });
      return await this.step("flaky", () =>
        (tries += 1) < 3 ? Promise.reject(new Error("down")) : "up",
      );
    });
    expect(await item.invoke("run")).toBe("up");
  });

  it("waits for other workflows, which a method may only send to", async () => {
    const naps: Body = () =>
      Promise.all([2, 40].map((days) => remote<Base>("t.Item", `n${days}`).nap(days)));
    expect(await open(naps).item.invoke("run")).toEqual([2, 40]);
    await expect(open(naps, {}).item.invoke("run")).rejects.toThrow("start it with send");
  });

  it("fails when its object is deleted during a wait", async () => {
    const { world, item, start } = open((self) => until("approval", self.approvedBy));
    await item.invoke("note", 1).then(start);
    await item.invoke("remove");
    await expect(world.pass()).rejects.toThrow("was deleted while its workflow run waited");
  });
});

describe("code that no longer leads to the recorded steps", () => {
  const changes: Record<string, Body> = {
    "renames a step": async function () {
      await this.step("charged", () => effects.push("again"));
    },
    "adds a step before the wait": async function () {
      await this.step("charge", () => effects.push("again"));
      await this.step("mail", () => effects.push("mail"));
    },
    "sends before the wait": (self) => send(self).note("again"),
    "returns early": () => Promise.reject(new OaaSError("early")),
    "uses a field": function () {
      return this.notes;
    },
  };
  let effects: string[];

  it.each(Object.entries(changes))("makes no effect if it %s", async (_, change) => {
    effects = [];
    let body: Body = function () {
      return this.step("charge", () => effects.push("charge"));
    };
    const { world, start, deploy, notes } = open(async function (self, argument) {
      await body.call(this, self, argument);
      await sleep("eve", { after: DAY });
    });
    await start();
    body = change;
    deploy();
    await expect(world.pass(DAY)).rejects.toThrow(/before its earlier steps .*"eve"/);
    expect([effects, await notes()]).toEqual([["charge"], undefined]);
  });

  it("is reported for a time in an argument", async () => {
    const { item, notes } = open(async (self) => {
      await self.note(Date.now());
      await sleep("eve", { after: DAY });
    });
    await expect(item.invoke("run")).rejects.toThrow(
      "put every pause, time and random value into a step",
    );
    expect(await notes()).toHaveLength(1);
  });
});

describe("a mistake in a workflow names its remedy", () => {
  const nap = (name: string) => sleep(name, { after: 1 });
  const mistakes: readonly (readonly [string, Body])[] = [
    [
      "cannot use the field notes: call a method",
      function () {
        return this.notes.length;
      },
    ],
    [
      "cannot use the field approver",
      function () {
        try {
          this.approver = "x";
        } catch {
          return "ignored";
        }
        return "";
      },
    ],
    [
      "cannot use setAlarm",
      function () {
        this.setAlarm("note", { after: 1 });
      },
    ],
    [
      "would be repeated whenever the workflow resumes",
      function () {
        return this.object("t.Item/0/b").set("x", 1);
      },
    ],
    [
      'sleep "limit" is inside step "a"',
      function () {
        return this.step("a", () => nap("limit"));
      },
    ],
    ["is used twice in one call", () => nap("nap").then(() => nap("nap"))],
    ["a wait lasts at most a year", () => sleep("long", { after: 400 * DAY })],
    ["at must be a Date or a number", () => sleep("eve", { at: Number.NaN })],
    ["put @method({ readonly: true }) on note", (self) => until("a", self.note)],
    [
      "until takes a readonly method of remote(this.ref)",
      () => until("a", () => Promise.resolve(true)),
    ],
    [
      "until has no option timeout",
      (self) => until("a", self.approvedBy, { timeout: 1 } as object),
    ],
    ["can wait only for its own object", () => until("a", remote<Base>("t.Item", "b").approvedBy)],
    [
      "is the condition of a workflow, and cannot use t.Item/0/other",
      (self) => until("a", self.othersApprover),
    ],
    [
      "only a stateless method gives an idempotencyKey",
      (self) => send(self).note(1, { idempotencyKey: "k" }),
    ],
  ];
  it.each(mistakes)("%s", async (message, body) => {
    await expect(open(body).item.invoke("run")).rejects.toThrow(message);
  });

  it("sleep in an ordinary method", async () => {
    await expect(open(() => nap("nap"), {}).item.invoke("run")).rejects.toThrow(
      "put @method({ workflow: true }) on run",
    );
  });
});

describe("typed calls", () => {
  it("replay the calls that `invoke` has recorded", async () => {
    let isTyped = false;
    const { item, notes } = open(async function (self) {
      await (isTyped ? self.note("once") : this.object(this.ref).invoke("note", "once"));
      isTyped = true;
      await sleep("deploy", { after: 1 });
    });
    await item.invoke("run");
    expect(await notes()).toEqual(["once"]);
  });

  it("send with the state of an ordinary method, or not at all", async () => {
    const { world, item, notes } = open(async (self, fails: boolean) => {
      await send(self).note(fails);
      if (fails) throw new OaaSError("no");
    }, {});
    await expect(item.invoke("run", true)).rejects.toThrow("no");
    await item.invoke("run", false).then(() => world.pass());
    expect(await notes()).toEqual([false]);
  });

  it("refuse an id that is missing, and a use outside of a method", async () => {
    expect(() => remote("t.Item", undefined as never)).toThrow("got t.Item and the id undefined");
    await expect(remote<Base>("t.Item", "a").note(1)).rejects.toThrow("only while a method runs");
  });
});

describe("an http method", () => {
  const post = (body: Uint8Array | string) =>
    new Request("https://shop.example/hook?a=1", {
      method: "POST",
      body,
      headers: { "x-id": "e1" },
    });

  it("gets the request, and its keyed send takes effect once", async () => {
    const { world, item, notes } = open(
      async (self, request: Request) => {
        const bytes = [...new Uint8Array(await request.arrayBuffer())];
        await send(self).note([request.url, bytes], {
          idempotencyKey: request.headers.get("x-id") ?? "",
        });
        return new Response("ok", { status: 201 });
      },
      { http: ["POST"], stateless: true },
    );
    for (let times = 0; times < 2; times += 1) {
      const response = (await item.invoke("run", post(Uint8Array.of(0xff, 0)))) as Response;
      expect([response.status, await response.text()]).toEqual([201, "ok"]);
      await world.pass();
    }
    expect(await notes()).toEqual([["https://shop.example/hook?a=1", [0xff, 0]]]);
  });

  it.each<MethodOptions>([{}, { stateless: true }, { workflow: true }])(
    "fails a method with %j that sends to it",
    async (options) => {
      const { item } = open((self) => send(self).hook(), options);
      await expect(item.invoke("run")).rejects.toThrow("hook is an http method, so it takes no");
    },
  );

  it("is warned of a cookie, which the gateway would drop", async () => {
    const respond = () => new Response("", { headers: { "set-cookie": "a=1" } });
    const { world, item } = open(respond, { http: ["POST"] });
    await item.invoke("run", post(""));
    expect(world.lines.map(({ message }) => message).join()).toContain("run sets a cookie");
  });

  it.each([
    ["text/event-stream", 1],
    ["Text/Event-Stream; charset=utf-8", 1],
    ["text/plain", 0],
  ])("that returns %s gets %d warnings of buffering", async (type, count) => {
    const respond = () => new Response("data: 1\n\n", { headers: { "content-type": type } });
    const { world, item } = open(respond, { http: ["POST"] });
    const response = (await item.invoke("run", post(""))) as Response;
    expect(await response.text()).toBe("data: 1\n\n");
    const isWarning = /run returns an event stream.*emit/;
    expect(world.lines.filter(({ message }) => isWarning.test(message))).toHaveLength(count);
  });

  it("commits with any status, but not with a body that is too large", async () => {
    const { item, notes } = open(
      async function (_self, request: Request) {
        const bytes = Number(await request.text());
        this.notes.push(bytes);
        return new Response(new Uint8Array(bytes), { status: 500 });
      },
      { http: ["POST"] },
    );
    await item.invoke("run", post("524288"));
    await expect(item.invoke("run", post("524289"))).rejects.toThrow("more than 524288 bytes");
    await expect(item.invoke("run", "text")).rejects.toThrow("call it at http/run");
    expect(await notes()).toEqual([524_288]);
  });

  it.each<[MethodOptions, string]>([
    [{ http: ["GET"] }, "GET and HEAD need readonly or stateless"],
    [{ http: ["post" as never] }, "http must list some of GET"],
    [{ http: ["POST"], durable: true }, "http cannot be combined with durable"],
    [{ http: ["POST"], workflow: true }, "http cannot be combined with workflow"],
    [{ workflow: true, readonly: true }, "workflow cannot be combined with readonly"],
    [{ workflow: true, durable: true }, "a workflow is always durable"],
    [{ access: "private" as never }, 'access must be "Public"'],
  ])("%j is refused when the class loads", (options, message) => {
    expect(() => open(() => 1, options)).toThrow(message);
  });
});

it.each<[string, Body]>([
  ['add an option such as http: ["POST"]', () => new Response("text")],
  [
    "pass each item to emit",
    function* () {
      yield 1;
    },
  ],
  ["pass each item to emit", () => new ReadableStream()],
])("a result that cannot be served says: %s", async (message, body) => {
  await expect(open(body, {}).item.invoke("run")).rejects.toThrow(message);
});

describe("emit", () => {
  it("shows only the last run of a step, and the text before a wait once", async () => {
    let runs = 0;
    const { world, item } = open(async function () {
      emit(new Date(0));
      await sleep("think", { after: 1 });
      await this.step("model", () => {
        for (const word of (runs += 1) === 1 ? ["do", "not"] : ["do", "pay"]) emit(word);
        if (runs === 1) throw new Error("the stream has broken");
      });
      emit("done");
    });
    await item.invoke("run");
    expect(world.emitted("t.Item", "a")).toEqual([new Date(0), "do", "pay", "done"]);
  });

  it("withdraws the chunks of a failed step before those of its fallback", async () => {
    const { world, item } = open(
      async function () {
        const broken = () =>
          Promise.resolve(emit("half")).then(() => Promise.reject(new Error("down")));
        await this.step("first", broken).catch(() => this.step("second", () => emit("whole")));
      },
      { durable: true },
    );
    await item.invoke("run");
    expect(world.emitted("t.Item", "a")).toEqual(["whole"]);
  });

  it("throws in a readonly method, and for a large value", async () => {
    await expect(open(() => emit(1), { readonly: true }).item.invoke("run")).rejects.toThrow(
      "emit needs a method that writes",
    );
    await expect(open(() => emit("x".repeat(65_535)), {}).item.invoke("run")).rejects.toThrow(
      "emit it in parts",
    );
  });
});

describe("natural code of a workflow", () => {
  it("fails for a send to a missing method, even if it does not await it", async () => {
    const { item } = open(async function () {
      void send(remote<Base>("t.Missing", "x")).note(1);
      await sleep("nap", { after: DAY });
    });
    await expect(item.invoke("run")).rejects.toThrow("the test has no class t.Missing");
  });

  it("sleeps after a Promise.all whose other branch is still running", async () => {
    const { item } = open(async function (self) {
      const slow = async () => {
        await this.step("slow", () => new Promise((resolve) => setTimeout(resolve, 10)));
        await self.note("slow");
      };
      const refused = this.step("refused", () => Promise.reject(new OaaSError("no")));
      await Promise.all([refused, slow()]).catch(() => sleep("retry", { after: DAY }));
      return await self.note("awake");
    });
    expect(await item.invoke("run")).toBe(2);
  });

  it("keeps the chunks of a shared connection with the step that owns them", async () => {
    const jobs: (() => void)[] = [];
    const connection = setInterval(() => jobs.shift()?.(), 1);
    const { world, item } = open(async function () {
      await this.step("model", (_key, { emit }) => {
        return new Promise((resolve) => jobs.push(() => resolve(emit("word"))));
      });
    });
    await item.invoke("run").finally(() => clearInterval(connection));
    expect(world.emitted("t.Item", "a")).toEqual(["word"]);
  });

  it("withdraws the chunks of a failed attempt, although the next one emits none", async () => {
    let runs = 0;
    const body = (): void => {
      if ((runs += 1) > 2) return;
      emit("draft");
      throw new Error("down");
    };
    const { world, item } = open(body, { durable: true });
    await item.invoke("run");
    expect(world.emitted("t.Item", "a")).toEqual([]);
  });
});
