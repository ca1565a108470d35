// The part of an API server that snapshot schedules use, in memory, with a clock that tests set.
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { KubeError, type KubeClient, type KubeRequest } from "#workloads/platform/kube/index.ts";

interface Metadata {
  name: string;
  namespace: string;
  uid: string;
  creationTimestamp: string;
  resourceVersion: string;
  deletionTimestamp?: string;
  finalizers?: string[];
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
}

/** A stored PersistentVolumeClaim. */
export interface MemoryClaim {
  metadata: Metadata;
  spec: { volumeName?: string; dataSource?: { kind: string; name: string } };
}

/** A stored VolumeSnapshot. */
export interface MemorySnapshot {
  metadata: Metadata;
  spec: { source: { persistentVolumeClaimName: string } };
  status?: { readyToUse: boolean; creationTime: string };
}

/** All objects are in the namespace `shop`. The volume `foreign` belongs to another driver. */
export class SnapshotApi {
  nowMs = Date.parse("2026-03-01T10:30:00Z");
  readonly claims = new Map<string, MemoryClaim>();
  /** In the order of their creation. One with a finalizer stays when it is deleted. */
  readonly snapshots = new Map<string, MemorySnapshot>();
  readonly events = new Map<string, { readonly reason: string; readonly message: string }>();
  readonly maps: object[] = [];
  /** Runs before each request, which fails if it throws. */
  before: (request: KubeRequest) => void = () => undefined;
  /** Runs before a snapshot is deleted. */
  onDelete: (snapshot: MemorySnapshot) => void = () => undefined;
  #version = 0;

  readonly kube: KubeClient = async (request) => {
    await Promise.resolve();
    this.before(request);
    return JSON.parse(JSON.stringify(this.#answer(request))) as unknown;
  };

  /** Adds a bound claim, or replaces the one of that name. */
  addClaim(name: string, annotations: Record<string, string> = {}): MemoryClaim {
    const claim = {
      metadata: { ...this.#metadata(name), annotations },
      spec: { volumeName: "pv" },
    };
    this.claims.set(name, claim);
    return claim;
  }

  /** Adds a snapshot that has not been taken yet. */
  addSnapshot(name: string, claim: string, labels: Record<string, string> = {}): MemorySnapshot {
    const spec = { source: { persistentVolumeClaimName: claim } };
    const snapshot = { metadata: { ...this.#metadata(name), labels }, spec };
    this.snapshots.set(name, snapshot);
    return snapshot;
  }

  /** Records that the snapshot has been taken. */
  take(snapshot: MemorySnapshot, readyToUse = true): void {
    snapshot.status = { readyToUse, creationTime: new Date(this.nowMs).toISOString() };
    snapshot.metadata.resourceVersion = String((this.#version += 1));
  }

  #metadata(name: string): Metadata {
    const resourceVersion = String((this.#version += 1));
    const creationTimestamp = new Date(this.nowMs).toISOString();
    const uid = `uid-${resourceVersion}`;
    return { name, namespace: "shop", uid, resourceVersion, creationTimestamp };
  }

  #answer({ method, path, body }: KubeRequest): unknown {
    const { pathname, searchParams } = new URL(path, "http://api");
    const last = pathname.split("/").at(-1) ?? "";
    if (method === "GET") return this.#page(last, searchParams);
    if (method === "DELETE") return this.#delete(last, body as { preconditions?: object });
    if (last === "selfsubjectreviews") return { metadata: this.#metadata("") };
    const { metadata, spec, reason, message } = body as MemorySnapshot &
      Record<"reason" | "message", string>;
    const stored = last === "events" ? this.events : this.snapshots;
    if (stored.has(metadata.name)) throw new KubeError("KUBE_REFUSED", "exists", 409);
    if (last === "events") this.events.set(metadata.name, { reason, message });
    else this.addSnapshot(metadata.name, spec.source.persistentVolumeClaimName, metadata.labels);
    return {};
  }

  #page(plural: string, query: URLSearchParams): unknown {
    const volumes = Object.entries({ pv: CSI_DRIVER_NAME, foreign: "csi.example.com" });
    const lists: Record<string, readonly object[]> = {
      persistentvolumeclaims: [...this.claims.values()],
      rawstormaps: this.maps,
      volumesnapshots: [...this.snapshots.values()],
      persistentvolumes: volumes.map(([name, driver]) => {
        return { metadata: { name }, spec: { csi: { driver } } };
      }),
    };
    const all = lists[plural] ?? [];
    const start = Number(query.get("continue"));
    const end = start + Number(query.get("limit"));
    return {
      items: all.slice(start, end),
      metadata: { continue: end < all.length ? `${end}` : "" },
    };
  }

  #delete(name: string, { preconditions = {} }: { preconditions?: object }): unknown {
    const snapshot = this.snapshots.get(name);
    if (snapshot === undefined) throw new KubeError("KUBE_REFUSED", "not found", 404);
    const { metadata } = snapshot;
    if (Object.entries(preconditions).some(([key, to]) => metadata[key as "uid"] !== to)) {
      throw new KubeError("KUBE_REFUSED", "has changed", 409);
    }
    this.onDelete(snapshot);
    if (metadata.finalizers === undefined) this.snapshots.delete(name);
    else metadata.deletionTimestamp = new Date(this.nowMs).toISOString();
    return {};
  }
}
