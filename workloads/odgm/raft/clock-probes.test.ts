import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import { GroupHost } from "./host.ts";
import { TestGrid } from "./testing/grid.ts";

const [A, B] = ["a", "b"] as MemberId[] as [MemberId, MemberId];

it.each([
  { peer: "answers", others: [B], want: [true, false, false] },
  { peer: "gives no reading", others: [B], want: [true, false, false] },
  { peer: "is down", others: [B], want: [true, true, false] },
  { peer: "is not a member", others: [], want: [false, false, false] },
])("a new member's wait for a peer that $peer is $want", async ({ peer, others, want }) => {
  const grid = new TestGrid(seededRng(1));
  grid.clockErrorsMs.set(A, 0);
  if (peer === "answers") grid.clockErrorsMs.set(B, 0);
  if (peer !== "is down") grid.start(B);
  const { world } = grid.start(A).host;
  const { clockProbes } = new GroupHost(A, { ...world, otherMembers: () => others });
  const seen = [clockProbes.isAwaited];
  for (const ms of [1_000, 10_000]) {
    await grid.time.pass(ms);
    seen.push(clockProbes.isAwaited);
  }
  expect(seen).toEqual(want);
  expect(clockProbes.isDoubted).toBe(peer === "is down");
});

it("waits from its first generation on, and holds calls only until its peers have failed", async () => {
  const grid = new TestGrid(seededRng(1));
  grid.clockErrorsMs.set(A, 0);
  const generation: { others?: readonly MemberId[] } = {};
  const { world } = grid.start(A).host;
  const { clockProbes } = new GroupHost(A, { ...world, otherMembers: () => generation.others });
  await grid.time.pass(60_000);
  generation.others = [B];
  expect([clockProbes.isAwaited, clockProbes.isImminent]).toEqual([true, true]);
  await grid.time.pass(3_000);
  expect([clockProbes.isAwaited, clockProbes.isImminent]).toEqual([true, false]);
});
