import { describe, expect, it } from "@jest/globals";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";

import { entryValueOfJson, isEntryValue } from "./entry-values.ts";

const LARGEST = "9223372036854775807";

describe("isEntryValue", () => {
  it.each<[KeyType, readonly string[], readonly string[]]>([
    ["String", ["", "true", "a\u{1f600}"], []],
    ["Integer", ["0", "-7", LARGEST, `-9223372036854775808`], ["", "1.0", "+1", "01", "-0", " 1"]],
    ["Integer", [], ["9223372036854775808", "-9223372036854775809", "1e3", '"1"']],
    ["Double", ["0", "-0.5", "1e-3", "12"], ["", ".5", "1.", "NaN", "Infinity", "1e999", "0x1"]],
    ["Boolean", ["true", "false"], ["", "True", "1", '"true"']],
    ["Json", ["null", "[1, 2]", '"a"', " {} "], ["", "{a: 1}", "undefined"]],
    ["Counter", ["9007199254740991"], ["9007199254740993", "1.5"]],
    ["Map", ["{}"], ["[]", "null", "1"]],
  ])("%s takes %j, not %j", (type, right, wrong) => {
    for (const text of right)
      expect([text, isEntryValue(type, utf8Encode(text))]).toEqual([text, true]);
    for (const text of wrong)
      expect([text, isEntryValue(type, utf8Encode(text))]).toEqual([text, false]);
  });

  it("takes bytes that are no text for Bytes alone", () => {
    const bytes = new Uint8Array([0xff, 0xfe]);
    expect(isEntryValue("Bytes", bytes)).toBe(true);
    expect(isEntryValue("String", bytes)).toBe(false);
    expect(isEntryValue("Json", bytes)).toBe(false);
  });
});

describe("entryValueOfJson", () => {
  it.each<[KeyType, string, string | undefined]>([
    ["String", '"a\\n"', "a\n"],
    ["String", "a", undefined],
    ["Integer", ` ${LARGEST} `, LARGEST],
    ["Integer", '"1"', undefined],
    ["Double", "0.5", "0.5"],
    ["Boolean", "false", "false"],
    ["Json", '{"a": 1}', '{"a": 1}'],
    ["Bytes", '"aGk="', "hi"],
    ["Bytes", '"aGk"', undefined],
    ["Bytes", "1", undefined],
    ["Counter", "5", "5"],
    ["Map", '{"a": 1}', '{"a": 1}'],
    ["CrdtMap", "{}", undefined],
    ["File", '"a"', undefined],
  ])("%s of %s", (type, json, want) => {
    const bytes = entryValueOfJson(type, json);
    expect(bytes === undefined ? undefined : utf8Decode(bytes)).toBe(want);
  });
});
