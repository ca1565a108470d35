import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { EXIT_WAIT_SECONDS, ExitWait, IDLE_MS } from "./exit-wait.ts";

const EXIT_WAIT_MS = EXIT_WAIT_SECONDS * 1000;

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it.each([
  ["waits for a volume", () => true, EXIT_WAIT_MS],
  ["ends its I/O after a while", () => performance.now() <= 2 * IDLE_MS, 3 * IDLE_MS],
  ["does no I/O", () => false, IDLE_MS],
])("endless work that %s is given up in time", async (_what, isBusy, wantMs) => {
  const ended = new ExitWait(EXIT_WAIT_MS, isBusy).for(new Promise(() => undefined));
  const endedAt = ended.then((isDone) => [isDone, performance.now()]);
  await jest.advanceTimersByTimeAsync(2 * EXIT_WAIT_MS);
  expect(await endedAt).toEqual([false, wantMs]);
});

it("ends before the kubelet kills the driver", () => {
  const manifest = readFileSync(join(import.meta.dirname, "../../../config/csi/node.yaml"), "utf8");
  const seconds = Number(/terminationGracePeriodSeconds: (\d+)/.exec(manifest)?.[1]);
  expect(seconds * 1000).toBeGreaterThan(EXIT_WAIT_MS + IDLE_MS);
});
