// Scenarios for the guarantees of goals. Each throws if a guarantee is broken and returns its
// figures. `test/e2e/goals` runs short forms of two, `npm run bench -- goals` all at full length.
import assert from "node:assert/strict";

import { Dice } from "#controllers/runtime/testing/index.ts";

import { condition } from "../kube.ts";
import type { Worker } from "./package.ts";
import type { Subject } from "./subject.ts";

const RECOVERY_SECONDS = 300;

/** Raises the load beyond what the pods serve; the goal must be met again within five minutes. */
async function stepUp(subject: Subject, perSecond: number) {
  const from = subject.pods;
  subject.load.perSecond = perSecond;
  const isOver = (): boolean => subject.pods > from && subject.isMet;
  const seconds = await subject.until("the goal with more pods", RECOVERY_SECONDS, isOver);
  return { perSecond, from, to: subject.pods, seconds, ...subject.load.last(seconds) };
}

async function warmUp(subject: Subject, worker: Worker, perSecond: number): Promise<void> {
  await subject.deploy(worker);
  subject.load.perSecond = perSecond;
  await subject.until("the goal under easy load", 180, () => subject.isMet);
}

/** Raises the load twice and lowers it once, against pods that serve 80 calls per second each. */
export async function steps(subject: Subject) {
  await warmUp(subject, { waitMs: 50, slots: 4, goalMs: 500 }, 20);
  await subject.watch(60);
  const first = await stepUp(subject, 100);
  await subject.watch(60);
  const second = await stepUp(subject, 180);
  await subject.watch(30);
  subject.load.perSecond = 10;
  const start = subject.seconds;
  const seconds = await subject.until("one pod", 1_200, () => subject.pods === 1);
  const down = { seconds, pods: subject.podsSince(start), ...subject.load.last(seconds) };
  return { first, second, down };
}

/** A step up and down through the `minReplicas` of an autoscaler. Needs a metrics API. */
export async function autoscaler(subject: Subject) {
  await warmUp(subject, { podsMax: 6 }, 1);
  const step = await stepUp(subject, 5);
  const found = await subject.autoscaler();
  assert.equal(found?.spec?.["minReplicas"], step.to);
  assert.equal(condition(found, "ScalingActive")?.status, "True");
  subject.load.perSecond = 1;
  const start = subject.seconds;
  const seconds = await subject.until("one pod", 1_200, () => subject.pods === 1);
  assert.equal((await subject.autoscaler())?.spec?.["minReplicas"], 1);
  return { step, down: { seconds, pods: subject.podsSince(start), ...subject.load.last(seconds) } };
}

/** Twenty minutes of load that jumps around the capacity of one pod. */
export async function noise(subject: Subject) {
  await warmUp(subject, {}, 1);
  await stepUp(subject, 5);
  const dice = new Dice(1);
  const start = subject.seconds;
  while (subject.seconds - start < 1_200) {
    subject.load.perSecond = dice.int(1, 6);
    await subject.watch(dice.int(10, 40));
  }
  const pods = subject.podsSince(start);
  assert(new Set(pods).size === pods.length, `the replicas flapped: ${pods.join(", ")}`);
  const seconds = subject.seconds - start;
  return { seconds, pods, ...subject.load.last(seconds) };
}

/**
 * Raises the load, then stops Prometheus and lowers the load, which would otherwise remove a pod.
 */
