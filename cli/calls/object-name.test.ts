import { describe, expect, it } from "@jest/globals";

import { Problem } from "../problem.ts";
import { parseObjectName, requireObject } from "./object-name.ts";
import { parseFields } from "./objects.ts";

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

  it.each(["count", "=3"])("%s is refused", (text) => {
    expect(() => parseFields([text])).toThrow("is no field");
  });
});
