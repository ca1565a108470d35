// The life of one volume that is larger than any disk, with the operator, mds, real targets and a
// real API server. The tests run in order and hand the volume's content on.
import { randomBytes } from "node:crypto";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { Mds } from "#api/gen/rawstor-mds_pb.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";
import type { BlockDevice, OpenedVolume } from "#workloads/rawstor/index.ts";
import { NodeAttachments, openVolume } from "#workloads/rawstor/index.ts";

import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(180_000);

const MIB = 2 ** 20;
const STRIPES = 3;
const HEAD = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
const POLICY = { chunkSize: "1Mi", distribution: { targets: STRIPES } };

let bed: StorageBed;
let id: string;
/** The expected content of the volume. */
let content = Buffer.alloc(10 * MIB);
const opened: OpenedVolume[] = [];

beforeAll(async () => {
  bed = await startStorageBed("stripes", { count: 7, capacityBytes: 6 * MIB });
  await bed.apply(
    ...["a", "b"].map((name) => ({ apiVersion: "v1", kind: "Node", metadata: { name } })),
  );
}, 300_000);

afterAll(async () => {
  for (const device of opened) device.abort();
  await Promise.all(opened.map((device) => device.close()));
  await bed?.stop();
}, 120_000);

function until<T>(what: string, probe: () => Promise<T>): ReturnType<typeof waitUntil<T>> {
  return waitUntil(probe, { what, deadlineMs: 120_000 });
}

async function kubectl(...args: readonly string[]): Promise<void> {
  await bed.cluster.kubectl(args);
}

function patch(kind: string, name: string, body: object): Promise<void> {
  const status = "status" in body ? ["--subresource=status"] : [];
  return kubectl("patch", kind, name, ...status, "--type=merge", "-p", JSON.stringify(body));
}

async function statusOf(name = "large"): Promise<RawstorVolume["status"]> {
  return (await bed.client.get(VOLUME, { namespace: "default", name }))?.status;
}

async function conditionOf(type: string, status: string, name = "large"): Promise<string> {
  return await until(`${type}=${status}`, async () => {
    const found = (await statusOf(name))?.conditions?.find((one) => one.type === type);
    expect(found).toMatchObject({ status });
    return found?.message;
  });
}

async function stripes(): Promise<readonly RawstorMap["spec"][]> {
  const specs = (await bed.client.list(MAP, {})).map(({ spec }) => spec);
  return specs.sort((a, b) => (a.stripe?.index ?? 0) - (b.stripe?.index ?? 0));
}

async function targetsOf(index: number): Promise<StorageBed["targets"]> {
  const copies = (await stripes())[index]?.copies ?? [];
  return bed.targets.filter(({ name }) => copies.some(({ target }) => target === name));
}

async function open(node: string, attach: AttachRequest = { kind: "new" }): Promise<OpenedVolume> {
  const device = await openVolume({ mds: bed.mds, volumeId: id, node, attach });
  opened.push(device);
  return device;
}

async function release(device: OpenedVolume, node: string): Promise<void> {
  await device.flush();
  await device.close();
  await new NodeAttachments({ mds: bed.mds, node }).detach(id, device.attachmentNumber);
}

async function write(device: BlockDevice, offset: number, lengthBytes: number): Promise<void> {
  const data = randomBytes(lengthBytes);
  await device.write(offset, data);
  data.copy(content, offset);
}

async function expectContent(device: BlockDevice): Promise<void> {
  expect(content.equals(await device.read(0, device.sizeBytes))).toBe(true);
}

it("a volume larger than any disk is spread over the targets and read on another node", async () => {
  const metadata = { name: "large", namespace: "default" };
  await bed.apply({ ...HEAD, metadata, spec: { size: "10Mi", policy: POLICY } });
  await conditionOf("Redundant", "True");
  const status = await statusOf();
  const redundancy = { whole: 10, degraded: 0, lost: 0 };
  expect(status).toMatchObject({ size: "10Mi", stripes: 3, chunks: 10, targets: 6, redundancy });
  id = status?.volumeId ?? "";
  const used = await Promise.all(bed.targets.map((target) => target.usedBytes()));
  expect(used.map((bytes) => bytes / MIB).sort()).toEqual([0, 3, 3, 3, 3, 4, 4]);

  const device = await open("a");
  await write(device, 0, 10 * MIB);
  await write(device, MIB - 512, 3 * MIB);
  await device.discard(2 * MIB + 4096, 5 * MIB);
  content.fill(0, 2 * MIB + 4096, 7 * MIB + 4096);
  await release(device, "a");
  const successor = await open("b");
  await expectContent(successor);
  await write(successor, 0, 10 * MIB);
  await release(successor, "b");
});

it("neither another node nor an older client gets a stripe of an attached volume", async () => {
  const device = await open("a");
  const before = await stripes();
  await expect(open("b")).rejects.toMatchObject({ code: "RAWSTOR_BUSY" });
  const part = { mds: bed.mds, volumeId: stripeIdOf(id, 1), node: "a" };
  await expect(openVolume(part)).rejects.toThrow(`open volume ${id}`);
  const older = createGrpcClient(Mds, { address: bed.mds });
  const request = { volumeId: id, holder: "older", node: "a" };
  await expect(older.openVolume(request, { timeoutMs: 30_000 })).rejects.toThrow(
    /stripes.*upgrade/,
  );
  older.close();
  const leasesOf = (specs: typeof before) => specs.map(({ lease }) => lease);
  expect(leasesOf(await stripes())).toEqual(leasesOf(before));
  expect([...(await new NodeAttachments({ mds: bed.mds, node: "a" }).list()).keys()]).toEqual([id]);
  await release(device, "a");
});

