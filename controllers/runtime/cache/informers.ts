import type { Gauge } from "prom-client";

import { assert, type Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";

import type { FieldMatcher, LabelMatcher } from "../client/paths.ts";
import { compileFieldSelector, compileSelector } from "../client/paths.ts";
import type { RestClient } from "../client/rest-client.ts";
import { keyOf, kindId, type Live, type ObjectKey } from "../kinds/kind.ts";
import type { Metrics } from "../base/metrics.ts";
import type { World } from "../base/timers.ts";
import { Reflector } from "./reflector.ts";
import { Store } from "./store.ts";

/** Selects the objects that an informer caches. */
export interface InformerRequest {
  readonly kind: KindId;
  /** Selects all objects if empty or absent. */
  readonly labelSelector?: string;
  readonly metadataOnly?: boolean;
  /**
   * Watches only these namespaces instead of the manager's, so that a Role in each is enough. Each
   * namespace gets its own list and watch. Must not be empty; ignored for cluster-scoped kinds.
   */
  readonly namespaces?: readonly string[];
  readonly fieldSelector?: string;
  /**
   * Reduces an object before it is cached, for example a Pod to one without containers. Must be
   * pure and leave identity and labels unchanged. Requests share an informer only if they pass the
   * same function.
   */
  readonly transform?: Transform;
}

/** Changes each object before it is cached; see {@link InformerRequest.transform}. */
export type Transform = (object: Live) => Live;

/**
 * One informer per kind, selector and set of namespaces, shared by everything in a manager: a store
 * and the reflectors that fill it (one, or one per watched namespace).
 */
export interface Informer {
  readonly kind: KindId;
  readonly labelSelector: string;
  readonly metadataOnly: boolean;
  /** The watched namespaces, sorted. Empty for all namespaces or a cluster-scoped kind. */
  readonly namespaces: readonly string[];
  readonly store: Store;
  /** True once every reflector has had its first list. */
  readonly synced: boolean;
  /** The error messages of the reflectors that are failing; empty if none is. */
  readonly problems: readonly string[];
  /** The errors of the reflectors whose last attempt failed. */
  readonly failures: readonly unknown[];
  /** Whether the kind is installed; false while the API server does not serve an optional kind. */
  readonly isInstalled: boolean;
  /** Calls the listener whenever `isInstalled` may have changed. */
  onInstalledChange(listener: () => void): void;
  whenSynced(): Promise<void>;
  /** Returns the form in which this informer caches a selected object. */
  shown(object: Live): Live;
}

/** Settings of {@link Informers}. */
export interface InformersOptions {
  readonly rest: RestClient;
  readonly world: World;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The namespaces to watch; all if absent. */
  readonly namespaces?: readonly string[];
  readonly freeze?: boolean;
  /** See {@link ReflectorOptions.silenceMs}. */
  readonly silenceMs?: number;
  /** See {@link ReflectorOptions.isDeleted}. No namespace counts as deleted if absent. */
  readonly isDeleted?: (namespace: string, signal: AbortSignal) => Promise<boolean>;
  /** Called when `synced` or `failures` of an informer may have changed. */
  readonly onHealthChange?: () => void;
}

class SharedInformer implements Informer {
  readonly kind: KindId;
  readonly labelSelector: string;
  readonly metadataOnly: boolean;
  readonly namespaces: readonly string[];
  readonly store: Store;
  readonly reflectors: readonly Reflector[];
  readonly #labels: LabelMatcher;
  readonly #fields: FieldMatcher;
  readonly #transform: Transform;
  /** The gauge of cached objects, shared by all informers of the kind. */
  readonly #count: Gauge.Internal<"kind">;
  readonly #installListeners: (() => void)[] = [];

  constructor(request: InformerRequest, options: InformersOptions, onRewound: () => void) {
    this.kind = request.kind;
    this.labelSelector = request.labelSelector ?? "";
    this.metadataOnly = request.metadataOnly ?? false;
    this.namespaces = namespacesOf(request, options);
    this.#labels = compileSelector(this.labelSelector);
    this.#fields = compileFieldSelector(request.fieldSelector ?? "");
    this.#transform = request.transform ?? ((object) => object);
    this.store = new Store({ logger: options.logger, freeze: options.freeze ?? false });
    const { rest, world, logger, metrics, silenceMs } = options;
    this.#count = metrics.cacheObjects.labels({ kind: this.kind.kind });
    this.store.subscribe(({ gone, previous }) => {
      if (gone) this.#count.dec();
      else if (previous === undefined) this.#count.inc();
    });
    const everywhere = this.namespaces.length === 0;
    this.reflectors = (everywhere ? [""] : this.namespaces).map(
      (namespace) =>
        new Reflector({
          kind: this.kind,
          namespace,
          labelSelector: this.labelSelector,
          fieldSelector: request.fieldSelector ?? "",
          metadataOnly: this.metadataOnly,
          rest,
          store: this.store,
          world,
          logger,
          metrics,
          transform: this.#transform,
          isDeleted: async (signal) => (await options.isDeleted?.(namespace, signal)) ?? false,
          onInstalledChange: () => this.#installListeners.forEach((listener) => listener()),
          onHealthChange: () => options.onHealthChange?.(),
          onRewound,
          ...(silenceMs === undefined ? {} : { silenceMs }),
        }),
    );
  }

  /** Puts the response to one of our writes into the store, as this informer's watch would. */
  wrote(object: Live, writer: string): void {
    const { namespace = "", labels } = object.metadata;
    if (this.namespaces.length > 0 && !this.namespaces.includes(namespace)) return;
    const selected = this.#labels(labels) ? this.#fields(object) : false;
    if (selected === true) this.store.wrote(this.shown(object), writer);
    // The write made the object stop matching the selector, so remove it from the cache.
    else if (selected === false) this.store.left(object, writer);
    // Only the server can evaluate the field selector: update a cached object, but add none.
    else if (this.store.get(keyOf(object))?.metadata.uid === object.metadata.uid) {
      this.store.wrote(this.shown(object), writer);
    }
  }

  /** Reduces an object to its cached form, so that a metadata-only cache holds no Secret data. */
  shown(object: Live): Live {
    const { apiVersion, kind, metadata } = object;
    return this.#transform(this.metadataOnly ? { apiVersion, kind, metadata } : object);
  }

  /** Subtracts this informer's objects from the gauge when it stops. */
  ended(): void {
    this.#count.dec(this.store.size);
  }

  get synced(): boolean {
    return this.reflectors.every((reflector) => reflector.synced);
  }

  get isInstalled(): boolean {
    return this.reflectors.every((reflector) => reflector.isInstalled);
  }

  onInstalledChange(listener: () => void): void {
    this.#installListeners.push(listener);
  }

  get problems(): readonly string[] {
    return this.reflectors
      .filter((reflector) => reflector.lastError !== "")
      .map((reflector) => `${this.kind.plural}: ${reflector.lastError}`);
  }

  get failures(): readonly unknown[] {
    return this.reflectors.map(({ failure }) => failure).filter((one) => one !== undefined);
  }

  async whenSynced(): Promise<void> {
    await Promise.all(this.reflectors.map((reflector) => reflector.whenSynced()));
  }
}

/** All informers of one cluster. */
export class Informers {
  readonly #options: InformersOptions;
  readonly #shared = new Map<string, SharedInformer>();
  readonly #byKind = new Map<string, SharedInformer[]>();
  readonly #transforms: Transform[] = [];
  readonly #running: Promise<void>[] = [];
  #signal: AbortSignal | undefined;

  constructor(options: InformersOptions) {
    assert(options.namespaces?.length !== 0, "an empty list of namespaces watches nothing");
    this.#options = options;
  }

  /**
   * Returns the shared informer for a request. A new one starts at once if the others are running.
   */
  want(request: InformerRequest): Informer {
    const metadataOnly = request.metadataOnly ?? false;
    const { labelSelector = "", fieldSelector = "" } = request;
    const namespaces = namespacesOf(request, this.#options).join(",");
    const id = kindId(request.kind);
    const shape = this.#shapeOf(request.transform);
    const key = [id, labelSelector, fieldSelector, namespaces, metadataOnly, shape].join("|");
    let informer = this.#shared.get(key);
    if (informer === undefined) {
      informer = new SharedInformer(request, this.#options, () => this.#doubtAll());
      this.#shared.set(key, informer);
      this.#byKind.set(id, [...this.#of(request.kind), informer]);
      if (this.#signal !== undefined) this.#run(informer, this.#signal);
    }
    return informer;
  }

  get all(): readonly Informer[] {
    return [...this.#shared.values()];
  }

  /** Starts all informers, which run until `signal` aborts. */
  start(signal: AbortSignal): void {
    assert(this.#signal === undefined, "informers are started once");
    this.#signal = signal;
    for (const informer of this.#shared.values()) this.#run(informer, signal);
  }

  /** Resolves once every loop has ended after the signal. */
  async stopped(): Promise<void> {
    await Promise.all(this.#running);
    for (const informer of this.#shared.values()) informer.ended();
    this.#shared.clear();
  }

  /** Passes the response to one of our writes to every cache of the kind. */
  wrote(kind: KindId, object: Live, writer: string): void {
    for (const informer of this.#of(kind)) informer.wrote(object, writer);
  }

  /** Passes a confirmed deletion to every cache of the kind. */
  deleted(kind: KindId, key: ObjectKey, uid: string, writer: string): void {
    for (const informer of this.#of(kind)) informer.store.deleted(key, uid, writer);
  }

  /** Marks the caches of this kind as wrong about a namespace, which makes them relist. */
  doubt(kind: KindId, namespace: string): void {
    for (const informer of this.#of(kind)) informer.store.doubt(namespace);
  }

  /** A kind whose watch reconnects late may find that the server has passed its version again. */
  #doubtAll(): void {
    for (const { store, namespaces } of this.#shared.values()) {
      for (const namespace of namespaces.length === 0 ? [""] : namespaces) store.doubt(namespace);
    }
  }

  /** Numbers transform functions in order of first use, so that they can be part of a cache key. */
  #shapeOf(transform: Transform | undefined): number {
    if (transform === undefined) return 0;
    const known = this.#transforms.indexOf(transform);
    return known < 0 ? this.#transforms.push(transform) : known + 1;
  }

  #of(kind: KindId): readonly SharedInformer[] {
    return this.#byKind.get(kindId(kind)) ?? [];
  }

  #run(informer: SharedInformer, signal: AbortSignal): void {
    for (const reflector of informer.reflectors) this.#running.push(reflector.run(signal));
  }
}

/** The namespaces to watch, sorted and without duplicates; empty for all namespaces. */
function namespacesOf(request: InformerRequest, options: InformersOptions): readonly string[] {
  assert(request.namespaces?.length !== 0, "an empty list of namespaces watches nothing");
  if (!request.kind.namespaced) return [];
  return [...new Set(request.namespaces ?? options.namespaces ?? [])].sort();
}
