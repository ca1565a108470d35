import { expect, it } from "@jest/globals";

import { givingWayMessage, parseConflict, renderConflict } from "./conflict.ts";

const text = '"x [release=a:b effects=no]" waits';
const refusal = (turn: string, hasEffects = false) =>
  renderConflict({ text, releases: [{ turn, admit: "p" }], hasEffects, isReported: false });

it("giving way names each turn of its refusals once", () => {
  expect(
    parseConflict(givingWayMessage([refusal("s"), refusal("t"), refusal("s")], false)),
  ).toEqual({
    text,
    releases: ["s", "t"].map((turn) => ({ turn, admit: "p" })),
    hasEffects: false,
    isReported: true,
  });
});

it.each([
  [true, false],
  [false, true],
])("reports effects: own %s, of descendants %s", (own, below) => {
  expect(parseConflict(givingWayMessage([refusal("t", below)], own)).hasEffects).toBe(true);
});

it("one refusal of wait-die restarts the whole chain", () => {
  expect(parseConflict(givingWayMessage([refusal("t"), "is locked"], false)).releases).toEqual([]);
});
