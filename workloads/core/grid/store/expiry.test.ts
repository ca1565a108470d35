// Expiry of objects and entries looks the same to readers before and after the sweep.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Encode } from "#api/base/index.ts";

import type { ObjectChange, ObjectReader } from "./changes.ts";
import { hasEnded, planEnding, recordAsOf } from "./expiry.ts";
import { compareText } from "./keys.ts";
import { planWrite, type ObjectWrite, type WriteTerms } from "./object.ts";
import { decodeRecord, encodeRecord, type Entry, type ObjectRecord } from "./record.ts";

/** A reference model that keeps one object in plain maps. */
class Model implements ObjectReader {
  private stored: Uint8Array | undefined;
  private readonly spilled = new Map<string, Uint8Array>();
  readonly due = new Set<number>();
  objects = 0;

  record(): ObjectRecord | undefined {
    return this.stored === undefined ? undefined : decodeRecord(this.stored);
  }

  entry(_id: string, key: string): Uint8Array | undefined {
    return this.spilled.get(key);
  }

  entries(): readonly Entry[] {
    const all = [...this.spilled].map(([key, value]) => ({ key, value }));
    return all.sort((a, b) => compareText(a.key, b.key));
  }

  versionFloor(): number {
    return 0;
  }

  keys(): readonly string[] {
    return this.entries().map(({ key }) => key);
  }

  write(write: ObjectWrite, nowMs: number): number | string {
    const plan = planWrite(this, write, nowMs);
    if (plan.kind !== "planned") return plan.kind;
    this.take(plan.changes, plan.objects);
    return plan.version;
  }

  /** Removes the expired data, as a shard's sweep does. */
  sweep(nowMs: number): void {
    if (![...this.due].some((atMs) => atMs <= nowMs)) return;
    const ending = planEnding(this, "a", nowMs);
    if (ending !== undefined) this.take(ending.changes, ending.objects);
  }

  private take(changes: readonly ObjectChange[], objects: number): void {
    this.objects += objects;
    for (const change of changes) {
      if (change.kind === "record") this.stored = encodeRecord(change.record).slice();
      else if (change.kind === "due" && change.isSet) this.due.add(change.atMs);
      else if (change.kind === "due") this.due.delete(change.atMs);
      else if (change.kind === "clear") this.spilled.clear();
      else if (change.kind !== "entry") continue;
      else if (change.value === undefined) this.spilled.delete(change.key);
      else this.spilled.set(change.key, change.value);
    }
  }

  /** The object as a reader sees it at this time. */
  read(nowMs: number) {
    const stored = this.record();
    if (stored === undefined) return undefined;
    const { version, tombstone, entryCount, inline } = recordAsOf(stored, nowMs);
    if (tombstone) return { version };
    const isThere = ({ key }: Entry): boolean => !hasEnded(stored.expiry, key, nowMs);
    const entries = inline ?? this.entries().filter(isThere);
    return { version, entryCount, keys: entries.map(({ key }) => key) };
  }
}

const small = utf8Encode("x");
const large = new Uint8Array(3_000);

function set(keys: readonly string[], terms?: WriteTerms, value = small): ObjectWrite {
  const sets = keys.map((key) => ({ key, value }));
  const said = terms === undefined ? {} : { terms };
  return { kind: "mutate", id: "a", sets, deletes: [], create: true, ...said };
}

describe("an object with a time to live", () => {
  it.each([small, large])("is a tombstone from then on, and lives from its last write", (value) => {
    const model = new Model();
    model.write(set(["k"], { ttlMs: 10 }, value), 100);
    model.write(set(["l"], { ttlMs: 10 }, value), 105);
    expect(model.read(114)).toMatchObject({ version: 2, keys: ["k", "l"] });
    expect(model.read(115)).toEqual({ version: 3 });
    expect(model.write({ ...set(["m"]), expectedVersion: 0 }, 115)).toBe(4);
    expect(model.read(999)).toEqual({ version: 4, entryCount: 1, keys: ["m"] });
    expect([model.objects, model.due.size]).toEqual([1, 0]);
  });

  it("loses entries that end before it, each as by a deletion", () => {
    const model = new Model();
    const terms = { ttlMs: 50, entryTtls: [{ key: "k", ttlMs: 10 }] };
    model.write(set(["k", "l"], terms), 100);
    expect(model.read(110)).toEqual({ version: 2, entryCount: 1, keys: ["l"] });
    expect(model.write({ kind: "delete", id: "a", expectedVersion: 1 }, 110)).toBe(
      "version-mismatch",
    );
    model.write(set(["k"]), 120);
    expect(model.read(999)).toMatchObject({ version: 3, keys: ["k", "l"] });
  });
});

describe("sweeping expired data", () => {
  const keys = fc.subarray(["a", "b", "c"]);
  const ttls = fc.integer({ min: 1, max: 12 });
  const writes = fc
    .record({
      keys,
      deletes: keys,
      value: fc.constantFrom(small, small, large),
      ttlMs: fc.option(ttls, { nil: undefined }),
      entryMs: fc.option(ttls, { nil: undefined }),
      isDeletion: fc.nat(9).map((n) => n === 0),
    })
    .map(({ keys: given, deletes, value, ttlMs, entryMs, isDeletion }): ObjectWrite => {
      if (isDeletion) return { kind: "delete", id: "a" };
      const ending = entryMs === undefined ? [] : given.filter((key) => key !== "c");
      const terms: WriteTerms = {
        ...(ttlMs === undefined ? {} : { ttlMs }),
        entryTtls: ending
          .filter((key) => !deletes.includes(key))
          .map((key) => ({ key, ttlMs: entryMs ?? 0 })),
      };
      return { ...set(given, terms, value), deletes } as ObjectWrite;
    });
  const steps = fc.array(fc.record({ write: writes, afterMs: fc.nat(6), sweeps: fc.boolean() }), {
    maxLength: 12,
  });

  it("is invisible to readers and changes no outcome", async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        const tidy = new Model();
        const lazy = new Model();
        let nowMs = 0;
        for (const { write, afterMs, sweeps } of all) {
          nowMs += afterMs;
          if (sweeps) tidy.sweep(nowMs);
          expect(tidy.read(nowMs)).toEqual(lazy.read(nowMs));
          expect(tidy.write(write, nowMs)).toEqual(lazy.write(write, nowMs));
          expect(tidy.read(nowMs)).toEqual(lazy.read(nowMs));
        }
        for (const model of [tidy, lazy]) {
          model.sweep(nowMs + 100);
          const isThere = model.read(nowMs + 100)?.keys !== undefined;
          expect([model.objects, model.due.size]).toEqual([isThere ? 1 : 0, 0]);
          expect(model.entries().length > 0 ? isThere : false).toBe(model.entries().length > 0);
        }
        expect(tidy.read(nowMs + 100)).toEqual(lazy.read(nowMs + 100));
      }),
    );
  });

  it("leaves an object alone that has no expired data", () => {
    const model = new Model();
    model.write(set(["k"], { ttlMs: 10 }), 100);
    expect(planEnding(model, "a", 109)).toBeUndefined();
    expect(planEnding(model, "a", 110)).toMatchObject({ objects: -1 });
  });
});
