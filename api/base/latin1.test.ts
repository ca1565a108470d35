import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { latin1Text, newLatin1Text, putAscii } from "./latin1.ts";

const expected = (bytes: Uint8Array) =>
  Array.from(bytes, (one) => String.fromCharCode(one)).join("");

it("every part of any bytes becomes one character per byte", async () => {
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 300, size: "max" }),
    fc.uint8Array({ max: 0x7f, maxLength: 300, size: "max" }),
  );
  await fc.assert(
    fc.property(bytes, fc.nat(), fc.nat(), (all, one, other) => {
      const [start = 0, end = 0] = [one, other]
        .map((at) => at % (all.length + 1))
        .sort((a, b) => a - b);
      const text = expected(all.subarray(start, end));
      const texts = [latin1Text, latin1Text, newLatin1Text].map((read) => read(all, start, end));
      expect(texts).toEqual([text, text, text]);
    }),
  );
});

it("texts that share a slot of the cache are never taken for each other", () => {
  // Many more texts than slots, with common prefixes and few lengths.
  const all = Array.from({ length: 20_000 }, (_, at) => `key-${at}`);
  const read = (text: string) => latin1Text(Uint8Array.from(text, (one) => one.charCodeAt(0)));
  expect(all.map(read)).toEqual(all);
  expect(all.toReversed().map(read)).toEqual(all.toReversed());
});

it("converts more bytes than a call takes arguments", () => {
  const bytes = Uint8Array.from({ length: 200_000 }, (_, at) => at);
  expect(latin1Text(bytes)).toBe(expected(bytes));
});

it.each([0, 1, 12, 13, 200])("writes %i ASCII characters and nothing beside them", (length) => {
  const bytes = new Uint8Array(length + 2).fill(1);
  expect(putAscii(bytes, 1, "a".repeat(length))).toBe(true);
  expect(expected(bytes)).toBe(`\u0001${"a".repeat(length)}\u0001`);
});

it.each(["\u0080", "ü", "€", "😀", "\ud800"])("refuses a text with %j at any place", (other) => {
  for (const text of [other, `${other}${"a".repeat(20)}`, `${"a".repeat(20)}${other}`]) {
    const bytes = new Uint8Array(text.length + 4);
    expect(putAscii(bytes, 0, text)).toBe(false);
    expect([...bytes.subarray(text.length)]).toEqual([0, 0, 0, 0]);
  }
});
