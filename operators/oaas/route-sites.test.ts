// The entry of a class with several sites, from the operator's objects to a gateway's view.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { callerIn } from "#workloads/gateway/callers.ts";
import { indexClass, type ClassRoute } from "#workloads/gateway/routing/class-route.ts";

import { wantedAddresses } from "./address-records.ts";
import { routedClasses } from "./routed.ts";
import { routingTable } from "./routes.ts";

/** Site 0 is in another cluster. */
const SITES = [
  { number: 0, environment: "far", cluster: "there" },
  { number: 1, environment: "east", cluster: "here" },
  { number: 2, environment: "west", cluster: "here" },
];
const identityOf = (cluster: string, name: string) => `spiffe://${cluster}/ns/shop/odgm/${name}`;

function generation(number: bigint, shardType = "Mst"): CollectionSpec {
  return create(CollectionSpecSchema, {
    generation: number,
    shardType,
    founder: "f",
    sites: SITES.map((site) => {
      const functions = [{ name: "quote" }, { name: "train", disabled: site.number > 0 }];
      return { ...site, namespace: "shop", name: site.environment, functions };
    }),
    members: SITES.map(({ number: site, environment }) => {
      return { id: BigInt(256 * site + 1), ordinal: 256 * site, linkAddress: `${environment}:1` };
    }),
    partitions: [{ partition: 0, members: [1n, 257n, 513n] }],
  });
}

function collection(name: string, spec: Partial<OdgmCollection["spec"]> = {}): OdgmCollection {
  const routes = [
    { name: "quote", url: `http://quote.${name}`, stateless: true },
    { name: "train", stateless: true, disabled: true },
    { name: "retired", disabled: true },
  ];
  const members = SITES.map(({ number, environment, cluster }) => {
    return { id: number + 1, environment, cluster, collection: environment };
  });
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    // The collection "west" is the older of the two.
    metadata: { namespace: "shop", name, creationTimestamp: name === "west" ? "2029" : "2030" },
    spec: { collection: "shop.Cart", routes, group: { members }, ...spec },
    status: { siteConfirmed: true },
  };
}

/** The class as a gateway of the cluster "here" sees it. */
function routeAt(
  environment: string | undefined,
  {
    runtimes = [],
    collections = runtimes.length > 0 ? [] : [collection("east"), collection("west")],
    served = { east: generation(3n), west: generation(3n) },
  }: {
    readonly runtimes?: readonly ClassRuntime[];
    readonly collections?: readonly OdgmCollection[];
    readonly served?: Readonly<Record<string, CollectionSpec>>;
  } = {},
): ClassRoute {
  const classes = routedClasses(runtimes, collections, (one) => served[one.metadata.name ?? ""]);
  const addresses = wantedAddresses(new Map(), { runtimes, collections });
  const [entry, ...more] = routingTable(classes, { clusterUid: "here", addresses }, undefined).clss;
  assert(entry !== undefined && more.length === 0, "a class has one entry");
  const indexed = indexClass(entry, environment);
  assert(indexed.kind === "ok", "the entry is valid");
  return indexed.route;
}

