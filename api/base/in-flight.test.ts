import { expect, it } from "@jest/globals";

import { InFlight } from "./in-flight.ts";

it("InFlight keeps the order of a Map, and may change while it is iterated", () => {
  const calls = new InFlight<number, string>();
  for (const id of [1, 2, 3]) calls.set(id, `call ${id}`);
  calls.set(1, "again");
  const seen = [];
  for (const [id, call] of calls) {
    seen.push(call);
    if (id === 1) calls.delete(2);
    if (id === 3) calls.set(4, "late");
  }
  expect(seen).toEqual(["again", "call 3", "late"]);
  expect([calls.delete(2), calls.delete(3), calls.get(3), calls.size]).toEqual([
    false,
    true,
    undefined,
    2,
  ]);
  calls.clear();
  expect([...calls.values()]).toEqual([]);
});
