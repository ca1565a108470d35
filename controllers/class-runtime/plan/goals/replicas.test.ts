import { describe, expect, it } from "@jest/globals";

import type { CallFigures } from "./figures.ts";
import { pacesOf } from "./class-goals.ts";
import type { PodState, ReplicaInput, ReplicaMemory } from "./replicas.ts";
import { decideReplicas } from "./replicas.ts";

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const START = 100 * 60 * MINUTE;
const slow: CallFigures = { okRps: 80, failedRps: 0, slowRps: 80, latencyMs: 400, inFlight: 30 };
const fast: CallFigures = { okRps: 80, failedRps: 0, slowRps: 0, latencyMs: 50, inFlight: 4 };

function given(change: Partial<ReplicaInput> = {}): ReplicaInput {
  return {
    nowMs: START,
    goals: { latencyMs: 100, throughputRps: undefined, availability: undefined },
    seen: slow,
    pods: 2,
    state: { kind: "Steady", sinceMs: 0 },
    min: 1,
    max: 10,
    ...pacesOf(undefined),
    ...change,
  };
}

/** Runs a decision every 15 seconds with constant metrics. Pods follow each decision at once. */
function over(seconds: number, before: ReplicaMemory, change: Partial<ReplicaInput> = {}) {
  let memory = before;
  let last = decideReplicas(memory, given(change));
  for (let at = 0; at <= seconds; at += 15) {
    const nowMs = (change.nowMs ?? START) + at * SECOND;
    const pods = memory.target ?? 2;
    last = decideReplicas(memory, given({ pods, ...change, nowMs }));
    memory = last.memory;
  }
  return last;
}

describe("pods of a function that misses its goal", () => {
  it("double after 30 seconds, not before", () => {
    expect(over(15, { target: 2 }).memory.target).toBe(2);
    const { memory, why } = over(30, { target: 2 });
    expect(memory).toMatchObject({ target: 4, trial: { pods: 2 }, limit: { pods: 2, okRps: 80 } });
    expect(why).toBe("p95 400 ms, goal 100 ms, 100 % of calls late with 2 pods");
  });

  it("grow by as much as the goal is missed", () => {
    const a = { ...slow, slowRps: 10, latencyMs: 120 };
    expect(over(30, { target: 5 }, { pods: 5, seen: a }).memory.target).toBe(6);
  });

  it("follow what the user says of both directions", () => {
    const paces = pacesOf({ stabilitySeconds: 60, maxDeltaPercent: 30 });
    expect(over(45, { target: 4 }, { pods: 4, ...paces }).memory.target).toBe(4);
    expect(over(60, { target: 4 }, { pods: 4, ...paces }).memory.target).toBe(5);
    const rests = pacesOf({ cooldownSeconds: 600 });
    const changed = { target: 2, changedMs: START - 5 * MINUTE };
    expect(over(60, changed, rests).memory.target).toBe(2);
    expect(over(300, changed, rests).memory.target).toBe(4);
  });

  it("stay within the bounds, and status says that they are the reason", () => {
    expect(over(30, { target: 2 }, { max: 3 }).memory.target).toBe(3);
    const full = over(300, { target: 3 }, { pods: 3, max: 3 });
    expect(full.memory.target).toBe(3);
    expect(full.why).toMatch(/; 3 pods are the most that it may have$/);
    expect(over(300, { target: 9 }, { min: 2, max: 2 }).memory.target).toBe(2);
    expect(decideReplicas({ target: 1 }, given({ min: 4 })).memory.target).toBe(4);
  });

  it("count from those that an autoscaler has added", () => {
    expect(over(30, { target: 2 }, { pods: 6 }).memory.target).toBe(10);
  });

  it("are not counted as fast because calls fail", () => {
    const failing = { okRps: 10, failedRps: 10, slowRps: 0, latencyMs: 5, inFlight: 1 };
    const { why, memory } = over(30, { target: 2 }, { seen: failing });
    expect(memory.target).toBe(3);
    expect(why).toContain("50 % of calls late, 50 % failed");
  });
});

