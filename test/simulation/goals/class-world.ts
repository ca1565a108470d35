// One class under the real plan, render and status of the ClassRuntime controller, with a model of
// its function pods, its data and their metrics.
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { ConfigMap, Pod } from "kubernetes-types/core/v1.js";

import { LABELS, REASONS } from "#api/meta/index.ts";
import type { ClassRuntime, ClassRuntimeSpec, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { plan, type ObservedRuntime } from "#controllers/class-runtime/plan.ts";
import { dataPods } from "#controllers/class-runtime/plan/goals/class-goals.ts";
import type { ClassFigures, PodFigures } from "#controllers/class-runtime/plan/goals/figures.ts";
import { formatTime } from "#controllers/class-runtime/plan/goals/memory.ts";
import { amountOf } from "#controllers/class-runtime/plan/goals/requests.ts";
import { renderChildren } from "#controllers/class-runtime/render.ts";
import { computeStatus } from "#controllers/class-runtime/status.ts";

/** The parameters of the class that stay constant during a run. */
export interface ClassModel {
  /** Calls per second that saturate a data pod. */
  readonly podRps: number;
  /** Share of the calls that go to one object. */
  readonly hotShare: number;
  /** The calls per second that a bottleneck other than the data pods allows. */
  readonly outsideRps: number;
  readonly millicoresPerRps: number;
  /** A pod that requests more CPU is not scheduled. */
  readonly nodeMillicores: number;
  readonly readyNodes: number;
  readonly nodeAvailability: string;
  readonly moveMs: number;
}

/** The values that goals change, as the children have them. */
export interface InForce {
  readonly FunctionReplicas: number;
  readonly FunctionCpu: number;
  readonly FunctionMemory: number;
  readonly DataReplicas: number;
  readonly Partitions: number;
  readonly nodes: number;
}

const ROLLOUT_MS = 40_000;
const MEBIBYTE = 1024 * 1024;

/** The class, its children and its load. */
export class ClassWorld {
  nowMs = Date.parse("2030-01-01T00:00:00Z");
  spec: ClassRuntimeSpec;
  status: ClassRuntime["status"];
  /** The contents of the record of the values that goals have raised. */
  record: Readonly<Record<string, string>> | undefined;
  rps = 0;
  /** The messages of the Events that report a step. */
  readonly events: string[] = [];
  readonly #model: ClassModel;
  #deployment: Deployment | undefined;
  #collection: OdgmCollection | undefined;
  #rolledOutMs = 0;
  #movedMs = 0;

  constructor(spec: ClassRuntimeSpec, model: ClassModel) {
    this.spec = spec;
    this.#model = model;
  }

  get inForce(): InForce {
    const { replicas = 0, template } = this.#deployment?.spec ?? {};
    const requests = template?.spec?.containers[0]?.resources?.requests ?? {};
    const data = this.#collection?.spec;
    return {
      FunctionReplicas: replicas,
      FunctionCpu: amountOf("cpu", requests["cpu"] ?? 0),
      FunctionMemory: amountOf("memory", requests["memory"] ?? 0),
      DataReplicas: data?.replicas ?? 0,
      Partitions: data?.partitions ?? 0,
      nodes: data?.nodes ?? 0,
    };
  }

  /** True while pods are replaced or data moves. */
  get isChanging(): boolean {
    return this.nowMs < Math.max(this.#rolledOutMs, this.#movedMs);
  }

  get isUnschedulable(): boolean {
    return this.inForce.FunctionCpu > this.#model.nodeMillicores;
  }

  /** Share of the calls that the busiest data pod gets. */
  get #busiestShare(): number {
    const { Partitions, nodes } = this.inForce;
    const { hotShare } = this.#model;
    return hotShare + (1 - hotShare) / Math.min(Partitions, nodes);
  }

  get isDataSaturated(): boolean {
    return Math.min(this.rps, this.#model.outsideRps) * this.#busiestShare > this.#model.podRps;
  }

  /** Deletes the runtime with its children; the record is retained. */
  rebuild(): void {
    this.status = undefined;
    this.#deployment = undefined;
    this.#collection = undefined;
  }

  /** One reconcile pass. `error` multiplies the usage figures; undefined: there are no figures. */
  pass(error: number | undefined): void {
    const observed = this.#observe(error);
    const decided = plan(observed, new Date(this.nowMs));
    const children = renderChildren(observed, decided, { systemNamespace: "system" });
    if (!("length" in children)) throw new Error(`halted: ${JSON.stringify(children)}`);
    const before = this.inForce;
    for (const child of children) {
      const object = "object" in child ? child.object : child;
      if (object.kind === "ConfigMap") this.record = (object as ConfigMap).data;
      if (object.kind === "Deployment") this.#deployment = object as Deployment;
      if (object.kind === "OdgmCollection") this.#collection = object as OdgmCollection;
    }
    const after = this.inForce;
    const differs = (...keys: (keyof InForce)[]) => keys.some((key) => before[key] !== after[key]);
    if (differs("FunctionCpu", "FunctionMemory")) this.#rolledOutMs = this.nowMs + ROLLOUT_MS;
    if (differs("DataReplicas", "Partitions")) this.#movedMs = this.nowMs + this.#model.moveMs;
    const { fields, conditions, events } = computeStatus(observed, decided, { kind: "applied" });
    const lastTransitionTime = formatTime(this.nowMs);
    this.status = {
      ...fields,
      conditions: conditions.map((one) => ({ ...one, lastTransitionTime })),
    };
    const steps = events.filter(({ reason }) => reason === REASONS.NfrApplied);
    this.events.push(...steps.map(({ message }) => message));
  }

  #observe(error: number | undefined): ObservedRuntime {
    const { readyNodes, nodeAvailability: availability } = this.#model;
    const apiVersion = "oaas.io/v1alpha1";
    const metadata = { name: "cart", namespace: "shop", uid: "u", generation: 1 };
    const status = this.status === undefined ? {} : { status: this.status };
    const deployment = this.#deployment && this.#seenDeployment(this.#deployment);
    const figures = error === undefined ? undefined : this.#measure(error);
    return {
      runtime: { apiVersion, kind: "ClassRuntime", metadata, spec: this.spec, ...status },
      environment: {
        kind: "found",
        environment: {
          apiVersion,
          kind: "Environment",
          metadata,
          spec: {},
          status: { readyNodes, availability },
        },
      },
      claimedBy: undefined,
      deployments: new Map(deployment && [[deployment.metadata?.name ?? "", deployment]]),
      pods: this.#pods(),
      autoscaled: new Set(),
      collection: this.#collection && this.#seenCollection(this.#collection),
      goalsRecord: this.record,
      measured: { source: "prometheus", problem: undefined, figures },
    };
  }

  #seenDeployment(deployment: Deployment): Deployment {
    const count = this.inForce.FunctionReplicas;
    const surge = this.isUnschedulable || this.nowMs < this.#rolledOutMs ? 1 : 0;
    const counts = { replicas: count + surge, updatedReplicas: surge || count };
    return { ...deployment, status: { ...counts, readyReplicas: count, availableReplicas: count } };
  }

  #seenCollection(collection: OdgmCollection): OdgmCollection {
    const condition = (type: string, isTrue: boolean, sinceMs: number) => ({
      type,
      status: isTrue ? ("True" as const) : ("False" as const),
      reason: "Available",
      message: "",
      lastTransitionTime: formatTime(sinceMs),
    });
    const isMoving = this.nowMs < this.#movedMs;
    const conditions = [
      condition("Ready", true, 0),
      condition("FullyReplicated", true, 0),
      condition("Rebalancing", isMoving, isMoving ? 0 : this.#movedMs),
    ];
    return { ...collection, status: { observedGeneration: 0, conditions } };
  }

  #pods(): readonly Pod[] {
    const labels = { [LABELS.function]: "add" };
    const lastTransitionTime = formatTime(Math.min(this.#rolledOutMs, this.nowMs));
    const ready = Array.from({ length: this.inForce.FunctionReplicas }, (_, i) => ({
      metadata: { name: `add-${i}`, labels },
      status: { conditions: [{ type: "Ready", status: "True", lastTransitionTime }] },
    }));
    if (!this.isUnschedulable) return ready;
    const refused = {
      type: "PodScheduled",
      status: "False",
      reason: "Unschedulable",
      message: "Insufficient cpu",
    };
    return [
      ...ready,
      {
        metadata: { name: "add-new", labels },
        status: { phase: "Pending", conditions: [refused] },
      },
    ];
  }

  #measure(error: number): ClassFigures | undefined {
    if (this.#collection === undefined) return undefined;
    const { podRps, hotShare, outsideRps, millicoresPerRps } = this.#model;
    const { FunctionReplicas, Partitions, nodes } = this.inForce;
    const okRps = Math.min(this.rps, outsideRps, podRps / this.#busiestShare);
    const isLate = okRps < this.rps;
    const each = (okRps / FunctionReplicas) * error;
    const usage = {
      cpuMillicores: each * millicoresPerRps,
      memoryBytes: (40 + each / 20) * MEBIBYTE,
    };
    const cpuMillicores = (1_000 * okRps * this.#busiestShare * error) / podRps;
    const partitions = Array.from({ length: Partitions }, (_, partition) => {
      const hotRps = partition === 0 ? okRps * hotShare : 0;
      const rps = hotRps + (okRps * (1 - hotShare)) / Partitions;
      return [partition, { rps, sameObjectRps: rps === 0 ? 0 : hotRps ** 2 / rps }] as const;
    });
    return {
      atMs: this.nowMs,
      calls: new Map([
        ["add", { okRps, slowRps: isLate ? okRps : 0, latencyMs: isLate ? 400 : 20 }],
      ]),
      pods: new Map<string, PodFigures>([
        ...this.#pods().map(({ metadata }) => [metadata?.name ?? "", usage] as const),
        ...dataPods(this.#collection, nodes).map((name) => [name, { cpuMillicores }] as const),
      ]),
      partitions: new Map(partitions),
    };
  }
}
