// A goal that is kept: a function whose pods serve four calls at a time gets more of them when its load
// grows, until its calls are as fast as wanted. Without Prometheus nothing changes.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { condition, eventually, waitCondition } from "./support/kube.ts";
import type { ClusterPrometheus } from "./support/prometheus.ts";
import { startClusterPrometheus } from "./support/prometheus.ts";
import type { World } from "./support/world.ts";
import { openWorld } from "./support/world.ts";

const CLASS = "goals.Worker";
const GOAL_MS = 200;
/** Four calls at a time, 50 ms each: 80 calls per second and pod. */
const WORK = `
let free = 4;
const waiting = [];
const next = () => {
  if (free === 0 || waiting.length === 0) return;
  free -= 1;
  const response = waiting.shift();
  setTimeout(() => { free += 1; response.end("done"); next(); }, 50);
};
require("node:http").createServer((request, response) => {
  request.resume();
  waiting.push(response);
  next();
}).listen(8000);`;

let world: World;
let prometheus: ClusterPrometheus;

beforeAll(async () => {
  world = await openWorld("e2e-goals");
  prometheus = await startClusterPrometheus(world);
  await world.kube.patch("environment", "default", { spec: { prometheusUrl: prometheus.url } });
  const deployment = {
    image: "oaas-operator.local/fn-echo:dev",
    command: ["/node", "-e", WORK],
    port: 8000,
    protocol: "Http",
    resources: { requests: { cpu: "100m", memory: "48Mi" } },
  };
  const spec = {
    class: CLASS,
    addons: [],
    templateHint: "Dev",
    functions: [{ name: "work", provision: { deployment } }],
    resolvedClass: { functions: [{ name: "work", stateless: true }] },
    requirements: { latencyMs: GOAL_MS },
    enforcement: { mode: "Enforce" },
  };
  const metadata = { name: "worker" };
  const runtime = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata, spec };
  await world.kube.apply(JSON.stringify(runtime));
  const target = { kind: "classruntime", name: "worker" };
  await waitCondition(world.kube, target, { type: "Ready", status: "True" }, 120_000);
}, 600_000);

afterAll(async () => {
  await world.kube.patch("environment", "default", { spec: { prometheusUrl: null } });
  await world.kube.run("delete", "classruntime", "worker", "--ignore-not-found");
  await prometheus.stop();
  await world.dispose();
}, 300_000);

/** Calls at a steady pace, whether or not the earlier ones have been answered. */
class Load {
  readonly #timer: NodeJS.Timeout;
  /** Newest last. */
  readonly times: { readonly atMs: number; readonly ms: number }[] = [];

  constructor(perSecond: number) {
    let owed = 0;
    let lastMs = performance.now();
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      owed = Math.min(perSecond, owed + ((nowMs - lastMs) * perSecond) / 1_000);
      lastMs = nowMs;
      for (; owed >= 1; owed -= 1) void this.#call();
    }, 10);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Share of the calls of the last seconds that took longer than the goal. */
  lateShare(seconds: number): number {
    const sinceMs = performance.now() - seconds * 1_000;
    const recent = this.times.filter(({ atMs }) => atMs >= sinceMs);
    return recent.length === 0 ? 1 : recent.filter(({ ms }) => ms > GOAL_MS).length / recent.length;
  }

  async #call(): Promise<void> {
    const startedMs = performance.now();
    const { status } = await world.gateway.invoke(CLASS, "work", "").catch(() => ({ status: 0 }));
    const atMs = performance.now();
    this.times.push({ atMs, ms: status === 200 ? atMs - startedMs : Infinity });
  }
}

async function runtime() {
  const [found] = await world.kube.list("classruntimes");
  const nfr = found?.status?.["nfr"] as
    | { readonly summary?: string; readonly applied?: readonly { readonly target: number }[] }
    | undefined;
  return { found, summary: nfr?.summary ?? "", pods: nfr?.applied?.[0]?.target ?? 0 };
}

/** What there is to know when a wait ends in vain. */
async function everything(): Promise<string> {
  const { found } = await runtime();
  const { nfr, conditions } = found?.status ?? {};
  const query = "up or oaas_function_calls_total or oaas_function_over_goal_total";
  const address = `${prometheus.url}/api/v1/query?query=${encodeURIComponent(query)}`;
  const series = await fetch(address).then((answer) => answer.text(), String);
  return `${JSON.stringify({ nfr, conditions }, null, 1)}\n${series}`;
}

it("more load gets more pods, until the goal is met again within five minutes", async () => {
  const easy = new Load(30);
  const isMet = async (): Promise<true | undefined> => {
    const { found } = await runtime();
    return condition(found, "NfrMet")?.status === "True" ? true : undefined;
  };
  await eventually("figures", 120_000, isMet, everything).finally(() => easy.stop());
  expect((await runtime()).pods).toBe(1);
  const startedMs = performance.now();
  const load = new Load(120);
  try {
    await eventually(
      "the goal",
      300_000,
      async () => {
        const { pods } = await runtime();
        return pods > 1 && load.lateShare(20) < 0.05 ? await isMet() : undefined;
      },
      async () => `late now: ${load.lateShare(20)}\n${await everything()}`,
    );
    const { pods, summary } = await runtime();
    const seconds = Math.round((performance.now() - startedMs) / 1_000);
    process.stderr.write(`goals: met again after ${seconds} s with ${pods} pods (${summary})\n`);
    expect(pods).toBeLessThanOrEqual(10);
  } finally {
    load.stop();
  }
}, 500_000);

it("nothing changes while Prometheus is away, and status says so", async () => {
  const { pods } = await runtime();
  await prometheus.stop();
  const target = { kind: "classruntime", name: "worker" };
  const want = { type: "NfrObserved", status: "False", reason: "Unreachable" };
  const found = await waitCondition(world.kube, target, want, 120_000);
  expect(condition(found, "NfrObserved")?.message).toContain(prometheus.url);
  expect(condition(found, "Ready")?.status).toBe("True");
  expect((await runtime()).pods).toBe(pods);
  const [deployment] = await world.kube.list("deployments");
  expect(deployment?.spec?.["replicas"]).toBe(pods);
}, 200_000);
