// Measures how long a group has no leader when its leader vanishes without closing a connection.
// The hosts run under one virtual clock, with links and disks as slow as those of a loaded machine.
import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { DEFAULT_SETTINGS, type GroupId, type MemberId } from "#workloads/core/grid/raft/index.ts";

import { DEFAULT_GROUP_SETTINGS, type Group } from "./group.ts";
import { TestGrid, type GridDelays } from "./testing/grid.ts";
import { Words } from "./testing/words.ts";

const ABC = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];
const [A, B, C] = ABC;
const RUNS = 60;
const ELECTION_MS = DEFAULT_SETTINGS.electionTicks * DEFAULT_SETTINGS.tickMs;

/** Milliseconds from the leader's failure until a successor has committed an entry of its term. */
async function vacancy(seed: number, delays: GridDelays): Promise<number> {
  const rng = seededRng(seed);
  const grid = new TestGrid(rng, undefined, delays);
  const { time } = grid;
  const groups = new Map<MemberId, Group>();
  for (const id of ABC) {
    // Start the members at random offsets, so that their ticks are not in step.
    await time.pass(Math.floor(rng.next() * DEFAULT_SETTINGS.tickMs));
    const { host } = grid.start(id);
    const wanted = { generation: 1n, members: ABC };
    const options = { group: 7 as GroupId, name: "words", machine: new Words(), founders: ABC };
    groups.set(id, host.open({ ...options, wanted }));
  }
  const isLed = (by: readonly MemberId[]): boolean =>
    by.some((id) => groups.get(id)?.isLeading === true);
  await time.until(() => isLed([A]), "led by who shall lead");
  await time.pass(1_000 + Math.floor(rng.next() * ELECTION_MS));
  grid.isolate(A, true);
  const sinceMs = time.nowMs;
  await time.until(() => isLed([B, C]), "led by another one");
  return time.nowMs - sinceMs;
}

describe("a leader that vanishes", () => {
  it.each([
    { linkMs: 1, diskMs: 1 },
    { linkMs: 20, diskMs: 40 },
    { linkMs: 60, diskMs: 100 },
  ])("is replaced by the first election, links $linkMs ms, disks $diskMs ms", async (delays) => {
    const { linkMs, diskMs } = delays;
    // The work is two requests with their replies and the first entry on the links, and the term,
    // the vote and the entry on disk.
    const workMs = 6 * linkMs + 3 * diskMs;
    for (let seed = 1; seed <= RUNS; seed += 1) {
      const ms = await vacancy(seed, delays);
      expect({ seed, isFirst: ms <= 2 * ELECTION_MS + workMs }).toEqual({ seed, isFirst: true });
    }
  });
});

describe("the preferred leader at its start", () => {
  function open(grid: TestGrid, id: MemberId, leaseReads = false): Group {
    const wanted = { generation: 1n, members: ABC };
    const raft = { ...DEFAULT_GROUP_SETTINGS.raft, leaseReads };
    const options = { group: 7 as GroupId, name: "words", machine: new Words(), founders: ABC };
    return grid.start(id).host.open({ ...options, wanted, settings: { raft } });
  }

  it.each([
    { leaseReads: false, isElected: true },
    { leaseReads: true, isElected: false },
  ])("campaigns without a timeout after all have restarted: %j", async (given) => {
    const grid = new TestGrid(seededRng(1));
    const [before] = ABC.map((id) => open(grid, id, given.leaseReads));
    await grid.time.until(() => before?.isLeading === true, "led by the preferred leader");
    await grid.time.pass(ELECTION_MS);
    for (const member of grid.members.values()) member.kill();
    // The others grant their votes at once, as replicas whose lease promises have expired would.
    const [after] = ABC.map((id) => open(grid, id, given.leaseReads && id === A));
    await grid.time.pass(ELECTION_MS / 2);
    expect(after?.isLeading).toBe(given.isElected);
  });

  it("begins no term while another member leads", async () => {
    const grid = new TestGrid(seededRng(1));
    const others = [B, C].map((id) => open(grid, id));
    await grid.time.until(() => others.some((one) => one.isLeading), "led by another one");
    const term = others[0]?.view().term;
    const late = open(grid, A);
    await grid.time.until(() => late.leader !== undefined, "it follows");
    expect([late.isLeading, late.view().term]).toEqual([false, term]);
  });
});
