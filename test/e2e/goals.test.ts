// Goals with a real Prometheus. Each test has a class of its own. The first one judges latencies,
// so it runs alone: on two cores, the starting pods of other tests would delay its calls. The
// others run side by side.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ensureLua, runHealthScript } from "#test/support/health-script.ts";

import { STALL, WAITING, type Worker } from "./support/goals/package.ts";
import { Subject } from "./support/goals/subject.ts";
import { badShareOf, LATE_SHARE, recoverySecondsOf, tallyOf } from "./support/goals/tally.ts";
import { condition, eventually } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const HEALTH_SCRIPT = join(import.meta.dirname, "../../config/argocd/health/health.lua");
const DEADLINE_MS = 1_200_000;
const RESERVED: Worker = { ...WAITING, enforcement: { mode: "Enforce", reserve: true } };

let world: World;
let lua: string;

beforeAll(async () => {
  lua = await ensureLua();
  world = await openWorld("e2e-goals");
}, 600_000);

afterAll(() => world.dispose(), 300_000);

function scenario(
  title: string,
  name: string,
  worker: Worker,
  act: (subject: Subject) => Promise<void>,
): void {
  it.concurrent(title, () => Subject.run(world, `goals-${name}`, worker, act), DEADLINE_MS);
}

function say({ name }: Subject, what: string, figures: object): void {
  process.stderr.write(`${name}: ${what}: ${JSON.stringify(figures)}\n`);
}

/** Under a load that one pod would serve, waits until the pods for the goal run. */
async function reserve(subject: Subject, perSecond = 20): Promise<void> {
  subject.load.perSecond = perSecond;
  await subject.until("the reserve, and Unproven", 180, () => {
    const { minimum, pods, readyPods } = subject.now;
    const isRunning = minimum >= 2 && pods === minimum && readyPods === minimum;
    return isRunning && subject.verdict === "Unproven";
  });
  const { minimum } = subject.now;
  say(subject, "reserved", { minimum, estimates: subject.status.nfr?.estimates });
  // The goal needs two pods, or three if a busy machine stretches the first calls beyond 60 ms.
  expect(minimum).toBeLessThanOrEqual(3);
  await subject.packageWith("NfrMet", "Unknown", "Unproven");
}

async function stepToGoal(subject: Subject) {
  const { load } = subject;
  const startMs = performance.now();
  // At exactly 100, the rate that Prometheus computes can stay just below the goal.
  load.perSecond = 102;
  const seconds = await subject.until("Met", 180, () => subject.verdict === "Met");
  const figures = { seconds, ...tallyOf(await load.sentIn(startMs, seconds), load.goalMs) };
  say(subject, "20 to 100 calls/s", figures);
  await subject.packageWith("NfrMet", "True", "Met");
  return figures;
}

/** Returns to 20 calls a second, and waits until the scaler has removed its pods. */
async function calmDown(subject: Subject): Promise<void> {
  subject.load.perSecond = 20;
  await subject.until("the minimum", 180, () => subject.now.pods === subject.now.minimum);
}

async function stepBeyondGoal(subject: Subject) {
  const { load } = subject;
  const from = subject.now.pods;
  const [calls] = await Promise.all([load.step(180, 40), subject.watch(40)]);
  const recoverySeconds = recoverySecondsOf(calls, load.goalMs);
  const figures = { from, to: subject.now.pods, recoverySeconds, ...tallyOf(calls, load.goalMs) };
  say(subject, "20 to 180 calls/s", figures);
  return figures;
}

async function takeSteps(subject: Subject): Promise<void> {
  await reserve(subject);
  const atGoal = await stepToGoal(subject);
  await calmDown(subject);
  const beyond = [await stepBeyondGoal(subject)];
  const start = subject.seconds;
  const before = subject.now.minimum;
  await subject.prometheus.away(async () => {
    await calmDown(subject);
    const told = () => condition(subject.runtime, "NfrObserved");
    await subject.until("Unreachable", 150, () => told()?.reason === "Unreachable");
    expect(told()?.message).toContain(subject.prometheus.url);
    expect(condition(subject.runtime, "NfrMet")?.status).toBe("Unknown");
    expect(subject.is("Ready")).toBe(true);
    beyond.push(await stepBeyondGoal(subject));
  });

  expect(atGoal.failures).toEqual({});
  expect(atGoal.late / atGoal.calls).toBeLessThan(0.01);
  expect(before).toBeGreaterThanOrEqual(2);
  expect(subject.since(start, "minimum")).toEqual([before]);
  for (const { from, to, recoverySeconds, failed } of beyond) {
    expect(to).toBeGreaterThan(from);
    expect(recoverySeconds).toBeLessThanOrEqual(20);
    expect(failed).toBeLessThan(500);
  }
}

it(
  "the goal is served at once, and a higher load within seconds, also without Prometheus",
  () => Subject.run(world, "goals-steps", RESERVED, takeSteps),
  DEADLINE_MS,
);

