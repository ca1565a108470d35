// Only DeleteVolume removes the data of a claim.
import { setTimeout as delay } from "node:timers/promises";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { claimVolumeMetadata } from "#api/workload/rawstor/claim-volume.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { status } from "#workloads/platform/grpc/index.ts";

import { ClaimWorld, GIB, SHOP } from "./world.ts";

const HANDLE = `${SHOP}/pvc-data`;
const KEY = { namespace: SHOP, name: "pvc-data" };
let world: ClaimWorld;
let id: string;

beforeEach(async () => {
  world = new ClaimWorld();
  id = await world.claim("data");
});

afterEach(async () => {
  await world.end();
});

const isDeleted = (): boolean => world.map(id)?.metadata.deletionTimestamp !== undefined;

async function adopt(metadata: typeof KEY, volumeId: string): Promise<void> {
  world.server.userApply(RAWSTOR_VOLUME, {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata,
    spec: { size: "1Gi", volumeId, deletionPolicy: "Delete" },
  } as KubeObject);
  await world.wait();
}

/** The driver polls in real time while the operator runs on the simulated clock. */
async function whileOperatorWorks<T>(
  call: Promise<T>,
  meanwhile?: () => Promise<void>,
): Promise<T> {
  const ended = call.then(
    () => true,
    () => true,
  );
  while (!(await Promise.race([ended, delay(20, false)]))) {
    await world.wait(1);
    await meanwhile?.();
  }
  return await call;
}

it("the deletion of a namespace keeps the data, and DeleteVolume removes it later", async () => {
  await world.deleteWithNamespace("data");
  expect(world.volume("data")).toBeUndefined();
  expect(world.map(id)?.spec).toMatchObject({ epoch: 1 });
  expect([world.map(id)?.spec.volume, isDeleted()]).toEqual([undefined, false]);
  await world.csi.remove(HANDLE);
  expect(isDeleted()).toBe(true);
  await world.csi.remove(HANDLE);
});

it("the deleted RawstorVolume of a bound claim comes back, grows and is deleted", async () => {
  world.server.userDelete(RAWSTOR_VOLUME, KEY);
  await world.wait(20);
  expect(isDeleted()).toBe(false);
  expect(world.volume("data")?.spec).toMatchObject({ volumeId: id, size: "1Gi" });
  expect(world.said("data", "Ready")).toMatch(/^True/);
  expect(world.warned("Restored")).toEqual(["RawstorVolume"]);

  await world.attach(id);
  const size = await whileOperatorWorks(world.csi.grow(HANDLE, 2 * GIB), async () => {
    const sizeBytes = world.map(id)?.spec.growToBytes;
    if (sizeBytes !== undefined) await world.change(id, { kind: "grown", holder: "h", sizeBytes });
  });
  expect(size).toBe(2 * GIB);

  world.phase("pvc-data", "Released");
  await expect(world.csi.remove(HANDLE)).rejects.toThrow("still attached to node n1");
  expect(isDeleted()).toBe(false);
  await world.change(id, { kind: "detach", node: "n1", number: 2 });
  await world.csi.remove(HANDLE);
  expect(isDeleted()).toBe(true);
  world.server.userPatch(MAP, { namespace: "", name: id }, { metadata: { finalizers: null } });
  await world.wait(20);
  expect([world.volume("data"), world.server.readAll(MAP)]).toEqual([undefined, []]);
});

it("a volume that is bound in another namespace gets its RawstorVolume there", async () => {
  await world.deleteWithNamespace("data");
  world.bind("pvc-data", id, { claim: "again", namespace: "new", isProvisioned: true });
  await world.wait();
  expect(world.map(id)?.spec.volume).toMatchObject({ namespace: "new", name: "pvc-data" });
  world.phase("pvc-data", "Released");
  await world.csi.remove(HANDLE);
  expect(isDeleted()).toBe(true);
});

it("DeleteVolume leaves data that another RawstorVolume has adopted", async () => {
  await world.deleteWithNamespace("data");
  await adopt({ namespace: SHOP, name: "archive" }, id);
  await expect(world.csi.remove(HANDLE)).rejects.toThrow("shop/archive has adopted");
  expect(isDeleted()).toBe(false);
});

