// The controller and its real port over an API server in the process; mds is played by the test.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { OstTarget, RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, copiesIn, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { computeKstatus } from "#controllers/runtime/conditions/kstatus.ts";
import { defineKind, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer, fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { keepRetainedVolumes } from "#operators/rawstor/retained-volumes.ts";

import { rawstorVolumeController } from "./reconcile.ts";

const VOLUMES = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
const MAPS = defineKind<RawstorMap>(RAWSTOR_MAP);
const samples = join(import.meta.dirname, "..", "..", "config", "samples");
const GIB = 2 ** 30;

class World {
  readonly clock = fakeWorld().clock;
  readonly server = new FakeApiServer({
    clock: this.clock,
    kinds: [RAWSTOR_VOLUME, RAWSTOR_MAP, OST_TARGET],
  });
  readonly log = memoryLogger();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor() {
    const manager = new Manager({
      name: "rawstor-operator",
      identity: "pod-0",
      cluster: this.server,
      logger: memoryLogger(),
      clock: this.clock,
      timers: this.clock,
      rng: seededRng(1),
      freezeObjects: true,
    });
    manager.add(
      rawstorVolumeController({ replaceAfterMs: 300_000 }, new OperatorVolumePort(manager.client)),
    );
    const { clock, log } = this;
    const port = new OperatorVolumePort(manager.client);
    keepRetainedVolumes(manager, { replaceAfterMs: 300_000, port, log, clock, timers: clock });
    this.#running = manager.run(this.#stopping.signal);
  }

  /**
   * Creates a target with this much free space. It is either ready, or not ready since the year
   * 2030.
   */
  target(
    name: string,
    availableBytes: number,
    spec: Partial<OstTarget["spec"]> = {},
    isReady = true,
  ): void {
    this.server.userApply(OST_TARGET, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "OstTarget",
      metadata: { name },
      spec: { nodeName: `node-${name}`, path: "/var/lib/rawstor/disks/a", ...spec },
    } as KubeObject);
    const lastTransitionTime = "2030-01-01T00:00:00Z";
    const ready = {
      type: "Ready",
      status: isReady ? "True" : "False",
      reason: "Available",
      message: "",
    };
    const status = {
      address: `10.0.0.${name.length}:7777`,
      capacity: { totalBytes: 100 * GIB, usedBytes: 0, availableBytes },
      conditions: [{ ...ready, lastTransitionTime }],
    };
    this.server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
  }

  /** The target serves the disk of this incarnation. */
  async disk(name: string, incarnation: string): Promise<void> {
    const status = { incarnation };
    this.server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
    await this.clock.advance(5_000);
  }

  volume(spec: Partial<RawstorVolume["spec"]>, name = "v"): void {
    this.server.userApply(RAWSTOR_VOLUME, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: { name, namespace: "default" },
      spec: { size: "1Gi", ...spec },
    } as KubeObject);
  }

  /** A volume with copies on the targets `a` and `bb`; mds has not made them yet. */
  async volumeOnTwo(): Promise<void> {
    this.target("a", 10 * GIB);
    this.target("bb", 10 * GIB);
    this.volume({});
    await this.clock.advance(5_000);
  }

  /** Deletes the RawstorVolume and retains its map. */
  async retain(): Promise<void> {
    await this.change({ kind: "made" });
    this.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "v" });
    await this.clock.advance(20_000);
    expect(this.server.readAll(VOLUMES)).toEqual([]);
  }

  /** Sets the annotation with which a user promotes a copy. */
  promote(target: string | null): void {
    const key = { namespace: "default", name: "v" };
    const annotations = { "rawstor.io/promote-copy": target };
    this.server.userPatch(RAWSTOR_VOLUME, key, { metadata: { annotations } });
  }

  /** Applies a change to the map as mds would. */
  async change(change: MapChange): Promise<void> {
    const map = this.map();
    const outcome = changeMap(map.spec, change);
    if (outcome.kind !== "changed") throw new Error(JSON.stringify(outcome));
    const key = { namespace: "", name: map.metadata.name ?? "" };
    const gone = Object.keys(map.spec).filter((field) => !(field in outcome.spec));
    const spec = { ...outcome.spec, ...Object.fromEntries(gone.map((field) => [field, null])) };
    this.server.userPatch(RAWSTOR_MAP, key, { spec }, undefined, "mds");
    await this.clock.advance(2_000);
  }

  map(): RawstorMap {
    const [map] = this.server.readAll(MAPS);
    if (map === undefined) throw new Error("there is no map");
    return map;
  }

  seen(): { readonly conditions: readonly string[]; readonly status: RawstorVolume["status"] } {
    const [volume] = this.server.readAll(VOLUMES);
    const list = volume?.status?.conditions ?? [];
    const conditions = list.map(({ type, status, reason }) => `${type}=${status} ${reason}`);
    return { conditions, status: volume?.status };
  }

  message(type: string): string {
    const found = this.seen().status?.conditions?.find((one) => one.type === type);
    return found?.message ?? "";
  }

  async end(): Promise<void> {
    this.#stopping.abort();
    const ended = this.#running.then(() => true);
    for (let turn = 0; turn < 40; turn += 1) await this.clock.advance(1_000);
    await ended;
  }
}