export async function outage(subject: Subject, seconds: number) {
  await warmUp(subject, {}, 1);
  const step = await stepUp(subject, 5);
  const start = subject.seconds;
  await subject.prometheus.away(async () => {
    subject.load.perSecond = 1;
    const told = () => condition(subject.runtime, "NfrObserved");
    const took = await subject.until("Unreachable", 150, () => told()?.reason === "Unreachable");
    await subject.watch(seconds - took);
    assert(told()?.message.includes(subject.prometheus.url), "status does not name Prometheus");
    assert.equal(condition(subject.runtime, "NfrMet")?.status, "Unknown");
    assert(subject.is("Ready"), "the class is not Ready without Prometheus");
  });
  const awaySeconds = subject.seconds - start;
  const calls = subject.load.last(awaySeconds);
  const backSeconds = await subject.until("figures again", 120, () => subject.isMet);
  const pods = subject.podsSince(start);
  assert.equal(pods.join(), String(step.to));
  return { step, awaySeconds, backSeconds, pods, ...calls };
}

/** Twelve callers wait for one object. */
export async function hotObject(subject: Subject) {
  await subject.deploy({ isHot: true });
  const start = subject.seconds;
  subject.load.inFlightMax = 12;
  subject.load.perSecond = 40;
  const told = (): string => condition(subject.runtime, "NfrMet")?.message ?? "";
  const seconds = await subject.until("the verdict", 600, () => told().includes("did not help"));
  await subject.watch(600);
  const pods = subject.podsSince(start);
  assert.equal(pods.join(), "1,2,1");
  return { seconds, pods, message: told() };
}

/** Several calls are under way at once, so that callers hold connections to several pods. */
const GOOD: Worker = { waitMs: 600, slots: 100, podsMin: 2 };

/** A bad version of the function, and the status that the package must report for it. */
export interface BadVersion {
  readonly worker: Worker;
  readonly message: RegExp;
}

/** Ways in which a version is bad. */
export const BAD_VERSIONS = {
  failing: { worker: { status: 500 }, message: /% of calls failed/ },
  slow: { worker: { waitMs: 3_000 }, message: /% of calls took over 2000 ms/ },
  crashing: { worker: { isBroken: true }, message: /CrashLooping/ },
} as const satisfies Readonly<Record<string, BadVersion>>;

/** Edits a function of two pods to each bad version, and waits for its rollback. */
export async function badVersions(subject: Subject, versions: readonly BadVersion[]) {
  await warmUp(subject, GOOD, 10);
  const figures = [];
  for (const version of versions) figures.push(await refuse(subject, version));
  return figures;
}

/** Lets a good minute pass, because a new version is compared with the minute before it. */
async function goodMinute(subject: Subject): Promise<void> {
  await subject.watch(100);
  await subject.until("the goal before the edit", 180, () => subject.isMet);
}

async function refuse(subject: Subject, { worker, message }: BadVersion) {
  await goodMinute(subject);
  const start = subject.seconds;
  const refused = () => subject.status.functions?.[0]?.rollback?.refused;
  const before = refused();
  await subject.edit({ ...GOOD, ...worker });
  const seconds = await subject.until("the rollback", 300, () => (refused() ?? before) !== before);
  const during = subject.samples.filter((sample) => sample.seconds > start).slice(0, -1);
  const newPods = Math.max(...during.map(({ updatedPods }) => updatedPods), 1);
  const told = await subject.rollbackMessage();
  assert.match(told, message);
  await subject.until("good calls again", 120, () => {
    const { calls, failed, late } = subject.load.last(10);
    return failed === 0 && late / calls <= 0.05;
  });
  return { seconds, newPods, message: told, ...subject.load.last(subject.seconds - start) };
}

/** Deploys all bad versions and then a good one, which must not be rolled back. */
export async function versions(subject: Subject) {
  const bad = await badVersions(subject, Object.values(BAD_VERSIONS));
  await goodMinute(subject);
  await subject.edit({ ...GOOD, waitMs: 400 });
  const seconds = await subject.until("the good version", 300, () => subject.is("Ready"));
  const isOver = (): boolean => subject.status.functions?.[0]?.canary === undefined;
  const watched = await subject.until("the end of the comparison", 300, isOver);
  assert(subject.is("Ready"), "the good version was rolled back");
  return { bad, good: { seconds, ...subject.load.last(seconds + watched) } };
}
