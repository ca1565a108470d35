// Simulates the kubelet and the Kubernetes controllers of StatefulSets and Deployments. Pods,
// claims and volumes are created and deleted, and every desired pod runs.
import { createHash } from "node:crypto";

import type { StatefulSet } from "kubernetes-types/apps/v1.js";

import { KINDS, type KubeObject, type Live } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";

/**
 * Runs one round of the simulated controllers, writing only objects that differ from their desired
 * state. `lost` receives the address of a pod whose volume has gone.
 */
export function runPods(server: FakeApiServer, lost: (address: string) => void): void {
  const sets = server.readAll(KINDS.StatefulSet);
  for (const { metadata } of server.readAll(KINDS.Pod)) {
    const [, set = "", ordinal = ""] = /^(.*)-(\d+)$/.exec(metadata.name) ?? [];
    const owner = sets.find(
      (one) => one.metadata.name === set && one.metadata.namespace === metadata.namespace,
    );
    if (owner !== undefined && Number(ordinal) < (owner.spec?.replicas ?? 1)) continue;
    server.userDelete(KINDS.Pod, keyOf(metadata));
  }
  for (const { metadata, spec } of server.readAll(KINDS.PersistentVolume)) {
    const { namespace = "", name = "" } = spec?.claimRef ?? {};
    const isClaimed = server.read(KINDS.PersistentVolumeClaim, { namespace, name }) !== undefined;
    if (isClaimed || spec?.persistentVolumeReclaimPolicy !== "Delete") continue;
    server.userDelete(KINDS.PersistentVolume, keyOf(metadata));
    lost(addressOf(`${namespace}/${name.slice("data-".length)}`));
  }
  for (const set of sets) runSet(server, set);
  for (const { metadata, spec, status } of server.readAll(KINDS.Deployment)) {
    const count = spec?.replicas ?? 1;
    const wanted = {
      observedGeneration: metadata.generation,
      replicas: count,
      readyReplicas: count,
      availableReplicas: count,
      updatedReplicas: count,
    };
    if (holds(status, wanted)) continue;
    server.userPatch(KINDS.Deployment, keyOf(metadata), { status: wanted }, "status", "kcm");
  }
  for (const { metadata, status } of server.readAll(KINDS.Job)) {
    if (status?.conditions !== undefined) continue;
    const done = { conditions: [{ type: "Complete", status: "True" }], succeeded: 1 };
    server.userPatch(KINDS.Job, keyOf(metadata), { status: done }, "status", "kcm");
  }
  for (const { metadata, spec } of server.readAll(KINDS.Service)) {
    if (spec?.clusterIP !== undefined) continue;
    server.userPatch(KINDS.Service, keyOf(metadata), { spec: { clusterIP: "10.96.0.7" } });
  }
}

function runSet(server: FakeApiServer, set: Live<StatefulSet>): void {
  const { metadata, spec } = set;
  const { namespace } = keyOf(metadata);
  const count = spec?.replicas ?? 1;
  const revision = createHash("sha256").update(JSON.stringify(spec?.template)).digest("hex");
  const updateRevision = revision.slice(0, 10);
  const status = {
    observedGeneration: metadata.generation,
    updateRevision,
    currentRevision: updateRevision,
    replicas: count,
    readyReplicas: count,
  };
  if (!holds(set.status, status)) {
    server.userPatch(KINDS.StatefulSet, keyOf(metadata), { status }, "status", "kcm");
  }
  for (let ordinal = 0; ordinal < count; ordinal += 1) {
    const name = `${metadata.name}-${ordinal}`;
    if (server.read(KINDS.Pod, { namespace, name }) !== undefined) continue;
    const { metadata: template, spec: pod } = spec?.template ?? {};
    const labels = { ...template?.labels, "controller-revision-hash": updateRevision };
    server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...template, namespace, name, labels },
      spec: pod,
    } as KubeObject);
    const running = {
      phase: "Running",
      podIP: addressOf(`${namespace}/${name}`),
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [{ name: "main", state: { running: {} } }],
    };
    server.userPatch(KINDS.Pod, { namespace, name }, { status: running }, "status", "kubelet");
    for (const claim of spec?.volumeClaimTemplates ?? []) {
      const key = { namespace, name: `${claim.metadata?.name ?? ""}-${name}` };
      bindClaim(server, key, claim);
    }
  }
}

function bindClaim(
  server: FakeApiServer,
  key: { readonly namespace: string; readonly name: string },
  claim: NonNullable<NonNullable<StatefulSet["spec"]>["volumeClaimTemplates"]>[0],
): void {
  if (server.read(KINDS.PersistentVolumeClaim, key) !== undefined) return;
  const volume = `pv-${key.name}`;
  server.userApply(KINDS.PersistentVolume, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: volume },
    spec: { persistentVolumeReclaimPolicy: "Delete", claimRef: key },
  } as KubeObject);
  server.userApply(KINDS.PersistentVolumeClaim, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...claim.metadata, ...key },
    spec: { ...claim.spec, volumeName: volume },
  } as KubeObject);
}

/** Returns a stable address for a name. Stores are looked up by this address. */
function addressOf(name: string): string {
  const [a = 0, b = 0, c = 0] = createHash("sha256").update(name).digest();
  return `10.${a}.${b}.${c}`;
}

function keyOf(metadata: { readonly namespace?: string; readonly name: string }): {
  readonly namespace: string;
  readonly name: string;
} {
  return { namespace: metadata.namespace ?? "", name: metadata.name };
}

function holds(status: object | undefined, wanted: Readonly<Record<string, unknown>>): boolean {
  const has = (status ?? {}) as Readonly<Record<string, unknown>>;
  return Object.entries(wanted).every(([name, value]) => has[name] === value);
}
