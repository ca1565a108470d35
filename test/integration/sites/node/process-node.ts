// A node without kubelet, containers or root, for a control plane of hack/cluster. It runs the pods
// of our images as processes on loopback addresses, and stands in for volumes, DNS and Services.
// Pods are never bound, so they are deleted at once. Volumes never grow, and NetworkPolicies,
// scheduling and evictions have no effect.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import type { Pod, Service } from "kubernetes-types/core/v1.js";

import type { Live, Reader } from "#controllers/runtime/index.ts";
import { isStatus, keyOf, KINDS, Manager } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import type { PodNetwork } from "./pod-network.ts";
import { PodRun, portOf } from "./pod-run.ts";
import type { Programs } from "./programs.ts";
import { missingVolumes, syncVolumes } from "./volumes.ts";

const NODE = "node-1";
const SYNC_MS = 250;
const HEARTBEAT_MS = 3_000;
const WRITER = { fieldManager: "process-node" };

/** The options of a node. */
export interface NodeOptions {
  readonly kubeconfigPath: string;
  /** Address of the API server. */
  readonly apiHost: string;
  /** Such as `127.101.`; pods get `.0.N` and Services `.1.N`. */
  readonly prefix: string;
  /** Further names that its pods resolve, with their addresses. */
  readonly names: Readonly<Record<string, string>>;
  readonly programs: Programs;
  /** Kubeconfig files by ServiceAccount, which its pods get as `--kubeconfig`. */
  readonly kubeconfigs: Readonly<Record<string, string>>;
  readonly folder: string;
  readonly logsFolder: string;
}

/** A node that runs pods from its construction until {@link ProcessNode.close}. */
export class ProcessNode {
  readonly #options: NodeOptions;
  readonly #manager: Manager;
  readonly #reader: Reader;
  readonly #abort = new AbortController();
  readonly #ended: Promise<unknown>;
  /** The running pods by namespace and name. An entry is removed when its process has ended. */
  readonly #runs = new Map<string, PodRun>();
  readonly #stopping = new Set<PodRun>();
  /** The status that was last written for each run. */
  readonly #reported = new WeakMap<PodRun, string>();
  readonly #addresses = new Map<string, string>();
  /** The names of the volumes that it has made. */
  readonly #provisioned = new Set<string | undefined>();
  #network = "";
  #isOn = true;
  /** Pods whose program has ended by itself. */
  readonly crashed = new Set<string>();

