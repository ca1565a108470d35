// Tests what a replica saves by batching commands, applied changes and the answers to frames.
import { expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { objectKey } from "#workloads/core/grid/store/index.ts";

import { encodeMessage } from "./frames.ts";
import { META_GROUP, type Group } from "./group.ts";
import { keyText } from "./keys.ts";
import { TestGrid } from "./testing/grid.ts";
import { wordOf, Words } from "./testing/words.ts";

const GROUP = 7 as GroupId;
const [A, B, C] = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];
/** By this time the followers have heard of the last commit, and idle replicas have flushed. */
const IDLE_MS = 210;

/** One group on test members, of which the first leads. */
async function started(members: readonly MemberId[], id = GROUP, linkMs = 1) {
  const grid = new TestGrid(seededRng(1), undefined, { linkMs, diskMs: 1 });
  const open = (member: MemberId) => {
    const { host, disk, kill } = grid.start(member);
    const machine = new Words();
    const wanted = { generation: 1n, members };
    const group = host.open({ group: id, name: member, machine, wanted, founders: members });
    const stored = (name: string) =>
      wordOf({ number: id, get: (key) => disk.get(key), scan: () => [] }, name);
    return { host, disk, kill, machine, group, stored };
  };
  const all = members.map(open);
  const [first] = all;
  assert(first !== undefined, "a group has a member");
  await grid.time.until(() => first.group.isLeading, "a leader");
  const untilFlushed = () => grid.time.pass(IDLE_MS);
  await untilFlushed();
  const set = async (text: string, group: Group = first.group): Promise<void> => {
    let kind: string | undefined;
    group.propose(utf8Encode(text), (outcome) => (kind = outcome.kind));
    await grid.time.until(() => kind !== undefined, text);
    expect(kind).toBe("applied");
  };
  return { grid, open, all, first, set, untilFlushed };
}

it("writes only the last value of a key, and nothing of a key that is created and deleted", async () => {
  const { first, set, untilFlushed } = await started([A]);
  const written: string[] = [];
  const apply = first.disk.apply.bind(first.disk);
  first.disk.apply = (writes) => {
    written.push(...writes.map(({ key }) => keyText(key)));
    apply(writes);
  };
  for (const text of ["kept=1", "brief=1", "kept=2", "brief=2", "brief="]) await set(text);
  expect([wordOf(first.group.state, "kept"), first.stored("kept")]).toEqual(["2", undefined]);
  await untilFlushed();
  const count = (name: string) =>
    written.filter((key) => key === keyText(objectKey(GROUP, name))).length;
  expect([first.stored("kept"), count("kept"), count("brief")]).toEqual(["2", 1, 0]);
});

it("deletes a stored key that was deleted and set again before its flush", async () => {
  const { first, set, untilFlushed } = await started([A]);
  await set("x=1");
  await untilFlushed();
  for (const text of ["x=", "x=2", "x="]) await set(text);
  expect([wordOf(first.group.state, "x"), first.stored("x")]).toEqual([undefined, "1"]);
  await untilFlushed();
  expect(first.stored("x")).toBeUndefined();
});

it("applies staged entries exactly once more after all members have crashed", async () => {
  const { grid, open, all, set, untilFlushed } = await started([A, B, C]);
  for (const text of ["x=1", "gone=1"]) await set(text);
  await untilFlushed();
  for (const text of ["x=2", "gone=", "y=1"]) await set(text);
  expect(all.map(({ stored }) => stored("x"))).toEqual(["1", "1", "1"]);
  for (const { kill } of all) kill();
  const again = [A, B, C].map(open);
  await grid.time.until(() => again.every(({ machine }) => machine.count >= 5), "the replay");
  for (const { group, machine } of again) {
    const words = ["x", "gone", "y"].map((name) => wordOf(group.state, name));
    expect([machine.count, ...words]).toEqual([5, "2", undefined, "1"]);
  }
});

it("shows an idle replica's last write after a crash, also without a quorum", async () => {
  const { grid, open, all, set, untilFlushed } = await started([A, B, C]);
  await set("x=1");
  await untilFlushed();
  for (const { kill } of all) kill();
  const { group } = open(A);
  await grid.time.pass(3_000);
  expect(wordOf(group.state, "x")).toBe("1");
});

it("stores the changes of a busy replica twice a second", async () => {
  const { grid, first, set } = await started([A]);
  const stored = new Set<string | undefined>();
  for (const untilMs = grid.time.nowMs + 1_200; grid.time.nowMs < untilMs;) {
    await set(`x=${grid.time.nowMs}`);
    await grid.time.pass(20);
    stored.add(first.stored("x"));
  }
  expect([...stored]).toEqual([undefined, expect.any(String), expect.any(String)]);
});

it("stores the staged changes of a replica that is closed", async () => {
  const { grid, first, set } = await started([A]);
  await set("x=1");
  first.group.close();
  await grid.time.pass(5);
  expect(first.stored("x")).toBe("1");
});

it("stores nothing of an entry that has failed halfway", async () => {
  const { grid, first, untilFlushed } = await started([A]);
  first.machine.onApply = ({ position }) => assert(position === 0, "only one command works");
  for (const text of ["x=1", "y=1"]) first.group.propose(utf8Encode(text), () => undefined);
  await grid.time.until(() => first.group.view().standing === "failed", "the failure");
  await untilFlushed();
  first.group.close();
  await grid.time.pass(5);
  expect(first.stored("x")).toBeUndefined();
});

it.each([
  ["a large change", GROUP, "1".repeat(300_000)],
  ["a change of the meta group", META_GROUP, "1"],
])("stores %s at once", async (_, id, word) => {
  const { grid, first, set } = await started([A], id);
  await set(`x=${word}`);
  await grid.time.pass(5);
  expect(first.stored("x")?.length).toBe(word.length);
});

it("answers frames at the next tick, beyond a megabyte at once, and when it closes", async () => {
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
  await grid.time.pass(50);
  expect(answers).toBe(2);
  receive(2 ** 20);
  expect(answers).toBe(3);
  receive(10);
  first.host.close();
  expect(answers).toBe(4);
});

/** Proposes each word a millisecond after the one before. Returns their entries, counted from 0. */
async function entriesOf(words: readonly string[], linkMs: number): Promise<readonly number[]> {
  const { grid, first } = await started([A, B, C], GROUP, linkMs);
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
  const { grid, first } = await started([A, B, C], GROUP, 50);
  const lastIndex = (): number => first.host.node.group(GROUP)?.status().last ?? Number.NaN;
  for (const words of [["1"], ["1".repeat(100_000)], Array<string>(32).fill("1")]) {
    const before = lastIndex();
    for (const word of words) first.group.propose(utf8Encode(`x=${word}`), () => undefined);
    await grid.time.pass(1);
    expect(lastIndex() - before).toBe(1);
  }
});

it("refuses a gathered command, which is in no log, when its replica is closed", async () => {
  const { grid, first } = await started([A, B, C], GROUP, 50);
  const outcomes: string[] = [];
  for (const name of ["sent", "gathered"]) {
    first.group.propose(utf8Encode(`${name}=1`), ({ kind }) => outcomes.push(`${name} ${kind}`));
    await grid.time.pass(1);
  }
  first.group.close();
  await grid.time.pass(20);
  expect(outcomes.sort()).toEqual(["gathered refused", "sent unknown"]);
});
