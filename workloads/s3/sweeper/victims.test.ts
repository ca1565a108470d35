import { expect, it } from "@jest/globals";

import { planVictims } from "./victims.ts";

it.each([
  { live: [], isShort: true, want: [] },
  { live: [1], isShort: false, want: [] },
  { live: [1], isShort: true, want: [1] },
  { live: [75, 74, 100], isShort: true, want: [74] },
  { live: [30, 10, 20], isShort: false, want: [10, 20] },
  { live: [30, 10, 20, 100, 100, 100, 100], isShort: false, want: [] },
])("of segments with $live percent, short $isShort, empties $want", ({ live, isShort, want }) => {
  const sealed = live.map((liveBytes) => ({ name: `s${liveBytes}`, sizeBytes: 100, liveBytes }));
  expect(planVictims(sealed, isShort).map(({ liveBytes }) => liveBytes)).toEqual(want);
});
