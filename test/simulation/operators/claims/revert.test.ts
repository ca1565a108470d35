// Requests to revert a claim, from its annotation to its map and back. The tests play mds.
import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { VOLUME_FEATURES } from "#api/workload/rawstor/volume/volume-features.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { ClaimReverter } from "#workloads/csi-driver/controller/claim-reverter.ts";
import { SNAPSHOT_GROUP } from "#workloads/csi-driver/controller/kube-objects.ts";
import { nameUuidOf } from "#workloads/csi-driver/controller/names.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { ClaimWorld, GIB, SHOP } from "./world.ts";

const CLAIM = { namespace: SHOP, name: "data" };
const SNAPSHOTS = `${SNAPSHOT_GROUP}/namespaces/${SHOP}/volumesnapshots`;
const CONTENTS = `${SNAPSHOT_GROUP}/volumesnapshotcontents`;
const MONDAY = nameUuidOf("monday");
const holder = "mds";
let world: ClaimWorld;
let id: string;
/** The VolumeSnapshots and their contents by path, because the fake server lacks these kinds. */
let objects: Map<string, object>;
let reverter: ClaimReverter;
let nowMs = 0;

const kube: KubeClient = (request) => {
  const { method, path, body } = request;
  if (!path.startsWith(SNAPSHOT_GROUP)) return world.kube(request);
  const made = body as KubeObject;
  if (method === "POST") objects.set(`${path}/${made.metadata?.name ?? ""}`, made);
  const found = method === "POST" ? made : objects.get(path);
  return found ? Promise.resolve(found) : Promise.reject(new KubeError("KUBE_REFUSED", path, 404));
};

beforeEach(async () => {
  world = new ClaimWorld();
  objects = new Map();
  reverter = new ClaimReverter(kube);
  id = await world.claim("data");
  const head = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: CLAIM };
  const claim = { ...head, spec: { volumeName: "pvc-data" } } as KubeObject;
  world.server.userApply(KINDS.PersistentVolumeClaim, claim);
  bindTo(world.server.read(KINDS.PersistentVolumeClaim, CLAIM)?.metadata.uid ?? "");
  await world.change(id, { kind: "request-snapshot", snapshot: { id: MONDAY, name: "monday" } });
  await take(MONDAY);
  addSnapshot("monday", `${id}/${MONDAY}`);
});

afterEach(() => world.end());

const last = () => world.map(id)?.spec.reverts?.last;

function bindTo(uid: string): void {
  const key = { namespace: "", name: "pvc-data" };
  world.server.userPatch(KINDS.PersistentVolume, key, { spec: { claimRef: { uid } } });
}

function addSnapshot(name: string, snapshotHandle: string, namespace = SHOP): void {
  const status = { boundVolumeSnapshotContentName: name };
  objects.set(`${SNAPSHOTS}/${name}`, { metadata: {}, spec: { source: {} }, status });
  const spec = { source: {}, volumeSnapshotRef: { namespace, name } };
  objects.set(`${CONTENTS}/${name}`, { spec, status: { snapshotHandle } });
}

async function take(snapshot: string): Promise<void> {
  const open = { node: "m", isBackground: true, features: VOLUME_FEATURES };
  if (world.map(id)?.spec.lease === undefined)
    await world.change(id, { kind: "open", holder, ...open });
  const taken = { layer: snapshot, targets: ["a", "b"], sizeBytes: GIB, time: "" };
  await world.change(id, { kind: "take-snapshot", holder, id: snapshot, ...taken });
}

async function finish(): Promise<void> {
  const { state, safetyId = "", snapshotId = "" } = last() ?? {};
  if (state === "Preparing") await take(safetyId);
  await world.change(id, { kind: "reverted", holder, snapshotId });
}

/** Runs two passes, and returns the status and the message of the claim. */
async function report(): Promise<string> {
  for (const stepMs of [10_000, 1_000]) await reverter.pass((nowMs += stepMs));
  const { annotations = {} } =
    world.server.read(KINDS.PersistentVolumeClaim, CLAIM)?.metadata ?? {};
  return `${annotations[ANNOTATIONS.revertStatus]} | ${annotations[ANNOTATIONS.revertMessage]}`;
}

function ask(value: string | null): Promise<string> {
  const metadata = { annotations: { [ANNOTATIONS.revertTo]: value } };
  world.server.userPatch(KINDS.PersistentVolumeClaim, CLAIM, { metadata });
  return report();
}

