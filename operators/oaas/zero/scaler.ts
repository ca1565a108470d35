// Scales functions by their calls, on the leader: to zero and back, and by `scale.concurrency`.
// Like an autoscaler it works on Deployments and Services alone, so a function also wakes while its
// ClassRuntime is suspended or refused. Each step is one compare-and-swap. Only the last minute of
// load is kept in memory; a new leader removes no pod until it has measured that again.
import { once } from "node:events";

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod, Service } from "kubernetes-types/core/v1.js";

import { errorReasons, type Logger } from "#api/base/index.ts";
import { ANNOTATIONS, FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { formatHostPort } from "#api/workload/host-port.ts";
import { ODGM_PORTS } from "#api/workload/oaas/programs/odgm.ts";
import { FUNCTION_PODS, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { dataPodsName } from "#controllers/class-runtime/render/names.ts";
import { judgeWorkload } from "#controllers/class-runtime/status/workload.ts";
import { COMPONENT, podSelector } from "#controllers/odgm-collection/render.ts";
import type {
  CacheView,
  Client,
  JsonPatchOperation,
  Live,
  Manager,
  Runnable,
} from "#controllers/runtime/index.ts";
import { isStatus, KINDS, sleep, systemClock, systemTimers } from "#controllers/runtime/index.ts";

import { loadOf, planReplicas, withSample, type LoadSample } from "./demand.ts";
import { planStep, type Caller, type Sleeper, type Step } from "./step.ts";
import { UseWatch } from "./use-watch.ts";

/** The longest and the shortest interval between two passes. */
const TICK_MS = 1_000;
const PAUSE_MS = 50;
const WRITE = { fieldManager: FIELD_MANAGERS.scaleToZero, timeoutMs: 5_000 };

/** Creates the scaler. `namespace` is that of the gateways. */
export function zeroScaler(manager: Manager, namespace: string, log: Logger): Runnable {
  const scaled = [LABELS.idleSeconds, LABELS.concurrency].flatMap((label) => {
    const labelSelector = `${LABELS.managedBy}=${MANAGED_BY.oaas},${label}`;
    return [KINDS.Deployment, KINDS.Service].map((kind) => ({ kind, labelSelector }));
  });
  const views = {
    functions: manager.view([...scaled, { kind: KINDS.Pod, labelSelector: FUNCTION_PODS }]),
    data: manager.view([
      { kind: RUNTIMES },
      { kind: KINDS.Pod, labelSelector: `${LABELS.component}=${COMPONENT}` },
    ]),
    gateways: manager.view([
      { kind: KINDS.Pod, namespaces: [namespace], labelSelector: `${LABELS.name}=gateway` },
    ]),
  };
  return {
    name: "scale-to-zero",
    leaderOnly: true,
    run: (signal) => new Scaler(views, manager.client, log).run(signal),
  };
}

type Views = Readonly<Record<"functions" | "data" | "gateways", CacheView>>;

interface Workload {
  readonly deployment: Live<Deployment>;
  readonly service: Live<Service>;
}

/** A step of scaling to zero, or a new number of pods. */
type Change = Step | { readonly replicas: number };

class Scaler {
  readonly #views: Views;
  readonly #client: Client;
  readonly #log: Logger;
  /** The watches on the callers' reports, by address. */
  readonly #watches = new Map<string, UseWatch>();
  /** Addresses that the present pass has needed. */
  readonly #needed = new Set<string>();
  /** Cached objects that a write has made outdated. No decision may be based on them. */
  readonly #replaced = new WeakSet<object>();
  /**
   * The load samples by Deployment uid. `#pass` adds one each tick, and drops deleted Deployments.
   */
  readonly #loads = new Map<string, readonly LoadSample[]>();
  #news = new AbortController();

  constructor(views: Views, client: Client, log: Logger) {
    this.#views = views;
    this.#client = client;
    this.#log = log;
  }

  async run(signal: AbortSignal): Promise<void> {
    const synced = Promise.all(Object.values(this.#views).map((view) => view.whenSynced()));
    if (!signal.aborted) await Promise.race([synced, once(signal, "abort")]);
    const hurry = (): void => this.#news.abort();
    const stop = this.#views.functions.onChange(hurry);
    signal.addEventListener("abort", hurry, { once: true });
    while (!signal.aborted) {
      this.#news = new AbortController();
      this.#pass();
      await sleep(systemTimers, TICK_MS, this.#news.signal);
      await sleep(systemTimers, PAUSE_MS, signal);
    }
    stop();
    for (const watch of this.#watches.values()) watch.close();
  }

  #pass(): void {
    const { reader } = this.#views.functions;
    const services = Map.groupBy(reader.list(KINDS.Service), functionOf);
    const pods = Map.groupBy(services.size === 0 ? [] : reader.list(KINDS.Pod), functionOf);
    this.#needed.clear();
    const deployments = reader.list(KINDS.Deployment);
    const uids = new Set(deployments.map(({ metadata }) => metadata.uid));
    for (const uid of this.#loads.keys()) if (!uids.has(uid)) this.#loads.delete(uid);
    for (const deployment of deployments) {
      const [service] = services.get(functionOf(deployment)) ?? [];
      if (service === undefined) continue;
      const workload = { deployment, service };
      const seen = this.#observe(workload, pods.get(functionOf(deployment)) ?? []);
      const resize = this.#planResize(deployment, seen);
      const sleeps = deployment.metadata.labels?.[LABELS.idleSeconds] !== undefined;
      const step = (sleeps ? planStep(seen) : undefined) ?? resize;
      const isStale = this.#replaced.has(deployment) || this.#replaced.has(service);
      if (step !== undefined && !isStale) void this.#take(step, workload);
    }
    for (const [address, watch] of this.#watches) {
      if (this.#needed.has(address)) continue;
      watch.close();
      this.#watches.delete(address);
    }
  }

  /** Records the load of a function that scales by calls, and returns the count if it changes. */
  #planResize({ metadata }: Live<Deployment>, seen: Sleeper): Change | undefined {
    const { uid, labels = {}, annotations = {} } = metadata;
    const target = {
      concurrency: Number(labels[LABELS.concurrency]),
      min: Number(annotations[ANNOTATIONS.minReplicas]),
      max: Number(annotations[ANNOTATIONS.maxReplicas]),
    };
    const isAwake = seen.replicas > 0 && seen.closedAtMs === undefined;
    if (!isAwake || !Object.values(target).every((number) => number > 0)) {
      this.#loads.delete(uid);
      return undefined;
    }
    const atMs = systemClock.monotonicMs();
    const before = this.#loads.get(uid) ?? [];
    const isDue = atMs - (before.at(-1)?.atMs ?? -Infinity) >= TICK_MS;
    const samples = isDue ? withSample(before, loadOf(seen.callers, atMs)) : before;
    this.#loads.set(uid, samples);
    const replicas = planReplicas(samples, target, seen.replicas);
    return replicas === seen.replicas ? undefined : { replicas };
  }

  #observe({ deployment, service }: Workload, pods: readonly Pod[]): Sleeper {
    const closedAt = service.spec?.selector?.[LABELS.closedAt];
    const { replicas, settled, ready } = judgeWorkload(deployment, pods);
    const times = ready === 0 ? [] : pods.flatMap((pod) => readyAtMs(pod) ?? []);
    return {
      idleMs: Number(deployment.metadata.labels?.[LABELS.idleSeconds]) * 1_000,
      closedAtMs: closedAt === undefined ? undefined : Number(closedAt) || 0,
      replicas,
      isSettled: settled,
      readyAtMs: times.length === 0 ? undefined : Math.max(...times),
      callers: this.#callersOf(service),
    };
  }

  /**
   * The possible callers of a function: the gateways, and the data pods of its class. Other classes
   * call through a gateway.
   */
  #callersOf({ metadata }: Live<Service>): readonly Caller[] {
    const { data, gateways } = this.#views;
    const { namespace = "", name, ownerReferences } = metadata;
    const owner = ownerReferences?.find(({ controller }) => controller)?.name ?? "";
    const runtime = data.reader.get(RUNTIMES, { namespace, name: owner });
    if (runtime === undefined) return [];
    const labels = podSelector(dataPodsName(runtime));
    const ask = (pods: readonly Pod[], port: number): readonly Caller[] =>
      pods.flatMap((pod) => {
        const { phase, podIP: host } = pod.status ?? {};
        if (phase !== "Running" || host === undefined) return [];
        const watch = this.#watch(formatHostPort({ host, port }));
        return watch.callerOf(`${namespace}/${name}`, readyAtMs(pod));
      });
    const front = ask(gateways.reader.list(KINDS.Pod), GATEWAY_PORTS.health);
    const members = ask(data.reader.list(KINDS.Pod, { namespace, labels }), ODGM_PORTS.health);
    // Gateways that are not found here may run elsewhere.
    return front.length === 0 ? [{ kind: "unknown" }, ...members] : [...front, ...members];
  }

  #watch(address: string): UseWatch {
    this.#needed.add(address);
    const watch =
      this.#watches.get(address) ??
      new UseWatch({
        address,
        nowMs: () => systemClock.nowMs(),
        onWait: () => this.#news.abort(),
        log: this.#log,
      });
    this.#watches.set(address, watch);
    return watch;
  }

  async #take(step: Change, { deployment, service }: Workload): Promise<void> {
    const isCount = step !== "open" && step !== "close";
    const [what, fields] =
      typeof step === "string" ? ["scale to zero", { step }] : ["scale by concurrency", step];
    const object = isCount ? deployment : service;
    const { namespace = "", name, resourceVersion } = object.metadata;
    const key = { namespace, name };
    const patch = [
      { op: "replace", path: "/metadata/resourceVersion", value: resourceVersion } as const,
      changeOf(step),
    ];
    this.#replaced.add(object);
    try {
      if (isCount) await this.#client.jsonPatch(KINDS.Deployment, key, patch, WRITE);
      else await this.#client.jsonPatch(KINDS.Service, key, patch, WRITE);
      this.#log.info(what, { ...key, ...fields });
    } catch (cause: unknown) {
      // After a conflict the cache brings the newer object, and with it another pass.
      if (isStatus(cause, 409)) return;
      this.#log.warn(`${what} failed, retrying`, {
        ...key,
        ...fields,
        error: errorReasons(cause),
      });
      this.#replaced.delete(object);
    }
  }
}

function changeOf(step: Change): JsonPatchOperation {
  if (typeof step !== "string") return { op: "add", path: "/spec/replicas", value: step.replicas };
  const mark = `/spec/selector/${LABELS.closedAt.replace("/", "~1")}`;
  switch (step) {
    case "close":
      return { op: "add", path: mark, value: String(Math.ceil(systemClock.nowMs())) };
    case "open":
      return { op: "remove", path: mark };
    case "stop":
      return { op: "add", path: "/spec/replicas", value: 0 };
    case "start":
      return { op: "add", path: "/spec/replicas", value: 1 };
  }
}

function functionOf({ metadata: { namespace, labels = {} } }: Live<object>): string {
  return [namespace, labels[LABELS.runtime], labels[LABELS.function]].join("/");
}

/** The time at which the pod became ready; undefined if it is not ready or is terminating. */
function readyAtMs({ metadata, status }: Pod): number | undefined {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  const isReady = ready?.status === "True" && metadata?.deletionTimestamp === undefined;
  return isReady ? Date.parse(String(ready.lastTransitionTime)) : undefined;
}
