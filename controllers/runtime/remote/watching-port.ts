import { isDeepStrictEqual } from "node:util";

import { assert } from "#api/base/index.ts";
import type { RemoteProblem, RemoteWrite } from "#api/meta/index.ts";

import { TransportError } from "../client/errors.ts";
import { describeObject, keyOf, type ObjectKey } from "../kinds/kind.ts";
import { Cluster } from "../lifecycle/cluster.ts";
import { NamespaceCache } from "./namespace-cache.ts";
import type { RemoteNamespace, RemotePort, RemoteUse } from "./port.ts";
import { remoteProblemOf } from "./problem.ts";

/** One namespace of one cluster, while any object observes it. */
interface Place {
  readonly cluster: string;
  readonly namespace: string;
  /** Names of the objects that observe it, each with the failure of its last write. */
  readonly observers: Map<string, RemoteProblem | undefined>;
  /** Opened by `observe` while the cluster is usable, and closed when its state changes. */
  cache: NamespaceCache | undefined;
}

/** Implements {@link RemotePort} with watches, which run only while this replica leads. */
export class WatchingPort implements RemotePort {
  readonly #use: RemoteUse;
  readonly #find: (name: string) => Cluster | RemoteProblem;
  readonly #places = new Map<string, Place>();
  /** The runner's wake function. Set by `start`, and reset when the term ends. */
  #wake: ((key: ObjectKey) => void) | undefined;

  /** `find` returns a usable cluster, or why there is none of this name. */
  constructor(use: RemoteUse, find: (name: string) => Cluster | RemoteProblem) {
    this.#use = use;
    this.#find = find;
  }

  start(wake: (key: ObjectKey) => void): () => void {
    this.#wake = wake;
    return () => {
      this.#wake = undefined;
      for (const place of this.#places.values()) place.cache?.close();
      this.#places.clear();
    };
  }

  forget(key: ObjectKey): void {
    this.#leave(key, []);
  }

  observe(key: ObjectKey, clusters: readonly string[]): ReadonlyMap<string, RemoteNamespace> {
    this.#leave(key, clusters);
    return new Map(clusters.map((cluster) => [cluster, this.#observe(key, cluster)]));
  }

  async write(key: ObjectKey, writes: readonly RemoteWrite[], signal: AbortSignal): Promise<void> {
    const byCluster = Map.groupBy(writes, ({ cluster }) => cluster);
    for (const place of this.#places.values()) {
      const isIdle = place.namespace === key.namespace && !byCluster.has(place.cluster);
      if (isIdle) this.#record(place, key, undefined);
    }
    const results = await Promise.allSettled(
      Array.from(byCluster, ([cluster, own]) => this.#write(key, cluster, own, signal)),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  /** The cluster was connected anew, or its problem changed: its caches may be out of date. */
  reset(cluster: string): void {
    for (const place of this.#places.values()) {
      if (place.cluster !== cluster) continue;
      place.cache?.close();
      place.cache = undefined;
      for (const name of place.observers.keys()) place.observers.set(name, undefined);
      this.#wakeAll(place);
    }
  }

  #observe({ namespace, name }: ObjectKey, cluster: string): RemoteNamespace {
    const id = placeId(cluster, namespace);
    const place = this.#places.get(id) ?? {
      cluster,
      namespace,
      observers: new Map<string, RemoteProblem | undefined>(),
      cache: undefined,
    };
    this.#places.set(id, place);
    const writeFailure = place.observers.get(name);
    place.observers.set(name, writeFailure);
    const found = this.#find(cluster);
    if (!(found instanceof Cluster)) return { problem: found };
    place.cache ??= new NamespaceCache(found, namespace, this.#use, () => this.#wakeAll(place));
    const { problem, reader } = place.cache;
    return problem === undefined ? { problem, reader, writeFailure } : { problem };
  }

  async #write(
    key: ObjectKey,
    cluster: string,
    writes: readonly RemoteWrite[],
    signal: AbortSignal,
  ): Promise<void> {
    const place = this.#places.get(placeId(cluster, key.namespace));
    assert(place?.observers.has(key.name) === true, `${cluster} is written but not observed`);
    const { cache } = place;
    try {
      for (const write of writes) {
        const isHere = keyOf(write.object).namespace === key.namespace;
        assert(isHere, `${describeObject(write.object)} is outside its owner's namespace`);
        if (cache === undefined || place.cache !== cache) {
          throw new TransportError(`the connection to ${cluster} changed during the reconcile`);
        }
        await cache.write(write, signal);
      }
    } catch (cause) {
      const isCurrent = !signal.aborted && place.cache === cache;
      if (isCurrent) this.#record(place, key, remoteProblemOf(cause));
      throw cause;
    }
    this.#record(place, key, undefined);
  }

  #record(place: Place, key: ObjectKey, failure: RemoteProblem | undefined): void {
    const { observers } = place;
    if (!observers.has(key.name) || isDeepStrictEqual(observers.get(key.name), failure)) return;
    observers.set(key.name, failure);
    this.#wake?.(key);
  }

  #leave({ namespace, name }: ObjectKey, kept: readonly string[]): void {
    for (const [id, place] of this.#places) {
      if (place.namespace !== namespace || kept.includes(place.cluster)) continue;
      place.observers.delete(name);
      if (place.observers.size > 0) continue;
      place.cache?.close();
      this.#places.delete(id);
    }
  }

  #wakeAll({ namespace, observers }: Place): void {
    for (const name of observers.keys()) this.#wake?.({ namespace, name });
  }
}

function placeId(cluster: string, namespace: string): string {
  return `${namespace}/${cluster}`;
}
