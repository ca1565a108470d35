import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import type { FormattedMember, NextGeneration, WantedCollection } from "./assignment.ts";
import { nextGeneration } from "./assignment.ts";
import { routedFunctions } from "./functions.ts";
import { NO_HANDOVERS_SEEN } from "./handover.ts";
import { initialSlots, NO_SLOTS_SEEN } from "./slots.ts";

function member(ordinal: number, incarnation = `i${ordinal}`): FormattedMember {
  const host = `c-${ordinal}.c.ns.svc`;
  const [linkAddress, dataUrl] = [`${host}:8081`, `http://${host}:8080`];
  return { environment: "default", ordinal, incarnation, linkAddress, dataUrl };
}

function wanted(change: Partial<WantedCollection> = {}): WantedCollection {
  return {
    collection: "shop.Cart",
    package: "shop",
    partitioning: "Hashed",
    partitions: 4,
    shardType: "Basic",
    replicas: 1,
    persistent: true,
    inMemory: false,
    lost: new Set(),
    disabled: false,
    options: {},
    functions: [],
    members: [member(0), member(1)],
    leaving: new Set(),
    settled: new Set(Array.from({ length: 64 }, (_, partition) => partition)),
    isWell: true,
    moving: NO_SLOTS_SEEN,
    handovers: NO_HANDOVERS_SEEN,
    resolvedClassJson: "{}",
    ...change,
  };
}

function spec(next: NextGeneration): CollectionSpec {
  if (next.kind === "refused") throw new Error(next.message);
  return next.spec;
}

describe("nextGeneration", () => {
  it("starts at 1 and spreads partitions evenly", () => {
    const first = nextGeneration(undefined, wanted());
    expect(first.kind).toBe("propose");
    expect(spec(first).generation).toBe(1n);
    expect(spec(first).partitions.map((entry) => entry.members)).toEqual([[1n], [2n], [1n], [2n]]);
  });

  it("is settled when nothing changed, whatever the order of the input", () => {
    const first = spec(nextGeneration(undefined, wanted()));
    const again = nextGeneration(first, wanted({ members: [member(1), member(0)] }));
    expect(again).toEqual({ kind: "current", spec: first });
  });

  it("gets the next number when a route changes, and keeps the placement", () => {
    const first = spec(nextGeneration(undefined, wanted()));
    const next = nextGeneration(first, wanted({ disabled: true }));
    expect(next.kind).toBe("propose");
    expect(spec(next).generation).toBe(2n);
    expect(spec(next).partitions).toEqual(first.partitions);
  });

  it("never moves data to a member that joins", () => {
    const first = spec(nextGeneration(undefined, wanted()));
    const members = [member(0), member(1), member(2)];
    const grown = spec(nextGeneration(first, wanted({ members })));
    expect(grown.partitions).toEqual(first.partitions);
    expect(grown.members.map((entry) => entry.id)).toEqual([1n, 2n, 3n]);
  });

  it("puts new Explicit partitions on the emptiest member", () => {
    const explicit = { partitioning: "Explicit", partitions: 2 } as const;
    const first = spec(nextGeneration(undefined, wanted(explicit)));
    const members = [member(0), member(1), member(2)];
    const grown = spec(nextGeneration(first, wanted({ ...explicit, partitions: 3, members })));
    expect(grown.partitions.map((entry) => entry.members)).toEqual([[1n], [2n], [3n]]);
    expect(grown.slots).toEqual([]);
  });

  it.each([
    ["fewer partitions", { partitions: 2 }, "partitions"],
    ["more Hashed partitions than slots", { partitions: 4097 }, "partitions"],
    ["an owner that leaves", { leaving: new Set([1]) }, "nodes"],
  ])("refuses %s by path", (_name, change, path) => {
    const first = spec(nextGeneration(undefined, wanted()));
    const next = nextGeneration(first, wanted(change));
    expect(next).toMatchObject({ kind: "refused", path });
  });
});

