// The operator's and the CSI controller's code for volumes over an API server in the process. Tests
// play mds, the kubelet and Kubernetes' volume controller.
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { claimVolumeMetadata } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { changeMap, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import { KINDS, Manager, type KubeObject, type Live } from "#controllers/runtime/index.ts";
import { FakeApiServer, fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";
import { keepAttachments } from "#operators/rawstor/attachments.ts";
import { restoreClaimVolumes } from "#operators/rawstor/claim-volumes.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { rawstorVolumes } from "#workloads/csi-driver/controller/rawstor-volumes.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

/** The number of bytes in one GiB. */
export const GIB = 2 ** 30;
/** The namespace of all claims. */
export const SHOP = "shop";
/** The pod that {@link ClaimWorld.mds} writes. */
export const MDS_POD = { namespace: "rawstor-system", name: "mds" };

/** A cluster with the targets `a` and `b`, and the ready node `n1`. */
export class ClaimWorld {
  readonly clock = fakeWorld().clock;
  readonly server = new FakeApiServer({
    clock: this.clock,
    kinds: [RAWSTOR_VOLUME, RAWSTOR_MAP, OST_TARGET],
  });
  /** The API server as the CSI controller calls it. */
  readonly kube: KubeClient = (request) => this.#ask(request);
  readonly csi = rawstorVolumes(this.kube);
  /** Names of the pods that were deleted without a grace period. */
  readonly forced: string[] = [];
  /** The fake server knows no grace periods, so lists of pods get these deletionTimestamps. */
  readonly #graceEnds = new Map<string, string>();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: { forceDeletePods?: boolean; watchNamespaces?: readonly string[] } = {}) {
    const { clock, server } = this;
    const { forceDeletePods = true, watchNamespaces } = options;
    const manager = new Manager({
      name: "rawstor-operator",
      identity: "pod-0",
      cluster: server,
      logger: memoryLogger(),
      clock,
      timers: clock,
      rng: seededRng(1),
      freezeObjects: true,
      ...(watchNamespaces === undefined ? {} : { watchNamespaces }),
    });
    const port = new OperatorVolumePort(manager.client);
    const parts = { port, log: memoryLogger(), clock, timers: clock, watchNamespaces };
    manager.add(rawstorVolumeController({ replaceAfterMs: 300_000 }, port));
    keepAttachments(manager, { ...parts, forceDeletePods });
    restoreClaimVolumes(manager, parts);
    server.intercept = ({ method, path, body }) => {
      if (method === "GET" && path === "/api/v1/pods") return this.#listPods();
      const { gracePeriodSeconds } = (body ?? {}) as { readonly gracePeriodSeconds?: number };
      if (method !== "DELETE" || gracePeriodSeconds !== 0) return undefined;
      const name = path.slice(path.lastIndexOf("/") + 1);
      this.forced.push(name);
      server.userPatch(KINDS.Pod, { namespace: SHOP, name }, { metadata: { finalizers: null } });
      return undefined;
    };
    for (const name of ["a", "b"]) this.target(name);
    this.node("True");
    this.mds("True");
    this.#running = manager.run(this.#stopping.signal);
  }

  /** Lets the operator work. */
  async wait(seconds = 5): Promise<void> {
    await this.clock.advance(seconds * 1_000);
  }

  target(name: string, state: { isDown?: boolean; diskFreeBytes?: number } = {}): void {
    const { isDown = false, diskFreeBytes = 10 * GIB } = state;
    const spec = { nodeName: `node-${name}`, path: "/var/lib/rawstor/disks/a" };
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget", metadata: { name } };
    this.server.userApply(OST_TARGET, { ...head, spec } as KubeObject);
    const full = diskFreeBytes === 0 ? [this.#condition("DiskFull", "True")] : [];
    const status = {
      address: `${name}:7777`,
      incarnation: `disk-${name}`,
      capacity: {
        totalBytes: 10 * GIB,
        usedBytes: 0,
        availableBytes: diskFreeBytes,
        diskFreeBytes,
      },
      conditions: [this.#condition("Ready", isDown ? "False" : "True"), ...full],
    };
    this.server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
  }

  node(ready: "True" | "Unknown", taints: readonly object[] = []): void {
    const head = { apiVersion: "v1", kind: "Node", metadata: { name: "n1" } };
    this.server.userApply(KINDS.Node, { ...head, spec: { taints } } as KubeObject);
    const status = { conditions: [this.#condition("Ready", ready)] };
    this.server.userPatch(KINDS.Node, { namespace: "", name: "n1" }, { status }, "status");
  }

  /** The only pod of mds. */
  mds(ready: "True" | "False"): void {
    const metadata = { ...MDS_POD, labels: { "app.kubernetes.io/name": "rawstor-mds" } };
    this.server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", metadata });
    const status = { conditions: [this.#condition("Ready", ready)] };
    this.server.userPatch(KINDS.Pod, MDS_POD, { status }, "status");
  }

  /** A Bound claim as the release f6dca688 provisioned it; returns the id of its map. */
  async claim(claim: string): Promise<string> {
    const name = `pvc-${claim}`;
    this.server.userApply(RAWSTOR_VOLUME, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: { namespace: SHOP, name, ...claimVolumeMetadata(claim) },
      spec: { size: "1Gi", deletionPolicy: "Delete" },
    } as KubeObject);
    await this.wait();
    const id = this.volume(claim)?.metadata.uid ?? "";
    await this.change(id, { kind: "made" });
    this.bind(name, id, { claim, isProvisioned: true });
    await this.wait();
    return id;
  }

  /** A PersistentVolume for the map, bound to a claim. */
  bind(
    name: string,
    volumeId: string,
    to: { claim: string; namespace?: string; isProvisioned?: boolean },
  ): void {
    const by = { "pv.kubernetes.io/provisioned-by": CSI_DRIVER_NAME };
    const volumeHandle = `${SHOP}/${name}`;
    this.server.userApply(KINDS.PersistentVolume, {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name, annotations: to.isProvisioned === true ? by : {} },
      spec: {
        csi: { driver: CSI_DRIVER_NAME, volumeHandle, volumeAttributes: { volumeId } },
        claimRef: { namespace: to.namespace ?? SHOP, name: to.claim },
      },
    } as KubeObject);
    this.phase(name, "Bound");
  }

  phase(name: string, phase: "Bound" | "Released"): void {
    const key = { namespace: "", name };
    this.server.userPatch(KINDS.PersistentVolume, key, { status: { phase } }, "status");
  }

  /** Deletes a claim in the way that the deletion of its namespace does. */
  async deleteWithNamespace(claim: string): Promise<void> {
    this.phase(`pvc-${claim}`, "Released");
    this.server.userDelete(RAWSTOR_VOLUME, { namespace: SHOP, name: `pvc-${claim}` });
    await this.wait(20);
  }

  /** A pod on `n1`; its finalizer stands for the kubelet, which never confirms a deletion. */
  pod(name: string, claims: readonly string[]): void {
    const volumes = claims.map((claimName) => ({
      name: claimName,
      persistentVolumeClaim: { claimName },
    }));
    this.server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { namespace: SHOP, name, finalizers: ["test/kubelet"] },
      spec: { nodeName: "n1", volumes: [...volumes, { name: "token", projected: {} }] },
    } as KubeObject);
  }

  evict(name: string, graceSeconds = 0): void {
    this.#graceEnds.set(name, new Date(this.clock.nowMs() + graceSeconds * 1_000).toISOString());
    this.server.userDelete(KINDS.Pod, { namespace: SHOP, name });
  }

  async attach(id: string): Promise<void> {
    await this.change(id, { kind: "open", holder: "h", node: "n1", attach: { kind: "new" } });
  }

  /** Applies a change to the map and stores it as mds would. */
  async change(id: string, change: MapChange): Promise<void> {
    const before = this.map(id)?.spec;
    const outcome = before && changeMap(before, change);
    if (before === undefined || outcome?.kind !== "changed")
      throw new Error(`${change.kind} failed`);
    const gone = Object.keys(before).filter((field) => !(field in outcome.spec));
    const spec = { ...outcome.spec, ...Object.fromEntries(gone.map((field) => [field, null])) };
    this.server.userPatch(RAWSTOR_MAP, { namespace: "", name: id }, { spec }, undefined, "mds");
    await this.wait(2);
  }

  map(id: string): Live<RawstorMap> | undefined {
    return this.server.read(MAP, { namespace: "", name: id });
  }

  volume(claim: string): Live<RawstorVolume> | undefined {
    return this.server.read(VOLUME, { namespace: SHOP, name: `pvc-${claim}` });
  }

  /** Returns a condition of the claim's volume as `STATUS REASON: MESSAGE`. */
  said(claim: string, type: string): string | undefined {
    const found = this.volume(claim)?.status?.conditions?.find((one) => one.type === type);
    return found && `${found.status} ${found.reason}: ${found.message}`;
  }

  /** Kinds of the objects with a warning of this reason, sorted. */
  warned(reason: string): readonly string[] {
    const events = this.server.readAll(KINDS.Event);
    const found = events.filter((one) => one.reason === reason && one.type === "Warning");
    return [...new Set(found.map(({ regarding }) => regarding?.kind ?? ""))].sort();
  }

  async end(): Promise<void> {
    this.#stopping.abort();
    for (let turn = 0; turn < 40; turn += 1) await this.wait(1);
    await this.#running;
  }

  #listPods(): { readonly kind: "answer"; readonly status: number; readonly body: object } {
    const items = this.server.readAll(KINDS.Pod).map((pod) => {
      const deletionTimestamp = this.#graceEnds.get(pod.metadata.name);
      return { ...pod, metadata: { ...pod.metadata, deletionTimestamp } };
    });
    return { kind: "answer", status: 200, body: { metadata: { resourceVersion: "1" }, items } };
  }

  #condition(type: string, status: string): object {
    const lastTransitionTime = new Date(this.clock.nowMs()).toISOString();
    return { type, status, reason: "Observed", message: "", lastTransitionTime };
  }

  async #ask({ method, path, body }: Parameters<KubeClient>[0]): Promise<unknown> {
    const contentType = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const [resource = "", search] = path.split("?");
    const query = Object.fromEntries(new URLSearchParams(search));
    const answer = await this.server.request({ method, path: resource, query, body, contentType });
    if (answer.status < 300) return answer.body;
    throw new KubeError("KUBE_REFUSED", JSON.stringify(answer.body), answer.status);
  }
}
