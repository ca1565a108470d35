// Reading, drawing and cancelling trees of calls that are kept in a map.
import { expect, it } from "@jest/globals";

import type { CallChild, CallDetail, CallWait } from "#api/workload/oaas/calls/call-inspection.ts";

import { readTree } from "./bulk/tree.ts";
import { renderCall } from "./call-text.ts";
import { cancelTree } from "./cancel-tree.ts";

const since = new Date(0).toISOString();
const NAP: CallWait = {
  kind: "sleep",
  name: "nap",
  since,
  deadline: new Date(5_000).toISOString(),
};

const addressOf = (link: string): CallChild => ({ class: "p.C", object: "o", link });
const on = (name: string): CallWait => ({ kind: "call", name, since, child: addressOf(name) });

function callOf(id: string, ...waits: CallWait[]): CallDetail {
  return {
    id,
    kind: "durable",
    state: "waiting",
    partition: 0,
    function: "f",
    attempts: 0,
    steps: [],
    waits,
  };
}

function bedOf(...given: CallDetail[]) {
  const calls = new Map(given.map((call) => [call.id, call]));
  const log: string[] = [];
  return {
    calls,
    log,
    warn: (message: string): void => void log.push(message),
    show: ({ link }: CallChild): Promise<CallDetail | undefined> =>
      link === "closed" ? Promise.reject(new Error("no\nentry")) : Promise.resolve(calls.get(link)),
    cancel: (_at: CallChild, id: string): Promise<boolean> => Promise.resolve(log.push(id) > 0),
  };
}

it("draws waits before children, also those that are not stored or not readable", async () => {
  const root = {
    ...callOf("root", on("a"), on("plain"), on("closed"), NAP),
    steps: [{ name: "audit", skipped: true }],
  };
  const tree = await readTree(root, bedOf(callOf("a", NAP)).show);
  expect(renderCall(root, 0, tree).split("\n").slice(-7)).toEqual([
    "Tree:       f",
    '            ├─ sleep "nap"  deadline in 5s',
    "            ├─ a  waiting  a",
    '            │  └─ sleep "nap"  deadline in 5s',
    "            ├─ the call of plain",
    expect.stringMatching(/└─ closed {2}not shown: no.+entry$/),
    "Steps:      audit (skipped)  (not shown)",
  ]);
});

it.each([1, 1_000])("reads 50 calls of an endless tree with %i children each", async (length) => {
  const call = callOf("a", ...Array.from({ length }, () => on("a")));
  let reads = 0;
  const tree = await readTree(call, () => Promise.resolve(call).finally(() => (reads += 1)));
  expect([reads, tree.branches.length + tree.omitted]).toEqual([50, length]);
});

it("cancels parents first, and a child that was started during the cancellation", async () => {
  const bed = bedOf(
    callOf("root", on("a"), NAP),
    callOf("a", on("b")),
    callOf("b"),
    callOf("late"),
  );
  const cancel = (at: CallChild, id: string): Promise<boolean> => {
    bed.calls.set("root", { ...callOf("letter", on("a"), on("late")), state: "dead" });
    return bed.cancel(at, id);
  };
  expect(await cancelTree(addressOf("root"), { ...bed, cancel })).toBe(0);
  expect(bed.log).toEqual(["root", "a", "late", "b"]);
});

it("follows a dead letter without removing it, and reports what it cannot reach", async () => {
  const root = callOf("root", { kind: "call", name: "old", since }, on("closed"), on("a"));
  const bed = bedOf({ ...root, state: "dead" }, callOf("a"));
  expect(await cancelTree(addressOf("root"), bed)).toBe(2);
  expect(bed.log.toSorted()).toEqual([
    "a",
    "closed may go on: no\nentry",
    "old may go on: an older release has started its parent",
  ]);
});
