import { assert, errorMessage, type Logger } from "#api/base/index.ts";

import { Informers, type InformersOptions } from "../cache/informers.ts";
import { BreakerTransport } from "../client/breaker.ts";
import { Client } from "../client/client.ts";
import type { ClusterConfig } from "../client/config.ts";
import { openCredentials } from "../client/credentials.ts";
import type { RequestLogEntry } from "../client/request-log.ts";
import { RestClient, type WriteFence } from "../client/rest-client.ts";
import type { Transport } from "../client/transport.ts";
import { UndiciTransport } from "../client/undici-transport.ts";
import type { Metrics } from "../base/metrics.ts";
import { isNamespaceDeleted } from "./deleted-namespace.ts";
import { WriteThroughClient } from "./write-through-client.ts";
import type { World } from "../base/timers.ts";

/** The settings and services that all clusters of a manager share. */
export interface ClusterDefaults {
  readonly world: World;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly userAgent: string;
  readonly fence: WriteFence;
  readonly namespaces?: readonly string[];
  readonly freeze?: boolean;
  readonly silenceMs?: number;
  readonly requestTimeoutMs?: number;
  readonly onRequest?: (entry: RequestLogEntry) => void;
}

/** Caches that the caller starts and stops, and a client whose writes appear in them at once. */
export interface OwnCaches {
  readonly informers: Informers;
  readonly client: Client;
}

/**
 * The connections, client and caches of one cluster. A manager has its own cluster, on which
 * everything depends, and any number of remote ones, which may be unreachable for any length of
 * time. Their caches fill when they can, their calls fail fast during an outage, and no pass waits
 * for them.
 */
export class Cluster {
  /** The cluster's name; empty for the manager's own cluster. */
  readonly name: string;
  /** The cluster's client. Its writes succeed only while the manager leads. */
  readonly client: Client;
  /** The client for direct calls, which puts its writes into the caches before it returns. */
  readonly directClient: Client;
  readonly informers: Informers;
  readonly #cacheOptions: InformersOptions;
  readonly #transport: Transport;
  readonly #breaker: BreakerTransport | undefined;
  readonly #stop = new AbortController();

