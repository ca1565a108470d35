// Tests that a group goes on within seconds when disks are slow or hang.
import { describe, expect, it } from "@jest/globals";

import { utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import { TestGrid } from "./testing/grid.ts";
import { Words } from "./testing/words.ts";

const ABC = ["a", "b", "c"] as MemberId[];
const [A, B, C] = ABC as [MemberId, MemberId, MemberId];
const HANGS_MS = 3_600_000;
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

/** A group that the first member leads, and a client that writes to a leader ten times a second. */
async function written(seed: number, members = ABC) {
  const grid = new TestGrid(seededRng(seed));
  const wanted = { generation: 1n, members };
  const groups = members.map((name) => {
    const options = { group: 7 as GroupId, name, machine: new Words(), wanted, founders: members };
    return grid.start(name).host.open(options);
  });
  const outcomes = { open: 0, appliedAtMs: 0, isIdle: false };
  const write = (): void => {
    if (outcomes.isIdle) return;
    grid.time.at(100, write);
    for (const [at, group] of groups.entries()) {
      if (grid.members.get(members[at] ?? A)?.isAlive !== true || !group.isLeading) continue;
      outcomes.open += 1;
      group.propose(utf8Encode("x=1"), ({ kind }) => {
        outcomes.open -= 1;
        if (kind === "applied") outcomes.appliedAtMs = grid.time.nowMs;
      });
    }
  };
  write();
  await grid.time.until(() => outcomes.appliedAtMs > 0, "a first write");
  await grid.time.pass(1_000 + 13 * seed);
  /** The time from now until a write is acknowledged, apart from those that are about to be. */
  const pauseMs = async (): Promise<number> => {
    const sinceMs = grid.time.nowMs;
    await grid.time.until(() => outcomes.appliedAtMs > sinceMs + 10, "a write", 300_000);
    return outcomes.appliedAtMs - sinceMs;
  };
  const hosts = members.flatMap((member) => grid.members.get(member)?.host ?? []);
  return { grid, groups, hosts, outcomes, pauseMs };
}

describe("a leader whose disk hangs", () => {
  it.each(SEEDS)("hands over, and gives each command an outcome (seed %d)", async (seed) => {
    const { grid, groups, hosts, outcomes, pauseMs } = await written(seed);
    grid.disksMs.set(A, HANGS_MS);
    expect(await pauseMs()).toBeLessThan(3_000);
    await grid.time.pass(20_000);
    expect(groups.map(({ isLeading }) => isLeading)).toEqual([false, true, false]);
    expect(hosts.map(({ isStalled }) => isStalled)).toEqual([true, false, false]);
    expect(outcomes.open).toBeLessThan(2);
  });

  it("leads again when its disk has recovered", async () => {
    const { grid, groups, hosts } = await written(1);
    grid.disksMs.set(A, 5_000);
    await grid.time.until(() => groups[1]?.isLeading === true, "a successor");
    grid.disksMs.delete(A);
    await grid.time.until(() => groups[0]?.isLeading === true, "the preferred leader");
    expect(hosts[0]?.isStalled).toBe(false);
  });

  it("does not lead again while its disk is slow, even if the group is idle", async () => {
    const { grid, groups, outcomes } = await written(1);
    grid.disksMs.set(A, 3_000);
    await grid.time.until(() => groups[1]?.isLeading === true, "a successor");
    outcomes.isIdle = true;
    const term = groups[1]?.view().term;
    await grid.time.pass(120_000);
    expect(groups[1]?.view().term).toBe(term);
  });

  it.each([
    { members: ABC, hung: [A], want: [true, false, false] },
    { members: ABC, hung: [A, B], want: [false, false, false] },
    { members: [A, B], hung: [A], want: [false, false] },
    { members: [A], hung: [A], want: [false] },
  ])("restarts only if $members can spare $hung", async ({ members, hung, want }) => {
    const { grid, hosts } = await written(1, members);
    for (const member of hung) grid.disksMs.set(member, HANGS_MS);
    await grid.time.pass(110_000);
    expect(hosts.some(({ needsRestart }) => needsRestart)).toBe(false);
    await grid.time.pass(20_000);
    expect(hosts.map(({ needsRestart }) => needsRestart)).toEqual(want);
  });
});

describe("with equally slow disks", () => {
  it.each([700, 1_100, 3_000, 10_000])("the leader stays at %d ms per sync", async (syncMs) => {
    const { grid, groups, pauseMs } = await written(1);
    const term = groups[0]?.view().term;
    for (const member of ABC) grid.disksMs.set(member, syncMs);
    await grid.time.pass(60_000);
    expect(groups.map((group) => group.view().term)).toEqual([term, term, term]);
    expect(await pauseMs()).toBeLessThanOrEqual(syncMs + 20);
  });

  it.each(SEEDS)("a lost leader is replaced in seconds (seed %d)", async (seed) => {
    const { grid, pauseMs } = await written(seed);
    for (const member of ABC) grid.disksMs.set(member, 700);
    grid.members.get(A)?.kill();
    expect(await pauseMs()).toBeLessThan(8_000);
  });
});

it.each([
  [1, 3_000],
  [3_000, 1],
  [5_000, 5_000],
])("elects a leader with syncs of %d and %d ms", async (bMs, cMs) => {
  const { grid, pauseMs } = await written(1);
  grid.disksMs.set(B, bMs).set(C, cMs);
  grid.members.get(A)?.kill();
  expect(await pauseMs()).toBeLessThan(20 * Math.max(bMs, cMs));
});
