// The members' reports decide when a retiring Mst replica is released.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import {
  CollectionSpecSchema,
  MemberStatusSchema,
  ShardState,
  StoreState,
} from "#api/gen/oaas-admin_pb.ts";

import { groupsSeen } from "./groups.ts";
import { handoversSeen } from "./handover.ts";
import type { MemberSeen, Observed } from "./observed.ts";

const GENERATION = 5n;
const committed = create(CollectionSpecSchema, {
  generation: GENERATION,
  shardType: "Mst",
  members: [0, 1, 2].map((ordinal) => ({
    id: BigInt(ordinal + 1),
    ordinal,
    incarnation: `i${ordinal}`,
  })),
  partitions: [{ partition: 0, members: [1n, 2n], retiring: [3n] }],
});

type Says = Partial<Pick<ShardStatus, "retired" | "inherited">>;

/** A member that serves partition 0 and reports this status for it. */
function member(ordinal: number, says: Says, generation = GENERATION): MemberSeen {
  const shard = { partition: 0, state: ShardState.READY, ...says };
  const store = { ordinal, incarnation: `i${ordinal}`, storeState: StoreState.READY };
  return {
    kind: "known",
    status: create(MemberStatusSchema, { ...store, generation, shards: [shard] }),
  };
}

const has = { inherited: ["i2"] };
const away: MemberSeen = { kind: "unreachable", message: "no route" };

describe("a retiring replica", () => {
  it.each<[string, readonly MemberSeen[], string]>([
    ["leaves", [member(0, has), member(1, has), member(2, { retired: true })], "leaves"],
    [
      "waits for every remaining replica",
      [member(0, has), member(1, {}), member(2, { retired: true })],
      "hands over to member 1",
    ],
    [
      "waits for a remaining replica that is unreachable",
      [member(0, has), away, member(2, { retired: true })],
      "hands over to member 1",
    ],
    [
      "waits until its events are delivered",
      [member(0, has), member(1, has), member(2, {})],
      "has events to hand out",
    ],
    [
      "is not dropped while it is unreachable",
      [member(0, has), member(1, has), away],
      "has not handed it over and does not answer: no route",
    ],
  ])("%s", (name, seen, says) => {
    // The functions under test read only the members.
    const observed = { members: new Map(seen.entries()) } as unknown as Observed;
    const groups = groupsSeen(observed, committed, 1);
    expect(groups[0]).toMatchObject({ settled: false, message: `member 2 ${says}` });
    const { over } = handoversSeen(observed, committed, groups);
    expect(over.get(0)).toEqual(new Set(name === "leaves" ? [3n] : []));
  });

  it("is not released on reports from an older generation", () => {
    const seen = [member(0, has), member(1, has, GENERATION - 1n), member(2, { retired: true })];
    const observed = { members: new Map(seen.entries()) } as unknown as Observed;
    const seenNow = handoversSeen(observed, committed, groupsSeen(observed, committed, 1));
    expect(seenNow.over.get(0)).toEqual(new Set());
  });
});
