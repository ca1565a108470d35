// Tests the division of CPU time with readings that the test sets.
import { expect, it } from "@jest/globals";

import { CpuMeter, type Reading } from "./cpu.ts";

/** Each process is its pid, its parent and its CPU time. */
function reading(
  atSeconds: number,
  busySeconds: number,
  ...processes: readonly (readonly [number, number, number])[]
): Reading {
  const times = processes.map(([pid, parent, cpuSeconds]) => ({ pid, parent, cpuSeconds }));
  return { atSeconds, busySeconds, processes: times };
}

it("charges a batch with its descendants, and a cluster with the rest of the machine", () => {
  let now = reading(0, 500);
  const meter = new CpuMeter(() => now);
  const [batch, cluster] = [meter.open(10), meter.open()];
  now = reading(10, 518, [10, 2, 1], [11, 10, 2], [12, 11, 4], [20, 1, 6]);
  expect([batch.cpuSecondsOfLast(10), cluster.cpuSecondsOfLast(10)]).toEqual([7, 11]);
  // The root has waited for its child, whose own child is now an orphan.
  now = reading(11, 518, [10, 2, 3], [12, 1, 4]);
  expect(batch.cpuSecondsOfLast(11)).toBe(7);
  now = reading(20, 526, [10, 2, 8]);
  expect([batch.cpuSecondsOfLast(9), cluster.cpuSecondsOfLast(9)]).toEqual([5, 3]);
  expect(batch.cpuSecondsOfLast(20)).toBe(12);
  batch.close();
  cluster.close();
});
