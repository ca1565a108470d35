// Snapshots, restores and clones through the CSI controller under its own rights, with the
// operator, mds and real targets. The test plays the sidecars and the node.
import { randomBytes } from "node:crypto";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { MAP_ATTRIBUTE } from "#api/workload/rawstor/claim-volume.ts";
import { MAP } from "#controllers/rawstor-volume/observe.ts";
import { waitUntil } from "#test/support/wait.ts";
import { mapSnapshots } from "#workloads/csi-driver/controller/map-snapshots.ts";
import { CLAIM_NAMESPACE } from "#workloads/csi-driver/controller/parameters.ts";
import { rawstorVolumes } from "#workloads/csi-driver/controller/rawstor-volumes.ts";
import type {
  ContentSource,
  KnownVolume,
  Snapshots,
  Volumes,
} from "#workloads/csi-driver/controller/volumes.ts";
import { NodeAttachments, openVolume, type BlockDevice } from "#workloads/rawstor/index.ts";

import { controllerClient } from "./controller-client.ts";
import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(180_000);

const MIB = 2 ** 20;
const SIZE = 4 * MIB;
const NODE = "n1";
let bed: StorageBed;
let volumes: Volumes;
let snapshots: Snapshots;

beforeAll(async () => {
  bed = await startStorageBed("csi-snapshots", { count: 4, capacityBytes: 64 * MIB });
  await bed.cluster.kubectl(["apply", "--server-side", "-k", "config/csi"]);
  await bed.apply(
    { apiVersion: "v1", kind: "Node", metadata: { name: NODE } },
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "backups" } },
  );
  const kube = await controllerClient(bed.cluster, bed.folder);
  volumes = rawstorVolumes(kube);
  snapshots = mapSnapshots(kube);
}, 300_000);

afterAll(async () => {
  await bed?.stop();
}, 120_000);

/** Attaches the volume to the node for as long as `use` runs. */
async function using<T>(volume: KnownVolume, use: (device: BlockDevice) => Promise<T>): Promise<T> {
  const volumeId = volume.context[MAP_ATTRIBUTE] ?? "";
  const device = await openVolume({ mds: bed.mds, volumeId, node: NODE, attach: { kind: "new" } });
  try {
    return await use(device);
  } finally {
    await device.flush();
    await device.close();
    const attachments = new NodeAttachments({ mds: bed.mds, node: NODE });
    await attachments.detach(volumeId, device.attachmentNumber);
  }
}

describe.each([
  ["whole", {}],
  ["striped", { chunkSize: "1Mi", targets: "2" }],
])("a %s volume", (name, layout) => {
  const [first, second] = [randomBytes(SIZE), randomBytes(SIZE)];
  const ids: string[] = [];
  let source: KnownVolume;

  function create(as: string, namespace: string, sizeBytes: number, from?: ContentSource) {
    const parameters = { ...layout, [CLAIM_NAMESPACE]: namespace };
    return volumes.create({ name: `${name}-${as}`, sizeBytes, parameters, source: from });
  }

  async function take(as: string): Promise<void> {
    const made = await snapshots.create({ name: `${name}-${as}`, volumeId: source.volumeId });
    expect(made).toMatchObject({ sizeBytes: SIZE, isReady: true });
    ids.push(made.snapshotId);
  }

  async function expectCopy(copy: KnownVolume, content: Buffer): Promise<void> {
    const read = await using(copy, (device) => device.read(0, device.sizeBytes));
    expect(content.equals(read)).toBe(true);
    await volumes.remove(copy.volumeId);
  }

  it("has snapshots taken while it is in use and while it is not", async () => {
    source = await create("source", "default", SIZE);
    await using(source, async (device) => {
      await device.write(0, first);
      await take("used");
      await device.write(0, second);
    });
    await take("unused");
    const listed = await snapshots.list({ volumeId: source.volumeId });
    expect(listed.map(({ snapshotId }) => snapshotId)).toEqual(ids.toSorted());
  });

  it("is cloned, and the clone's temporary snapshot is never listed", async () => {
    const clone = await create("clone", "default", MIB, { kind: "volume", id: source.volumeId });
    expect(await snapshots.list({})).toHaveLength(ids.length);
    await expectCopy(clone, second);
  });

  it("is restored after its deletion, into a larger volume of another namespace", async () => {
    await volumes.remove(source.volumeId);
    const [used = "", unused = ""] = ids;
    await snapshots.remove(unused);
    const restored = await create("restored", "backups", 2 * SIZE, { kind: "snapshot", id: used });
    await expectCopy(restored, Buffer.concat([first, Buffer.alloc(SIZE)]));
  });

  it("keeps the CRD of maps while it has a snapshot, and goes with the last one", async () => {
    const removal = ["delete", "crd", "rawstormaps.rawstor.io", "--dry-run=server"];
    const refusal = async (): Promise<boolean> =>
      (await bed.cluster.kubectl(removal, { check: false })).stderr.includes("holds snapshots");
    await waitUntil(refusal, { what: "the policy", deadlineMs: 60_000, intervalMs: 1000 });
    for (const id of ids) await snapshots.remove(id);
    const isEmpty = async (): Promise<boolean> => (await bed.client.list(MAP, {})).length === 0;
    await waitUntil(isEmpty, { what: "all maps to go", deadlineMs: 120_000 });
    // The policy reads the maps from a cache of the API server.
    await waitUntil(() => bed.cluster.kubectl(removal), { what: "admission", deadlineMs: 60_000 });
    for (const target of bed.targets) expect(await target.usedBytes()).toBe(0);
  });
});