it.each(["unlabelled", "marked"])(
  "a RawstorVolume that is %s by hand keeps its data",
  async (how) => {
    const metadata =
      how === "marked"
        ? { annotations: { [ANNOTATIONS.deleteData]: id } }
        : { labels: null, annotations: null };
    world.server.userPatch(RAWSTOR_VOLUME, KEY, { metadata });
    await world.deleteWithNamespace("data");
    expect([world.volume("data"), isDeleted()]).toEqual([undefined, false]);
  },
);

it("DeleteVolume removes the data of a RawstorVolume that has lost its labels", async () => {
  world.server.userPatch(RAWSTOR_VOLUME, KEY, { metadata: { labels: null, annotations: null } });
  world.phase("pvc-data", "Released");
  await world.csi.remove(HANDLE);
  expect(isDeleted()).toBe(true);
});

it("another namespace adopts a claim's data only when an administrator allows it", async () => {
  const other = { namespace: "other", name: "mine" };
  await adopt(other, id);
  world.server.userDelete(RAWSTOR_VOLUME, KEY);
  await world.wait(20);
  expect(world.map(id)?.spec.volume).toMatchObject(KEY);
  await world.deleteWithNamespace("data");
  expect(world.map(id)?.spec.volume).toBeUndefined();
  const status = world.server.read(VOLUME, other)?.status;
  expect(JSON.stringify(status)).toContain("belongs to PersistentVolume pvc-data");
  world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: "pvc-data" });
  await world.wait();
  expect(world.map(id)?.spec.volume).toBeUndefined();
  const advice = `rmap ${id} ${ANNOTATIONS.adoptableBy}=other`;
  expect(JSON.stringify(world.server.read(VOLUME, other)?.status)).toContain(advice);
  const annotations = { [ANNOTATIONS.adoptableBy]: "other" };
  world.server.userPatch(MAP, { namespace: "", name: id }, { metadata: { annotations } });
  await world.wait();
  expect(world.map(id)?.spec.volume).toMatchObject(other);
});

it("a map whose origin is not recorded can be adopted", async () => {
  await world.deleteWithNamespace("data");
  world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: "pvc-data" });
  world.server.userPatch(MAP, { namespace: "", name: id }, { metadata: { annotations: null } });
  await adopt({ namespace: "other", name: "mine" }, id);
  expect(world.map(id)?.spec.volume?.namespace).toBe("other");
});

it("DeleteVolume goes by the PersistentVolume, not by a RawstorVolume of its name", async () => {
  const kept = await world.claim("kept");
  await world.deleteWithNamespace("kept");
  await world.deleteWithNamespace("data");
  await adopt({ ...KEY, ...claimVolumeMetadata("data") }, kept);
  await world.csi.remove(HANDLE);
  expect([isDeleted(), world.map(kept)?.metadata.deletionTimestamp]).toEqual([true, undefined]);
});

it.each([
  [false, true],
  [true, false],
])("an incomplete clone with a PersistentVolume: %p, is deleted: %p", async (hasVolume, want) => {
  const source = { volumeId: "v", snapshotId: "s" };
  world.server.userPatch(MAP, { namespace: "", name: id }, { spec: { source } });
  if (!hasVolume) {
    world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: "pvc-data" });
  }
  await world.wait();
  world.server.userDelete(RAWSTOR_VOLUME, KEY);
  await world.wait(20);
  expect(isDeleted()).toBe(want);
});

it("a deleted volume names the target that it waits for, and how to remove that", async () => {
  world.target("b", { isDown: true });
  world.phase("pvc-data", "Released");
  await world.csi.remove(HANDLE);
  await world.wait();
  expect(world.said("data", "Ready")).toMatch(/accept-data-loss=disk-b.*delete osttarget b/);
});

it("a volume whose node cannot detach, because all copies are away, can be deleted", async () => {
  await world.attach(id);
  for (const name of ["a", "b"]) world.target(name, { isDown: true });
  world.phase("pvc-data", "Released");
  await world.csi.remove(HANDLE);
  expect(isDeleted()).toBe(true);
});

