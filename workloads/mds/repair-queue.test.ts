// The order and the limits of repairs: the worker over many maps in memory, with simulated repairs.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import type { MapCopy, OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { MapStore } from "./maps.ts";
import type { Repairs, TargetObjects } from "./ports.ts";
import { REPAIR_CAPACITY } from "./repair-queue.ts";
import { Worker } from "./worker.ts";

const MIB = 1 << 20;
const LARGE_BYTES = 100 * 2 ** 30;
/** Longer than the delay before a repair. */
const DUE_MS = 36_000;
const TARGETS = ["lost", "a", "b", "c", "new"].map((name) => {
  const ready = {
    type: "Ready",
    status: name === "lost" ? "False" : "True",
    lastTransitionTime: 0,
  };
  const status = { conditions: [ready], incarnation: "disk" };
  return { metadata: { name }, status } as unknown as OstTarget;
});

interface Volume {
  /** The number of current copies on running targets. One more copy is on the lost target. */
  readonly left: number;
  readonly sizeBytes?: number;
  /** How long its repair takes; Infinity for one that is blocked. */
  readonly seconds: number;
}

class World {
  /** The volumes in the order in which their repairs started. */
  readonly started: string[] = [];
  readonly running = new Set<string>();
  runningMax = 0;
  /** The seconds of repair that each degraded volume still needs. */
  readonly todo = new Map<string, number>();
  /** The volumes whose next repair fails. */
  readonly failing = new Set<string>();
  /** The volumes that were taken over to fence their node. */
  readonly fenced: string[] = [];
  readonly #maps = new Map<string, RawstorMap>();
  #notify: (id: string) => void = () => undefined;
  readonly worker: Worker;

