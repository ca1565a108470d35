// Runs sample classes in a TestWorld.
import { describe, expect, it } from "@jest/globals";

import { ObjectError } from "../../errors.ts";
import { extractPackageMetadata, OaaSError, OaaSObject, ObjectRef, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

class Account extends OaaSObject {
  balance = 0;
  history: string[] = [];
  owner: string | null = null;

  deposit({ amount }: { amount: number }) {
    if (amount <= 0) throw new OaaSError("amount must be above 0");
    this.balance += amount;
    this.history.push(`+${amount}`);
    return this.balance;
  }

  async transfer({ to, amount }: { to: string; amount: number }) {
    if (amount > this.balance) throw new OaaSError(`only ${this.balance} are there`);
    await this.object(`bank.Account/0/${to}`).invoke("deposit", { amount });
    this.balance -= amount;
    return this.balance;
  }

  peek() {
    return this.balance;
  }

  cheat() {
    this.balance = 1_000_000;
  }

  misspell() {
    (this as unknown as { balanec: number }).balanec = 1;
  }

  confuse() {
    (this as unknown as { balance: string }).balance = "much";
  }

  hello({ name }: { name: string }) {
    return `hello ${name}`;
  }

  hidden() {
    return "secret";
  }
}
expose(Account, {
  deposit: {},
  transfer: {},
  peek: { readonly: true },
  cheat: { readonly: true },
  misspell: {},
  confuse: {},
  hello: { stateless: true },
});

const bank = () => new TestWorld({ "bank.Account": Account });

describe("a class of objects", () => {
  it("keeps its fields between calls, including a change inside a list", async () => {
    const world = bank();
    const anna = world.object("bank.Account", "anna");
    expect(await anna.invoke("deposit", { amount: 5 })).toBe(5);
    expect(await anna.invoke("deposit", { amount: 2 })).toBe(7);
    expect(await anna.getAll()).toEqual({ balance: 7, history: ["+5", "+2"], owner: null });
    expect(await world.object("bank.Account", "ben").invoke("peek")).toBe(0);
  });

  it("loses no update under concurrent calls, and awaits async methods", async () => {
    const world = bank();
    const [anna, ben] = ["anna", "ben"].map((id) => world.object("bank.Account", id));
    await anna?.invoke("deposit", { amount: 100 });
    const move = { to: "ben", amount: 1 };
    await Promise.all(Array.from({ length: 30 }, async () => anna?.invoke("transfer", move)));
    expect([await anna?.get("balance"), await ben?.get("balance")]).toEqual([70, 30]);
  });

  it("completes concurrent transfers in both directions, and refuses a call to itself", async () => {
    const world = bank();
    const anna = world.object("bank.Account", "anna");
    const ben = world.object("bank.Account", "ben");
    for (const one of [anna, ben]) await one.invoke("deposit", { amount: 10 });
    const moves = Array.from({ length: 10 }, (_, at) => {
      return at % 2 === 0
        ? anna.invoke("transfer", { to: "ben", amount: 1 })
        : ben.invoke("transfer", { to: "anna", amount: 1 });
    });
    await Promise.all(moves);
    expect([await anna.get("balance"), await ben.get("balance")]).toEqual([10, 10]);
    const own = anna.invoke("transfer", { to: "anna", amount: 1 });
    await expect(own).rejects.toThrow("is in a call that waits for this one");
  });

  it("writes nothing when a method throws, and tells the author's errors from faults", async () => {
    const anna = bank().object("bank.Account", "anna");
    await expect(anna.invoke("deposit", { amount: -1 })).rejects.toThrow(OaaSError);
    await expect(anna.invoke("transfer", { to: "ben", amount: 1 })).rejects.toThrow("only 0");
    expect(await anna.getAll()).toEqual({});
  });

  it.each([
    ["cheat", "cheat is readonly and has changed balance"],
    ["misspell", "not extensible"],
    ["confuse", "field balance is declared as number and got string"],
    ["hidden", "has no method hidden"],
    ["toString", "has no method toString"],
  ])("refuses %s", async (name, message) => {
    const anna = bank().object("bank.Account", "anna");
    await expect(anna.invoke(name)).rejects.toThrow(message);
    expect(await anna.getAll()).toEqual({});
  });

  it("reruns a method after a version conflict, unless it has called other objects", async () => {
    const world = bank();
    const anna = world.object("bank.Account", "anna");
    await anna.invoke("deposit", { amount: 10 });
    const read = world.read.bind(world);
    let rivals = 2;
    world.read = async (ref) => {
      const seen = await read(ref);
      if (ref.id === "anna" && rivals-- > 0) await world.write(ref, { set: { owner: '"eve"' } });
      return seen;
    };
    expect(await anna.invoke("deposit", { amount: 1 })).toBe(11);
    expect(await anna.get("owner")).toBe("eve");
    rivals = 1;
    const late = anna.invoke("transfer", { to: "ben", amount: 1 });
    await expect(late).rejects.toThrow(ObjectError);
    expect(await world.object("bank.Account", "ben").get("balance")).toBe(1);
  });

  it("warns once about a field that has become large", async () => {
    const world = bank();
    const anna = world.object("bank.Account", "anna");
    await anna.set("history", ["x".repeat(300_000)]);
    for (const amount of [1, 2]) await anna.invoke("deposit", { amount });
    expect(world.lines).toMatchObject([
      { level: "warn", message: expect.stringMatching(/^field history has 293 KiB/) },
    ]);
  });

  it("describes its fields and methods in its metadata", () => {
    const [account] = extractPackageMetadata(Account).classes;
    expect(account?.stateFields).toEqual(["balance", "history", "owner"]);
    expect(account?.functions.find(({ name }) => name === "peek")?.readonly).toBe(true);
    expect(account?.functions.map(({ name }) => name)).not.toContain("hidden");
  });
});

class Reminder extends OaaSObject {
  rounds = 0;

  async begin({ fail = false }: { fail?: boolean }) {
    await this.object("bank.Account/0/anna").send("deposit", { amount: 1 });
    await this.object("bank.Account/0/anna").send("deposit", { amount: 10 }, { after: 60_000 });
    this.setAlarm("tick", { after: 99 }, { by: 5 });
    this.setAlarm("tick", { after: 1_000 }, { by: 1 });
    if (fail) throw new OaaSError("not now");
  }

  tick({ by }: { by: number }) {
    this.rounds += by;
    if (this.rounds < 3) this.setAlarm("tick", { after: 1_000 }, { by });
  }

  stop() {
    this.cancelAlarm("tick");
  }

  look() {
    this.cancelAlarm("tick");
  }

  free() {
    this.setAlarm("tick", { after: 1 });
  }
}
expose(Reminder, {
  begin: {},
  tick: {},
  stop: {},
  look: { readonly: true },
  free: { stateless: true },
});

describe("sends and alarms", () => {
  const begin = async () => {
    const world = new TestWorld({ "bank.Account": Account, "bank.Reminder": Reminder });
    const reminder = world.object("bank.Reminder", "r");
    await reminder.invoke("begin", {});
    return { world, reminder, balance: () => world.object("bank.Account", "anna").get("balance") };
  };

  it("run after the method when they are due, and an alarm may set the next", async () => {
    const { world, reminder, balance } = await begin();
    expect(await balance()).toBeUndefined();
    await world.pass();
    expect([await balance(), await reminder.get("rounds")]).toEqual([1, 0]);
    await world.pass(1_000);
    expect(await reminder.get("rounds")).toBe(1);
    await world.pass(60_000);
    expect([await balance(), await reminder.get("rounds")]).toEqual([11, 3]);
  });

  it("can be cancelled, and do not run if the method throws", async () => {
    const { world, reminder, balance } = await begin();
    await reminder.invoke("stop");
    await expect(reminder.invoke("begin", { fail: true })).rejects.toThrow("not now");
    await world.pass(99_000);
    expect([await balance(), await reminder.get("rounds")]).toEqual([11, 0]);
  });

  it.each([
    ["look", "look is readonly and has sent a call or changed an alarm"],
    ["free", "setAlarm is written with the state, and a stateless method has none"],
  ])("are refused in %s", async (name, message) => {
    const { reminder } = await begin();
    await expect(reminder.invoke(name)).rejects.toThrow(message);
  });
});

it.each(["a/b", "a/x/c", "a/1/\ud800", "/1/b", "a/1/", "a/4294967296/b"])(
  "%s names no object",
  (text) => expect(() => ObjectRef.parse(text)).toThrow(OaaSError),
);

it("converts an object's address to and from text", () => {
  const ref = ObjectRef.parse("bank.Account/3/anna");
  expect(ref.equals(ObjectRef.from("bank.Account", 3, "anna"))).toBe(true);
  expect(ObjectRef.parse("bank.Account/3/A@b/é c").id).toBe("A@b/é c");
  expect(JSON.stringify({ ref })).toBe('{"ref":"bank.Account/3/anna"}');
});
