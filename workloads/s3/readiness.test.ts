import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { GATEWAY, gatewayKey } from "#workloads/core/s3/layout/entries.ts";
import { silentLogger as log } from "#workloads/platform/index.ts";

import { CHECK_INTERVAL_MS, Readiness, SILENCE_MS } from "./readiness.ts";
import { Site } from "./store/testing/site.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function start(site: Site, passphrase?: string) {
  const { admin, segments } = site.start();
  segments.keyCheck = passphrase;
  const readiness = new Readiness(admin, log);
  const causeAfter = async (ms: number): Promise<string | undefined> => {
    await jest.advanceTimersByTimeAsync(ms);
    return readiness.problem?.cause;
  };
  return { admin, segments, readiness, causeAfter };
}

it("is ready once an empty index answers, and writes nothing to it", async () => {
  const site = new Site();
  const { readiness, causeAfter } = start(site, "right");
  expect(readiness.problem?.cause).toBe("Index");
  expect(await causeAfter(3 * SILENCE_MS)).toBeUndefined();
  expect(site.index.entries()).toEqual([]);
});

it.each(["fails", "hangs"])("outlasts an election, but not an index that %s", async (how) => {
  const site = new Site();
  const { admin, causeAfter } = start(site);
  await admin.initialize();
  await causeAfter(SILENCE_MS - CHECK_INTERVAL_MS);
  const answer = Promise.withResolvers<"unavailable">();
  site.index.intercept = () => answer.promise;
  if (how === "fails") answer.resolve("unavailable");
  expect(await causeAfter(SILENCE_MS / 2)).toBeUndefined();
  expect(await causeAfter(SILENCE_MS)).toBe("Index");
  delete site.index.intercept;
  answer.resolve("unavailable");
  expect(await causeAfter(2 * CHECK_INTERVAL_MS)).toBeUndefined();
});

it.each(["wrong", undefined])("with the passphrase %s, it sheds its clients", async (given) => {
  const site = new Site();
  const first = start(site, "right");
  await first.admin.initialize();
  await first.causeAfter(CHECK_INTERVAL_MS);
  const { segments, readiness, causeAfter } = start(site, given);
  const keepsConnection = (): boolean => {
    const response = new ServerResponse(new IncomingMessage(new Socket()));
    response.shouldKeepAlive = true;
    readiness.shedding(() => undefined)(response.req, response);
    return response.shouldKeepAlive;
  };
  expect([await causeAfter(2 * SILENCE_MS), keepsConnection()]).toEqual(["Passphrase", false]);
  segments.keyCheck = "right";
  expect([await causeAfter(CHECK_INTERVAL_MS), keepsConnection()]).toEqual([undefined, true]);
});

it("is not ready while it alone reaches no target", async () => {
  const site = new Site();
  const [first, second] = [start(site), start(site)];
  await first.admin.initialize();
  const causesWith = async (...failedProbes: readonly number[]): Promise<unknown> => {
    [first.segments.failedProbes, second.segments.failedProbes] = failedProbes;
    const passed = site.pass(2 * SILENCE_MS);
    await jest.advanceTimersByTimeAsync(CHECK_INTERVAL_MS);
    await passed;
    return [await first.causeAfter(CHECK_INTERVAL_MS), second.readiness.problem?.cause];
  };
  expect(await causesWith(1, 0)).toEqual([undefined, undefined]);
  expect(await causesWith(9, 0)).toEqual(["Targets", undefined]);
  expect(await causesWith(9, 9)).toEqual([undefined, undefined]);
});

it.each([
  { skewMs: -120_000, isAlive: true, cause: "Targets" },
  { skewMs: 3_600_000, isAlive: false, cause: undefined },
])("compares no clock with that of its witness: %j", async ({ skewMs, isAlive, cause }) => {
  const site = new Site();
  const { admin, segments, causeAfter } = start(site);
  await admin.initialize();
  segments.failedProbes = 9;
  for (let beat = 1; beat <= 10; beat += 1) {
    const sentMs = site.nowMs() + skewMs;
    const value = GATEWAY.encode({ beat, segments: [], short: false, reachesTarget: true, sentMs });
    const set = isAlive || beat <= 2 ? [{ key: gatewayKey("witness"), value }] : [];
    await site.index.commit({ conditions: [], set, remove: [] });
    const passed = site.pass(SILENCE_MS);
    await causeAfter(CHECK_INTERVAL_MS);
    await passed;
  }
  expect(await causeAfter(CHECK_INTERVAL_MS)).toBe(cause);
});
