import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { hrefOf, parseRoute } from "./routes.ts";

it("carries any text through an address", async () => {
  const text = fc.oneof(fc.string({ minLength: 1 }), fc.string({ minLength: 1, unit: "binary" }));
  const property = fc.property(text, text, (id, prefix) => {
    const { hash } = new URL(hrefOf(["objects", id], { prefix }), "http://127.0.0.1");
    expect(parseRoute(hash)).toEqual({ path: ["objects", id], query: { prefix } });
  });
  await fc.assert(property, { seed: 1 });
});

it("reads a percent sign that was typed into the address", () => {
  expect(parseRoute("#/objects/100%").path).toEqual(["objects", "100%"]);
});
