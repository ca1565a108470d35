import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";

import { NOTHING_SENT, RestoredObjects } from "./restored-objects.ts";

/** An attempt has completed a and b, and has written d of its next part. */
function interrupted(): RestoredObjects {
  const restored = new RestoredObjects();
  const plan = restored.plan(NOTHING_SENT, ["a", "b"], false);
  assert(plan !== undefined, "the first attempt is accepted");
  for (const id of plan.missing) restored.noteWritten(id);
  restored.complete(plan.after, ["a", "b"]);
  restored.noteWritten("d");
  return restored;
}

it("keeps only the ids of an unfinished part", () => {
  expect(interrupted().size).toBe(1);
});

it("lets a later attempt write only the missing objects, also in other parts", () => {
  const restored = interrupted();
  const first = restored.plan(NOTHING_SENT, ["a"], false);
  assert(first !== undefined, "the same objects are accepted");
  restored.complete(first.after, ["a"]);
  const second = restored.plan(first.after, ["b", "c", "d", "e"], true);
  expect([first.missing, second?.missing]).toEqual([new Set(), new Set(["c", "e"])]);
});

it.each([[["a", "c", "d"]], [["a"]]])("refuses an attempt that sends %j", (ids) => {
  expect(interrupted().plan(NOTHING_SENT, ids, true)).toBeUndefined();
});
