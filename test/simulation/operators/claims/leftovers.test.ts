// Tests the CSI controller's cleanup after claims that were deleted before they were bound.
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { claimVolumeMetadata } from "#api/workload/rawstor/claim-volume.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { LeftoverSweeper } from "#workloads/csi-driver/controller/leftover-sweeper.ts";
import { status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { ClaimWorld, GIB, SHOP } from "./world.ts";

const UID = "0190aaaa-bbbb-7ccc-8ddd-000000000001";
const KEY = { namespace: SHOP, name: `pvc-${UID}` };
let world: ClaimWorld;
let sweeper: LeftoverSweeper;
/** The lists that the sweeper gets, by their plural; undefined makes the request fail. */
let listed: Record<string, readonly object[] | undefined>;
let updates: unknown[];

const kube: KubeClient = (request) => {
  if (request.path.endsWith("/foreign")) {
    const driver = "csi.example.com";
    return Promise.resolve({ spec: { driver, csi: { driver } } });
  }
  if (request.path.endsWith("/denied")) return Promise.reject(new Error("denied by a webhook"));
  const plural = /\/(persistentvolumeclaims|volumesnapshots)\b/.exec(request.path)?.[1];
  if (plural === undefined) return world.kube(request);
  if (request.method === "PUT") return Promise.resolve(updates.push(request.body));
  const items = listed[plural];
  return items === undefined ? Promise.reject(new Error("away")) : Promise.resolve({ items });
};

beforeEach(() => {
  world = new ClaimWorld();
  sweeper = new LeftoverSweeper(kube);
  listed = { persistentvolumeclaims: [], volumesnapshots: [] };
  updates = [];
});

afterEach(async () => {
  await world.end();
});

describe("the volume of a claim", () => {
  const isDeleted = (id: string) => world.map(id)?.metadata.deletionTimestamp !== undefined;

  async function provision(state: "incomplete" | "complete"): Promise<string> {
    world.server.userApply(VOLUME, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: { ...KEY, ...claimVolumeMetadata("data") },
      spec: { size: "1Gi" },
    } as KubeObject);
    await world.wait();
    const id = world.volume(UID)?.metadata.uid ?? "";
    if (state === "complete") await world.change(id, { kind: "made" });
    return id;
  }

  async function sweep(claim: "unbound" | "bound" | "deleted"): Promise<void> {
    const spec = claim === "bound" ? { volumeName: KEY.name } : {};
    const claims = claim === "deleted" ? [] : [{ metadata: { uid: UID }, spec }];
    listed["persistentvolumeclaims"] = claims;
    await sweeper.sweep();
    await world.wait();
  }

  it.each(["incomplete", "complete"] as const)(
    "that is %s goes with its unbound claim",
    async (state) => {
      const id = await provision(state);
      await sweep("unbound");
      expect(isDeleted(id)).toBe(false);
      if (state === "incomplete") sweeper = new LeftoverSweeper(kube);
      await sweep("deleted");
      expect(isDeleted(id)).toBe(true);
      expect(world.volume(UID)?.metadata.deletionTimestamp).toBeDefined();
    },
  );

  it.each(["incomplete", "complete"] as const)(
    "that is %s goes with its namespace",
    async (state) => {
      const id = await provision(state);
      await sweep("unbound");
      world.server.userDelete(VOLUME, KEY);
      await world.wait(20);
      if (state === "complete") await sweep("deleted");
      expect(isDeleted(id)).toBe(true);
    },
  );

  it("goes if its RawstorVolume is deleted just before CreateVolume would answer", async () => {
    const parameters = { "csi.storage.k8s.io/pvc/namespace": SHOP };
    const call = world.csi.create({ name: KEY.name, sizeBytes: GIB, parameters });
    const refused = expect(call).rejects.toThrow("was deleted");
    await waitUntil(() => world.volume(UID) !== undefined, {
      what: "the volume",
      deadlineMs: 5_000,
    });
    await world.wait();
    const id = world.volume(UID)?.metadata.uid ?? "";
    world.server.intercept = ({ method, path }) => {
      const isHidden = method === "GET" && path.endsWith(`/rawstorvolumes/${KEY.name}`);
      if (!isHidden || world.volume(UID) === undefined) return undefined;
      return { kind: "answer", status: 200, body: { ...world.volume(UID), status: {} } };
    };
    await world.change(id, { kind: "made" });
    world.server.userDelete(VOLUME, KEY);
    await world.wait(20);
    await refused;
    expect(isDeleted(id)).toBe(true);
  });

  it("stays if it has got a PersistentVolume, and after that has been deleted", async () => {
    const id = await provision("complete");
    await sweep("unbound");
    world.bind(KEY.name, id, { claim: "data", isProvisioned: true });
    await sweep("deleted");
    world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: KEY.name });
    await sweep("deleted");
    expect(isDeleted(id)).toBe(false);
  });

  it("stays if a pod has used it between two sweeps", async () => {
    const id = await provision("complete");
    await sweep("unbound");
    await world.attach(id);
    await world.change(id, { kind: "close", holder: "h" });
    await sweep("deleted");
    expect(isDeleted(id)).toBe(false);
    expect(world.volume(UID)?.metadata.deletionTimestamp).toBeUndefined();
  });

  it("stays if it is bound and used while a sweep reads its map", async () => {
    const id = await provision("complete");
    let isUsed = false;
    sweeper = new LeftoverSweeper(async (request) => {
      if (!isUsed && request.path.includes("/rawstormaps/")) {
        isUsed = true;
        await world.attach(id);
        await world.change(id, { kind: "close", holder: "h" });
        listed["persistentvolumeclaims"] = [];
      }
      return await kube(request);
    });
    await sweep("unbound");
    await sweep("deleted");
    expect([isUsed, isDeleted(id)]).toEqual([true, false]);
  });

  it("is neither deleted nor changed while its map is paused", async () => {
    const id = await provision("incomplete");
    const annotations = { "rawstor.io/paused": "true" };
    world.server.userPatch(MAP, { namespace: "", name: id }, { metadata: { annotations } });
    await sweep("unbound");
    await sweep("deleted");
    expect(isDeleted(id)).toBe(false);
    await world.change(id, { kind: "made" });
    const volumeId = `${SHOP}/${KEY.name}`;
    const later = { status: status.UNAVAILABLE, message: expect.stringContaining("is paused") };
    await expect(world.csi.remove(volumeId)).rejects.toMatchObject(later);
    await expect(world.csi.snapshots?.create({ name: "s", volumeId })).rejects.toMatchObject(later);
    expect(isDeleted(id)).toBe(false);
    expect(world.volume(UID)?.metadata.deletionTimestamp).toBeUndefined();
  });

  it("stays if its claim was bound, or may have been while sweeps failed", async () => {
    const id = await provision("complete");
    await sweep("bound");
    await sweep("deleted");
    await sweep("unbound");
    listed["persistentvolumeclaims"] = undefined;
    await expect(sweeper.sweep()).rejects.toThrow("away");
    await sweep("deleted");
    expect(isDeleted(id)).toBe(false);
  });
});