let world = new World();

afterEach(async () => {
  await world.end();
  world = new World();
});

it("a volume gets its copies, is allocated once mds has made them, and tells its user", async () => {
  for (const name of ["a", "bb", "ccc"]) world.target(name, 10 * GIB);
  world.volume({});
  await world.clock.advance(5_000);
  const { metadata, spec } = world.map();
  const [volume] = world.server.readAll(VOLUMES);
  expect(metadata.name).toBe(volume?.metadata.uid);
  expect(spec).toMatchObject({ sizeBytes: GIB, epoch: 0, volume: { name: "v" } });
  expect(spec.copies).toHaveLength(2);
  expect(world.seen().conditions).toContain("Allocated=False Progressing");

  await world.change({ kind: "made" });
  expect(world.seen().conditions).toEqual([
    "Ready=True Available",
    "Allocated=True Succeeded",
    "Redundant=True Available",
  ]);
  expect(world.seen().status).toMatchObject({
    volumeId: metadata.name,
    targets: 2,
    redundancy: { whole: 1, degraded: 0, lost: 0 },
  });

  await world.change({ kind: "open", holder: "h", node: "node-x" });
  expect(world.seen().status?.node).toBe("node-x");
  const target = spec.copies[0]?.target ?? "";
  await world.change({ kind: "leave-out", holder: "h", target });
  expect(world.seen().conditions).toContain("Redundant=False Degraded");
  expect(world.seen().conditions).toContain("Ready=True Available");
  expect(world.message("Redundant")).toContain(`${target} is out of date`);
});

it("a volume without a place says which failure domain is short of what", async () => {
  world.target("a", 10 * GIB);
  world.target("bb", GIB / 2);
  world.target("ccc", 10 * GIB, { maintenance: "Cordon" });
  world.volume({});
  await world.clock.advance(5_000);
  expect(world.server.readAll(MAPS)).toEqual([]);
  expect(world.seen().conditions).toContain("Ready=False Unschedulable");
  expect(world.message("Ready")).toBe(
    "2 hosts with 1Gi free wanted, there is node-a; bb has 512Mi left; ccc is cordoned",
  );

  // The copy is created as soon as there is room.
  world.target("dddd", 10 * GIB);
  await world.clock.advance(5_000);
  expect(
    world
      .map()
      .spec.copies.map(({ target }) => target)
      .sort(),
  ).toEqual(["a", "dddd"]);
});

it("a volume grows, and never shrinks what it adopts", async () => {
  world.target("a", 10 * GIB);
  const policy = { redundancy: { copies: 1 } };
  world.volume({ policy });
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  world.volume({ policy, size: "2Gi" });
  await world.clock.advance(5_000);
  expect(world.map().spec).toMatchObject({ sizeBytes: GIB, growToBytes: 2 * GIB });
  expect(world.message("Ready")).toBe("not in use; its size is still 1Gi, not 2Gi");
  expect(world.seen().conditions).toContain("Reconciling=True Progressing");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "grown", holder: "h", sizeBytes: 2 * GIB });
  expect(world.seen().status?.sizeBytes).toBe(2 * GIB);

  const volumeId = world.map().metadata.name ?? "";
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "v" });
  await world.clock.advance(20_000);
  expect(world.server.readAll(VOLUMES)).toEqual([]);
  expect(world.map().spec.volume).toBeUndefined();

  world.volume({ policy, volumeId }, "w");
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain("Stalled=True Invalid");
  expect(world.message("Stalled")).toContain("spec.size: the volume has 2Gi");
  world.volume({ policy, volumeId, size: "2Gi" }, "w");
  await world.clock.advance(5_000);
  expect(world.map().spec.volume).toMatchObject({ name: "w" });
});