describe("a step up", () => {
  const changedMs = START - 3 * MINUTE;
  const trial = { pods: 2, sinceMs: changedMs, okRps: 80, latencyMs: 400 };

  it("that brought nothing is taken back, and not repeated at the same load", () => {
    const back = decideReplicas({ target: 4, changedMs, trial }, given({ pods: 4 }));
    expect(back.memory).toMatchObject({ target: 2, futile: { pods: 2, okRps: 80 } });
    expect(back.why).toMatch(/; 4 pods instead of 2 did not help$/);
    const later = over(50 * 60, back.memory, { nowMs: START + MINUTE });
    expect(later.memory.target).toBe(2);
    expect(later.why).toMatch(/; more than 2 pods did not help$/);
    const busier = { ...slow, okRps: 130 };
    expect(over(120, back.memory, { nowMs: START + 2 * MINUTE, seen: busier }).memory.target).toBe(
      4,
    );
  });

  it("that doubled the pods for a sixth more calls is taken back", () => {
    const seen = { ...slow, okRps: 93, latencyMs: 345 };
    expect(over(30, { target: 4, changedMs, trial }, { seen }).memory.target).toBe(2);
  });

  it("of one pod in sixteen stays if that pod does its share", () => {
    const before = { target: 17, changedMs, trial: { ...trial, pods: 16 } };
    const after = (okRps: number) => over(30, before, { max: 17, seen: { ...slow, okRps } });
    expect([after(85).memory.target, after(80).memory.target]).toEqual([17, 16]);
  });

  it("that leaves room for more is taken back if its gain may be noise", () => {
    const before = { target: 17, changedMs, trial: { ...trial, pods: 16 } };
    expect(over(30, before, { max: 40, seen: { ...slow, okRps: 85 } }).memory.target).toBe(16);
  });

  it("that was taken back does not block steps from fewer pods", () => {
    const futile = { pods: 8, okRps: 80, sinceMs: START - MINUTE };
    expect(over(30, { target: 2, futile }).memory.target).toBe(4);
  });

  it("is not repeated while every call fails", () => {
    const seen = { okRps: 0, failedRps: 10, slowRps: 0 };
    for (const minutes of [5, 7, 30]) {
      expect(over(minutes * 60, { target: 2 }, { seen }).memory.target).toBe(2);
    }
  });

  it("that helped stays, and another one follows", () => {
    const seen = { ...slow, okRps: 160 };
    expect(over(30, { target: 4, changedMs, trial }, { pods: 4, seen }).memory.target).toBe(8);
  });

  it("waits until its effect can be measured", () => {
    const recent = { target: 4, changedMs: START - 30 * SECOND, trial };
    expect(over(15, recent, { pods: 4 }).why).toMatch(/waiting for the effect of 4 pods$/);
  });

  it("whose pods do not start is taken back", () => {
    const state: PodState = { kind: "Starting" };
    const early = { target: 4, changedMs: START - MINUTE, trial };
    expect(decideReplicas(early, given({ pods: 4, state })).memory.target).toBe(4);
    const late = decideReplicas({ ...early, changedMs: START - 4 * MINUTE }, given({ state }));
    expect(late.memory.target).toBe(2);
    expect(late.why).toMatch(/calls late; the pods above 2 did not start$/);
  });
});

describe("pods that have little to do", () => {
  it("go slowly: after three minutes, by 30 percent, and one by one without experience", () => {
    const limit = { pods: 2, sinceMs: START - MINUTE, okRps: 80 };
    expect(over(165, { target: 10 }, { pods: 10, seen: fast }).memory.target).toBe(10);
    expect(over(180, { target: 10, limit }, { pods: 10, seen: fast }).memory.target).toBe(7);
    expect(over(180, { target: 10 }, { pods: 10, seen: fast }).memory.target).toBe(9);
    expect(over(180, { target: 2 }, { seen: fast }).memory.target).toBe(1);
  });

  it("stay where fewer have missed the goal at this load", () => {
    const limit = { pods: 2, sinceMs: START - 10 * MINUTE, okRps: 80 };
    expect(over(600, { target: 3, limit }, { pods: 3, seen: fast }).memory.target).toBe(3);
  });

  it("outlast a lull for half an hour after a miss, unless the load has nearly gone", () => {
    const memory = { target: 3, limit: { pods: 2, sinceMs: START, okRps: 80 } };
    const after = (minutes: number, okRps: number) =>
      over(minutes * 60, memory, { seen: { ...fast, okRps } }).memory.target;
    expect(after(30, 40)).toBe(3);
    expect(after(34, 40)).toBe(2);
    expect(after(4, 20)).toBe(2);
  });
});

describe("nothing changes", () => {
  it.each<{ readonly name: string; readonly change: Partial<ReplicaInput>; readonly why: string }>([
    { name: "without figures", change: { seen: undefined }, why: "no figures" },
    {
      name: "when a figure is missing",
      change: { seen: { latencyMs: 900 } },
      why: "latency unknown, goal 100 ms",
    },
    {
      name: "during a rollout",
      change: { state: { kind: "Frozen", why: "another version is being rolled out" } },
      why: "p95 400 ms, goal 100 ms, 100 % of calls late; another version is being rolled out",
    },
    {
      name: "while pods start",
      change: { state: { kind: "Starting" } },
      why: "p95 400 ms, goal 100 ms, 100 % of calls late; pods are starting",
    },
  ])("$name", ({ change, why }) => {
    const wish = { pods: 4, sinceMs: START - MINUTE };
    const decision = over(600, { target: 3, wish }, change);
    expect(decision).toMatchObject({ memory: { target: 3 }, why });
    // An earlier wish to scale no longer counts once figures are available again.
    expect(decision.memory.wish).toBeUndefined();
  });

  it("by a single bad measurement", () => {
    const wish = decideReplicas({ target: 2 }, given()).memory;
    const calm = decideReplicas(wish, given({ nowMs: START + 15 * SECOND, seen: fast })).memory;
    expect(decideReplicas(calm, given({ nowMs: START + 30 * SECOND })).memory.target).toBe(2);
  });
});
