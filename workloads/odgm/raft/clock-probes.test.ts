import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import type { ClockGate } from "./clock-probes.ts";
import { GroupHost } from "./host.ts";
import { TestGrid } from "./testing/grid.ts";

const [A, B] = ["a", "b"] as MemberId[] as [MemberId, MemberId];

const PURPOSES = ["call", "timer", "merge", "proposal", "loneProposal", "removal"] as const;
const ALL = "call timer merge proposal removal";

/** The purposes for which the gate gives no time. */
function waiting(gate: ClockGate): string {
  return PURPOSES.filter((purpose) => gate.timeFor(purpose) === undefined).join(" ");
}

it.each([
  { peer: "answers", others: [B], want: [ALL, "", ""] },
  { peer: "gives no reading", others: [B], want: [ALL, "", ""] },
  { peer: "disagrees", others: [B], want: [ALL, ALL, "removal"] },
  { peer: "is down", others: [B], want: [ALL, "timer merge proposal removal", "proposal removal"] },
  { peer: "is not a member", others: [], want: ["proposal", "proposal", "proposal"] },
])("a new member whose peer $peer holds back $want", async ({ peer, others, want }) => {
  const grid = new TestGrid(seededRng(1));
  grid.clockErrorsMs.set(A, 0);
  if (peer === "answers") grid.clockErrorsMs.set(B, 0);
  if (peer === "disagrees") grid.clockErrorsMs.set(B, 3_600_000);
  if (peer !== "is down") grid.start(B);
  const { world } = grid.start(A).host;
  const { clockProbes } = new GroupHost(A, { ...world, otherMembers: () => others });
  const seen = [waiting(clockProbes)];
  for (const ms of [2_500, 10_000]) {
    await grid.time.pass(ms);
    seen.push(waiting(clockProbes));
  }
  expect(seen).toEqual(want);
  expect(clockProbes.timeFor("call")).toBe(grid.trueMs);
});

it("waits from its first generation on, and holds calls only until its peers have failed", async () => {
  const grid = new TestGrid(seededRng(1));
  grid.clockErrorsMs.set(A, 0);
  const generation: { others?: readonly MemberId[] } = {};
  const { world } = grid.start(A).host;
  const { clockProbes } = new GroupHost(A, { ...world, otherMembers: () => generation.others });
  await grid.time.pass(60_000);
  generation.others = [B];
  expect(waiting(clockProbes)).toBe(ALL);
  await grid.time.pass(3_000);
  expect(waiting(clockProbes)).toBe("timer merge proposal removal");
});
