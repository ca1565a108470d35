// Encryption, limits and the NBD export in the controller and its real port, over an API server in
// the process. The test plays mds and the kubelet.
import { afterEach, beforeEach, expect, it } from "@jest/globals";
import type { Secret } from "kubernetes-types/core/v1.js";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { RawstorMapSpec, RawstorVolumeSpec } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer, fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";

import { MAP, VOLUME } from "./indexes.ts";
import { rawstorVolumeController } from "./reconcile.ts";

const SYSTEM = "rawstor-system";
const KEY = { namespace: "shop", name: "disk" };
const apiVersion = "rawstor.io/v1alpha1";
const EXPORT = { export: { nbd: {} } };
const ENCRYPTION = { encryption: { secretRef: { name: "vault" } } };

let clock: ReturnType<typeof fakeWorld>["clock"];
let server: FakeApiServer;
let stop: () => Promise<void>;

const settle = () => clock.advance(30_000);
const volume = () => server.readAll(VOLUME)[0];
const map = (): RawstorMapSpec | undefined => server.readAll(MAP)[0]?.spec;
const name = (): string => `nbd-${server.readAll(MAP)[0]?.metadata.name ?? ""}`;
const podKey = () => ({ namespace: SYSTEM, name: `${name()}-0` });
const secrets = () => server.readAll<Secret>(KINDS.Secret);

function condition(type: string): string {
  const found = volume()?.status?.conditions?.find((one) => one.type === type);
  return `${String(found?.status)} ${String(found?.reason)}: ${String(found?.message)}`;
}

async function apply({ policy, ...rest }: Partial<RawstorVolumeSpec>): Promise<void> {
  const spec = { size: "1Gi", policy: { redundancy: { copies: 1 }, ...policy }, ...rest };
  const object = { apiVersion, kind: "RawstorVolume", metadata: KEY, spec };
  server.userApply(RAWSTOR_VOLUME, object);
  await settle();
}

async function change(wanted: MapChange): Promise<void> {
  const [found] = server.readAll(MAP);
  const outcome = found && changeMap(found.spec, wanted);
  if (found === undefined || outcome?.kind !== "changed") throw new Error(JSON.stringify(outcome));
  const gone = Object.fromEntries(Object.keys(found.spec).map((field) => [field, null]));
  const key = { namespace: "", name: found.metadata.name };
  server.userPatch(RAWSTOR_MAP, key, { spec: { ...gone, ...outcome.spec } });
  await settle();
}

/** Starts the export's pod as its StatefulSet says, and attaches the volume to it. */
async function runPod(node = "node-1"): Promise<void> {
  const template = server.readAll(KINDS.StatefulSet)[0]?.spec?.template;
  const metadata = { ...podKey(), labels: template?.metadata?.labels };
  const spec = { ...template?.spec, nodeName: node };
  server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", metadata, spec } as KubeObject);
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  server.userPatch(KINDS.Pod, podKey(), { status }, "status", "kubelet");
  await settle();
  const attach = { kind: "new", pod: `${SYSTEM}/${podKey().name}` } as const;
  await change({ kind: "open", holder: `on-${node}`, node, attach });
}

async function endPod(): Promise<void> {
  server.userDelete(KINDS.Pod, podKey());
  await settle();
}

async function exported(): Promise<void> {
  await apply(EXPORT);
  await change({ kind: "made" });
  await runPod();
}

beforeEach(() => {
  ({ clock } = fakeWorld());
  server = new FakeApiServer({ clock, kinds: [RAWSTOR_VOLUME, RAWSTOR_MAP, OST_TARGET] });
  const spec = { nodeName: "node-1", path: "/var/lib/rawstor/disks/a" };
  const target = { apiVersion, kind: "OstTarget", metadata: { name: "a" }, spec };
  server.userApply(OST_TARGET, target);
  const ready = { type: "Ready", status: "True", reason: "Available", message: "" };
  const status = {
    address: "10.0.0.1:7777",
    capacity: { totalBytes: 2 ** 40, usedBytes: 0, availableBytes: 2 ** 40 },
    conditions: [{ ...ready, lastTransitionTime: "2030-01-01T00:00:00Z" }],
  };
  server.userPatch(OST_TARGET, { namespace: "", name: "a" }, { status }, "status", "ost");
  const parts = { cluster: server, logger: memoryLogger(), clock, timers: clock };
  const manager = new Manager({ name: "operator", identity: "0", rng: seededRng(1), ...parts });
  const defaults = { replaceAfterMs: 300_000, exportImage: "example.com/ost:1" };
  manager.add(rawstorVolumeController(defaults, new OperatorVolumePort(manager.client)));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  stop = async () => {
    stopping.abort();
    await clock.advance(40_000);
    await running;
  };
});

afterEach(() => stop());

