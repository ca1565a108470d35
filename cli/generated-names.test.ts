import { expect, it } from "@jest/globals";
import { build } from "esbuild";

import { refuseRenaming, renameWarnings, renamingWarning, servedName } from "./generated-names.ts";

const cls = (name: string, source: string) => ({ name, code: { source } });
const CART = "export default class Cart { limit = Cart.LIMIT }";

it.each(["cart.ts", "src/shopping-cart.ts", "2nd__cart.v2.ts"])(
  "a class without a name in %s has the name that esbuild declares for it",
  async (file) => {
    const stdin = { contents: "export default class {}", sourcefile: file, loader: "ts" } as const;
    const { outputFiles } = await build({ stdin, bundle: true, write: false, format: "esm" });
    expect(outputFiles[0]?.text).toContain(`var ${servedName("default", file)} = class`);
    expect(servedName("Cart", file)).toBe("Cart");
  },
);

it.each(["_Cart", "_b", "Cart2"])("a deploy does not replace %s by Cart", (old) => {
  expect(() => refuseRenaming([cls(old, CART)], [cls("Cart", CART)])).toThrow(
    `class ${old} would be removed, and Cart would start without its objects`,
  );
});

it.each([
  ["keeps the name", cls("_Cart", CART), [cls("_Cart", CART), cls("Order", "")]],
  ["only removes the class", cls("_Cart", CART), []],
  ["replaces a name of the author", cls("Cart2", "class Cart2 {}"), [cls("Cart", CART)]],
])("a deploy that %s is not refused", (_what, before, after) => {
  expect(() => refuseRenaming([before], after)).not.toThrow();
});

it("a warning names the fix for objects under a generated name", () => {
  const isStored = (id: string) => id === "shop._Cart";
  expect(renamingWarning("shop.Cart", isStored)).toContain('@service("_Cart")');
  expect(renamingWarning("shop._Cart", isStored)).toBeUndefined();
});

it("a deploy warns of a rename only if one class goes and another comes", () => {
  const [cart, basket] = [cls("Cart", CART), cls("Basket", CART)];
  expect(renameWarnings([cart], [basket])).toEqual([
    expect.stringMatching(/^if Cart was renamed to Basket, .* pending calls .*@service\("Cart"\)/),
  ]);
  expect(renameWarnings([cart], [cart, basket])).toEqual([]);
  expect(renameWarnings([cart, basket], [cart])).toEqual([]);
});