describe("a class with data", () => {
  it.each([
    [undefined, "east", ["east:1", "west:1", "far:1"]],
    ["west", "west", ["west:1", "east:1", "far:1"]],
    ["far", "east", ["east:1", "west:1", "far:1"]],
    ["nowhere", "east", ["east:1", "west:1", "far:1"]],
  ])("with --environment %s is served by site %s", (environment, site, order) => {
    const route = routeAt(environment);
    expect(route.links).toEqual([`${site}:1`]);
    expect(route.replicas[0]?.map(({ address }) => address)).toEqual(order);
    expect(route.anyLink).toMatch(new RegExp(`^${site}`));
    expect(route.functions.get("quote")?.url).toBe(`http://quote.${site}`);
  });

  it("expects of each member the name that its own cluster gives it", () => {
    expect([...routeAt("west").siteMembers]).toEqual([
      ["far:1", { identity: identityOf("there", "far"), distance: 2 }],
      ["east:1", { identity: identityOf("here", "east"), distance: 1 }],
      ["west:1", { identity: identityOf("here", "west"), distance: 0 }],
    ]);
  });

  it.each<[string, { cluster: string; namespace?: string; name?: string }]>([
    ["another namespace", { cluster: "here", namespace: "prod", name: "east" }],
    ["an unlisted collection", { cluster: "here", name: "other" }],
    ["an unlisted cluster", { cluster: "elsewhere" }],
  ])("leaves out a reported site of %s", (_what, place) => {
    const honest = generation(3n, "Raft");
    const sites = honest.sites.map((site) => (site.number === 0 ? { ...site, ...place } : site));
    const route = routeAt("west", { served: { west: { ...honest, sites } } });
    expect([...route.siteMembers.keys()]).toEqual(["east:1", "west:1"]);
    expect(route.links).toEqual([route.anyLink]);
  });

  it.each<[string, OdgmCollection["spec"], readonly string[]]>([
    ["a site of another class", collection("east", { collection: "shop.Till" }).spec, []],
    ["no site", { collection: "shop.Cart" }, []],
    ["a silent site of the class", collection("east").spec, ["east:1"]],
  ])("believes spec.group only if the listed collection agrees: %s", (_what, spec, want) => {
    const collections = [{ ...collection("east"), spec }, collection("west")];
    const { siteMembers } = routeAt("west", { collections, served: { west: generation(3n) } });
    expect([...siteMembers.keys()]).toEqual(["far:1", ...want, "west:1"]);
  });

  it.each<[NonNullable<OdgmCollection["status"]>, number]>([
    [{}, 0],
    [{ siteConfirmed: false, assignmentGeneration: 3 }, 0],
    [{ siteConfirmed: true }, 1],
    [{ assignmentGeneration: 3 }, 1],
  ])("whose only site here has the status %j has %i routes", (status, count) => {
    const { routed } = routedClasses([], [{ ...collection("west"), status }], () => generation(3n));
    expect(routed).toHaveLength(count);
  });

  it("ignores the sites that a collection without a group reports", () => {
    const alone = { ...collection("west"), spec: { collection: "shop.Cart" } };
    const { siteMembers, linkIdentity } = routeAt(undefined, { collections: [alone] });
    expect([siteMembers.size, linkIdentity]).toEqual([0, identityOf("here", "west")]);
  });

  it.each(["Raft", "Basic"])("of type %s begins at its primary, however far", (shardType) => {
    expect(routeAt("west", { served: { west: generation(3n, shardType) } }).links).toEqual([
      "far:1",
    ]);
  });

  it.each([4n, 9n])("ignores generation %i of a site here that was given up", (number) => {
    const { sites, members, shardType, founder } = generation(4n);
    const remaining = create(CollectionSpecSchema, {
      generation: 4n,
      shardType,
      founder,
      nextSite: 3,
      sites: sites.slice(0, 2),
      members: members.slice(0, 2),
      partitions: [{ partition: 0, members: [1n, 257n] }],
    });
    const collections = ["east", "west"].map((name, at) => {
      const listed = collection(name).spec.group?.members ?? [];
      return collection(name, { group: { members: listed, site: at + 1 } });
    });
    const served = { east: remaining, west: generation(number) };
    const route = routeAt("west", { collections, served });
    expect([route.links, [...route.siteMembers.keys()]]).toEqual([["east:1"], ["far:1", "east:1"]]);
  });

  it("has the newest generation of its own history that a site here serves", () => {
    const other = create(CollectionSpecSchema, { ...generation(9n), founder: "other" });
    const found = [generation(4n), other].map(
      (east) => routeAt(undefined, { served: { east, west: generation(3n) } }).generation,
    );
    expect(found).toEqual([4n, 3n]);
  });

  it.each([
    ["is silent", { served: { west: generation(3n) } }],
    ["rests", { collections: [collection("east", { nodes: 0 }), collection("west")] }],
  ])("is served by the other site while the gateway's own %s", (_why, world) => {
    const { disabled, links, functions } = routeAt("east", world);
    expect([disabled, links, functions.get("quote")?.url]).toEqual([
      false,
      ["west:1"],
      "http://quote.west",
    ]);
  });

  it.each([undefined, "west"])("gives a member the calls that only another site runs", (site) => {
    const { functions } = routeAt(site);
    expect(functions.get("train")).toMatchObject({ disabled: false, stateless: false, url: "" });
    expect(functions.get("retired")?.disabled).toBe(true);
  });

  it.each([
    [identityOf("here", "east"), true],
    [identityOf("here", "west"), true],
    [identityOf("there", "far"), false],
    [identityOf("here", "other"), false],
  ])("counts a credential of %s as its own: %s", (signer, isTrusted) => {
    const table = { find: () => routeAt("west") };
    expect(callerIn({ cls: "shop.Cart", signers: [signer] }, table, [])).toMatchObject({
      isTrusted,
    });
  });
});

describe("a class without data", () => {
  const runtime = (name: string, environment: string, runs: readonly string[]): ClassRuntime => ({
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { namespace: "shop", name, labels: { [LABELS.remotePackage]: name.slice(1) } },
    spec: {
      class: "shop.Cart",
      environment,
      addons: [],
      functions: ["quote", "train"].map((fn) => ({ name: fn, image: "image" })),
    },
    status: {
      observedGeneration: 1,
      functions: ["quote", "train"].map((fn) => {
        return { name: fn, ...(runs.includes(fn) ? { url: `http://${fn}.${name}` } : {}) };
      }),
    },
  });

  it.each([
    [undefined, ["http://quote.a", "http://train.b"]],
    ["west", ["http://quote.b", "http://train.b"]],
    ["east", ["http://quote.a", "http://train.b"]],
    ["north", ["http://quote.a", "http://train.b"]],
  ])("with --environment %s calls %j", (environment, urls) => {
    const runtimes = [
      runtime("a", "east", ["quote"]),
      runtime("b", "west", ["quote", "train"]),
      runtime("c", "east", ["quote", "train"]),
      runtime("a-of-another-package", "north", ["quote", "train"]),
    ];
    const running = [...routeAt(environment, { runtimes }).functions.values()];
    expect(running.filter(({ disabled }) => !disabled).map(({ url }) => url)).toEqual(urls);
  });
});
