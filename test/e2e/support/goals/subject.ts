import { setTimeout as delay } from "node:timers/promises";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeStatus } from "#api/oaas/v1alpha1/index.ts";

import { condition, waitCondition, type AnyObject } from "../kube.ts";
import { startClusterPrometheus, type ClusterPrometheus } from "../prometheus.ts";
import type { World } from "../world.ts";
import { Load } from "./load.ts";
import { GOAL_MS, workerPackage, workerUrl, type Worker } from "./package.ts";
import { badShareOf, LATE_SHARE, type Tally } from "./tally.ts";

/** Pause between two samples, and the span of calls that each one holds. */
const SAMPLE_SECONDS = 10;

/** The measurements at one moment. */
export interface Sample extends Tally {
  readonly seconds: number;
  /** Replicas of the Deployment. */
  readonly pods: number;
  readonly readyPods: number;
  /** The fewest pods that the scaler of `scale.concurrency` leaves; NaN without that scaler. */
  readonly minimum: number;
  readonly partitions: number;
}

/**
 * One class under load, with an Environment and a Prometheus of its own, so that scenarios run side
 * by side. Every wait samples the cluster and the caller's view.
 */
export class Subject {
  readonly samples: Sample[] = [];
  readonly load = new Load();
  readonly world: World;
  readonly name: string;
  readonly prometheus: ClusterPrometheus;
  /** The runtime object as of the last sample. */
  runtime: AnyObject | undefined;
  readonly #startedMs = performance.now();

  private constructor(world: World, name: string, prometheus: ClusterPrometheus) {
    this.world = world;
    this.name = name;
    this.prometheus = prometheus;
  }

  /** Deploys the function, runs a scenario, and removes the resources that it created. */
  static async run<T>(
    world: World,
    name: string,
    worker: Worker,
    scenario: (subject: Subject) => Promise<T>,
  ): Promise<T> {
    const { kube } = world;
    const head = { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name } };
    let subject: Subject | undefined;
    try {
      await kube.apply(JSON.stringify({ ...head, spec: {} }));
      await kube.apply(workerPackage(name, name, worker));
      const ready = { type: "Ready", status: "True" };
      await waitCondition(kube, { kind: "opackage", name }, ready, 300_000);
      // A data pod counts the runs on its objects, so Prometheus starts once it has an address.
      const dataPods = `${LABELS.package}=${name},${LABELS.component}=odgm`;
      const prometheus = await startClusterPrometheus(world, await kube.list("pods", dataPods));
      subject = new Subject(world, name, prometheus);
      await kube.apply(JSON.stringify({ ...head, spec: { prometheusUrl: prometheus.url } }));
      subject.load.urls = [workerUrl(world.gateway.url, name, worker)];
      subject.load.goalMs = worker.goalMs ?? GOAL_MS;
      await subject.load.probe();
      await subject.until("Prometheus", 120, () => subject?.is("NfrObserved") === true);
      return await scenario(subject);
    } finally {
      subject?.load.stop();
      await subject?.prometheus.stop();
      for (const kind of ["opackage", "environment"]) {
        await kube.run("delete", kind, name, "--ignore-not-found", "--timeout=180s");
      }
    }
  }

  get seconds(): number {
    return Math.round((performance.now() - this.#startedMs) / 1_000);
  }

  /** The last sample. `run` takes the first. */
  get now(): Sample {
    const last = this.samples.at(-1);
    if (last === undefined) throw new Error(`${this.name} has no sample`);
    return last;
  }

  get status(): ClassRuntimeStatus {
    return this.runtime?.status ?? {};
  }

  /** The reason of the runtime's condition NfrMet. */
  get verdict(): string | undefined {
    return condition(this.runtime, "NfrMet")?.reason;
  }

  /** Whether the status says that the goal is met, and the calls of the last 30 seconds agree. */
  get isMet(): boolean {
    return this.is("NfrMet") && badShareOf(this.load.last(30)) <= LATE_SHARE;
  }

  /** Whether this condition of the runtime is true. */
  is(type: string): boolean {
    return condition(this.runtime, type)?.status === "True";
  }

  /** Applies the package with another version of the function. */
  async edit(worker: Worker): Promise<void> {
    await this.world.kube.apply(workerPackage(this.name, this.name, worker));
  }

  /** Waits until the package has this condition, and returns the package. */
  async packageWith(type: string, status: string, reason: string): Promise<AnyObject> {
    const target = { kind: "opackage", name: this.name };
    return await waitCondition(this.world.kube, target, { type, status, reason }, 60_000);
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
    throw new Error(`${this.name}: waited ${secondsMax} s for ${what}\n${seen.join("\n")}`);
  }

  /** Takes samples for this many seconds. */
  async watch(seconds: number): Promise<void> {
    const end = this.seconds + seconds;
    while (this.seconds < end) await this.#sample();
  }

  /** The values of a figure from that second on, without consecutive repetitions. */
  since(start: number, figure: "pods" | "minimum" | "partitions"): readonly number[] {
    const all = this.samples.filter(({ seconds }) => seconds >= start).map((one) => one[figure]);
    return all.filter((value, i) => value !== all[i - 1]);
  }

  async #sample(): Promise<void> {
    await delay(SAMPLE_SECONDS * 1_000);
    const selector = `${LABELS.package}=${this.name}`;
    const found = await this.world.kube.list("classruntimes,deployments,odgmcollections", selector);
    const of = (kind: string) => found.find((object) => object.kind === kind);
    this.runtime = of("ClassRuntime");
    const { metadata, spec, status } = of("Deployment") ?? {};
    this.samples.push({
      seconds: this.seconds,
      pods: Number(spec?.["replicas"] ?? 0),
      readyPods: Number(status?.["readyReplicas"] ?? 0),
      minimum: Number(metadata?.annotations?.[ANNOTATIONS.minReplicas]),
      partitions: Number(of("OdgmCollection")?.spec?.["partitions"]),
      ...this.load.last(SAMPLE_SECONDS),
    });
  }
}
