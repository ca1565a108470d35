// The rules of docs/guides/contract.md in a TestWorld, with concurrent callers.
import { describe, expect, it } from "@jest/globals";

import { OaaSError, OaaSObject, TestWorld, type Step, type TestWorldOptions } from "../index.ts";
import { expose } from "../testing/expose.ts";

type Body = (self: OaaSObject & { count: number; notes: unknown[] }, argument: string) => unknown;

/** A class whose methods `run`, `durable`, `interleaved` and `limited` all have this body. */
function open(body: Body, options: TestWorldOptions = { durableCalls: "Hold" }) {
  class Item extends OaaSObject {
    count = 0;
    notes: unknown[] = [];
    run(argument: string): unknown {
      return body(this, argument);
    }
    durable(argument: string): unknown {
      return body(this, argument);
    }
    interleaved(argument: string): unknown {
      return body(this, argument);
    }
    limited(argument: string): unknown {
      return body(this, argument);
    }
    add(): number {
      return (this.count += 1);
    }
    note(text: string): void {
      if (text === "bad") throw new OaaSError("bad note");
      this.notes.push(text);
    }
    show(): number {
      return this.count;
    }
  }
  expose(Item, {
    run: {},
    durable: { durable: true },
    interleaved: { durable: { hold: false } },
    limited: { durable: { attempts: 3 } },
    add: {},
    note: {},
    show: { readonly: true },
  });
  const world = new TestWorld({ "p.Item": Item }, options);
  const item = (id: string) => world.object("p.Item", id);
  const counts = (...ids: string[]) => Promise.all(ids.map((id) => item(id).invoke("show")));
  return { world, item, counts };
}

const stepOf = (self: OaaSObject) => self["step"] as Step;
const other = (self: OaaSObject, id: string) => self.object(`p.Item/0/${id}`);

function failing(times: number): () => void {
  let left = times;
  return () => {
    if ((left -= 1) >= 0) throw new Error("mail is down");
  };
}

describe("turns", () => {
  it("make only the writers of a busy object wait", async () => {
    const gate = Promise.withResolvers<void>();
    const { item, counts } = open((self) => ((self.count += 10), gate.promise));
    const calls = Promise.all([item("a").invoke("run"), item("a").invoke("add")]);
    await item("b").invoke("add");
    expect(await counts("a", "b")).toEqual([0, 1]);
    gate.resolve();
    expect(await calls).toEqual([null, 11]);
  });

  it("run each of twenty callers of one target once", async () => {
    let runs = 0;
    const { item, counts } = open((self) => ((runs += 1), other(self, "shop").invoke("add")));
    await Promise.all(Array.from({ length: 20 }, (_, at) => item(`c${at}`).invoke("run")));
    expect([runs, await counts("shop")]).toEqual([20, [20]]);
  });
});

describe("a durable call", () => {
  it.each([
    ["Hold", "durable", 1],
    ["Hold", "interleaved", 2],
    ["Interleave", "durable", 2],
  ] as const)("under %s, %s charges two clicks %d times", async (durableCalls, method, want) => {
    const [keys, mail] = [new Set<string>(), failing(3)];
    const pay: Body = async (self) => {
      if (self.count > 0) throw new OaaSError("paid already");
      await stepOf(self)("charge", (key) => void keys.add(key));
      await stepOf(self)("mail", mail);
      self.count += 1;
    };
    const { item, counts } = open(pay, { durableCalls });
    await Promise.allSettled([item("a").invoke(method), item("a").invoke(method)]);
    expect([keys.size, await counts("a")]).toEqual([want, [1]]);
  });

  it("without a hold makes no credit after a refund that a step has written", async () => {
    const credit = failing(1);
    const { item, counts } = open(async (self) => {
      if (self.ref.id === "payee") return credit();
      await other(self, "payee")
        .invoke("run")
        .catch(async () => {
          await stepOf(self)("refund", () => other(self, "payer").set("count", 1));
          throw new Error("the transfer failed");
        });
      self.count += 1;
    });
    await expect(item("a").invoke("interleaved")).rejects.toThrow("the transfer failed");
    expect(await counts("a", "payer")).toEqual([0, 1]);
  });

  it("is named in the error of a caller that waits for it until its deadline", async () => {
    const { world, item } = open((self) => stepOf(self)("mail", failing(1)));
    await item("a").send("durable");
    await world.pass();
    await expect(item("a").invoke("add")).rejects.toThrow("a call of durable holds the object");
  });

  it("does not hold its object before its first step", async () => {
    const { world, item } = open(failing(Infinity));
    await item("a").send("durable");
    await world.pass();
    expect(await item("a").invoke("add")).toBe(1);
  });

  it("releases its object after its last attempt", async () => {
    let runs = 0;
    const { item } = open((self) => stepOf(self)("mail", () => ((runs += 1), failing(1)())));
    await expect(item("a").invoke("limited")).rejects.toThrow("mail is down");
    expect([runs, await item("a").invoke("add")]).toEqual([3, 1]);
  });
});

