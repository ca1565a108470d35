import { setTimeout as delay } from "node:timers/promises";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeStatus } from "#api/oaas/v1alpha1/index.ts";

import { condition, waitCondition, type AnyObject } from "../kube.ts";
import { startClusterPrometheus, type ClusterPrometheus } from "../prometheus.ts";
import type { World } from "../world.ts";
import { Load, type Tally } from "./load.ts";
import { GOAL_MS, workerPackage, type Worker } from "./package.ts";

/** Pause between two samples, and the span of calls that each one holds. */
export const SAMPLE_SECONDS = 10;

/** The measurements at one moment. */
export interface Sample extends Tally {
  readonly seconds: number;
  /** Replicas of the Deployment. */
  readonly pods: number;
  /** Pods of its present template. */
  readonly updatedPods: number;
}

/**
 * One class under load, with an Environment and a Prometheus of its own, so that scenarios run side
 * by side. Every wait samples the cluster and the caller's view.
 */
export class Subject {
  readonly samples: Sample[] = [];
  readonly load = new Load();
  readonly prometheus: ClusterPrometheus;
  /** The runtime object as of the last sample. */
  runtime: AnyObject | undefined;
  readonly #world: World;
  readonly #name: string;
  readonly #startedMs = performance.now();

  private constructor(world: World, name: string, prometheus: ClusterPrometheus) {
    this.#world = world;
    this.#name = name;
    this.prometheus = prometheus;
  }

  /** Runs a scenario and removes the resources that it created. */
  static async run<T>(world: World, name: string, scenario: (subject: Subject) => Promise<T>) {
    const prometheus = await startClusterPrometheus(world);
    const subject = new Subject(world, name, prometheus);
    try {
      const head = { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name } };
      await world.kube.apply(JSON.stringify({ ...head, spec: { prometheusUrl: prometheus.url } }));
      return await scenario(subject);
    } finally {
      subject.load.stop();
      await prometheus.stop();
      for (const kind of ["opackage", "environment"]) {
        await world.kube.run("delete", kind, name, "--ignore-not-found", "--timeout=180s");
      }
    }
  }

  get seconds(): number {
    return Math.round((performance.now() - this.#startedMs) / 1_000);
  }

  get pods(): number {
    return this.samples.at(-1)?.pods ?? 0;
  }

  get status(): ClassRuntimeStatus {
    return this.runtime?.status ?? {};
  }

  /** Whether the status says that the goal is met, and the calls of the last 30 seconds agree. */
  get isMet(): boolean {
    const { calls, late } = this.load.last(30);
    return this.is("NfrMet") && late / calls <= 0.05;
  }

  /** Whether this condition of the runtime is true. */
  is(type: string): boolean {
    return condition(this.runtime, type)?.status === "True";
  }

  /** Applies the package with this function. */
  async edit(worker: Worker): Promise<void> {
    const cls = `${this.#world.gateway.url}/api/class/${this.#name}.Worker`;
    this.load.url = `${cls}${worker.isHot ? "/objects/hot" : ""}/invokes/work`;
    this.load.goalMs = worker.goalMs ?? GOAL_MS;
    await this.#world.kube.apply(workerPackage(this.#name, worker));
  }

  /** Applies the first version and waits until it serves. */
  async deploy(worker: Worker): Promise<void> {
    await this.edit(worker);
    await this.until("Ready", 300, () => this.is("Ready"));
  }

  /** The message with which the package is stalled by a rollback. */
  async rollbackMessage(): Promise<string> {
    const target = { kind: "opackage", name: this.#name };
    const want = { type: "Stalled", status: "True", reason: "RolledBack" };
    const found = await waitCondition(this.#world.kube, target, want, 60_000);
    return condition(found, "Stalled")?.message ?? "";
  }

  /** The HorizontalPodAutoscaler of the function, if it has one. */
  async autoscaler(): Promise<AnyObject | undefined> {
    return (await this.#world.kube.list("hpa", `${LABELS.package}=${this.#name}`))[0];
  }

  /**
   * Waits for the condition, and returns the seconds taken. Throws with the status and the samples
   * after `secondsMax`.
   */
  async until(what: string, secondsMax: number, isDone: () => boolean): Promise<number> {
    const start = this.seconds;
    while (this.seconds - start < secondsMax) {
      await this.#sample();
      if (isDone()) return this.seconds - start;
    }
    const seen = [this.status, ...this.samples.slice(-12)].map((one) => JSON.stringify(one));
    throw new Error(`${this.#name}: waited ${secondsMax} s for ${what}\n${seen.join("\n")}`);
  }

  /** Takes samples for this many seconds. */
  async watch(seconds: number): Promise<void> {
    const end = this.seconds + seconds;
    while (this.seconds < end) await this.#sample();
  }

  /** Returns the replica counts from that second on, without consecutive repetitions. */
  podsSince(start: number): readonly number[] {
    const all = this.samples.filter(({ seconds }) => seconds >= start).map(({ pods }) => pods);
    return all.filter((pods, i) => pods !== all[i - 1]);
  }

  async #sample(): Promise<void> {
    await delay(SAMPLE_SECONDS * 1_000);
    const selector = `${LABELS.package}=${this.#name}`;
    const found = await this.#world.kube.list("classruntimes,deployments", selector);
    this.runtime = found.find(({ kind }) => kind === "ClassRuntime");
    const { spec, status } = found.find(({ kind }) => kind === "Deployment") ?? {};
    this.samples.push({
      seconds: this.seconds,
      pods: Number(spec?.["replicas"] ?? 0),
      updatedPods: Number(status?.["updatedReplicas"] ?? 0),
      ...this.load.last(SAMPLE_SECONDS),
    });
  }
}