it("a copy moves away from a target that is drained, and the target is let go last", async () => {
  for (const name of ["a", "bb", "ccc"]) world.target(name, 10 * GIB);
  world.volume({});
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  const [first = "", second = ""] = world.map().spec.copies.map(({ target }) => target);
  const third = ["a", "bb", "ccc"].find((name) => name !== first && name !== second) ?? "";
  world.target(first, 10 * GIB, { maintenance: "Drain" });
  await world.clock.advance(5_000);
  const states = () =>
    world.map().spec.copies.map((one) => {
      return [one.target, one.state, ...(one.retiring === true ? ["retiring"] : [])].join(" ");
    });
  expect(states()).toEqual([`${first} Current`, `${second} Current`, `${third} Out`]);
  await world.change({ kind: "open", holder: "h", node: "n", isBackground: true });
  await world.change({ kind: "join", holder: "h", target: third });
  await world.change({ kind: "synced", holder: "h", target: third });
  await world.clock.advance(5_000);
  expect(states()).toEqual([`${first} Current retiring`, `${second} Current`, `${third} Current`]);
});

it("a drain tells why it waits, and how far it is", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  world.target("a", 10 * GIB, { maintenance: "Drain" });
  await world.clock.advance(5_000);
  expect(world.message("Reconciling")).toContain("a copy cannot leave its target: 1 more host");
  world.target("ccc", 10 * GIB);
  await world.clock.advance(40_000);
  await world.change({ kind: "open", holder: "h", node: "n" });
  const id = { namespace: "", name: world.map().metadata.name ?? "" };
  const status = { work: { totalBytes: 4, doneBytes: 1 } };
  world.server.userPatch(RAWSTOR_MAP, id, { status }, "status", "mds");
  await world.change({ kind: "join", holder: "h", target: "ccc" });
  expect(world.message("Reconciling")).toBe("a copy is being made on ccc");
  expect(world.seen().status?.rebuild?.ratio).toBe("0.25");
  expect(world.seen().conditions).toContain("Redundant=True Available");
});

it("an unused volume is not redundant while one of its targets is down", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  world.target("a", 10 * GIB, {}, false);
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain("Redundant=False Degraded");
  expect(world.message("Redundant")).toBe("1 of 2 copies are current; a is unavailable");
  expect(world.seen().status?.redundancy).toEqual({ whole: 0, degraded: 1, lost: 0 });
  world.target("a", 10 * GIB);
  await world.clock.advance(5_000);
  const events = world.server.readAll(KINDS.Event).map(({ type, note }) => `${type} ${note}`);
  expect(events.filter((one) => one.includes("copies are current")).sort()).toEqual([
    "Normal 2 of 2 copies are current",
    "Warning 1 of 2 copies are current; a is unavailable",
  ]);
});

it("a volume is not redundant while a copy has damaged blocks", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const report = async (id: string | undefined): Promise<void> => {
    const status = { damage: [{ id, blocks: 3, since: "2030-01-01T00:00:00Z" }] };
    world.server.userPatch(OST_TARGET, { namespace: "", name: "a" }, { status }, "status", "ost");
    await world.clock.advance(5_000);
  };
  await report(world.map().metadata.name);
  expect(world.seen().conditions).toContain("Redundant=False Degraded");
  expect(world.message("Redundant")).toBe("damaged blocks: 3 on a");
  const ranges = [{ offset: 4096, lengthBytes: 12_288 }];
  const status = {
    damage: [{ id: world.map().metadata.name, blocks: 3, since: "2030-01-01T00:00:00Z", ranges }],
  };
  world.server.userPatch(OST_TARGET, { namespace: "", name: "a" }, { status }, "status", "ost");
  await world.clock.advance(5_000);
  expect(world.message("Redundant")).toBe("damaged blocks: 3 on a (bytes 4096-16383)");
  await report("another volume");
  expect(world.seen().conditions).toContain("Redundant=True Available");
});

