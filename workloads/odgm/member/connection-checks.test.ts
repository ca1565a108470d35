import { expect, it } from "@jest/globals";

import { ConnectionTarget } from "#api/gen/oaas-admin_pb.ts";

import type { Time } from "../base/timers.ts";
import { ConnectionChecks, type CheckedTarget } from "./connection-checks.ts";

const FUNCTION = { target: ConnectionTarget.FUNCTION, address: "f.shop.svc:80" };

/** Attempts end within the second in which they began, unless `isHanging` is set. */
function bed(targets: CheckedTarget[] = [FUNCTION]) {
  const state = { nowMs: 0, error: undefined as string | undefined, attempts: 0, isHanging: false };
  const running: (() => void)[] = [];
  let tick = () => {};
  const every = (_ms: number, run: () => void) => ((tick = run), () => {});
  const time = { clock: { monotonicMs: () => state.nowMs }, timers: { every } } as unknown as Time;
  const checks = new ConnectionChecks(
    time,
    () => targets,
    (_address, done) => {
      state.attempts += 1;
      running.push(() => done(state.error));
    },
  );
  const pass = (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      state.nowMs += 1000;
      tick();
      while (!state.isHanging && running.length > 0) running.shift()?.();
    }
  };
  return { state, checks, pass };
}

it("reports a new target until it has accepted a connection", () => {
  const { state, checks, pass } = bed();
  expect(checks.failing).toEqual([{ ...FUNCTION, error: "", lasting: false }]);
  state.error = "ECONNREFUSED";
  pass(2);
  expect(checks.failing).toEqual([{ ...FUNCTION, error: "ECONNREFUSED", lasting: false }]);
  state.error = undefined;
  pass(1);
  expect(checks.failing).toEqual([]);
});

it("reports a target that has worked only once its failure lasts", () => {
  const { state, checks, pass } = bed();
  pass(1);
  state.error = "ETIMEDOUT";
  pass(44);
  expect(checks.failing).toEqual([]);
  pass(1);
  expect(checks.failing).toEqual([{ ...FUNCTION, error: "ETIMEDOUT", lasting: true }]);
});

it("tries a healthy target and a sleeping function twice a minute", () => {
  const healthy = bed();
  const asleep = bed([{ ...FUNCTION, maySleep: true }]);
  asleep.state.error = "ECONNREFUSED";
  for (const one of [healthy, asleep]) one.pass(600);
  expect([healthy.state.attempts, asleep.state.attempts]).toEqual([20, 20]);
});

it("makes few attempts at once, and reaches every target of a large grid", () => {
  const targets = Array.from({ length: 2000 }, (_, at) => ({ ...FUNCTION, address: `f${at}:80` }));
  const { state, checks, pass } = bed(targets);
  state.isHanging = true;
  pass(3);
  expect(state.attempts).toBe(4);
  state.isHanging = false;
  pass(1);
  expect([state.attempts, checks.failing]).toEqual([2000, []]);
});
