import { expect, it } from "@jest/globals";

import { TombstoneIndex } from "./tombstone-index.ts";

it("gives the due objects by their latest entry, earliest first, past those to keep", () => {
  const index = new TombstoneIndex();
  const times = { later: 17, atCut: 16, kept1: 1, kept2: 2, first: 9, renewed: 3, purged: 4 };
  for (const [id, time] of Object.entries(times)) index.set(id, time);
  index.set("renewed", 2 ** 52);
  index.set("purged", undefined);
  const keeps = (id: string): boolean => id.startsWith("kept");
  expect(index.due(16, 10, keeps)).toEqual(["first", "atCut"]);
});

it("passes the objects to keep in bounded steps, and misses none that comes meanwhile", () => {
  const index = new TombstoneIndex();
  for (let time = 1; time <= 5; time += 1) index.set(`kept${time}`, time);
  const step = () => index.due(9, 2, (id) => id.startsWith("kept"));
  expect([step(), step()]).toEqual([undefined, undefined]);
  index.set("late", 4);
  index.set("early", 0);
  expect(step()).toEqual(["early"]);
  index.set("early", undefined);
  expect([step(), step(), step()]).toEqual([undefined, undefined, ["late"]]);
  index.set("late", undefined);
  expect(step()).toEqual([]);
  expect(index.due(9, 2, () => false)).toEqual(["kept1", "kept2"]);
});