it("a copy on a replaced disk does not count until it is filled again", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const copy = () => world.map().spec.copies.find(({ target }) => target === "a");
  await world.disk("a", "first");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.disk("a", "second");
  expect(copy()).toMatchObject({ state: "Current", disk: "first" });
  expect(world.seen().conditions).toContain("Redundant=False Degraded");
  await world.change({ kind: "close", holder: "h" });
  expect(copy()?.state).toBe("Out");
  await world.change({ kind: "open", holder: "r", node: "n", isBackground: true });
  await world.change({ kind: "join", holder: "r", target: "a" });
  await world.change({ kind: "synced", holder: "r", target: "a" });
  expect(copy()).toMatchObject({ state: "Current", disk: "second" });
  expect(world.seen().conditions).toContain("Redundant=True Available");
});

it("a volume is lost when the disks of all its copies are replaced", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  for (const incarnation of ["first", "second"]) {
    for (const name of ["a", "bb"]) await world.disk(name, incarnation);
  }
  expect(world.seen().conditions).toContain("Ready=False Lost");
});

it("a copy whose target is away too long is made elsewhere, if there is a place", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  world.target("a", 10 * GIB, {}, false);
  await world.clock.advance(1_000);
  expect(world.map().spec.copies).toHaveLength(2);
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  expect(world.message("Redundant")).toBe("1 of 2 copies are current; a is out of date");
  await world.clock.advance(330_000);
  expect(world.message("Redundant")).toBe(
    "1 of 2 copies are current; 1 more host with 1Gi free wanted, there is none; a is not ready",
  );
  world.target("ccc", 10 * GIB);
  await world.clock.advance(5_000);
  expect(world.map().spec.copies.at(-1)).toMatchObject({ target: "ccc", state: "Out" });
});

it("a retained volume gets another copy when a target is away too long, and not earlier", async () => {
  await world.volumeOnTwo();
  await world.retain();
  world.target("a", 10 * GIB, {}, false);
  world.target("ccc", 10 * GIB);
  await world.clock.advance(200_000);
  expect(world.map().spec.copies).toHaveLength(2);
  await world.clock.advance(130_000);
  expect(world.map().spec.copies.at(-1)).toMatchObject({ target: "ccc", state: "Out" });
});

it("a retained volume notices a replaced disk", async () => {
  await world.volumeOnTwo();
  await world.disk("a", "first");
  await world.retain();
  await world.disk("a", "second");
  await world.clock.advance(20_000);
  expect(copiesIn(world.map().spec, "Out").map(({ target }) => target)).toEqual(["a"]);
});

it("a retained volume leaves a drained target only for one that its selector allows", async () => {
  const selector = { matchLabels: { tier: "fast" } };
  const label = (name: string): void => {
    const patch = { metadata: { labels: selector.matchLabels } };
    world.server.userPatch(OST_TARGET, { namespace: "", name }, patch, undefined, "admin");
  };
  for (const name of ["a", "bb", "ccc"]) world.target(name, 10 * GIB);
  for (const name of ["a", "bb"]) label(name);
  world.volume({ policy: { selector } });
  await world.clock.advance(5_000);
  await world.retain();
  world.target("a", 10 * GIB, { maintenance: "Drain" });
  await world.clock.advance(60_000);
  expect(world.map().spec.copies).toHaveLength(2);
  expect(JSON.stringify(world.log.lines).match(/1 more host with 1Gi free/g)).toHaveLength(1);

  label("ccc");
  await world.clock.advance(20_000);
  await world.change({ kind: "open", holder: "h", node: "n", isBackground: true });
  await world.change({ kind: "join", holder: "h", target: "ccc" });
  await world.change({ kind: "synced", holder: "h", target: "ccc" });
  await world.clock.advance(20_000);
  const retiring = world.map().spec.copies.filter((copy) => copy.retiring === true);
  expect(retiring.map(({ target }) => target)).toEqual(["a"]);

  world.volume({ volumeId: world.map().metadata.name ?? "" }, "w");
  await world.clock.advance(5_000);
  expect(world.map().spec).not.toHaveProperty("selector");
});

it("a volume that no client has had moves away from a target that is not ready for a minute", async () => {
  await world.volumeOnTwo();
  const states = () =>
    world
      .map()
      .spec.copies.map(({ target, state, retiring }) => `${target} ${state} ${retiring === true}`);
  expect(states().sort()).toEqual(["a Current false", "bb Current false"]);
  world.target("a", 10 * GIB, {}, false);
  world.target("ccc", 10 * GIB);
  await world.clock.advance(100_000);
  // The dropped target may already have an object, which mds releases once the target serves.
  expect(states()).toEqual(["bb Current false", "ccc Current false", "a Out true"]);
  expect(world.map().spec.epoch).toBe(0);
});

