import { expect, it } from "@jest/globals";

import { decodeClockAnswer, encodeAnswer, encodeClockAnswer } from "./frames.ts";

it.each([1_800_086_400_000, undefined])("carries the confirmed time %s", (confirmedMs) => {
  const reading = { wallMs: 1_800_000_000_000, confirmedMs };
  expect(decodeClockAnswer(encodeClockAnswer(reading))).toEqual(reading);
});

it("finds no reading in the answer of a member that gives none", () => {
  const answer = encodeAnswer({ isResigned: false, disk: "room" }, false);
  expect(decodeClockAnswer(answer)).toBeUndefined();
});
