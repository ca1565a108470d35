// Workflows that begin on one version of a class and end on another. A replay of changed code rests
// for a second, so the cases run concurrently.
import { setTimeout as delay } from "node:timers/promises";

import { create, fromBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import type { StandardSchemaV1 } from "@standard-schema/spec";

import { RunnerCheckSchema, RunnerVerdictSchema } from "#api/gen/oaas-runner_pb.ts";

import { checkHandlerOf } from "../../check.ts";
import { classHandlers, type ObjectClass } from "../host/host.ts";
import type { Calls, MethodOptions, ObjectRef, Step } from "../index.ts";
import { changed, OaaSError, OaaSObject, remote, send, sleep, Table } from "../index.ts";
import { TestWorld, until } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";

const DAY = 86_400_000;
const ORDER = { sku: "tea", count: 1 };
const TAKE = 'take {"sku":"tea","count":1}';
const PATIENCE_MS = 30_000;

interface Stock {
  take(order: unknown): void;
  mail(text: string): void;
  /** The number of effects so far. */
  count(): number;
  store(bytes: number): void;
}

interface Tools {
  /** Runs a step whose effect is its name. */
  readonly act: (name: string) => Promise<unknown>;
  readonly step: Step;
  readonly stock: Calls<Stock>;
  readonly self: Calls<{ never(): boolean }>;
  readonly order: object;
}
type Part = (tools: Tools) => unknown;

const BASE = {
  first: (() => null) as Part,
  steps: (({ act }) => act("reserve").then(() => act("charge"))) as Part,
  call: (({ stock, order }) => stock.take(order)) as Part,
  mail: (({ stock }) => send(stock).mail("helo")) as Part,
  wait: (() => sleep("eve", { after: DAY })) as Part,
  last: (({ act }) => act("ship")) as Part,
};
const EFFECTS = ["reserve", "charge", TAKE, "mail helo", "ship"];

/** A version of the workflow: parts of BASE that it replaces, or a whole body. */
type Version = Partial<typeof BASE> & { readonly body?: Part; readonly options?: MethodOptions };

function schemaOf(validate: StandardSchemaV1["~standard"]["validate"]): Version {
  return { options: { input: { "~standard": { version: 1, vendor: "test", validate } } } };
}

class Shop extends TestWorld {
  readonly effects: string[] = [];
  #last: readonly [ObjectRef, string] | undefined;

  constructor(version: Version) {
    super({});
    const { effects } = this;
    class Store extends OaaSObject implements Stock {
      files = new Table<Uint8Array>();
      take(order: unknown): void {
        effects.push(`take ${JSON.stringify(order)}`);
      }
      mail(text: string): void {
        effects.push(`mail ${text}`);
      }
      count(): number {
        return effects.length;
      }
      store(bytes: number): void {
        effects.push("store");
        void this.files.set("cat", new Uint8Array(bytes));
      }
    }
    expose(Store, { take: {}, mail: {}, store: {}, count: { readonly: true } });
    this.deploy({ "p.Stock": Store });
    this.edit(version);
  }

  override recordStep(...record: Parameters<TestWorld["recordStep"]>) {
    this.#last = [record[0], record[1]];
    return super.recordStep(...record);
  }

  edit(version: Version): void {
    this.deploy({ "p.C": this.#classOf(version) });
  }

  async start(): Promise<this> {
    await this.object("p.C", "a").send("run", ORDER);
    await this.pass();
    return this;
  }

  /** Deploys each version for a day, and returns all effects. */
  async finish(...versions: readonly Version[]): Promise<readonly string[]> {
    for (const version of versions) {
      this.edit(version);
      await this.pass(DAY);
    }
    return this.effects;
  }

  /** The mismatch that a data pod's check of this version reports for the latest workflow. */
  async check(version: Version): Promise<string> {
    const records = this.#last === undefined ? [] : [...(await this.listSteps(...this.#last))];
    const steps = records.map(([name, result]) => ({ name, result }));
    const handlers = classHandlers(this.#classOf(version), this);
    const run = checkHandlerOf(handlers, create(RunnerCheckSchema, { steps }));
    const wait = { kind: "sleep", name: "eve", isOver: false } as const;
    const answer = await callHandler({ run }, "run", {
      id: "call",
      payload: Buffer.from(JSON.stringify(ORDER)),
      durable: { acceptedAtMs: 1, attempt: 2 },
      terms: { holds: true, hasScopedKeys: true, seed: "s", workflow: { secret: "s", wait } },
    });
    return fromBinary(RunnerVerdictSchema, Buffer.from(answer?.payload ?? "")).mismatch;
  }

  #classOf({ body, options, ...parts }: Version): ObjectClass {
    const { effects } = this;
    class Order extends OaaSObject {
      declare step: Step;
      never(): boolean {
        return false;
      }
      async run(order: object): Promise<unknown> {
        const { step } = this;
        const act = (name: string) => step(name, () => effects.push(name));
        const [stock, self] = [remote<Stock>("p.Stock", "s"), remote<Order>(this.ref)];
        const tools = { act, step, stock, self, order };
        if (body !== undefined) return await body(tools);
        for (const part of Object.values({ ...BASE, ...parts })) await part(tools);
        return null;
      }
    }
    expose(Order, { run: { workflow: true, ...options }, never: { readonly: true } });
    return Order;
  }
}

function each<Row extends readonly unknown[]>(
  rows: Readonly<Record<string, Row>>,
  check: (...row: Row) => Promise<void>,
): void {
  for (const [name, row] of Object.entries(rows))
    it.concurrent(name, () => check(...row), PATIENCE_MS);
}

const nap = (name: string): Promise<void> => sleep(name, { after: DAY });
const guarded =
  (name: string, next: Part, old: Part): Part =>
  async (tools) =>
    await ((await changed(name)) ? next : old)(tools);
const audit: Part = ({ act }) => act("audit");
const inStep =
  (more: object): Part =>
  ({ step, stock, order }) =>
    step("take", () => stock.take({ ...order, ...more }));
const versioned =
  (version: number): Part =>
  async ({ step, act }) =>
    (await step("version", () => version)) > 1 && act("audit");
const withDefault = (unit: string) => schemaOf((value) => ({ value: { ...Object(value), unit } }));
const STRICT = schemaOf(() => ({ issues: [{ message: "required", path: ["unit"] }] }));

describe("a waiting workflow goes on by itself after", () => {
  each<[after: Version, before?: Version, effects?: readonly string[]]>(
    {
      "a step after the wait": [
        { last: ({ act }) => act("ship").then(() => act("bill")) },
        {},
        [...EFFECTS, "bill"],
      ],
      "another body of a step": [
        { steps: ({ act, step }) => act("reserve").then(() => step("charge", () => 0)) },
      ],
      "another time of the sleep": [{ wait: () => sleep("eve", { after: 9 * DAY }) }],
      "swapped steps": [{ steps: ({ act }) => act("charge").then(() => act("reserve")) }],
      "parallel steps": [{ steps: ({ act }) => Promise.all([act("reserve"), act("charge")]) }],
      "until in place of sleep": [{ wait: ({ self }) => until("eve", self.never, { after: 0 }) }],
      "an undefined field": [{ call: ({ stock }) => stock.take({ ...ORDER, note: undefined }) }],
      "a step behind a recorded version": [{ first: versioned(2) }, { first: versioned(1) }],
      "another argument inside a step": [{ call: inStep({ note: "" }) }, { call: inStep({}) }],
      "another order of keys": [{ call: ({ stock }) => stock.take({ count: 1, sku: "tea" }) }],
      "a removed step": [{ steps: ({ act }) => act("charge") }],
      "added readonly calls": [
        { first: ({ stock, self }) => stock.count().then(() => self.never()) },
      ],
      "a removed readonly call": [{}, { first: ({ stock }) => stock.count() }],
      "a first schema": [STRICT],
      "a stricter schema": [STRICT, schemaOf((value) => ({ value }))],
      "a new default": [withDefault("kg"), schemaOf((value) => ({ value }))],
      "another default": [
        withDefault("g"),
        withDefault("kg"),
        EFFECTS.with(2, TAKE.replace("}", ',"unit":"kg"}')),
      ],
      "a reverted marker": [
        {},
        { first: guarded("audit", audit, BASE.first) },
        ["audit", ...EFFECTS],
      ],
      "a removed marker": [
        { first: audit },
        { first: guarded("audit", audit, BASE.first) },
        ["audit", ...EFFECTS],
      ],
    },
    async (after, before = {}, effects = EFFECTS) => {
      const shop = await new Shop(before).start();
      expect(await shop.check(after)).toBe("");
      expect(await shop.finish(after)).toEqual(effects);
    },
  );
});

describe("the check reports, and a marker mends,", () => {
  each<[part: keyof typeof BASE, edit: Part, line: string, detail?: string]>(
    {
      "a new step": ["first", audit, 'if (await changed("audit"))'],
      "a renamed step": [
        "steps",
        ({ act }) => act("reserve").then(() => act("pay")),
        'changed("pay")',
      ],
      "a new writing call": ["first", ({ stock }) => stock.mail("new"), 'changed("mail")'],
      "another method": ["call", ({ stock }) => stock.store(1), 'changed("store")'],
      "an extra field": [
        "call",
        ({ stock }) => stock.take({ ...ORDER, gift: true }),
        'changed("take")',
        'is {"sku":"tea","count":1,"gift":true}, and was {"sku":"tea","count":1}',
      ],
      "a corrected text": [
        "mail",
        ({ stock }) => send(stock).mail("hello"),
        'changed("mail")',
        'is "hello", and was "helo"',
      ],
      "a removed call": ["call", () => null, 'if (!(await changed("without take")))'],
      "a removed send": ["mail", () => null, 'if (!(await changed("without mail")))'],
      "a renamed wait": ["wait", () => nap("night"), 'changed("night")'],
      "a removed wait": ["wait", () => null, 'changed("ship")'],
      "an early throw": ["first", () => Promise.reject(new OaaSError("no tea")), 'changed("NAME")'],
    },
    async (part, edit, line, detail = line) => {
      const [parked, mended] = [await new Shop({}).start(), await new Shop({}).start()];
      const [mismatch] = await Promise.all([
        mended.check({ [part]: edit }),
        expect(parked.finish({ [part]: edit })).rejects.toThrow(detail),
      ]);
      expect(mismatch).toContain(line);
      expect(mismatch).not.toMatch(/tea|hel+o|p\.Stock/);
      expect(parked.effects).toEqual(EFFECTS.slice(0, -1));
      const remedy = { [part]: guarded(line.split('"')[1] ?? "", edit, BASE[part]) };
      expect([await mended.check(remedy), await mended.finish(remedy)]).toEqual(["", EFFECTS]);
    },
  );
});

describe("edits keep their effects apart:", () => {
  /** A version that runs these parts in turn. A text is a sleep. */
  const inTurn = (...parts: readonly (Part | string)[]): Version => ({
    body: async (tools) => {
      for (const part of parts) await (typeof part === "string" ? nap(part) : part(tools));
    },
  });
  const { call, last } = BASE;
  const tell: Part = async ({ stock }) => await stock.mail(String(await stock.count()));
  const peek: Part = ({ stock }) => stock.count();
  const tellLater: Part = async ({ stock, act }) => {
    const count = await stock.count();
    await act("debit").then(() => nap("a"));
    await stock.mail(String(count));
  };
  const branch =
    (name: string): Part =>
    ({ act }) =>
      Promise.all([
        act("reserve")
          .then(() => (name === "pay" ? delay(20) : undefined))
          .then(() => act(name)),
        nap("a"),
      ]);
  const race = (reads: boolean): Version => ({
    body: async ({ act, stock }) => {
      const left = async () => {
        if (reads) await stock.count();
        return await act("left");
      };
      const winner = await Promise.race([left(), act("right")]);
      await nap("a");
      await nap("b");
      await act(`winner ${String(winner)}`);
    },
  });
  each<[versions: readonly Version[], effects: readonly string[], error?: string]>(
    {
      "a step is removed before a wait that has ended": [
        [inTurn(audit, "a", "b"), inTurn(audit, "a", "b"), inTurn("a", "b", last)],
        ["audit", "ship"],
      ],
      "a deploy checks a condition again": [
        [inTurn(({ self }) => until("a", self.never)), inTurn(last)],
        [],
        'changed("ship")',
      ],
      "a call moves out of a removed step": [
        [inTurn(inStep({}), "a"), inTurn("a", call)],
        [TAKE],
        'changed("without take")',
      ],
      "a marker mends that move": [
        [
          inTurn(inStep({}), "a"),
          inTurn(
            guarded("without take", () => null, inStep({})),
            "a",
            guarded("without take", call, last),
          ),
        ],
        [TAKE, "ship"],
      ],
      "the suggested marker is a new one": [
        [inTurn(inStep({}), "a"), inTurn(inStep({}), call, "a")],
        [TAKE],
        'changed("take 2")',
      ],
      "a skipped step is restored": [
        [inTurn(audit, "a"), inTurn("a", "b"), inTurn(audit, "a", "b", last)],
        ["audit", "ship"],
      ],
      "a skipped step answers no later one": [
        [inTurn(audit, "a"), inTurn("a", audit)],
        ["audit"],
        'has run "audit" at an earlier place',
      ],
      "a skipped read answers no later one": [
        [inTurn(({ stock }) => stock.count(), audit, "a"), inTurn(audit, "a", tell)],
        ["audit", "mail 1"],
      ],
      "the first of two equal calls is removed": [
        [inTurn(call, "a", call), inTurn("a", call)],
        [TAKE],
        "without take",
      ],
      "an added read takes no record of an equal one": [
        [inTurn(audit, tellLater), inTurn(peek, audit, tellLater)],
        ["audit", "debit"],
        'changed("count")',
      ],
      "a removed read leaves no record to an equal one": [
        [inTurn(peek, audit, tellLater), inTurn(audit, tellLater)],
        ["audit", "debit"],
        "without count",
      ],
      "markers add and remove an equal read": [
        [
          inTurn(peek, audit, tellLater),
          inTurn(
            guarded("less", BASE.first, peek),
            guarded("more", peek, BASE.first),
            audit,
            tellLater,
          ),
        ],
        ["audit", "debit", "mail 1"],
      ],
      "a step is renamed beside a wait": [
        [inTurn(branch("charge")), inTurn(branch("pay"))],
        ["reserve", "charge"],
        'changed("pay")',
      ],
      "an added read changes no winner": [
        [race(false), race(true), race(true)],
        ["left", "right", "winner 1"],
      ],
      "a marker keeps its answer": [
        [
          inTurn("a"),
          ...[1, 2].map(() =>
            inTurn(
              guarded("x", audit, () => null),
              "a",
              "b",
              guarded("x", audit, last),
            ),
          ),
        ],
        ["ship"],
      ],
    },
    async ([first = {}, ...later], effects, error) => {
      const shop = await new Shop(first).start();
      const ended = await shop.finish(...later).then(() => "ended", String);
      expect([ended, shop.effects]).toEqual([expect.stringContaining(error ?? "ended"), effects]);
    },
  );

  each<[Version]>(
    {
      "a revert frees both versions": [{}],
      "so does a marker that comes late": [{ first: guarded("audit", audit, BASE.first) }],
    },
    async (remedy) => {
      const shop = await new Shop({}).start();
      shop.edit({ first: audit });
      await shop.start();
      expect((await shop.finish(remedy)).toSorted()).toEqual(
        [...EFFECTS, ...EFFECTS, "audit"].sort(),
      );
    },
  );
});

it("the check reports a method that is no workflow any more", async () => {
  const shop = await new Shop({}).start();
  expect(await shop.check({ options: { workflow: false } })).toContain("run");
  expect(await shop.finish({})).toEqual(EFFECTS);
});

function open(body: Part) {
  const shop = new Shop({ body });
  return { shop, result: shop.object("p.C", "a").invoke("run", ORDER) };
}

describe("unchanged code", () => {
  it.concurrent(
    "may skip a sleep that has ended",
    async () => {
      const { shop, result } = open(async ({ act, step }) => {
        const at = await step("time", () => Date.now() + DAY);
        if (at > Date.now() + 60_000) await sleep("eve", { at });
        await act("ship");
        await nap("later");
      });
      await result;
      expect(shop.effects).toEqual(["ship"]);
    },
    PATIENCE_MS,
  );

  it.concurrent(
    "may pause in one branch while another is retried",
    async () => {
      let runs = 0;
      const { result } = open(({ act, step }) => {
        runs += 1;
        const flaky = step("flaky", () =>
          runs === 1 ? delay(50).then(() => Promise.reject(new Error("down"))) : 0,
        );
        return Promise.all([
          flaky,
          runs === 2 ? delay(1_400).then(() => act("slow")) : act("slow"),
        ]);
      });
      expect(await result).toEqual([0, 1]);
    },
    PATIENCE_MS,
  );
});

describe("a step that polls a readonly method", () => {
  const poll = (fresh: boolean, writes = false) => {
    const seen: number[] = [];
    const opened = open(({ step, stock }) => {
      const ready = async (): Promise<void> => {
        seen.push(await stock.count());
        if (writes) await stock.take(seen.at(-1));
        opened.shop.effects.push("try");
        throw new Error("not ready");
      };
      return step("ready", ready, { attempts: 3, fresh });
    });
    return { ...opened, seen };
  };

  it("gets the first answer again, and its error names the option", async () => {
    const { result, seen } = poll(false);
    const cause = { message: expect.stringContaining("{ fresh: true }") };
    await expect(result).rejects.toMatchObject({ message: "not ready", cause });
    expect(seen).toEqual([0, 0, 0]);
  });

  it.each([
    [false, [0, 1, 2]],
    [true, [0, 0, 0]],
  ])("with fresh and a write %s, sees %j", async (writes, answers) => {
    const { result, seen } = poll(true, writes);
    await expect(result).rejects.toThrow("not ready");
    expect(seen).toEqual(answers);
  });

  it(
    "is within the limit of steps only with fresh",
    async () => {
      const many =
        (fresh: boolean): Part =>
        ({ step, stock }) =>
          step(
            "poll",
            () =>
              Promise.all(Array.from({ length: 600 }, () => stock.count())).then(() =>
                Promise.all(Array.from({ length: 600 }, () => stock.count())),
              ),
            { fresh },
          );
      expect(await open(many(true)).result).toHaveLength(600);
      await expect(open(many(false)).result).rejects.toThrow("child workflows");
    },
    PATIENCE_MS,
  );
});

describe("a nested call that exceeds the limit of a write", () => {
  it("throws an error that names the row and its encoded size", async () => {
    const { result } = open(({ stock }) =>
      stock
        .store(350_000)
        .catch((error: unknown) => [Reflect.get(Object(error), "code"), String(error)]),
    );
    expect(await result).toEqual([
      "LIMIT_EXCEEDED",
      expect.stringMatching(/4667\d\d for the row "files\/cat"/),
    ]);
  });

  it.each([{}, { attempts: 5 }])("is not retried by a step with %j", async (options) => {
    const { shop, result } = open(({ step, stock }) =>
      step("a", () => stock.store(350_000), options),
    );
    await expect(result).rejects.toMatchObject({ code: "LIMIT_EXCEEDED" });
    expect(shop.effects).toEqual(["store"]);
  });
});

it.each<[string, Part]>([
  ["is used twice", () => nap("a").then(() => nap("a"))],
  ["is used twice", ({ act }) => act("a").then(() => act("a"))],
  ["gives an idempotencyKey", ({ stock }) => send(stock).mail("a", { idempotencyKey: "k" })],
  ["changed is inside a step", ({ step }) => step("a", () => changed("b"))],
])("a workflow ends at once with: %s", async (message, body) => {
  const { shop, result } = open(body);
  await expect(result).rejects.toThrow(message);
  expect(shop.lines.map(({ level }) => level)).toEqual(["error"]);
});

it.each<[string, Part]>([
  [
    "call of mail ignores idempotencyKey",
    ({ stock }) => Reflect.apply(stock.mail, null, ["a", { idempotencyKey: "k" }]),
  ],
  ["send of mail ignores after", ({ stock }) => send(stock).mail("a", { after: 1 } as object)],
])("an option without effect is reported: %s", async (message, body) => {
  const { shop, result } = open(body);
  await result;
  expect(shop.lines).toMatchObject([{ level: "warn", message: expect.stringContaining(message) }]);
});
