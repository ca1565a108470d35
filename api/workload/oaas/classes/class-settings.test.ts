import { describe, expect, it } from "@jest/globals";

import { encodeClassSettings, hasAllowRules, parseClassSettings } from "./class-settings.ts";

describe("parseClassSettings", () => {
  it.each<[string, string, object | undefined, boolean]>([
    ["an empty text", "", {}, false],
    ["a class without settings", "{}", {}, false],
    ["a key without its defaults", '{"keys":[{"name":"a"}]}', { keys: [{ name: "a" }] }, false],
    ["an unknown field", '{"future":1}', { future: 1 }, false],
    ["an unknown value", '{"consistency":"Future"}', { consistency: "Future" }, false],
    ["a rule", '{"allow":{"call":"true"}}', { allow: { call: "true" } }, true],
    ["empty rules", '{"allow":{}}', { allow: {} }, true],
    ["rules that are null", '{"allow":null}', { allow: null }, true],
    ["truncated JSON", '{"allow":', undefined, true],
    ["white space", " ", undefined, true],
    ["null", "null", undefined, true],
    ["an array", "[]", undefined, true],
    ["a number", "1", undefined, true],
    ["a string", '"{}"', undefined, true],
  ])("parses %s, and tells whether the class has rules", (_name, json, want, hasRules) => {
    const settings = parseClassSettings(json);
    expect(settings).toEqual(want);
    expect(hasAllowRules(settings)).toBe(hasRules);
  });
});

describe("encodeClassSettings", () => {
  it("encodes absent settings as an empty object", () => {
    expect(encodeClassSettings(undefined)).toBe("{}");
  });

  it("keeps the order of keys and adds no white space", () => {
    expect(encodeClassSettings({ ttlSeconds: 5, allow: {}, consistency: "Strong" })).toBe(
      '{"ttlSeconds":5,"allow":{},"consistency":"Strong"}',
    );
  });
});
