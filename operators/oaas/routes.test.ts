import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { AccessModifier, Partitioning, type ClsRoutingTable } from "#api/gen/oprc-route_pb.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { accessOf, rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { FUNCTION_PORTS } from "#api/workload/oaas/programs/function.ts";
import { functionUrl } from "#controllers/class-runtime/render/names.ts";
import { initialSlots } from "#controllers/odgm-collection/plan/slots.ts";

import { wantedAddresses } from "./address-records.ts";
import { routingChanges } from "./grpc/routing-server.ts";
import { classGeneration, routedClasses } from "./routed.ts";
import { classRoute, parseRoutesJson, routesJson, RouteTable, routingTable } from "./routes.ts";

const UID = "cluster";

function collection(
  name: string,
  spec: Partial<OdgmCollection["spec"]> = {},
  age = "2030",
): OdgmCollection {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { namespace: "shop", name, creationTimestamp: `${age}-01-01T00:00:00Z` },
    spec: { collection: `shop.${name}`, partitions: 2, nodes: 1, ...spec },
  };
}

function runtime(
  className: string,
  spec: Partial<ClassRuntime["spec"]> = {},
  status?: ClassRuntime["status"],
): ClassRuntime {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: {
      namespace: "shop",
      name: "r",
      generation: 3,
      creationTimestamp: "2029-01-01T00:00:00Z",
    },
    spec: { class: className, ...spec },
    ...(status === undefined ? {} : { status }),
  };
}

const committed = (generation = 1n): CollectionSpec =>
  create(CollectionSpecSchema, {
    generation,
    package: "shop",
    partitioning: "Hashed",
    members: [
      { id: 1n, ordinal: 0, linkAddress: "m0:8081", dataUrl: "http://m0:8080" },
      { id: 2n, ordinal: 1, linkAddress: "m1:8081", dataUrl: "http://m1:8080" },
    ],
    partitions: [
      { partition: 0, members: [1n] },
      { partition: 1, members: [2n] },
    ],
    slots: initialSlots(2).map((slot) => ({ ...slot })),
  });

it("gives gateways the sampling ratio of a class", () => {
  const telemetry = { samplingRatio: "0.5" };
  const routes = [
    {
      kind: "collection",
      collection: collection("a", { telemetry }),
      committed: committed(),
      disabled: false,
    },
    { kind: "functions", runtime: runtime("shop.b", { telemetry }) },
    { kind: "functions", runtime: runtime("shop.c") },
  ] as const;
  const ratios = routes.map((routed) => classRoute(routed, UID).samplingRatio);
  expect(ratios).toEqual([0.5, 0.5, undefined]);
});

interface World {
  readonly runtimes?: readonly ClassRuntime[];
  readonly collections?: readonly OdgmCollection[];
  readonly generations?: Readonly<Record<string, bigint>>;
  readonly records?: readonly ClassAddress[];
  readonly requireCollectionRules?: boolean;
}

function table(world: World, before?: ClsRoutingTable): ClsRoutingTable {
  const classes = routedClasses(
    world.runtimes ?? [],
    world.collections ?? [],
    ({ metadata }) => {
      const generation = world.generations?.[metadata.name ?? ""];
      return generation === undefined ? undefined : committed(generation);
    },
    world,
  );
  const { runtimes = [], collections = [], records = [] } = world;
  const known = new Map(records.map((record) => [record.cls, record]));
  const addresses = wantedAddresses(known, { runtimes, collections });
  return routingTable(classes, { clusterUid: UID, addresses }, before);
}

const routeOf = (found: ClsRoutingTable, name: string) =>
  found.clss.find((route) => route.name === name);

