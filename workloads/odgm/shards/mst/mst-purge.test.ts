// Tests purges on a replica whose disk writes complete only when the test says so.
import { expect, it } from "@jest/globals";

import type { ObjectState } from "#workloads/core/grid/merge/index.ts";

import { MstPurge } from "./mst-purge.ts";

const CUT = 50;

function deletedAt(time: number): ObjectState {
  const stamp = { time, node: "a" };
  return { deletedAt: stamp, existsAt: undefined, modified: stamp, cells: new Map() };
}

it("purges the tombstones that were pending when it began, and no newer ones", () => {
  const disk: (() => void)[] = [];
  const states = new Map<string, ObjectState | undefined>();
  const tombstones = new Map<string, number>();
  const accept = (id: string, state: ObjectState | undefined): void => {
    states.set(id, state);
    disk.push(() => {
      if (state?.deletedAt === undefined) tombstones.delete(id);
      else tombstones.set(id, state.deletedAt.time);
    });
  };
  const told: unknown[] = [];
  const purge = new MstPurge({
    objects: {
      due: (cut) => [...tombstones].filter(([, time]) => time <= cut).map(([id]) => id),
      newest: (id) => states.get(id),
      accept: ({ id, state }) => accept(id, state),
    },
    keeps: () => false,
    whenDurable: (done) => void disk.push(done),
    endOfTurn: (run) => void disk.push(run),
    purged: (cut) => told.push(cut, [...tombstones.keys()]),
  });
  accept("old", deletedAt(CUT));
  accept("new", deletedAt(CUT + 1));
  purge.begin(CUT);
  while (disk.length > 0) disk.shift()?.();
  expect(told).toEqual([CUT, ["new"]]);
});

it("continues in a later turn after a step that has found only objects to keep", () => {
  const steps = [undefined, []];
  const turns: (() => void)[] = [];
  const cuts: number[] = [];
  const purge = new MstPurge({
    objects: { due: () => steps.shift(), newest: () => undefined, accept: () => undefined },
    keeps: () => true,
    whenDurable: (done) => done(),
    endOfTurn: (run) => void turns.push(run),
    purged: (cut) => cuts.push(cut),
  });
  purge.begin(CUT);
  expect([turns.length, cuts]).toEqual([1, []]);
  turns[0]?.();
  expect(cuts).toEqual([CUT]);
});
