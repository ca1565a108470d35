// The rawstor operator and the CSI controller under their own rights, with Kubernetes' namespace
// and volume controllers and no kubelet. The test plays mds and the provisioner.
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { claimVolumeMetadata } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { objectsOf } from "#hack/release/config.ts";
import { eventually, repositoryRoot, World, type Running } from "#test/integration/rights/world.ts";
import { rawstorVolumes } from "#workloads/csi-driver/controller/rawstor-volumes.ts";

import { controllerClient } from "./controller-client.ts";

jest.setTimeout(180_000);

const NS = "shop";
const NAME = "pvc-data";
const RAWSTOR = "rawstor.io/v1alpha1";
let world: World;
let operator: Running;
let folder: string;
let id: string;

async function kubectl(...args: readonly string[]): Promise<string> {
  return (await world.cluster.kubectl(args)).stdout;
}

const volume = () => world.get<RawstorVolume>("rawstorvolume", NAME, NS);
const map = () => world.get<RawstorMap>("rawstormap", id);

/** A Bound claim as the release f6dca688 provisioned it, attached to the node `n1`. */
async function provision(): Promise<void> {
  await world.apply({
    apiVersion: RAWSTOR,
    kind: "RawstorVolume",
    metadata: { namespace: NS, name: NAME, ...claimVolumeMetadata("data") },
    spec: { size: "1Gi", deletionPolicy: "Delete" },
  });
  id = (await volume())?.metadata.uid ?? "";
  const spec = {
    sizeBytes: 2 ** 30,
    epoch: 2,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", "b"].map((target) => ({ target, address: "127.0.0.1:1", state: "Current" })),
    volume: { namespace: NS, name: NAME, uid: id },
    attachment: { node: "n1", number: 2 },
  };
  const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const storage = { storage: "1Gi" };
  const csi = {
    driver: CSI_DRIVER_NAME,
    volumeHandle: `${NS}/${NAME}`,
    volumeAttributes: { volumeId: id },
  };
  await world.apply(
    { apiVersion: RAWSTOR, kind: "RawstorMap", metadata: { name: id }, spec },
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: NAME, annotations: { "pv.kubernetes.io/provisioned-by": CSI_DRIVER_NAME } },
      spec: { ...common, capacity: storage, csi, persistentVolumeReclaimPolicy: "Retain" },
    },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { namespace: NS, name: "data" },
      spec: { ...common, resources: { requests: storage }, volumeName: NAME },
    },
  );
  await kubectl("wait", "pv", NAME, "--for=jsonpath={.status.phase}=Bound", "--timeout=60s");
}

async function reportNode(status: string, lastTransitionTime: string): Promise<void> {
  const patch = { status: { conditions: [{ type: "Ready", status, lastTransitionTime }] } };
  await kubectl("patch", "node", "n1", "--subresource=status", "-p", JSON.stringify(patch));
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "handover-"));
  world = await World.open("production", "handover");
  await kubectl("apply", "--server-side", "-k", join(repositoryRoot, "config", "csi"));
  await kubectl("create", "namespace", NS);
  await world.apply({ apiVersion: "v1", kind: "Node", metadata: { name: "n1" } });
  operator = await world.run("rawstor");
  await provision();
});

afterAll(async () => {
  await operator.stop();
  await world.close();
  await rm(folder, { recursive: true });
});

it("a deleted RawstorVolume of a bound claim comes back with its data", async () => {
  await eventually("the volume is attached", async () => (await volume())?.status?.node === "n1");
  await kubectl("delete", "rawstorvolume", NAME, "-n", NS, "--timeout=60s");
  await eventually("it is back", async () => (await volume())?.status?.volumeId === id);
  expect(await kubectl("describe", "rawstorvolume", NAME, "-n", NS)).toMatch(/Warning +Restored/);
  expect(await kubectl("get", "rvol", "-n", NS, "-o", "wide")).toMatch(/ n1 .* Degraded +0 of 2/);
});