  constructor() {
    const store = {
      get: (id: string) => this.#maps.get(id),
      list: () => [...this.#maps.values()],
      targets: () => TARGETS,
      change: (id: string, change: MapChange) => {
        const outcome = changeMap(this.specOf(id), change);
        if (outcome.kind === "changed") this.write(id, outcome.spec);
        return Promise.resolve(this.specOf(id));
      },
      report: () => Promise.resolve(),
      watch: (listener: (id: string) => void) => ((this.#notify = listener), () => undefined),
    } as unknown as MapStore;
    const repairs: Repairs = {
      needs: (_spec, id) => this.todo.has(id),
      run: (id, mustYield) => this.#repair(id, mustYield),
      takeOver: (id) => this.#takeOver(id),
    };
    this.worker = new Worker(store, {} as TargetObjects, repairs, silentLogger);
    this.worker.start();
  }

  add(id: string, { left, sizeBytes = MIB, seconds }: Volume): void {
    const copies = ["lost", "a", "b", "c"]
      .slice(0, left + 1)
      .map((target): MapCopy => ({ target, address: target, state: "Current" }));
    const policy = { copies: left + 1, minCopies: 1, failureDomain: "Host" } as const;
    const spec = { sizeBytes, epoch: 1, policy, copies };
    this.#maps.set(id, { metadata: { name: id }, spec } as unknown as RawstorMap);
    this.todo.set(id, seconds);
    this.#notify(id);
  }

  specOf(id: string): RawstorMap["spec"] {
    return (this.#maps.get(id) as RawstorMap).spec;
  }

  /** Stores a new version of the map, as a change or a report of progress does. */
  write(id: string, spec = this.specOf(id)): void {
    const map = this.#maps.get(id) as RawstorMap;
    const resourceVersion = `${map.metadata.resourceVersion ?? ""}w`;
    this.#maps.set(id, { ...map, metadata: { ...map.metadata, resourceVersion }, spec });
    this.#notify(id);
  }

  /** Revokes the volume's attachment to its node. */
  revoke(id: string): void {
    const map = this.#maps.get(id) as RawstorMap;
    const revocation = { node: "gone", number: 1, epoch: 1 };
    this.#maps.set(id, { ...map, spec: { ...map.spec, revocation } });
    this.#notify(id);
  }

  /** Without a copy on a running target, a takeover fails after its time limit. */
  async #takeOver(id: string): Promise<void> {
    if (this.#maps.get(id)?.spec.copies.length !== 1) return void this.fenced.push(id);
    await new Promise((resolve) => setTimeout(resolve, 60_000));
    throw new Error("no current copy answers");
  }

  /** Changes the map as a snapshot does. */
  takeSnapshot(id: string): void {
    const { metadata, spec, ...rest } = this.#maps.get(id) as RawstorMap;
    const epoch = spec.epoch + 1;
    this.#maps.set(id, {
      ...rest,
      metadata: { ...metadata, resourceVersion: `e${String(epoch)}` },
      spec: { ...spec, epoch, features: ["snapshots"] },
    });
    this.#notify(id);
  }

  async #repair(id: string, mustYield: Parameters<Repairs["run"]>[1]): Promise<void> {
    this.started.push(id);
    if (this.failing.delete(id)) throw new Error("the API server does not answer");
    this.runningMax = Math.max(this.runningMax, this.running.add(id).size);
    for (let left = this.todo.get(id) ?? 0; left > 0; this.todo.set(id, --left)) {
      if (mustYield?.(left === Infinity) === true) break;
      await new Promise((resolve) => setTimeout(resolve, 1_000));
    }
    if (this.todo.get(id) === 0) this.todo.delete(id);
    this.running.delete(id);
    // Closing the volume changes its map.
    const map = this.#maps.get(id) as RawstorMap;
    const resourceVersion = String(this.started.length);
    this.#maps.set(id, { ...map, metadata: { ...map.metadata, resourceVersion } });
    this.#notify(id);
  }
}

let world: World;

beforeEach(() => {
  jest.useFakeTimers();
  world = new World();
});

afterEach(() => {
  world.worker.stop();
  jest.useRealTimers();
});

it("2,000 volumes are repaired a few at a time, fewest current copies first", async () => {
  const leftOf = (at: number): number => 3 - (at % 3);
  for (let at = 0; at < 2_000; at++) world.add(String(at), { left: leftOf(at), seconds: 2 });
  expect(jest.getTimerCount()).toBe(2_000);
  await jest.advanceTimersByTimeAsync(300_000);
  expect([world.todo.size, world.runningMax, jest.getTimerCount()]).toEqual([
    0,
    REPAIR_CAPACITY,
    0,
  ]);
  // The first repairs start as they become due, before the others have joined the queue.
  const order = world.started.slice(REPAIR_CAPACITY, 1_900).map((id) => leftOf(Number(id)));
  expect(order).toEqual(order.toSorted());
}, 120_000);

it("four large volumes run at a time, and one of them yields to a more urgent one", async () => {
  for (const id of "abcde") world.add(id, { left: 2, sizeBytes: LARGE_BYTES, seconds: 200 });
  await jest.advanceTimersByTimeAsync(DUE_MS);
  expect(world.started).toEqual([..."abcd"]);
  world.add("urgent", { left: 1, sizeBytes: LARGE_BYTES, seconds: 200 });
  await jest.advanceTimersByTimeAsync(DUE_MS + 2_000);
  expect(world.started).toEqual([..."abcd", "urgent"]);
  expect(world.running.size).toBe(4);
  await jest.advanceTimersByTimeAsync(600_000);
  expect([world.todo.size, world.runningMax]).toEqual([0, 4]);
});

it("blocked repairs yield to less urgent ones, and are tried again", async () => {
  for (const id of "abcd") world.add(id, { left: 1, sizeBytes: LARGE_BYTES, seconds: Infinity });
  await jest.advanceTimersByTimeAsync(DUE_MS);
  for (const id of "efghij") world.add(id, { left: 2, sizeBytes: LARGE_BYTES, seconds: 100 });
  await jest.advanceTimersByTimeAsync(DUE_MS + 2_000);
  expect([...world.running]).toEqual([..."efgh"]);
  await jest.advanceTimersByTimeAsync(400_000);
  expect(world.started.slice(4, 10)).toEqual([..."efghij"]);
  expect([[...world.todo.keys()], [...world.running].sort()]).toEqual([[..."abcd"], [..."abcd"]]);
});

it("frequent snapshots do not put off a repair", async () => {
  world.add("a", { left: 1, seconds: 2 });
  const counts = [];
  for (let count = 0; count < 4; count++) {
    world.takeSnapshot("a");
    await jest.advanceTimersByTimeAsync(10_000);
    counts.push(world.started.length);
  }
  expect([counts[1], counts[3]]).toEqual([0, 1]);
});

it("a volume whose repair failed once does not wait for all less urgent ones", async () => {
  for (const id of "abcdefghijkl") world.add(id, { left: 2, sizeBytes: LARGE_BYTES, seconds: 900 });
  await jest.advanceTimersByTimeAsync(DUE_MS);
  world.failing.add("urgent");
  world.add("urgent", { left: 1, sizeBytes: LARGE_BYTES, seconds: 100 });
  await jest.advanceTimersByTimeAsync(600_000);
  expect([world.failing.size, world.todo.has("urgent")]).toEqual([0, false]);
});

it("volumes without a running copy do not delay the fencing of others", async () => {
  const ids = Array.from({ length: 100 }, (_, at) => String(at));
  for (const id of ids) world.add(id, { left: 0, seconds: 2 });
  world.add("mirrored", { left: 1, seconds: 2 });
  for (const id of [...ids, "mirrored"]) world.revoke(id);
  await jest.advanceTimersByTimeAsync(1_000);
  expect(world.fenced).toEqual(["mirrored"]);
});

const WRITER = { holder: "writer", node: "n", epoch: 1 };

it.each([
  ["is immutable and needs a repair", ["immutable"], true, "disk", true],
  ["is immutable and has lost a disk", ["immutable"], false, "former", true],
  ["is immutable and whole", ["immutable"], false, "disk", false],
  ["is mutable", [], true, "former", false],
])("the client of a volume is silent, and the volume %s", async (...row) => {
  const [, features, needsRepair, disk, isSealed] = row;
  world.add("a", { left: 1, seconds: 2 });
  if (!needsRepair) world.todo.clear();
  const copies = world.specOf("a").copies.map((copy) => ({ ...copy, disk }));
  world.write("a", { ...world.specOf("a"), copies, features, lease: WRITER });
  await jest.advanceTimersByTimeAsync(59_000);
  expect(world.specOf("a").lease).toEqual(WRITER);
  await jest.advanceTimersByTimeAsync(7_000 + DUE_MS);
  const spec = world.specOf("a");
  expect([spec.features?.includes("sealed"), spec.lease === undefined, world.started]).toEqual([
    isSealed,
    isSealed,
    isSealed && needsRepair ? ["a"] : [],
  ]);
});

it("a writer that reports progress keeps its immutable volume", async () => {
  world.add("a", { left: 1, seconds: 2 });
  for (let count = 0; count < 20; count++) {
    world.write("a", { ...world.specOf("a"), features: ["immutable"], lease: WRITER });
    await jest.advanceTimersByTimeAsync(30_000);
    expect(world.specOf("a").lease).toEqual(WRITER);
  }
});

it("a retired copy that cannot be deleted does not keep its volume from a repair", async () => {
  world.add("a", { left: 1, seconds: 2 });
  const retired = { target: "c", address: "c:1", state: "Out", retiring: true } as const;
  world.write("a", { ...world.specOf("a"), copies: [...world.specOf("a").copies, retired] });
  await jest.advanceTimersByTimeAsync(DUE_MS + 60_000);
  expect(world.started).toEqual(["a"]);
});
