import { describe, expect, it, jest } from "@jest/globals";

import { Problem } from "../problem.ts";
import { GatewayClient } from "./gateway.ts";
import { parseObjectName, requireObject } from "./object-name.ts";
import { parseFields, typeChanges } from "./objects.ts";

describe("names of objects", () => {
  it.each([
    ["Cart/anna", { cls: "shop.Cart", id: "anna" }],
    ["till.Cart/anna", { cls: "till.Cart", id: "anna" }],
    ["till.Cart/3/anna", { cls: "till.Cart", partition: "3", id: "anna" }],
    ["Cart/3", { cls: "shop.Cart", id: "3" }],
    ["Cart/A@b/é c", { cls: "shop.Cart", id: "A@b/é c" }],
    ["Cart/1/b/c", { cls: "shop.Cart", partition: "1", id: "b/c" }],
    ["Cart//2026/anna", { cls: "shop.Cart", id: "2026/anna" }],
    ["Cart", { cls: "shop.Cart" }],
  ])("%s in the project shop", (text, want) => {
    expect(parseObjectName(text, "shop")).toEqual(want);
  });

  it.each(["", "/anna", "Cart/", "Cart/1/", "Ca rt/anna"])("refuses %j", (text) => {
    expect(() => parseObjectName(text, "shop")).toThrow("names no object");
  });

  it("asks for the package outside of a project, and for an id where one is needed", () => {
    expect(() => parseObjectName("Cart/anna", undefined)).toThrow("is not known here");
    expect(() => requireObject({ cls: "shop.Cart" })).toThrow(Problem);
  });
});

describe("fields on the command line", () => {
  it("are JSON, or else text", () => {
    const texts = ["count=3", 'items={"tea":1}', "owner=anna=b", "empty="];
    expect(parseFields(texts)).toEqual({
      count: 3,
      items: { tea: 1 },
      owner: "anna=b",
      empty: "",
    });
  });

  it.each([
    ["balance=9007199254740993", "9007199254740993"],
    ['balance={"a":[-9007199254740993]}', "-9007199254740993"],
    ["balance=1e999", "1e999"],
  ])("%s is refused, because the number would change", (text, number) => {
    expect(() => parseFields([text])).toThrow(`field balance: ${number} is too large`);
  });

  it("keep large numbers that are quoted, safe or written with an exponent", () => {
    const texts = ['a="9007199254740993"', "b=9007199254740991", "c=1e30", "d=9007199254740993x"];
    expect(parseFields(texts)).toEqual({
      a: "9007199254740993",
      b: Number.MAX_SAFE_INTEGER,
      c: 1e30,
      d: "9007199254740993x",
    });
  });

  it("cause a warning if they change the type of a stored value", async () => {
    const gateway = new GatewayClient("", undefined);
    const entry = (json: string): object => ({ data: btoa(json) });
    const entries = { old: entry('"a"'), n: entry("1"), gone: entry("1"), none: entry("null") };
    jest
      .spyOn(gateway, "ask")
      .mockResolvedValueOnce(JSON.stringify({ entries }))
      .mockRejectedValueOnce(new Problem("object not found", ""));
    const name = { cls: "shop.Cart", id: "anna" };
    const fields = parseFields(["old=123", "n=2", "gone=null", "none=1", "added=1"]);
    expect(await typeChanges(gateway, name, fields)).toEqual([
      expect.stringMatching(/^field old changed from string to number.*old='"TEXT"'$/),
    ]);
    expect(await typeChanges(gateway, name, fields)).toEqual([]);
  });

  it("a row gets a warning", async () => {
    const gateway = { ask: () => Promise.resolve('{"entries":{}}') } as never;
    expect(await typeChanges(gateway, { cls: "a.B", id: "c" }, { "bids/1": 2 })).toEqual([
      expect.stringContaining("if bids/1 is a row, open feeds"),
    ]);
  });

  it.each(["count", "=3"])("%s is refused", (text) => {
    expect(() => parseFields([text])).toThrow("is no field");
  });
});
