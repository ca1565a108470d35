import { expect, it } from "@jest/globals";

import { randomText } from "./random-text.ts";

it("texts have their full length and differ, also across refills", () => {
  const texts = Array.from({ length: 2_000 }, () => randomText(12));
  expect(new Set(texts.map(({ length }) => length))).toEqual(new Set([16]));
  expect(new Set(texts).size).toBe(texts.length);
});
