// Sources in ConfigMaps: found, missing, too large.
import { describe, expect, it } from "@jest/globals";

import { missingSource, sourceOf, sourceProblems } from "./source.ts";

const configMapKeyRef = { name: "cart", key: "cart.ts" };
const fn = { name: "Cart.code", provision: { code: { configMapKeyRef } } };
const sources = (text: string) => new Map([["cart/cart.ts", text]]);

describe("a source in a ConfigMap", () => {
  it("is what the key holds", () => {
    expect(sourceOf(fn.provision.code, sources("code"))).toBe("code");
    expect(missingSource([fn], sources("code"))).toBeUndefined();
    expect(sourceProblems(fn, sources("code"), "f")).toEqual([]);
  });

  it("that is missing is named with its label", () => {
    expect(missingSource([{ name: "a" }, fn], new Map())).toEqual({
      reason: "NotFound",
      path: "spec.functions[1].provision.code.configMapKeyRef",
      message: "there is no ConfigMap cart with the label oaas.io/class-source and the key cart.ts",
    });
  });

  it.each([0, 131_073])("of %d characters is refused", (length) => {
    const [problem] = sourceProblems(fn, sources("x".repeat(length)), "f");
    expect(problem?.message).toBe(`the source has ${length} characters, not 1 to 131072`);
  });
});
