import { expect, it } from "@jest/globals";

import { Places } from "./places.ts";

/** Takes every place that the class may have, and returns their number. */
function fill(places: Places, cls: string, classCount: number): number {
  let count = 0;
  for (; places.free(cls, classCount) > 0; count += 1) places.take(cls);
  return count;
}

it("a class that is alone has exactly the limit", () => {
  const places = new Places(64);
  expect(fill(places, "a", 1)).toBe(64);
  places.release("a");
  expect(fill(places, "a", 1)).toBe(1);
});

it("each class gets its share although another has taken all places", () => {
  const places = new Places(64);
  expect(["a", "b", "c"].map((cls) => fill(places, cls, 4))).toEqual([64, 16, 16]);
  places.release("a");
  places.release("b");
  expect(["a", "b"].map((cls) => fill(places, cls, 4))).toEqual([0, 1]);
  expect(fill(places, "d", 100)).toBe(1);
});
