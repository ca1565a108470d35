import { expect, it } from "@jest/globals";

import { renderUnsupportedPage, unsupportedFieldsOf } from "./unsupported.ts";

const leaf = (description: string) => ({ type: "string", description });

it("names the highest field that the table does not cover, also inside a list", () => {
  const item = { properties: { name: leaf("n"), names: leaf("several") } };
  const spec = {
    properties: {
      whole: { properties: { a: leaf("a") } },
      list: { type: "array", items: item },
      other: { description: "all of it", properties: { b: leaf("b") } },
    },
  };
  expect(unsupportedFieldsOf(spec, ["list[].name", "whole"])).toEqual([
    { path: "list[].names", description: "several" },
    { path: "other", description: "all of it" },
  ]);
});

it("refuses a kind whose table it does not know", () => {
  const crd = { spec: { names: { kind: "Widget" } } };
  expect(() => renderUnsupportedPage([crd])).toThrow("add the table of Widget");
});
