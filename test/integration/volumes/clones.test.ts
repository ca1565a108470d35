// Clones, deleted volumes with snapshots, and their reconstruction, with the operator, mds, real
// targets and a real API server. Each test makes volumes of its own and deletes them.
import { randomBytes, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf, type SnapshotChange } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { reconstruct } from "#workloads/mds/reconstruct/command.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { openVolume, type OpenedVolume, type OpenVolumeOptions } from "#workloads/rawstor/index.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(300_000);

const MIB = 2 ** 20;
const SIZE_BYTES = 4 * MIB;
const STRIPED = { chunkSize: "1Mi", distribution: { targets: 3 } } as const;
const ENCRYPTED = { encryption: { secretRef: { name: "secret" } } } as const;
const KEYS = { keys: { secret: { key: "correct horse battery staple" } } };
/** Originals lie on t0 and t1 and clones on t2 and t3, so that either side can fail alone. */
const ON_SOURCES = { selector: { matchLabels: { side: "source" } } };
const ON_CLONES = { selector: { matchLabels: { side: "clone" } } };

type Spec = Partial<RawstorVolume["spec"]>;

let bed: StorageBed;

beforeAll(async () => {
  bed = await startStorageBed("clones", { count: 4, capacityBytes: 256 * MIB });
  await kubectl("label", "osttarget", "t0", "t1", "side=source");
  await kubectl("label", "osttarget", "t2", "t3", "side=clone");
  await kubectl("create", "namespace", "other");
}, 300_000);

// After every test, check that no resource has leaked.
afterEach(async () => {
  await Promise.all(bed.targets.map((target) => target.start()));
  await kubectl("delete", "rvol", "--all", "-A", "--wait=false");
  for (const { metadata, spec } of await bed.client.list(MAP, {})) {
    if ((spec.stripe?.index ?? 0) > 0) continue;
    for (const { id } of spec.snapshots ?? []) {
      await change(metadata.name, { kind: "delete-snapshot", id });
    }
  }
  await untilEmpty();
}, 240_000);

afterAll(() => bed?.stop(), 120_000);

function until<T>(what: string, probe: () => Promise<T>): ReturnType<typeof waitUntil<T>> {
  return waitUntil(probe, { what, deadlineMs: 200_000 });
}

async function untilEmpty(): Promise<void> {
  await until("all volumes and maps to go", async () => {
    expect(await bed.client.list(VOLUME, {})).toEqual([]);
    expect(await bed.client.list(MAP, {})).toEqual([]);
    return true;
  });
  expect(await Promise.all(bed.targets.map((one) => one.usedBytes()))).toEqual([0, 0, 0, 0]);
}

async function kubectl(...args: readonly string[]): Promise<string> {
  return (await bed.cluster.kubectl(args)).stdout;
}

/** `name` is NAME or NAMESPACE/NAME. */
function keyOf(name: string): { readonly namespace: string; readonly name: string } {
  const [last = "", namespace = "default"] = name.split("/").reverse();
  return { namespace, name: last };
}

function create(name: string, spec: Spec): Promise<void> {
  const policy = { ...(spec.source === undefined ? ON_SOURCES : ON_CLONES), ...spec.policy };
  return bed.apply({
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata: keyOf(name),
    spec: { size: "4Mi", deletionPolicy: "Delete", ...spec, policy },
  });
}

/** Waits for a condition with these fields, and returns the id of the volume. */
function condition(name: string, type: string, fields: Record<string, unknown>): Promise<string> {
  return until(`${name} to have ${type}`, async () => {
    const { status, metadata } = (await bed.client.get(VOLUME, keyOf(name))) ?? {};
    expect(status?.conditions?.find((one) => one.type === type)).toMatchObject(fields);
    return status?.volumeId ?? metadata?.uid;
  });
}

async function ready(name: string, spec: Spec): Promise<string> {
  await create(name, spec);
  return condition(name, "Ready", { status: "True" });
}

function mapOf(id: string): Promise<RawstorMap | undefined> {
  return bed.client.get(MAP, { namespace: "", name: id });
}

