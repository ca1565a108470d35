import { describe, expect, it } from "@jest/globals";

import { OTHER_VERSION_MESSAGE } from "#api/workload/oaas/programs/function.ts";

import { classHandlers } from "../host/host.ts";
import { OaaSObject, Table, TestWorld, type Migration } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";

const RENAME: Migration = ({ title, ...rest }) => ({ ...rest, name: title });
const TO_CENTS: Migration = (old) => ({ ...old, price: old["price"] * 100 });

function itemWith(migrations: readonly unknown[]) {
  class Item extends OaaSObject {
    static migrations = migrations;
    name = "unnamed";
    price = 0;
    since = new Date(0);
    touch(): void {}
    show(): unknown {
      return [this.name, this.price, this.since];
    }
  }
  expose(Item, { touch: {}, show: { readonly: true } });
  return Item;
}

function open(migrations: readonly unknown[]) {
  const world = new TestWorld({ "p.C": itemWith(migrations) });
  return { world, item: world.object("p.C", "a") };
}

it("migrates in memory for a readonly method, and in one record for a write", async () => {
  const { world, item } = open([RENAME, TO_CENTS]);
  await item.setMany({ title: "tea", price: 2, since: "1970-01-01T00:00:01.000Z" });
  await item.setRaw("photo", Uint8Array.of(255));
  const want = ["tea", 200, new Date(1_000)];
  expect(await item.invoke("show")).toEqual(want);
  expect((await world.read(item.ref))?.version).toBe(2n);
  await item.invoke("touch");
  await item.invoke("touch");
  const stored = await world.read(item.ref);
  expect(stored?.version).toBe(3n);
  expect([...(stored?.entries.keys() ?? [])].sort()).toEqual([
    "$oaas",
    "name",
    "photo",
    "price",
    "since",
  ]);
  expect(await item.invoke("show")).toEqual(want);
});

it("starts a new object at the newest count, and applies only later migrations", async () => {
  const { world, item } = open([TO_CENTS]);
  await item.invoke("touch");
  await item.set("price", 3);
  const newer = classHandlers(itemWith([TO_CENTS, TO_CENTS]), world);
  await callHandler(newer, "touch");
  expect(await item.get("price")).toBe(300);
});

it("older code refuses a newer object retryably, before the method runs", async () => {
  const { world, item } = open([RENAME, TO_CENTS]);
  await item.invoke("touch");
  const before = await world.read(item.ref);
  for (const name of ["touch", "show"]) {
    await expect(callHandler(classHandlers(itemWith([RENAME]), world), name)).rejects.toMatchObject(
      {
        code: "FUNCTION_UNAVAILABLE",
        message: `${OTHER_VERSION_MESSAGE}: the object has been through 2 migrations, and this version of the class has 1`,
      },
    );
  }
  expect(await world.read(item.ref)).toEqual(before);
});

it("gives a field that is missing or left out its initial value", async () => {
  const { item } = open([RENAME, ({ name }: Record<string, unknown>) => ({ name })]);
  await item.set("price", 5);
  await item.invoke("touch");
  expect(await item.getAll()).toEqual({ name: "unnamed", price: 0, since: new Date(0) });
});

it.each<[Migration, string]>([
  [(old) => old["none"].deep, "migrations[0] failed: Cannot read"],
  [(old) => Promise.resolve(old), "migrations[0] must return the new fields as a plain object"],
  [(old) => ({ price: old["none"] * 100 }), "migrated field price is NaN"],
  [() => ({ price: "5" }), "field price is declared as number and got string"],
  [() => ({ $oaas: {} }), "a migration returned $oaas"],
])("a wrong migration fails the call and writes nothing (%#)", async (migration, message) => {
  const { item } = open([migration]);
  await item.set("price", 5);
  await expect(item.invoke("touch")).rejects.toThrow(message);
  expect(await item.getAll()).toEqual({ price: 5 });
});

it("ignores a static `migrations` that the class uses itself, and refuses a list with a gap", async () => {
  const { item } = open(["CREATE TABLE items"]);
  await item.invoke("touch");
  expect(await item.getRaw("$oaas")).toBeUndefined();
  expect(() => open([RENAME, null])).toThrow("migrations[1] is not a function");
});

describe("a field that becomes a table", () => {
  function chatWith(migrations: readonly Migration[]) {
    class Chat extends OaaSObject {
      static migrations = migrations;
      history = new Table<unknown>();
      edit({ set = [], remove = [] }: { set?: string[]; remove?: string[] }): string {
        for (const key of set) this.history.set(key, "edited");
        for (const key of remove) this.history.delete(key);
        return this.history.push("new");
      }
      async all(): Promise<unknown> {
        return [await this.history.size(), await this.history.list()];
      }
    }
    expose(Chat, { edit: {}, all: { readonly: true } });
    return Chat;
  }
  const keyOf = (at: number): string => String(at).padStart(12, "0");
  const same: Migration = (old) => old;

  it.each<[string, Migration, (value: string) => string]>([
    ["as it is", same, (value) => value],
    [
      "changed",
      ({ history }) => ({ history: history.map((line: string) => line.toUpperCase()) }),
      (value) => value.toUpperCase(),
    ],
  ])(
    "moves a history of 430 KiB %s over several calls",
    async (_how, migration, changed) => {
      const chat = new TestWorld({ "p.C": chatWith([migration]) }).object("p.C", "a");
      const lines = Array.from({ length: 10_000 }, (_, at) => `line ${at}`.padEnd(41, "x"));
      await chat.set("history", lines);
      const model = new Map(lines.map((line, at) => [keyOf(at), changed(line)]));
      let calls = 0;
      for (; Array.isArray(await chat.get("history")); calls += 1) {
        const edit = { set: [keyOf(9_000 + calls)], remove: [keyOf(calls), keyOf(9_500 + calls)] };
        model.set(String(await chat.invoke("edit", edit)), "new");
        for (const key of edit.set) model.set(key, "edited");
        for (const key of edit.remove) model.delete(key);
        const rows = [...model].map(([key, value]) => ({ key, value }));
        expect(JSON.stringify(await chat.invoke("all"))).toBe(JSON.stringify([model.size, rows]));
      }
      expect(calls).toBeGreaterThan(1);
    },
    60_000,
  );

  it("takes the keys of a Map, under a new name", async () => {
    const migration: Migration = ({ seen }) => ({ history: seen });
    const chat = new TestWorld({ "p.C": chatWith([migration]) }).object("p.C", "a");
    await chat.set("seen", new Map([["x", new Date(0)]]));
    await chat.invoke("edit", {});
    expect(await chat.getMany("seen", "history/x")).toEqual({ "history/x": new Date(0) });
  });

  it("needs a migration, and later ones neither see nor change its rows", async () => {
    const world = new TestWorld({ "p.C": chatWith([]) });
    const chat = world.object("p.C", "a");
    await chat.set("history", ["one"]);
    await expect(chat.invoke("all")).rejects.toThrow("add (old) => old to static migrations");
    const edit = (...migrations: Migration[]) =>
      callHandler(classHandlers(chatWith(migrations), world), "edit", {
        payload: Buffer.from("{}"),
      });
    await edit(same);
    await expect(edit(same, () => ({ history: [] }))).rejects.toThrow("history, which is a Table");
    await edit(same, (old) => ({ seen: Object.keys(old) }));
    expect(await chat.getMany("seen", `history/${keyOf(0)}`)).toEqual({
      seen: [],
      [`history/${keyOf(0)}`]: "one",
    });
  });
});