async function attach(): Promise<() => Promise<void>> {
  const attach = { kind: "new" } as const;
  await world.change(id, {
    kind: "open",
    holder: "h",
    node: "n1",
    attach,
    features: VOLUME_FEATURES,
  });
  const number = world.map(id)?.spec.attachment?.number ?? 0;
  return () => world.change(id, { kind: "detach", node: "n1", number });
}

it("reports each step, offers the undo, and ignores a value that comes back", async () => {
  expect(await ask("monday")).toBe("monday: Reverting | Taking the safety snapshot");
  await take(last()?.safetyId ?? "");
  const progress = { holder, snapshotId: MONDAY, doneBytes: 1, totalBytes: 4 };
  await world.change(id, { kind: "revert-progress", ...progress });
  expect(await report()).toContain("monday: Reverting | Copying: 25%");
  expect(world.said("data", "Ready")).toBe(`False Reverting: reverting to snapshot ${MONDAY}: 25%`);
  await finish();
  const [, safety = ""] = /^monday: Done .* VolumeSnapshot (\S+)/.exec(await report()) ?? [];
  expect(world.said("data", "Ready")).toMatch(/^True/);
  const { safetyId } = last() ?? {};
  expect(await ask(safety)).toContain("Reverting");
  expect(last()?.snapshotId).toBe(safetyId);
  await finish();
  const { spec } = world.map(id) ?? {};
  expect(await ask("monday")).toContain("monday: Ignored");
  expect(world.map(id)?.spec).toEqual(spec);
});

it("refuses while a pod uses the claim, and does not revert at a later detach", async () => {
  world.pod("database", ["data"]);
  const detach = await attach();
  expect(await ask("monday")).toContain(
    "monday: Failed | Refused: the volume is in use on node n1",
  );
  await detach();
  await ask("other");
  expect(await ask("monday")).toContain("Ignored");
  expect(last()).toBeUndefined();
});

it.each([
  [0, "monday: Reverting"],
  [120_000, "monday: Failed"],
])("waits for stopping pods: after %i ms it is %s", async (waitMs, status) => {
  const detach = await attach();
  expect(await ask("monday")).toContain("monday: Pending | Waiting for node n1");
  nowMs += waitMs;
  await report();
  await detach();
  expect(await report()).toContain(status);
});

it("a waiting request is withdrawn with its annotation", async () => {
  const detach = await attach();
  await ask("monday");
  expect(await ask(null)).toContain("monday: Failed | Refused: the annotation was removed");
  await detach();
  expect(await ask("monday")).toContain("monday: Failed");
});

it("shows the safety snapshot even if the annotation is removed at once", async () => {
  await ask("monday");
  await ask(null);
  await finish();
  expect(await report()).toContain("monday: Done");
  expect([...objects.keys()]).toContainEqual(expect.stringContaining(`${SNAPSHOTS}/data-before-`));
});

it.each([
  ["", "must begin with a VolumeSnapshot's name"],
  ["sunday", "namespace shop has no VolumeSnapshot sunday"],
  ["other", "is of another volume"],
  ["foreign", "VolumeSnapshot foreign is not ready"],
])('refuses the value "%s"', async (value, why) => {
  addSnapshot("other", `other/${MONDAY}`);
  addSnapshot("foreign", `${id}/${MONDAY}`, "bank");
  expect(await ask(value)).toContain(why);
  expect(last()).toBeUndefined();
});

it("leaves a volume alone that is bound to another claim", async () => {
  bindTo("another");
  await ask("monday");
  expect(world.map(id)?.spec.reverts).toBeUndefined();
});

it("says that a revert has begun, also if its VolumeSnapshot is refused", async () => {
  const quota = new KubeError("KUBE_REFUSED", "exceeded quota", 403);
  await ask("monday");
  await finish();
  reverter = new ClaimReverter((request) =>
    request.method === "POST" && request.path === SNAPSHOTS ? Promise.reject(quota) : kube(request),
  );
  expect(await report()).toMatch(/^monday: Reverting .* safety snapshot .*exceeded quota/);
  reverter = new ClaimReverter(kube);
  expect(await report()).toContain("monday: Done");
});

it("a refused request does not hide the revert that goes on", async () => {
  await ask("monday");
  await take(last()?.safetyId ?? "");
  expect(await ask("typo")).toMatch(/^typo: Reverting .*Refused.* earlier revert goes on/);
  await finish();
  expect(await report()).toContain("typo: Failed");
});