describe("replicas of Mst", () => {
  const members = [member(0), member(1), member(2)];
  const mst = { shardType: "Mst", replicas: 2, partitions: 3, members } as const;
  const first = spec(nextGeneration(undefined, wanted(mst)));

  it("lie on different members, with the same number on each", () => {
    expect(first.partitions.map((entry) => entry.members)).toEqual([
      [1n, 2n],
      [3n, 1n],
      [2n, 3n],
    ]);
    expect(first.partitions.map((entry) => entry.founded)).toEqual([1n, 1n, 1n]);
  });

  it("are added where one is missing, and no other replica moves", () => {
    const more = spec(nextGeneration(first, wanted({ ...mst, replicas: 3 })));
    expect(more.partitions.map((entry) => entry.members)).toEqual([
      [1n, 2n, 3n],
      [3n, 1n, 2n],
      [2n, 3n, 1n],
    ]);
    expect(more.partitions.map((entry) => entry.founded)).toEqual([1n, 1n, 1n]);
  });

  it("of a partition that is added later are founded with it", () => {
    const explicit = { ...mst, partitioning: "Explicit" } as const;
    const before = spec(nextGeneration(undefined, wanted(explicit)));
    const after = spec(nextGeneration(before, wanted({ ...explicit, partitions: 4 })));
    expect(after.partitions.map((entry) => entry.founded)).toEqual([1n, 1n, 1n, 2n]);
  });

  it("move to the store that replaces one whose loss was accepted", () => {
    const replaced = { ...mst, members: [member(0), member(1, "x"), member(2)] };
    expect(nextGeneration(first, wanted(replaced)).kind).toBe("refused");
    const next = spec(nextGeneration(first, wanted({ ...replaced, lost: new Set(["i1"]) })));
    expect(next.partitions.map((entry) => entry.members)).toEqual([
      [1n, 4n],
      [3n, 1n],
      [4n, 3n],
    ]);
  });

  it("refuses another type by path", () => {
    const next = nextGeneration(first, wanted({ ...mst, shardType: "Basic", replicas: 1 }));
    expect(next).toMatchObject({ kind: "refused", path: "shardType" });
  });

  describe("that are to be removed", () => {
    const everybody = new Set([1n, 2n, 3n]);
    const serving = new Map([0, 1, 2].map((partition) => [partition, everybody]));
    const told = { ...NO_HANDOVERS_SEEN, serving };
    const holders = ({ partitions }: CollectionSpec) =>
      partitions.map(({ members: ids, retiring }) => [ids, retiring]);

    it("are replaced first, hand over once the replacement serves, and are then released", () => {
      const leaving = new Set([2]);
      const more = { ...mst, leaving, handovers: told };
      const learning = {
        ...told,
        serving: new Map([
          [1, new Set([1n, 3n])],
          [2, new Set([2n, 3n])],
        ]),
      };
      const joined = spec(nextGeneration(first, wanted({ ...more, handovers: learning })));
      expect(holders(joined)).toEqual([
        [[1n, 2n], []],
        [[3n, 1n, 2n], []],
        [[2n, 3n, 1n], []],
      ]);
      const waits = nextGeneration(joined, wanted({ ...more, handovers: learning }));
      expect(waits.kind).toBe("current");
      const handing = spec(nextGeneration(joined, wanted(more)));
      expect(holders(handing)).toEqual([
        [[1n, 2n], []],
        [[1n, 2n], [3n]],
        [[2n, 1n], [3n]],
      ]);
      const settled = new Set([0]);
      expect(nextGeneration(handing, wanted({ ...more, settled })).kind).toBe("current");
      const over = new Map([[1, new Set([3n])]]);
      const next = wanted({ ...more, settled, handovers: { ...told, over } });
      const gone = spec(nextGeneration(handing, next));
      expect(holders(gone).slice(1)).toEqual([
        [[1n, 2n], []],
        [[2n, 1n], [3n]],
      ]);
      expect(gone.partitions.map(({ retired }) => retired)).toEqual([[], ["i2"], []]);
    });

    it("are the surplus ones when fewer are wanted, never the primary", () => {
      const fewer = { ...mst, replicas: 1, handovers: told };
      const next = spec(nextGeneration(first, wanted(fewer)));
      expect(holders(next)).toEqual([
        [[1n], [2n]],
        [[3n], [1n]],
        [[2n], [3n]],
      ]);
    });

    it("are dropped if their loss was accepted, and are not listed as retired", () => {
      const fewer = { ...mst, replicas: 1, handovers: told };
      const handing = spec(nextGeneration(first, wanted(fewer)));
      const lost = wanted({ ...fewer, settled: new Set(), lost: new Set(["i1"]) });
      const next = spec(nextGeneration(handing, lost));
      expect(holders(next)[0]).toEqual([[1n], []]);
      expect(next.partitions[0]?.retired).toEqual([]);
    });

    it("get a new value of since when their member returns", () => {
      const handing = spec(nextGeneration(first, wanted({ ...mst, replicas: 1, handovers: told })));
      const over = new Map([[0, new Set([2n])]]);
      const fewer = { ...mst, replicas: 1, handovers: { ...told, over } };
      const gone = spec(nextGeneration(handing, wanted(fewer)));
      expect(gone.partitions[0]).toMatchObject({ members: [1n], retired: ["i1"] });
      const more = wanted({ ...mst, replicas: 3, handovers: told });
      const back = spec(nextGeneration(gone, more));
      const since = { 2: back.generation, 3: back.generation };
      expect(back.partitions[0]).toMatchObject({ members: [1n, 2n, 3n], retired: [], since });
      // The value stays the same while the member keeps its replica.
      const disabled = spec(nextGeneration(back, { ...more, disabled: true }));
      expect(disabled.partitions[0]?.since).toEqual(since);
    });

    it("stay while their slots move, and no slots move while they retire", () => {
      const isKnownToAll = { progress: new Map(), isKnownToAll: true };
      const four = { ...mst, partitions: 4, handovers: told, moving: isKnownToAll };
      const expanded = spec(nextGeneration(first, wanted(four)));
      const moving = spec(nextGeneration(expanded, wanted(four)));
      expect(moving.moves.length).toBeGreaterThan(0);
      const served = new Map([0, 1, 2, 3].map((partition) => [partition, everybody]));
      const fewer = { ...four, replicas: 1, handovers: { ...told, serving: served } };
      expect(nextGeneration(moving, wanted(fewer)).kind).toBe("current");
      const going = spec(nextGeneration(expanded, wanted(fewer)));
      expect([going.moves, going.partitions[0]?.retiring]).toEqual([[], [2n]]);
    });
  });
});

