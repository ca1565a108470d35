import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { CollectionSite, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSiteSchema, CollectionSpecSchema, GridSchema } from "#api/gen/oaas-admin_pb.ts";

import { checkSpec, checkTransition } from "./rules.ts";
import { historyProblem } from "./sites.ts";

function site(number: number, more: Partial<CollectionSite> = {}): CollectionSite {
  const fields = { number, environment: "e", cluster: `c${number}`, namespace: "shop", name: "a" };
  return { ...create(CollectionSiteSchema, fields), ...more };
}

/** A generation with one member in each site, and its partition in site 0. */
function over(
  sites: readonly CollectionSite[],
  more: Partial<CollectionSpec> = {},
): CollectionSpec {
  const numbers = sites.length === 0 ? [0] : sites.map(({ number }) => number);
  const spec = create(CollectionSpecSchema, {
    collection: "shop.Cart",
    partitioning: "Explicit",
    shardType: "Basic",
    members: numbers.map((number) => ({ id: BigInt(number + 1), ordinal: 256 * number })),
    partitions: [{ partition: 0, members: [1n] }],
    sites: [...sites],
    ...(sites.length === 0 ? {} : { nextSite: 3, founder: "f" }),
  });
  return { ...spec, ...more };
}

const TWO = over([site(0), site(2)]);

describe("a generation with sites", () => {
  it("may leave gaps between their numbers", () => {
    expect(checkSpec(TWO)).toBeUndefined();
  });

  it.each<[Partial<CollectionSpec>, string]>([
    [{ founder: "" }, "founder is empty"],
    [{ nextSite: 2 }, "site 2: next_site must be higher"],
    [{ nextSite: 5000 }, "5000 site numbers"],
    [{ sites: [site(0)] }, "member 512 belongs to site 2"],
    [{ sites: [site(0), site(2), site(2, { name: "b" })] }, "two sites have one number"],
    [{ sites: [site(0), site(2, { cluster: "c0" })] }, "two sites have one OdgmCollection"],
    [{ sites: [site(0), site(2, { cluster: "" })] }, "site 2: cluster is empty"],
    [{ grid: create(GridSchema) }, "a grid with sites"],
  ])("is refused in case %#", (more, want) => {
    expect(checkSpec({ ...TWO, ...more })?.message).toContain(want);
  });
});

describe("the next generation", () => {
  it("may add the first sites, add one, drain one, and leave site 0 alone", () => {
    const three = over([site(0), site(2), site(3)], { nextSite: 4 });
    expect(checkTransition(over([]), TWO)).toBeUndefined();
    expect(checkTransition(TWO, three)).toBeUndefined();
    expect(checkTransition(TWO, over([site(0)]))).toBeUndefined();
    expect(checkTransition(over([site(0)]), over([]))).toBeUndefined();
  });

  it.each([
    ["site 2 has not been drained", over([])],
    ["the founder never changes", { ...TWO, founder: "g" }],
    ["next_site never decreases", over([site(0)], { nextSite: 1 })],
    ["site 1 was removed", over([site(0), site(1), site(2)])],
    ["site 2 cannot move", over([site(0), site(2, { cluster: "other" })])],
  ])("is refused with: %s", (want, wanted) => {
    expect(checkTransition(TWO, wanted)?.message).toContain(want);
  });
});

it.each([
  [undefined, "f", true],
  ["f", "f", true],
  ["", "", true],
  ["", "own", true],
  ["own", "", true],
  ["", "f", false],
  ["f", "", false],
  ["f", "g", false],
])("a store that holds the founder %j takes the founder %j: %s", (founder, offered, want) => {
  const store = { identity: "own", held: founder === undefined ? undefined : { founder } };
  expect(historyProblem(store, { founder: offered }) === undefined).toBe(want);
});