it("a copy that lacks writes counts only if a user names it and the other one is away", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.change({ kind: "open", holder: "h", node: "n" });
  world.target("bb", 10 * GIB, {}, false);
  await world.clock.advance(1_000);
  world.promote("a");
  await world.clock.advance(5_000);
  const current = () => copiesIn(world.map().spec, "Current").map(({ target }) => target);
  expect(current()).toHaveLength(2);
  const id = { namespace: "", name: world.map().metadata.name ?? "" };
  const status = { work: { trouble: "a required copy is unavailable" } };
  world.server.userPatch(RAWSTOR_MAP, id, { status }, "status", "mds");
  await world.clock.advance(5_000);
  expect(current()).toEqual(["a"]);
});

it("a stale copy is taken only when the current ones are gone and a user names it", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.disk("a", "first");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  world.promote("a");
  await world.clock.advance(5_000);
  const stateOfA = () => world.map().spec.copies.find(({ target }) => target === "a")?.state;
  expect(stateOfA()).toBe("Out");
  world.target("bb", 10 * GIB, {}, false);
  await world.clock.advance(5_000);
  expect(stateOfA()).toBe("Current");
  expect(world.map().spec.lease).toBeUndefined();
});

it("an annotation that stays in Git promotes nothing in a later outage", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.disk("a", "first");
  world.promote("a");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  world.target("bb", 10 * GIB, {}, false);
  await world.clock.advance(60_000);
  const current = () => copiesIn(world.map().spec, "Current").map(({ target }) => target);
  expect(current()).toEqual(["bb"]);
  expect(world.message("Ready")).toContain("promote-copy is older than this outage");
  for (const value of [null, "a"]) {
    world.promote(value);
    await world.clock.advance(5_000);
  }
  expect(current()).toEqual(["a"]);
});

it("a copy that was never filled is not promoted without an acceptance", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.change({ kind: "add", copy: { target: "ccc", address: "10.0.0.3:7777" } });
  world.target("ccc", 10 * GIB);
  for (const name of ["a", "bb"]) world.target(name, 10 * GIB, {}, false);
  world.promote("ccc");
  await world.clock.advance(5_000);
  expect(copiesIn(world.map().spec, "Current")).toHaveLength(2);
  expect(world.message("Ready")).toContain("the copy on ccc is incomplete or empty");
});

it("the status says when a new copy waits for a target that is down", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  world.target("ccc", 10 * GIB);
  world.target("a", 10 * GIB, { maintenance: "Drain" });
  await world.clock.advance(5_000);
  expect(world.message("Reconciling")).toBe("a copy is being made on ccc");
  world.target("ccc", 10 * GIB, {}, false);
  await world.clock.advance(5_000);
  expect(world.message("Reconciling")).toContain("waits for ccc, which is unavailable");
});

it("a volume whose targets are all removed is Lost", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  for (const name of ["a", "bb"]) world.server.userDelete(OST_TARGET, { namespace: "", name });
  await world.clock.advance(20_000);
  expect(world.seen().conditions).toContain("Ready=False Lost");
});

it("a growth that is withdrawn too late does not stop the healing", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "grown", holder: "h", sizeBytes: 2 * GIB });
  world.target("ccc", 10 * GIB);
  world.server.userDelete(OST_TARGET, { namespace: "", name: "a" });
  await world.clock.advance(900_000);
  expect(world.map().spec.copies.map(({ target }) => target)).toContain("ccc");
  expect(world.seen().status?.size).toBe("2Gi");
});

it("a map follows the selector of its volume, which may go without its finalizer", async () => {
  await world.volumeOnTwo();
  const selector = { matchLabels: { pool: "eu" } };
  world.volume({ policy: { selector } });
  await world.clock.advance(5_000);
  expect(world.map().spec.selector).toEqual(selector);
  world.volume({});
  await world.clock.advance(5_000);
  expect(world.map().spec).not.toHaveProperty("selector");
});

it("a snapshot can be restored under the name of a retained volume", async () => {
  await world.volumeOnTwo();
  await world.retain();
  world.volume({ source: { snapshotId: "0190aaaa-bbbb-7ccc-8ddd-000000000001" } });
  await world.clock.advance(20_000);
  expect(world.seen().conditions.join()).not.toContain("RetainedData");
});

