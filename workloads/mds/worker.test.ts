// Tests the worker on maps in memory: creating and releasing objects, and reporting failures.
import { expect, it, jest } from "@jest/globals";

import type { CopyState, MapWork, OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { MapRefusedError, type MapStore } from "./maps.ts";
import type { TargetObjects } from "./ports.ts";
import { Worker } from "./worker.ts";

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";

function setUp(options: {
  readonly isDeleted?: boolean;
  readonly fails?: string;
  readonly hasRival?: boolean;
}) {
  const spec = newMap({
    sizeBytes: 4096,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", "b"].map((target) => ({ target, address: `${target}:1` })),
  });
  const deletionTimestamp = options.isDeleted === true ? { deletionTimestamp: "now" } : {};
  let map: RawstorMap | undefined = {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorMap",
    metadata: { name: ID, ...deletionTimestamp },
    spec,
  };
  const log: string[] = [];
  const ends: (() => void)[] = [];
  let { hasRival = false } = options;
  const store: MapStore = {
    get: () => map,
    read: () => (map === undefined ? Promise.reject(new Error("gone")) : Promise.resolve(map)),
    list: () => (map === undefined ? [] : [map]),
    targets: () => [{ metadata: { name: "a" } } as OstTarget],
    watch: () => () => undefined,
    change: () => Promise.reject(new Error("no change is expected")),
    confirmObjects: (made) => {
      map = { ...made, spec: { ...spec, epoch: 1 } };
      log.push("made");
      return Promise.resolve(true);
    },
    report: (_id, work: MapWork | undefined) => {
      log.push(work?.trouble ?? "well");
      for (const end of ends) end();
      return Promise.resolve();
    },
    finish: () => {
      map = undefined;
      log.push("finished");
      for (const end of ends) end();
      return Promise.resolve();
    },
  };
  const objects: TargetObjects = {
    layers: () => Promise.resolve([]),
    make: ({ target }, volumeId, { sizeBytes }) => {
      if (hasRival) {
        hasRival = false;
        return Promise.reject(new RawstorError("RAWSTOR_REFUSED", "allocate: EEXIST"));
      }
      if (target === options.fails) return Promise.reject(new Error("no space"));
      log.push(`make ${target} ${volumeId === ID ? sizeBytes : "?"}`);
      return Promise.resolve();
    },
    epoch: () => Promise.resolve(0),
    release: ({ target }) => {
      log.push(`release ${target}`);
      return Promise.resolve();
    },
  };
  const repairs = {
    needs: () => false,
    run: () => Promise.resolve(),
    takeOver: () => Promise.resolve(),
  };
  const worker = new Worker(store, objects, repairs, silentLogger);
  const ended = new Promise<void>((resolve) => ends.push(resolve));
  worker.start();
  return { log, ended, stop: () => worker.stop(), map: () => map };
}

it("makes the objects of a new volume on all targets, then says so", async () => {
  const { log, ended, stop, map } = setUp({});
  await ended;
  stop();
  expect(log).toEqual(["make a 4096", "make b 4096", "made", "well"]);
  expect(map()?.spec.epoch).toBe(1);
});

it("tells which target does not take it", async () => {
  const { log, ended, stop, map } = setUp({ fails: "b" });
  await ended;
  stop();
  expect(log).toEqual(["make a 4096", "b: no space"]);
  expect(map()?.spec.epoch).toBe(0);
});

it("reports nothing when another instance creates the same object", async () => {
  const { log, ended, stop } = setUp({ hasRival: true });
  await ended;
  stop();
  expect(log.slice(-2)).toEqual(["made", "well"]);
});

it("releases the objects of a deleted map where there still is a target", async () => {
  const { log, ended, stop } = setUp({ isDeleted: true });
  await ended;
  stop();
  expect(log).toEqual(["release a", "finished"]);
});

it.each([
  ["it is gone", false, 1, ["a", "b"]],
  ["it is gone, but a client has opened the volume", false, 2, []],
  ["it has been created again", true, 1, []],
])("a map is deleted while its objects are made, and %s", async (_, isStored, epoch, want) => {
  jest.useFakeTimers();
  const first = setUp({ fails: "a" });
  first.stop();
  const map = first.map() as RawstorMap;
  let cached: RawstorMap | undefined = map;
  const store = {
    get: () => cached,
    read: () =>
      isStored ? Promise.resolve(map) : Promise.reject(new MapRefusedError("Missing", "gone")),
    list: () => [map],
    targets: () => ["a", "b"].map((name) => ({ metadata: { name } })),
    watch: () => () => undefined,
    confirmObjects: () => {
      cached = undefined;
      return Promise.resolve(false);
    },
    report: () => Promise.resolve(),
  } as unknown as MapStore;
  const released = new Set<string>();
  let refusals = 1;
  const done = () => Promise.resolve();
  const objects: TargetObjects = {
    layers: () => Promise.resolve([]),
    make: done,
    epoch: () => Promise.resolve(epoch),
    release: async ({ target }, _id, confirm) => {
      if (refusals-- > 0) throw new Error("connection refused");
      await confirm(epoch);
      released.add(target);
    },
  };
  const repairs = { needs: () => false, run: done, takeOver: done };
  const worker = new Worker(store, objects, repairs, silentLogger);
  worker.start();
  await jest.advanceTimersByTimeAsync(60_000);
  worker.stop();
  jest.useRealTimers();
  expect([...released].sort()).toEqual(want);
});

it.each([
  ["the stored map agrees", {}, 1, "released"],
  ["the stored map is another one", { uid: "second" }, 1, "kept"],
  ["the stored map is paused", { annotations: { "rawstor.io/paused": "true" } }, 1, "kept"],
  ["its target has a newer epoch", {}, 2, "kept"],
])("a deleted map in the cache, while %s", async (_, stored, epoch, want) => {
  const first = setUp({ isDeleted: true });
  first.stop();
  const map = first.map() as RawstorMap;
  const mapWith = (more: object) => ({
    ...map,
    metadata: { ...map.metadata, uid: "first", ...more },
  });
  const done = () => Promise.resolve();
  const store = {
    get: () => mapWith({}),
    read: () => Promise.resolve(mapWith(stored)),
    list: () => [map],
    targets: () => [{ metadata: { name: "a" } }],
    watch: () => () => undefined,
    finish: done,
    report: done,
  } as unknown as MapStore;
  let confirming: Promise<void> | undefined;
  const objects: TargetObjects = {
    layers: () => Promise.resolve([]),
    make: done,
    epoch: () => Promise.resolve(1),
    release: (_copy, _id, confirm) => (confirming = confirm(epoch)),
  };
  const repairs = { needs: () => false, run: done, takeOver: done };
  const worker = new Worker(store, objects, repairs, silentLogger);
  worker.start();
  worker.stop();
  const outcome = await confirming?.then(
    () => "released",
    () => "kept",
  );
  expect(outcome).toBe(want);
});

/** The differences from a cached map with a retired copy on "a" and a current copy on "b". */
interface RetiredCopy {
  /** The states of "a" and "b" in the stored map. */
  readonly stored?: readonly [CopyState, CopyState];
  readonly retiredEpoch?: number;
  /** The answer of the target "b"; 0 if it has no record of the volume. */
  readonly currentEpoch?: number | Error;
  /** The complete layers of "b". */
  readonly layers?: readonly string[];
  /** Whether the OstTargets are being deleted. */
  readonly isDeleted?: boolean;
}

it.each<readonly [string, RetiredCopy, string]>([
  ["the stored map agrees", {}, "released"],
  ["its target is being deleted", { isDeleted: true }, "released"],
  ["the target has a current copy again", { stored: ["Current", "Current"] }, "kept"],
  ["the target has a newer epoch than the stored map", { retiredEpoch: 4 }, "kept"],
  ["the current copy has a newer epoch than the stored map", { currentEpoch: 4 }, "kept"],
  ["no current copy answers", { currentEpoch: new Error("connection refused") }, "kept"],
  ["the current copy has lost its disk", { currentEpoch: 0 }, "kept"],
  ["the current copy has refused a snapshot", { layers: [] }, "kept"],
  ["the copy that answers is no longer current", { stored: ["Out", "Out"] }, "kept"],
])("a retired copy in the cache, while %s", async (_, given, want) => {
  const cached = ["Out", "Current"] as const;
  const { stored = cached, retiredEpoch = 3, currentEpoch = 3 } = given;
  const mapWith = ([a, b]: readonly [CopyState, CopyState]): RawstorMap => ({
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorMap",
    metadata: { name: ID },
    spec: {
      sizeBytes: 4096,
      epoch: 3,
      policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
      copies: [
        { target: "a", address: "a:1", state: a, retiring: a === "Out", currentUntilEpoch: 2 },
        { target: "b", address: "b:1", state: b },
      ],
      snapshots: [{ id: "monday", name: "monday", state: "Ready", layer: "layer", epoch: 2 }],
    },
  });
  const deleting = [
    { type: "Ready", status: "False", reason: "Deleting" },
    { type: "DiskHealthy", status: "True" },
  ];
  const ready = [{ type: "Ready", status: "True" }];
  const status = { conditions: given.isDeleted === true ? deleting : ready };
  const store = {
    get: () => mapWith(cached),
    read: () => Promise.resolve(mapWith(stored)),
    list: () => [mapWith(cached)],
    targets: () => ["a", "b"].map((name) => ({ metadata: { name }, status })),
    watch: () => () => undefined,
    change: () => Promise.resolve(),
    report: () => Promise.resolve(),
  } as unknown as MapStore;
  let confirming: Promise<void> | undefined;
  const objects: TargetObjects = {
    layers: () => Promise.resolve(given.layers ?? ["layer"]),
    make: () => Promise.resolve(),
    epoch: () =>
      currentEpoch instanceof Error ? Promise.reject(currentEpoch) : Promise.resolve(currentEpoch),
    release: (_copy, _id, confirm) => (confirming = confirm(retiredEpoch)),
  };
  const done = () => Promise.resolve();
  const repairs = { needs: () => false, run: done, takeOver: done };
  const worker = new Worker(store, objects, repairs, silentLogger);
  worker.start();
  worker.stop();
  const outcome = await confirming?.then(
    () => "released",
    () => "kept",
  );
  expect(outcome).toBe(want);
});
