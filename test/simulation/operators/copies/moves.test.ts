// Scripted moves: what triggers one, what status says, and what happens when a target dies in it.
import { afterEach, describe, expect, it } from "@jest/globals";

import { RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { CopiesWorld, GIB, isDone, type CopiesOptions } from "./world.ts";

let world: CopiesWorld;

afterEach(async () => {
  await world.end();
  expect([...world.violations]).toEqual([]);
});

/** The volume `v` of 8 GiB on two disks of 10. */
async function start(policy: object = {}, options: CopiesOptions = {}): Promise<void> {
  world = new CopiesWorld(options);
  for (const name of ["a-old", "b-old"]) world.addDisk(name, 10);
  world.addVolume("v", 8, policy);
  await world.run(60);
}

const status = () => world.volume("v")?.status;
const places = (name = "v") =>
  [
    ...new Set(world.mapsOf(name).flatMap(({ spec }) => spec.copies.map(({ target }) => target))),
  ].sort();
const isMoving = () => world.moves.length > 0;
const setDown = (name: string, isDown: boolean): void => {
  Object.assign(world.disks.get(name) ?? {}, { isDown });
};

describe.each([
  ["whole", {}],
  ["striped", { chunkSize: "4Mi", distribution: { targets: 2 } }],
])("a %s volume without room", (_kind, policy) => {
  it("says why it cannot grow, and grows once there are new disks", async () => {
    await start(policy);
    world.patchVolume("v", { spec: { size: "12Gi" } });
    await world.run(60);
    expect(status()?.move).toMatchObject({ summary: "Growth: blocked" });
    for (const name of ["a-new", "b-new"]) world.addDisk(name, 13);
    await world.run(600);
    expect(status()).toMatchObject({ sizeBytes: 12 * GIB });
    expect(status()?.move).toBeUndefined();
    expect(world.moves).toHaveLength(2);
  });

  it("gets its snapshot once there are new disks", async () => {
    await start(policy);
    world.requestSnapshot("v", "s");
    await world.run(60);
    expect(status()?.move).toMatchObject({ summary: "Snapshot: blocked" });
    for (const name of ["a-new", "b-new"]) world.addDisk(name, 16);
    await world.run(600);
    expect(status()?.snapshots).toMatchObject([{ state: "Ready" }]);
  });
});

it("no copy moves to a disk that has room for it but not for its growth", async () => {
  await start();
  world.addDisk("c-new", 11);
  world.patchVolume("v", { spec: { size: "12Gi" } });
  await world.run(600);
  expect([world.moves, status()?.room]).toEqual([[], "2Gi"]);
  expect(status()?.move?.message).toMatch(
    /cannot move to have room to grow: .*c-new has 11Gi left, not 12Gi/,
  );
});

describe("the annotation", () => {
  it("moves a copy to the chosen disk, also off an emptier one, and says so", async () => {
    await start();
    world.addDisk("c-tight", 8);
    world.addDisk("c-wide", 1_000);
    world.requestMove("v", "a-old:c-tight");
    await world.run(60, isMoving);
    expect(status()?.move?.summary).toBe("Request: a-old to c-tight");
    await world.run(120);
    expect([places(), status()?.move?.summary]).toEqual([["b-old", "c-tight"], "Request: done"]);
    const events = world.server.readAll(KINDS.Event).filter((one) => one.reason === "MovingCopy");
    expect(events).toMatchObject([{ note: expect.stringContaining("a-old moves to c-tight") }]);
  });

  it.each([
    ["a-odl", "invalid", 'there is no OstTarget "a-odl"'],
    ["", "invalid", "use FROM or FROM:TO"],
    ["a-old:a-old", "invalid", "two different"],
    ["a-old:b-new:b-old", "invalid", "use FROM or FROM:TO"],
    ["a-old:b-old", "blocked", "b-old has a copy already"],
    ["a-old:b-new", "blocked", "b-new shares its host with the copy on b-old"],
    ["b-new", "done", "no copy is on b-new"],
  ])("%p moves nothing, and is reported as %s", async (value, state, text) => {
    await start();
    world.addDisk("b-new", 20);
    world.requestMove("v", value);
    await world.run(60);
    expect(world.moves).toEqual([]);
    expect(status()?.move).toEqual({
      summary: `Request: ${state}`,
      message: expect.stringContaining(text),
    });
  });

  const last = { id: "r", state: "Copying", snapshotId: "s", safetyId: "t" };
  it.each([
    [{ metadata: { annotations: { "rawstor.io/paused": "true" } } }, "is paused"],
    [{ spec: { reverts: { requests: ["r"], last } } }, "a snapshot is being copied"],
  ])("waits while the map has %j", async (patch, text) => {
    await start();
    world.addDisk("c-new", 20);
    const name = world.mapsOf("v")[0]?.metadata.name ?? "";
    world.server.userPatch(RAWSTOR_MAP, { namespace: "", name }, patch);
    await world.run(10);
    world.requestMove("v", "a-old");
    await world.run(60);
    expect([world.moves, status()?.move?.message]).toEqual([[], expect.stringContaining(text)]);
  });

  it("is not undone by rebalancing", async () => {
    await start({}, { rebalance: true });
    world.addDisk("a-tight", 8);
    world.requestMove("v", "a-old:a-tight");
    await world.run(1_200);
    expect(world.moves).toEqual(["Request v a-old a-tight"]);
  });
});

it.each([
  ["the new one", "c-new", "c-new", ["a-old", "b-old"]],
  ["the old one", "c-new", "a-old", ["b-old", "c-new"]],
  ["a third one", "c-new", "b-old", ["a-old", "c-new"]],
  ["a third one, in a move within a host", "a-new", "b-old", ["a-new", "c-new"]],
])("a volume keeps two hosts if a target is lost in a move: %s", async (_what, to, lost, want) => {
  await start();
  for (const name of new Set([to, "c-new"])) world.addDisk(name, 20);
  world.requestMove("v", `a-old:${to}`);
  await world.run(60, isMoving);
  setDown(lost, true);
  await world.run(900);
  const { spec } = world.mapsOf("v")[0] ?? {};
  const current = spec?.copies.filter(({ state }) => state === "Current");
  expect(current?.map(({ target }) => target).sort()).toEqual(want);
  expect(spec && isDone(spec)).toBe(true);
});

it("two copies on one host count as one, so the copy of another host is not given up", async () => {
  await start();
  world.addDisk("a-new", 20);
  const [map] = world.mapsOf("v");
  const copies = [...(map?.spec.copies ?? []), { target: "a-new", address: "a", state: "Current" }];
  setDown("b-old", true);
  await world.run(400);
  const key = { namespace: "", name: map?.metadata.name ?? "" };
  world.server.userPatch(RAWSTOR_MAP, key, { spec: { copies } });
  await world.run(60);
  expect(places()).toEqual(["a-new", "a-old", "b-old"]);
  expect(status()?.redundancy).toMatchObject({ whole: 0, degraded: 1 });
  expect(world.mapsOf("v")[0]?.spec.copies.filter(({ retiring }) => retiring)).toEqual([]);
});

it("a map refuses a second move that was planned before the first", async () => {
  await start();
  world.addDisk("c-new", 20);
  const before = world.mapsOf("v")[0]?.spec;
  world.requestMove("v", "a-old");
  await world.run(60, isMoving);
  const move = { from: "b-old", reason: "Rebalancing" } as const;
  const late = { kind: "add", copy: { target: "d-new", address: "d" }, move } as const;
  const outcomes = [before, world.mapsOf("v")[0]?.spec].map(
    (spec) => spec && changeMap(spec, late).kind,
  );
  expect(outcomes).toEqual(["changed", "same"]);
});

describe("rebalancing", () => {
  async function fill(options: CopiesOptions): Promise<void> {
    world = new CopiesWorld({ rebalance: true, ...options });
    for (const name of ["a-old", "b-old"]) world.addDisk(name, 10);
    for (let at = 0; at < 36; at += 1) world.addVolume(`v${at}`, 0.25);
    await world.run(60);
  }

  const fills = () => [...world.disks.values()].map((one) => one.usedBytes / one.capacityBytes);

  it.each([1, 0.05])(
    "evens out disks that report with a chance of %p, and ends",
    async (reportChance) => {
      await fill({ reportChance });
      for (const name of ["a-new", "b-new", "c-new"]) world.addDisk(name, 10);
      await world.run(3_600);
      const count = world.moves.length;
      expect(Math.max(...fills()) - Math.min(...fills())).toBeLessThanOrEqual(0.1001);
      // An even spread takes 43 moves.
      expect(count).toBeLessThanOrEqual(46);
      await world.run(1_800);
      expect(world.moves).toHaveLength(count);
    },
    60_000,
  );

  it("does not overshoot when all volumes decide before any copy has arrived", async () => {
    world = new CopiesWorld({ rebalance: true });
    world.addDisk("a-old", 1);
    for (let at = 0; at < 8; at += 1)
      world.addVolume(`v${at}`, 0.125, { redundancy: { copies: 1 } });
    await world.run(60);
    world.addDisk("a-new", 1);
    await world.run(1_200);
    expect([fills(), world.moves.length]).toEqual([[0.5, 0.5], 4]);
  });

  it("moves nothing because of a snapshot, and nothing to a disk that snapshots fill", async () => {
    world = new CopiesWorld({ rebalance: true });
    const single = { redundancy: { copies: 1 } };
    const first = world.addDisk("a-first", 10);
    world.addVolume("v", 4, single);
    await world.run(60);
    first.configure({ weight: 0 });
    world.addDisk("b-second", 10);
    for (let at = 0; at < 7; at += 1) world.addVolume(`small${at}`, 1, single);
    world.requestSnapshot("v", "s");
    await world.run(60);
    first.configure({});
    await world.run(1_200);
    expect([fills(), world.moves]).toEqual([[0.8, 0.7], []]);
  });

  it("does not return a copy to the disk that had no room for its last backup", async () => {
    world = new CopiesWorld({ rebalance: true });
    const single = { redundancy: { copies: 1 } };
    const large = world.addDisk("a-large", 100);
    world.addVolume("v", 6, single);
    world.addVolume("other", 70, single);
    await world.run(60);
    world.addDisk("b-small", 10);
    await world.run(600);
    world.requestSnapshot("v", "backup");
    await world.run(600);
    const name = world.mapsOf("v")[0]?.metadata.name ?? "";
    world.server.userPatch(RAWSTOR_MAP, { namespace: "", name }, { spec: { snapshots: null } });
    large.store(name, { sizeBytes: 6 * GIB, reservedBytes: 0 });
    await world.run(1_200);
    expect(world.moves).toEqual(["Rebalancing v a-large b-small", "Snapshot v b-small a-large"]);
  });

  it("fills a disk in proportion to its weight, and leaves a cordoned one alone", async () => {
    await fill({});
    world.addDisk("a-light", 10).configure({ weight: 25 });
    world.addDisk("b-closed", 10).configure({ maintenance: "Cordon" });
    await world.run(1_800);
    expect(fills()).toEqual([0.725, 0.9, 0.175, 0]);
  }, 60_000);
});