function change(id: string, wanted: SnapshotChange): Promise<void> {
  const call = { kind: "change-map", id, change: wanted } as const;
  return new OperatorVolumePort(bed.client).change(call, new AbortController().signal);
}

async function snapshot(volumeId: string): Promise<string> {
  const id = randomUUID();
  await change(volumeId, { kind: "request-snapshot", snapshot: { id, name: `at-${id}` } });
  const stateOf = async () => snapshotOf((await mapOf(volumeId))?.spec ?? {}, id)?.state;
  await until("the snapshot", async () => (await stateOf()) === "Ready");
  return id;
}

async function using<T>(
  volumeId: string,
  use: (device: OpenedVolume) => Promise<T>,
  options: Partial<OpenVolumeOptions> = {},
): Promise<T> {
  const device = await openVolume({ mds: bed.mds, volumeId, node: "a", ...options });
  try {
    return await use(device);
  } finally {
    await device.close();
  }
}

/** Overwrites a volume with random bytes around a hole, and returns them. */
async function scramble(device: OpenedVolume): Promise<Buffer> {
  const content = randomBytes(SIZE_BYTES).fill(0, MIB + 4096, 2 * MIB + 8192);
  await device.write(0, content);
  await device.flush();
  return content;
}

async function expectContent(id: string, content: Buffer, options = {}): Promise<void> {
  const found = await using(id, (device) => device.read(0, device.sizeBytes), options);
  const zeros = Buffer.alloc(found.length - content.length);
  expect(Buffer.concat([content, zeros]).equals(found)).toBe(true);
}

/** Runs `mds reconstruct --write`, and returns what it prints. */
async function reconstructAll(): Promise<string> {
  const lines: string[] = [];
  const flags = { keyFile: join(bed.folder, "key"), kubeconfig: bed.cluster.kubeconfigPath };
  const all = { ...flags, without: [], volume: [], write: true };
  expect(await reconstruct(all, (line) => lines.push(line))).toBe(0);
  return lines.join("\n");
}

async function stopSourceTargets(): Promise<void> {
  await Promise.all(bed.targets.slice(0, 2).map((target) => target.stop()));
}

it("a larger volume is restored from a snapshot, which kubectl shows with its space", async () => {
  const id = await ready("db", {});
  const content = await using(id, scramble);
  const snapshotId = await snapshot(id);
  const newer = await using(id, scramble);
  await expectContent(await ready("restored", { size: "6Mi", source: { snapshotId } }), content);
  await expectContent(id, newer);
  await until("the snapshot in status", async () => {
    expect(await kubectl("get", "rawstor", "-A")).toMatch(/rawstorvolume\S+\/db .* 1 +[\d.]+Mi /);
    const { status } = (await bed.client.get(VOLUME, keyOf("db"))) ?? {};
    expect(status?.snapshots).toMatchObject([{ id: snapshotId, state: "Ready" }]);
    return status?.snapshots?.[0]?.clones === undefined;
  });
});

it("a volume in use is cloned through a snapshot that goes afterwards", async () => {
  const id = await ready("db", {});
  await using(id, async (device) => {
    const content = await scramble(device);
    const clone = await ready("copy", { source: { volume: "db" } });
    await scramble(device);
    await expectContent(clone, content);
    await until("the snapshot to go", async () => (await mapOf(id))?.spec.snapshots === undefined);
  });
});

it("a clone may have other stripes than its source", async () => {
  const content = await using(await ready("db", { policy: STRIPED }), scramble);
  await expectContent(await ready("whole", { source: { volume: "db" } }), content);
  const policy = { chunkSize: "2Mi", distribution: { targets: 2 } } as const;
  await expectContent(await ready("two", { policy, source: { volume: "whole" } }), content);
});

it("the clone of an encrypted volume opens with the Secret of its source only", async () => {
  const id = await ready("db", { policy: ENCRYPTED });
  const content = await using(id, scramble, KEYS);
  const clone = await ready("copy", { policy: ENCRYPTED, source: { volume: "db" } });
  const wrong = { keys: { secret: { key: "another passphrase altogether" } } };
  await expect(using(clone, scramble, wrong)).rejects.toThrow(/key/);
  await expectContent(clone, content, KEYS);
  await create("plain", { source: { volume: "db" } });
  const message = expect.stringMatching(/^spec.policy.encryption: spec.source is encrypted/);
  await condition("plain", "Stalled", { reason: "Invalid", message });
});

