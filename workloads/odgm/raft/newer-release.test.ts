// A member is downgraded to a release that cannot read the newer entries of its group.
import { describe, expect, it } from "@jest/globals";

import { utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { FEATURE_LEVEL, type GroupId, type MemberId } from "#workloads/core/grid/raft/index.ts";

import type { Group } from "./group.ts";
import { TestGrid } from "./testing/grid.ts";
import { wordOf, Words } from "./testing/words.ts";

const ABC = ["a", "b", "c"] as MemberId[];
const [, , C = "" as MemberId] = ABC;

function open(grid: TestGrid, id: MemberId, supports: number, logEntriesMax = 10_000): Group {
  return grid.start(id).host.open({
    group: 7 as GroupId,
    name: `words of ${id}`,
    machine: new Words(),
    wanted: { generation: 1n, members: ABC },
    founders: ABC,
    settings: { raft: { supports }, logEntriesMax },
  });
}

/** Three members of this release or the next one, and writes that all of them have. */
class Trio {
  readonly grid = new TestGrid(seededRng(31));
  readonly groups: Group[];

  constructor(supports: number, logEntriesMax?: number) {
    this.groups = ABC.map((id) => open(this.grid, id, supports, logEntriesMax));
  }

  async leader(): Promise<Group> {
    const leading = (): Group | undefined => this.groups.find(({ isLeading }) => isLeading);
    await this.grid.time.until(() => leading() !== undefined, "there is a leader");
    return leading() as Group;
  }

  async write(key: string, value: string): Promise<void> {
    (await this.leader()).propose(utf8Encode(`${key}=${value}`), () => undefined);
    const serving = this.groups.filter(({ standing }) => standing === "ready");
    const isThere = (): boolean => serving.every(({ state }) => wordOf(state, key) === value);
    await this.grid.time.until(isThere, value);
  }

  /** The third member's process ends and another release begins on its disk. */
  replace(supports: number, logEntriesMax?: number): Group {
    this.grid.members.get(C)?.kill();
    const group = open(this.grid, C, supports, logEntriesMax);
    this.groups[2] = group;
    return group;
  }
}

describe("a member that goes back to a release before its data", () => {
  it("serves on while nothing needed what only the newer release reads", async () => {
    const trio = new Trio(FEATURE_LEVEL);
    await trio.write("k", "first");
    const back = trio.replace(FEATURE_LEVEL - 1);
    await trio.write("k", "second");
    expect([back.standing, wordOf(back.state, "k")]).toEqual(["ready", "second"]);
    expect((await trio.leader()).reaches(FEATURE_LEVEL)).toBe(false);
    await trio.grid.time.pass(2_000);
    expect((await trio.leader()).level).toBe(FEATURE_LEVEL - 1);
  });

  it.each([
    ["in its log", 10_000],
    ["below its snapshot", 10],
  ])("says so and stays out, with the newer level %s", async (_where, entriesMax) => {
    const trio = new Trio(FEATURE_LEVEL, entriesMax);
    expect((await trio.leader()).reaches(FEATURE_LEVEL)).toBe(false);
    const isRaised = (): boolean => trio.groups.every(({ level }) => level === FEATURE_LEVEL);
    await trio.grid.time.until(isRaised, "the level that was asked for");
    for (let at = 0; at < 40; at += 1) await trio.write("k", String(at));

    const back = trio.replace(FEATURE_LEVEL - 1, entriesMax);
    await trio.grid.time.until(() => back.standing === "failed", "it stays out");
    expect(back.standingMessage).toMatch(/newer release/);
    await trio.write("k", "without");

    const again = trio.replace(FEATURE_LEVEL, entriesMax);
    await trio.grid.time.until(() => wordOf(again.state, "k") === "without", "it has everything");
  });
});
