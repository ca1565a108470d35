import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { checkSpec, checkTransition } from "./index.ts";

type Change = Partial<Omit<CollectionSpec, "$typeName" | "$unknown">>;

/** Three members; partition 0 on 1, 2, 3 and partition 1 on 2, 3, 1, as Raft groups. */
function spec(change: Change = {}): CollectionSpec {
  return create(CollectionSpecSchema, {
    collection: "shop.Cart",
    generation: 3n,
    partitioning: "Hashed",
    hashVersion: 1,
    shardType: "Raft",
    persistent: true,
    members: [1, 2, 3].map((id) => ({
      id: BigInt(id),
      ordinal: id - 1,
      incarnation: `i${id}`,
      linkAddress: `m-${id}:8081`,
    })),
    partitions: [
      { partition: 0, members: [1n, 2n, 3n], founded: 1n, founders: ["i1", "i2", "i3"] },
      { partition: 1, members: [2n, 3n, 1n], founded: 1n, founders: ["i1", "i2", "i3"] },
    ],
    slots: [
      { first: 0, last: 2047, partition: 0 },
      { first: 2048, last: 4095, partition: 1 },
    ],
    metaVoters: [1n, 2n, 3n],
    ...change,
  });
}

function withMembers(...members: readonly bigint[][]): CollectionSpec["partitions"] {
  return spec().partitions.map((entry, at) => ({ ...entry, members: members[at] ?? [] }));
}

describe("a generation", () => {
  it("of three members is taken", () => {
    expect(checkSpec(spec())).toBeUndefined();
  });

  it.each<[string, Change, string]>([
    ["nobody", { collection: "" }, "collection"],
    ["no members", { members: [] }, "no members"],
    ["a type that nobody serves", { shardType: "Paxos" }, "Paxos"],
    ["a class that is not JSON", { resolvedClassJson: "{" }, "not a JSON object"],
    ["a class that is a JSON array", { resolvedClassJson: "[]" }, "not a JSON object"],
    ["a voter that is no member", { metaVoters: [9n] }, "voter 9"],
    ["two voters", { metaVoters: [1n, 2n] }, "1, 3 or 5"],
    ["a voter twice", { metaVoters: [1n, 1n, 2n] }, "twice"],
    ["a replica twice", { partitions: withMembers([1n, 1n], [2n]) }, "replica twice"],
    ["an unknown member", { partitions: withMembers([9n], [2n]) }, "no member 9"],
    ["a partition of nobody", { partitions: withMembers([], [2n]) }, "no member"],
    ["several homes of Basic data", { shardType: "Basic" }, "more than one replica"],
    [
      "a group that nobody founded",
      { partitions: spec().partitions.map((entry) => ({ ...entry, founders: [] })) },
      "no founders",
    ],
  ])("of %s is refused", (_name, change, says) => {
    expect(checkSpec(spec(change))?.message).toContain(says);
  });
});

describe("after it", () => {
  const moved = { partitions: withMembers([3n, 2n, 1n], [1n, 2n, 3n]) };
  const lone = (...ids: readonly bigint[]) => spec({ partitions: withMembers([...ids], [2n]) });

  it("replicas of Raft may go anywhere: the group moves itself", () => {
    expect(checkTransition(spec(), spec(moved))).toBeUndefined();
    expect(checkTransition(lone(1n), lone(3n))).toBeUndefined();
  });

  it.each(["Basic", "Mst"])("those of %s stay where one has the data", (shardType) => {
    const before = { ...lone(1n), shardType };
    expect(checkTransition(before, { ...lone(3n), shardType })?.message).toContain("partition 0");
  });

  describe("a replica of Mst", () => {
    const mst = (members: readonly bigint[], retiring: readonly bigint[] = []): CollectionSpec => {
      const [first, ...rest] = spec().partitions;
      const changed = { ...first, members: [...members], retiring: [...retiring] };
      return spec({
        shardType: "Mst",
        partitions: [changed as CollectionSpec["partitions"][number], ...rest],
      });
    };

    it("goes once it was named as one that hands over", () => {
      const handing = mst([1n, 2n], [3n]);
      expect(checkSpec(handing)).toBeUndefined();
      expect(checkTransition(mst([1n, 2n, 3n]), handing)).toBeUndefined();
      expect(checkTransition(handing, mst([1n, 2n]))).toBeUndefined();
      expect(checkTransition(handing, mst([1n, 2n, 3n]))).toBeUndefined();
    });

    it("does not go at once, unless another store has its place", () => {
      const before = mst([1n, 2n, 3n]);
      expect(checkTransition(before, mst([1n, 2n]))?.message).toContain("from member 2 at once");
      const next = mst([1n, 2n, 9n]);
      const members = next.members.map((one) => (one.id === 3n ? { ...one, id: 9n } : one));
      const partitions = next.partitions.map((one) => {
        return { ...one, members: one.members.map((id) => (id === 3n ? 9n : id)) };
      });
      expect(checkTransition(before, { ...next, members, partitions })).toBeUndefined();
    });

    it.each<[string, CollectionSpec, string]>([
      ["that stays and goes", mst([1n, 2n], [2n]), "stays and goes"],
      ["of nobody", mst([1n, 2n], [9n]), "no member 9"],
      ["of another type", { ...mst([1n, 2n], [3n]), shardType: "Raft" }, "do not retire"],
    ])("%s is refused", (_name, given, says) => {
      expect(checkSpec(given)?.message).toContain(says);
    });
  });

  const elsewhere = spec().slots.map((slot) => ({ ...slot, partition: 0 }));
  const fewer = spec().partitions.slice(0, 1);

  it.each<[string, Change, string, string]>([
    ["another name", { collection: "shop.Order" }, "INVALID_SPEC", "has another name"],
    ["another type", { shardType: "Mst" }, "UNSUPPORTED", "the shard type from Raft to Mst"],
    ["another partitioning", { partitioning: "Explicit" }, "UNSUPPORTED", "the partitioning"],
    ["fewer partitions", { partitions: fewer }, "UNSUPPORTED", "removing partitions"],
    ["slots elsewhere", { slots: elsewhere }, "INVALID_SPEC", "2048 goes from partition 1 to 0"],
  ])("%s is refused", (_name, change, reason, says) => {
    const message = expect.stringContaining(says);
    expect(checkTransition(spec(), spec(change))).toEqual({ reason, message });
  });
});