// A low maximum spares the other scenarios the start of ten pods.
scenario(
  "a goal beyond scale.max is OutOfReach in the package and an Event, and Healthy in Argo CD",
  "reach",
  { ...RESERVED, goalRps: 1_000, scale: { ...WAITING.scale, max: 3 } },
  async (subject) => {
    const start = subject.seconds;
    subject.load.perSecond = 20;
    await subject.until("OutOfReach", 90, () => subject.verdict === "OutOfReach");
    await subject.packageWith("NfrMet", "False", "OutOfReach");
    const about = `involvedObject.kind=OPackage,involvedObject.name=${subject.name}`;
    const selector = `--field-selector=${about},type=Warning,reason=OutOfReach`;
    await eventually("the Event", 30_000, async () => {
      const told = await world.kube.run("get", "events", selector, "-o=jsonpath={..message}");
      expect(told).toContain("scale.max");
      return true;
    });
    const seconds = subject.seconds - start;
    expect(seconds).toBeLessThanOrEqual(90);

    await subject.until("all pods", 120, () => subject.now.readyPods === 3);
    const script = await readFile(HEALTH_SCRIPT, "utf8");
    // Argo CD shows Progressing until the package has seen that the pods are ready.
    const health = await eventually("Argo CD's verdict", 30_000, async () => {
      const found = await subject.packageWith("NfrMet", "False", "OutOfReach");
      const told = await runHealthScript(lua, script, found);
      expect(told).toMatch(/^Healthy .*OutOfReach.*scale\.max/);
      return told;
    });
    say(subject, "goal 1,000", { seconds, health });
  },
);

scenario(
  "one busy object adds no pod and no partition, and status names its rate",
  "object",
  {
    ...WAITING,
    isHot: true,
    enforcement: { mode: "Enforce", reserve: true, dimensions: ["FunctionReplicas", "Partitions"] },
  },
  async (subject) => {
    await reserve(subject, 10);
    const { seconds: start, pods } = subject.now;
    // Without a bound, a thousand waiting calls would burden the gateway of all scenarios.
    subject.load.inFlightMax = 100;
    subject.load.perSecond = 40;
    const bottleneck = () => subject.status.nfr?.capacity?.bottleneck;
    await subject.until("the object in status", 180, () => bottleneck()?.stage === "Object");
    // A step of enforcement would come after 90 steady seconds.
    await subject.watch(120);
    say(subject, "40 calls/s", { verdict: condition(subject.runtime, "NfrMet"), ...bottleneck() });
    expect(subject.since(start, "pods")).toEqual([pods]);
    expect(subject.since(0, "partitions")).toEqual([1]);
    expect(subject.verdict).toBe("OutOfReach");
    expect(bottleneck()?.stage).toBe("Object");
    expect(Number(bottleneck()?.throughputRps)).toBeGreaterThan(15);
    expect(Number(bottleneck()?.throughputRps)).toBeLessThan(21);
  },
);

scenario(
  "a provider that stalls for two minutes at night leaves the minimum below four",
  "stall",
  RESERVED,
  async (subject) => {
    const { load } = subject;
    await reserve(subject);
    const start = subject.seconds;
    load.perSecond = 2;
    // The calls of the day leave the metrics first, or they would dilute the stall.
    await subject.watch(60);
    load.body = STALL;
    await subject.watch(120);
    const during = load.last(100);
    load.body = "{}";
    await subject.watch(60);
    const minimums = subject.since(start, "minimum");
    say(subject, "stall", { minimums, ...during });
    expect(during.late / during.calls).toBeGreaterThan(0.9);
    expect(Math.max(...minimums)).toBeLessThan(4);
    expect(Math.min(...minimums)).toBeGreaterThanOrEqual(2);
  },
);

/** Several calls are under way at once, so that callers hold connections to several pods. */
const GOOD: Worker = { waitMs: 600, slots: 100, scale: { min: 2 } };

scenario("a version whose calls fail is rolled back", "version", GOOD, async (subject) => {
  subject.load.perSecond = 10;
  // A new version is compared with the minute before it.
  await subject.watch(100);
  await subject.until("the goal before the edit", 180, () => subject.isMet);
  await subject.edit({ ...GOOD, status: 500 });
  const isRefused = (): boolean => subject.status.functions?.[0]?.rollback?.refused !== undefined;
  const seconds = await subject.until("the rollback", 300, isRefused);
  const stalled = condition(await subject.packageWith("Stalled", "True", "RolledBack"), "Stalled");
  say(subject, "rolled back", { seconds });
  expect(stalled?.message).toMatch(/% of calls failed/);
  expect(stalled?.message).toContain("the last good version runs until the next edit");
  await subject.until("good calls again", 120, () => {
    const last = subject.load.last(10);
    return last.failed === 0 && badShareOf(last) <= LATE_SHARE;
  });
});

scenario(
  "without a concurrency, a missed goal adds pods on trial",
  "trial",
  {},
  async (subject) => {
    subject.load.perSecond = 1;
    await subject.until("the goal under easy load", 180, () => subject.isMet);
    expect(subject.now.pods).toBe(1);
    subject.load.perSecond = 5;
    const isOver = (): boolean => subject.now.pods > 1 && subject.isMet;
    const seconds = await subject.until("the goal with more pods", 300, isOver);
    say(subject, "met again", { seconds, pods: subject.now.pods });
    expect(subject.now.pods).toBeLessThanOrEqual(4);
  },
);
