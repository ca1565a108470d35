// Tests which data a replica recovers after its store has lost writes, and its promises meanwhile.
import { beforeEach, expect, it } from "@jest/globals";

import type { ObjectState } from "#workloads/core/grid/merge/index.ts";
import { HybridClock } from "#workloads/core/grid/mst/index.ts";

import { MstRemains, type RemainsShard } from "./mst-remains.ts";

const NOW_MS = 1_800_000_000_000;
const CUT = 50;

function written(at: Readonly<Record<string, number>>): ObjectState {
  const value = new Uint8Array(0);
  const cells = Object.entries(at).map(([key, time]) => {
    return [`r${key}`, { kind: "register" as const, stamp: { time, node: "a" }, value }] as const;
  });
  const modified = { time: Math.max(...Object.values(at)), node: "a" };
  return { deletedAt: undefined, existsAt: undefined, modified, cells: new Map(cells) };
}

let aside: { readonly id: string; readonly state: ObjectState }[];
let merged: string[];
let clock: HybridClock;
let remains: MstRemains;

beforeEach(() => {
  aside = [
    { id: "moved", state: written({ k: 60 }) },
    { id: "new", state: written({ old: 50, young: 51 }) },
    { id: "old", state: written({ k: 40 }) },
  ];
  merged = [];
  clock = new HybridClock({ node: "a", highWater: Number.MAX_SAFE_INTEGER });
  const objects: ReturnType<RemainsShard["objects"]> = {
    get aside() {
      return aside.slice(0, 2);
    },
    counters: {
      index: 0,
      highWater: 0,
      emptying: "no",
      since: 0,
      mark: { ack: 0, cut: 0, joined: true },
    },
    dropAside: (ids) => (aside = aside.filter(({ id }) => !ids.includes(id))),
    merge: (id, { cells }) => merged.push(`${id}: ${[...cells.keys()].join()}`),
  };
  remains = new MstRemains({
    objects: () => objects,
    cut: () => CUT,
    takes: (id) => id !== "moved",
    whenDurable: (done) => done(),
    back: () => merged.push("back"),
  });
});

it("data newer than the cut is restored once the resync is complete", () => {
  remains.begin(clock);
  remains.whenBack(() => merged.push("told"));
  expect([remains.isOwed, merged]).toEqual([true, []]);
  remains.joined();
  expect(merged).toEqual(["new: ryoung", "told", "back"]);
  expect([remains.isOwed, aside]).toEqual([false, []]);
});

it("the replica withholds its promise until its data is restored", () => {
  remains.begin(clock);
  expect(clock.promise(NOW_MS)).toBe(1);
  remains.joined();
  expect(clock.promise(NOW_MS)).toBeGreaterThan(CUT);
});

it("set-aside data is kept for the next replica if this one starts over", () => {
  remains.begin(clock);
  remains.stop();
  remains.joined();
  expect([merged, aside.length]).toEqual([[], 3]);
});