it("a claim without room is refused for good and leaves no RawstorVolume", async () => {
  const parameters = { "csi.storage.k8s.io/pvc/namespace": SHOP };
  const wanted = { name: "pvc-large", sizeBytes: 100 * GIB, parameters };
  for (let attempt = 0; attempt < 2; attempt += 1) {
    await expect(whileOperatorWorks(world.csi.create(wanted))).rejects.toMatchObject({
      status: status.RESOURCE_EXHAUSTED,
      message: expect.stringContaining("2 hosts with 100Gi free wanted"),
    });
  }
  await world.wait(20);
  expect(world.server.readAll(VOLUME).map(({ metadata }) => metadata.name)).toEqual(["pvc-data"]);
});

/** Applies a RawstorVolume without a claim, and returns the id of its map once that is made. */
async function applyByHand(name: string, spec: object, namespace = SHOP): Promise<string> {
  world.server.userApply(RAWSTOR_VOLUME, {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata: { namespace, name },
    spec: { size: "1Gi", ...spec },
  } as KubeObject);
  await world.wait();
  const { volumeId = "" } = world.server.read(VOLUME, { namespace, name })?.status ?? {};
  if (world.map(volumeId)?.spec.epoch === 0) await world.change(volumeId, { kind: "made" });
  return volumeId;
}

it("a volume under Delete goes at once and leaves the map of a hand-written PersistentVolume", async () => {
  id = await applyByHand("pvc-static", { deletionPolicy: "Delete" });
  world.bind("pvc-static", id, { claim: "static" });
  await world.attach(id);
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: SHOP, name: "pvc-static" });
  await world.wait(20);
  expect([world.volume("static"), world.map(id)?.spec.volume]).toEqual([undefined, undefined]);
  expect(world.warned("DataRetained")).toEqual(["RawstorVolume"]);
  await world.change(id, { kind: "detach", node: "n1", number: 2 });
  await world.wait(20);
  expect(isDeleted()).toBe(false);
});

it("a volume under Delete that is renamed with its volumeId keeps its data", async () => {
  id = await applyByHand("old", { deletionPolicy: "Delete" });
  await applyByHand("pvc-new", { volumeId: id });
  world.server.userDelete(RAWSTOR_VOLUME, { namespace: SHOP, name: "old" });
  await world.wait(20);
  expect([isDeleted(), world.map(id)?.spec.volume?.name]).toEqual([false, "pvc-new"]);
});

it.each(["retained", "lost its finalizer"])(
  "a volume that was %s and is added again names its data, and the next commit adopts it",
  async (how) => {
    const key = { namespace: SHOP, name: "pvc-again" };
    id = await applyByHand(key.name, {});
    world.server.userDelete(RAWSTOR_VOLUME, key);
    if (how !== "retained") {
      world.server.userPatch(RAWSTOR_VOLUME, key, { metadata: { finalizers: null } });
    }
    await world.wait(20);
    expect(await applyByHand(key.name, {})).toBe("");
    expect(world.said("again", "Stalled")).toMatch(`"spec.volumeId: ${id}"`);
    expect(await applyByHand(key.name, {}, "other")).not.toMatch(new RegExp(`^(${id})?$`));
    expect(await applyByHand(key.name, { volumeId: id })).toBe(id);
    expect(world.said("again", "Ready")).toMatch(/^True/);
  },
);

it("a volume that is refused another's map does not show it, so that its spec may change", async () => {
  expect(await applyByHand("pvc-typo", { volumeId: id })).toBe("");
  expect(world.said("typo", "Stalled")).toMatch(/^True InUse/);
});

it("growth by mistake is withdrawn by the next commit", async () => {
  id = await applyByHand("pvc-grown", {});
  await applyByHand("pvc-grown", { size: "128Gi" });
  expect(world.map(id)?.spec.growToBytes).toBe(128 * GIB);
  await applyByHand("pvc-grown", {});
  expect(world.map(id)?.spec.growToBytes).toBeUndefined();
  expect(world.said("grown", "Reconciling")).toBeUndefined();
});
