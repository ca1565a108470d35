// Access to the RawstorMap and OstTarget objects in the Kubernetes API. mds has no state of its
// own: it reads from a watch cache and writes by compare-and-swap, so any instance can serve a
// call.
import { setTimeout as delay } from "node:timers/promises";

import type { Informer, KubeConfig, KubernetesObject, ObjectCache } from "@kubernetes/client-node";
import { ApiException, CustomObjectsApi, makeInformer } from "@kubernetes/client-node";

import { errorMessage, PlatformError, type Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";
import type {
  MapWork,
  OstTarget,
  RawstorMap,
  RawstorMapSpec,
  RawstorMapStatus,
  SnapshotSpace,
} from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import type { MapChange, MapRefusal } from "#api/workload/rawstor/volume/volume-map.ts";
import { changeMap, MAP_FINALIZER } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused, PAUSED_MESSAGE } from "#api/workload/rawstor/volume/volume-pause.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";

import { sharedApiOf } from "./shared-connections.ts";

/** A change to a volume map was refused, or the map does not exist (reason `Missing`). */
export class MapRefusedError extends PlatformError {
  override readonly name = "MapRefusedError";
  override readonly code = "MAP_REFUSED";
  readonly reason: MapRefusal | "Missing";

  constructor(reason: MapRefusal | "Missing", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The map is paused. Callers treat that as they treat an unreachable mds: they wait and retry. */
export class MapPausedError extends PlatformError {
  override readonly name = "MapPausedError";
  override readonly code = "MAP_PAUSED";

  constructor() {
    super(PAUSED_MESSAGE);
  }
}

/** Whether an error says that the map does not exist. */
export function isMissing(cause: unknown): boolean {
  return cause instanceof MapRefusedError && cause.reason === "Missing";
}

/** Distinguishes a map from an earlier one of the same name. */
export function uidOf({ metadata }: RawstorMap): string | undefined {
  return (metadata as { readonly uid?: string }).uid;
}

/** Whether a map has been deleted and waits for its finalizer. */
export function isBeingDeleted({ metadata }: RawstorMap): boolean {
  return (metadata as { readonly deletionTimestamp?: unknown }).deletionTimestamp !== undefined;
}

/** The store of volume maps, as the gRPC services and the worker use it. */
export interface MapStore {
  /** Returns a map from the watch cache, which may be stale. */
  get(id: string): RawstorMap | undefined;
  /** Reads a map from the API server. Throws {@link MapRefusedError} if the map does not exist. */
  read(id: string): Promise<RawstorMap>;
  list(): readonly RawstorMap[];
  targets(): readonly OstTarget[];
  /**
   * Calls `listener` with the volume id whenever a map is added, changed or deleted, or a target
   * of that volume reports damage, changes its readiness or is deleted. Returns a function that
   * ends the watch.
   */
  watch(listener: (id: string) => void): () => void;
  /**
   * Applies a change to the latest version of a map and returns the result. Throws
   * {@link MapRefusedError} if the map does not allow the change, and {@link MapPausedError} if
   * it is paused, unless a client only leaves the volume.
   */
  change(id: string, change: MapChange): Promise<RawstorMapSpec>;
  /**
   * Records that the objects of `made` exist. Returns false and changes nothing if the stored map
   * is gone, paused or being deleted, or has another uid, another size or other targets by now.
   */
  confirmObjects(made: RawstorMap): Promise<boolean>;
  /** Writes progress or an error to the map's `status.work`. Undefined clears that field. */
  report(id: string, work: MapWork | undefined): Promise<void>;
  /** Writes the space of the snapshots to the map's status. A store without a status lacks it. */
  reportSnapshots?(id: string, space: readonly SnapshotSpace[]): Promise<void>;
  /**
   * Removes the finalizer of a deleted map, after its objects were deleted from the targets. A map
   * that is gone, or a new one with the same name and another `uid`, is left alone.
   */
  finish(id: string, uid: string | undefined): Promise<void>;
}

/** How many times a write is attempted on version conflicts before the error reaches the caller. */
const CONFLICT_ATTEMPTS_MAX = 10;
const RESTART_MS = 2_000;
const RETRY_MS = 200;
const FIELD_MANAGER = "rawstor-mds";

type Cache<T extends KubernetesObject> = Informer<T> & ObjectCache<T>;

/** Implements {@link MapStore} on a Kubernetes API server. */
export class KubeMaps implements MapStore {
  readonly #api: CustomObjectsApi;
  readonly #maps: Cache<RawstorMap & KubernetesObject>;
  readonly #targets: Cache<OstTarget & KubernetesObject>;
  readonly #listeners = new Set<(id: string) => void>();
  readonly #log: Logger;
  /** The resource kinds whose initial list has succeeded. `open` waits until both are present. */
  readonly #listedKinds = new Set<string>();
  /** The last seen status of each target's Ready condition, by name. */
  readonly #readiness = new Map<string, string | undefined>();
  #stopped = false;

  private constructor(config: KubeConfig, log: Logger) {
    this.#api = sharedApiOf(config, CustomObjectsApi);
    this.#log = log;
    this.#maps = this.#informer<RawstorMap & KubernetesObject>(config, RAWSTOR_MAP);
    this.#targets = this.#informer<OstTarget & KubernetesObject>(config, OST_TARGET);
    const notify = ({ metadata }: KubernetesObject): void => {
      for (const listener of this.#listeners) listener(metadata?.name ?? "");
    };
    for (const verb of ["add", "update", "delete"] as const) this.#maps.on(verb, notify);
    for (const verb of ["add", "update"] as const) {
      this.#targets.on(verb, (target) => {
        const { name = "" } = target.metadata;
        for (const { id } of target.status?.damage ?? []) notify({ metadata: { name: id } });
        const ready = servingConditionOf(target)?.status;
        if (this.#readiness.get(name) === ready) return;
        this.#readiness.set(name, ready);
        this.#mapsOn(name).forEach(notify);
      });
    }
    this.#targets.on("delete", ({ metadata: { name = "" } }) => {
      this.#readiness.delete(name);
      this.#mapsOn(name).forEach(notify);
    });
  }

