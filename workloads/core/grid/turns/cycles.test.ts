import { expect, it } from "@jest/globals";

import { findVictims, turnsAwaitedBy, type Waiter } from "./cycles.ts";

/**
 * "a1>b2": a call of the turn a1 queues behind b2. "a1=c1": c1 runs a call of a1. The digit is the
 * age, and an upper-case letter marks a durable ancestor.
 */
function graphOf(edges: string): Map<string, Waiter[]> {
  const graph = new Map<string, Waiter[]>();
  for (const id of edges.split(" ")) {
    const [turn = "", behind = ""] = id.split(/[>=]/);
    const [age, isDurable] = [turn.slice(1), /[A-Z]/.test(turn)];
    const parent = { namespace: "", cls: turn, partition: 0, turn, age, isDurable };
    graph.set(behind, [...(graph.get(behind) ?? []), { id, isQueued: id.includes(">"), parent }]);
  }
  return graph;
}

function victims(edges: string, holder: string): string[] {
  const graph = graphOf(edges);
  return findVictims(holder, (turn) => graph.get(turn) ?? []).map(({ waiter, release }) =>
    release ? `${waiter.id}: ${release.turn} admits ${release.admit}` : `${waiter.id}: own chain`,
  );
}

it.each([
  ["a shared target", "a1>s2 b3>s2 c4>a1", []],
  ["siblings at one target", "r1=x1 r1>x1", []],
  ["the youngest chain", "a1>b2 b2>a1", ["b2>a1: b2 admits a1"]],
  ["a durable ancestor", "a1>B2 B2>a1", ["a1>B2: a1 admits B2"]],
  ["branches of one chain", "r1=x1 r1=y1 x1>y1 y1>x1", ["y1>x1: y1 admits x1"]],
  ["a ring of three", "a1>b3 b3>c2 c2>a1", ["b3>c2: b3 admits a1"]],
  ["deep chains", "a1=c1 c1>b2 b2=d2 d2=e2 e2>a1", ["e2>a1: b2 admits c1"]],
  ["a call back", "a1=b1 b1>a1", ["b1>a1: own chain"]],
  ["a call of its own object", "a1>a1", ["a1>a1: own chain"]],
])("every leader finds the same victims for %s", (_, edges, want) => {
  for (const holder of graphOf(edges).keys()) expect(victims(edges, holder)).toEqual(want);
});

it("breaks every cycle through the holder, and none beside it", () => {
  expect(victims("a1>b2 b2>a1 a1>c3 c3>a1 d4>a1 d4>e5 e5>d4", "a1")).toEqual([
    "b2>a1: b2 admits a1",
    "c3>a1: c3 admits a1",
  ]);
});

it("prefers a call back to a shorter cycle that a restart would only repeat", () => {
  expect(victims("a1=b1 b1=c1 a1>c1 c1>a1", "a1")).toEqual(["c1>a1: own chain"]);
});

it("finds the turns that a turn waits for", () => {
  expect([...turnsAwaitedBy(["b1"], graphOf("a1=b1 b1>c2 c2=d2 e3>d2"))]).toEqual([
    "b1",
    "c2",
    "d2",
  ]);
});
