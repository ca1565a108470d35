// Schemas, tables, migrations and durable methods, alike in TestWorld, `oaas dev` and a cluster.
import { describe, expect, it } from "@jest/globals";

import { isOaaSError } from "#workloads/sdk/classes/index.ts";

import { until, type Place } from "./everywhere.ts";

/** Wire id of the class in ledger-source.ts. */
export const LEDGER = "suite.Ledger";

interface Shown {
  readonly name: string;
  readonly size: number;
  readonly rows: readonly { readonly key: string; readonly value: unknown }[];
}

const keyOf = (at: number): string => String(at).padStart(12, "0");

/** Declares the tests. */
export function describeLedger(place: Place): void {
  describe("input", () => describeInput(place));
  describe("tables", () => describeTables(place));
  describe("migrations", () => describeMigrations(place));
  describe("durable methods", () => describeDurable(place));
}

function ledgerOf(place: Place, id: string) {
  const object = place.object(id, LEDGER);
  const show = async (options?: object): Promise<Shown> =>
    (await object.invoke("show", options)) as Shown;
  const keys = async (options: object) => (await show(options)).rows.map(({ key }) => key);
  return { object, show, keys };
}

function describeInput(place: Place): void {
  it("gives the method the schema's output, and names the path of a violation", async () => {
    const { object } = ledgerOf(place, "checked");
    expect(await object.invoke("check", { cents: 1 })).toEqual({ cents: 1, failAt: [] });
    await expect(object.invoke("check", { cents: 0 })).rejects.toThrow(
      /^argument\.cents: must be positive$/,
    );
  });
}

function describeTables(place: Place): void {
  it("keep the types of rows, also of one that is changed in place", async () => {
    const { object, show } = ledgerOf(place, "A@b/é rows");
    expect(await object.invoke("append", [new Date(0), new Set([1n])])).toEqual([0, 1].map(keyOf));
    await object.invoke("tag", keyOf(1));
    expect((await show()).rows.map(({ value }) => value)).toEqual([
      new Date(0),
      new Set([1n, "tag"]),
    ]);
    expect(await object.get(`rows/${keyOf(0)}`)).toEqual(new Date(0));
    expect(await object.getAll()).toEqual({ name: "unnamed" });
  });

  it("list by prefix, bounds and direction, and show a method its own writes", async () => {
    const { object, keys } = ledgerOf(place, "ranges");
    await object.invoke("edit", { set: ["a", "a/1", "a/2", "b", "é"].map((key) => [key, 1]) });
    expect(await keys({ prefix: "a/" })).toEqual(["a/1", "a/2"]);
    expect(await keys({ start: "a/2", end: "é" })).toEqual(["a/2", "b"]);
    expect(await keys({ end: "b", reverse: true, limit: 2 })).toEqual(["a/2", "a/1"]);
    expect(await keys({ start: "b", end: "a" })).toEqual([]);
    const edit = {
      set: [
        ["b", 2],
        ["0", 2],
      ],
      remove: ["a", "a/1", "none"],
    };
    await expect(object.invoke("edit", { ...edit, fail: true })).rejects.toThrow("not now");
    expect(await keys({ limit: 1 })).toEqual(["a"]);
    expect(await object.invoke("edit", edit)).toEqual([4, ["0", "a/2"]]);
    expect(await keys({})).toEqual(["0", "a/2", "b", "é"]);
  });

  it("list more rows than a page has, in both directions", async () => {
    const { object, keys } = ledgerOf(place, "pages");
    await object.invoke("fill", 2_100);
    const all = Array.from({ length: 2_100 }, (_, at) => keyOf(at));
    expect(await keys({})).toEqual(all);
    expect(await keys({ reverse: true, limit: 1_500 })).toEqual(all.toReversed().slice(0, 1_500));
  }, 60_000);

  it.each([undefined, "heir"])("are deleted with their object (send to %s)", async (tell) => {
    const { object, show } = ledgerOf(place, `closed-${tell}`);
    await object.invoke("fill", 3);
    await object.invoke("close", tell);
    expect(await object.get(`rows/${keyOf(2)}`)).toBeUndefined();
    await object.invoke("append", ["again"]);
    expect(await show()).toMatchObject({ size: 1, rows: [{ key: keyOf(0), value: "again" }] });
  });
}