it("the map has the encryption from its creation, and follows the limits", async () => {
  await apply({ policy: ENCRYPTION, qos: { iops: 10 } });
  expect(map()).toMatchObject({ epoch: 0, ...ENCRYPTION, qos: { iops: 10 } });
  await apply({ policy: ENCRYPTION, qos: { bytesPerSecond: "1Mi" } });
  expect(map()?.qos).toEqual({ bytesPerSecond: 1 << 20 });
  await apply({ policy: ENCRYPTION, qos: { bytesPerSecond: "1" } });
  expect(condition("Stalled")).toContain("spec.qos.bytesPerSecond");
  await apply({ policy: ENCRYPTION, ...EXPORT });
  expect(condition("Stalled")).toContain("cannot be exported");
  await apply({});
  expect(condition("Stalled")).toContain("the data of this volume is encrypted");
  await apply({ policy: ENCRYPTION });
  expect(map()?.qos).toBeUndefined();
});

it("PassphraseChanged is True only for the request that mds has finished", async () => {
  await apply({ policy: ENCRYPTION, passphraseChange: "may" });
  expect(condition("PassphraseChanged")).toContain("False Pending: may: keep both passphrases");
  await change({ kind: "report-passphrase", id: "may", done: true, message: "all done" });
  expect(condition("PassphraseChanged")).toBe("True Succeeded: may: all done");
  await apply({ policy: ENCRYPTION, passphraseChange: "june" });
  expect(condition("PassphraseChanged")).toContain("False Pending: june");
  await apply({ policy: ENCRYPTION });
  expect(map()?.passphraseChange).toBeUndefined();
  expect(condition("PassphraseChanged")).toContain("undefined");
});

it("a plain volume has no passphrase to change", async () => {
  await apply({ passphraseChange: "may" });
  expect(condition("Stalled")).toContain("spec.passphraseChange");
});

it.each([
  ["a provisioned", "keys", { "pv.kubernetes.io/provisioned-by": "csi.rawstor.io" }],
  ["a provisioned", "shop", { "pv.kubernetes.io/provisioned-by": "csi.rawstor.io" }],
  ["a hand-written", "keys", {}],
])("the map has the Secret's namespace from %s volume: %s", async (_, namespace, annotations) => {
  await apply({ policy: ENCRYPTION });
  const csi = {
    driver: "csi.rawstor.io",
    volumeHandle: "shop/disk",
    volumeAttributes: { volumeId: volume()?.metadata.uid },
    nodeStageSecretRef: { namespace, name: "vault" },
  };
  const metadata = { name: "disk", annotations };
  const object = { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: { csi } };
  server.userApply(KINDS.PersistentVolume, object);
  await settle();
  expect(map()?.encryption?.secretNamespace).toBe(namespace);
});

it("the map follows the healing rate, and keeps it when a new one is invalid", async () => {
  await apply({ healingBytesPerSecond: "200Mi" });
  expect(map()?.healingBytesPerSecond).toBe(200 << 20);
  await apply({ healingBytesPerSecond: "200m" });
  expect(condition("Stalled")).toContain("spec.healingBytesPerSecond: 200m is no rate from 1Mi");
  expect(map()?.healingBytesPerSecond).toBe(200 << 20);
  await apply({});
  expect(map()?.healingBytesPerSecond).toBeUndefined();
});

it("Exported and the endpoint follow the pod, its attachment and its mode", async () => {
  await apply(EXPORT);
  expect(condition("Exported")).toContain("False Pending");
  await change({ kind: "made" });
  expect(condition("Exported")).toContain("False WaitingForPods");
  const secret = volume()?.status?.exportSecret;
  expect(map()?.export).toEqual({ account: `${SYSTEM}/${name()}`, secret });
  const [ofPod, ofUser] = secrets();
  expect(secrets()).toHaveLength(2);
  expect(ofPod?.metadata).toMatchObject({ namespace: SYSTEM, name: secret });
  expect(ofUser).toMatchObject({
    metadata: { namespace: "shop", name: secret },
    data: ofPod?.data,
  });

  await runPod();
  expect(condition("Exported")).toContain("True Available");
  expect(volume()?.status?.endpoint).toBe(`${name()}.${SYSTEM}.svc:10809`);
  await apply({ export: { nbd: { readOnly: true, port: 9 } } });
  expect(condition("Exported")).toContain("False WaitingForPods");
  expect(volume()?.status?.endpoint).toBeUndefined();
  await endPod();
  expect(map()).toMatchObject({ revocation: { node: "node-1" } });
  await runPod("node-2");
  expect(volume()?.status?.endpoint).toBe(`${name()}.${SYSTEM}.svc:9`);
  expect(secrets()).toHaveLength(2);
});

it("a loss of writes stalls the export until an annotation names that very loss", async () => {
  await exported();
  const acknowledge = async (loss: string): Promise<void> => {
    const annotations = { "rawstor.io/acknowledge-lost-writes": loss };
    server.userPatch(RAWSTOR_VOLUME, KEY, { metadata: { annotations } });
    await settle();
  };
  const holder = "on-node-1";
  const clients = [{ id: "vm" }, { id: "@10.0.0.9" }];
  await change({ kind: "export-clients", holder, revision: 1, clients });
  await change({ kind: "lost-writes", holder });
  await acknowledge("1");
  expect(condition("Exported")).toMatch(/^False WritesLost: .* disk .*-lost-writes=2$/);
  expect(condition("Stalled")).toContain("True WritesLost");
  expect(server.readAll(KINDS.Event)).toContainEqual(
    expect.objectContaining({ type: "Warning", reason: "WritesLost" }),
  );
  await acknowledge("2");
  expect(condition("Exported")).toContain("True Available");
  expect(map()?.export?.clients).toEqual([{ id: "vm", superseded: true }]);

  await change({ kind: "renew", holder });
  await change({ kind: "lost-writes", holder });
  expect(condition("Exported")).toContain("-lost-writes=3");
});

