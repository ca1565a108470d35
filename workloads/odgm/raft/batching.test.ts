// Tests what a replica saves by batching commands and the answers to frames.
import { expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import { encodeMessage } from "./frames.ts";
import { TestGrid } from "./testing/grid.ts";
import { wordOf, Words } from "./testing/words.ts";

const GROUP = 7 as GroupId;
const [A, B, C] = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];

/** One group on test members, of which the first leads. It is idle just after a tick. */
async function started(members: readonly MemberId[], linkMs = 1) {
  const grid = new TestGrid(seededRng(1), undefined, { linkMs, diskMs: 1 });
  const wanted = { generation: 1n, members };
  const [first] = members.map((name) => {
    const { host } = grid.start(name);
    const group = host.open({
      group: GROUP,
      name,
      machine: new Words(),
      wanted,
      founders: members,
    });
    return { host, group };
  });
  assert(first !== undefined, "a group has a member");
  await grid.time.until(() => first.group.isLeading, "a leader");
  await grid.time.pass(510 - (grid.time.nowMs % 50));
  return { grid, first };
}

it("answers frames within 200 ms, beyond a megabyte at once, and when it closes", async () => {
  const { grid, first } = await started([A]);
  let answers = 0;
  const receive = (bytes: number): void => {
    const frame = [new Uint8Array(bytes)];
    const message = encodeMessage({ kind: "frame", frame }, { isResigned: false, disk: "room" });
    first.host.receive(B, Buffer.concat(message), () => (answers += 1));
  };
  receive(10);
  receive(10);
  expect(answers).toBe(0);
  await grid.time.pass(200);
  expect(answers).toBe(2);
  receive(2 ** 20);
  expect(answers).toBe(3);
  receive(10);
  first.host.close();
  expect(answers).toBe(4);
});

/** Proposes each word a millisecond after the one before. Returns their entries, counted from 0. */
async function entriesOf(words: readonly string[], linkMs: number): Promise<readonly number[]> {
  const { grid, first } = await started([A, B, C], linkMs);
  const indexes: number[] = [];
  for (const word of words) {
    first.group.propose(utf8Encode(`x=${word}`), (outcome) => {
      assert(outcome.kind === "applied", "the leader stays");
      indexes.push(outcome.index);
    });
    await grid.time.pass(1);
  }
  await grid.time.until(() => indexes.length === words.length, "all outcomes");
  expect(wordOf(first.group.state, "x")).toBe(words.at(-1));
  return indexes.map((index) => index - (indexes[0] ?? 0));
}

it.each([
  ["until the entry before them is applied", 2, [0, 1, 1, 1, 1, 1, 2, 2]],
  ["for at most 10 ms", 50, [0, ...Array<number>(11).fill(1), 2, 2]],
])("gathers commands %s", async (_, linkMs, entries) => {
  const words = entries.map((_entry, at) => `${at}`);
  expect(await entriesOf(words, linkMs)).toEqual(entries);
});

it("lets no full entry wait", async () => {
  const { grid, first } = await started([A, B, C], 50);
  const lastIndex = (): number => first.host.node.group(GROUP)?.status().last ?? Number.NaN;
  for (const words of [["1"], ["1".repeat(100_000)], Array<string>(32).fill("1")]) {
    const before = lastIndex();
    for (const word of words) first.group.propose(utf8Encode(`x=${word}`), () => undefined);
    await grid.time.pass(1);
    expect(lastIndex() - before).toBe(1);
  }
});

it("refuses a gathered command, which is in no log, when its replica is closed", async () => {
  const { grid, first } = await started([A, B, C], 50);
  const outcomes: string[] = [];
  for (const name of ["sent", "gathered"]) {
    first.group.propose(utf8Encode(`${name}=1`), ({ kind }) => outcomes.push(`${name} ${kind}`));
    await grid.time.pass(1);
  }
  first.group.close();
  await grid.time.pass(20);
  expect(outcomes.sort()).toEqual(["gathered refused", "sent unknown"]);
});