describe("the classes of a grid", () => {
  const collections = [
    collection("main", { collection: "shop._grid.main", gridOf: "shop" }),
    ...["Cart", "Order"].map((name) => ({
      ...collection(name, { grid: "main" }),
      status: { assignmentGeneration: 1 },
    })),
  ];
  const classes = [
    { position: 0, spec: { ...committed(7n), collection: "shop.Cart" } },
    { position: 1, spec: { ...committed(), collection: "shop.Order", resting: true } },
  ];
  const generation = create(CollectionSpecSchema, { generation: 9n, grid: { classes } });

  it("have their own routes to its pods, unless they rest; the grid has none", () => {
    const routed = routedClasses([], collections, (one) => classGeneration(one, generation));
    const addresses = wantedAddresses(new Map(), { runtimes: [], collections });
    expect([...addresses.keys()].sort()).toEqual(["shop.Cart", "shop.Order"]);
    expect(routingTable(routed, { clusterUid: UID, addresses }, undefined).clss).toMatchObject([
      {
        name: "shop.Cart",
        generation: 7n,
        linkAddress: expect.stringMatching(/^main-/),
        linkIdentity: "spiffe://cluster/ns/shop/odgm/main",
      },
    ]);
  });

  it("have no route to data that the grid may be about to erase", () => {
    const entry = { owner: "earlier", spec: { ...committed(7n), collection: "shop.Cart" } };
    const held = create(CollectionSpecSchema, { grid: { classes: [entry] } });
    const later = collection("Cart", { grid: "main" });
    const served = { ...later, status: { assignmentGeneration: 7 } };
    const found = [later, served].map((one) => classGeneration(one, held)?.generation);
    expect(found).toEqual([undefined, 7n]);
  });
});

describe("a class with data", () => {
  const spec: Partial<OdgmCollection["spec"]> = {
    routes: [
      { name: "add", url: "http://add:80", timeoutMs: 5000, latencyGoalMs: 80, durable: true },
      { name: "off", disabled: true },
    ],
    resolvedClass: { functions: [{ name: "add", access: "Internal" }] },
  };

  it("with Exact ids is disabled for gateways that would fold them, and only for those", () => {
    const exact = create(CollectionSpecSchema, { ...committed(), objectIds: "Exact" });
    const classes = routedClasses([], [collection("Cart")], () => exact);
    const first = routingTable(classes, { clusterUid: UID, addresses: new Map() }, undefined);
    // The second table keeps the entry while no member tells the generation.
    const kept = table({ collections: [collection("Cart")] }, parseRoutesJson(routesJson(first)));
    for (const found of [first, kept]) {
      const want = { disabled: true, exactIds: { disabled: false } };
      expect(routeOf(found, "shop.Cart")).toMatchObject(want);
    }
  });

  it("is routed by its committed generation, with its functions and who its members are", () => {
    const found = table({ collections: [collection("Cart", spec)], generations: { Cart: 7n } });
    expect(routeOf(found, "shop.Cart")).toMatchObject({
      partitions: 2,
      generation: 7n,
      partitioning: Partitioning.HASHED,
      linkIdentity: "spiffe://cluster/ns/shop/odgm/Cart",
      disabled: false,
      package: "shop",
      routing: [{ data: { linkAddress: "m0:8081" } }, { data: { linkAddress: "m1:8081" } }],
      functions: [
        {
          name: "add",
          url: "http://add:80",
          timeoutMs: 5000,
          latencyGoalMs: 80,
          durable: true,
          access: AccessModifier.INTERNAL,
        },
        { name: "off", disabled: true, access: AccessModifier.PUBLIC },
      ],
    });
  });

  it("has members call stateless functions whose end starts something", () => {
    const source = { function: "price", events: ["Completed" as const] };
    const heard = {
      routes: ["price", "other"].map((name) => ({ name, url: "http://f:80", stateless: true })),
      resolvedClass: { triggers: [{ name: "t", source, target: { function: "other" } }] },
    };
    const found = table({ collections: [collection("Cart", heard)], generations: { Cart: 7n } });
    const functions = routeOf(found, "shop.Cart")?.functions;
    expect(functions?.map(({ stateless }) => stateless)).toEqual([false, true]);
  });

  it("is not routed before its generation is known, and keeps its entry afterwards", () => {
    const collections = [collection("Cart", spec)];
    expect(table({ collections }).clss).toEqual([]);
    const known = table({ collections, generations: { Cart: 7n } });
    expect(table({ collections }, known)).toBe(known);
    expect(table({ collections: [] }, known).clss).toEqual([]);
  });

  it.each([
    ["its runtime is Disabled", {}, [runtime("shop.Cart", { state: "Disabled" })]],
    ["it rests", { nodes: 0 }, []],
  ])("is off when %s, with and without its voter", (_name, change, runtimes) => {
    const awake = { collections: [collection("Cart", spec)], generations: { Cart: 7n } };
    const known = table(awake);
    const collections = [collection("Cart", { ...spec, ...change })];
    for (const generations of [{ Cart: 7n }, {}]) {
      const off = routeOf(table({ runtimes, collections, generations }, known), "shop.Cart");
      expect(off).toMatchObject({ disabled: true, generation: 7n, partitions: 2 });
    }
    expect(routeOf(table({ runtimes, collections }), "shop.Cart")).toMatchObject({
      disabled: true,
      partitions: 1,
    });
    expect(
      routeOf(table(awake, table({ runtimes, collections }, known)), "shop.Cart"),
    ).toMatchObject({ disabled: false });
  });

  it("is served for the older of two claimants", () => {
    const [young, old] = [
      collection("b", { collection: "x.X" }, "2031"),
      collection("a", { collection: "x.X" }),
    ];
    const found = table({ collections: [young, old], generations: { a: 1n, b: 9n } });
    expect(found.clss).toHaveLength(1);
    expect(found.clss[0]).toMatchObject({ generation: 1n });
  });
});