describe("a finalizer", () => {
  const deleted = (name: string, finalizer: string) => {
    const finalizers = [finalizer, "example.com/other"];
    return { name, namespace: SHOP, deletionTimestamp: "2026-01-02T03:04:05Z", finalizers };
  };
  const released = (name: string) => ({ metadata: { name, finalizers: ["example.com/other"] } });

  it("is removed from a deleted snapshot unless an unbound claim restores it", async () => {
    const finalizer = "provisioner.storage.kubernetes.io/volumesnapshot-as-source-protection";
    const restore = (name: string, namespace: string, volumeName?: string) => {
      return {
        metadata: { namespace },
        spec: { dataSource: { kind: "VolumeSnapshot", name }, volumeName },
      };
    };
    listed = {
      volumesnapshots: ["read", "restored", "abandoned"].map((name) => {
        return { metadata: deleted(name, finalizer), spec: { source: {} } };
      }),
      persistentvolumeclaims: [
        restore("read", SHOP),
        restore("restored", SHOP, "pv"),
        restore("abandoned", "other"),
      ],
    };
    await sweeper.sweep();
    expect(updates).toMatchObject([released("restored"), released("abandoned")]);
  });

  it("is removed from a deleted claim unless a snapshot names it", async () => {
    const finalizer = "snapshot.storage.kubernetes.io/pvc-as-source-protection";
    const source = { persistentVolumeClaimName: "named" };
    listed = {
      volumesnapshots: [{ metadata: { namespace: SHOP }, spec: { source } }],
      persistentvolumeclaims: ["named", "forgotten"].map((name) => {
        return { metadata: deleted(name, finalizer), spec: {} };
      }),
    };
    await sweeper.sweep();
    expect(updates).toMatchObject([released("forgotten")]);
  });

  it("stays on the claims and snapshots of other drivers", async () => {
    const ofClaim = "snapshot.storage.kubernetes.io/pvc-as-source-protection";
    const ofSnapshot = "provisioner.storage.kubernetes.io/volumesnapshot-as-source-protection";
    const bound = { boundVolumeSnapshotContentName: "foreign" };
    listed = {
      volumesnapshots: [
        { metadata: deleted("s", ofSnapshot), spec: { source: {} }, status: bound },
      ],
      persistentvolumeclaims: [
        { metadata: deleted("c", ofClaim), spec: { volumeName: "foreign" } },
      ],
    };
    await sweeper.sweep();
    expect(updates).toEqual([]);
  });

  it("is removed although the update of another object is denied", async () => {
    const finalizer = "snapshot.storage.kubernetes.io/pvc-as-source-protection";
    listed["persistentvolumeclaims"] = ["denied", "next"].map((name) => {
      return { metadata: deleted(name, finalizer), spec: {} };
    });
    await expect(sweeper.sweep()).rejects.toThrow("denied by a webhook");
    expect(updates).toMatchObject([released("next")]);
  });
});
