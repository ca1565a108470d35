// One class with the function "work" under the real plan, render and status. Each pass sees the
// status and the children of the one before.
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, ClassRuntimeSpec, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import { plan, type ObservedRuntime } from "../plan.ts";
import { dataPods } from "../plan/goals/class-goals.ts";
import type { CallFigures, ClassFigures } from "../plan/goals/figures.ts";
import { formatTime } from "../plan/goals/memory.ts";
import { minOf } from "../plan/scale.ts";
import { render } from "../render.ts";
import { functionChildName } from "../render/names.ts";
import { computeStatus } from "../status.ts";

/** The calls of "work" in one round of queries. */
export interface Load extends CallFigures {
  readonly okRps: number;
  readonly runMs: number;
  /** CPU of all pods. */
  readonly cpuMillicores?: number;
  /** CPU of the first data pod. */
  readonly dataMillicores?: number;
  /** Share of the calls that name the object of the call before. */
  readonly sameObjectShare?: number;
}

/** The class and its children. Pods are ready as soon as the Deployment asks for them. */
export class GoalsWorld {
  nowMs = Date.parse("2030-01-01T00:00:00Z");
  runtime: ClassRuntime;
  /** Replaces parts of what a pass observes. */
  seen: Partial<ObservedRuntime> = {};
  /** The Deployment's pods. A pass sets them, and so may the caller in the place of a scaler. */
  replicas = 0;
  /** The Deployment's revision. */
  revision = 1;
  /** How many of its pods still run the former revision. */
  oldPods = 0;
  /** The pods that the last pass has planned without load. */
  minimum = 0;
  children: readonly Rendered[] = [];
  /** Type and reason of each Event. */
  readonly events: string[] = [];

  constructor(spec: Omit<ClassRuntimeSpec, "class">) {
    this.runtime = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "r", namespace: "ns", uid: "u", generation: 1 },
      spec: { class: "p.A", addons: [], templateHint: "Dev", ...spec },
    };
  }

  get collection(): OdgmCollection | undefined {
    return this.children.find(({ kind }) => kind === "OdgmCollection") as OdgmCollection;
  }

  get nfr() {
    return this.runtime.status?.nfr;
  }

  /** NfrMet as "status reason: message". */
  get met(): string {
    const met = this.runtime.status?.conditions?.find(({ type }) => type === "NfrMet");
    return `${met?.status} ${met?.reason}: ${met?.message}`;
  }

  edit(spec: Partial<ClassRuntimeSpec>): void {
    this.runtime = { ...this.runtime, spec: { ...this.runtime.spec, ...spec } };
  }

  /** Runs rounds of 15 s, each with a pass that decides and one that applies. */
  run(rounds: number, load: Load | "idle" | "unmeasured"): this {
    for (let round = 0; round < rounds; round += 1) {
      this.nowMs += 15_000;
      const figures = load === "unmeasured" ? undefined : this.#figures(load);
      this.#pass(figures);
      this.#pass(figures);
    }
    return this;
  }

  #pass(figures: ClassFigures | undefined): void {
    const observed = this.#observe(figures);
    const decided = plan(observed, new Date(this.nowMs));
    const children = render(observed, decided, { systemNamespace: "system" });
    if (!("length" in children)) throw new Error(`halted: ${JSON.stringify(children)}`);
    this.children = children;
    this.replicas = this.#deployment?.spec?.replicas ?? 0;
    const scale = decided.functions[0]?.scale;
    this.minimum = scale === undefined ? 0 : minOf(scale);
    const { fields, conditions, events } = computeStatus(observed, decided, { kind: "applied" });
    this.events.push(...events.map(({ type, reason }) => `${type} ${reason}`));
    const lastTransitionTime = formatTime(0);
    const status = {
      ...fields,
      conditions: conditions.map((one) => ({ ...one, lastTransitionTime })),
    };
    this.runtime = { ...this.runtime, status };
  }

  get #deployment(): Deployment | undefined {
    const name = functionChildName(this.runtime, "Deployment", "work");
    const own = this.children.filter(({ metadata }) => metadata.name === name);
    return own.find(({ kind }) => kind === "Deployment") as Deployment | undefined;
  }

  get #pods(): readonly Pod[] {
    return Array.from({ length: this.replicas }, (_, i) => ({
      metadata: { name: `work-${i}`, labels: { [LABELS.function]: "work" } },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    }));
  }

  #observe(figures: ClassFigures | undefined): ObservedRuntime {
    const { replicas } = this;
    const { metadata, spec } = this.#deployment ?? {};
    const annotations = { "deployment.kubernetes.io/revision": String(this.revision) };
    const counts = { updatedReplicas: replicas - this.oldPods, availableReplicas: replicas };
    const deployment = spec && {
      metadata: { ...metadata, annotations },
      spec: { ...spec, replicas },
      status: { replicas, readyReplicas: replicas, ...counts },
    };
    return {
      runtime: this.runtime,
      environment: { kind: "implied" },
      claimedBy: undefined,
      deployments: new Map(deployment && [[metadata?.name ?? "", deployment]]),
      pods: this.#pods,
      autoscaled: new Set(),
      collection: this.collection,
      measured: { source: "prometheus", problem: undefined, figures },
      ...this.seen,
    };
  }

  #figures(load: Load | "idle"): ClassFigures {
    if (load === "idle") return { atMs: this.nowMs, calls: new Map(), pods: new Map() };
    const { runMs, cpuMillicores = 0, dataMillicores = 0, sameObjectShare = 0, ...calls } = load;
    const { okRps, failedRps = 0 } = calls;
    const runsOf = (seconds: number) => {
      const [ok, failed] = [okRps * seconds, failedRps * seconds];
      return new Map([["", { ok, failed, seconds: ((ok + failed) * runMs) / 1_000 }]]);
    };
    const usage = { cpuMillicores: cpuMillicores / this.replicas };
    const data = this.collection ? dataPods(this.collection, 1) : [];
    const usual = { slowRps: 0, latencyMs: runMs, inFlight: (okRps * runMs) / 1_000 };
    return {
      atMs: this.nowMs,
      calls: new Map([["work", { ...usual, ...calls }]]),
      runs: new Map([["work", { latest: runsOf(30), long: runsOf(300) }]]),
      pods: new Map([
        ...this.#pods.map(({ metadata }) => [metadata?.name ?? "", usage] as const),
        ...data.map((name) => [name, { cpuMillicores: dataMillicores }] as const),
      ]),
      partitions: new Map([[0, { rps: okRps, sameObjectRps: okRps * sameObjectShare }]]),
    };
  }
}
