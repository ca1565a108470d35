import { expect, it } from "@jest/globals";

import { chooseDueCalls } from "./due-calls.ts";

/** Each id begins with its object. */
const DUE = ["a1", "a2", "b1", "a3", "c1"].map((id, atMs) => ({ id, atMs, object: id[0] ?? "" }));

it.each([
  ["one call per object", 9, 9, [], ["a1", "b1", "c1"]],
  ["no more than there are places", 2, 9, [], ["a1", "b1"]],
  ["only among the entries that may be read", 9, 2, [], ["a1"]],
  ["past calls that may not start", 2, 9, ["a1", "b1"], ["a2", "c1"]],
])("the queue chooses %s", (_what, places, listedMax, blocked: readonly string[], want) => {
  const chosen = chooseDueCalls(DUE, {
    places,
    listedMax,
    mayStart: ({ id }) => !blocked.includes(id),
  });
  expect(chosen.map(({ id }) => id)).toEqual(want);
});