describe("one class in two namespaces", () => {
  const inNamespace = (namespace: string, age = "2030"): OdgmCollection => {
    const found = collection(namespace, { collection: "shop.Cart" }, age);
    return { ...found, metadata: { ...found.metadata, namespace } };
  };
  const [prod, staging] = [inNamespace("prod"), inNamespace("staging", "2029")];
  const generations = { prod: 3n, staging: 5n };
  const namesOf = (found: ClsRoutingTable) =>
    found.clss.map(({ name, namespace, otherNamespaces }) =>
      [name, namespace, ...otherNamespaces].join(" "),
    );
  const both = { collections: [prod, staging], generations };
  const owner = { cls: "shop.Cart", owner: "staging", others: ["prod"] };

  it("is routed twice: the first has the short name, whose entry names the other namespace", () => {
    expect(namesOf(table(both))).toEqual(["prod/shop.Cart prod", "shop.Cart staging prod"]);
  });

  it("leaves the short name to its owner on record, also while that has no class", () => {
    const records = [owner];
    const alone = table({ collections: [prod], generations, records });
    expect(namesOf(alone)).toEqual(["prod/shop.Cart prod"]);
    const again = { collections: [prod, inNamespace("staging", "2031")], generations, records };
    expect(namesOf(table(again, alone))).toEqual(["prod/shop.Cart prod", "shop.Cart staging prod"]);
  });

  it("keeps entries of classes that have not told enough, each its own", () => {
    const known = table(both);
    expect(table({ collections: [prod, staging] }, known)).toBe(known);
    expect(namesOf(table({ collections: [prod], records: [owner] }, known))).toEqual([
      "prod/shop.Cart prod",
    ]);
  });

  it("takes the table of an operator that knew no namespaces for the owner's", () => {
    const old = table({ collections: [staging], generations });
    for (const route of old.clss) route.namespace = "";
    const found = table({ collections: [prod, staging] }, old);
    expect(namesOf(found)).toEqual(["shop.Cart staging prod"]);
    expect(found.clss[0]).toMatchObject({ generation: 5n });
  });
});