it("a driver resumes every stripe, and a detach ends the leases that a crash has left", async () => {
  const first = await open("a");
  const resume = { kind: "resume", number: first.attachmentNumber ?? 0 } as const;
  await write(first, MIB / 2, 3 * MIB);
  first.abort();
  const second = await open("a", resume);
  await expectContent(second);
  second.abort();
  await new NodeAttachments({ mds: bed.mds, node: "a" }).detach(id, resume.number);
  await until("all leases to end", async () => (await stripes()).every(({ lease }) => !lease));
  await expect(open("a", resume)).rejects.toMatchObject({ code: "RAWSTOR_FENCED" });
});

it("a stripe goes on without a target, is drained and rebuilt, and the volume grows", async () => {
  const device = await open("a");
  const [lost, drained] = await targetsOf(1);
  await lost?.stop();
  await write(device, 0, 10 * MIB);
  expect(await conditionOf("Redundant", "False")).toMatch(/^stripe 1: 1 of 2 copies/);
  expect((await statusOf())?.redundancy).toEqual({ whole: 7, degraded: 3, lost: 0 });
  await lost?.start();
  await conditionOf("Redundant", "True");
  await patch("osttarget", drained?.name ?? "", { spec: { maintenance: "Drain" } });
  await until("the target to be empty", async () => (await drained?.usedBytes()) === 0);

  await patch("rvol", "large", { spec: { size: "14Mi" } });
  await until("the size in status", async () => (await statusOf())?.size === "14Mi");
  expect(await statusOf()).toMatchObject({ stripes: 3, chunks: 14, targets: 6 });
  await until("the size of the device", async () => (await device.resized()) === 14 * MIB);
  content = Buffer.concat([content], 14 * MIB);
  await write(device, 9 * MIB, 4 * MIB);
  await expectContent(device);
  await release(device, "a");
});

/** A pod of node `a` with a claim of the volume. */
async function addPod(): Promise<void> {
  const core = (kind: string, name: string, spec?: object): object => {
    return { apiVersion: "v1", kind, metadata: { name }, spec };
  };
  const volumeAttributes = { volumeId: id };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  await bed.apply(
    core("ServiceAccount", "default"),
    core("PersistentVolume", "large", {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "14Mi" },
      claimRef: { namespace: "default", name: "data" },
      csi: { driver: CSI_DRIVER_NAME, volumeHandle: "default/large", volumeAttributes },
    }),
    core("Pod", "app", { nodeName: "a", containers: [{ name: "app", image: "app" }], volumes }),
  );
  await patch("pv", "large", { status: { phase: "Bound" } });
}

it("the pod of a lost node stays until every stripe is fenced", async () => {
  await addPod();
  const device = await open("a");
  const away = await targetsOf(2);
  for (const target of away) await target.stop();
  await kubectl("delete", "pod", "app", "--wait=false", "--grace-period=1");
  const ready = { type: "Ready", status: "Unknown", lastTransitionTime: "2020-01-01T00:00:00Z" };
  await patch("node", "a", { status: { conditions: [ready] } });
  const fences = async () => (await stripes()).map(({ revocation }) => revocation?.fenced === true);
  await until("two fences", async () => (await fences()).join() === "true,true,false");
  const fencedAtMs = performance.now();
  const pod = () => bed.client.get(KINDS.Pod, { namespace: "default", name: "app" });
  for (const chunk of [0, 1, 2]) {
    const late = device.write(chunk * MIB, randomBytes(4096));
    await expect(late).rejects.toMatchObject({ code: "RAWSTOR_FENCED" });
  }
  // The operator visits a lost node every five seconds.
  await until("two visits", async () => performance.now() - fencedAtMs > 11_000);
  expect(await pod()).toBeDefined();
  expect(await conditionOf("Ready", "False")).toMatch(/^stripe 2: its current copies do not serve/);

  for (const target of away) await target.start();
  await until("the pod to go", async () => (await pod()) === undefined);
  expect(await fences()).toEqual([true, true, true]);
  const successor = await open("b");
  await expectContent(successor);
  await release(successor, "b");
});

it("all stripes are retained, adopted, and deleted with stripe 0 last", async () => {
  // A PersistentVolume would keep the data. No controller here removes its finalizer.
  await kubectl("delete", "pv", "large", "--wait=false");
  await patch("pv", "large", { metadata: { finalizers: null } });
  await kubectl("delete", "rvol", "large");
  await until("no owner", async () => (await stripes()).every(({ volume }) => !volume));
  const adopter = (name: string, volumeId: string): object => {
    const spec = { size: "14Mi", volumeId, policy: POLICY, deletionPolicy: "Delete" };
    return { ...HEAD, metadata: { name, namespace: "default" }, spec };
  };
  await bed.apply(adopter("part", stripeIdOf(id, 1)));
  expect(await conditionOf("Stalled", "True", "part")).toContain(`adopt ${id}`);
  await kubectl("delete", "rvol", "part");
  await bed.apply(adopter("again", id));
  await until("the new owner", async () =>
    (await stripes()).every(({ volume }) => volume?.name === "again"),
  );
  const device = await open("b");
  await expectContent(device);
  await release(device, "b");

  const [away] = await targetsOf(2);
  await away?.stop();
  await kubectl("delete", "rvol", "again", "--wait=false");
  const left = async () => (await stripes()).map(({ stripe }) => stripe?.index).join();
  await until("stripe 1 to go", async () => (await left()) === "0,2");
  await until("status to name the target", async () =>
    JSON.stringify(await statusOf("again")).includes(`OstTarget ${away?.name} is deleted when`),
  );
  expect(await left()).toBe("0,2");
  await away?.start();
  await until("the volume to go", async () => (await statusOf("again")) === undefined);
  expect(await left()).toBe("");
  for (const target of bed.targets) expect(await target.usedBytes()).toBe(0);
});