it("the column Size has the size that clients see", async () => {
  await kubectl("patch", "rvol", NAME, "-n", NS, "--type=merge", "-p", '{"spec":{"size":"2Gi"}}');
  expect(await kubectl("get", "rvol", "-n", NS)).toMatch(/pvc-data +1Gi /);
});

// Argo CD would show a default within an atomic field as a difference that no sync removes.
it("the API server adds no default to the policy for maps", async () => {
  const file = join(repositoryRoot, "config", "csi", "map-protection.yaml");
  const manifests = objectsOf(await readFile(file, "utf8"));
  expect(manifests).toHaveLength(2);
  for (const { kind, metadata, spec } of manifests) {
    const live = await kubectl("get", kind, metadata.name, "-o", "jsonpath={.spec}");
    expect(JSON.parse(live)).toEqual(spec);
  }
});

it("a map that a PersistentVolume names cannot be deleted, and another map can", async () => {
  const refusal = `holds the data of PersistentVolume ${NAME}`;
  await expect(kubectl("delete", "rmap", id)).rejects.toThrow(refusal);
  const all = `/apis/${RAWSTOR}/rawstormaps`;
  await expect(kubectl("delete", "--raw", all)).rejects.toThrow(refusal);
  await expect(kubectl("delete", "crd", "rawstormaps.rawstor.io")).rejects.toThrow(refusal);
  await kubectl("delete", "crd", "osttargets.rawstor.io", "--dry-run=server");
  const { volume: _, attachment: __, ...spec } = (await map())?.spec ?? {};
  const name = "0190aaaa-bbbb-7ccc-8ddd-000000000001";
  const local = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" } };
  await world.apply(
    { apiVersion: RAWSTOR, kind: "RawstorMap", metadata: { name }, spec },
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "local" },
      spec: { ...local, hostPath: { path: "/nowhere" } },
    },
  );
  await kubectl("delete", "rmap", name);
  const stripe = { volumeId: id, index: 1, count: 2, chunkBytes: 2 ** 20 };
  const later = { apiVersion: RAWSTOR, kind: "RawstorMap", metadata: { name } };
  await world.apply({ ...later, spec: { ...spec, stripe } });
  await expect(kubectl("delete", "rmap", name)).rejects.toThrow(refusal);
});

it("the terminating pod of a lost node goes after the fence, and not before", async () => {
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const spec = { nodeName: "n1", containers: [{ name: "app", image: "app" }], volumes };
  await world.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace: NS, name: "app" },
    spec,
  });
  await kubectl("delete", "pod", "app", "-n", NS, "--wait=false", "--grace-period=3");
  await reportNode("Unknown", "2020-01-01T00:00:00Z");
  await eventually("the revocation", async () => (await map())?.spec.revocation);
  expect(await world.get("pod", "app", NS)).toBeDefined();
  const fenced = JSON.stringify({ spec: { revocation: { fenced: true } } });
  await kubectl("patch", "rawstormap", id, "--type=merge", "-p", fenced);
  await eventually(
    "the pod is gone",
    async () => (await world.get("pod", "app", NS)) === undefined,
  );
  await eventually("an Event", async () =>
    (await kubectl("events", "-n", NS)).includes("ForceDeleted"),
  );
});

it("the deletion of the namespace keeps the data, and DeleteVolume removes it", async () => {
  await kubectl("delete", "namespace", NS, "--timeout=90s");
  expect((await map())?.spec.epoch).toBe(3);
  await expect(kubectl("delete", "rmap", id)).rejects.toThrow("holds the data");
  const kube = await controllerClient(world.cluster, folder);
  const path = `/apis/${RAWSTOR}/rawstormaps/${id}`;
  const body = { preconditions: { resourceVersion: "1" } };
  await expect(kube({ method: "DELETE", path, body })).rejects.toMatchObject({ status: 409 });
  await rawstorVolumes(kube).remove(`${NS}/${NAME}`);
  expect(await map()).toBeUndefined();
});