describe("a class without data", () => {
  const spec: Partial<ClassRuntime["spec"]> = {
    addons: [],
    functions: [
      { name: "resize", provision: { deployment: { image: "r:1" } }, timeoutMs: 9000 },
      {
        name: "gone",
        provision: { deployment: { image: "g:1" } },
        requirements: { latencyMs: 30 },
      },
    ],
    requirements: { latencyMs: 50 },
    resolvedClass: {
      functions: [{ name: "thumbnail", function: "resize", access: "Internal" }, { name: "gone" }],
    },
    constraints: { hardLatencyMs: 800 },
  };
  const status: ClassRuntime["status"] = {
    functions: [{ name: "resize", url: "http://resize.shop.svc:80" }, { name: "gone" }],
  };

  it("is called the way of the last good version after a rollback", () => {
    const told = { refused: "v2", replicaSet: "r-1", message: "", time: "" };
    const rollback = { ...told, protocol: "Http", timeoutMs: 5_000 } as const;
    const functions = [{ name: "resize", url: "http://resize", rollback }, { name: "gone" }];
    const found = table({ runtimes: [runtime("shop.Img", spec, { functions })] });
    expect(routeOf(found, "shop.Img")).toMatchObject({
      functions: [{ protocol: "Http", timeoutMs: 5_000 }, { timeoutMs: 800 }],
    });
  });

  it("has its functions at their own addresses, whole for a gateway, and no member", () => {
    const found = table({ runtimes: [runtime("shop.Img", spec, status)] });
    expect(routeOf(found, "shop.Img")).toMatchObject({
      partitions: 1,
      generation: 3n,
      partitioning: Partitioning.HASHED,
      slots: [{ first: 0, last: 4095, partition: 0 }],
      routing: [],
      linkAddress: "",
      package: "shop",
      disabled: false,
      functions: [
        {
          name: "thumbnail",
          url: "http://resize.shop.svc:80",
          stateless: true,
          access: AccessModifier.INTERNAL,
          timeoutMs: 800,
          latencyGoalMs: 50,
          disabled: false,
        },
        { name: "gone", url: "", disabled: true, latencyGoalMs: 30 },
      ],
    });
  });

  it("binds every function under its own name if it was made by hand", () => {
    const { resolvedClass: _none, ...byHand } = spec;
    const found = routeOf(table({ runtimes: [runtime("Img", byHand, status)] }), "Img");
    expect(found?.functions.map((fn) => fn.name)).toEqual(["resize", "gone"]);
    expect(found?.package).toBe("");
  });

  it("keeps its entry until its status names every function, and is off when Disabled", () => {
    const known = table({ runtimes: [runtime("shop.Img", spec, status)] });
    const unseen = { runtimes: [runtime("shop.Img", spec)] };
    expect(table(unseen).clss).toEqual([]);
    expect(table(unseen, known)).toBe(known);
    const off = { runtimes: [runtime("shop.Img", { ...spec, state: "Disabled" }, status)] };
    expect(routeOf(table(off, known), "shop.Img")).toMatchObject({ disabled: true });
  });

  it("and one with data are told apart: the default addon makes no second entry", () => {
    const { addons: _none, ...withData } = spec;
    expect(table({ runtimes: [runtime("shop.Img", withData, status)] }).clss).toEqual([]);
  });
});