it.each(["deleted", "still there"])(
  "a reverted rename names the data if the successor is %s",
  async (how) => {
    await world.volumeOnTwo();
    await world.retain();
    const volumeId = world.map().metadata.name ?? "";
    world.volume({ volumeId }, "w");
    await world.clock.advance(10_000);
    if (how === "deleted")
      world.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "w" });
    world.volume({});
    await world.clock.advance(20_000);
    expect(world.server.readAll(MAPS)).toHaveLength(how === "deleted" ? 1 : 2);
    const told = JSON.stringify(world.server.readAll(KINDS.Event));
    expect(told).toMatch(
      new RegExp(`earlier volume of this name is (kept in )?RawstorMap ${volumeId}`),
    );
  },
);

it("the status counts the snapshots that the promotion of a stale copy would lose", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.disk("a", "first");
  await world.change({ kind: "open", holder: "h", node: "n", features: ["snapshots"] });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  await world.change({ kind: "request-snapshot", snapshot: { id: "s", name: "s" } });
  const taken = {
    id: "s",
    layer: "l",
    targets: ["bb"],
    sizeBytes: GIB,
    time: "2026-01-01T00:00:00Z",
  };
  await world.change({ kind: "take-snapshot", holder: "h", ...taken });
  world.server.userDelete(OST_TARGET, { namespace: "", name: "bb" });
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain("Ready=False Lost");
  expect(world.message("Ready")).toContain("takes a stale copy (a lacks 1 of the snapshots)");
});

it("a volume is not Lost while its current copy is only silent", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.disk("a", "first");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  world.target("bb", 10 * GIB, {}, false);
  await world.clock.advance(600_000);
  expect(world.seen().conditions).toContain("Ready=False Unreachable");
  expect(world.message("Ready")).not.toContain("promote-copy");
});

it("a copy that is still being filled is not offered for promotion", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  await world.disk("a", "first");
  await world.change({ kind: "open", holder: "h", node: "n" });
  await world.change({ kind: "leave-out", holder: "h", target: "a" });
  await world.change({ kind: "join", holder: "h", target: "a" });
  world.server.userDelete(OST_TARGET, { namespace: "", name: "bb" });
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain("Ready=False Lost");
  expect(world.message("Ready")).not.toContain("promote-copy");
});

it("with Delete a volume goes once nothing uses it and its map is gone", async () => {
  world.target("a", 10 * GIB);
  world.volume({ policy: { redundancy: { copies: 1 } }, deletionPolicy: "Delete" });
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  await world.change({ kind: "open", holder: "h", node: "node-x" });
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "v" });
  await world.clock.advance(20_000);
  expect(world.message("Ready")).toContain("node node-x uses it");
  expect(world.map().metadata).not.toHaveProperty("deletionTimestamp");

  await world.change({ kind: "close", holder: "h" });
  await world.clock.advance(20_000);
  expect(world.map().metadata).toHaveProperty("deletionTimestamp");
  expect(world.server.readAll(VOLUMES)).toHaveLength(1);
  const key = { namespace: "", name: world.map().metadata.name ?? "" };
  world.server.userPatch(RAWSTOR_MAP, key, { metadata: { finalizers: null } }, undefined, "mds");
  await world.clock.advance(20_000);
  expect(world.server.readAll(VOLUMES)).toEqual([]);
});

it("the room that a target has freed is used while the deleted map still exists", async () => {
  const policy = { redundancy: { copies: 1 } };
  world.target("a", GIB);
  world.volume({ policy, deletionPolicy: "Delete" });
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "v" });
  await world.clock.advance(20_000);
  world.volume({ policy }, "next");
  await world.clock.advance(20_000);
  expect(world.server.readAll(MAPS)).toHaveLength(2);
});

it("a volume whose map was deleted stays Lost and gets no empty replacement", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const key = { namespace: "", name: world.map().metadata.name ?? "" };
  world.server.userPatch(RAWSTOR_MAP, key, { metadata: { finalizers: null } });
  world.server.userDelete(RAWSTOR_MAP, key);
  await world.clock.advance(120_000);
  expect(world.server.readAll(MAPS)).toEqual([]);
  expect(world.seen().conditions).toEqual(
    expect.arrayContaining(["Ready=False Lost", "Redundant=False Lost"]),
  );
});

