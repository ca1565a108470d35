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
  expect(index.due(16, 1, keeps)).toEqual(["first"]);
});