it("sends keep their order behind a retried one, and go on after a failed one", async () => {
  const mail = failing(2);
  const { world, item } = open(async (self, text) => {
    if (text !== "start") return [mail(), self.notes.push(text)];
    await other(self, "b").send("note", "delayed", { after: 10 });
    await other(self, "b").send("durable", "first");
    await other(self, "b").send("note", "bad");
    return await other(self, "b").send("note", "second");
  });
  await item("a").invoke("run", "start");
  await expect(world.pass(60_000)).rejects.toThrow("bad note");
  await world.pass();
  expect(await item("b").get("notes")).toEqual(["first", "second", "delayed"]);
});

describe.each(["run", "durable"])("a cycle of calls of %s", (method) => {
  const RING = ["a", "b", "c"];
  const around = (item: ReturnType<typeof open>["item"]) =>
    Promise.all(RING.map((id, at) => item(id).invoke(method, RING[(at + 1) % RING.length])));

  it("makes one call give way, which repeats no nested call", async () => {
    const { world, item, counts } = open(async (self, to) => {
      await other(self, "fees").invoke("add");
      await other(self, to).invoke("add");
    });
    await around(item);
    expect(await counts(...RING, "fees")).toEqual([1, 1, 1, 3]);
    expect(world.lines.filter(({ message }) => message.includes("gives way"))).toHaveLength(1);
  });

  it("keeps the outcome of a call that compensates", async () => {
    const { item, counts } = open(async (self, to) => {
      await other(self, "fees").invoke("add");
      await other(self, to)
        .invoke("add")
        .catch(() => other(self, "refunds").invoke("add"));
    });
    await around(item);
    expect(await counts(...RING, "fees", "refunds")).toEqual([0, 1, 1, 3, 1]);
  });

  it("is resolved if it passes through the branches of one call", async () => {
    const { item, counts } = open((self, to) =>
      to === "both"
        ? Promise.all([other(self, "a").invoke(method, "b"), other(self, "b").invoke(method, "a")])
        : other(self, to).invoke("add"),
    );
    await item("root").invoke(method, "both");
    expect(await counts("a", "b")).toEqual([1, 1]);
  });

  it("is resolved if the call that must give way is above the refused one", async () => {
    const { item, counts } = open((self, to) =>
      RING.includes(self.ref.id)
        ? other(self, `via-${to}`).invoke(method, to)
        : other(self, to).invoke("add"),
    );
    await around(item);
    expect(await counts(...RING)).toEqual([1, 1, 1]);
  });
});

it("a durable call that gives way after a step finishes, and its caller does not compensate", async () => {
  const { item, counts } = open(async (self, to) => {
    if (self.ref.id.startsWith("via")) {
      await other(self, "fees").invoke("add");
      return await other(self, to).invoke("add");
    }
    return await other(self, `via-${to}`)
      .invoke("durable", to)
      .catch(() => other(self, "refunds").invoke("add"));
  });
  await Promise.all([item("a").invoke("run", "b"), item("b").invoke("run", "a")]);
  expect(await counts("a", "b", "fees", "refunds")).toEqual([1, 1, 2, 0]);
});

it.each([
  ["payment", "limited"],
  ["via", "run"],
])(
  "a durable caller of %s does not repeat a nested call that is a dead letter",
  async (id, method) => {
    const keys = new Set<string>();
    const { item } = open(async (self) => {
      if (self.ref.id === "order") return await other(self, id).invoke(method);
      if (self.ref.id === "via") return await other(self, "payment").invoke("limited");
      await stepOf(self)("charge", (key) => void keys.add(key));
      return await stepOf(self)("mail", failing(1));
    });
    await expect(item("order").invoke("limited")).rejects.toThrow("mail is down");
    expect(keys.size).toBe(1);
  },
);