it("the steps of DeleteVolume cause no Warning", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const key = { namespace: "default", name: "v" };
  const uid = world.map().metadata.name ?? "";
  const annotations = { "rawstor.io/delete-data": uid };
  world.server.userPatch(RAWSTOR_VOLUME, key, { metadata: { annotations } });
  world.server.userDelete(RAWSTOR_MAP, { namespace: "", name: uid });
  await world.clock.advance(20_000);
  expect(world.seen().conditions).toContain("Ready=False Deleting");
  world.server.userPatch(
    RAWSTOR_MAP,
    { namespace: "", name: uid },
    { metadata: { finalizers: null } },
  );
  await world.clock.advance(20_000);
  expect(world.seen().conditions).toContain("Redundant=False Deleting");
  world.server.userDelete(RAWSTOR_VOLUME, key);
  await world.clock.advance(20_000);
  const events = world.server.readAll(KINDS.Event).map(({ type, reason }) => `${type} ${reason}`);
  expect(events).toContain("Normal Deleting");
  expect(events.filter((one) => one.startsWith("Warning"))).toEqual([]);
});

it("what is not served or not found is named by its path, and no map is made", async () => {
  const text = readFileSync(join(samples, "rawstor-volume-full.yaml"), "utf8");
  world.target("a", 100 * GIB);
  for (const document of parseAllDocuments(text)) {
    const volume = document.toJS() as KubeObject;
    const metadata = { ...volume.metadata, namespace: "default" };
    world.server.userApply(RAWSTOR_VOLUME, { ...volume, metadata });
  }
  await world.clock.advance(60_000);
  const found = world.server.readAll(VOLUMES);
  expect(found.map((volume) => computeKstatus(volume))).toEqual([
    "Failed",
    "InProgress",
    "InProgress",
  ]);
  const messages = found.map(
    ({ status }) => status?.conditions?.find(({ type }) => type === "Ready")?.message,
  );
  expect(messages).toEqual([
    expect.stringContaining("spec.policy.redundancy.dataShards"),
    expect.stringContaining("spec.volumeId"),
    expect.stringContaining("spec.source.volume: namespace default has no RawstorVolume"),
  ]);
  expect(world.server.readAll(MAPS)).toEqual([]);
});

const IMMUTABLE = { mode: "Immutable", policy: { redundancy: { copies: 3 } } } as const;

function currentTargets(): readonly string[] {
  return copiesIn(world.map().spec, "Current")
    .map(({ target }) => target)
    .sort();
}

it("an immutable volume starts with minCopies, avoids overcommit, and gains its copy", async () => {
  world.target("a", 10 * GIB);
  world.target("bb", 10 * GIB);
  world.target("ccc", 10 * GIB, { overcommitPercent: 200 });
  const encryption = { secretRef: { name: "key" } };
  world.volume({ ...IMMUTABLE, policy: { ...IMMUTABLE.policy, compression: "Zstd", encryption } });
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  await world.change({ kind: "seal" });
  await world.clock.advance(5_000);
  expect(world.map().spec.copies).toHaveLength(2);
  expect(currentTargets()).toEqual(["a", "bb"]);
  expect(world.map().spec.features).toEqual(["immutable", "zstd", "aes-gcm", "sealed"]);
  expect(world.map().spec.encryption).toBeUndefined();
  expect(world.server.readAll(VOLUMES)[0]?.status?.sealed).toBe(true);
  world.target("dddd", 10 * GIB);
  await world.clock.advance(40_000);
  expect(world.map().spec.copies.at(-1)).toMatchObject({ target: "dddd", state: "Out" });
});

it.each([
  ["Unreachable", "two targets are down", [{}, false], 10 * GIB],
  ["Unschedulable", "one is down and one is full", [{}, true], GIB / 2],
  ["Unschedulable", "one is down and two are cordoned", [{ maintenance: "Cordon" }, true], GIB],
] as const)("an immutable volume is %s if %s", async (reason, _when, [spec, isReady], bytes) => {
  world.target("a", 10 * GIB, spec);
  world.target("bb", bytes, spec, isReady);
  world.target("ccc", 10 * GIB, {}, false);
  world.volume(IMMUTABLE);
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain(`Allocated=False ${reason}`);
  expect(world.message("Allocated")).toContain("ccc is not ready");
});