describe("what watchers hear", () => {
  const byName = (found: ClsRoutingTable) =>
    new Map(found.clss.map((route) => [route.name, route]));
  const two = [collection("A"), collection("B")];

  it("is what changed and what went away, once", () => {
    const before = table({ collections: two, generations: { A: 1n, B: 1n } });
    const same = table({ collections: [...two].reverse(), generations: { A: 1n, B: 1n } }, before);
    expect(same).toBe(before);
    const after = table(
      { collections: [collection("A"), collection("C")], generations: { A: 2n, C: 1n } },
      before,
    );
    const changes = routingChanges(byName(before), byName(after));
    expect(changes.map(({ name, removed }) => ({ name, removed }))).toEqual([
      { name: "shop.A", removed: false },
      { name: "shop.C", removed: false },
      { name: "shop.B", removed: true },
    ]);
  });

  it("comes once per change", () => {
    const held = new RouteTable();
    let heard = 0;
    const stop = held.subscribe(() => (heard += 1));
    const update = (generation: bigint) =>
      held.update(
        routedClasses([], two, () => committed(generation)),
        { clusterUid: UID, addresses: new Map() },
      );
    expect(held.current()).toBeUndefined();
    update(1n);
    update(1n);
    expect(heard).toBe(1);
    update(2n);
    expect(heard).toBe(2);
    stop();
    update(3n);
    expect(heard).toBe(2);
  });

  it("starts from the table that was written before, for classes that are unknown yet", () => {
    const written = table({ collections: two, generations: { A: 4n, B: 4n } });
    const held = new RouteTable();
    held.seed(written);
    expect(held.current()).toBeUndefined();
    held.update(
      routedClasses([], two, ({ metadata }) => (metadata.name === "A" ? committed(5n) : undefined)),
      { clusterUid: UID, addresses: new Map() },
    );
    expect(held.current()?.clss.map(({ generation }) => generation)).toEqual([5n, 4n]);
  });
});

describe("routes.json", () => {
  it("reads back as the same table, one class per line", () => {
    const found = table({
      collections: [collection("A"), collection("B", { routes: [{ name: "f", url: "http://f" }] })],
      generations: { A: 12n, B: 2n ** 60n },
    });
    const text = routesJson(found);
    expect(text.split("\n").filter((line) => line.includes('"name":"shop.'))).toHaveLength(2);
    expect(parseRoutesJson(text)).toEqual(found);
    expect(routesJson(table({}))).toContain('"clss":[');
    expect(parseRoutesJson(routesJson(table({})))?.clss).toEqual([]);
  });

  it("fits into a ConfigMap at the expense of the namespace that takes the most room", () => {
    // One package can deploy 32 classes that inherit 64 rules of this length.
    const allow = `caller.id == "${"ü".repeat(1000)}"`;
    const functions = Array.from({ length: 64 }, (_, i) => ({ name: `f${i}`, allow }));
    const classOf = (namespace: string, name: string, rules: number): OdgmCollection => {
      const resolvedClass = { allow: {}, functions: functions.slice(0, rules) };
      const found = collection(name, { resolvedClass, nodes: 0 });
      return { ...found, metadata: { ...found.metadata, namespace } };
    };
    const many = Array.from({ length: 32 }, (_, i) => classOf("large", `C${i}`, 32));
    const found = table({ collections: [...many, classOf("small", "Largest", 64)] });
    const text = routesJson(found);
    const written = parseRoutesJson(text)?.clss.map(({ name }) => name) ?? [];
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(2 ** 20);
    expect(Buffer.byteLength(text)).toBeGreaterThan(0.9 * 2 ** 20);
    expect(written).toContain("shop.Largest");
    expect(written).toEqual(written.toSorted());
  });

  it.each(["", "[]", "{", '{"clss":3}'])("takes %j for none", (text) => {
    expect(parseRoutesJson(text)).toBeUndefined();
  });
});

