import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { EXIT_WAIT_MS, ExitWait, IDLE_MS, STALL_MS } from "./exit-wait.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it.each([
  ["makes progress", () => performance.now(), EXIT_WAIT_MS],
  ["stalls after a while", () => Math.min(performance.now(), 2 * STALL_MS), 3 * STALL_MS],
  ["does no I/O", () => undefined, IDLE_MS],
])("endless work that %s is given up in time", async (_what, progress, wantMs) => {
  const ended = new ExitWait(progress).for(new Promise(() => undefined));
  const endedAt = ended.then((isDone) => [isDone, performance.now()]);
  await jest.advanceTimersByTimeAsync(2 * EXIT_WAIT_MS);
  expect(await endedAt).toEqual([false, wantMs]);
});

it("ends before the kubelet kills the driver", () => {
  const manifest = readFileSync(join(import.meta.dirname, "../../../config/csi/node.yaml"), "utf8");
  const seconds = Number(/terminationGracePeriodSeconds: (\d+)/.exec(manifest)?.[1]);
  expect(seconds * 1000).toBeGreaterThan(EXIT_WAIT_MS + IDLE_MS);
});
