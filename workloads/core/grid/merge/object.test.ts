import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";

import type { CellKind, MergeWrite, ObjectState } from "./index.ts";
import {
  applyMergeWrite,
  decodeObject,
  encodeObject,
  mergeObjects,
  objectExists,
  objectVersion,
  objectSince,
  purgeObject,
  visibleEntries,
} from "./index.ts";
import { msOfTime, STAMPS_PER_MS } from "./stamp.ts";
import {
  anyHistory,
  fingerprint,
  join,
  latestStampOf,
  play,
  wordDocuments,
} from "./testing/replicas.ts";

function written(
  state: ObjectState | undefined,
  write: MergeWrite,
  time: number,
  node = "a",
): ObjectState {
  const outcome = applyMergeWrite(state, write, { time, node }, wordDocuments);
  if (outcome.kind !== "written") throw new Error(`expected a write, got ${outcome.kind}`);
  return outcome.state;
}

function set(kind: CellKind, value: string, key = "k"): MergeWrite & { kind: "mutate" } {
  const sets = [{ key, kind, value: utf8Encode(value) }];
  return { kind: "mutate", sets, deletes: [], create: false };
}

const dropKey: MergeWrite = { kind: "mutate", sets: [], deletes: ["k"], create: false };

/** The visible entries. Documents are given by identity, since equal ones may differ in bytes. */
function view(state: ObjectState): Record<string, string | undefined> {
  const entries = visibleEntries(state, wordDocuments).map(({ key, kind, value }) => {
    const shown = kind === "document" ? wordDocuments.identity(value) : value;
    return [key, utf8Decode(shown)] as const;
  });
  return Object.fromEntries(entries);
}

function merged(a: ObjectState, b: ObjectState): ObjectState {
  const one = mergeObjects(a, b, wordDocuments);
  expect(fingerprint(mergeObjects(b, a, wordDocuments))).toBe(fingerprint(one));
  return one;
}

describe("cells of several kinds under one key", () => {
  it("are ranked by their visible values, so purging tombstones changes nothing", () => {
    const base = written(undefined, set("map", '{"f":1,"g":1}'), 10);
    // The map and the register are written concurrently; the map's tombstone is the latest.
    const register = written(undefined, set("register", "r"), 20, "b");
    const state = join(written(base, set("map", '{"f":1}'), 30), register);
    const purged = purgeObject(state ?? base, 40);
    expect(view(state ?? base)).toEqual({ k: "r" });
    expect(view(purged ?? base)).toEqual({ k: "r" });
  });
});

