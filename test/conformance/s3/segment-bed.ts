// Three real targets and the real mds with its worker, in this process. The Kubernetes API and the
// operator are simulated: a RawstorVolume gets a map with a copy on every target.
import { randomUUID } from "node:crypto";
import { join } from "node:path";

import { REASONS } from "#api/meta/index.ts";
import type { RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveRawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { creationFeaturesOf } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { place, type Place } from "#controllers/rawstor-volume/plan/placement.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import type { Caller } from "#workloads/mds/admission.ts";
import { MapRefusedError, type MapStore } from "#workloads/mds/maps.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { Worker } from "#workloads/mds/worker.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeRequest } from "#workloads/platform/kube/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import type { SegmentVolume } from "#workloads/s3/segments/segment-volumes.ts";

import { keyOf, Target } from "../mds/volume-bed.ts";
import { bedPlacesOf, ostTargetOf } from "./bed-places.ts";

/** mds admits every caller as it admits the gateways in a cluster. */
const GATEWAY: Caller = { reach: "namespace", user: "s3-gateway", namespace: S3_NAMESPACE };

/** The maps and RawstorVolumes of the bed. */
export class SegmentBed {
  readonly targets: readonly Target[];
  readonly volumes = new Map<string, SegmentVolume>();
  /** The ids of the maps whose RawstorVolumes were deleted with the policy Delete. */
  readonly destroyed: string[] = [];
  /** The address of mds, as host:port. */
  mds = "";
  readonly #maps = new Map<string, OneMapStore>();
  readonly #listeners = new Set<(id: string) => void>();
  /** Why placement has refused a volume, by its id. */
  readonly #shortages = new Map<string, string>();
  readonly #capacityBytes: number | undefined;
  #stopMds = (): Promise<void> => Promise.resolve();

  /** With the targets' `capacityBytes`, mds also frees the room of destroyed volumes. */
  constructor(
    folder: string,
    targetIn = (path: string): Target => new Target(path),
    capacityBytes?: number,
  ) {
    this.#capacityBytes = capacityBytes;
    this.targets = ["t0", "t1", "t2"].map((name) => targetIn(join(folder, name)));
  }

  async start(): Promise<void> {
    await Promise.all(this.targets.map((target) => target.start()));
    const maps = this.#store();
    const repair = new Repair(maps, { keyOf, node: "mds", log });
    const worker = new Worker(maps, targetObjects(keyOf), repair, log);
    worker.start();
    const listen = { host: "127.0.0.1", port: 0 };
    const admit = (): Promise<Caller> => Promise.resolve(GATEWAY);
    const server = await startGrpcServer({ listen }, (all) => addMds(all, { maps, keyOf, admit }));
    this.mds = `127.0.0.1:${String(server.port)}`;
    this.#stopMds = () => {
      worker.stop();
      repair.isStopped = true;
      return server.close(100);
    };
  }

  async stop(): Promise<void> {
    await this.#stopMds();
    await Promise.all(this.targets.map((target) => target.stop()));
  }

  specOf(id: string): RawstorMapSpec {
    return this.#mapOf(id).map.spec;
  }

  readonly kube = (request: KubeRequest): Promise<unknown> =>
    Promise.resolve().then(() => this.#answer(request));

  #answer({ method, path, body }: KubeRequest): unknown {
    const given = body as SegmentVolume;
    if (method === "POST") return this.#create(given);
    if (path.includes("/osttargets")) return { items: this.#places().map(ostTargetOf) };
    if (path.includes("?")) {
      return { metadata: {}, items: [...this.volumes.values()].map((one) => this.#seen(one)) };
    }
    const name = path.slice(path.lastIndexOf("/") + 1);
    const volume = this.volumes.get(name);
    if (volume === undefined) throw new KubeError("KUBE_REFUSED", "not found", 404);
    if (method === "PATCH") {
      const labels = { ...volume.metadata.labels, ...given.metadata.labels };
      const spec = { ...volume.spec, ...given.spec };
      this.volumes.set(name, { ...volume, metadata: { ...volume.metadata, labels }, spec });
    }
    if (method === "DELETE") {
      this.volumes.delete(name);
      if (volume.spec.deletionPolicy === "Delete") this.#destroy(volume.metadata.uid);
    }
    return this.#seen(volume);
  }

  #places(): readonly Place[] {
    const maps = [...this.#maps.values()].map(({ map }) => map);
    return bedPlacesOf(this.targets, maps, this.#capacityBytes ?? 2 ** 40);
  }

  #destroy(id: string): void {
    this.destroyed.push(id);
    const store = this.#maps.get(id);
    if (store === undefined || this.#capacityBytes === undefined) return;
    const metadata = { name: id, deletionTimestamp: new Date().toISOString() };
    store.map = { ...store.map, metadata };
    for (const listener of this.#listeners) listener(id);
  }

  #create(volume: SegmentVolume): SegmentVolume {
    const { name } = volume.metadata;
    if (this.volumes.has(name)) throw new KubeError("KUBE_REFUSED", "exists", 409);
    const uid = randomUUID();
    this.volumes.set(name, { ...volume, metadata: { ...volume.metadata, uid } });
    const sizeBytes = Number.parseInt(String(volume.spec.size)) * 2 ** 20;
    const wanted = { volumeId: uid, sizeBytes, count: 3, selector: undefined, taken: [] };
    const placement = place({ ...wanted, failureDomain: "Host" }, this.#places());
    if (placement.kind === "short") {
      this.#shortages.set(uid, placement.message);
      return volume;
    }
    const spec = newMap({
      sizeBytes,
      policy: { copies: 3, minCopies: 2, failureDomain: "Host" },
      copies: this.targets.map(({ port }, at) => ({
        target: `t${String(at)}`,
        address: `127.0.0.1:${String(port)}`,
      })),
      volume: { namespace: S3_NAMESPACE, name, uid },
    });
    const features = creationFeaturesOf(effectiveRawstorVolume(volume.spec));
    const map = new OneMapStore(uid, { ...spec, features }, {});
    const tell = (): void => this.#listeners.forEach((listener) => listener(uid));
    this.#maps.set(uid, map);
    map.watch(tell);
    tell();
    return volume;
  }

  #seen(volume: SegmentVolume): object {
    const message = this.#shortages.get(volume.metadata.uid);
    if (message !== undefined) {
      const refusal = {
        type: "Allocated",
        status: "False",
        reason: REASONS.Unschedulable,
        message,
      };
      return { ...volume, status: { conditions: [refusal] } };
    }
    const { epoch, sizeBytes } = this.specOf(volume.metadata.uid);
    if (epoch === 0) return volume;
    return {
      ...volume,
      status: { sizeBytes, conditions: [{ type: "Allocated", status: "True" }] },
    };
  }

  #mapOf(id = ""): OneMapStore {
    const map = this.#maps.get(id);
    if (map === undefined) throw new MapRefusedError("Missing", "there is no such volume");
    return map;
  }

  #store(): MapStore {
    return {
      get: (id) => this.#maps.get(id)?.map,
      read: (id) => this.#mapOf(id).read(id),
      list: (): readonly RawstorMap[] => [...this.#maps.values()].map(({ map }) => map),
      targets: () => (this.#capacityBytes === undefined ? [] : this.#places().map(ostTargetOf)),
      watch: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      change: (id, change) => this.#mapOf(id).change(id, change),
      confirmObjects: ({ metadata }) => this.#mapOf(metadata.name).confirmObjects(),
      report: (id, work) => this.#mapOf(id).report(id, work),
      finish: (id) => Promise.resolve(void this.#maps.delete(id)),
    };
  }
}
