import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ReportedRuns, RunsReport } from "#api/workload/oaas/programs/gateway-runs.ts";
import { RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { failingCallsOf } from "#controllers/objects/index.ts";
import { KINDS, Manager, sleep } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { GatewayRules } from "./gateway-rules.ts";

const ROUND_MS = 17_000;
const TAX = { namespace: "shop", cls: "shop.Cart", fn: "tax", revision: "", crashCause: "" };
const FAILING = { reason: "FailureRate", message: "calls of shop.Cart.tax fail often" };

let clock: ReturnType<typeof fakeWorld>["clock"];
let server: FakeApiServer;
let answers: Record<string, RunsReport | Error>;
let operator: ReturnType<typeof startOperator>;

function report(failed: number, runs: number, more: Partial<ReportedRuns> = {}): RunsReport {
  return { startedAtMs: 1, versions: [{ ...TAX, failed, runs, ...more }] };
}

function startOperator() {
  const log = memoryLogger();
  const world = { cluster: server, logger: log, clock, timers: clock, rng: seededRng(1) };
  const manager = new Manager({ name: "operator", identity: "pod-0", ...world });
  const stopping = new AbortController();
  const askRuns = jest.fn(async (address: string) => {
    await sleep(clock, 1_000, stopping.signal);
    const answer = answers[address.replace(/:.*/, "")];
    if (answer instanceof Error) throw answer;
    return answer;
  });
  const rules = new GatewayRules({
    manager,
    namespace: "oaas-system",
    clusterUid: "uid",
    caBundle: () => "CA",
    ask: () => Promise.resolve({ digests: [] }),
    askRuns,
    timers: clock,
    log,
  });
  const passes = jest.spyOn(rules, "gatewayFaults");
  manager.add(classRuntimeController({ systemNamespace: "oaas-system" }, undefined, rules));
  const running = manager.run(stopping.signal);
  const stop = async (): Promise<void> => {
    stopping.abort();
    await clock.advance(40_000);
    await running;
  };
  return { askRuns, passes, stop };
}

async function conditionAfter(waitMs: number) {
  await clock.advance(waitMs);
  return failingCallsOf(server.read(RUNTIMES, { namespace: "shop", name: "cart" }));
}

beforeEach(async () => {
  ({ clock } = fakeWorld());
  server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION] });
  answers = {};
  for (const name of ["a", "b", "older"]) {
    const key = { namespace: "oaas-system", name };
    const metadata = { ...key, labels: { "app.kubernetes.io/name": "gateway" } };
    server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", metadata });
    const conditions = [{ type: "Ready", status: "True" }];
    const status = { phase: "Running", podIP: name, conditions };
    server.userPatch(KINDS.Pod, key, { status }, "status", "kubelet");
  }
  for (const namespace of ["shop", "other"]) {
    const metadata = { namespace, name: "cart" };
    const spec = { class: "shop.Cart", addons: [] };
    const runtime = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata, spec };
    server.userApply(CLASS_RUNTIME, runtime);
  }
  operator = startOperator();
  await clock.advance(5_000);
});

afterEach(() => operator.stop());

it.each([
  ["failures on two gateways", { a: report(3, 3), b: report(2, 2) }, "FailureRate"],
  ["a crash", { a: report(1, 1, { crashCause: "blocked" }) }, "Crashing"],
  ["a small share of all calls", { a: report(5, 5), b: report(0, 95) }, undefined],
  ["a replaced version", { a: report(5, 5, { revision: "old" }) }, undefined],
  ["another namespace", { a: report(5, 5, { namespace: "other" }) }, undefined],
])("judges %s for a class without data", async (_name, reports, reason) => {
  answers = reports;
  expect((await conditionAfter(ROUND_MS))?.reason).toBe(reason);
});

it("reports an overload at a gateway only while that reports it", async () => {
  const overloaded = [{ namespace: "shop", collection: "shop.Cart", function: "tax" }];
  answers = { a: { ...report(0, 9), overloaded } };
  expect(await conditionAfter(ROUND_MS)).toMatchObject({ status: "True", reason: "Overloaded" });
  answers = { a: new Error("no answer") };
  expect(await conditionAfter(ROUND_MS)).toBeUndefined();
});

it("polls slowly, and wakes only a runtime whose faults change", async () => {
  const { passes, askRuns } = operator;
  passes.mockClear();
  answers = { a: report(9, 9), b: report(0, 9, { namespace: "other" }) };
  expect(await conditionAfter(ROUND_MS)).toMatchObject(FAILING);
  expect(passes).not.toHaveBeenCalledWith("other", "shop.Cart");

  jest.clearAllMocks();
  answers = { a: report(3, 100) };
  expect(await conditionAfter(2 * ROUND_MS)).toMatchObject(FAILING);
  expect(passes).not.toHaveBeenCalled();
  expect(askRuns).toHaveBeenCalledTimes(6);

  answers = { a: report(0, 100) };
  expect(await conditionAfter(ROUND_MS)).toBeUndefined();
});

it("keeps a fault over the restart of a gateway, until its counts are too old", async () => {
  for (const a of [report(9, 9), new Error("refused"), { startedAtMs: 2, versions: [] }]) {
    answers = { a };
    expect(await conditionAfter(4 * ROUND_MS)).toMatchObject(FAILING);
  }
  expect(await conditionAfter(12 * ROUND_MS)).toBeUndefined();
});

it.each([9, 0])(
  "a new leader keeps the condition only if %i failures justify it",
  async (failed) => {
    answers = { a: report(9, 9) };
    const before = await conditionAfter(ROUND_MS);
    expect(before).toMatchObject(FAILING);
    await operator.stop();
    answers = { a: report(failed, 9) };
    operator = startOperator();
    expect(await conditionAfter(ROUND_MS)).toEqual(failed > 0 ? before : undefined);
  },
);
