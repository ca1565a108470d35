import { equals } from "@bufbuild/protobuf";

import { IssuerRouteSchema, type ClsRouting, type IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import type { Logger } from "#api/base/index.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";

import { indexClass, rulesDigestOf, type ClassRoute } from "./class-route.ts";

/** The read-only view of a routing table. */
export interface Routes {
  /**
   * Finds the class in this namespace, or without one the class that has the short address.
   * Undefined if it is not served.
   */
  find(cls: string, namespace?: string): ClassRoute | undefined;
  /** Returns all classes, in no particular order. */
  all(): Iterable<ClassRoute>;
  /** False until routes were loaded from the file or the operator. */
  readonly loaded: boolean;
}

/**
 * The routing table of a gateway, merged from the operator's routes and the routes file. The newer
 * generation of a class wins, but the file never opens a class that the operator has protected. The
 * operator's routes are kept while it is away. A class missing from its complete snapshot is gone,
 * unless the operator is away and the file has the class.
 */
export class RouteTable implements Routes {
  readonly #log: Logger;
  readonly #environment: string | undefined;
  #file: Map<string, ClassRoute> = new Map();
  #operator: Map<string, ClassRoute> = new Map();
  /**
   * The classes that the operator has sent since the watch began. Undefined once its snapshot is
   * complete.
   */
  #naming: Set<string> | undefined;
  #snapshotComplete = false;
  #operatorPresent = false;
  #loaded = false;
  /** The namespaces of each package's classes, computed on demand. */
  #namespaces: ReadonlyMap<string, ReadonlySet<string>> | undefined;
  #issuers: readonly IssuerRoute[] = [];
  readonly #issuerListeners: ((issuers: readonly IssuerRoute[]) => void)[] = [];

  /** `environment` chooses the gateway's own site where a class has several in this cluster. */
  constructor(log: Logger, environment?: string) {
    this.#log = log;
    this.#environment = environment;
  }

  get loaded(): boolean {
    return this.#loaded;
  }

  /**
   * The issuers whose tokens are accepted: the operator's list, or the file's list until the
   * operator's arrives.
   */
  get issuers(): readonly IssuerRoute[] {
    return this.#issuers;
  }

  /** Calls the listener with the new list whenever {@link issuers} changes. */
  onIssuers(listener: (issuers: readonly IssuerRoute[]) => void): void {
    this.#issuerListeners.push(listener);
  }

  /** Number of classes that can be found. */
  get size(): number {
    let count = 0;
    for (const _route of this.all()) count += 1;
    return count;
  }

  find(cls: string, namespace?: string): ClassRoute | undefined {
    const short = this.#named(cls);
    // Names with a namespace prefix are internal keys, which a caller must not use as a class.
    if (short !== undefined && short.cls !== cls) return undefined;
    if (namespace === undefined) return short;
    return short?.namespace === namespace ? short : this.#named(`${namespace}/${cls}`);
  }

  /** Whether all classes of this package are of one namespace, as far as they are known. */
  isInOneNamespace(packageName: string): boolean {
    this.#namespaces ??= namespacesOf(this.all());
    return (this.#namespaces.get(packageName)?.size ?? 0) < 2;
  }

  #named(name: string): ClassRoute | undefined {
    const told = this.#operator.get(name);
    const written = this.#file.get(name);
    if (told === undefined) return this.#fileCounts() ? written : undefined;
    if (written === undefined || !this.#fileCounts()) return told;
    // Generations of different namespaces are not comparable.
    if (written.namespace !== told.namespace) return told;
    if ((told.rules === undefined) === (written.rules === undefined)) {
      return written.generation > told.generation ? written : told;
    }
    // A stale file may have the higher generation: a class that is created again restarts at 1.
    return told.rules === undefined && written.generation >= told.generation ? written : told;
  }

  *all(): Iterable<ClassRoute> {
    for (const name of new Set([...this.#operator.keys(), ...this.#file.keys()])) {
      const route = this.#named(name);
      if (route !== undefined) yield route;
    }
  }

  /** Replaces the routes and issuers from the file. */
  loadFile(entries: readonly ClsRouting[], issuers: readonly IssuerRoute[] = []): void {
    const next = new Map<string, ClassRoute>();
    for (const entry of entries) {
      const route = this.#index(entry, "file", this.#file.get(entry.name));
      if (route !== undefined && !entry.removed) next.set(entry.name, route);
    }
    this.#file = next;
    this.#namespaces = undefined;
    this.#loaded = true;
    if (!this.#snapshotComplete) this.#setIssuers(issuers);
  }

  /**
   * Records the start of a watch. The operator will send every class and then mark the snapshot as
   * complete.
   */
  watchStarted(): void {
    this.#naming = new Set();
  }

  /** Applies one message of the watch. Messages must be passed in order. */
  watchEvent(entry: ClsRouting): void {
    this.#namespaces = undefined;
    if (entry.snapshotEnd) {
      for (const name of [...this.#operator.keys()]) {
        if (this.#naming?.has(name) === false) this.#operator.delete(name);
      }
      this.#naming = undefined;
      this.#snapshotComplete = true;
      this.#operatorPresent = true;
      this.#loaded = true;
      this.#setIssuers(entry.issuers);
      return;
    }
    this.#naming?.add(entry.name);
    const before = this.#operator.get(entry.name);
    const route = entry.removed ? undefined : this.#index(entry, "operator", before);
    // A lower generation is also accepted, because the class may have been deleted and created
    // again.
    if (route === undefined) this.#operator.delete(entry.name);
    else this.#operator.set(entry.name, route);
  }

  /** Notes that the watch has broken. The operator's routes are kept. */
  watchEnded(): void {
    this.#naming = undefined;
    this.#operatorPresent = false;
  }

  #setIssuers(issuers: readonly IssuerRoute[]): void {
    const isKept = (issuer: IssuerRoute, at: number): boolean => {
      const known = this.#issuers[at];
      return known !== undefined && equals(IssuerRouteSchema, known, issuer);
    };
    if (issuers.length === this.#issuers.length && issuers.every(isKept)) return;
    this.#issuers = issuers;
    for (const listener of this.#issuerListeners) listener(issuers);
  }

  /** The file is ignored while the operator is present and its snapshot is complete. */
  #fileCounts(): boolean {
    return !(this.#snapshotComplete && this.#operatorPresent);
  }

  /**
   * If an entry is invalid, the previous route stays in use, unless it has different rules or keys.
   */
  #index(
    entry: ClsRouting,
    source: string,
    before: ClassRoute | undefined,
  ): ClassRoute | undefined {
    const result = indexClass(entry, this.#environment);
    if (result.kind === "ok") return result.route;
    this.#log.warn("a route was refused", {
      class: entry.name,
      source,
      problem: result.problem,
    });
    return before?.rulesDigest === rulesDigestOf(entry) ? before : undefined;
  }
}

function namespacesOf(routes: Iterable<ClassRoute>): ReadonlyMap<string, ReadonlySet<string>> {
  const found = new Map<string, Set<string>>();
  for (const { cls, namespace, otherNamespaces } of routes) {
    const name = packageOf(cls);
    const known = found.get(name) ?? new Set();
    found.set(name, new Set([...known, namespace, ...otherNamespaces]));
  }
  return found;
}