describe("a store with a new incarnation", () => {
  const first = spec(nextGeneration(undefined, wanted()));
  const members = [member(0), member(1, "x")];

  it("does not replace a store that holds partitions", () => {
    const next = nextGeneration(first, wanted({ members }));
    expect(next).toMatchObject({ kind: "refused", message: expect.stringContaining("member 1") });
    expect(nextGeneration(first, wanted({ members, lost: new Set(["y"]) })).kind).toBe("refused");
  });

  it("replaces the old store under a new id once its loss was accepted", () => {
    const lost = new Set([first.members[1]?.incarnation ?? ""]);
    const spare = { name: "spare", url: "http://f:80", standby: true, activeGroup: [2] };
    const functions = routedFunctions({ collection: "shop.Cart", routes: [spare] });
    const active = ({ functions: [fn] }: CollectionSpec) => fn?.activeGroup;
    expect(active(spec(nextGeneration(first, wanted({ functions }))))).toEqual([2n]);
    expect(active(spec(nextGeneration(first, wanted({ functions, members, lost }))))).toEqual([3n]);
    const next = spec(nextGeneration(first, wanted({ members, lost })));
    expect(next.members.map((entry) => entry.id)).toEqual([1n, 3n]);
    expect(next.partitions.map((entry) => entry.members)).toEqual([[1n], [3n], [1n], [3n]]);
    const again = nextGeneration(next, wanted({ members, lost }));
    expect(again.kind).toBe("current");
  });
});

describe("initialSlots", () => {
  it("covers every slot exactly once for any count of partitions", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: ODGM_SLOTS.count }), (count) => {
        const slots = initialSlots(count);
        const gap = slots.find(
          (slot, index) =>
            slot.first !== (index === 0 ? 0 : (slots[index - 1]?.last ?? -2) + 1) ||
            slot.last < slot.first,
        );
        return gap === undefined && slots.at(-1)?.last === ODGM_SLOTS.count - 1;
      }),
      { numRuns: 100 },
    );
  });
});
