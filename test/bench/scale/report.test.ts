import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";

import { Elections } from "./elections.ts";
import { trendsOf } from "./level.ts";
import { grownFigures, missedAims, renderComparison, type Result } from "./report.ts";

const SMALL: Result = {
  bench: "scale",
  phase: "split",
  objects: 1_000_000,
  partitions: 6,
  seconds: 10,
  calls: 2_000,
  refusals: {},
  pauseMs: 400,
  isOffline: false,
  turnMs: 50,
  elections: 0,
  electionsByGroup: {},
  electionsCaused: 0,
  heapMb: 100,
  liveHeapMb: 30,
  memoryMb: { member: 536 },
  diskMb: 1_000,
  faults: 0,
  examples: [],
};

it.each<[Partial<Result>, string[]]>([
  [{}, []],
  [{ faults: 1 }, ["DATA"]],
  [{ pauseMs: 2_001 }, ["pause"]],
  [{ pauseMs: 2_001, isOffline: true }, []],
  [{ elections: 3, electionsCaused: 2 }, ["elections"]],
  [{ memoryMb: { member: 537, job: 537 } }, ["member memory", "job memory"]],
])("a phase with %j misses %j", (change, missed) => {
  expect(missedAims({ ...SMALL, ...change })).toEqual(missed);
});

it.each<[Partial<Result>, string[]]>([
  [{ seconds: 119, pauseMs: 600 }, []],
  [{ seconds: 121 }, ["seconds"]],
  [{ pauseMs: 700, liveHeapMb: 40 }, ["pauseMs", "liveHeapMb"]],
])("ten times the objects with %j have grown in %j", (change, grown) => {
  expect(grownFigures(SMALL, { ...SMALL, objects: 10_000_000, ...change })).toEqual(grown);
});

it("compares only the same phases at a growing size", () => {
  expect(() => renderComparison([SMALL], [])).toThrow("only one run has split");
  expect(() => renderComparison([SMALL], [SMALL])).toThrow("must be smaller");
});

it.each<[string, (sample: number) => number, boolean]>([
  ["a warm-up", (sample) => 30 + Math.min(sample, 20), true],
  ["a single peak", (sample) => (sample === 55 ? 90 : 30), true],
  ["a leak", (sample) => 30 + sample / 5, false],
])("judges a heap with %s", (_, heapMbAt, isLevel) => {
  const samples = Array.from({ length: 60 }, (_, at) => [
    { role: "runner" as const, pid: 1, heapMb: heapMbAt(at), memoryMb: 80 },
  ]);
  expect(trendsOf(samples).map((trend) => trend.isLevel)).toEqual([isLevel, true]);
});

it("counts the terms of a group after its first leader", () => {
  const elections = new Elections();
  const terms = [
    [1n, ""],
    [2n, "a"],
    [4n, ""],
    [3n, "b"],
  ] as const;
  for (const [term, leader] of terms) {
    elections.observe([create(MemberStatusSchema, { shards: [{ raft: { term, leader } }] })]);
  }
  expect(elections.count).toBe(2);
  expect(elections.countWithin({ 0: 1, 1: 2 })).toBe(1);
});
