import { expect, it } from "@jest/globals";

import { encodeExactJson, parseExactJson } from "./exact-json.ts";

it.each([
  "9007199254740993",
  "[-9223372036854775808,18446744073709551615,9007199254740991,null]",
  '{"9007199254740993":"\\" 9007199254740993 \\\\","__proto__":9007199254740993}',
  '{"a":{"b":[0.1234567890123456,1e+300,9007199254740993]}}',
])("%s keeps every digit", (text) => {
  expect(encodeExactJson(parseExactJson(text))).toBe(text);
});

it("only integers that a number cannot hold become bigint", () => {
  const text = '[9007199254740991, 9007199254740993, "9007199254740993"]';
  expect(parseExactJson(text)).toEqual([2 ** 53 - 1, 2n ** 53n + 1n, "9007199254740993"]);
});

it("leaves out undefined members beside a bigint", () => {
  expect(encodeExactJson({ a: undefined, b: [undefined, 1n] })).toBe('{"b":[null,1]}');
});