  /** `name` is empty for the manager's own cluster, which has no circuit breaker. */
  constructor(
    name: string,
    access: ClusterConfig | Transport,
    defaults: ClusterDefaults,
    hasCircuit = name !== "",
  ) {
    const { world, metrics, fence, namespaces, freeze, silenceMs, onRequest } = defaults;
    const { requestTimeoutMs: timeoutMs } = defaults;
    this.name = name;
    const logger = name === "" ? defaults.logger : defaults.logger.child({ cluster: name });
    const direct = openTransport(access, defaults);
    if (hasCircuit) {
      metrics.clusterUp.set({ cluster: name }, 1);
      this.#breaker = new BreakerTransport({
        transport: direct,
        cluster: name,
        world,
        logger,
        onChange: (open) => metrics.clusterUp.set({ cluster: name }, open ? 0 : 1),
      });
    }
    this.#transport = this.#breaker ?? direct;
    const base = { world, logger, metrics };
    const rest = new RestClient({
      ...base,
      transport: this.#transport,
      cluster: name,
      fence,
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
      ...(onRequest === undefined ? {} : { onRequest }),
    });
    this.client = new Client(rest);
    this.#cacheOptions = {
      ...base,
      rest,
      freeze: freeze ?? false,
      ...(namespaces === undefined ? {} : { namespaces }),
      ...(silenceMs === undefined ? {} : { silenceMs }),
    };
    // A namespace that is missing in a remote cluster remains a failure, which passes report.
    const served = name === "" ? (namespaces ?? []) : [];
    this.informers = new Informers({
      ...this.#cacheOptions,
      isDeleted: async (namespace, signal) =>
        served.includes(namespace) && (await isNamespaceDeleted(this.client, namespace, signal)),
    });
    this.directClient = new WriteThroughClient(rest, this.informers);
  }

  /** Opens separate caches for one namespace. The caller must stop them before {@link close}. */
  openCaches(namespace: string, onHealthChange: () => void): OwnCaches {
    const options = { ...this.#cacheOptions, namespaces: [namespace], onHealthChange };
    const informers = new Informers(options);
    return { informers, client: new WriteThroughClient(options.rest, informers) };
  }

  /** False while a remote cluster's circuit breaker is open. */
  get reachable(): boolean {
    return this.#breaker?.isClosed ?? true;
  }

  /** Starts the caches, which run until `signal` aborts or {@link close} is called. */
  start(signal: AbortSignal): void {
    const onAbort = (): void => this.#stop.abort();
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
    this.#stop.signal.addEventListener("abort", () => signal.removeEventListener("abort", onAbort));
    this.informers.start(this.#stop.signal);
  }

  /** Ends watches and connections. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.informers.stopped();
    await this.#transport.close();
  }
}

/** The clusters of a manager by name. Its own cluster always exists, under the empty name. */
export class Clusters {
  readonly #defaults: ClusterDefaults;
  readonly #home: Cluster;
  readonly #others = new Map<string, Cluster>();
  readonly #joined: ((cluster: Cluster) => void)[] = [];
  readonly #left: ((cluster: Cluster) => void)[] = [];
  #signal: AbortSignal | undefined;

  constructor(home: Cluster, defaults: ClusterDefaults) {
    this.#home = home;
    this.#defaults = defaults;
  }

  /** The manager's own cluster. */
  get home(): Cluster {
    return this.#home;
  }

  /** The cluster of this name; the manager's own if it is empty; undefined if there is none. */
  get(name: string): Cluster | undefined {
    return name === "" ? this.#home : this.#others.get(name);
  }

  /** The remote clusters, in the order in which they were added. */
  get others(): readonly Cluster[] {
    return [...this.#others.values()];
  }

  /** Adds a cluster, also while the manager runs. A name that is taken or empty is a bug. */
  add(name: string, access: ClusterConfig | Transport): Cluster {
    assert(name !== "" && !this.#others.has(name), `cluster "${name}" cannot be added`);
    const cluster = new Cluster(name, access, this.#defaults);
    this.#others.set(name, cluster);
    for (const tell of this.#joined) tell(cluster);
    if (this.#signal !== undefined) cluster.start(this.#signal);
    return cluster;
  }

  /**
   * Connects to a cluster without adding it. The connection has no circuit breaker, because the
   * caller probes it and closes it.
   */
  connect(name: string, access: ClusterConfig | Transport): Cluster {
    return new Cluster(name, access, this.#defaults, false);
  }

  /** Removes a cluster and leaves its objects unchanged. Has no effect for an unknown name. */
  async remove(name: string): Promise<void> {
    const cluster = this.#others.get(name);
    if (cluster === undefined) return;
    this.#others.delete(name);
    for (const tell of this.#left) tell(cluster);
    this.#defaults.metrics.clusterUp.remove({ cluster: name });
    await cluster.close();
  }

  /** Calls `listener` for each remote cluster, both existing ones and those added later. */
  onJoin(listener: (cluster: Cluster) => void): void {
    this.#joined.push(listener);
    for (const cluster of this.#others.values()) listener(cluster);
  }

  /** Called after a cluster was removed, before its connections end. */
  onLeave(listener: (cluster: Cluster) => void): void {
    this.#left.push(listener);
  }

  /** Starts the caches of all clusters, including those added later, until `signal` aborts. */
  start(signal: AbortSignal): void {
    assert(this.#signal === undefined, "clusters are started once");
    this.#signal = signal;
    for (const cluster of [this.#home, ...this.#others.values()]) cluster.start(signal);
  }

  /** Closes the watches and connections of all clusters. */
  async close(): Promise<void> {
    await Promise.all([this.#home, ...this.#others.values()].map((cluster) => cluster.close()));
  }
}

function openTransport(access: ClusterConfig | Transport, defaults: ClusterDefaults): Transport {
  if (!("kind" in access)) return access;
  const { world, metrics, logger } = defaults;
  return new UndiciTransport({
    credentials: openCredentials(
      access,
      () => world.clock.monotonicMs(),
      (error) => {
        metrics.credentialReads.inc();
        if (error === undefined) return;
        metrics.credentialErrors.inc();
        logger.warn("credentials cannot be read", { cause: errorMessage(error) });
      },
    ),
    userAgent: defaults.userAgent,
  });
}
