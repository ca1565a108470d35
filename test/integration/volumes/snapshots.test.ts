// Snapshots with a real API server, which stores and validates the map, and the program mds.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { MapSnapshot, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { parseSnapshotFailure } from "#api/workload/older-texts.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { MAP } from "#controllers/rawstor-volume/observe.ts";
import { waitUntil } from "#test/support/wait.ts";
import { openVolume } from "#workloads/rawstor/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(180_000);

const MIB = 2 ** 20;
const SIZE_BYTES = 16 * MIB;

let bed: StorageBed;
let volumeId: string;
let mds: MdsClient;

function until<T>(what: string, probe: () => Promise<T>): ReturnType<typeof waitUntil<T>> {
  return waitUntil(probe, { what, deadlineMs: 120_000 });
}

async function map(): Promise<RawstorMap | undefined> {
  return (await bed.client.list(MAP, {}))[0];
}

async function entry(id: string): Promise<MapSnapshot | undefined> {
  return snapshotOf((await map())?.spec ?? {}, id);
}

async function request(id: string): Promise<void> {
  const snapshot = { id, name: id, namespaces: ["backups"] };
  expect(await mds.change({ kind: "request-snapshot", snapshot })).toMatchObject({ kind: "ok" });
}

async function fill(byte: number, lengthBytes: number): Promise<void> {
  const volume = await openVolume({ mds: bed.mds, volumeId, node: "a" });
  await volume.write(0, Buffer.alloc(lengthBytes, byte));
  await volume.close();
}

beforeAll(async () => {
  // A disk has room for the volume, the journal of its layers and one full snapshot, but not two.
  bed = await startStorageBed("snapshots", { count: 2, capacityBytes: 46 * MIB });
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
  await bed.apply(
    { apiVersion: "v1", kind: "Node", metadata: { name: "a" } },
    { ...head, metadata: { name: "data", namespace: "default" }, spec: { size: "16Mi" } },
  );
  await until("the volume", async () => ((await map())?.spec.epoch ?? 0) > 0);
  volumeId = (await map())?.metadata.name ?? "";
  mds = new MdsClient({ address: bed.mds, volumeId, holder: "requester" });
}, 300_000);

afterAll(async () => {
  mds?.close();
  await bed?.stop();
}, 120_000);

it("mds takes a snapshot, and the map shows the space that it takes", async () => {
  await fill(1, SIZE_BYTES);
  await request("a");
  await until("the snapshot", async () => (await entry("a"))?.state === "Ready");
  expect(await entry("a")).toMatchObject({ sizeBytes: SIZE_BYTES, namespaces: ["backups"] });
  await fill(2, SIZE_BYTES);
  await request("b");
  await until("the space", async () => {
    const [space] = (await map())?.status?.snapshots ?? [];
    return space?.id === "a" && space.usedBytes >= SIZE_BYTES;
  });
});

it("a snapshot without room says so, and is taken once an older one is deleted", async () => {
  await until(
    "the failure",
    async () => parseSnapshotFailure((await entry("b"))?.failure).isNoRoom,
  );
  expect(await entry("b")).toMatchObject({ state: "Pending" });
  await mds.change({ kind: "delete-snapshot", id: "a" });
  await until("the snapshot", async () => (await entry("b"))?.state === "Ready");
  expect(await entry("a")).toBeUndefined();
});

it("the API server refuses the lease that an older mds would grant", async () => {
  await until("mds to let go", async () => (await map())?.spec.lease === undefined);
  const patch = JSON.stringify({ spec: { lease: { holder: "old", node: "a", epoch: 99 } } });
  await expect(
    bed.cluster.kubectl(["patch", "rawstormap", volumeId, "--type=merge", "-p", patch]),
  ).rejects.toThrow("upgrade mds and the driver");
});
