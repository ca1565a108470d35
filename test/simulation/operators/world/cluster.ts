import { createHash } from "node:crypto";

import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { PersistentVolumeClaimSpec, Pod } from "kubernetes-types/core/v1.js";

import { present } from "#controllers/objects/index.ts";
import { HOSTNAME_LABEL } from "#controllers/odgm-collection/plan/locations.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "#controllers/runtime/index.ts";
import { KINDS, keyOf } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import type { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";

import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { Fleet } from "./fleet.ts";
import { all, dataVolumeOf, isInMemory, one } from "./look.ts";
import { SimScheduler } from "./scheduler.ts";

const WORKLOADS = new Set([
  "deployments",
  "statefulsets",
  "pods",
  "persistentvolumeclaims",
  "persistentvolumes",
  "secrets",
]);
const KCM = "kube-controller-manager";
const ADMIN_PORT = 8082;
const UNSCHEDULABLE = {
  phase: "Pending",
  conditions: [
    { type: "PodScheduled", status: "False", reason: "Unschedulable", message: "no node fits" },
  ],
};

/**
 * Simulates Kubernetes' own controllers and the kubelets, as far as our operators observe them:
 * rollouts of Deployments, pods and claims of StatefulSets, volumes and pod readiness. It is
 * level-triggered, and checks all objects a moment after any change.
 */
export class SimCluster {
  /** Set by a script: a deleted claim then stays until its pod is gone. */
  protectsClaims = false;
  /** Set by a script: a claim for which this is false gets no volume, and its pod no node. */
  provisions: (claim: PersistentVolumeClaimSpec) => boolean = () => true;
  readonly scheduler: SimScheduler;
  readonly #server: FakeApiServer;
  readonly #clock: FakeClock;
  readonly #dice: Dice;
  readonly #fleet: Fleet;
  #scheduled = false;
  #volumes = 0;
  #addresses = 0;

  constructor(server: FakeApiServer, clock: FakeClock, dice: Dice, fleet: Fleet) {
    this.#server = server;
    this.#clock = clock;
    this.#dice = dice;
    this.#fleet = fleet;
    this.scheduler = new SimScheduler(server);
    server.storage.subscribe((entry) => {
      if (!WORKLOADS.has(entry.kind.plural)) return;
      if (entry.kind.plural === "pods" && entry.type !== "MODIFIED") {
        const pod = entry.stored.object as unknown as Live<Pod>;
        if (entry.type === "DELETED") this.#ended(pod);
        // A new pod has no IP yet. A pod restored from a backup has one, and runs again.
        const ip = pod.status?.podIP;
        if (ip !== undefined) this.#later(() => this.#fleet.changed(`${ip}:${ADMIN_PORT}`), 0);
      }
      this.#soon();
    });
  }

  /** Adds or changes a node, and tries again to schedule the pending pods. */
  putNode(name: string, zone: string, disks?: number): void {
    this.scheduler.putNode(name, zone, disks);
    this.#soon();
  }

  /** Kills a pod, which its StatefulSet then recreates. */
  killPod(key: ObjectKey): void {
    this.#server.userDelete(KINDS.Pod, key, "Background", KCM);
  }

  /** Handles the end of a pod. State that only its process held is lost. */
  #ended(pod: Live<Pod>): void {
    const volume = dataVolumeOf(this.#server, pod);
    if (volume === undefined) return;
    this.#fleet.restarted(volume);
    if (!isInMemory(pod)) return;
    this.#fleet.lose(volume);
    this.#fleet.stores.delete(volume);
  }

  #soon(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#later(
      () => {
        this.#scheduled = false;
        this.#look();
      },
      this.#dice.int(50, 600),
    );
  }

  #later(run: () => void, delayMs: number): void {
    this.#clock.schedule(delayMs, run);
  }

  #look(): void {
    for (const deployment of all(this.#server, KINDS.Deployment)) {
      const count = deployment.spec?.replicas ?? 1;
      this.#status(KINDS.Deployment, deployment, {
        observedGeneration: deployment.metadata.generation,
        replicas: count,
        readyReplicas: count,
        availableReplicas: count,
        updatedReplicas: count,
      });
    }
    if (this.protectsClaims) this.#releaseClaims();
    for (const set of all(this.#server, KINDS.StatefulSet)) this.#lookAtSet(set);
    for (const pod of all(this.#server, KINDS.Pod)) this.#startPod(pod);
    this.#reclaim();
  }

  #lookAtSet(set: Live<StatefulSet>): void {
    if (set.metadata.deletionTimestamp !== undefined) return;
    const count = set.spec?.replicas ?? 1;
    const revision = hash(set.spec?.template);
    for (let ordinal = 0; ordinal < count; ordinal += 1) {
      if (!this.#isClaimStale(set, ordinal)) this.#keepPod(set, ordinal, revision);
    }
    const pods = all(this.#server, KINDS.Pod).filter(
      (pod) => pod.metadata.ownerReferences?.[0]?.uid === set.metadata.uid,
    );
    for (const pod of pods) {
      if (ordinalOf(pod) >= count)
        this.#server.userDelete(KINDS.Pod, keyOf(pod), "Background", KCM);
    }
    const ready = pods.filter((pod) => pod.status?.phase === "Running").length;
    this.#status(KINDS.StatefulSet, set, {
      observedGeneration: set.metadata.generation,
      replicas: pods.length,
      readyReplicas: ready,
      availableReplicas: ready,
      currentRevision: revision,
      updateRevision: revision,
    });
  }

  /**
   * Whether a claim is being deleted with an earlier set of this name. The new set waits for that.
   */
  #isClaimStale({ metadata }: Live<StatefulSet>, ordinal: number): boolean {
    const { name, namespace = "", uid } = metadata;
    const key = { namespace, name: `data-${name}-${ordinal}` };
    const claim = one(this.#server, KINDS.PersistentVolumeClaim, key);
    const owners = claim?.metadata.ownerReferences ?? [];
    return owners.some((owner) => owner.name === name && owner.uid !== uid);
  }

  /**
   * Creates an ordinal's claim, and its volume once the pod has a node. The set owns the claim only
   * if it is deleted with the set.
   */
  #keepClaim(set: Live<StatefulSet>, ordinal: number, node: string | undefined): void {
    const { name, namespace = "", uid } = set.metadata;
    const template = set.spec?.volumeClaimTemplates?.[0];
    if (template === undefined) return;
    const key = { namespace, name: `data-${name}-${ordinal}` };
    const goes = set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete";
    const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid };
    const ownerReferences = goes ? [owner] : [];
    const live = one(this.#server, KINDS.PersistentVolumeClaim, key);
    const owned = live?.metadata.ownerReferences?.some((one) => one.uid === uid) ?? false;
    const volumeName = live?.spec?.volumeName ?? (node && this.#makeVolume(key, node));
    if (live !== undefined && owned === goes && live.spec?.volumeName === volumeName) return;
    const protection = this.protectsClaims ? { finalizers: ["kubernetes.io/pvc-protection"] } : {};
    this.#server.userApply(
      KINDS.PersistentVolumeClaim,
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: {
          ...key,
          labels: { ...template.metadata?.labels },
          ownerReferences,
          ...protection,
        },
        spec: present({ ...(live ?? template).spec, volumeName }),
      } as KubeObject,
      KCM,
    );
  }

  /** Lets the deleted claims go that no scheduled pod uses. */
  #releaseClaims(): void {
    for (const claim of all(this.#server, KINDS.PersistentVolumeClaim)) {
      if (claim.metadata.deletionTimestamp === undefined) continue;
      const key = keyOf(claim);
      const pod = one(this.#server, KINDS.Pod, { ...key, name: key.name.slice("data-".length) });
      if (pod?.spec?.nodeName !== undefined) continue;
      this.#server.userPatch(KINDS.PersistentVolumeClaim, key, { metadata: { finalizers: [] } });
    }
  }

  #makeVolume(claimRef: ObjectKey, node: string): string {
    const matchExpressions = [{ key: HOSTNAME_LABEL, operator: "In", values: [node] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    this.#volumes += 1;
    const name = `pv-${this.#volumes}`;
    this.#server.userApply(
      KINDS.PersistentVolume,
      {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name },
        spec: { claimRef: { ...claimRef }, nodeAffinity, persistentVolumeReclaimPolicy: "Delete" },
      } as KubeObject,
      KCM,
    );
    return name;
  }

  /** Creates and schedules an ordinal's pod, with its claim. */
  #keepPod(set: Live<StatefulSet>, ordinal: number, revision: string): void {
    const { name, namespace = "" } = set.metadata;
    const key = { namespace, name: `${name}-${ordinal}` };
    const live = one(this.#server, KINDS.Pod, key);
    if (live?.spec?.nodeName !== undefined)
      return this.#keepClaim(set, ordinal, live.spec.nodeName);
    const pod = live ?? podOf(set, key, revision);
    const claim = one(this.#server, KINDS.PersistentVolumeClaim, {
      namespace,
      name: `data-${key.name}`,
    });
    const asked = (claim ?? set.spec?.volumeClaimTemplates?.[0])?.spec ?? {};
    const hasDisk = asked.volumeName !== undefined || this.provisions(asked);
    const nodeName = hasDisk ? this.scheduler.choose(pod, asked.volumeName) : undefined;
    this.#keepClaim(set, ordinal, nodeName);
    if (live === undefined) {
      const spec = present({ ...pod.spec, nodeName });
      this.#server.userApply(KINDS.Pod, { ...pod, spec } as KubeObject, KCM);
    } else if (nodeName !== undefined) {
      this.#server.userPatch(KINDS.Pod, key, { spec: { nodeName } });
    }
  }

  /** The kubelet: a pod starts once the Secrets that it mounts are there. */
  #startPod(pod: Live<Pod>): void {
    if (pod.status?.phase === "Running") return;
    if (pod.spec?.nodeName === undefined) return this.#status(KINDS.Pod, pod, UNSCHEDULABLE);
    const { namespace = "" } = pod.metadata;
    const secrets = (pod.spec?.volumes ?? []).flatMap((volume) => volume.secret?.secretName ?? []);
    const missing = secrets.some(
      (name) => one(this.#server, KINDS.Secret, { namespace, name }) === undefined,
    );
    if (missing) return;
    this.#addresses += 1;
    const podIP = `10.0.${this.#addresses >> 8}.${this.#addresses & 0xff}`;
    const conditions = [{ type: "Ready", status: "True" }];
    this.#status(KINDS.Pod, pod, { phase: "Running", podIP, conditions });
    // The member's groups may now have a majority and elect a leader.
    this.#fleet.changed(`${podIP}:${ADMIN_PORT}`);
  }

  /** Deletes the volumes whose claims are gone, unless they are to be retained. */
  #reclaim(): void {
    for (const volume of all(this.#server, KINDS.PersistentVolume)) {
      const { namespace = "", name = "" } = volume.spec?.claimRef ?? {};
      const claim = one(this.#server, KINDS.PersistentVolumeClaim, {
        namespace,
        name,
      });
      if (claim?.spec?.volumeName === volume.metadata.name) continue;
      if (volume.spec?.persistentVolumeReclaimPolicy !== "Delete") continue;
      this.#server.userDelete(KINDS.PersistentVolume, keyOf(volume), "Background", KCM);
      this.#fleet.discard(volume.metadata.name);
      this.#fleet.stores.delete(volume.metadata.name);
    }
  }

  #status<T extends object>(kind: Kind<T>, live: Live<T>, status: object): void {
    const now = (live as { readonly status?: object }).status;
    const { namespace = "", name } = live.metadata;
    if (JSON.stringify(now) === JSON.stringify(status)) return;
    this.#server.userPatch(kind, { namespace, name }, { status }, "status", KCM);
  }
}

function podOf({ metadata, spec }: Live<StatefulSet>, key: ObjectKey, revision: string): Pod {
  const { name, uid } = metadata;
  const { volumes = [], topologySpreadConstraints = [] } = spec?.template.spec ?? {};
  const labels = {
    ...spec?.template.metadata?.labels,
    "controller-revision-hash": revision,
    "statefulset.kubernetes.io/pod-name": key.name,
  };
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid, controller: true };
  const claims = (spec?.volumeClaimTemplates ?? []).map(() => ({
    name: "data",
    persistentVolumeClaim: { claimName: `data-${key.name}` },
  }));
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...key, labels, ownerReferences: [owner] },
    spec: { volumes: [...volumes, ...claims], topologySpreadConstraints, containers: [] },
  };
}

function ordinalOf(pod: Live<Pod>): number {
  return Number(/-(\d+)$/.exec(pod.metadata.name)?.[1]);
}

function hash(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 10);
}
