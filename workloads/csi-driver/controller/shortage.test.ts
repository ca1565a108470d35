// Tests the Events for claims of unschedulable pods, with a fake API server that answers from a
// table of paths.
import { expect, it } from "@jest/globals";

import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { tellShortages } from "./shortage.ts";

const NOW = new Date("2026-01-01T00:00:00Z");
const MIB = 1 << 20;

const target = (nodeName: string, mib: number): unknown => ({
  metadata: { name: `${nodeName}-disk` },
  spec: { nodeName, path: "/d" },
  status: {
    capacity: { availableBytes: mib * MIB },
    conditions: [{ type: "Ready", status: "True" }],
  },
});
const claim = (name: string, storage: string, rest: object = {}): unknown => ({
  metadata: { name, namespace: "shop", uid: `uid-${name}` },
  spec: { storageClassName: "rawstor", resources: { requests: { storage } }, ...rest },
});
const pod = (name: string, claimName: string, rest: object = {}): unknown => ({
  metadata: { name, namespace: "shop" },
  spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName } }], ...rest },
});
const CORE = "/api/v1/namespaces/shop";
const STORED: Readonly<Record<string, unknown>> = {
  [`${CORE}/pods/large`]: pod("large", "large"),
  [`${CORE}/pods/typo`]: pod("typo", "typo"),
  [`${CORE}/persistentvolumeclaims/typo`]: claim("typo", "1Mi", { storageClassName: "typo" }),
  "/apis/storage.k8s.io/v1/storageclasses/typo": {
    provisioner: "csi.rawstor.io",
    parameters: { selector: "disk:ssd" },
  },
  [`${CORE}/pods/small`]: pod("small", "small"),
  [`${CORE}/pods/runs`]: pod("runs", "large", { nodeName: "node-1" }),
  [`${CORE}/pods/foreign`]: pod("foreign", "foreign"),
  [`${CORE}/persistentvolumeclaims/large`]: claim("large", "1.5Gi"),
  [`${CORE}/persistentvolumeclaims/small`]: claim("small", "64Mi"),
  [`${CORE}/persistentvolumeclaims/foreign`]: claim("foreign", "9Gi", { storageClassName: "nfs" }),
  "/apis/storage.k8s.io/v1/storageclasses/rawstor": { provisioner: "csi.rawstor.io" },
  "/apis/storage.k8s.io/v1/storageclasses/nfs": { provisioner: "nfs.example" },
  "/apis/rawstor.io/v1alpha1/osttargets": {
    items: [target("node-1", 2048), target("node-2", 400)],
  },
};

it("a claim gets one event that names the shortage or the bad parameter", async () => {
  const events = new Map<string, Record<string, unknown>>();
  const kube: KubeClient = ({ method, path, body }) => {
    if (method === "POST") {
      const event = body as { readonly metadata: { readonly name: string } };
      const isKnown = events.has(event.metadata.name);
      events.set(event.metadata.name, { ...event, path });
      return isKnown
        ? Promise.reject(new KubeError("KUBE_REFUSED", "there", 409))
        : Promise.resolve(event);
    }
    if (path.startsWith("/api/v1/events?")) {
      const names = ["typo", "large", "small", "runs", "foreign", "gone", "large"];
      const items = names.map((name) => ({ involvedObject: { namespace: "shop", name } }));
      return Promise.resolve({ items });
    }
    const found = STORED[path];
    return found === undefined
      ? Promise.reject(new KubeError("KUBE_REFUSED", "no", 404))
      : Promise.resolve(found);
  };
  await tellShortages(kube, NOW);
  await tellShortages(kube, NOW);
  expect([...events.values()]).toMatchObject([
    {
      involvedObject: { name: "typo" },
      reason: "Invalid",
      message: expect.stringContaining("StorageClass typo: parameters.selector:"),
    },
    {
      path: `${CORE}/events`,
      involvedObject: { kind: "PersistentVolumeClaim", name: "large", uid: "uid-large" },
      reason: "NoRoom",
      message: "2 hosts with 1.5Gi free wanted, there is 1: node-1 has 2Gi, node-2 has 400Mi",
    },
  ]);
});
