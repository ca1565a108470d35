// Tests that a log stays short while every member has it, and long enough for a member that was
// away.
import { expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import type { Group } from "./group.ts";
import { TestGrid } from "./testing/grid.ts";
import { wordOf, Words } from "./testing/words.ts";

const [A, B, C] = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];
const ABC = [A, B, C];

interface Town {
  readonly grid: TestGrid;
  readonly groups: Map<MemberId, Group>;
  readonly machines: Map<MemberId, Words>;
}

function open(town: Town, id: MemberId): void {
  const machine = new Words();
  town.machines.set(id, machine);
  town.groups.set(
    id,
    town.grid.start(id).host.open({
      group: 7 as GroupId,
      name: `words of ${id}`,
      machine,
      founders: ABC,
      wanted: { generation: 1n, members: ABC },
      settings: { heldBytesMax: 400 },
    }),
  );
}

/** Writes words of about 30 bytes, one log entry each. */
async function write(town: Town, count: number, word: string): Promise<void> {
  const group = town.groups.get(A);
  assert(group !== undefined, "A is open");
  for (let at = 0; at < count; at += 1) {
    let isDone = false;
    group.propose(utf8Encode(`name${at}=${word.padEnd(24, ".")}`), ({ kind }) => {
      isDone = kind === "applied";
    });
    await town.grid.time.until(() => isDone, `word ${at}`);
  }
}

it("cuts what all have, on every member, and nothing that one lacks", async () => {
  const town: Town = { grid: new TestGrid(seededRng(1)), groups: new Map(), machines: new Map() };
  const entries = (id: MemberId): number => {
    const view = town.groups.get(id)?.view();
    assert(view !== undefined, `${id} is open`);
    return view.appliedIndex - view.firstIndex;
  };
  for (const id of ABC) open(town, id);
  await town.grid.time.until(() => town.groups.get(A)?.isLeading === true, "A leads");
  await write(town, 200, "one");
  for (const id of ABC) expect(entries(id)).toBeLessThan(60);

  town.grid.members.get(C)?.kill();
  await write(town, 200, "two");
  for (const id of [A, B]) expect(entries(id)).toBeGreaterThanOrEqual(200);

  open(town, C);
  const state = town.groups.get(C)?.state;
  assert(state !== undefined, "C is open");
  await town.grid.time.until(
    () => wordOf(state, "name199")?.startsWith("two") === true,
    "C has it",
  );
  // C has caught up from the log. A snapshot would have caused another load.
  expect(town.machines.get(C)?.loads).toBe(1);
  await write(town, 100, "three");
  for (const id of ABC) expect(entries(id)).toBeLessThan(60);
});