it("another namespace reads a snapshot only once it is granted, and never a smaller one", async () => {
  const volumeId = await ready("db", {});
  const content = await using(volumeId, scramble);
  const id = await snapshot(volumeId);
  await create("other/copy", { size: "2Mi", source: { snapshotId: id } });
  await create("other/decoy", { volumeId });
  await create("other/thief", { source: { volume: "decoy" } });
  await condition("other/decoy", "Stalled", { reason: "InUse" });
  await condition("other/copy", "Allocated", { reason: "NotFound" });
  await condition("other/thief", "Allocated", { reason: "NotFound" });
  expect(await kubectl("get", "rvol", "-n", "other", "decoy", "-o", "json")).not.toContain(id);
  const granted = { id, name: `at-${id}`, namespaces: ["other"] };
  await change(volumeId, { kind: "request-snapshot", snapshot: granted });
  const message = expect.stringMatching(/^spec.size: spec.source has 4Mi/);
  await condition("other/copy", "Stalled", { reason: "Invalid", message });
  await expectContent(await ready("other/copy", { source: { snapshotId: id } }), content);
  await condition("other/thief", "Allocated", { reason: "NotFound" });
});

it("a clone waits for its snapshot, which outlives its deletion and that of its volume", async () => {
  const id = await ready("db", { policy: STRIPED });
  const content = await using(id, scramble);
  const snapshotId = await snapshot(id);
  await stopSourceTargets();
  await create("copy", { source: { snapshotId } });
  const message = expect.stringContaining("no current copy serves the snapshot: t");
  const clone = await condition("copy", "Allocated", { reason: "Progressing", message });
  await expect(using(clone, scramble, { timeoutMs: 1_000 })).rejects.toThrow(/being filled/);

  await change(id, { kind: "delete-snapshot", id: snapshotId });
  await kubectl("delete", "rvol", "db", "--timeout=60s");
  await create("late", { source: { snapshotId } });
  await condition("late", "Allocated", { reason: "NotFound" });
  await expect(using(id, scramble)).rejects.toMatchObject({ code: "RAWSTOR_NOT_FOUND" });

  await bed.withoutMds(async () => bed.targets[1]?.start());
  await condition("copy", "Ready", { status: "True" });
  await expectContent(clone, content);
  await bed.targets[0]?.start();
  const names = async () => (await bed.client.list(MAP, {})).map(({ metadata }) => metadata.name);
  await until("the source to go", async () => (await names()).join() === clone);
});

it("a clone that is deleted before it is filled lets its snapshot go", async () => {
  const id = await ready("db", {});
  await stopSourceTargets();
  await create("copy", { source: { volume: "db" } });
  const message = expect.stringMatching(/^waiting for snapshot \S+ to be taken/);
  await condition("copy", "Allocated", { reason: "Progressing", message });
  await kubectl("delete", "rvol", "copy", "--timeout=60s");
  await Promise.all(bed.targets.map((target) => target.start()));
  await until("the snapshot to go", async () => (await mapOf(id))?.spec.snapshots === undefined);
});

it("the snapshot of a deleted volume moves off a drained target and can be restored", async () => {
  const anywhere = { redundancy: { copies: 1 }, selector: {} };
  const id = await ready("db", { policy: anywhere });
  const content = await using(id, scramble);
  const snapshotId = await snapshot(id);
  await using(id, scramble);
  await kubectl("delete", "rvol", "db", "--timeout=60s");
  const targetsOf = async () => (await mapOf(id))?.spec.copies.map(({ target }) => target) ?? [];
  const [drained = ""] = await targetsOf();
  const maintain = (maintenance: string) =>
    kubectl(
      "patch",
      "ost",
      drained,
      "--type=merge",
      "-p",
      JSON.stringify({ spec: { maintenance } }),
    );
  await maintain("Drain");
  await until("the drain", async () => !(await targetsOf()).includes(drained));
  await maintain("None");
  await expectContent(await ready("restored", { source: { snapshotId } }), content);
  // The runbook's way to delete a snapshot that has no VolumeSnapshot.
  const patch = [{ op: "add", path: "/spec/snapshots/0/deleteWhenRead", value: true }];
  await kubectl("patch", "rmap", id, "--type=json", "-p", JSON.stringify(patch));
  await until("the map to go", async () => (await mapOf(id)) === undefined);
});

