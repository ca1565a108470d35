// The Operator class of @dot-i/k8s-operator, built on this project's engine. Names, signatures and
// shapes are the same, so an operator migrates by changing one import. docs/runtime.md describes
// the behaviour.

import { readFile } from "node:fs/promises";
import type { Agent } from "node:https";

import type { KubeConfig, V1CustomResourceDefinitionVersion } from "@kubernetes/client-node";
import { CoreV1Api } from "@kubernetes/client-node";

import { assert, errorMessage } from "#api/base/index.ts";
import { collectionPath } from "#controllers/runtime/client/paths.ts";

import { AuthSource } from "./auth.ts";
import { registerDefinition } from "./crd.ts";
import { describeMeta, Engine } from "./engine.ts";
import { SharingKubeConfig } from "./kube-config.ts";
import { SILENT, structured } from "./logger.ts";
import type { OperatorLogger, ResourceEvent, ResourceMeta } from "./resource.ts";
import { asKubernetesObject, asLive, ResourceEventType, ResourceMetaImpl } from "./resource.ts";

/** Optional settings that the original library does not have. */
export interface OperatorOptions {
  /**
   * The number of handlers that run at once, over all watches; 8 by default. One object of one
   * watch never has two. 1 gives the original's strict sequence, in which a slow handler delays all
   * others.
   */
  readonly concurrency?: number;
}

const CONCURRENCY = 8;

/** Base class for an operator. See docs/runtime.md for what differs from @dot-i/k8s-operator. */
export abstract class Operator {
  /** The source of credentials, initially the default kubeconfig. Later changes take effect. */
  protected kubeConfig: KubeConfig;
  protected logger: OperatorLogger;
  readonly #options: OperatorOptions;
  readonly #auth = new AuthSource();
  #api: CoreV1Api | undefined;
  #engine: Engine | undefined;

  constructor(logger?: OperatorLogger, options: OperatorOptions = {}) {
    this.kubeConfig = new SharingKubeConfig();
    this.kubeConfig.loadFromDefault();
    this.logger = logger ?? SILENT;
    this.#options = options;
    const { concurrency = CONCURRENCY } = options;
    assert(Number.isInteger(concurrency) && concurrency > 0, "concurrency is at least 1");
  }

  /**
   * Runs {@link init}. The operator then works until {@link stop}, even through cluster outages.
   */
  async start(): Promise<void> {
    await this.init();
  }

  /**
   * Stops delivering events, waits up to 20 s for running handlers, and closes all connections. It
   * does not exit the process. The operator can be started again later.
   */
  stop(): void {
    const engine = this.#engine;
    this.#engine = undefined;
    void engine?.stop();
  }

  /** Called by {@link start}; declare watches here. */
  protected abstract init(): Promise<void>;

  /** A core API client for the operator's own calls, created on first use. */
  protected get k8sApi(): CoreV1Api {
    this.#api ??= this.kubeConfig.makeApiClient(CoreV1Api);
    return this.#api;
  }

  protected set k8sApi(api: CoreV1Api) {
    this.#api = api;
  }

