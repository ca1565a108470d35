import { expect, it } from "@jest/globals";

import { loadOf, planReplicas, withSample, type LoadSample } from "./demand.ts";

const TARGET = { concurrency: 10, min: 2, max: 8 };

/** The pod count after each second of this load. A negative load is a second without reports. */
function counts(start: number, load: readonly number[]): readonly number[] {
  let samples: readonly LoadSample[] = [];
  let replicas = start;
  return load.map((calls, second) => {
    const sample = { atMs: second * 1000, inFlight: Math.max(0, calls), isComplete: calls >= 0 };
    samples = withSample(samples, sample);
    replicas = planReplicas(samples, TARGET, replicas);
    return replicas;
  });
}

const times = (seconds: number, calls: number): number[] => Array<number>(seconds).fill(calls);

it.each<[string, number, readonly number[], number]>([
  ["follows the load upwards", 2, [...times(10, 0), ...times(6, 45)], 5],
  ["stops at max", 2, times(6, 500), 8],
  ["ignores a short burst", 2, [...times(10, 5), 60, ...times(10, 5)], 2],
  ["keeps its pods for a minute", 2, [...times(10, 45), ...times(55, 0)], 5],
  ["then returns to min", 2, [...times(10, 45), ...times(70, 0)], 2],
  ["removes none before it has measured a minute", 6, times(59, 0), 6],
  ["removes none while a caller is silent", 6, [...times(30, 0), -1, ...times(55, 0)], 6],
])("the count %s", (_name, start, load, want) => {
  expect(counts(start, load).at(-1)).toBe(want);
});

it("the count does not follow a load that alternates", () => {
  const load = times(10, 0).flatMap(() => [...times(20, 60), ...times(20, 0)]);
  expect(new Set(counts(2, load))).toEqual(new Set([6]));
});

it("a caller of an older release makes the sum incomplete", () => {
  const old = { kind: "reported", fromMs: 0, untilMs: 0, usedAtMs: 0 } as const;
  const callers = [3, 4].map((inFlight) => ({ ...old, inFlight }));
  expect(loadOf(callers, 0)).toMatchObject({ inFlight: 7, isComplete: true });
  expect(loadOf([...callers, old], 0)).toMatchObject({ inFlight: 7, isComplete: false });
});
