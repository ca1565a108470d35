// The three controllers on an API server in memory, with a simulated kubelet and index.
import type { Deployment } from "kubernetes-types/apps/v1.js";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { LABELS, type Condition, type StatusBase } from "#api/meta/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import type {
  S3BackupRecord,
  S3BucketReport,
  S3GatewayReport,
  S3KeyReport,
  S3KeySettings,
  S3ScanReport,
  S3StoreReport,
} from "#api/workload/s3/s3-admin.ts";
import type { Kind, KubeObject, ObjectKey } from "#controllers/runtime/index.ts";
import { KINDS, Manager } from "#controllers/runtime/index.ts";
import { FakeApiServer, FakeClock, memoryLogger } from "#controllers/runtime/testing/index.ts";
import type { LogLine } from "#controllers/runtime/testing/memory-logger.ts";

import { OperatorKubePort } from "../kube-port.ts";
import { BUCKETS, INDEX_KINDS, KEYS, MAPS, STORES, VOLUMES } from "../observe.ts";
import { TARGETS } from "../observe-disks.ts";
import type { AdminCall } from "../plan/model.ts";
import type { AdminPort } from "../port.ts";
import { s3Controllers } from "../reconcile.ts";
import { gatewaySelector } from "../render/store.ts";

/** The key of the test store's Deployment, and of its only pod. */
export const GATEWAYS = { namespace: S3_NAMESPACE, name: "main" };
/** The key of the only claim of the store's index. */
export const CLAIM = { namespace: S3_NAMESPACE, name: "data-0" };
const ROUNDS = 14;
const ROUND_MS = 1_000;

/** A fake of one store's index and admin API. */
export class PlayedIndex implements AdminPort {
  isInitialized = false;
  isDown = false;
  /** The gateways serve, but the operator cannot reach them. */
  isCutOff = false;
  scan: S3ScanReport | undefined;
  backups: S3BackupRecord | undefined;
  journaling: Pick<S3StoreReport, "journal" | "recovery"> = {};
  readonly buckets = new Map<string, S3BucketReport>();
  readonly keys = new Map<string, S3KeySettings>();
  readonly calls: AdminCall[] = [];

  gateway(): Promise<S3GatewayReport> {
    return Promise.resolve({});
  }

  status(): Promise<S3StoreReport> {
    if (this.isCutOff) return Promise.reject(new Error("timeout"));
    const index = this.isDown ? "Unavailable" : this.isInitialized ? "Ready" : "Empty";
    const { backups, scan } = this;
    const publicBuckets = [...this.buckets]
      .filter(([, { settings }]) => settings.publicPrefixes !== undefined)
      .map(([name, { settings }]) => ({ name, owner: settings.owner }));
    return Promise.resolve({
      index,
      ...this.journaling,
      ...(backups && { backups }),
      ...(scan && { scan }),
      ...(publicBuckets.length > 0 && { publicBuckets }),
    });
  }

  bucket(_store: string, name: string): Promise<S3BucketReport | undefined> {
    return this.#answer(this.buckets.get(name));
  }

  key(_store: string, id: string): Promise<S3KeyReport | undefined> {
    const settings = this.keys.get(id);
    return this.#answer(settings && { settings, secretAccessKey: `secret-of-${id}` });
  }

  keyIds(): Promise<readonly string[]> {
    return this.#answer([...this.keys.keys()]);
  }

  async call(call: AdminCall): Promise<void> {
    this.calls.push(call);
    if (call.kind === "recover") return;
    if (call.kind === "initialize") this.isInitialized = true;
    await this.#answer(undefined);
    if (call.kind === "record-backups") this.backups = call.record;
    if (call.kind === "delete-bucket") this.buckets.delete(call.name);
    if (call.kind === "put-key") this.keys.set(call.id, call.settings);
    if (call.kind === "delete-key") this.keys.delete(call.id);
    if (call.kind !== "put-bucket") return;
    const id = this.buckets.get(call.name)?.id ?? `id-${this.calls.length}`;
    const versioning = call.settings.versioning ?? this.buckets.get(call.name)?.versioning;
    this.buckets.set(call.name, { id, settings: call.settings, ...(versioning && { versioning }) });
  }

  #answer<T>(value: T): Promise<T> {
    const isUp = this.isInitialized && !this.isDown && !this.isCutOff;
    return isUp ? Promise.resolve(value) : Promise.reject(new Error("HTTP 503"));
  }
}

