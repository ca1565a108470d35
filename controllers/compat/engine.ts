import type { KubeConfig } from "@kubernetes/client-node";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";
import type { InformerRequest, Live, World } from "#controllers/runtime/index.ts";
import { Client, sleep, systemClock, systemRng, systemTimers } from "#controllers/runtime/index.ts";
import { Informers } from "#controllers/runtime/cache/informers.ts";
import type { StoreChange } from "#controllers/runtime/cache/store.ts";
import { heldCredentials } from "#controllers/runtime/client/credentials.ts";
import { RestClient } from "#controllers/runtime/client/rest-client.ts";
import type { Transport } from "#controllers/runtime/client/transport.ts";
import { UndiciTransport } from "#controllers/runtime/client/undici-transport.ts";
import { createMetrics } from "#controllers/runtime/base/metrics.ts";
import { WorkQueue, type Priority } from "#controllers/runtime/queue/work-queue.ts";

import { Deliveries } from "./deliveries.ts";
import { discover, type ResourceName } from "./discovery.ts";
import { ObjectWrites } from "./object-writes.ts";
import type { ResourceEvent, ResourceMeta } from "./resource.ts";
import { asKubernetesObject, kindOf, ResourceMetaImpl } from "./resource.ts";

/** Settings of an {@link Engine}. */
export interface EngineOptions {
  readonly kubeConfig: () => KubeConfig;
  readonly logger: Logger;
  /**
   * The number of handlers that run at once, over all watches. One object of a watch never has two.
   */
  readonly concurrency: number;
  /** The transport and clock to use in tests; the real ones by default. */
  readonly transport?: Transport;
  readonly world?: World;
}

/** The resource to watch, and the handler for its events. */
export interface WatchRequest extends ResourceName {
  /** The namespace to watch; all if absent. */
  readonly namespace?: string;
  readonly onEvent: (event: ResourceEvent) => Promise<void>;
}

interface RunningWatch {
  readonly request: WatchRequest;
  readonly deliveries: Deliveries;
}

const SLOW_HANDLER_MS = 60_000;
const DRAIN_MS_MAX = 20_000;

/**
 * One connection to a cluster, its caches, and the workers that call handlers. It is created on
 * first use, and runs until stop() is called.
 */
export class Engine {
  readonly client: Client;
  readonly writes: ObjectWrites;
  readonly #world: World;
  readonly #logger: Logger;
  readonly #rest: RestClient;
  readonly #transport: Transport;
  readonly #informers: Informers;
  readonly #queue: WorkQueue;
  readonly #watches: RunningWatch[] = [];
  readonly #stop = new AbortController();
  /** Aborts all remaining work of this operator, including its handlers. */
  readonly #kill = new AbortController();
  #stopped: Promise<void> | undefined;

  constructor(options: EngineOptions) {
    const world = options.world ?? {
      clock: systemClock,
      timers: systemTimers,
      rng: systemRng,
    };
    this.#world = world;
    this.#logger = options.logger;
    this.#transport =
      options.transport ??
      new UndiciTransport({
        credentials: heldCredentials(options.kubeConfig, () => world.clock.monotonicMs()),
        userAgent: "oaas-operator-compat",
      });
    const base = { world, logger: options.logger, metrics: createMetrics() };
    this.#rest = new RestClient({ ...base, transport: this.#transport });
    this.client = new Client(this.#rest);
    this.#informers = new Informers({ ...base, rest: this.#rest });
    this.#informers.start(this.#stop.signal);
    this.writes = new ObjectWrites({
      rest: this.#rest,
      client: this.client,
      world,
      signal: this.#kill.signal,
      wrote: (meta, object) => this.#informers.wrote(kindOf(meta), object, ""),
    });
    this.#queue = new WorkQueue({ name: "operator", world, metrics: base.metrics });
    for (let worker = 0; worker < options.concurrency; worker++) void this.#work();
  }

  /** Starts a watch. The handler receives every existing object, and then every change. */
  watch(request: WatchRequest): void {
    void this.#begin(request);
  }

  /**
   * Stops delivering events and gives running handlers 20 s to end. Resolves when all is closed.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#close();
    return this.#stopped;
  }

  async #begin(request: WatchRequest): Promise<void> {
    const signal = this.#stop.signal;
    const options = { rest: this.#rest, world: this.#world, logger: this.#logger, signal };
    const kind = await discover(request, options);
    if (kind === undefined || signal.aborted) return;
    const { store } = this.#informers.want({ kind, ...this.#scope(kind, request) });
    const deliveries = new Deliveries(store);
    const number = this.#watches.push({ request, deliveries }) - 1;
    deliveries.start((key, change) => this.#queue.add(`${number}|${key}`, priorityOf(change)));
  }

  #scope(kind: KindId, { namespace, plural }: WatchRequest): Pick<InformerRequest, "namespaces"> {
    if (namespace === undefined) return {};
    if (kind.namespaced) return { namespaces: [namespace] };
    this.#logger.warn("this kind is cluster-scoped; all its objects are watched", {
      plural,
      namespace,
    });
    return {};
  }

  async #work(): Promise<void> {
    for (;;) {
      const text = await this.#queue.take();
      if (text === undefined) return;
      try {
        await this.#handle(text);
      } finally {
        this.#queue.done(text);
      }
    }
  }

  async #handle(text: string): Promise<void> {
    const bar = text.indexOf("|");
    const key = text.slice(bar + 1);
    const watch = this.#watches[Number(text.slice(0, bar))];
    const delivery = watch?.deliveries.next(key);
    if (watch === undefined || delivery === undefined) {
      this.#queue.forget(text);
      return;
    }
    watch.deliveries.begin(key, delivery);
    const object = asKubernetesObject(ownCopy(delivery.object));
    const meta = ResourceMetaImpl.createWithPlural(watch.request.plural, object);
    const what = { event: delivery.type, object: `${watch.request.plural} ${key}` };
    const endTimer = this.#world.timers.schedule(SLOW_HANDLER_MS, () =>
      this.#logger.warn("handler is still running after a minute", what),
    );
    try {
      await watch.request.onEvent({ meta, type: delivery.type, object });
    } catch (cause) {
      const waitMs = Math.round(this.#queue.addFailed(text));
      this.#logger.error("handler failed and will be retried", {
        ...what,
        cause: errorMessage(cause),
        waitMs,
      });
      return;
    } finally {
      endTimer();
    }
    this.#queue.succeeded(text);
    if (watch.deliveries.settle(key, delivery)) this.#queue.add(text, "change");
  }

  async #close(): Promise<void> {
    this.#queue.close();
    this.#stop.abort();
    const drained = new AbortController();
    const limit = sleep(this.#world.timers, DRAIN_MS_MAX, drained.signal);
    await Promise.race([this.#queue.drained(), limit]);
    drained.abort();
    this.#kill.abort();
    await this.#informers.stopped();
    await this.#transport.close();
  }
}

/**
 * A copy that the handler may keep and change. It omits managedFields, whose reduced form must
 * never be sent back to the server.
 */
function ownCopy(object: Live): Live {
  const { managedFields: _managedFields, ...metadata } = object.metadata;
  return structuredClone({ ...object, metadata });
}

/** Objects found by a list have a lower priority than live changes. */
function priorityOf(change: StoreChange | undefined): Priority {
  return change === undefined || change.cause === "Initial" || change.cause === "Relist"
    ? "background"
    : "change";
}

/** Names the object of a meta, for logs. */
export function describeMeta(meta: ResourceMeta): string {
  return `${meta.id} ${meta.namespace === undefined ? "" : `${meta.namespace}/`}${meta.name}`;
}
