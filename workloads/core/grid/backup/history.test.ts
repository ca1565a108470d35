import { expect, it } from "@jest/globals";

import { historyOf, outdatedIn, type BackupManifest } from "./index.ts";

const OWNER = { cluster: "c", namespace: "shop", name: "nightly" };
const CART = { name: "cart", stores: [["a", "b"], ["c"]] };
const NOTE = { name: "note", stores: [["n"]] };

type Origins = Parameters<typeof historyOf>[1];

function backup(id: string, origins: Origins): BackupManifest {
  const shape = { collection: "", shardType: "Mst", partitioning: "", partitions: 0, files: [] };
  const collections = origins.map((one) => ({ ...shape, ...one }));
  const history = { name: "old", owner: OWNER };
  return { format: 1, id, startedAt: "", finishedAt: "", program: "", history, collections };
}

const EXISTING = [backup("20260301T000000Z", [CART, NOTE]), backup("20260302T000000Z", [CART])];

it.each<[string, Origins]>([
  ["one replica was replaced", [{ ...CART, stores: [["a", "x"], ["c"]] }]],
  ["a partition was added", [{ ...CART, stores: [...CART.stores, ["x"]] }]],
  ["a class was added", [CART, { name: "mail", stores: [["x"]] }]],
])("a history continues when %s", (_name, origins) => {
  expect(historyOf(OWNER, origins, EXISTING).name).toBe("old");
});

it.each<[string, Origins, object]>([
  ["a partition lost its stores", [{ ...CART, stores: [["a", "b"], ["x"]] }], {}],
  ["a class of an older backup is new", [CART, { ...NOTE, stores: [["x"]] }], {}],
  ["no class is the same", [{ name: "mail", stores: [["x"]] }], {}],
  ["the volumes were cloned to another cluster", [CART], { cluster: "d" }],
  ["another OdgmBackup runs", [CART], { name: "hourly" }],
])("a new history begins when %s", (_name, origins, change) => {
  expect(historyOf({ ...OWNER, ...change }, origins, EXISTING).name).toMatch(/^[0-9a-f]{12}$/);
});

it("pruning keeps the last backup of a class that later backups leave out", () => {
  const both = backup("20260228T000000Z", [CART, NOTE]);
  const newest = backup("20260303T000000Z", [CART]);
  expect(outdatedIn([newest, both, ...EXISTING], 1)).toEqual([both.id, "20260302T000000Z"]);
});
