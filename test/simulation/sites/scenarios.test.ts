// Tests the OdgmGroup controller in scripted runs. Many seeds: `npm run sim -- sites`.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it, jest } from "@jest/globals";

import { MemberStatusSchema, ShardState, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { GroupSiteStatus, OdgmGroupSpec } from "#api/oaas/v1alpha1/index.ts";
import { siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { collectionSpecOf } from "./hub.ts";
import { simulateSites } from "./suite.ts";
import { SitesWorld, siteSpec } from "./world.ts";

function worldOf(names: string, change: Partial<OdgmGroupSpec> = {}): SitesWorld {
  const sites = names.split(" ").map(siteSpec);
  return new SitesWorld(1, { collection: "shop.Cart", shardType: "Raft", sites, ...change });
}

function running(names: string, change: Partial<OdgmGroupSpec> = {}): SitesWorld {
  return settled(worldOf(names, change));
}

function settled(world: SitesWorld): SitesWorld {
  expect({ isSettled: world.settle(), violations: [...world.violations] }).toEqual({
    isSettled: true,
    violations: [],
  });
  return world;
}

/** The sites of each partition, the leader's first. */
function placement({ fleet: { committed } }: SitesWorld): readonly string[] {
  const environment = (id: bigint): string | undefined => {
    const member = committed?.members.find((one) => one.id === id);
    return committed && member && siteOf(committed, member.ordinal)?.environment;
  };
  return committed?.partitions.map(({ members }) => members.map(environment).join(" ")) ?? [];
}

function row({ hub }: SitesWorld, name: string): GroupSiteStatus | undefined {
  return hub.group.status?.sites?.find(({ environment }) => environment === name);
}

function add({ hub }: SitesWorld, name: string): void {
  hub.edit({ sites: [...hub.group.spec.sites, siteSpec(name)] });
}

/** The writes to members while `run` runs. */
function callsDuring(world: SitesWorld, run: () => void): readonly string[] {
  const from = world.trace.length;
  run();
  return world.trace.slice(from).filter((line) => /: (format|propose|adopt|delete)/.test(line));
}

describe("a group", () => {
  it("gives each of three sites a replica and a vote, and survives the loss of any", () => {
    const world = running("a b c", { partitions: 2 });
    expect(placement(world)).toEqual(["a b c", "a b c"]);
    expect(world.hub.group.status?.sites).toMatchObject([
      { number: 0, state: "Ready", voters: 1, leaders: 2, ifLost: "Nothing" },
      { number: 1, state: "Ready", voters: 1, leaders: 0, ifLost: "Nothing" },
      { number: 2, state: "Ready", voters: 1, leaders: 0, ifLost: "Nothing" },
    ]);
    expect(world.condition("SurvivesSiteLoss")).toBe("True");
  });

  it.each([
    ["Raft", 3, "a a b", ["Data", "Nothing"]],
    ["Mst", 2, "a b", ["RecentWrites", "RecentWrites"]],
    ["Basic", 1, "a", ["Data", "Nothing"]],
  ] as const)("says what each of two %s sites would cost", (shardType, replicas, held, losses) => {
    const world = running("a b", { shardType, replicas });
    expect(placement(world)).toEqual([held]);
    expect([row(world, "a")?.ifLost, row(world, "b")?.ifLost]).toEqual(losses);
    expect([row(world, "a")?.voters, row(world, "b")?.voters]).toEqual([1, 0]);
  });

  it("makes an existing collection site 0, wherever it is listed, and keeps its Raft group", () => {
    const world = worldOf("a b c");
    world.startAlone("c", 3);
    const founded = world.fleet.committed?.partitions[0]?.founders;
    settled(world);
    expect(row(world, "c")).toMatchObject({ number: 0, nodes: 1, members: [0] });
    expect(world.fleet.committed?.partitions[0]?.founders).toEqual(founded);
    expect(placement(world)).toEqual(["a b c"]);
  });

  it("makes retained stores site 0, although an empty site is listed first", () => {
    const world = worldOf("b a");
    world.startAlone("a", 1);
    world.site("a").retain();
    world.rounds(10);
    expect(row(world, "a")).toMatchObject({ number: 0, members: [0] });
    expect(row(world, "b")?.message).toMatch(/belong to site 0, which is a/);
    expect([...world.violations]).toEqual([]);
  });

  it("keeps the pods that a site has for its partitions and not for their replicas", () => {
    const world = worldOf("a b", { replicas: 1, partitions: 6 });
    world.startAlone("a", 1, 2);
    expect(row(settled(world), "a")).toMatchObject({ nodes: 2, replicas: 3 });
  });

  it("leads from the primary, else from the preferred site", () => {
    const sites = [
      { ...siteSpec("a"), id: 7 },
      { ...siteSpec("b"), id: 8, preferred: true },
      { ...siteSpec("c"), id: 9 },
    ];
    const assignments = [{ owners: [7, 8, 9], primary: 9 }, { owners: [7, 8, 9] }];
    const world = running("a b c", { sites, partitions: 2, assignments });
    expect(placement(world)).toEqual(["c a b", "b a c"]);
  });

  it.each(["Raft", "Mst"] as const)("drains a %s site and never reuses its number", (shardType) => {
    const world = running("a b c", { shardType, replicas: 3 });
    world.setState("b", "Draining");
    settled(world);
    expect([placement(world), world.site("b").collection]).toEqual([["a a c"], undefined]);
    world.replaceHub();
    add(world, "b");
    expect(row(settled(world), "b")?.number).toBe(3);
  });

  it("moves a Basic home only after its conversion to Raft", () => {
    const world = running("a b", { shardType: "Basic" });
    world.setState("a", "Draining");
    world.rounds(3);
    expect(world.hub.refusal).toMatch(/^spec.sites\[0\].state: a holds .* set shardType Raft/);
    world.hub.edit({ shardType: "Raft" });
    expect(placement(settled(world))).toEqual(["b"]);
  });

  it("takes the class only from a site that has the current revision", () => {
    const world = running("a b c", { revision: "1" });
    world.site("a").isDown = true;
    world.hub.edit({ revision: "2" });
    world.rounds(6);
    const urls = world.fleet.committed?.sites.map(({ functions }) => functions[0]?.url);
    expect(urls).toEqual(["http://add-1:8080", "http://add-2:8080", "http://add-2:8080"]);
  });
});

describe("a site whose spec cannot be updated", () => {
  it.each([
    ["refuses the write", false, "see the status of the package"],
    ["cannot be read", true, "its API server does not answer"],
  ])("is behind, and keeps a new site from leading, if it %s", (_how, isDown, why) => {
    const world = running("a b", { replicas: 3 });
    const b = world.site("b");
    const refusal = jest.spyOn(b, "apply").mockReturnValue();
    b.isDown = isDown;
    world.hub.edit({
      sites: [...world.hub.group.spec.sites, { ...siteSpec("c"), preferred: true }],
    });
    world.rounds(30);
    expect(placement(world)).toEqual(["a b c"]);
    expect(row(world, "a")?.state).toBe("Ready");
    expect(row(world, "b")).toMatchObject({
      state: "Behind",
      message: `its gateways reach c only through other members until its spec is updated: ${why}`,
    });
    refusal.mockRestore();
    b.isDown = false;
    expect(placement(settled(world))[0]).toMatch(/^c /);
  });
});

describe("a new hub", () => {
  it("gives no site the number that an unread site has from the old hub", () => {
    const world = worldOf("a b");
    world.startAlone("a", 1);
    world.hub.reconcile();
    world.hub.deploy();
    expect(world.site("b").collection?.spec.group?.site).toBe(1);
    world.site("b").isDown = true;
    world.replaceHub();
    add(world, "c");
    world.rounds(5);
    expect(world.site("c").collection).toBeUndefined();
    world.site("b").isDown = false;
    expect([row(settled(world), "b")?.number, row(world, "c")?.number]).toEqual([1, 2]);
  });

  it("gives no site a retired number, although no site's status shows a generation", () => {
    const world = worldOf("a b", { shardType: "Basic" });
    const a = world.site("a");
    for (let round = 0; round < 20 && !world.fleet.committed; round += 1) {
      for (const step of world.steps()) if (!world.fleet.committed) step();
    }
    a.isDown = true;
    world.setState("b", "Draining");
    world.rounds(10);
    expect(world.fleet.committed).toMatchObject({ nextSite: 2, sites: [{ number: 0 }] });
    expect(a.collection?.status?.assignmentGeneration).toBeUndefined();
    world.fleet.claim("a", 0).isRunning = false;
    a.isDown = false;
    world.replaceHub();
    add(world, "c");
    expect(row(settled(world), "c")?.number).toBe(2);
  });
});

describe("the cost of losing a site", () => {
  function costs(world: SitesWorld): string | undefined {
    world.hub.reconcile();
    return world.hub.group.status?.sites?.map(({ ifLost }) => ifLost).join(" ");
  }

  it.each(["STARTING", "FAILED"] as const)("does not count on a %s Mst replica", (state) => {
    const world = running("a b", { shardType: "Mst", replicas: 2 });
    const disk = world.fleet.claim("b", 256);
    const status = world.fleet.status(disk);
    const shards = status.shards.map((shard) => ({ ...shard, state: ShardState[state] }));
    disk.frozen = { ...status, shards };
    expect(costs(world)).toBe("Data RecentWrites");
    expect(world.condition("SurvivesSiteLoss")).toBe("False");
  });

  it.each([
    ["a b", "Data RecentWrites"],
    ["a b c", "RecentWrites RecentWrites RecentWrites"],
  ])("over %s does not count on the silent Mst replica in b", (names, want) => {
    const world = running(names, { shardType: "Mst" });
    world.fleet.cut.add("b");
    expect(costs(world)).toBe(want);
  });

  it.each([
    ["Raft", "a b c", 3, "Unknown"],
    ["Mst", "a b", 2, "Unknown"],
    ["Mst", "a b c", 3, "True"],
  ] as const)(
    "of %s over %s does not rely on a silent site",
    (shardType, names, replicas, want) => {
      const world = running(names, { shardType, replicas });
      world.fleet.cut.add("b");
      world.rounds(5);
      expect(world.condition("SurvivesSiteLoss")).toBe(want);
      world.fleet.cut.clear();
      expect(settled(world).condition("SurvivesSiteLoss")).toBe("True");
    },
  );

  it("keeps a site that is given up until another Mst replica has started", () => {
    const world = running("a b", { shardType: "Mst", replicas: 2 });
    const before = world.fleet.committed;
    const disk = world.fleet.claim("a", 0);
    const status = world.fleet.status(disk);
    const shards = status.shards.map((shard) => ({ ...shard, state: ShardState.STARTING }));
    disk.frozen = { ...status, shards };
    world.setState("b", "Lost");
    expect(costs(world)).toBe("Data Data");
    expect(world.hub.group.status?.sites?.[1]).toMatchObject({
      state: "Refused",
      message: expect.stringContaining("leaves once another site serves"),
    });
    world.rounds(5);
    expect(world.fleet.committed?.members).toEqual(before?.members);
    delete disk.frozen;
    world.rounds(10);
    expect(world.fleet.committed?.members.map(({ ordinal }) => ordinal)).not.toContain(256);
  });

  it.each(["silent", "failed"])("keeps a site that is given up beside a %s Mst replica", (how) => {
    const sites = [
      { ...siteSpec("a"), id: 1 },
      { ...siteSpec("b"), id: 2 },
      { ...siteSpec("c"), id: 3 },
    ];
    const assignments = [{ owners: [2, 3] }];
    const world = running("a b c", { sites, shardType: "Mst", replicas: 2, assignments });
    expect(placement(world)).toEqual(["b c"]);
    const before = world.fleet.committed;
    const disk = world.fleet.claim("c", 512);
    const status = world.fleet.status(disk);
    const shards = status.shards.map((shard) => ({ ...shard, state: ShardState.FAILED }));
    if (how === "silent") world.fleet.cut.add("c");
    else disk.frozen = { ...status, shards };
    world.setState("b", "Lost");
    world.hub.edit({ assignments: [{ owners: [1, 3] }] });
    world.hub.reconcile();
    expect(row(world, "b")?.state).toBe("Refused");
    expect(world.fleet.committed?.members).toEqual(before?.members);
    world.fleet.cut.clear();
    delete disk.frozen;
    world.giveUp("b");
    expect(placement(settled(world))).toEqual(["a c"]);
  });

  it("does not count on a Raft voter that has lost its store, until another one votes", () => {
    const world = running("a b c");
    const before = world.fleet.committed;
    world.fleet.claim("c", 512).store.wipe();
    expect(costs(world)).toBe("Data Data Nothing");
    for (let round = 0; round < 10 && world.fleet.committed === before; round += 1) world.rounds(1);
    expect(world.fleet.committed).not.toBe(before);
    expect(costs(world)).toBe("Data Data Nothing");
    expect(costs(settled(world))).toBe("Nothing Nothing Nothing");
  });
});

describe("an unreachable site", () => {
  it.each(["Raft", "Mst"] as const)("causes no Format, deletion or removal (%s)", (shardType) => {
    for (const name of ["a", "c"]) {
      const world = running("a b c", { shardType });
      const calls = callsDuring(world, () => {
        world.fleet.cut.add(name);
        world.rounds(5);
        world.replaceHub();
        world.rounds(5);
      });
      expect([calls, row(world, name)?.state]).toEqual([[], "Unreachable"]);
      expect(placement(world)).toEqual(["a b c"]);
    }
  });

  it("delays the first start, because it may hold the data", () => {
    const world = worldOf("a b c");
    world.startAlone("c", 1);
    world.fleet.cut.add("c");
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    expect(world.site("a").collection).toBeUndefined();
  });

  it("keeps the only voter until it is given up and revoked", () => {
    const world = running("a b", { shardType: "Mst" });
    world.fleet.cut.add("a");
    expect(callsDuring(world, () => world.rounds(5))).toEqual([]);
    world.giveUp("a");
    expect(callsDuring(world, () => world.rounds(5))).toEqual([]);
    world.fleet.trusted.delete("a");
    expect(placement(settled(world))).toEqual(["b"]);
  });

  it("cannot be given up with the Raft majority", () => {
    const world = running("a b", { replicas: 3 });
    world.giveUp("a");
    world.fleet.trusted.delete("a");
    world.rounds(10);
    expect(row(world, "a")).toMatchObject({ state: "Refused", ifLost: "Data" });
    expect(world.condition("Stalled")).toBe("True");
    expect(world.trace.filter((line) => line.includes("adopt"))).toEqual([]);
  });
});

describe("the lost store of the only voter", () => {
  it("is replaced although the generation names a member whose pod was removed", () => {
    const world = running("a b", { shardType: "Mst", replicas: 4 });
    const { fleet } = world;
    const isReleased = (): boolean =>
      world.site("a").collection?.status?.site?.stores?.[1]?.state === "Evacuated";
    world.hub.edit({ replicas: 2 });
    for (let round = 0; round < 20 && !isReleased(); round += 1) world.rounds(1);
    const { store } = fleet.claim("a", 0);
    expect(fleet.claim("a", 1).isRunning).toBe(false);
    expect(row(world, "a")).toMatchObject({ members: [0, 1], voters: 1 });
    world.site("a").acceptLoss(store.format?.incarnation ?? "");
    store.wipe();
    expect(row(settled(world), "a")?.members).toEqual([0]);
  });
});

describe("a store of another history", () => {
  it("never joins as a second site 0", () => {
    const world = running("a b");
    const { hub } = world;
    world.site("c").apply(collectionSpecOf(hub.group.spec));
    add(world, "c");
    hub.reconcile();
    expect(row(world, "c")).toMatchObject({ state: "Refused" });
    expect(row(world, "c")?.message).toMatch(/belong to site 0, which is a/);
  });

  it("never joins, although its site has published it under the right number", () => {
    const world = running("a b");
    add(world, "c");
    // The hub numbers the site, and pauses while the site formats its store.
    for (let pass = 0; pass < 3; pass += 1) world.hub.reconcile();
    world.hub.deploy();
    for (let pass = 0; pass < 6; pass += 1) {
      world.site("c").reconcile();
      world.site("c").runPods();
    }
    const disk = world.fleet.claim("c", 512);
    disk.frozen = { ...world.fleet.status(disk), generation: 99n, founder: "another" };
    world.rounds(10);
    expect(row(world, "c")?.message).toMatch(/member 512 serves another history/);
    expect(world.fleet.committed?.members.map(({ ordinal }) => ordinal)).not.toContain(512);
    expect([...world.violations]).toEqual([]);
  });
});

describe("a Raft site whose namespace was deleted", () => {
  it("gets new stores while every partition keeps a majority", () => {
    const world = running("a b c");
    world.site("b").wipe();
    expect(placement(settled(world))).toEqual(["a b c"]);
  });

  it.each([
    ["the only copy", 1],
    ["the majority", 3],
  ])("stalls the group if it held %s", (_what, replicas) => {
    const world = running("a b", { replicas });
    const before = world.fleet.committed;
    world.site("a").wipe();
    const calls = callsDuring(world, () => world.rounds(15));
    expect(calls.filter((call) => call.startsWith("hub"))).toEqual([]);
    expect(world.fleet.committed).toBe(before);
    expect(row(world, "a")?.message).toMatch(/bring its volume back, or .*accept-data-loss=store-/);
    expect(world.condition("Stalled")).toBe("True");
  });

  it("starts empty once the loss of the only copy is accepted", () => {
    const world = running("a b", { replicas: 1 });
    const incarnation = world.fleet.committed?.members[0]?.incarnation ?? "";
    world.site("a").wipe();
    world.rounds(15);
    world.site("a").acceptLoss(incarnation);
    world.rounds(10);
    const members = world.fleet.committed?.members.map((member) => member.incarnation);
    expect(members).toHaveLength(2);
    expect(members).not.toContain(incarnation);
    expect(world.condition("Stalled")).toBeUndefined();
  });
});

describe("what returns changes nothing", () => {
  it("a hub that does not list every site", () => {
    const world = running("a b c");
    const calls = callsDuring(world, () => {
      world.replaceHub({ ...world.hub.group.spec, sites: ["a", "b"].map(siteSpec) });
      for (let pass = 0; pass < 5; pass += 1) world.hub.reconcile();
    });
    expect(calls).toEqual([]);
    expect(world.hub.refusal).toMatch(/^spec.sites: the data also has a site in c/);
  });

  it("a hub that does not list the site of the only voter", () => {
    const world = running("a b", { shardType: "Mst" });
    const calls = callsDuring(world, () => {
      world.replaceHub({ ...world.hub.group.spec, sites: [siteSpec("b")] });
      world.rounds(5);
    });
    expect([calls, [...world.violations]]).toEqual([[], []]);
    expect(world.hub.refusal).toMatch(/also has a site in a/);
  });

  it.each([false, true])(
    "an abandoned site with a meta group of its own (new hub: %s)",
    (isNew) => {
      const world = running("a b", { shardType: "Mst", replicas: 2 });
      world.giveUp("a");
      world.fleet.trusted.delete("a");
      const before = settled(world).fleet.committed;
      world.fleet.trusted.add("a");
      world.hub.edit({ sites: ["a", "b"].map(siteSpec) });
      if (isNew) world.replaceHub();
      world.rounds(10);
      expect(row(world, "a")?.message).toMatch(/belong to site 0, which has left the group/);
      expect([world.fleet.committed, [...world.violations]]).toEqual([before, []]);
    },
  );
});

it.each(["Raft", "Mst"] as const)(
  "a drained %s site with retained stores joins again once they are deleted",
  (shardType) => {
    const world = running("a b c", { shardType, replicas: 3 });
    const site = world.site("c");
    jest.spyOn(site, "delete").mockImplementationOnce(() => site.retain());
    world.setState("c", "Draining");
    add(settled(world), "c");
    world.rounds(10);
    expect(row(world, "c")).toMatchObject({
      state: "Refused",
      message: expect.stringMatching(/not to site 3: if their data is not needed any more, delete/),
    });
    site.deleteStores();
    expect(placement(settled(world))).toEqual(["a b c"]);
    expect(row(world, "c")).toMatchObject({ state: "Ready", number: 3 });
  },
);

describe("a package that is rebuilt over retained stores", () => {
  function rebuild(world: SitesWorld, names: readonly string[], revision = "2"): void {
    for (const name of names) world.site(name).retain();
    world.replaceHub({ ...world.hub.group.spec, sites: names.map(siteSpec), revision });
  }

  /** Site a had the only vote, was given up, and is listed again with its old stores. */
  function rebuiltAfterLoss(): SitesWorld {
    const world = running("a b", { shardType: "Mst", replicas: 2 });
    world.giveUp("a");
    world.fleet.trusted.delete("a");
    settled(world).fleet.trusted.add("a");
    rebuild(world, ["a", "b"]);
    return world;
  }

  const confirmed = (world: SitesWorld, name: string) =>
    world.site(name).collection?.status?.siteConfirmed;

  it.each(["Raft", "Mst"] as const)("serves %s again in every site", (shardType) => {
    const world = running("a b c", { shardType });
    rebuild(world, ["c", "a", "b"]);
    settled(world);
    expect(["a", "b", "c"].map((name) => confirmed(world, name))).toEqual([true, true, true]);
  });

  it("is not Ready while a site serves every partition but awaits its confirmation", () => {
    const world = running("a b", { shardType: "Mst", replicas: 2 });
    rebuild(world, ["a", "b"]);
    const slowStart = jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    world.rounds(10);
    expect([confirmed(world, "a"), world.condition("DataReady")]).toEqual([false, "True"]);
    expect(row(world, "a")).toMatchObject({
      state: "Joining",
      message: expect.stringContaining("no route until every other site confirms its stores"),
    });
    expect(world.condition("Ready")).toBe("False");
    world.hub.unreadable.add("a");
    world.rounds(10);
    expect([row(world, "a")?.state, world.condition("Ready")]).toEqual(["Joining", "False"]);
    world.hub.unreadable.clear();
    slowStart.mockRestore();
    expect([row(settled(world), "a")?.state, world.condition("Ready")]).toEqual(["Ready", "True"]);
  });

  it("goes on without a site that is given up before it has answered", () => {
    const world = running("a b", { shardType: "Mst" });
    rebuild(world, ["a", "b"]);
    jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    world.rounds(10);
    expect(confirmed(world, "a")).toBe(false);
    world.giveUp("b");
    expect(confirmed(settled(world), "a")).toBe(true);
  });

  it.each([
    ["Raft", false],
    ["Raft", true],
    ["Mst", false],
  ] as const)("takes a given-up %s site back as advised; emptied early: %s", (shardType, early) => {
    const world = running("a b c", { shardType, replicas: 3 });
    const site = world.site("c");
    world.giveUp("c");
    world.fleet.trusted.delete("c");
    settled(world).fleet.trusted.add("c");
    rebuild(world, ["a", "b", "c"]);
    world.rounds(20);
    if (early) site.deleteStores();
    world.rounds(10);
    expect(row(world, "c")?.message).toMatch(/remove the site, delete the claims .* add it again/);
    jest.spyOn(site, "delete").mockImplementationOnce(() => site.retain());
    world.setState("c", "Draining");
    settled(world);
    site.deleteStores();
    add(world, "c");
    expect(placement(settled(world))).toEqual(["a b c"]);
    expect([row(world, "c")?.number, confirmed(world, "c")]).toEqual([3, true]);
  });

  it("neither serves nor continues the stores of a site that was given up", () => {
    const world = rebuiltAfterLoss();
    const slowStart = jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    expect(confirmed(world, "a")).toBe(false);
    world.hub.unreadable.add("a");
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    world.hub.unreadable.clear();
    slowStart.mockRestore();
    world.rounds(10);
    expect([confirmed(world, "a"), confirmed(world, "b")]).toEqual([false, true]);
    expect(row(world, "a")?.message).toMatch(/belong to site 0, which has left the group/);
    expect([...world.violations]).toEqual([]);
  });

  it("does not continue the stores of a given-up site that it has never read", () => {
    const world = rebuiltAfterLoss();
    jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    world.hub.reconcile();
    world.hub.deploy();
    world.hub.unreadable.add("a");
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    expect([row(world, "a")?.state, world.condition("Ready")]).toEqual(["Joining", "False"]);
    expect(row(world, "a")?.message).toMatch(/its stores may be unconfirmed$/);
    expect([...world.violations]).toEqual([]);
  });

  it("does not take an empty store for the answer of a site with a silent member", () => {
    const world = rebuiltAfterLoss();
    const slowStart = jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    world.rounds(10);
    world.fleet.disks.delete("b/256");
    world.fleet.claim("b", 256).isRunning = true;
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    slowStart.mockRestore();
    world.rounds(20);
    expect([confirmed(world, "a"), row(world, "a")?.state]).toEqual([false, "Refused"]);
    expect([...world.violations]).toEqual([]);
  });

  it.each(["FOREIGN", "REFUSED"] as const)("does not take a %s store for an answer", (state) => {
    const world = rebuiltAfterLoss();
    const slowStart = jest.spyOn(world.site("b"), "runPods").mockReturnValue();
    world.rounds(10);
    const unopened = world.fleet.disksOf("b").map((disk) => {
      const status = create(MemberStatusSchema, { storeState: StoreState[state] });
      disk.frozen = status;
      disk.isRunning = true;
      return disk;
    });
    expect(callsDuring(world, () => world.rounds(10))).toEqual([]);
    expect(confirmed(world, "a")).toBe(false);
    for (const disk of unopened) delete disk.frozen;
    slowStart.mockRestore();
    world.rounds(20);
    expect([confirmed(world, "a"), row(world, "a")?.state]).toEqual([false, "Refused"]);
    expect([...world.violations]).toEqual([]);
  });

  it("goes on with the retained stores once the loss of all other stores is accepted", () => {
    const world = running("a b", { shardType: "Mst", replicas: 2 });
    rebuild(world, ["a", "b"]);
    const [lost] = world.fleet.disksOf("b");
    world.site("b").wipe();
    world.rounds(10);
    world.site("b").acceptLoss(lost?.store.format?.incarnation ?? "");
    expect(confirmed(settled(world), "a")).toBe(true);
  });

  it("names the missing OdgmCollection of a site whose pods still answer", () => {
    const world = running("a b c");
    world.site("c").collection = undefined;
    world.hub.reconcile();
    expect(row(world, "c")?.message).toBe("its OdgmCollection does not exist");
  });
});

describe("a voter that was removed while it was away", () => {
  function withoutB(): SitesWorld {
    const world = running("a b c", { replicas: 3 });
    world.fleet.cut.add("b");
    world.setState("c", "Draining");
    world.rounds(20);
    expect(world.faults["removal-missed"]).toBe(1);
    world.fleet.cut.clear();
    return world;
  }

  it("returns with its old log, and then deletes it", () => {
    const world = withoutB();
    const logged = () => world.fleet.status(world.fleet.claim("b", 256)).metaGeneration;
    expect(logged()).toBeGreaterThan(0n);
    expect([placement(settled(world)), logged()]).toEqual([["a a b"], 0n]);
  });

  it("does not take the group back to its generation while the present voter is away", () => {
    const world = withoutB();
    const before = world.hub.group.status?.assignmentGeneration;
    world.fleet.cut.add("a");
    world.fleet.cut.add("c");
    expect(callsDuring(world, () => world.rounds(5))).toEqual([]);
    // By the old generation, the site with the majority could be given up at no cost.
    expect(row(world, "a")?.ifLost).toBeUndefined();
    expect(world.hub.group.status?.assignmentGeneration).toBe(before);
    world.fleet.cut.clear();
    settled(world);
  });

  it("gives way to a restored meta group once the present voter's site is given up", () => {
    const world = running("a b c", { shardType: "Mst", replicas: 2 });
    const { fleet } = world;
    const former = fleet.claim("b", 256);
    const oldLog = former.store.committed;
    world.setState("c", "Draining");
    settled(world);
    former.store.committed = oldLog;
    fleet.cut.add("a");
    fleet.claim("a", 0).isRunning = false;
    world.rounds(5);
    expect(fleet.hasMissedRemoval(former)).toBe(true);
    world.giveUp("a");
    fleet.trusted.delete("a");
    expect(placement(settled(world))).toEqual(["b b"]);
  });

  it("does not mislead a new hub while another member serves a newer generation", () => {
    const world = withoutB();
    world.fleet.claim("a", 0).isRunning = false;
    world.replaceHub();
    world.hub.reconcile();
    expect(row(world, "a")?.ifLost).toBe("Data");
  });
});

describe("the simulation", () => {
  it("replays a seed exactly", () => {
    const first = simulateSites({ seed: 1, traceAll: true });
    expect(first.violations).toEqual([]);
    expect(simulateSites({ seed: 1, traceAll: true })).toEqual(first);
    expect(simulateSites({ seed: 2 }).digest).not.toBe(first.digest);
  });
});
