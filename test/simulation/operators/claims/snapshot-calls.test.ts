// The snapshot calls of the CSI controller on RawstorMaps. The tests play the lease holder.
import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import {
  CreateSnapshotRequestSchema,
  CreateVolumeRequestSchema,
  ListSnapshotsRequestSchema,
} from "#api/gen/csi_pb.ts";
import { VOLUME_FEATURES } from "#api/workload/rawstor/volume/volume-features.ts";
import { NO_ROOM, SNAPSHOTS_MAX } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { mapSnapshots } from "#workloads/csi-driver/controller/map-snapshots.ts";
import { controllerService } from "#workloads/csi-driver/controller/service.ts";
import type { KnownSnapshot, Snapshots } from "#workloads/csi-driver/controller/volumes.ts";
import { status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { ClaimWorld, GIB, SHOP } from "./world.ts";

const HANDLE = `${SHOP}/pvc-data`;
const TIME = "2026-01-02T03:04:05.000Z";
/** A code after which csi-snapshotter lets a deleted VolumeSnapshot go. */
const FINAL = { status: status.FAILED_PRECONDITION };
const holder = "h";
const context = {} as never;
let world: ClaimWorld;
let snapshots: Snapshots;
let id: string;

beforeEach(async () => {
  world = new ClaimWorld();
  snapshots = mapSnapshots(world.kube);
  id = await world.claim("data");
  await world.change(id, { kind: "open", holder, node: "n1", features: VOLUME_FEATURES });
});

afterEach(async () => {
  await world.end();
});

const service = () => controllerService(world.csi, new KeyedSerialQueue());
const entries = () => world.map(id)?.spec.snapshots ?? [];
const patchMap = (spec: object): void =>
  void world.server.userPatch(MAP, { namespace: "", name: id }, { spec });

async function pendingId(): Promise<string> {
  const find = () => entries().find(({ state }) => state === "Pending");
  await waitUntil(() => find() !== undefined, { what: "a request", deadlineMs: 5_000 });
  return find()?.id ?? "";
}

async function take(name: string): Promise<KnownSnapshot> {
  const call = snapshots.create({ name, volumeId: HANDLE });
  const taken = { layer: `layer-${entries().length}-${name.length}`, targets: ["a", "b"] };
  const change = { holder, id: await pendingId(), sizeBytes: GIB, time: TIME };
  await world.change(id, { kind: "take-snapshot", ...change, ...taken });
  return await call;
}

describe("CreateSnapshot", () => {
  it("answers once the snapshot is taken, and the same again", async () => {
    const made = await take("first");
    expect(made).toMatchObject({ volumeId: HANDLE, sizeBytes: GIB, isReady: true });
    expect(made.createdAt.toISOString()).toBe(TIME);
    expect(await snapshots.create({ name: "first", volumeId: HANDLE })).toEqual(made);
    expect(entries()).toHaveLength(1);
  });

  it("refuses the name of another volume's snapshot, and a volume that does not exist", async () => {
    await take("Größe 1");
    await world.claim("other");
    const other = snapshots.create({ name: "Größe 1", volumeId: `${SHOP}/pvc-other` });
    await expect(other).rejects.toMatchObject({ status: status.ALREADY_EXISTS });
    const none = snapshots.create({ name: "second", volumeId: `${SHOP}/pvc-none` });
    await expect(none).rejects.toMatchObject({ status: status.NOT_FOUND });
  });

  it("keeps a request that no client has served, and does not list it", async () => {
    const call = mapSnapshots(world.kube, 0).create({ name: "first", volumeId: HANDLE });
    await expect(call).rejects.toMatchObject({ status: status.UNAVAILABLE });
    expect(entries()).toMatchObject([{ state: "Pending" }]);
    expect(await snapshots.list({})).toEqual([]);
  });

  it.each([
    [`${NO_ROOM}on a`, 60_000],
    ["the target a is too old", 0],
  ])("withdraws a request that fails with %p", async (message, waitMs) => {
    const wanted = { name: "first", volumeId: HANDLE };
    await expect(mapSnapshots(world.kube, 0).create(wanted)).rejects.toThrow("not taken");
    await world.change(id, { kind: "fail-snapshot", holder, id: await pendingId(), message });
    await expect(mapSnapshots(world.kube, waitMs).create(wanted)).rejects.toMatchObject({
      status: status.FAILED_PRECONDITION,
      message: expect.stringContaining(message),
    });
    expect(entries()).toMatchObject([{ state: "Deleting" }]);
    await expect(snapshots.create(wanted)).rejects.toMatchObject(FINAL);
  });

  it("repeats a refusal without a new request until the full target has more room", async () => {
    const wanted = { name: "first", volumeId: HANDLE };
    const noRoom = { ...FINAL, message: expect.stringContaining(`${NO_ROOM}b is full`) };
    world.target("b", { diskFreeBytes: 5 });
    const refused = expect(snapshots.create(wanted)).rejects.toMatchObject(noRoom);
    const entry = { holder, id: await pendingId() };
    await world.change(id, { kind: "fail-snapshot", ...entry, message: `${NO_ROOM}b is full` });
    await refused;
    await expect(snapshots.create(wanted)).rejects.toMatchObject(noRoom);
    await world.change(id, { kind: "drop-snapshot", ...entry });
    const before = world.map(id);
    world.target("a", { diskFreeBytes: 20 * GIB });
    world.target("b", { diskFreeBytes: 1 });
    await expect(snapshots.create(wanted)).rejects.toMatchObject(noRoom);
    expect(world.map(id)).toEqual(before);
    world.target("b", { diskFreeBytes: 5 });
    expect(await take("first")).toMatchObject({ isReady: true });
  });

  it("tries again once there is a new disk, and keeps the request while a copy moves", async () => {
    const wanted = { name: "first", volumeId: HANDLE };
    const message = `${NO_ROOM}b: layer l: 4096 bytes must be reserved, 5 are free`;
    const impatient = mapSnapshots(world.kube, 0);
    const refuse = async (): Promise<string> => {
      await expect(impatient.create(wanted)).rejects.toThrow("has not taken");
      const entry = await pendingId();
      await world.change(id, { kind: "fail-snapshot", holder, id: entry, message });
      return entry;
    };
    world.target("b", { diskFreeBytes: 5 });
    const first = await refuse();
    await expect(impatient.create(wanted)).rejects.toMatchObject(FINAL);
    await world.change(id, { kind: "drop-snapshot", holder, id: first });
    world.target("c");
    await refuse();
    await expect(impatient.create(wanted)).rejects.toThrow("a copy moves to a target with room");
    expect(entries()).toMatchObject([{ state: "Pending" }]);
    expect(world.volume("data")?.status?.move?.summary).toBe("Snapshot: b to c");
  });

  it("withdraws a request that no client serves once its VolumeSnapshot is deleted", async () => {
    const metadata: { deletionTimestamp?: string } = {};
    const kube: KubeClient = (request) =>
      request.path.endsWith("/volumesnapshotcontents/c")
        ? Promise.resolve({ metadata })
        : world.kube(request);
    const csi = controllerService(
      { ...world.csi, snapshots: mapSnapshots(kube, 0) },
      new KeyedSerialQueue(),
    );
    const parameters = { "csi.storage.k8s.io/volumesnapshotcontent/name": "c" };
    const request = create(CreateSnapshotRequestSchema, {
      name: "first",
      sourceVolumeId: HANDLE,
      parameters,
    });
    await expect(csi.createSnapshot?.(request, context)).rejects.toMatchObject({
      status: status.UNAVAILABLE,
    });
    metadata.deletionTimestamp = TIME;
    await expect(csi.createSnapshot?.(request, context)).rejects.toMatchObject(FINAL);
    expect(entries()).toMatchObject([{ state: "Deleting" }]);
  });

  it("deletes a snapshot that was lost before the caller got its id", async () => {
    await take("first");
    const lost = { holder, id: entries()[0]?.id ?? "", message: "promoted", isLost: true };
    await world.change(id, { kind: "fail-snapshot", ...lost });
    await expect(snapshots.create({ name: "first", volumeId: HANDLE })).rejects.toMatchObject(
      FINAL,
    );
    expect(entries()).toMatchObject([{ state: "Deleting" }]);
  });

  it("does not fail for good if the API server cannot be asked", async () => {
    const call = mapSnapshots(() => Promise.reject(new Error("the token is unreadable"))).create({
      name: "first",
      volumeId: HANDLE,
    });
    await expect(call).rejects.toMatchObject({ status: status.UNAVAILABLE });
  });

  it("fails for good once a volume that does not serve is deleted", async () => {
    const call = () => mapSnapshots(world.kube, 0).create({ name: "first", volumeId: HANDLE });
    await expect(call()).rejects.toMatchObject({ status: status.UNAVAILABLE });
    await world.change(id, { kind: "close", holder });
    await world.csi.remove(HANDLE);
    await expect(call()).rejects.toMatchObject({ status: status.FAILED_PRECONDITION });
    expect(entries()).toMatchObject([{ state: "Deleting" }]);
    await expect(call()).rejects.toMatchObject({ status: status.NOT_FOUND });
  });

  it("says what to do about an older client and about too many snapshots", async () => {
    const wanted = { name: "first", volumeId: HANDLE };
    const many = Array.from({ length: SNAPSHOTS_MAX }, (_, at) => {
      return { id: `s${at}`, name: `s${at}`, state: "Pending" };
    });
    patchMap({ snapshots: many });
    await expect(snapshots.create(wanted)).rejects.toThrow("delete a snapshot first");
    patchMap({ snapshots: null, lease: { features: null } });
    await expect(snapshots.create(wanted)).rejects.toThrow("upgrade mds and the CSI driver");
  });

  it.each([
    [{ sourceVolumeId: HANDLE }, "name is missing"],
    [{ name: "a" }, "source_volume_id is missing"],
    [{ name: "a", sourceVolumeId: HANDLE, parameters: { type: "x" } }, "parameters.type"],
    [
      { name: "a", sourceVolumeId: "ost://127.0.0.1:1/0190aaaa-bbbb-7ccc-8ddd-000000000001" },
      "without location",
    ],
  ])("refuses %j", async (request, text) => {
    const call = service().createSnapshot?.(create(CreateSnapshotRequestSchema, request), context);
    await expect(call).rejects.toThrow(text);
  });
});

it("DeleteSnapshot may be repeated, and takes any id", async () => {
  const { snapshotId } = await take("first");
  for (const one of [snapshotId, snapshotId, "none", `${id}/${id}`]) await snapshots.remove(one);
  expect(entries()).toMatchObject([{ state: "Deleting" }]);
  expect(Object.keys(world.map(id)?.metadata.labels ?? {}).join()).not.toContain("snapshot");
  expect(await snapshots.list({ snapshotId })).toEqual([]);
});

it("a snapshot is listed and deleted after its volume, which takes no new one", async () => {
  const made = await take("first");
  await world.change(id, { kind: "close", holder });
  patchMap({ attachment: null });
  expect(await world.csi.list()).toHaveLength(1);
  await world.csi.remove(HANDLE);
  expect(await world.csi.list()).toEqual([]);
  await world.wait();
  expect(await snapshots.list({ volumeId: HANDLE })).toEqual([made]);
  expect(await snapshots.create({ name: "first", volumeId: HANDLE })).toEqual(made);
  const late = snapshots.create({ name: "second", volumeId: HANDLE });
  await expect(late).rejects.toMatchObject({ status: status.NOT_FOUND });
  await snapshots.remove(made.snapshotId);
  expect(entries()).toMatchObject([{ state: "Deleting" }]);
});

it("DeleteVolume tries again if the map changes under it", async () => {
  await world.change(id, { kind: "close", holder });
  patchMap({ attachment: null });
  let epoch = 10;
  world.server.intercept = ({ method, path }) => {
    if (method === "DELETE" && path.endsWith(id) && epoch < 12) patchMap({ epoch: (epoch += 1) });
    return undefined;
  };
  await world.csi.remove(HANDLE);
  expect(world.map(id)).toMatchObject({
    metadata: { deletionTimestamp: expect.any(String) },
    spec: { epoch: 12 },
  });
});

it("ListSnapshots goes on after a snapshot that was deleted between two pages", async () => {
  const ids: string[] = [];
  for (const name of ["a", "bb", "ccc"]) ids.push((await take(name)).snapshotId);
  const list = async (startingToken: string) => {
    const request = create(ListSnapshotsRequestSchema, { maxEntries: 2, startingToken });
    const page = await service().listSnapshots?.(request, context);
    return {
      ids: page?.entries.map(({ snapshot }) => snapshot?.snapshotId),
      next: page?.nextToken,
    };
  };
  const [first, second = "", third] = ids.sort();
  expect(await list("")).toEqual({ ids: [first, second], next: second });
  await snapshots.remove(second);
  expect(await list(second)).toEqual({ ids: [third], next: "" });
  await expect(list("z")).rejects.toMatchObject({ status: status.ABORTED });
});

describe("CreateVolume with a source", () => {
  const COPY = { namespace: "backups", name: "pvc-copy" };
  const MADE = { what: "the RawstorVolume", deadlineMs: 5_000 };
  const parameters = { "csi.storage.k8s.io/pvc/namespace": COPY.namespace };
  const wantedOf = (kind: "snapshot" | "volume", sourceId: string) => {
    return { name: COPY.name, sizeBytes: 1 << 20, parameters, source: { kind, id: sourceId } };
  };

  it("grants the namespace, has the snapshot's size, and outlasts the snapshot", async () => {
    const { snapshotId } = await take("first");
    // The test writes the status from here on.
    await world.end();
    const request = create(CreateVolumeRequestSchema, {
      name: COPY.name,
      parameters,
      volumeCapabilities: [{ accessMode: { mode: 1 }, accessType: { case: "block", value: {} } }],
      volumeContentSource: { type: { case: "snapshot", value: { snapshotId } } },
    });
    const call = service().createVolume?.(request, context);
    await waitUntil(() => world.server.read(VOLUME, COPY) !== undefined, MADE);
    expect(entries()).toMatchObject([{ namespaces: [COPY.namespace] }]);
    const source = { snapshotId: entries()[0]?.id };
    expect(world.server.read(VOLUME, COPY)?.spec).toMatchObject({ size: "1024Mi", source });
    const conditions = [{ type: "Allocated", status: "True" }];
    world.server.userPatch(VOLUME, COPY, { status: { conditions } }, "status");
    const volume = (await call)?.volume;
    expect(volume?.capacityBytes).toBe(BigInt(GIB));
    expect(volume?.contentSource).toEqual(request.volumeContentSource);
    await snapshots.remove(snapshotId);
    expect((await service().createVolume?.(request, context))?.volume).toEqual(volume);
    const blank = world.csi.create({ name: COPY.name, sizeBytes: GIB, parameters });
    await expect(blank).rejects.toMatchObject({ status: status.ALREADY_EXISTS });
  });

  it("refuses what cannot be copied, and leaves nothing behind", async () => {
    const { snapshotId } = await take("first");
    const refusals = [
      [wantedOf("snapshot", "none"), status.NOT_FOUND],
      [wantedOf("snapshot", `${id}/${id}`), status.NOT_FOUND],
      [wantedOf("volume", `${SHOP}/pvc-none`), status.NOT_FOUND],
      [wantedOf("volume", HANDLE), status.INVALID_ARGUMENT],
      [{ ...wantedOf("snapshot", snapshotId), limitBytes: GIB / 2 }, status.OUT_OF_RANGE],
    ] as const;
    for (const [wanted, code] of refusals) {
      await expect(world.csi.create(wanted)).rejects.toMatchObject({ status: code });
    }
    expect(world.server.read(VOLUME, COPY)).toBeUndefined();
    expect(entries()[0]?.namespaces).toBeUndefined();
  });

  it("refuses another file system, also for an older snapshot and a deleted source", async () => {
    const { snapshotId } = await take("first");
    const expectRefused = async (type: object): Promise<void> => {
      const request = create(CreateVolumeRequestSchema, {
        name: COPY.name,
        parameters: { "csi.storage.k8s.io/pvc/namespace": SHOP },
        volumeCapabilities: [
          { accessMode: { mode: 1 }, accessType: { case: "mount", value: { fsType: "xfs" } } },
        ],
        volumeContentSource: { type: type as never },
      });
      await expect(service().createVolume?.(request, context)).rejects.toMatchObject({
        status: status.INVALID_ARGUMENT,
        message: expect.stringMatching(/has the file system ext4, not xfs: .*fstype: ext4$/),
      });
    };
    const key = { namespace: "", name: id };
    const { annotations } = world.map(id)?.metadata ?? {};
    await expectRefused({ case: "volume", value: { volumeId: HANDLE } });
    world.server.userPatch(MAP, key, { metadata: { annotations: null } });
    await expectRefused({ case: "snapshot", value: { snapshotId } });
    world.server.userPatch(MAP, key, { metadata: { annotations } });
    world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: "pvc-data" });
    world.server.userDelete(VOLUME, { namespace: SHOP, name: "pvc-data" });
    await world.wait();
    await expectRefused({ case: "snapshot", value: { snapshotId } });
  });

  it("refuses a clone for good while its snapshot has no room, and requests it once", async () => {
    const wanted = {
      ...wantedOf("volume", HANDLE),
      parameters: { "csi.storage.k8s.io/pvc/namespace": SHOP },
    };
    const noRoom = {
      status: status.RESOURCE_EXHAUSTED,
      message: expect.stringContaining("b is full"),
    };
    const copy = () => world.volume("copy");
    const refused = expect(world.csi.create(wanted)).rejects.toMatchObject(noRoom);
    await waitUntil(() => copy() !== undefined, MADE);
    await world.wait();
    const cloneId = copy()?.metadata.uid ?? "";
    await world.change(cloneId, { kind: "made" });
    await world.change(id, {
      kind: "fail-snapshot",
      holder,
      id: cloneId,
      message: `${NO_ROOM}b is full`,
    });
    await refused;
    await world.wait();
    expect(world.map(cloneId)?.metadata.deletionTimestamp).toBeDefined();
    world.server.userPatch(
      MAP,
      { namespace: "", name: cloneId },
      { metadata: { finalizers: null } },
    );
    await world.wait(20);
    await expect(world.csi.create(wanted)).rejects.toMatchObject(noRoom);
    expect(copy()).toBeUndefined();
  });

  it("clones a volume that a RawstorVolume of another name has adopted", async () => {
    const adopter = { namespace: SHOP, name: "adopter" };
    await world.deleteWithNamespace("data");
    world.server.userApply(VOLUME, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: adopter,
      spec: { size: "1Gi", volumeId: id },
    } as KubeObject);
    await world.wait();
    await world.end();
    const copy = { ...COPY, namespace: SHOP };
    const call = world.csi.create({
      ...wantedOf("volume", HANDLE),
      parameters: { "csi.storage.k8s.io/pvc/namespace": SHOP },
    });
    await waitUntil(() => world.server.read(VOLUME, copy) !== undefined, MADE);
    expect(world.server.read(VOLUME, copy)?.spec).toMatchObject({ source: { volume: "adopter" } });
    const conditions = [{ type: "Allocated", status: "True" }];
    world.server.userPatch(VOLUME, copy, { status: { conditions } }, "status");
    await expect(call).resolves.toMatchObject({ sizeBytes: GIB });
  });

  it("discards a volume whose source has gone before it was read", async () => {
    const { snapshotId } = await take("first");
    await world.end();
    const call = world.csi.create(wantedOf("snapshot", snapshotId));
    await waitUntil(() => world.server.read(VOLUME, COPY) !== undefined, MADE);
    const conditions = [
      { type: "Allocated", status: "False", reason: "NotFound", message: "gone" },
    ];
    world.server.userPatch(VOLUME, COPY, { status: { conditions } }, "status");
    await expect(call).rejects.toMatchObject({ status: status.NOT_FOUND });
    expect(world.server.read(VOLUME, COPY)).toBeUndefined();
  });
});
