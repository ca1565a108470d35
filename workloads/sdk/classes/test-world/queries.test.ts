// Indexes and queries in a TestWorld.
import { describe, expect, it } from "@jest/globals";

import { encodeCodeReport, parseCodeReport } from "#api/workload/oaas/classes/code.ts";

import { indexesOf } from "../api/indexes.ts";
import { index, OaaSObject, query, Table, TestWorld, type Migration, type Step } from "../index.ts";
import { expose } from "../testing/expose.ts";

class Order extends OaaSObject {
  static indexes = { byDue: index("state", "due"), note: "not an index" };
  declare step: Step;
  state = "not: päid";
  due = new Date();
  cents = 0;
  place(day: number): void {
    [this.state, this.due, this.cents] = ["placed", new Date(day), 100 * day];
  }
  async find({ cls = "t.Order", inStep = false }): Promise<unknown> {
    const find = async () => (await query(cls, "byDue")).items.length;
    return await (inStep ? this.step("find", find) : find());
  }
}
expose(Order, { place: {}, find: { durable: true } });

async function open(): Promise<TestWorld> {
  const world = new TestWorld({ "t.Order": Order });
  for (const day of [3, 1, 2]) await world.object("t.Order", `o${day}`).invoke("place", day);
  return world;
}

describe("a query", () => {
  it("pages through a range in either direction, with the types of the selected fields", async () => {
    const world = await open();
    const where = { state: "placed", due: { gte: new Date(2) } };
    const first = await world.query<Order>("t.Order", "byDue", { where, reverse: true, limit: 1 });
    expect(first.items).toEqual([
      { id: "o3", version: 1, fields: { state: "placed", due: new Date(3) } },
    ]);
    const rest = { where, reverse: true, cursor: first.cursor, select: ["cents" as const] };
    expect(await world.query<Order>("t.Order", "byDue", rest)).toEqual({
      items: [{ id: "o2", version: 1, fields: { cents: 200 } }],
      cursor: undefined,
    });
  });

  it("takes a null cursor for none", async () => {
    const { items } = await (await open()).query("t.Order", "byDue", { cursor: null });
    expect(items).toHaveLength(3);
  });

  it("warns of a value that its index cannot order, and of a misspelt field", async () => {
    class Bill extends OaaSObject {
      static indexes = { byCents: index("cents") };
      cents: unknown = null;
      put(cents: unknown): void {
        this.cents = cents;
      }
      async find(select: string[]): Promise<void> {
        await query("t.Bill", "byCents", { select });
      }
    }
    expose(Bill, { put: {}, find: { stateless: true } });
    const world = new TestWorld({ "t.Bill": Bill });
    const bill = world.object("t.Bill", "b");
    await bill.invoke("find", ["cents"]);
    await bill.invoke("put", 9);
    await bill.invoke("find", ["cents"]);
    expect(world.lines).toEqual([]);
    for (const cents of [9n, [9]]) await bill.invoke("put", cents);
    await bill.invoke("find", ["cents", "cnets"]);
    expect(world.lines.map(({ message }) => message)).toEqual([
      expect.stringContaining("cents holds a bigint, which index byCents cannot order"),
      expect.stringContaining("cents holds an object or array"),
      expect.stringContaining('select names "cnets", which no result of t.Bill has stored'),
    ]);
  });

  it.each([
    [{ where: { state: undefined } }, "where.state is undefined"],
    [{ where: { state: "", due: { lt: Number.NaN } } }, "where.due.lt is NaN"],
    [{ where: { state: ["a"] } }, "where.state must be a text"],
    [{ where: { state: { gt: "a", lt: 1 } } }, "must all be texts"],
    [{ where: { due: 1 } }, "where must also name state"],
    [{ cursor: 7 }, "cursor must be a text"],
    [{ limit: 1_001 }, "from 1 to 1000"],
    [{ order: "desc" }, "no option order"],
  ])("refuses %j", async (options, message) => {
    await expect((await open()).query("t.Order", "byDue", options as object)).rejects.toThrow(
      message,
    );
  });

  it("of durable code must be in a step, and in its own package", async () => {
    const order = (await open()).object("t.Order", "o1");
    expect(await order.invoke("find", { inStep: true })).toBe(3);
    await expect(order.invoke("find", {})).rejects.toThrow("put it into this.step");
    await expect(order.invoke("find", { cls: "u.Order" })).rejects.toThrow("not of this package");
  });
});

it("infinity sorts as a number, as a stored and as an initial value", async () => {
  class Lease extends OaaSObject {
    static indexes = { byEnd: index("end") };
    end = Infinity;
    endAt(end: number): void {
      this.end = end;
    }
  }
  expose(Lease, { endAt: {} });
  const world = new TestWorld({ "t.Lease": Lease });
  for (const end of [Infinity, -Infinity, 7])
    await world.object("t.Lease", `at${end}`).invoke("endAt", end);
  await world.object("t.Lease", "unset").set("other", 1);
  const { items } = await world.query("t.Lease", "byEnd", { where: { end: { gt: 5 } } });
  expect(items.map(({ fields }) => fields["end"])).toEqual([7, Infinity, Infinity]);
});

it("an index that names a migration has the migrated values of old objects", async () => {
  class Product extends OaaSObject {
    static migrations: Migration[] = [({ title }) => ({ name: title as string })];
    static indexes = { byName: index("name", { migrations: 1 }) };
    name = "";
  }
  const world = new TestWorld({ "t.Product": Product });
  await world.object("t.Product", "tea").set("title", "Tea");
  const { items } = await world.query("t.Product", "byName", { where: { name: "Tea" } });
  expect(items).toMatchObject([{ id: "tea", fields: { name: "Tea" } }]);
  const indexes = indexesOf(Product);
  const methods = [{ name: "a", stateless: false, readonly: false }];
  expect(parseCodeReport(encodeCodeReport({ methods, indexes }))).toMatchObject({
    indexes: [{ migrations: 1 }],
  });
});

describe("the indexes of a class", () => {
  it("reach the operator, with null for an initial value that depends on the time", () => {
    const indexes = indexesOf(Order);
    expect(indexes).toEqual([
      { name: "byDue", fields: ["state", "due"], initial: ['"not: päid"', "null"] },
    ]);
    const methods = ["a", "b"].map((name) => ({ name, stateless: false, readonly: false }));
    expect(parseCodeReport(encodeCodeReport({ methods, indexes }))).toMatchObject({
      methods,
      indexes,
    });
  });

  it("have null for an initial value that is usually the same", () => {
    let made = 0;
    class Trial {
      static indexes = { byGroup: index("group") };
      group = (made += 1) % 50 === 0 ? "test" : "control";
    }
    expect(indexesOf(Trial)).toMatchObject([{ initial: ["null"] }]);
  });

  it.each([
    [{ a: index("missing") }, "which is not a field"],
    [{ a: index("rows") }, "which is not a text"],
    [{ a: index("big") }, "which is not a text"],
    [{ a: index("big", { migrations: 1 }) }, "a whole number from 0 to 0"],
    [{ a: index() }, "1 to 4 different fields"],
    [[index("big")], "give each index a name"],
  ])("refuse %j", (indexes, message) => {
    class Wrong {
      static indexes = indexes;
      rows = new Table();
      big = 0n;
    }
    expect(() => indexesOf(Wrong)).toThrow(message);
  });
});
