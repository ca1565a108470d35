import { isDeepStrictEqual } from "node:util";

import { assert } from "#api/base/index.ts";
import type { RemoteProblem, RemoteWrite } from "#api/meta/index.ts";

import { compileSelector } from "../client/paths.ts";
import type { ListFilter } from "../controller/types.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "../kinds/kind.ts";
import { describeObject, isOfKind, keyOf, keyText } from "../kinds/kind.ts";
import type { RemoteClusters, RemoteNamespace, RemotePort, RemoteUse } from "../remote/port.ts";
import { unknownCluster } from "../remote/port.ts";

/**
 * Other clusters without watches or delays, for tests and simulations of controllers that use a
 * RemotePort. A cluster is a map of objects. For faults of requests, give `Remotes` a cluster whose
 * transport is a FakeApiServer.
 */
export class FakeRemotes implements RemoteClusters {
  /** Every write that succeeded, in order. */
  readonly writes: RemoteWrite[] = [];
  readonly #objects = new Map<string, Map<string, Live>>();
  readonly #problems = new Map<string, RemoteProblem>();
  readonly #listeners = new Set<(cluster: string) => void>();
  #version = 0;

  /** Creates an empty cluster for each name. */
  constructor(clusters: readonly string[]) {
    for (const name of clusters) this.#objects.set(name, new Map());
  }

  /** Makes a cluster unusable, or usable again. */
  setProblem(cluster: string, problem: RemoteProblem | undefined): void {
    if (problem === undefined) this.#problems.delete(cluster);
    else this.#problems.set(cluster, problem);
    this.#changed(cluster);
  }

  /** All objects of a kind in a cluster, also while it has a problem. */
  list<T extends object>(cluster: string, kind: Kind<T>): readonly Live<T>[] {
    const all = [...this.#store(cluster)].sort(([a], [b]) => (a < b ? -1 : 1));
    return all.map(([, live]) => live).filter((live): live is Live<T> => isOfKind(live, kind));
  }

  /** Writes as a client in that cluster. An object without `status` keeps the stored one. */
  put(cluster: string, object: KubeObject & Parts): void {
    const before: (Live & Parts) | undefined = this.#store(cluster).get(describeObject(object));
    const { spec, status = before?.status } = object;
    const isEdit = before === undefined || !isDeepStrictEqual(before.spec, spec);
    const version = String(++this.#version);
    const metadata = {
      ...object.metadata,
      name: keyOf(object).name,
      uid: before?.metadata.uid ?? `remote-${version}`,
      resourceVersion: version,
      generation: (before?.metadata.generation ?? 0) + (isEdit ? 1 : 0),
    };
    const stored = { ...object, metadata, ...(status === undefined ? {} : { status }) };
    this.#store(cluster).set(describeObject(object), stored);
    this.#changed(cluster);
  }

  /** Deletes as a client in that cluster. */
  remove(cluster: string, object: KubeObject): void {
    this.#store(cluster).delete(describeObject(object));
    this.#changed(cluster);
  }

  open(use: RemoteUse): RemotePort {
    const observers = new Map<string, { key: ObjectKey; clusters: readonly string[] }>();
    return {
      start: (wake) => {
        const listener = (cluster: string): void => {
          for (const one of observers.values()) if (one.clusters.includes(cluster)) wake(one.key);
        };
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      forget: (key) => observers.delete(keyText(key)),
      observe: (key, clusters) => {
        observers.set(keyText(key), { key, clusters });
        return new Map(clusters.map((name) => [name, this.#observe(name, key.namespace, use)]));
      },
      write: async (_key, writes) => {
        const sequences = Map.groupBy(writes, ({ cluster }) => cluster).values();
        const results = await Promise.allSettled(
          Array.from(sequences, (own) => Promise.resolve().then(() => this.#write(own))),
        );
        for (const result of results) if (result.status === "rejected") throw result.reason;
      },
    };
  }

  #observe(cluster: string, namespace: string, use: RemoteUse): RemoteNamespace {
    const problem = this.#problemOf(cluster);
    if (problem !== undefined) return { problem };
    const list = <T extends object>(kind: Kind<T>, filter: ListFilter = {}): readonly Live<T>[] => {
      const watched = use.watches.find((one) => one.kind.kind === kind.kind);
      assert(watched !== undefined, `kind ${kind.kind} is read but not declared`);
      const selects = compileSelector(watched.labelSelector ?? "");
      return this.list(cluster, kind).filter(
        ({ metadata }) =>
          metadata.namespace === namespace &&
          selects(metadata.labels) &&
          Object.entries(filter.labels ?? {}).every(([k, v]) => metadata.labels?.[k] === v),
      );
    };
    const get = <T extends object>(kind: Kind<T>, key: ObjectKey): Live<T> | undefined =>
      list(kind).find((live) => keyText(keyOf(live)) === keyText(key));
    return { problem, reader: { get, list }, writeFailure: undefined };
  }

  #write(writes: readonly RemoteWrite[]): void {
    for (const write of writes) {
      const { cluster, object, uid } = write;
      const problem = this.#problemOf(cluster);
      if (problem !== undefined) throw new Error(problem.message);
      const stored = this.#store(cluster).get(describeObject(object));
      if (stored === undefined && write.op === "Delete") continue;
      if (stored?.metadata.uid !== uid) throw new Error(`${describeObject(object)}: conflict`);
      this.writes.push(write);
      if (write.op === "Delete") this.remove(cluster, object);
      else this.put(cluster, object);
    }
  }

  #problemOf(cluster: string): RemoteProblem | undefined {
    return this.#objects.has(cluster) ? this.#problems.get(cluster) : unknownCluster(cluster);
  }

  #store(cluster: string): Map<string, Live> {
    const store = this.#objects.get(cluster);
    assert(store !== undefined, `no fake cluster ${cluster}`);
    return store;
  }

  #changed(cluster: string): void {
    for (const listener of this.#listeners) listener(cluster);
  }
}

interface Parts {
  readonly spec?: unknown;
  readonly status?: unknown;
}
