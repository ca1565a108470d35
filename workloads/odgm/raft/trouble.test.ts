// Tests races between the hosts of several members: a replica that was removed and is added again
// before the removal is durable, damage that only the sender of a snapshot finds, and damage at the
// leader of a quiesced group.
import { describe, expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { objectKey } from "#workloads/core/grid/store/index.ts";

import type { Group, WantedGroup } from "./group.ts";
import { keyText } from "./keys.ts";
import { TestGrid } from "./testing/grid.ts";
import { wordOf, Words } from "./testing/words.ts";

const GROUP = 7 as GroupId;
const [A, B, C, D] = ["a", "b", "c", "d"] as unknown as [MemberId, MemberId, MemberId, MemberId];
const ABC = [A, B, C];
const FIRST: WantedGroup = { generation: 1n, members: ABC };

function open(grid: TestGrid, id: MemberId, wanted = FIRST): Group {
  const { host } = grid.members.get(id) ?? grid.start(id);
  const name = `words of ${id}`;
  return host.open({ group: GROUP, name, machine: new Words(), wanted, founders: ABC });
}

/** Three members, the first of which leads and has logged a word. */
async function three(seed: number) {
  const grid = new TestGrid(seededRng(seed));
  const groups = ABC.map((id) => open(grid, id));
  const [leader] = groups;
  assert(leader !== undefined, "there are three");
  await grid.time.until(() => leader.isLeading, "the first one leads");
  leader.propose(utf8Encode("k=v"), () => undefined);
  await grid.time.until(
    () => groups.every(({ state }) => wordOf(state, "k") === "v"),
    "everybody has it",
  );
  return { grid, leader, groups };
}

describe("a replica that was removed just now", () => {
  it("is not held, and comes back with nothing, although the disk still has it all", async () => {
    const { grid, leader, groups } = await three(21);
    const last = groups[2];
    const { host, disk } = grid.members.get(C) ?? {};
    assert(last !== undefined && host !== undefined && disk !== undefined, "it is open");
    for (const group of groups) group.setWanted({ generation: 2n, members: [A, B] });
    await grid.time.until(() => !last.takesPart, "it was let go of");
    last.remove();
    expect(disk.values.has(keyText(objectKey(GROUP, "k")))).toBe(true);
    expect(host.hasReplica(GROUP)).toBe(false);
    const wanted = { generation: 3n, members: ABC };
    const again = open(grid, C, wanted);
    expect([again.appliedIndex, wordOf(again.state, "k")]).toEqual([0, undefined]);
    for (const group of groups.slice(0, 2)) group.setWanted(wanted);
    await grid.time.until(() => leader.view().reachedGeneration === 3n, "it is back");
    await grid.time.until(() => wordOf(again.state, "k") === "v", "it has learned everything");
  });
});

describe("a leader that meets damage while it sends a snapshot", () => {
  it("refetches its state, and the new member gets it from the next leader", async () => {
    const { grid, groups } = await three(22);
    grid.members.get(A)?.disk.damage(objectKey(GROUP, "k"));
    const wanted = { generation: 2n, members: [A, B, C, D] };
    const joining = open(grid, D, wanted);
    for (const group of groups) group.setWanted(wanted);
    await grid.time.until(() => wordOf(joining.state, "k") === "v", "the new member has it");
    const all = [...groups, joining];
    await grid.time.until(
      () => all.every(({ state, standing }) => standing === "ready" && wordOf(state, "k") === "v"),
      "everybody has it",
    );
  });
});

describe("a leader that has to learn everything anew while its group sleeps", () => {
  it("is replaced, although its process is there", async () => {
    const { grid, leader, groups } = await three(23);
    const { host } = grid.members.get(A) ?? {};
    await grid.time.until(() => host?.node.awakeCount === 0, "the group sleeps");
    leader.stateDamaged("a value cannot be read");
    const others = groups.slice(1);
    await grid.time.until(() => others.some(({ isLeading }) => isLeading), "another one leads");
    await grid.time.until(() => leader.standing === "ready", "it has learned everything");
    expect(wordOf(leader.state, "k")).toBe("v");
  });
});

describe("a voter that rebuilds its state while it is no longer wanted", () => {
  it("stays until the group has removed it, because the group needs its vote", async () => {
    const { grid, leader, groups } = await three(24);
    const last = groups[2];
    assert(last !== undefined, "there are three");
    grid.isolate(B, true);
    last.stateDamaged("a value cannot be read");
    for (const group of groups) group.setWanted({ generation: 2n, members: [A] });
    expect([last.view().config.voters, last.takesPart]).toEqual([[], true]);
    await grid.time.until(() => leader.view().reachedGeneration === 2n, "the leader is alone");
    await grid.time.until(() => !last.takesPart, "it has learned of its removal");
  });

  it.each([0, 15, 60, 110, 210, 400])("leaves if it is removed after %d ms", async (delayMs) => {
    const { grid, leader, groups } = await three(delayMs + 1);
    const last = groups[2];
    assert(last !== undefined, "there are three");
    last.stateDamaged("a value cannot be read");
    await grid.time.pass(delayMs);
    for (const group of groups) group.setWanted({ generation: 2n, members: [A, B] });
    await grid.time.until(() => !last.takesPart, "it has learned of its removal");
    expect(leader.view().config.voters).toEqual([A, B]);
  });
});

describe("a failed replica that is no longer wanted", () => {
  it("keeps the only copy until a leader has confirmed its removal", async () => {
    const grid = new TestGrid(seededRng(25));
    const found = (id: MemberId): Group => {
      const wanted = { generation: 1n, members: [id] };
      const { host } = grid.start(id);
      return host.open({ group: GROUP, name: id, machine: new Words(), wanted, founders: [id] });
    };
    const only = found(A);
    await grid.time.until(() => only.isLeading, "it leads");
    only.stateDamaged("a value cannot be read");
    only.setWanted({ generation: 2n, members: [B] });
    await grid.time.pass(10_000);
    expect([only.standing, only.takesPart]).toEqual(["failed", true]);
    found(B);
    await grid.time.until(() => !only.takesPart, "the new group has confirmed its removal");
  });
});

describe("a failed replica that is wanted", () => {
  it("keeps the only copy until a group has a leader without it", async () => {
    const grid = new TestGrid(seededRng(26));
    const found = (id: MemberId, members: readonly MemberId[]): Group => {
      const wanted = { generation: 1n, members };
      const { host } = grid.start(id);
      return host.open({ group: GROUP, name: id, machine: new Words(), wanted, founders: [id] });
    };
    const only = found(A, [A]);
    await grid.time.until(() => only.isLeading, "it leads");
    only.stateDamaged("a value cannot be read");
    only.setWanted({ generation: 2n, members: [B] });
    only.setWanted({ generation: 3n, members: [B, A] });
    await grid.time.pass(10_000);
    expect([only.standing, only.takesPart]).toEqual(["failed", true]);
    const leader = found(B, [B, A]);
    await grid.time.until(() => !only.takesPart, "the leader does without it");
    expect(leader.view().config.learners).toEqual([A]);
    only.remove();
    const wanted = { generation: 3n, members: [B, A] };
    const options = { group: GROUP, name: A, machine: new Words(), wanted, founders: [A] };
    const next = grid.members.get(A)?.host.open(options);
    await grid.time.until(() => next?.standing === "ready", "its successor has caught up");
    await grid.time.until(() => leader.view().config.voters.length === 2, "its successor votes");
  });

  it("is replaced while the others have a majority, and less often each time", async () => {
    const grid = new TestGrid(seededRng(27));
    const [leader] = [A, B].map((id) => open(grid, id));
    const { host } = grid.start(C);
    const machine = new Words();
    machine.apply = () => {
      throw new Error("a fault of this member");
    };
    const options = { group: GROUP, name: C, machine, wanted: FIRST, founders: ABC };
    await grid.time.until(() => leader?.isLeading === true, "it leads");
    const replacedAtMs: number[] = [];
    while (replacedAtMs.length < 3) {
      const replica = host.open(options);
      await grid.time.pass(1_000);
      leader?.propose(utf8Encode("x=1"), () => undefined);
      await grid.time.until(() => replica.standing === "failed", "it has failed");
      await grid.time.until(() => !replica.takesPart, "the leader does without it", 60_000);
      replacedAtMs.push(grid.time.nowMs);
      replica.remove();
    }
    const [first = 0, second = 0, third = 0] = replacedAtMs;
    expect(second - first).toBeGreaterThanOrEqual(10_000);
    expect(third - second).toBeGreaterThanOrEqual(20_000);
    const mended = open(grid, C);
    await grid.time.until(() => mended.standing === "ready", "its successor has caught up");
    expect(wordOf(mended.state, "x")).toBe("1");
  });
});
