// The controller over an API server in the process: where copies go when space is short, when
// many volumes lose a target, and when a volume prefers a local copy. The test plays mds.
import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { CacheReader } from "#controllers/runtime/cache/reader.ts";
import { KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer, fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";

import { MAP, VOLUME } from "./indexes.ts";
import { rawstorVolumeController } from "./reconcile.ts";

const GIB = 2 ** 30;
const MINUTE_MS = 60_000;
const apiVersion = "rawstor.io/v1alpha1";

interface TargetState {
  readonly freeGiB?: number;
  readonly usedGiB?: number;
  readonly diskFreeGiB?: number;
  readonly zone?: string;
  readonly isDown?: boolean;
  readonly isFull?: boolean;
  readonly isCordoned?: boolean;
  readonly labels?: Readonly<Record<string, string>>;
}

/** Each target is on a node of its own name. Volumes have 1 GiB. */
class World {
  readonly clock = fakeWorld().clock;
  readonly server = new FakeApiServer({
    clock: this.clock,
    kinds: [RAWSTOR_VOLUME, RAWSTOR_MAP, OST_TARGET],
  });
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;

  /** Starts the controller if necessary, and lets time pass. */
  async run(ms = 5_000): Promise<void> {
    if (this.#running === undefined) {
      const { clock, server: cluster } = this;
      const parts = { cluster, logger: memoryLogger(), clock, timers: clock, rng: seededRng(1) };
      const manager = new Manager({ name: "rawstor-operator", identity: "pod-0", ...parts });
      const port = new OperatorVolumePort(manager.client);
      manager.add(rawstorVolumeController({ replaceAfterMs: 5 * MINUTE_MS }, port));
      this.#running = manager.run(this.#stopping.signal);
    }
    await this.clock.advance(ms);
  }

  target(name: string, state: TargetState = {}): void {
    const { freeGiB = 5_000, usedGiB = 0, diskFreeGiB = 5_000, zone = name } = state;
    const metadata = { name, ...(state.labels && { labels: state.labels }) };
    const spec = {
      nodeName: name,
      path: "/disk",
      ...(state.isCordoned && { maintenance: "Cordon" }),
    };
    this.server.userApply(KINDS.Node, { apiVersion: "v1", kind: "Node", metadata });
    this.server.userApply(OST_TARGET, {
      apiVersion,
      kind: "OstTarget",
      metadata,
      spec,
    } as KubeObject);
    const rest = {
      reason: "Observed",
      lastTransitionTime: new Date(this.clock.nowMs()).toISOString(),
    };
    const status = {
      address: `${name}:7777`,
      topology: { zone },
      capacity: {
        totalBytes: 5_000 * GIB,
        usedBytes: usedGiB * GIB,
        availableBytes: freeGiB * GIB,
        diskFreeBytes: diskFreeGiB * GIB,
      },
      conditions: [
        { type: "Ready", status: state.isDown === true ? "False" : "True", ...rest },
        ...(state.isFull === true ? [{ type: "DiskFull", status: "True", ...rest }] : []),
      ],
    };
    this.server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
  }

  /** An allocated volume with current copies on these targets. */
  volume(name: string, targets: readonly string[], policy: object = {}): void {
    const copies = targets.length;
    const spec = { size: "1Gi", policy: { redundancy: { copies }, ...policy } };
    const metadata = { namespace: "default", name };
    const volume = { apiVersion, kind: "RawstorVolume", metadata, spec };
    this.server.userApply(RAWSTOR_VOLUME, volume);
    const uid = this.#idOf(name);
    const map = {
      sizeBytes: GIB,
      epoch: 1,
      policy: { copies, minCopies: copies > 2 ? 2 : 1, failureDomain: "Host" },
      copies: targets.map((target) => ({ target, address: `${target}:7777`, state: "Current" })),
      volume: { ...metadata, uid },
    };
    const stored = { apiVersion, kind: "RawstorMap", metadata: { name: uid }, spec: map };
    this.server.userApply(RAWSTOR_MAP, stored);
  }

  patchMap(name: string, part: { readonly spec: object } | { readonly status: object }): void {
    const key = { namespace: "", name: this.#idOf(name) };
    this.server.userPatch(RAWSTOR_MAP, key, part, "status" in part ? "status" : undefined, "mds");
  }

  async setState(name: string, target: string, state: string): Promise<void> {
    const copies = this.map(name).spec.copies.map((copy) =>
      copy.target === target ? { ...copy, state } : copy,
    );
    this.patchMap(name, { spec: { copies } });
    await this.run();
  }

  /** Removes the retiring copies, as a client and mds do. */
  async forgetRetired(name: string): Promise<void> {
    const copies = this.map(name).spec.copies.filter(({ retiring }) => retiring !== true);
    this.patchMap(name, { spec: { copies } });
    await this.run();
  }

  async attach(name: string, node: string, forMs: number): Promise<void> {
    this.patchMap(name, { spec: { attachment: { node, number: 1 } } });
    await this.run(forMs);
  }

  map(name: string): RawstorMap {
    return this.server.read(MAP, { namespace: "", name: this.#idOf(name) }) as RawstorMap;
  }

  status(name: string): RawstorVolume["status"] {
    return this.server.read(VOLUME, { namespace: "default", name })?.status;
  }

  /** Describes the copies of a volume, such as `a b:retiring c:Out`. */
  copies(name: string): string {
    const words = this.map(name).spec.copies.map(({ target, state, retiring }) => {
      if (retiring === true) return `${target}:retiring`;
      return state === "Current" ? target : `${target}:${state}`;
    });
    return words.join(" ");
  }

  async end(): Promise<void> {
    this.#stopping.abort();
    for (let turn = 0; turn < 40; turn += 1) await this.clock.advance(1_000);
    await this.#running;
  }

  #idOf(name: string): string {
    return this.server.read(VOLUME, { namespace: "default", name })?.metadata.uid ?? "";
  }
}

let world = new World();

afterEach(async () => {
  jest.restoreAllMocks();
  await world.end();
  world = new World();
});

describe("when a target is lost", () => {
  it("replacements do not share the same free space, and the fewest copies get it", async () => {
    for (const name of ["lost", "a", "b"]) world.target(name, { freeGiB: 0 });
    world.target("spare", { freeGiB: 2 });
    for (const name of ["v1", "v2"]) world.volume(name, ["lost", "a", "b"]);
    for (const name of ["v3", "v4"]) world.volume(name, ["lost", "a"]);
    await world.run();
    world.target("lost", { isDown: true });
    await world.run(5 * MINUTE_MS - 5_000);
    const withSpare = () => ["v1", "v2", "v3", "v4"].filter((v) => /spare/.test(world.copies(v)));
    expect(withSpare()).toEqual([]);
    await world.run(10_000);
    expect(withSpare()).toEqual(["v3", "v4"]);
    // The rebuilds have allocated their copies, and the target has not reported that yet.
    for (const name of withSpare()) await world.setState(name, "spare", "Syncing");
    await world.run(MINUTE_MS);
    expect(withSpare()).toEqual(["v3", "v4"]);
    world.target("spare", { freeGiB: 2, usedGiB: 2 });
    await world.run(MINUTE_MS);
    expect(withSpare()).toHaveLength(4);
  });

  it("a replacement avoids an overcommitted disk that it might fill, if it can", async () => {
    const names = ["v1", "v2", "v3", "v4", "v5", "v6", "v7", "v8"];
    for (const name of ["lost", "a"]) world.target(name);
    for (const name of ["tight1", "tight2"]) world.target(name, { diskFreeGiB: 0.5 });
    world.target("roomy", { freeGiB: 7 });
    for (const name of names) world.volume(name, ["lost", "a"]);
    world.target("lost", { isDown: true });
    await world.run(6 * MINUTE_MS);
    const on = (target: string) => names.filter((name) => world.copies(name).includes(target));
    expect([on("roomy").length, on("tight").length]).toEqual([7, 1]);
  });

  it("a replacement needs room for the volume's snapshots", async () => {
    world.target("a");
    world.target("lost", { isDown: true });
    world.target("spare", { freeGiB: 2 });
    world.volume("v", ["a", "lost"]);
    world.patchMap("v", { status: { snapshots: [{ id: "s", usedBytes: 2 * GIB }] } });
    await world.run(6 * MINUTE_MS);
    expect(world.copies("v")).toBe("a lost");
    expect(JSON.stringify(world.status("v"))).toContain("1 more host with 3Gi free wanted");
    world.target("spare", { freeGiB: 3 });
    await world.run(MINUTE_MS);
    expect(world.copies("v")).toBe("a lost spare:Out");
  });

  it("the objects that the controller reads grow linearly with the volumes", async () => {
    const readsFor = async (count: number): Promise<number> => {
      for (const name of ["lost", "a", "b"]) world.target(name);
      const names = Array.from({ length: count }, (_, at) => `v${at}`);
      for (const name of names) world.volume(name, ["lost", "a"]);
      await world.run();
      const list = jest.spyOn(CacheReader.prototype, "list");
      world.target("lost", { isDown: true });
      await world.run(6 * MINUTE_MS);
      for (const [at, name] of names.entries()) {
        await world.setState(name, "b", "Current");
        world.target("b", { usedGiB: at + 1 });
      }
      expect(new Set(names.map((v) => world.copies(v)))).toEqual(new Set(["lost:retiring a b"]));
      const reads = list.mock.results.reduce((sum, { value }) => sum + (value as []).length, 0);
      list.mockRestore();
      await world.end();
      world = new World();
      return reads;
    };
    const few = await readsFor(15);
    expect((await readsFor(120)) / few).toBeLessThan(8 * 1.2);
  }, 120_000);
});

const REFUSAL = "b: object 1: 1073741824 bytes wanted, 0 are free";

it.each<readonly [string, string, TargetState, string | undefined, string]>([
  ["is full", "Out", { isFull: true }, undefined, "a b:Out c:Out"],
  ["cannot allocate it", "Out", { freeGiB: 0 }, undefined, "a b:Out c:Out"],
  ["has refused its rebuild", "Syncing", { freeGiB: 0 }, REFUSAL, "a b:Syncing c:Out"],
  [
    "took the last free space while another refused",
    "Syncing",
    { freeGiB: 0 },
    REFUSAL.replace("b:", "a:"),
    "a b:Syncing",
  ],
  ["has just returned", "Syncing", { freeGiB: 0 }, "b: cannot connect", "a b:Syncing"],
  ["gave it the last free space", "Syncing", { freeGiB: 0 }, undefined, "a b:Syncing"],
  ["has room", "Out", {}, undefined, "a b:Out"],
])("a stale copy whose target %s", async (_what, state, target, trouble, want) => {
  for (const name of ["a", "c"]) world.target(name);
  world.target("b", target);
  world.volume("v", ["a", "b"]);
  if (trouble !== undefined) world.patchMap("v", { status: { work: { trouble } } });
  await world.setState("v", "b", state);
  expect(world.copies("v")).toBe(want);
  if (!want.includes("c:")) return;
  await world.setState("v", "c", "Current");
  expect(world.copies("v")).toBe("a b:retiring c");
});

describe("locality Preferred", () => {
  async function start(policy: object = {}, c: TargetState = {}): Promise<void> {
    for (const name of ["a", "b", "d"]) world.target(name);
    world.target("c", c);
    world.volume("v", ["a", "b"], { locality: "Preferred", ...policy });
    await world.run();
  }

  async function moveTo(node: string): Promise<void> {
    await world.attach("v", node, 6 * MINUTE_MS);
    await world.setState("v", node, "Current");
    await world.forgetRetired("v");
  }

  it("adds a copy after five minutes, and retires another once that is current", async () => {
    await start();
    await world.attach("v", "c", 5 * MINUTE_MS - 5_000);
    expect(world.copies("v")).toBe("a b");
    await world.run(10_000);
    expect(world.copies("v")).toBe("a b c:Out");
    await world.setState("v", "c", "Current");
    expect(world.copies("v")).toBe("a:retiring b c");
    await world.forgetRetired("v");
    await world.run(60 * MINUTE_MS);
    expect(world.copies("v")).toBe("b c");
    expect(world.status("v")?.locality).toMatchObject({ node: "c", message: "a copy is on c" });
  });

  it("moves nothing for nodes that use the volume briefly", async () => {
    await start();
    for (const node of ["c", "d", "c", "d"]) await world.attach("v", node, 4 * MINUTE_MS);
    expect(world.copies("v")).toBe("a b");
  });

  it("leaves a copy on each of two nodes that take turns", async () => {
    await start();
    await moveTo("c");
    await moveTo("d");
    for (const node of ["c", "d"]) await world.attach("v", node, 10 * MINUTE_MS);
    expect(world.copies("v")).toBe("c d");
  });

  it("retires the copy in the local copy's failure domain", async () => {
    await start({ failureDomain: "Zone" }, { zone: "b" });
    await moveTo("c");
    expect(world.copies("v")).toBe("a c");
  });

  it("keeps the old copies if the local target is lost during the move", async () => {
    await start();
    await world.attach("v", "c", 6 * MINUTE_MS);
    world.target("c", { isDown: true });
    await world.run(6 * MINUTE_MS);
    expect(world.copies("v")).toBe("a b c:retiring");
  });

  it.each<readonly [string, TargetState, string]>([
    ["c", { freeGiB: 0 }, "c has 0 left"],
    ["c", { diskFreeGiB: 0.5 }, "c has less than 1Gi on its disk"],
    ["diskless", {}, "the node has no OstTarget"],
  ])("says why node %s with %j gets no copy", async (node, c, want) => {
    await start({}, c);
    await world.attach("v", node, 6 * MINUTE_MS);
    expect(world.copies("v")).toBe("a b");
    expect(world.status("v")?.locality?.message).toContain(want);
  });

  it("is off by default", async () => {
    await start({ locality: "None" });
    await world.attach("v", "c", 6 * MINUTE_MS);
    expect([world.copies("v"), world.status("v")?.locality]).toEqual(["a b", undefined]);
  });
});

describe("a volume with a selector", () => {
  const labels = { disk: "ssd" };
  const selector = { matchLabels: labels };
  const said = (type: string) => world.status("v")?.conditions?.find((one) => one.type === type);

  it("keeps its copies when labels change, and replaces one only on a selected target", async () => {
    for (const name of ["a", "b"]) world.target(name, { labels });
    world.target("c");
    world.volume("v", ["a", "b"], { selector });
    await world.run();
    for (const name of ["a", "b"]) world.target(name);
    await world.run(10 * MINUTE_MS);
    expect([world.copies("v"), said("Redundant")?.status]).toEqual(["a b", "True"]);
    world.target("b", { isDown: true });
    await world.run(10 * MINUTE_MS);
    expect(world.copies("v")).toBe("a b");
    expect(said("Redundant")?.message).toContain('the selector "disk=ssd" matches 0 of 3');
    world.target("c", { labels });
    await world.run();
    expect(world.copies("v")).toBe("a b c:Out");
  });

  it("gets no local copy on a target that is not selected", async () => {
    world.target("a", { labels });
    world.target("b");
    world.volume("v", ["a"], { selector, locality: "Preferred" });
    await world.attach("v", "b", 10 * MINUTE_MS);
    expect(world.copies("v")).toBe("a");
    expect(world.status("v")?.locality?.message).toContain(
      'the selector "disk=ssd" matches 0 of 1',
    );
  });
});

it("a volume of one copy has the condition Redundant only while that copy fails", async () => {
  const said = () => world.status("v")?.conditions?.map(({ type, status }) => `${type}=${status}`);
  world.target("a");
  world.volume("v", ["a"]);
  await world.run();
  world.target("a", { isDown: true });
  await world.run();
  expect(said()).toContain("Redundant=False");
  world.target("a");
  await world.run();
  expect(said()?.sort()).toEqual(["Allocated=True", "Ready=True"]);
});

it.each<readonly [string, TargetState, TargetState, string]>([
  ["the newest of equals", {}, {}, "a b c:retiring"],
  ["on a cordoned target", { isCordoned: true }, { freeGiB: 1 }, "a:retiring b c"],
  ["on the fullest target", { freeGiB: 9 }, { freeGiB: 1 }, "a b:retiring c"],
  ["on a target that is down", { isCordoned: true }, { isDown: true }, "a b:retiring c"],
  ["in a shared failure domain", { freeGiB: 1 }, { zone: "c", freeGiB: 9 }, "a b:retiring c"],
])("the surplus copy is the one %s", async (_what, a, b, want) => {
  world.target("a", a);
  world.target("b", b);
  world.target("c");
  world.volume("v", ["a", "b", "c"], { redundancy: { copies: 2 }, failureDomain: "Zone" });
  await world.run();
  expect(world.copies("v")).toBe(want);
});

it("status follows the least room among the targets, and an emptier target moves nothing", async () => {
  for (const name of ["a", "b", "empty"]) world.target(name);
  world.volume("v", ["a", "b"]);
  await world.run();
  world.target("b", { freeGiB: 17 / 1024 });
  await world.run();
  expect(world.status("v")).toMatchObject({ room: "17Mi", diskFree: "4.8Ti" });
  expect(world.copies("v")).toBe("a b");
});

it("the old copy of a move stays while the target of another copy is down", async () => {
  for (const name of ["a", "b", "c"]) world.target(name);
  world.volume("v", ["a", "b"], { locality: "Preferred" });
  await world.attach("v", "c", 6 * MINUTE_MS);
  world.target("b", { isDown: true });
  await world.run();
  await world.setState("v", "c", "Current");
  expect(world.copies("v")).toBe("a b c");
  world.target("b");
  await world.run();
  expect(world.copies("v")).toBe("a:retiring b c");
});