describe("laws of the join", () => {
  it("is commutative, associative and idempotent on every state that writes can reach", async () => {
    await fc.assert(
      fc.property(anyHistory(3), fc.nat(), fc.nat(), fc.nat(), (steps, i, j, k) => {
        const { seen } = play(steps, 3);
        if (seen.length === 0) return;
        const pick = (at: number): ObjectState | undefined => seen[at % seen.length];
        const [a, b, c] = [pick(i), pick(j), pick(k)];
        expect(fingerprint(join(a, b))).toBe(fingerprint(join(b, a)));
        expect(fingerprint(join(join(a, b), c))).toBe(fingerprint(join(a, join(b, c))));
        expect(fingerprint(join(a, a))).toBe(fingerprint(a));
      }),
      { numRuns: 400 },
    );
  });

  it("gives every replica the same object, whatever order states arrive in and how often", async () => {
    await fc.assert(
      fc.property(anyHistory(3), fc.array(fc.nat(), { maxLength: 40 }), (steps, order) => {
        const { seen } = play(steps, 3);
        const forward = seen.reduce<ObjectState | undefined>(join, undefined);
        const shuffled = [...order.map((at) => seen[at % Math.max(1, seen.length)]), ...seen];
        const other = shuffled.reduceRight<ObjectState | undefined>(join, undefined);
        expect(fingerprint(other)).toBe(fingerprint(forward));
        if (forward !== undefined && other !== undefined) {
          expect(view(other)).toEqual(view(forward));
          expect(objectVersion(other)).toBe(objectVersion(forward));
        }
      }),
      { numRuns: 400 },
    );
  });

  it("is unchanged by encoding and decoding", async () => {
    await fc.assert(
      fc.property(anyHistory(2), (steps) => {
        for (const state of play(steps, 2).seen) {
          const bytes = encodeObject(state);
          const back = decodeObject(bytes);
          expect(fingerprint(back)).toBe(fingerprint(state));
          expect(back === undefined ? undefined : encodeObject(back)).toEqual(bytes);
        }
      }),
      { numRuns: 100 },
    );
  });

  it("changes nothing when an object is merged with its own part after a cut", async () => {
    await fc.assert(
      fc.property(anyHistory(3), fc.nat(250), (steps, cut) => {
        for (const state of play(steps, 3).seen) {
          const newer = objectSince(state, cut);
          expect(newer === undefined).toBe((latestStampOf(state)?.time ?? 0) <= cut);
          expect(fingerprint(join(state, newer))).toBe(fingerprint(state));
          if (newer !== undefined) expect(objectSince(newer, cut)).toEqual(newer);
        }
      }),
      { numRuns: 200 },
    );
  });

  it("never moves the version back, and `modified` covers every stamp", async () => {
    await fc.assert(
      fc.property(anyHistory(3), (steps) => {
        for (const state of play(steps, 3).seen) {
          expect(latestStampOf(state)?.time ?? 0).toBeLessThanOrEqual(state.modified.time);
          const purged = purgeObject(state, Number.MAX_SAFE_INTEGER);
          expect(purged?.modified ?? state.modified).toEqual(state.modified);
          expect(purged === undefined).toBe(!objectExists(state));
          if (purged !== undefined) expect(view(purged)).toEqual(view(state));
        }
      }),
      { numRuns: 200 },
    );
  });
});

describe("register", () => {
  const base = written(undefined, set("register", "old"), 10);

  it("takes the later write, and the greater node of one time", () => {
    const left = written(base, set("register", "left"), 20, "a");
    const right = written(base, set("register", "right"), 20, "b");
    expect(view(merged(left, right))).toEqual({ k: "right" });
    expect(view(merged(right, written(base, set("register", "late"), 21, "a")))).toEqual({
      k: "late",
    });
  });

  it("does not come back after a later delete, and comes back after a later set", () => {
    const dropped = written(base, dropKey, 20);
    expect(view(merged(dropped, base))).toEqual({});
    expect(view(merged(dropped, written(base, set("register", "new"), 30, "b")))).toEqual({
      k: "new",
    });
  });

  it("is gone with an object deleted later, also if the deleting member had not seen it", () => {
    const unseen = written(base, set("register", "unseen", "other"), 15, "b");
    const deleted = written(base, { kind: "delete" }, 20);
    expect(objectExists(merged(deleted, unseen))).toBe(false);
    const later = written(base, set("register", "later", "other"), 25, "b");
    expect(view(merged(deleted, later))).toEqual({ other: "later" });
  });
});

