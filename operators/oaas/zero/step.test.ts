import { describe, expect, it } from "@jest/globals";

import { DRAIN_MS, planStep, type Caller, type Sleeper, type Step } from "./step.ts";

const IDLE_MS = 300_000;
const NOW = 1_000_000;
const quiet = { kind: "reported", fromMs: 0, untilMs: NOW, usedAtMs: undefined } as const;
const idle: Sleeper = {
  idleMs: IDLE_MS,
  closedAtMs: undefined,
  replicas: 2,
  isSettled: true,
  readyAtMs: 0,
  callers: [quiet],
};
const closed = { closedAtMs: NOW - DRAIN_MS };
const asleep = { ...closed, replicas: 0, readyAtMs: undefined };
const beside = (caller: Caller) => ({ callers: [quiet, caller] });
const used = (agoMs: number) => beside({ ...quiet, usedAtMs: NOW - agoMs });
const unknown = beside({ kind: "unknown" });
const restarted = beside({ ...quiet, fromMs: NOW - 1 });

describe("planStep", () => {
  it.each<[string, Partial<Sleeper>, Step | undefined]>([
    ["never called", {}, "close"],
    ["idle for the whole time", used(IDLE_MS), "close"],
    ["idle for less", used(IDLE_MS - 1), undefined],
    ["a report is missing", unknown, undefined],
    ["no caller is known", { callers: [] }, undefined],
    ["a caller has restarted", restarted, undefined],
    ["a young pod", { readyAtMs: NOW - 1 }, undefined],
    ["a rollout", { isSettled: false }, undefined],
    ["closed, all have reported since", closed, "stop"],
    [
      "closed, an early report",
      { ...closed, ...beside({ ...quiet, untilMs: NOW - 1 }) },
      undefined,
    ],
    ["closed, a call", { ...closed, ...used(0) }, "open"],
    ["closed, a report is missing", { ...closed, ...unknown }, "open"],
    ["asleep, a call waits", { ...asleep, ...used(0) }, "start"],
    ["asleep, a call gave up", { ...asleep, ...used(1_000) }, "start"],
    ["asleep, the old call reported late", { ...asleep, ...used(IDLE_MS - 4_000) }, undefined],
    ["asleep, closed by a fast clock", { ...asleep, ...used(0), closedAtMs: 2 * NOW }, "start"],
    ["asleep, a new operator", { ...asleep, ...unknown }, undefined],
    ["asleep, a new caller", { ...asleep, ...restarted }, undefined],
    ["asleep, a lost caller", { ...asleep, ...beside({ kind: "lost" }) }, "start"],
    ["waking, no pod is ready", { ...asleep, ...used(0), replicas: 1 }, undefined],
    ["woken by an edit", { ...closed, readyAtMs: NOW }, "open"],
  ])("%s", (_name, given, want) => {
    expect(planStep({ ...idle, ...given })).toBe(want);
  });
});