  #mapsOn(target: string): readonly KubernetesObject[] {
    return this.#maps.list().filter(({ spec }) => spec.copies.some((one) => one.target === target));
  }

  /** Starts the watches, and resolves once all maps and targets have been listed. */
  static async open(config: KubeConfig, log: Logger): Promise<KubeMaps> {
    const store = new KubeMaps(config, log);
    await store.#maps.start();
    await store.#targets.start();
    // With an empty cache, mds would tell clients that their volumes do not exist.
    while (store.#listedKinds.size < 2) await delay(RETRY_MS);
    return store;
  }

  async close(): Promise<void> {
    this.#stopped = true;
    await this.#maps.stop();
    await this.#targets.stop();
  }

  get(id: string): RawstorMap | undefined {
    return this.#maps.get(id);
  }

  list(): readonly RawstorMap[] {
    return this.#maps.list();
  }

  targets(): readonly OstTarget[] {
    return this.#targets.list();
  }

  watch(listener: (id: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async change(id: string, change: MapChange): Promise<RawstorMapSpec> {
    return this.#compareAndSwap(id, (map) => {
      const isLeaving = change.kind === "close" || change.kind === "detach";
      if (isPaused(map) && !isLeaving) throw new MapPausedError();
      // The map of a deleted volume may stay for its snapshots, but only mds may still open it.
      const isOpen = change.kind === "open";
      if (isOpen && (change.isBackground === true ? isReleasing(map) : isBeingDeleted(map))) {
        throw new MapRefusedError("Missing", `volume ${id} is deleted`);
      }
      const outcome = changeMap(map.spec, this.#withAddresses(change));
      if (outcome.kind === "refused") throw new MapRefusedError(outcome.reason, outcome.message);
      return outcome.kind === "same" ? undefined : { ...map, spec: outcome.spec };
    });
  }

  async confirmObjects(made: RawstorMap): Promise<boolean> {
    const essenceOf = (map: RawstorMap): string =>
      JSON.stringify([uidOf(map), map.spec.copies.map(({ target }) => target)]);
    let isConfirmed = false;
    try {
      await this.#compareAndSwap(made.metadata.name ?? "", (map) => {
        const outcome = changeMap(map.spec, { kind: "made", sizeBytes: made.spec.sizeBytes });
        const isSame = essenceOf(map) === essenceOf(made) && outcome.kind !== "refused";
        isConfirmed = isSame && !isBeingDeleted(map) && !isPaused(map);
        return isConfirmed && outcome.kind === "changed"
          ? { ...map, spec: outcome.spec }
          : undefined;
      });
    } catch (cause: unknown) {
      if (isMissing(cause) || hasHttpStatus(cause, 404)) return false;
      throw cause;
    }
    return isConfirmed;
  }

  /**
   * Adds the targets' present addresses to a map correction. The correction comes from a record
   * stored on a target, which holds no addresses.
   */
  #withAddresses(change: MapChange): MapChange {
    if (change.kind !== "correct") return change;
    const copies = change.copies.map((copy) => {
      const target = this.targets().find(({ metadata }) => metadata.name === copy.target);
      const address = target?.status?.address;
      return address === undefined ? copy : { ...copy, address };
    });
    return { ...change, copies };
  }

  report(id: string, work: MapWork | undefined): Promise<void> {
    return this.#setStatus(id, "work", work);
  }

  reportSnapshots(id: string, space: readonly SnapshotSpace[]): Promise<void> {
    return this.#setStatus(id, "snapshots", space.length === 0 ? undefined : space);
  }

  async #setStatus<Field extends keyof RawstorMapStatus>(
    id: string,
    field: Field,
    value: RawstorMapStatus[Field] | undefined,
  ): Promise<void> {
    // Compare with the stored map, not the cache: clients report a stall or a recovery only once,
    // so a stale cache must not make the report look redundant.
    for (let attempt = 1; ; attempt++) {
      try {
        const map = (await this.#api.getClusterCustomObject(mapRequest(id))) as RawstorMap;
        if (JSON.stringify(map.status?.[field]) === JSON.stringify(value)) return;
        // An undefined value is left out of the request, which clears the field.
        const body = { ...map, status: { ...map.status, [field]: value } };
        await this.#api.replaceClusterCustomObjectStatus({ ...mapRequest(id), body });
        return;
      } catch (cause: unknown) {
        if (hasHttpStatus(cause, 404)) return;
        if (!hasHttpStatus(cause, 409) || attempt === CONFLICT_ATTEMPTS_MAX) throw cause;
      }
    }
  }

  async finish(id: string, uid: string | undefined): Promise<void> {
    try {
      await this.#compareAndSwap(id, (map) => {
        if (uidOf(map) !== uid) return undefined;
        const finalizers = map.metadata.finalizers?.filter((name) => name !== MAP_FINALIZER) ?? [];
        return { ...map, metadata: { ...map.metadata, finalizers } };
      });
    } catch (cause: unknown) {
      if (!isMissing(cause) && !hasHttpStatus(cause, 404)) throw cause;
    }
  }

  /**
   * Reads the latest map, stores the result of `next`, and retries on a version conflict. If `next`
   * returns undefined, nothing is written.
   */
  async #compareAndSwap(
    id: string,
    next: (map: RawstorMap) => RawstorMap | undefined,
  ): Promise<RawstorMapSpec> {
    for (let attempt = 1; ; attempt++) {
      const map = await this.read(id);
      const body = next(map);
      if (body === undefined) return map.spec;
      try {
        // Return the map as the API server stored it, because an older CRD prunes unknown fields.
        const stored: unknown = await this.#api.replaceClusterCustomObject({
          ...mapRequest(id),
          body,
        });
        return (stored as RawstorMap).spec;
      } catch (cause: unknown) {
        if (!hasHttpStatus(cause, 409) || attempt === CONFLICT_ATTEMPTS_MAX) throw cause;
      }
    }
  }

  async read(id: string): Promise<RawstorMap> {
    try {
      return (await this.#api.getClusterCustomObject(mapRequest(id))) as RawstorMap;
    } catch (cause: unknown) {
      if (hasHttpStatus(cause, 404))
        throw new MapRefusedError("Missing", `there is no volume ${id}`);
      throw cause;
    }
  }

  #informer<T extends KubernetesObject>(config: KubeConfig, kind: KindId): Cache<T> {
    const { group, version, plural } = kind;
    const list = async (): Promise<{ items: T[] }> => {
      const found = await this.#api.listClusterCustomObject({ group, version, plural });
      this.#listedKinds.add(plural);
      return found as { items: T[] };
    };
    const informer = makeInformer<T>(config, `/apis/${group}/${version}/${plural}`, list);
    informer.on("error", (cause: unknown) => {
      if (this.#stopped) return;
      this.#log.warn("watch broke", { plural, error: errorMessage(cause) });
      setTimeout(() => {
        if (!this.#stopped) void informer.start();
      }, RESTART_MS).unref();
    });
    return informer;
  }
}

function mapRequest(name: string) {
  const { group, version, plural } = RAWSTOR_MAP;
  return { group, version, plural, name, fieldManager: FIELD_MANAGER };
}

function hasHttpStatus(cause: unknown, code: number): boolean {
  return cause instanceof ApiException && cause.code === code;
}