describe("counter", () => {
  const base = written(undefined, set("counter", "5"), 10);

  it("sums concurrent increments of all nodes", () => {
    const left = written(base, { kind: "add", key: "k", amount: 3 }, 20, "a");
    const right = written(base, { kind: "add", key: "k", amount: -1 }, 20, "b");
    expect(view(merged(left, right))).toEqual({ k: "7" });
  });

  it("stores a set as the difference from the visible count", () => {
    const left = written(base, set("counter", "9"), 20, "a");
    const right = written(base, set("counter", "4"), 20, "b");
    expect(view(merged(left, right))).toEqual({ k: "8" });
  });

  it("keeps increments that a delete had not seen", () => {
    const dropped = written(base, dropKey, 20, "a");
    const added = written(base, { kind: "add", key: "k", amount: 2 }, 19, "b");
    expect(view(dropped)).toEqual({});
    expect(view(merged(dropped, added))).toEqual({ k: "2" });
  });

  it("keeps counting when only one replica has purged its tombstone", () => {
    const dropped = written(base, dropKey, 20, "a");
    const purged = purgeObject(dropped, 20);
    const again = written(purged, { kind: "add", key: "k", amount: 1 }, 30, "a");
    const there = written(dropped, { kind: "add", key: "k", amount: 1 }, 31, "b");
    expect(view(merged(again, there))).toEqual({ k: "2" });
  });

  it("exists after it is set to zero", () => {
    expect(view(written(undefined, set("counter", "0"), 10))).toEqual({ k: "0" });
    expect(view(written(written(base, dropKey, 20), set("counter", "0"), 30))).toEqual({ k: "0" });
  });

  it.each(["", "1.5", "ten", "9007199254740993", "1e3"])("refuses %j", (text) => {
    const outcome = applyMergeWrite(
      base,
      set("counter", text),
      { time: 20, node: "a" },
      wordDocuments,
    );
    expect(outcome).toMatchObject({ kind: "invalid", key: "k" });
  });
});

describe.each([
  ["register", "start", "changed"],
  ["map", '{"f":0}', '{"f":1}'],
] as const)("an initial %s", (kind, first, changed) => {
  function initialised(state: ObjectState | undefined, time: number, cut = 0): ObjectState {
    const sets = [{ key: "k", kind, value: utf8Encode(first), isInitial: true }];
    const write = { kind: "mutate", sets, deletes: [], create: false } as const;
    const times = { expiredMs: msOfTime(time), beginsMs: msOfTime(time), cut };
    const outcome = applyMergeWrite(state, write, { time, node: "z" }, wordDocuments, times);
    if (outcome.kind !== "written") throw new Error(`expected a write, got ${outcome.kind}`);
    return outcome.state;
  }
  const old = written(undefined, set(kind, first), 10);
  const sets = [{ key: "k", kind, value: utf8Encode(first), ttlMs: 1 }];
  const brief = { kind: "mutate", sets, deletes: [], create: false } as const;
  const LATE = 10 * STAMPS_PER_MS;

  it.each([
    ["a deleted entry", written(old, dropKey, 20)],
    ["a deleted object", written(old, { kind: "delete" }, 20)],
    ["an expired entry", written(undefined, brief, 20)],
    ["an expired object", written(undefined, { ...set(kind, first), ttlMs: 1 }, 20)],
  ])("replaces %s, but no concurrent change", (_, gone) => {
    const there = written(gone, set(kind, changed), LATE);
    for (const here of [
      initialised(gone, LATE + 1),
      initialised(purgeObject(gone, LATE - 1), LATE + 1, LATE - 1),
    ]) {
      expect(decodeObject(encodeObject(here))).toEqual(here);
      expect(view(merged(here, gone))).toEqual({ k: first });
      expect(view(merged(here, there))).toEqual({ k: changed });
    }
  });

  it("leaves a value alone", () => {
    const state = written(undefined, set(kind, changed), 10);
    expect(() => initialised(state, 20)).toThrow("got unchanged");
  });
});

