import { expect, it } from "@jest/globals";

import { classSettings, classState, isProtected, type ClassSpec } from "./class-settings.ts";

function specOf(resolvedClassJson: string): ClassSpec {
  return { collection: "shop.Cart", resolvedClassJson };
}

it.each([
  ["", false],
  ['{"consistency":"Strong"}', false],
  ['{"allow":{}}', true],
  ['{"allow":{},"keys":1}', true],
])("the class %j is protected: %s", (json, expected) => {
  expect(isProtected(specOf(json))).toBe(expected);
});

it.each(['{"allow":', "null", "[]"])("protects the unreadable class %j and refuses it", (json) => {
  const spec = specOf(json);
  expect(isProtected(spec)).toBe(true);
  expect(() => classSettings(spec)).toThrow("as a JSON object");
  expect(() => classState(spec)).toThrow("as a JSON object");
});

it("parses the settings and derives the state once per generation", () => {
  const spec = specOf('{"ttlSeconds":2}');
  const settings = classSettings(spec);
  const state = classState(spec);
  expect(state?.ttlMs).toBe(2000);
  expect(classSettings(spec)).toBe(settings);
  expect(classState(spec)).toBe(state);
  expect(classState(specOf('{"ttlSeconds":3}'))?.ttlMs).toBe(3000);
});