describe("a class with rules", () => {
  const key = { name: "billing", sha256: "a".repeat(64) };
  const resolvedClass = {
    allow: { call: "caller.id == object.id", read: "true" },
    functions: [{ name: "add", allow: "false" }],
    callers: { apiKeys: [key], origins: ["https://a"], rateLimit: { perSecond: 5 } },
  };
  const routes = [{ name: "add", url: "http://add:80", external: true }];
  const up = (spec: Partial<OdgmCollection["spec"]>, before?: ClsRoutingTable) =>
    table({ collections: [collection("Cart", spec)], generations: { Cart: 1n } }, before);
  const down = (spec: Partial<OdgmCollection["spec"]>, before?: ClsRoutingTable) =>
    table({ collections: [collection("Cart", spec)] }, before);
  const want = {
    disabled: true,
    protection: { disabled: false, call: "caller.id == object.id", write: "", apiKeys: [key] },
    origins: ["https://a"],
    rateLimit: { perSecond: 5, burst: 5 },
    functions: [{ name: "add", allow: "false", external: true }],
  };
  const functions = [{ name: "add", provision: { staticUrl: "http://add:80" } }];
  const withoutData = (spec: Partial<ClassRuntime["spec"]>, acceptedGeneration = 3) =>
    runtime(
      "shop.Cart",
      { addons: [], functions, ...spec },
      {
        acceptedGeneration,
        functions: [{ name: "add", url: "http://add:80" }],
      },
    );

  it("carries them, and is disabled for gateways that would ignore them", () => {
    expect(up({ resolvedClass, routes }).clss).toMatchObject([want]);
    const exact = { ...resolvedClass, objectIds: "Exact" as const };
    expect(table({ runtimes: [withoutData({ resolvedClass: exact })] }).clss).toMatchObject([
      { ...want, exactIds: { disabled: true } },
    ]);
  });

  it("gets them, and loses a revoked key, while its members are down", () => {
    const open = up({ routes: [{ name: "add", url: "http://add:80" }] });
    const closed = down({ resolvedClass, routes }, open);
    expect(closed.clss).toMatchObject([want]);
    const revoked = down({ resolvedClass: { ...resolvedClass, callers: {} }, routes }, closed);
    expect(revoked.clss[0]?.protection?.apiKeys).toEqual([]);
  });

  it("has the digest of its spec also in a kept entry, whose dropped functions are disabled", () => {
    const renamed = { ...resolvedClass, functions: [{ name: "put", allow: "true" }] };
    const spec = { resolvedClass: renamed, routes: [{ name: "put", url: "http://put:80" }] };
    const kept = down(spec, up({ resolvedClass, routes }));
    const resting = down({ ...spec, nodes: 0 });
    expect(kept.clss[0]?.functions[0]).toMatchObject({ name: "add", disabled: true });
    expect(resting.clss[0]?.protection?.disabled).toBe(true);
    const digest = rulesDigest("shop", "shop.Cart", accessOf(renamed));
    const routed = [...kept.clss, ...resting.clss];
    expect(routed.map((one) => rulesDigest(one.namespace, one.name, one))).toEqual([
      digest,
      digest,
    ]);
  });

  it("keeps its last accepted rules after an invalid edit", () => {
    const typo = { allow: { call: "caler" }, functions: [{ name: "add" }] };
    const before = up({ resolvedClass, routes });
    expect(up({ resolvedClass: typo, routes }, before)).toBe(before);
  });

  it("loses its rules only once their removal is accepted", () => {
    const before = up({ resolvedClass, routes });
    expect(down({ routes }, before).clss).toMatchObject([want]);
    expect(table({ runtimes: [withoutData({}, 2)] }, before).clss).toMatchObject([want]);
    for (const { clss } of [
      up({ routes }, before),
      table({ runtimes: [withoutData({})] }, before),
    ]) {
      expect(clss).toMatchObject([{ disabled: false, functions: [{ allow: "" }] }]);
      expect(clss[0]?.protection).toBeUndefined();
    }
  });

  it.each(["{", "null"])("keeps them if a member reports %j as its class", (resolvedClassJson) => {
    const told = create(CollectionSpecSchema, { ...committed(), resolvedClassJson });
    const classes = routedClasses([], [collection("Cart", { routes })], () => told);
    const context = { clusterUid: UID, addresses: new Map() };
    const found = routingTable(classes, context, up({ resolvedClass, routes }));
    expect(found.clss).toMatchObject([want]);
  });

  it("sends no credential to a former staticUrl that status still names", () => {
    const deployed = [{ name: "add", provision: { deployment: { image: "add:1" } } }];
    const edited = withoutData({ resolvedClass, functions: deployed });
    const url = functionUrl(edited, "add", FUNCTION_PORTS.service);
    const reconciled = { ...edited, status: { functions: [{ name: "add", url }] } };
    expect([edited, reconciled].map((one) => table({ runtimes: [one] }).clss)).toMatchObject([
      [{ functions: [{ url: "http://add:80", external: true }] }],
      [{ functions: [{ url, external: false }] }],
    ]);
  });

  it.each<[string, Partial<ClassRuntime["spec"]>, Partial<ClassRuntime["spec"]>]>([
    ["enables it", { state: "Disabled" }, {}],
    ["loosens a rule", { resolvedClass }, { resolvedClass: { allow: { call: "true" } } }],
    ["changes a function", {}, { constraints: { hardLatencyMs: 5 } }],
    ["adds data", {}, { addons: ["Odgm"] }],
  ])("keeps its entry if an edit that %s is not accepted", (_name, accepted, edit) => {
    const before = table({ runtimes: [withoutData(accepted)] });
    expect(table({ runtimes: [withoutData(edit, 2)] }, before)).toBe(before);
  });

  it("is disabled by an edit that is not accepted, and not routed from one", () => {
    const before = table({ runtimes: [withoutData({ resolvedClass })] });
    const off = table({ runtimes: [withoutData({ state: "Disabled" }, 2)] }, before);
    expect(off.clss).toMatchObject([{ protection: { ...want.protection, disabled: true } }]);
    expect(table({ runtimes: [withoutData({}, 2)] }).clss).toEqual([]);
  });

  it("is not routed if it was refused from the start", () => {
    const stalled = { type: "Stalled", status: "True", reason: "Invalid" } as const;
    const conditions = [{ ...stalled, message: "", lastTransitionTime: "" }];
    const status = { conditions, functions: [{ name: "add", url: "http://add:80" }] };
    const refused = runtime("shop.Cart", { addons: [], functions }, status);
    expect(table({ runtimes: [refused] }).clss).toEqual([]);
  });
});

