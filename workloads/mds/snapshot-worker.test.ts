// Snapshots that succeed are tested with real targets, in test/conformance/mds/snapshots.test.ts.
import { afterEach, expect, it, jest } from "@jest/globals";

import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { Repair } from "./repair.ts";
import { SnapshotWorker } from "./snapshot-worker.ts";

const ID = "0190aaaa-bbbb-7ccc-8ddd-000000000001";

afterEach(() => void jest.useRealTimers());

it("a Pending snapshot shows why mds cannot open its volume", async () => {
  jest.useFakeTimers();
  const spec = newMap({
    sizeBytes: 1 << 20,
    policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
    copies: [{ target: "t0", address: "unused" }],
  });
  const maps = new OneMapStore(ID, { ...spec, epoch: 1 }, {});
  const repair = new Repair(maps, { keyOf: () => new Uint8Array(32), node: "mds", log });
  const connect = () => Promise.reject(new RawstorError("RAWSTOR_UNREACHABLE", "it is down"));
  const optionsOf = (id: string) => repair.optionsOf(id, undefined, connect);
  const worker = new SnapshotWorker({ maps, optionsOf, log });
  worker.start();
  await maps.change(ID, { kind: "request-snapshot", snapshot: { id: "a", name: "a" } });
  await jest.advanceTimersByTimeAsync(100_000);
  worker.stop();
  expect(maps.map.spec.snapshots).toMatchObject([
    { state: "Pending", failure: expect.stringMatching(/^mds cannot open the volume: .*t0/) },
  ]);
});