it("an immutable volume gives up no copy for lack of room, but one on a lost target", async () => {
  world.target("a", 10 * GIB);
  world.target("bb", 10 * GIB);
  world.target("ccc", GIB / 2);
  world.volume(IMMUTABLE);
  await world.clock.advance(5_000);
  expect(world.server.readAll(MAPS)).toEqual([]);
  world.target("ccc", 10 * GIB);
  await world.clock.advance(40_000);
  expect(currentTargets()).toEqual(["a", "bb", "ccc"]);
  world.target("ccc", 10 * GIB, {}, false);
  await world.clock.advance(5_000);
  expect(currentTargets()).toEqual(["a", "bb"]);
});

it.each<[string, Partial<RawstorVolume["spec"]>]>([
  ["spec.policy.chunkSize", { policy: { chunkSize: "1Gi" } }],
  ["spec.policy.compression", { policy: { compression: "Lz4" } }],
  ["spec.export.nbd", { export: { nbd: {} } }],
  ["spec.qos", { qos: { iops: 5 } }],
  ["spec.source", { source: { volume: "other" } }],
])("an immutable volume refuses %s", async (path, spec) => {
  world.target("a", 10 * GIB);
  world.target("bb", 10 * GIB);
  world.volume({ ...spec, mode: "Immutable" });
  await world.clock.advance(5_000);
  const conditions = world.server.readAll(VOLUMES)[0]?.status?.conditions;
  expect(conditions?.find(({ type }) => type === "Stalled")?.message).toContain(`${path}: `);
  expect(world.server.readAll(MAPS)).toEqual([]);
});

it("retained data is not adopted with another mode", async () => {
  await world.volumeOnTwo();
  await world.retain();
  world.volume({ mode: "Immutable", volumeId: world.map().metadata.name ?? "" });
  await world.clock.advance(5_000);
  const conditions = world.server.readAll(VOLUMES)[0]?.status?.conditions;
  expect(conditions?.find(({ type }) => type === "Stalled")?.message).toContain("spec.mode: ");
});

it("a paused map is neither changed nor deleted, and the status says so", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const key = { namespace: "", name: world.map().metadata.name ?? "" };
  const pause = async (value: string | null): Promise<void> => {
    const annotations = { "rawstor.io/paused": value };
    world.server.userPatch(RAWSTOR_MAP, key, { metadata: { annotations } });
    await world.clock.advance(20_000);
  };
  await pause("true");
  const { spec } = world.map();
  world.volume({ size: "2Gi", deletionPolicy: "Delete" });
  await world.clock.advance(20_000);
  expect(world.seen().conditions).toContain("Ready=False Paused");
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: "default", name: "v" });
  await world.clock.advance(20_000);
  expect(world.map().spec).toEqual(spec);
  expect(world.map().metadata).not.toHaveProperty("deletionTimestamp");
  await pause(null);
  expect(world.map().metadata).toHaveProperty("deletionTimestamp");
});

it("a volume is not redundant while a target refuses its snapshots", async () => {
  await world.volumeOnTwo();
  await world.change({ kind: "made" });
  const id = world.map().metadata.name;
  const status = { damage: [{ id, blocks: 0, snapshots: 2, since: "2030-01-01T00:00:00Z" }] };
  world.server.userPatch(OST_TARGET, { namespace: "", name: "a" }, { status }, "status", "ost");
  await world.clock.advance(5_000);
  expect(world.seen().conditions).toContain("Redundant=False Degraded");
  expect(world.message("Redundant")).toBe("damaged snapshots: 2 on a");
});

it("an immutable volume lists the ranges that are damaged in every copy", async () => {
  world.target("a", 10 * GIB);
  world.target("bb", 10 * GIB);
  world.volume(IMMUTABLE);
  await world.clock.advance(5_000);
  await world.change({ kind: "made" });
  const ranges = [{ offset: 4096, lengthBytes: 4096 }];
  const status = {
    damage: [{ id: world.map().metadata.name, blocks: 1, since: "2030-01-01T00:00:00Z", ranges }],
  };
  for (const [name, expected] of [
    ["a", undefined],
    ["bb", ranges],
  ] as const) {
    world.server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
    await world.clock.advance(5_000);
    expect(world.server.readAll(VOLUMES)[0]?.status?.suspectRanges).toEqual(expected);
  }
});
