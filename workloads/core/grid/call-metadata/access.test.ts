import { expect, it } from "@jest/globals";

import { mayCall } from "./access.ts";

it.each<[string, string | undefined, boolean]>([
  ["Public", undefined, true],
  ["", undefined, true],
  ["Internal", undefined, false],
  ["Internal", "shop.eu.Order", true],
  ["Internal", "shop.eu.Cart", true],
  ["Internal", "shop.us.Order", false],
  ["Internal", "shop.Order", false],
  ["Private", "shop.eu.Cart", true],
  ["Private", "shop.eu.Order", false],
  ["Secret", "shop.eu.Order", false],
])("a %s function of shop.eu.Cart, called by %s: %s", (access, caller, allowed) => {
  expect(mayCall(access, "shop.eu.Cart", caller)).toBe(allowed);
});