describe("with requireCollectionRules", () => {
  const RULES = { resolvedClass: { allow: { call: "true" } } };
  const open = collection("Cart");
  const accepted = { acceptedGeneration: 3 };
  const stalled = {
    conditions: [
      { type: "Stalled", status: "True", reason: "Invalid", message: "", lastTransitionTime: "" },
    ],
  } as const;
  const strict = (found: OdgmCollection, runtimes: readonly ClassRuntime[] = []): World => ({
    collections: [found],
    runtimes,
    generations: { Cart: 1n },
    requireCollectionRules: true,
  });
  const stateOf = (found: ClsRoutingTable): string => {
    const route = routeOf(found, "shop.Cart");
    if (route === undefined) return "absent";
    if (route.protection !== undefined) return "protected";
    return route.disabled ? "disabled" : "open";
  };

  it.each([
    ["written by hand", strict(open), "absent"],
    ["with rules", strict(collection("Cart", RULES)), "protected"],
    ["of an accepted open runtime", strict(open, [runtime("shop.Cart", {}, accepted)]), "open"],
    ["of a refused runtime", strict(open, [runtime("shop.Cart", {}, stalled)]), "absent"],
    ["beside another class", strict(open, [runtime("shop.Other", {}, accepted)]), "absent"],
  ])("decides on the route of a collection %s", (_name, world, want) => {
    const before = table({ collections: [open], generations: { Cart: 1n } });
    expect(stateOf(before)).toBe("open");
    expect(stateOf(table(world, before))).toBe(want);
  });

  it("removing the rules from a runtime's collection does not open it", () => {
    const owner = runtime("shop.Cart", RULES, accepted);
    const before = table(strict(collection("Cart", RULES), [owner]));
    const edited = runtime("shop.Cart", {}, { acceptedGeneration: 2 });
    const states = [owner, edited].map((one) => stateOf(table(strict(open, [one]), before)));
    expect(states).toEqual(["protected", "protected"]);
  });

  it("invalid rules do not inherit the open entry of a disabled class", () => {
    const before = table(strict(open, [runtime("shop.Cart", { state: "Disabled" }, accepted)]));
    const invalid = collection("Cart", { resolvedClass: { allow: { call: "==" } } });
    expect(stateOf(table(strict(invalid), before))).toBe("disabled");
  });
});