  constructor(options: NodeOptions) {
    this.#options = options;
    for (const path of [options.folder, options.logsFolder]) mkdirSync(path, { recursive: true });
    const cluster = { kind: "kubeconfig", path: options.kubeconfigPath } as const;
    this.#manager = new Manager({ name: NODE, identity: NODE, cluster, logger: memoryLogger() });
    const { Pod, Service, Secret, ConfigMap, PersistentVolumeClaim, StorageClass } = KINDS;
    const kinds = [Pod, Service, Secret, ConfigMap, PersistentVolumeClaim, StorageClass];
    const view = this.#manager.view(kinds.map((kind) => ({ kind })));
    this.#reader = view.reader;
    this.#ended = Promise.all([
      this.#manager.run(this.#abort.signal),
      this.#register().then(() => this.#repeat(HEARTBEAT_MS, () => this.#renewLease())),
      view.whenSynced().then(() => this.#repeat(SYNC_MS, () => this.#sync())),
    ]);
  }

  /** The address of a ready pod with this label `app.kubernetes.io/name`. */
  addressOf(name: string): string | undefined {
    return this.#ready({ "app.kubernetes.io/name": name })?.address;
  }

  /** Kills every process. Pods keep their status, as on a node that has lost power. */
  async powerOff(): Promise<void> {
    this.#isOn = false;
    await Promise.all([...this.#runs.values()].map((run) => run.stop("SIGKILL")));
    this.#runs.clear();
  }

  /** Starts the pods again, with their volumes. */
  powerOn(): void {
    this.#isOn = true;
  }

  /** Ends everything. Rejects if the node has failed meanwhile. */
  async close(): Promise<void> {
    await this.powerOff();
    this.#abort.abort();
    await this.#ended;
  }

  async #repeat(pauseMs: number, act: () => Promise<void>): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await act().catch((cause: unknown) => {
        if (!signal.aborted) throw cause;
      });
      await delay(pauseMs);
    }
  }

  async #register(): Promise<void> {
    const allocatable = { cpu: "16", memory: "64Gi", pods: "110" };
    const conditions = [{ type: "Ready", status: "True" }];
    const status = { allocatable, capacity: allocatable, conditions };
    const metadata = { name: NODE, labels: { "kubernetes.io/hostname": NODE } };
    const node = { apiVersion: "v1", kind: "Node", metadata, status };
    await this.#manager.client.create(KINDS.Node, node, WRITER);
  }

  async #renewLease(): Promise<void> {
    const { client } = this.#manager;
    const renewTime = new Date().toISOString().replace("Z", "000Z");
    const metadata = { name: NODE, namespace: "kube-node-lease" };
    const spec = { holderIdentity: NODE, leaseDurationSeconds: 40, renewTime };
    const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec };
    await client.apply(KINDS.Lease, lease, { ...WRITER, force: true });
    // A heartbeat that was late on a busy machine has made the controller manager change this.
    const value = [{ type: "Ready", status: "True" }];
    const patch = [{ op: "add", path: "/status/conditions", value }] as const;
    const key = { namespace: "", name: NODE };
    await client.jsonPatch(KINDS.Node, key, patch, { ...WRITER, subresource: "status" });
  }

  async #sync(): Promise<void> {
    await this.#provision();
    if (!this.#isOn) return;
    this.#writeNetwork();
    for (const [id, run] of this.#runs) {
      if (run.restarts > 0) this.crashed.add(id);
      const { uid } = this.#reader.get(KINDS.Pod, keyOf(run.pod))?.metadata ?? {};
      if (uid === run.pod.metadata.uid || this.#stopping.has(run)) continue;
      this.#stopping.add(run);
      void run.stop("SIGTERM").then(() => this.#runs.get(id) === run && this.#runs.delete(id));
    }
    for (const pod of this.#reader.list(KINDS.Pod)) this.#start(pod);
    await Promise.all([...this.#runs.values()].map((run) => this.#report(run)));
  }

  async #provision(): Promise<void> {
    for (const volume of missingVolumes(this.#reader)) {
      if (this.#provisioned.has(volume.metadata.name)) continue;
      await this.#manager.client.create(KINDS.PersistentVolume, volume, WRITER);
      this.#provisioned.add(volume.metadata.name);
    }
  }

  /** Updates the pod's volumes, and starts it once they are there and its predecessor has ended. */
  #start(pod: Live<Pod>): void {
    const { programs, folder, logsFolder, kubeconfigs } = this.#options;
    if (!programs.has(pod.spec?.containers[0]?.image ?? "")) return;
    const id = `${pod.metadata.namespace}.${pod.metadata.name}`;
    const folders = syncVolumes(pod, this.#reader, folder);
    if (folders === undefined || this.#runs.has(id)) return;
    const kubeconfig = kubeconfigs[pod.spec?.serviceAccountName ?? ""];
    const flags = kubeconfig === undefined ? [] : [`--kubeconfig=${kubeconfig}`];
    const networkPath = join(folder, "network.json");
    const address = this.#addressFor(0, pod.metadata.uid);
    const logPath = join(logsFolder, `${id}.log`);
    const reader = this.#reader;
    const setting = { address, programs, folders, reader, flags, networkPath, logPath };
    this.#runs.set(id, new PodRun(pod, setting));
  }

  async #report(run: PodRun): Promise<void> {
    const { status, pod } = run;
    const text = JSON.stringify(status);
    if (this.#stopping.has(run) || this.#reported.get(run) === text) return;
    const patch = [
      { op: "test", path: "/metadata/uid", value: pod.metadata.uid },
      { op: "add", path: "/status", value: { ...pod.status, ...status } },
    ] as const;
    const { client } = this.#manager;
    try {
      await client.jsonPatch(KINDS.Pod, keyOf(pod), patch, { ...WRITER, subresource: "status" });
      this.#reported.set(run, text);
    } catch (cause) {
      const isRefusal = isStatus(cause, 404) || isStatus(cause, 422);
      const { uid } = (await client.get(KINDS.Pod, keyOf(pod)))?.metadata ?? {};
      if (!isRefusal || uid === pod.metadata.uid) throw cause;
    }
  }

  #addressFor(subnet: 0 | 1, uid: string): string {
    const next = `${this.#options.prefix}${subnet}.${this.#addresses.size + 1}`;
    const address = this.#addresses.get(uid) ?? next;
    this.#addresses.set(uid, address);
    return address;
  }

  #ready(selector: Readonly<Record<string, string>>, namespace?: string): PodRun | undefined {
    return [...this.#runs.values()].find(
      ({ pod: { metadata }, isReady }) =>
        isReady &&
        (namespace === undefined || metadata.namespace === namespace) &&
        Object.entries(selector).every(([key, value]) => metadata.labels?.[key] === value),
    );
  }

  #endpointsOf({ metadata, spec }: Live<Service>): PodNetwork["endpoints"] {
    const run = spec?.selector && this.#ready(spec.selector, metadata.namespace);
    if (run === undefined) return {};
    const address = this.#addressFor(1, metadata.uid);
    return Object.fromEntries(
      (spec?.ports ?? []).map(({ port, targetPort }) => [
        `${address}:${port}`,
        { host: run.address, port: portOf(run.pod, targetPort) },
      ]),
    );
  }

  #writeNetwork(): void {
    const { prefix, apiHost, folder } = this.#options;
    const names = { ...this.#options.names };
    const endpoints = {};
    for (const service of this.#reader.list(KINDS.Service)) {
      const { name, namespace, uid } = service.metadata;
      names[`${name}.${namespace}.svc`] = this.#addressFor(1, uid);
      Object.assign(endpoints, this.#endpointsOf(service));
    }
    for (const { pod, address } of this.#runs.values()) {
      const { hostname, subdomain } = pod.spec ?? {};
      if (subdomain === undefined) continue;
      names[`${hostname}.${subdomain}.${pod.metadata.namespace}.svc`] = address;
    }
    const network: PodNetwork = { prefixes: [prefix, apiHost], names, endpoints };
    const text = JSON.stringify(network);
    if (text === this.#network) return;
    this.#network = text;
    writeFileSync(join(folder, "network.part"), text);
    renameSync(join(folder, "network.part"), join(folder, "network.json"));
  }
}
