// Tests when the API server is asked for its metrics API, and which runtimes are requeued after a
// change.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import type { Reader } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";

import { Measurements } from "./measurements.ts";

const MINUTE_MS = 60_000;
let stop = (): void => undefined;

beforeEach(() => void jest.useFakeTimers());

afterEach(() => {
  stop();
  jest.useRealTimers();
});

function started(mode: "Observe" | "Enforce") {
  const state = { asked: 0, hasApi: false, woken: [] as string[] };
  const runtime = {
    metadata: { namespace: "shop", name: "cart" },
    spec: { enforcement: { mode }, requirements: { latencyMs: 50 }, functions: [{ name: "add" }] },
  };
  const reader = { list: () => [runtime], get: () => undefined };
  const measurements = new Measurements({
    reader: reader as unknown as Reader,
    prometheusUrl: undefined,
    findMetricsApi: () => {
      state.asked += 1;
      return Promise.resolve(state.hasApi);
    },
    readSecret: () => Promise.resolve(undefined),
    nowMs: () => Date.now(),
    log: memoryLogger(),
  });
  stop = measurements.start(({ name }) => state.woken.push(name));
  return { state, measurements };
}

it("asks once while no goal is enforced", async () => {
  const { state, measurements } = started("Observe");
  await jest.advanceTimersByTimeAsync(10 * MINUTE_MS);
  expect(state.asked).toBe(1);
  expect(measurements.hasMetricsApi()).toBe(false);
});

it("wakes an enforced runtime when a metrics API is installed, also without Prometheus", async () => {
  const { state, measurements } = started("Enforce");
  await jest.advanceTimersByTimeAsync(MINUTE_MS);
  Object.assign(state, { hasApi: true, woken: [] });
  await jest.advanceTimersByTimeAsync(MINUTE_MS);
  expect(measurements.hasMetricsApi()).toBe(true);
  expect(state.woken).toEqual(["cart"]);
});
