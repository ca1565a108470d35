import { expect, it } from "@jest/globals";

import { printable, printableLines } from "./printable.ts";

it.each([
  ["a color", "\u001b[31mred", "\\u001b[31mred"],
  ["a C1 control and DEL", "\u009b2J\u007f", "\\u009b2J\\u007f"],
  ["line ends", "a\r\nb\u2028", "a\\r\\nb\\u2028"],
  ["a right-to-left override", "a\u202eb", "a\\u202eb"],
  ["ordinary text", 'é 日本 👩‍👧 "\\', 'é 日本 👩‍👧 "\\'],
])("prints %s as text", (_what, given, want) => {
  expect(printable(given)).toBe(want);
  expect(JSON.parse(printableLines(JSON.stringify([given], undefined, 2)))).toEqual([given]);
});

it("keeps the lines of a stack trace, but no lone carriage return", () => {
  expect(printableLines("a\r\n\tb\rc")).toBe("a\n\tb\\rc");
});