it("reconstruct does not revive a volume whose client installed an epoch after its deletion", async () => {
  const id = await ready("db", {});
  await using(id, scramble);
  const key = volumeKeyOf(await readFile(join(bed.folder, "key")), id);
  const address = (await mapOf(id))?.spec.copies[0]?.address ?? "";
  const request = { address, volume: id as ObjectId, client: "late", epoch: 0 };
  const target = await connectWith(() => key)(request);
  try {
    const { epoch = 0, map = {} } = (await target.record()) ?? {};
    await kubectl("delete", "rvol", "db", "--timeout=60s");
    await untilEmpty();
    await target.install(epoch + 1, map);
  } finally {
    target.close();
  }
  const text = await reconstructAll();
  expect(await mapOf(id)).toBeUndefined();
  expect(text).toMatch(new RegExp(`${id} .* skip: `));
});

it("reconstruct gives a map from a backup its snapshots and its key", async () => {
  const id = await ready("db", { policy: ENCRYPTED });
  const backup = [{ op: "replace", path: "/spec", value: (await mapOf(id))?.spec }];
  const content = await using(id, scramble, KEYS);
  const snapshotId = await snapshot(id);
  await using(id, scramble, KEYS);
  await bed.withoutMds(async () => {
    await kubectl("patch", "rmap", id, "--type=json", "-p", JSON.stringify(backup));
    expect(await reconstructAll()).toMatch(/snapshots=1,key .* correct/);
  });
  const clone = await ready("copy", { policy: ENCRYPTED, source: { snapshotId } });
  await expectContent(clone, content, KEYS);
});

it("reconstruct brings back stripes, snapshots, keys and an incomplete clone", async () => {
  const policy = { ...STRIPED, ...ENCRYPTED };
  const id = await ready("db", { policy });
  const unused = await ready("unused", { policy: STRIPED });
  const content = await using(id, scramble, KEYS);
  const snapshotId = await snapshot(id);
  const newer = await using(id, scramble, KEYS);
  await stopSourceTargets();
  await create("copy", { policy: ENCRYPTED, source: { snapshotId } });
  const message = expect.stringContaining("no current copy serves");
  const clone = await condition("copy", "Allocated", { message });

  let text = "";
  await bed.withoutMds(async () => {
    await Promise.all(bed.targets.map((target) => target.start()));
    // Simulate the loss of the store, in which mds and the operator are never told to release
    // anything.
    const retain = JSON.stringify({ spec: { deletionPolicy: "Retain" } });
    await kubectl("patch", "rvol", "db", "unused", "copy", "--type=merge", "-p", retain);
    await kubectl("delete", "rvol", "--all", "--timeout=60s");
    const maps = (await kubectl("get", "rmap", "-o", "name")).trim().split("\n");
    await kubectl("patch", ...maps, "--type=merge", "-p", '{"metadata":{"finalizers":null}}');
    await kubectl("delete", ...maps);
    text = await reconstructAll();
  });
  expect(text).toMatch(new RegExp(`${id} +default/db .* stripe=0/3,snapshots=1,key `));
  expect(text).toMatch(new RegExp(`${unused} .* stripe=0/3 `));
  expect(text).toMatch(new RegExp(`${clone} .* source `));
  expect(text).toContain("7 of 7 maps stored");

  await ready("db", { policy, volumeId: id });
  await ready("unused", { policy: STRIPED, volumeId: unused });
  await ready("copy", { policy: { ...ENCRYPTED, ...ON_CLONES }, volumeId: clone });
  await expectContent(id, newer, KEYS);
  await expectContent(unused, Buffer.alloc(SIZE_BYTES));
  await expectContent(clone, content, KEYS);
});