it("the pod is replaced when names of clients become required", async () => {
  await exported();
  await apply({ export: { nbd: { requireClientName: true } } });
  expect(condition("Exported")).toContain("False WaitingForPods");
  await endPod();
  await runPod("node-2");
  expect(server.readAll(KINDS.Pod)[0]?.spec?.containers[0]?.args).toContain(
    "--require-client-name",
  );
  expect(condition("Exported")).toContain("True Available");
});

it("an export waits for a node that has the volume, and never takes it away", async () => {
  await apply({});
  await change({ kind: "made" });
  await change({ kind: "open", holder: "driver", node: "node-3", attach: { kind: "new" } });
  await apply(EXPORT);
  expect(condition("Exported")).toContain("False InUse");
  expect(map()?.attachment?.node).toBe("node-3");
});

it("a removed export keeps its account until the pod is gone, and returns with a new key", async () => {
  await exported();
  const first = volume()?.status?.exportSecret;
  await apply({});
  expect(server.readAll(KINDS.StatefulSet)).toEqual([]);
  expect(server.readAll(KINDS.ServiceAccount)).toHaveLength(1);
  expect(map()?.export).toBeDefined();
  await endPod();
  expect(server.readAll(KINDS.ServiceAccount)).toEqual([]);
  expect([map()?.export, map()?.attachment]).toEqual([undefined, undefined]);
  await apply(EXPORT);
  expect(volume()?.status?.exportSecret).toMatch(/^disk-nbd-/);
  expect(volume()?.status?.exportSecret).not.toBe(first);
});

it("a retained volume keeps neither the attachment nor the account of its export", async () => {
  await exported();
  server.userDelete(RAWSTOR_VOLUME, KEY);
  await settle();
  expect(map()?.volume).toBeDefined();
  await endPod();
  expect(volume()).toBeUndefined();
  expect([map()?.export, map()?.attachment, map()?.epoch]).toEqual([undefined, undefined, 3]);
  expect(server.readAll(KINDS.ServiceAccount)).toEqual([]);
});

it("a namespace loses export, clones and snapshots once another one has the PersistentVolume", async () => {
  await apply(EXPORT);
  await change({ kind: "made" });
  const snapshotId = "11111111-2222-4333-8444-555555555555";
  const holder = { holder: "mds", node: "node-1", features: ["snapshots"] };
  await change({ kind: "request-snapshot", snapshot: { id: snapshotId, name: "monday" } });
  await change({ kind: "open", ...holder, isBackground: true });
  const taken = { layer: "l", targets: ["a"], sizeBytes: 4096, time: "2030-01-01T00:00:00Z" };
  await change({ kind: "take-snapshot", holder: "mds", id: snapshotId, ...taken });
  const bindTo = async (namespace: string): Promise<void> => {
    const volumeAttributes = { volumeId: volume()?.metadata.uid };
    const csi = { driver: "csi.rawstor.io", volumeHandle: "shop/disk", volumeAttributes };
    const annotations = { "pv.kubernetes.io/provisioned-by": csi.driver };
    const metadata = { name: "disk", annotations };
    const spec = { csi, claimRef: { namespace, name: "data" } };
    const object = { apiVersion: "v1", kind: "PersistentVolume", metadata, spec };
    server.userApply(KINDS.PersistentVolume, object);
    await settle();
  };
  await bindTo("shop");
  expect(server.readAll(KINDS.StatefulSet)).toHaveLength(1);
  expect(volume()?.status?.snapshots).toHaveLength(1);

  await bindTo("bank");
  expect(server.readAll(KINDS.StatefulSet)).toEqual([]);
  expect(map()?.export).toBeUndefined();
  expect(condition("Exported")).toContain("a claim of another namespace");
  expect(volume()?.status?.snapshots).toBeUndefined();
  const clones = [
    [{ namespace: "shop", name: "of-volume" }, { volume: "disk" }],
    [{ namespace: "shop", name: "of-snapshot" }, { snapshotId }],
    [{ namespace: "bank", name: "of-snapshot" }, { snapshotId }],
  ] as const;
  for (const [metadata, source] of clones) {
    const spec = { size: "1Gi", policy: { redundancy: { copies: 1 } }, source };
    const object = { apiVersion, kind: "RawstorVolume", metadata, spec };
    server.userApply(RAWSTOR_VOLUME, object);
  }
  await settle();
  const cloning = server.readAll(MAP).filter(({ spec }) => spec.source !== undefined);
  expect(cloning.map(({ spec }) => spec.volume?.namespace)).toEqual(["bank"]);
});