/** A cluster whose only store is called main. */
export class S3World {
  readonly index = new PlayedIndex();
  /** While a test sets this, it writes the status of pods, Deployment and index itself. */
  isManual = false;
  readonly #clock = new FakeClock({ settleTurns: 2 });
  readonly server: FakeApiServer;
  readonly #lines: LogLine[] = [];
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;

  constructor(indexKinds: readonly Kind[] = Object.values(INDEX_KINDS)) {
    const kinds = [STORES, BUCKETS, KEYS, VOLUMES, MAPS, TARGETS, ...indexKinds];
    this.server = new FakeApiServer({ clock: this.#clock, kinds });
    this.putTarget("disk", "Available");
    const manager = new Manager({
      name: "operator",
      identity: "pod-0",
      cluster: this.server,
      logger: memoryLogger(this.#lines),
      clock: this.#clock,
      timers: this.#clock,
      rng: seededRng(1),
    });
    const port = { admin: this.index, kube: new OperatorKubePort(manager.client) };
    const defaults = { image: "example.com/s3-gateway:1", namespace: "rawstor-system" };
    for (const controller of s3Controllers(defaults, port)) manager.add(controller);
    this.#running = manager.run(this.#stop.signal);
  }

  /** Applies an object as a user would. */
  put(kind: Kind, { namespace, name }: ObjectKey, rest: object): void {
    const apiVersion = kind.group === "" ? kind.version : `${kind.group}/${kind.version}`;
    const metadata = namespace === "" ? { name } : { name, namespace };
    const { labels, annotations, ...fields } = rest as Record<string, unknown>;
    const marked = { ...metadata, labels, annotations };
    const object = { apiVersion, kind: kind.kind, metadata: marked, ...fields };
    this.server.userApply(kind, JSON.parse(JSON.stringify(object)) as KubeObject);
  }

  /** Applies a target whose condition Ready has this reason. */
  putTarget(name: string, reason: string, volumeCopies = 0): void {
    const key = { namespace: "", name };
    const status = reason === "Available" ? "True" : "False";
    this.put(TARGETS, key, { spec: {} });
    this.report(TARGETS, key, { volumeCopies, conditions: [{ type: "Ready", status, reason }] });
  }

  /** The status that another controller writes about the present generation. */
  report(kind: Kind, key: ObjectKey, status: object): void {
    const observedGeneration = this.server.read(kind, key)?.metadata.generation;
    const patch = { status: { ...status, observedGeneration } };
    this.server.userPatch(kind, key, patch, "status", "another");
  }

  /** A condition of an object. */
  condition(kind: Kind, key: ObjectKey, type = "Ready"): Condition | undefined {
    const object = this.server.read(kind, key) as { readonly status?: StatusBase } | undefined;
    return object?.status?.conditions?.find((one) => one.type === type);
  }

  /** Lets time pass until the store has asked its gateway again. */
  async settle(): Promise<void> {
    for (let round = 0; round < ROUNDS; round += 1) {
      await this.#clock.advance(ROUND_MS);
      if (!this.isManual) this.#runPods();
    }
  }

  /** Stops the operator, and returns the errors that it has logged. */
  async end(): Promise<readonly LogLine[]> {
    this.#stop.abort();
    await this.#clock.advance(40_000);
    await this.#running;
    return this.#lines.filter(({ level }) => level === "error");
  }

  #runPods(): void {
    const live = this.server.read<Deployment>(KINDS.Deployment, GATEWAYS);
    const replicas = live?.spec?.replicas ?? 0;
    const hasPod = this.server.read(KINDS.Pod, GATEWAYS) !== undefined;
    if (hasPod && replicas === 0) this.server.userDelete(KINDS.Pod, GATEWAYS);
    if (!hasPod && replicas > 0) {
      this.put(KINDS.Pod, GATEWAYS, { labels: gatewaySelector(GATEWAYS.name) });
      this.report(KINDS.Pod, GATEWAYS, { conditions: [{ type: "Ready", status: "True" }] });
    }
    if (live === undefined) return;
    const index = { namespace: S3_NAMESPACE, name: "main-index" };
    if (this.server.read(INDEX_KINDS.collections, index) !== undefined) {
      const labels = { [LABELS.component]: "odgm", [LABELS.instance]: index.name };
      this.put(KINDS.PersistentVolumeClaim, CLAIM, { labels });
      const conditions = [
        { type: "DataReady", status: this.index.isDown ? "False" : "True" },
        { type: "FullyReplicated", status: "True" },
      ];
      this.report(INDEX_KINDS.collections, index, { conditions });
    }
    const status = { replicas, readyReplicas: replicas, updatedReplicas: replicas };
    this.report(KINDS.Deployment, GATEWAYS, status);
  }
}