describe("map", () => {
  const base = written(undefined, set("map", '{"a":1,"b":2}'), 10);

  it("merges by field, and leaves fields alone that a write did not change", () => {
    const left = written(base, set("map", '{"a":9,"b":2}'), 20, "a");
    const right = written(base, set("map", '{"a":1}'), 21, "b");
    expect(view(merged(left, right))).toEqual({ k: '{"a":9}' });
  });

  it("exists without fields until it or its object is deleted", () => {
    const bare = written(undefined, set("map", "{}"), 10);
    expect(view(bare)).toEqual({ k: "{}" });
    const emptied = written(base, set("map", "{}"), 20);
    expect(view(emptied)).toEqual({ k: "{}" });
    for (const state of [bare, emptied]) {
      expect(view(purgeObject(state, 25) ?? base)).toEqual({ k: "{}" });
      expect(view(written(state, dropKey, 30))).toEqual({});
      expect(purgeObject(written(state, { kind: "delete" }, 30), 30)).toBeUndefined();
      expect(view(written(written(state, dropKey, 30), set("map", "{}"), 40))).toEqual({ k: "{}" });
    }
    const left = written(emptied, dropKey, 30, "a");
    const right = written(emptied, set("map", "{}"), 31, "b");
    expect(view(merged(left, right))).toEqual({ k: "{}" });
    expect(view(merged(written(bare, set("map", '{"x":1}'), 30, "a"), right))).toEqual({
      k: '{"x":1}',
    });
  });

  it.each(["[]", "null", "1", "{", "\u0000"])("refuses %j", (text) => {
    const outcome = applyMergeWrite(base, set("map", text), { time: 20, node: "a" }, wordDocuments);
    expect(outcome).toMatchObject({ kind: "invalid", key: "k" });
  });
});

describe("document", () => {
  it("merges documents created concurrently, and deletes only those it has seen", () => {
    const left = written(undefined, set("document", "one"), 10, "a");
    const right = written(undefined, set("document", "two"), 11, "b");
    expect(view(merged(left, right))).toEqual({ k: "one,two" });
    expect(view(merged(written(left, dropKey, 20, "a"), right))).toEqual({ k: "two" });
  });
});

describe("an entry that changes its kind", () => {
  it("shows the new kind and later writes to it", () => {
    const text = written(undefined, set("register", "5"), 10);
    const counter = written(text, set("counter", "7"), 20);
    expect(view(counter)).toEqual({ k: "7" });
    expect(view(merged(counter, text))).toEqual({ k: "7" });
    expect(view(merged(counter, written(text, set("register", "x"), 30, "b")))).toEqual({ k: "x" });
  });
});

describe("writes", () => {
  it("change nothing when they delete an absent object or entry", () => {
    const stamp = { time: 5, node: "a" };
    for (const write of [dropKey, { kind: "delete" }] as const) {
      expect(applyMergeWrite(undefined, write, stamp, wordDocuments).kind).toBe("unchanged");
    }
  });

  it("can create an empty object, and keep an object whose last entry is deleted", () => {
    const create: MergeWrite = { kind: "mutate", sets: [], deletes: [], create: true };
    expect(objectExists(written(undefined, create, 10))).toBe(true);
    const one = written(undefined, set("register", "x"), 10);
    expect(objectExists(written(one, dropKey, 20))).toBe(true);
  });

  it("win against a stamp of the future", () => {
    const future = written(undefined, set("register", "x"), 1000, "b");
    const later = written(future, set("register", "y"), 500);
    expect(later.modified).toEqual({ time: 1001, node: "a" });
    expect(join(future, later)).toEqual(later);
  });

  it("give a deleted object version 0 and its next life a higher one", () => {
    const one = written(undefined, set("register", "x"), 10);
    const gone = written(one, { kind: "delete" }, 20);
    expect([objectVersion(one), objectVersion(gone)]).toEqual([10, 0]);
    expect(objectVersion(written(gone, set("register", "y"), 30))).toBe(30);
  });
});

describe("malformed object bytes", () => {
  const whole = encodeObject(written(undefined, set("map", '{"a":1}'), 10));

  it("are rejected without throwing", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const state = decodeObject(bytes);
        if (state !== undefined) expect(state.modified.time).toBeGreaterThanOrEqual(0);
      }),
    );
    for (let length = 0; length < whole.byteLength; length += 1) {
      const cut = decodeObject(whole.subarray(0, length));
      if (cut !== undefined) expect(cut.cells.size).toBe(0);
    }
  });
});