  /**
   * Creates the CustomResourceDefinition in a YAML file, or updates the cluster's to match it.
   * Rejects if the server refuses it.
   */
  protected async registerCustomResourceDefinition(crdFile: string): Promise<{
    group: string;
    versions: V1CustomResourceDefinitionVersion[];
    plural: string;
  }> {
    const text = await readFile(crdFile, "utf8");
    const { outcome, definition } = await registerDefinition(this.#running().client, text);
    this.logger.info(`${outcome} custom resource definition '${definition.metadata.name ?? ""}'`);
    const { group, versions, names } = definition.spec;
    return { group, versions, plural: names.plural };
  }

  /** The URI of a resource's collection. */
  protected getCustomResourceApiUri(
    group: string,
    version: string,
    plural: string,
    namespace?: string,
  ): string {
    const cluster = this.kubeConfig.getCurrentCluster();
    if (cluster === null) throw new Error("No currently active cluster");
    const kind = { group, version, plural, kind: "", namespaced: true };
    return `${cluster.server.replace(/\/+$/, "")}${collectionPath(kind, namespace ?? "")}`;
  }

  /**
   * Calls `onEvent` for every existing object (ADDED) and then for every change. The watch waits
   * out cluster outages, and waits for a kind that is not served yet. A handler that rejects is
   * called again after a pause that doubles from 5 ms to 1,000 s.
   */
  protected watchResource(
    group: string,
    version: string,
    plural: string,
    onEvent: (event: ResourceEvent) => Promise<void>,
    namespace?: string,
  ): Promise<void> {
    this.#running().watch({
      group,
      version,
      plural,
      // The async wrapper turns a handler's synchronous exception into a rejection.
      onEvent: async (event) => onEvent(event),
      ...(namespace === undefined ? {} : { namespace }),
    });
    this.logger.info(`watching resource ${plural}.${group === "" ? "" : `${group}/`}${version}`);
    return Promise.resolve();
  }

  /**
   * Replaces the whole status. If the object has changed since `meta`, the status is written to its
   * current state. Returns the meta of the new state, or null after a failure, which is logged.
   */
  protected setResourceStatus(meta: ResourceMeta, status: unknown): Promise<ResourceMeta | null> {
    return this.#writeStatus(meta, status, "PUT");
  }

  /** Merges `status` (RFC 7386) into the status; otherwise as {@link setResourceStatus}. */
  protected patchResourceStatus(meta: ResourceMeta, status: unknown): Promise<ResourceMeta | null> {
    return this.#writeStatus(meta, status, "PATCH");
  }

  /**
   * Adds the finalizer to an object that lacks it. If the object is being deleted, calls
   * `deleteAction` and then removes this finalizer only. Returns true if the event needs no further
   * handling. Rejects if the action or a write fails; a handler that passes the rejection on is
   * called again.
   */
  protected handleResourceFinalizer(
    event: ResourceEvent,
    finalizer: string,
    deleteAction: (event: ResourceEvent) => Promise<void>,
  ): Promise<boolean> {
    return this.#mayFloat(this.#finalize(event, finalizer, deleteAction));
  }

  /**
   * Changes the finalizers of `meta`'s state to these. Finalizers that others have added since then
   * stay. Rejects if the write fails.
   */
  protected setResourceFinalizers(meta: ResourceMeta, finalizers: string[]): Promise<void> {
    const written = this.#running().writes.setFinalizers(meta, finalizers);
    return this.#mayFloat(written.then(() => undefined));
  }

  /** Puts the kubeconfig's credentials on the settings of an axios request. */
  protected async applyAxiosKubeConfigAuth(request: {
    headers?: Record<string, string | number | boolean>;
    httpsAgent?: unknown;
    auth?: { username: string; password: string };
  }): Promise<void> {
    const { authorization, basic, agent } = await this.#auth.current(this.kubeConfig);
    if (authorization !== undefined) {
      request.headers = { ...request.headers, Authorization: authorization };
    }
    if (basic !== undefined) request.auth = basic;
    if (agent !== undefined) request.httpsAgent = agent;
  }

  /** Puts the kubeconfig's credentials on the settings of a gaxios request. */
  protected async applyGaxiosKubeConfigAuth(options: {
    headers?: Record<string, unknown>;
    agent?: unknown;
  }): Promise<void> {
    const { authorization, basic, agent } = await this.#auth.current(this.kubeConfig);
    const password = basic === undefined ? undefined : `${basic.username}:${basic.password}`;
    const value =
      authorization ??
      (password === undefined ? undefined : `Basic ${Buffer.from(password).toString("base64")}`);
    if (value !== undefined) options.headers = { ...options.headers, Authorization: value };
    if (agent !== undefined) options.agent = agent satisfies Agent;
  }

  async #writeStatus(
    meta: ResourceMeta,
    status: unknown,
    method: "PUT" | "PATCH",
  ): Promise<ResourceMeta | null> {
    try {
      const live = await this.#running().writes.setStatus(meta, status, method);
      return ResourceMetaImpl.createWithId(meta.id, asKubernetesObject(live));
    } catch (cause) {
      this.logger.error(`status of ${describeMeta(meta)} is not written: ${errorMessage(cause)}`);
      return null;
    }
  }

  async #finalize(
    event: ResourceEvent,
    finalizer: string,
    deleteAction: (event: ResourceEvent) => Promise<void>,
  ): Promise<boolean> {
    const { metadata } = event.object;
    if (metadata === undefined || event.type === ResourceEventType.Deleted) return false;
    const object = asLive(event.object);
    const { writes } = this.#running();
    const holds = metadata.finalizers?.includes(finalizer) ?? false;
    if (metadata.deletionTimestamp === undefined) {
      if (holds) return false;
      await writes.addFinalizer(event.meta, object, finalizer);
      return true;
    }
    if (holds) {
      await deleteAction(event);
      await writes.removeFinalizer(event.meta, object, finalizer);
    }
    return true;
  }

  /**
   * Logs a rejection, so that a promise that the caller does not await cannot crash the process.
   */
  #mayFloat<T>(promise: Promise<T>): Promise<T> {
    promise.catch((cause: unknown) => this.logger.error(errorMessage(cause)));
    return promise;
  }

  #running(): Engine {
    this.#engine ??= new Engine({
      kubeConfig: () => this.kubeConfig,
      logger: structured(this.logger),
      concurrency: this.#options.concurrency ?? CONCURRENCY,
    });
    return this.#engine;
  }
}
