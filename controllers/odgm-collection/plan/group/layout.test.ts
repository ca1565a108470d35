import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { GroupSite, OdgmGroupSpec } from "#api/oaas/v1alpha1/index.ts";
import { firstOrdinalOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { planLayout } from "./layout.ts";

const NAMES = "abcde";

/** Sites a, b, ... with ids 1, 2, ...; `held` lists the sites of each partition, as "ab". */
function plan(
  settings: readonly Partial<GroupSite>[],
  shape: Partial<OdgmGroupSpec>,
  held?: readonly string[],
): Readonly<Record<"sites" | "paths" | "messages", readonly string[]>> {
  const sites = settings.map((site, index) => ({
    spec: { environment: NAMES.charAt(index), collection: "cart", id: index + 1, ...site },
    index,
    number: index,
  }));
  const spec: OdgmGroupSpec = {
    collection: "shop.Cart",
    shardType: "Raft",
    sites: sites.map((site) => site.spec),
    ...shape,
  };
  const { layout, problems } = planLayout(spec, sites, held && generationOf(spec, held));
  return {
    sites: layout.map((owners) => owners.map((site) => site.spec.environment).join("")),
    paths: problems.map(({ path }) => path),
    messages: problems.map(({ message }) => message),
  };
}

function generationOf(
  { shardType = "Basic" }: OdgmGroupSpec,
  held: readonly string[],
): CollectionSpec {
  const members = NAMES.split("").map((_, at) => ({ id: BigInt(at), ordinal: firstOrdinalOf(at) }));
  const partitions = held.map((owners, partition) => ({
    partition,
    members: owners.split("").map((name) => BigInt(NAMES.indexOf(name))),
  }));
  return create(CollectionSpecSchema, { shardType, members, partitions });
}

type Row = readonly [string, readonly Partial<GroupSite>[], Partial<OdgmGroupSpec>, string];

describe("planLayout", () => {
  it.each<Row>([
    ["Mst is in every site", [{}, {}, {}, {}], { shardType: "Mst" }, "abcd"],
    ["Basic is in the first site", [{}, {}], { shardType: "Basic", partitions: 2 }, "a a"],
    ["one site has the majority", [{}, {}], { replicas: 3, partitions: 2 }, "aab aab"],
    ["Raft spreads evenly", [{}, {}, {}, {}], { replicas: 3, partitions: 4 }, "abc abd acd bcd"],
    ["maxShards", [{}, {}, { maxShards: 1 }], { replicas: 3, partitions: 2 }, "aab abc"],
    ["a site without data", [{ maxShards: 0 }, {}], { replicas: 1 }, "b"],
    ["allPartitions", [{}, {}, { allPartitions: true }], { replicas: 2, partitions: 2 }, "ac bc"],
    ["a draining site", [{ state: "Draining" }, {}, {}], { replicas: 3 }, "bbc"],
    [
      "preferred sites lead in turn",
      [{}, { preferred: true }, { preferred: true }],
      { partitions: 2 },
      "bac cab",
    ],
    ["assignments", [{}, {}, {}], { assignments: [{ owners: [3, 3, 2], primary: 3 }] }, "ccb"],
  ])("%s", (_name, sites, shape, want) => {
    expect(plan(sites, shape)).toEqual({ sites: want.split(" "), paths: [], messages: [] });
  });

  it.each<Row>([
    ["no active site", [{ state: "Lost" }], {}, "spec.sites"],
    ["replicas of Basic", [{}], { shardType: "Basic", replicas: 2 }, "spec.replicas"],
    ["too little room", [{ maxShards: 1 }], { partitions: 2 }, "spec.sites[0].maxShards"],
    [
      "more sites with every partition than replicas",
      [{ allPartitions: true }, { allPartitions: true }],
      { replicas: 1 },
      "spec.sites[1].allPartitions",
    ],
    ["one id twice", [{}, { id: 1 }], {}, "spec.sites[0].id"],
    ["a missing assignment", [{}], { assignments: [] }, "spec.assignments"],
    ["an unknown owner", [{}], { assignments: [{ owners: [9] }] }, "spec.assignments[0].owners"],
    ["too few owners", [{}, {}], { assignments: [{ owners: [1] }] }, "spec.assignments[0].owners"],
    [
      "a primary that is no owner",
      [{}, {}],
      { assignments: [{ owners: [1, 1], primary: 2 }] },
      "spec.assignments[0].primary",
    ],
    [
      "an assignment beyond maxShards",
      [{}, { maxShards: 1 }],
      { assignments: [{ owners: [2, 2] }] },
      "spec.sites[1].maxShards",
    ],
  ])("refuses %s", (_name, sites, shape, path) => {
    expect(plan(sites, shape).paths).toEqual([path]);
  });

  it("says how many replicas fit when every site is at its maxShards", () => {
    const { messages } = plan([{ maxShards: 1 }, { maxShards: 1 }], { replicas: 3, partitions: 2 });
    const message = "the sites have room for 2 of 6 replicas; raise the limit, or lower replicas";
    expect(messages).toEqual([message, message]);
  });

  it("keeps a layout that has the right shares", () => {
    const held = ["bcd", "acd", "abd", "abc"];
    expect(plan([{}, {}, {}, {}], { replicas: 3, partitions: 4 }, held).sites).toEqual(held);
  });

  it("moves only the share of an added site", () => {
    const held = ["abc", "abc", "abc", "abc"];
    const { sites } = plan([{}, {}, {}, {}], { replicas: 3, partitions: 4 }, held);
    expect(sites.toSorted()).toEqual(["abc", "abd", "acd", "bcd"]);
  });

  it("keeps Basic data at its home, and refuses to assign it elsewhere", () => {
    expect(plan([{}, {}], { shardType: "Basic", partitions: 2 }, ["b"]).sites).toEqual(["b", "b"]);
    const { paths } = plan([{}, {}], { shardType: "Basic", assignments: [{ owners: [1] }] }, ["b"]);
    expect(paths).toEqual(["spec.assignments[0].owners"]);
  });
});
