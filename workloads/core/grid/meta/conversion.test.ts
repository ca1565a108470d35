import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSpecSchema, SlotMoveSchema, SlotMoveState } from "#api/gen/oaas-admin_pb.ts";

import { checkSpec, checkTransition } from "./index.ts";

/** Two partitions on two members. `founders` has one word per partition, empty for none. */
function spec(shardType: string, founders: readonly string[], stores = ["a", "b"]): CollectionSpec {
  return create(CollectionSpecSchema, {
    collection: "shop.Cart",
    partitioning: "Hashed",
    hashVersion: 1,
    shardType,
    persistent: true,
    members: stores.map((incarnation, ordinal) => ({
      id: BigInt(ordinal + 1),
      ordinal,
      incarnation,
    })),
    partitions: founders.map((founder, partition) => ({
      partition,
      members: [BigInt(partition + 1)],
      founders: founder === "" ? [] : [founder],
      unslotted: partition === 1 && founder === "",
    })),
    slots: [
      { first: 0, last: 2047, partition: 0 },
      { first: 2048, last: 4095, partition: 1 },
    ],
  });
}

const none = spec("Basic", ["", ""]);
const half = spec("Basic", ["a", ""]);
const all = spec("Basic", ["a", "b"]);
const raft = spec("Raft", ["a", "b"]);
const slots = [{ first: 0, last: 0 }];
const move = create(SlotMoveSchema, { id: 1n, to: 1, slots, state: SlotMoveState.COPYING });

it.each([
  ["the first mark", none, half],
  ["the mark of a partition that got its slots by moves", half, all],
  ["the change of the type", all, raft],
  ["the end of a mark with its store", half, spec("Basic", ["", ""], ["new", "b"])],
])("accepts %s", (_name, current, wanted) => {
  expect(checkSpec(wanted) ?? checkTransition(current, wanted)).toBeUndefined();
});

it.each([
  ["a founder that is not the owner", none, spec("Basic", ["b", ""]), "only its owner"],
  ["data that is not persistent", none, { ...half, persistent: false }, "not persistent"],
  ["a slot move", half, { ...half, moves: [move] }, "slots move"],
  ["a mark that is taken back", half, none, "cannot be undone"],
  ["Raft before the last mark", half, raft, "partition 1 has not been converted"],
  ["another founder", all, spec("Raft", ["b", "b"]), "cannot be undone"],
  ["the way back", raft, all, "from Raft to Basic"],
  ["Mst", none, spec("Mst", ["", ""]), "from Basic to Mst"],
])("refuses %s", (_name, current, wanted, text) => {
  expect((checkSpec(wanted) ?? checkTransition(current, wanted))?.message).toContain(text);
});
