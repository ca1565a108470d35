// Tests when a leader with `lazyCommit` sends the commit index to its members.
import { describe, expect, it } from "@jest/globals";

import type { MessageOf } from "./index.ts";
import { N2, N3, N4, Solo } from "./testing/solo.ts";

// Settings for lazy commits, with heartbeats too rare to interfere with a test.
const LAZY = { lazyCommit: true, heartbeatTicks: 9 };

/** The commit indexes of the appends that carry no entries. */
function told(appends: readonly MessageOf<"append">[]): readonly number[] {
  return appends.filter(({ entries }) => entries.length === 0).map(({ commit }) => commit);
}

describe("a lazy leader", () => {
  it("sends a new commit index only with the next entries", () => {
    const solo = new Solo({ settings: LAZY }).lead().tick();
    solo.propose("a").said();
    solo.acknowledge(N2);
    const { committed, last } = solo.status;
    expect(committed).toBe(last);
    expect(solo.saidOf("append")).toEqual([]);
    solo.propose("b");
    const appends = solo.saidOf("append");
    expect(appends.map(({ to, commit }) => [to, commit])).toEqual([
      [N2, committed],
      [N3, committed],
    ]);
    expect(told(appends)).toEqual([]);
  });

  it("sends it once on the next tick if there are no entries", () => {
    const solo = new Solo({ settings: LAZY }).lead().tick();
    solo.propose("a").said();
    solo.acknowledge(N2).acknowledge(N3).said();
    solo.tick();
    expect(told(solo.saidOf("append"))).toEqual([solo.status.last, solo.status.last]);
    solo.tick();
    expect(solo.saidOf("append")).toEqual([]);
  });

  it("announces a committed membership change at once", () => {
    const solo = new Solo({ settings: LAZY }).lead().tick();
    const changes = [{ kind: "add-learner" as const, member: N4 }];
    solo.step({ kind: "change", id: 1, change: { transition: "auto", changes } }).said();
    solo.acknowledge(N2).acknowledge(N3);
    expect(told(solo.saidOf("append"))).toContain(solo.status.last);
  });

  it("sends its successor the commit index before that one campaigns", () => {
    const solo = new Solo({ settings: LAZY }).lead().tick();
    solo.propose("a").said();
    solo.acknowledge(N2).acknowledge(N3).said();
    solo.step({ kind: "transfer", target: N2 });
    const kinds = solo.said().filter(({ to }) => to === N2);
    expect(kinds.map(({ kind }) => kind)).toEqual(["append", "timeout-now"]);
  });
});

it("sends the commit index at once if lazyCommit is off", () => {
  const solo = new Solo({ settings: { heartbeatTicks: 9 } }).lead().tick();
  solo.propose("a").said();
  solo.acknowledge(N2);
  expect(told(solo.saidOf("append"))).toContain(solo.status.last);
});