function describeMigrations(place: Place): void {
  it("rename a field and turn another into a table, stored by the first write", async () => {
    const { object, show } = ledgerOf(place, "old");
    await object.setMany({ title: "tea", rows: [new Date(0)] });
    const first = { key: keyOf(0), value: new Date(0) };
    expect(await show()).toEqual({ name: "tea", size: 1, rows: [first] });
    expect(await object.get("title")).toBe("tea");
    await object.invoke("append", ["new"]);
    expect(await object.getAll()).toEqual({ name: "tea" });
    expect(await show()).toEqual({
      name: "tea",
      size: 2,
      rows: [first, { key: keyOf(1), value: "new" }],
    });
  });

  it("store a field of 430 KiB as rows over several calls", async () => {
    const { object, show } = ledgerOf(place, "long");
    const lines = Array.from({ length: 10_000 }, (_, at) => String(at).padEnd(41, "x"));
    await object.set("rows", lines);
    for (let call = 0; call < 3; call += 1) await object.invoke("append", [call]);
    expect(await object.get(`rows/${keyOf(9_999)}`)).toBe(lines.at(-1));
    expect(await show({ reverse: true, limit: 1 })).toMatchObject({
      size: 10_003,
      rows: [{ value: 2 }],
    });
  }, 60_000);
}

function describeDurable(place: Place): void {
  const failAt = ["provider", "end"];
  const expectPaidOnce = async (id: string): Promise<unknown> => {
    const keys = (await ledgerOf(place, id).object.invoke("charges")) as string[];
    // The provider failed once, and then saw the same key again.
    expect(keys).toEqual([expect.any(String), keys[0]]);
    const receipt = { key: keys[0], at: new Date(0) };
    expect((await ledgerOf(place, id).show()).rows).toEqual([{ key: keyOf(0), value: receipt }]);
    expect((await ledgerOf(place, `${id}-bank`).show()).size).toBe(1);
    return receipt;
  };

  it("are retried, with one key, one nested call and one row", async () => {
    const receipt = await ledgerOf(place, "A@b/é pay").object.invoke("pay", { cents: 5, failAt });
    expect(receipt).toEqual(await expectPaidOnce("A@b/é pay"));
  }, 60_000);

  it("are retried when another method calls them", async () => {
    const order = { to: "callee", cents: 5, failAt };
    const receipt = await ledgerOf(place, "caller").object.invoke("payOther", order);
    expect(receipt).toEqual(await expectPaidOnce("callee"));
  }, 60_000);

  it("are retried after a send", async () => {
    const { object, show } = ledgerOf(place, "sent");
    await object.invoke("payLater", { cents: 5, failAt });
    await until(place, "the payment", async () => (await show()).size === 1);
    await expectPaidOnce("sent");
  }, 60_000);

  it("end with an OaaSError or a violation, and give each call its own key", async () => {
    const { object, show } = ledgerOf(place, "declined");
    for (let call = 0; call < 2; call += 1) {
      expect(await object.invoke("pay", { cents: 101 }).catch(isOaaSError)).toBe(true);
    }
    await expect(object.invoke("pay", { cents: 0 })).rejects.toThrow("must be positive");
    const keys = (await object.invoke("charges")) as string[];
    expect([keys.length, new Set(keys).size, (await show()).size]).toEqual([2, 2, 0]);
  });

  it("are the only ones with steps", async () => {
    const wrong = ledgerOf(place, "plain").object.invoke("stepWrongly");
    await expect(wrong).rejects.toThrow("put @method({ durable: true }) on stepWrongly");
  });
}
