// Gives one function the same steps of load under each way to scale it.
import { cpus } from "node:os";
import { setTimeout as delay } from "node:timers/promises";

import { LABELS } from "#api/meta/index.ts";
import { Load } from "#test/e2e/support/goals/load.ts";
import { WAITING, workerPackage, workerUrl, type Worker } from "#test/e2e/support/goals/package.ts";
import {
  recoverySecondsOf,
  secondsOf,
  tallyOf,
  type Tally,
} from "#test/e2e/support/goals/tally.ts";
import { condition, eventually, type Kube } from "#test/e2e/support/kube.ts";
import type { World } from "#test/e2e/support/world.ts";

import { deploy, ENVIRONMENT, say } from "./bed.ts";
import type { Workload } from "./functions.ts";

/** An estimate of CPU begins a minute after the start of a pod, and its pods must start too. */
const WARM_UP_SECONDS = 30;
const STEP_SECONDS = 90;
const COUNT_SECONDS = 3;

/** How each arm differs. In this order, each pair has one of ours and a peer. */
export const ARMS: Readonly<Record<string, Worker>> = {
  enforce: { enforcement: { mode: "Enforce" } },
  hpa: {
    enforcement: { mode: "Disabled" },
    scale: { min: 1, max: WAITING.scale.max, targetCpuUtilization: "0.7" },
  },
  reserve: { enforcement: { mode: "Enforce", reserve: true } },
  knative: {
    enforcement: { mode: "Disabled" },
    isKnative: true,
    scale: { ...WAITING.scale, min: 2 },
  },
};

/** The figures of one step of one arm. */
export interface StepFigures extends Tally {
  readonly perSecond: number;
  readonly recoverySeconds: number;
  readonly podSeconds: number;
  /** The use of the machine's cores. Near 100, the arms have slowed each other down. */
  readonly busyPercent: number;
}

/** The course of one arm. */
export interface Run {
  readonly fn: string;
  readonly arm: string;
  readonly goalRps: number;
  readonly steps: readonly StepFigures[];
  /** The calls that were sent in each second, and the pods in it. */
  readonly seconds: readonly (Tally & { readonly pods: number })[];
}

/** The package of every pod of a function, at a time of `performance.now`. */
interface PodCount {
  readonly atMs: number;
  readonly packages: readonly string[];
}

/** A step as it has happened. */
interface Step {
  readonly perSecond: number;
  readonly startMs: number;
  readonly busyPercent: number;
}

/** Runs these arms at the same time. */
export async function compare(
  world: World,
  fn: string,
  { worker, steps: rates }: Workload,
  armNames: readonly string[],
): Promise<readonly Run[]> {
  const arms = armNames.map((arm) => ({ arm, name: `${fn}-${arm}`, load: new Load() }));
  try {
    await Promise.all(
      arms.map(({ arm, name, load }) => start(world, name, { ...worker, ...ARMS[arm] }, load)),
    );
    for (const { load } of arms) load.perSecond = rates[0] ?? 0;
    await delay(WARM_UP_SECONDS * 1_000);
    const counts = [await countPods(world.kube)];
    const steps: Step[] = [];
    for (const perSecond of rates) {
      say(`${fn}: ${perSecond} calls/s for ${armNames.join(", ")}`);
      const [startMs, before] = [performance.now(), cpuTimes()];
      for (const { load } of arms) load.perSecond = perSecond;
      await Promise.all([delay(STEP_SECONDS * 1_000), countDuringStep(world.kube, counts)]);
      const after = cpuTimes();
      const idle = (after.idle - before.idle) / (after.all - before.all);
      steps.push({ perSecond, startMs, busyPercent: Math.round(100 * (1 - idle)) });
    }
    for (const { load } of arms) load.perSecond = 0;
    const runs = arms.map(async ({ arm, name, load }) => {
      const course = await courseOf(name, load, steps, counts);
      return { fn, arm, goalRps: worker.goalRps, ...course };
    });
    return await Promise.all(runs);
  } finally {
    for (const { load } of arms) load.stop();
  }
}

/** Deletes all packages, and waits until their pods use no CPU. */
export async function clear({ kube }: World): Promise<void> {
  await kube.run("delete", "opackages", "--all", "--timeout=180s");
  await eventually("the pods to go", 180_000, async () =>
    (await kube.list("pods")).length === 0 ? true : await delay(1_000, undefined),
  );
}

/** Deploys an arm, and makes sure that the intended scaler has it. */
async function start(world: World, name: string, worker: Worker, load: Load): Promise<void> {
  await deploy(world, name, workerPackage(name, ENVIRONMENT, worker));
  const scalerIs = (kind: string, type: string) =>
    eventually(`the ${kind} of ${name} to be ${type}`, 180_000, async () => {
      const [found] = await world.kube.list(kind, `${LABELS.package}=${name}`);
      return condition(found, type)?.status === "True" ? true : await delay(1_000, undefined);
    });
  if (worker.isKnative) await scalerIs("ksvc", "Ready");
  if (worker.scale?.targetCpuUtilization !== undefined) await scalerIs("hpa", "ScalingActive");
  load.urls = [workerUrl(world.gateway.url, name, worker)];
  load.goalMs = worker.goalMs ?? Infinity;
  await load.probe();
}

async function countDuringStep(kube: Kube, counts: PodCount[]): Promise<void> {
  const endMs = performance.now() + (STEP_SECONDS - COUNT_SECONDS) * 1_000;
  while (performance.now() < endMs) {
    const [count] = await Promise.all([countPods(kube), delay(COUNT_SECONDS * 1_000)]);
    counts.push(count);
  }
}

/** A pod counts from its creation until its deletion begins. */
async function countPods(kube: Kube): Promise<PodCount> {
  const atMs = performance.now();
  const pods = await kube.list("pods", `${LABELS.package},${LABELS.component}!=odgm`);
  const packages = pods
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap(({ metadata }) => metadata.labels?.[LABELS.package] ?? []);
  return { atMs, packages };
}

function cpuTimes(): { readonly idle: number; readonly all: number } {
  const cores = cpus().map(({ times }) => times);
  return { idle: sum(cores.map(({ idle }) => idle)), all: sum(cores.flatMap(Object.values)) };
}

async function courseOf(
  name: string,
  load: Load,
  steps: readonly Step[],
  counts: readonly PodCount[],
): Promise<Pick<Run, "steps" | "seconds">> {
  const podsAt = (timeMs: number): number =>
    counts.findLast(({ atMs }) => atMs <= timeMs)?.packages.filter((one) => one === name).length ??
    0;
  const parts = steps.map(async ({ perSecond, startMs, busyPercent }) => {
    const calls = await load.sentIn(startMs, STEP_SECONDS);
    const seconds = secondsOf(calls, load.goalMs).map((tally, second) => ({
      ...tally,
      pods: podsAt(startMs + second * 1_000),
    }));
    const recoverySeconds = recoverySecondsOf(calls, load.goalMs);
    const podSeconds = sum(seconds.map(({ pods }) => pods));
    const tally = tallyOf(calls, load.goalMs);
    return { seconds, step: { perSecond, ...tally, recoverySeconds, podSeconds, busyPercent } };
  });
  const all = await Promise.all(parts);
  return { steps: all.map(({ step }) => step), seconds: all.flatMap(({ seconds }) => seconds) };
}

/** The sum of the numbers. */
export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
