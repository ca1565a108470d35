// The maps of all volumes and the targets, as the Kubernetes API has them. mds keeps nothing of its
// own: it reads from a watch and writes by compare-and-swap, so that any replica may answer.
import { setTimeout as delay } from "node:timers/promises";

import type { Informer, KubeConfig, KubernetesObject, ObjectCache } from "@kubernetes/client-node";
import { ApiException, CustomObjectsApi, makeInformer } from "@kubernetes/client-node";

import type { Logger } from "#api/base/index.ts";
import { errorMessage, PlatformError } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";
import type {
  MapWork,
  OstTarget,
  RawstorMap,
  RawstorMapSpec,
} from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import type { MapChange, MapRefusal } from "#api/workload/volume-map.ts";
import { changeMap, MAP_FINALIZER } from "#api/workload/volume-map.ts";

/** A map does not allow a change, or does not exist (`Missing`). */
export class MapRefusedError extends PlatformError {
  override readonly name = "MapRefusedError";
  override readonly code = "MAP_REFUSED";
  readonly reason: MapRefusal | "Missing";

  constructor(reason: MapRefusal | "Missing", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** What the services and the worker need of the maps. */
export interface MapStore {
  /** As last seen. */
  get(id: string): RawstorMap | undefined;
  /** As it is stored now, not from the cache. Throws {@link MapRefusedError} if it is missing. */
  read(id: string): Promise<RawstorMap>;
  list(): readonly RawstorMap[];
  targets(): readonly OstTarget[];
  /**
   * Calls with the id of each map that came, changed or went, or for which a target reports damage,
   * until the returned function is called.
   */
  watch(listener: (id: string) => void): () => void;
  /**
   * Makes the change on the newest map; answers the map after it. Throws {@link MapRefusedError}.
   */
  change(id: string, change: MapChange): Promise<RawstorMapSpec>;
  /** Tells users how the work goes. */
  report(id: string, work: MapWork | undefined): Promise<void>;
  /** The objects of a deleted map are gone: lets it go. */
  finish(id: string): Promise<void>;
}

/** Another writer was faster so often; the caller tries again later. */
const ATTEMPTS = 10;
const RESTART_MS = 2_000;
const RETRY_MS = 200;
const FIELD_MANAGER = "rawstor-mds";

type Cache<T extends KubernetesObject> = Informer<T> & ObjectCache<T>;

/** The store over a real API server. */
export class KubeMaps implements MapStore {
  readonly #api: CustomObjectsApi;
  readonly #maps: Cache<RawstorMap & KubernetesObject>;
  readonly #targets: Cache<OstTarget & KubernetesObject>;
  readonly #listeners = new Set<(id: string) => void>();
  readonly #log: Logger;
  /** Kinds that have been read as a whole. */
  readonly #listed = new Set<string>();
  #stopped = false;

  private constructor(config: KubeConfig, log: Logger) {
    this.#api = config.makeApiClient(CustomObjectsApi);
    this.#log = log;
    this.#maps = this.#informer<RawstorMap & KubernetesObject>(config, RAWSTOR_MAP);
    this.#targets = this.#informer<OstTarget & KubernetesObject>(config, OST_TARGET);
    const tell = ({ metadata }: KubernetesObject): void => {
      for (const listener of this.#listeners) listener(metadata?.name ?? "");
    };
    for (const verb of ["add", "update", "delete"] as const) this.#maps.on(verb, tell);
    for (const verb of ["add", "update"] as const) {
      this.#targets.on(verb, ({ status }) => {
        for (const { id } of status?.damage ?? []) tell({ metadata: { name: id } });
      });
    }
  }

  /** Reads everything once. */
  static async open(config: KubeConfig, log: Logger): Promise<KubeMaps> {
    const store = new KubeMaps(config, log);
    await store.#maps.start();
    await store.#targets.start();
    // A service that has read nothing would say that there are no volumes.
    while (store.#listed.size < 2) await delay(RETRY_MS);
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
    return this.#swap(id, (map) => {
      const outcome = changeMap(map.spec, this.#addressed(change));
      if (outcome.kind === "refused") throw new MapRefusedError(outcome.reason, outcome.message);
      return outcome.kind === "same" ? undefined : { ...map, spec: outcome.spec };
    });
  }

  /** Targets store no addresses. */
  #addressed(change: MapChange): MapChange {
    if (change.kind !== "correct") return change;
    const copies = change.copies.map((copy) => {
      const target = this.targets().find(({ metadata }) => metadata.name === copy.target);
      const address = target?.status?.address;
      return address === undefined ? copy : { ...copy, address };
    });
    return { ...change, copies };
  }

  async report(id: string, work: MapWork | undefined): Promise<void> {
    // Not from the cache: a report that I/O waits, or goes on, is sent once and must not be lost.
    for (let attempt = 1; ; attempt++) {
      try {
        const map = (await this.#api.getClusterCustomObject(place(id))) as RawstorMap;
        if (JSON.stringify(map.status?.work) === JSON.stringify(work)) return;
        const { work: _, ...status } = map.status ?? {};
        const body = { ...map, status: work === undefined ? status : { ...status, work } };
        await this.#api.replaceClusterCustomObjectStatus({ ...place(id), body });
        return;
      } catch (cause: unknown) {
        if (isCode(cause, 404)) return;
        if (!isCode(cause, 409) || attempt === ATTEMPTS) throw cause;
      }
    }
  }

  async finish(id: string): Promise<void> {
    await this.#swap(id, ({ metadata, ...map }) => {
      const finalizers = metadata.finalizers?.filter((name) => name !== MAP_FINALIZER) ?? [];
      return { ...map, metadata: { ...metadata, finalizers } };
    });
  }

  /** Stores what `next` makes of the newest map; undefined: it stays. */
  async #swap(
    id: string,
    next: (map: RawstorMap) => RawstorMap | undefined,
  ): Promise<RawstorMapSpec> {
    for (let attempt = 1; ; attempt++) {
      const map = await this.read(id);
      const body = next(map);
      if (body === undefined) return map.spec;
      try {
        // What was stored counts: an older CRD drops the fields that it does not know.
        const stored: unknown = await this.#api.replaceClusterCustomObject({ ...place(id), body });
        return (stored as RawstorMap).spec;
      } catch (cause: unknown) {
        if (!isCode(cause, 409) || attempt === ATTEMPTS) throw cause;
      }
    }
  }

  async read(id: string): Promise<RawstorMap> {
    try {
      return (await this.#api.getClusterCustomObject(place(id))) as RawstorMap;
    } catch (cause: unknown) {
      if (isCode(cause, 404)) throw new MapRefusedError("Missing", `there is no volume ${id}`);
      throw cause;
    }
  }

  #informer<T extends KubernetesObject>(config: KubeConfig, kind: KindId): Cache<T> {
    const { group, version, plural } = kind;
    const list = async (): Promise<{ items: T[] }> => {
      const found = await this.#api.listClusterCustomObject({ group, version, plural });
      this.#listed.add(plural);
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

function place(name: string) {
  const { group, version, plural } = RAWSTOR_MAP;
  return { group, version, plural, name, fieldManager: FIELD_MANAGER };
}

function isCode(cause: unknown, code: number): boolean {
  return cause instanceof ApiException && cause.code === code;
}
