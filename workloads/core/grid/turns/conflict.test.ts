import { expect, it } from "@jest/globals";

import { GrpcFailure, lockConflict, status } from "#workloads/platform/grpc/index.ts";

import { conflictOf, givingWayConflict } from "./conflict.ts";

const text = "x waits";

/** A refusal whose message says nothing of its conflict. */
function refusal(turn: string, hasEffects = false): GrpcFailure {
  const releases = [{ turn, admit: "p" }];
  const { details } = lockConflict({ text, releases, hasEffects, isReported: false });
  return new GrpcFailure(status.ABORTED, "LOCK_CONFLICT", "other words", { details });
}

it("giving way names each turn of its refusals once", () => {
  expect(givingWayConflict([refusal("s"), refusal("t"), refusal("s")], false)).toMatchObject({
    text,
    releases: ["s", "t"].map((turn) => ({ turn, admit: "p" })),
    hasEffects: false,
    isReported: true,
  });
});

it("giving way names at most 16 turns", () => {
  const refusals = Array.from({ length: 17 }, (_, index) => refusal(String(index)));
  expect(givingWayConflict(refusals, false).releases).toHaveLength(16);
});

it("a member reads at most 16 turns of a function's conflict", () => {
  const releases = Array.from({ length: 17 }, (_, index) => ({ turn: String(index), admit: "p" }));
  const failure = lockConflict({ text, releases, hasEffects: false, isReported: true });
  expect(conflictOf(failure).releases).toHaveLength(16);
});

it.each([
  [true, false],
  [false, true],
])("reports effects: own %s, of descendants %s", (own, below) => {
  expect(givingWayConflict([refusal("t", below)], own).hasEffects).toBe(true);
});

it("one refusal of wait-die restarts the whole chain", () => {
  const waitDie = new GrpcFailure(status.ABORTED, "LOCK_CONFLICT", "is locked");
  expect(givingWayConflict([refusal("t"), waitDie], false).releases).toEqual([]);
});
