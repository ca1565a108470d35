import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Encode } from "#api/base/index.ts";
import type { KeySpec } from "#api/oaas/v1alpha1/index.ts";
import type { ClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { compareText, type Entry, type ObjectWrite } from "#workloads/core/grid/store/index.ts";

import {
  checkWrite,
  classStateOf,
  hiddenFrom,
  hiddenIn,
  pageWithDefaults,
  withDefaults,
  withHiddenRows,
  withoutHidden,
} from "./index.ts";

function val(data: Uint8Array, type = 0): Uint8Array {
  return new WireWriter().bytes(1, data).varint(2, type).finish().slice();
}

function stateOf(...keys: readonly KeySpec[]) {
  const state = classStateOf("shop.Cart", { keys });
  if (state === undefined) throw new Error("the class says something");
  return state;
}

function write(sets: Record<string, Uint8Array>, deletes: readonly string[] = []): ObjectWrite {
  const entries = Object.entries(sets).map(([key, value]) => ({ key, value }));
  return { kind: "mutate", id: "a", sets: entries, deletes, create: true };
}

describe("classStateOf", () => {
  it.each<ClassSettings>([{}, { keys: [{ name: "a" }, { name: "b", type: "Counter" }] }])(
    "is undefined for a class whose entries need no checks: %j",
    (settings) => {
      expect(classStateOf("shop.Cart", settings)).toBeUndefined();
    },
  );
});

describe("checkWrite", () => {
  const state = stateOf(
    { name: "n", type: "Integer" },
    { name: "t", type: "String", required: true },
  );

  it.each([
    ["bytes that are no text", val(new Uint8Array([0xff])), "a binary value of 1 bytes"],
    ["a CRDT map", val(utf8Encode("1"), 1), "a CRDT map"],
    ["a long text", val(utf8Encode("x".repeat(99))), `"${"x".repeat(40)}"...`],
  ])("says in words that %s came", (_, value, came) => {
    const checked = checkWrite(state, write({ n: value }));
    expect(checked.kind === "invalid" && checked.message).toContain(
      `entry "n": ${came} is not a valid`,
    );
  });

  it("gives along which required entry is missing, and nothing if none is", () => {
    const one = checkWrite(state, write({ n: val(utf8Encode("1")) }));
    expect(one).toMatchObject({ kind: "ok", write: { terms: { missing: "t" } } });
    const whole = write({ t: val(utf8Encode("1")) });
    expect(checkWrite(state, whole)).toEqual({ kind: "ok", write: whole });
  });
});

describe("defaults", () => {
  const keys = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 2 }), { maxLength: 8 });
  const toEntries = (names: readonly string[], value: string): readonly Entry[] =>
    names.toSorted(compareText).map((key) => ({ key, value: utf8Encode(value) }));

  it("fill what is missing, in order", async () => {
    await fc.assert(
      fc.property(keys, keys, (stored, declared) => {
        const entries = toEntries(stored, "stored");
        const all = withDefaults(entries, toEntries(declared, "default"));
        const names = [...new Set([...stored, ...declared])].sort(compareText);
        expect(all.map(({ key }) => key)).toEqual(names);
        expect(all.filter(({ key }) => stored.includes(key))).toEqual(entries);
      }),
    );
  });

  it("come once each over the pages of a listing", async () => {
    await fc.assert(
      fc.property(keys, keys, fc.integer({ min: 1, max: 4 }), (stored, declared, limit) => {
        const entries = toEntries(stored, "stored");
        const defaults = toEntries(declared, "default");
        const seen: Entry[] = [];
        let after: string | undefined;
        for (let more = true; more;) {
          const rest = entries.filter(
            ({ key }) => after === undefined || compareText(key, after) > 0,
          );
          const page = { entries: rest.slice(0, limit), more: rest.length >= limit };
          const merged = pageWithDefaults(page, defaults, { prefix: "", after, limit });
          expect(merged.entries.length).toBeLessThanOrEqual(limit);
          seen.push(...merged.entries);
          after = merged.entries.at(-1)?.key;
          more = merged.more;
        }
        expect(seen).toEqual(withDefaults(entries, defaults));
      }),
    );
  });

  it("keep to the bounds and the direction of a listing", () => {
    const defaults = toEntries(["a", "c", "e", "g"], "default");
    const page = { entries: toEntries(["d"], "stored"), more: true };
    const { entries } = pageWithDefaults(page, defaults, { end: "g", reverse: true, limit: 5 });
    expect(entries.map(({ key }) => key)).toEqual(["e", "d"]);
  });
});

describe("access", () => {
  const state = stateOf(
    { name: "inner", access: "Internal" },
    { name: "open", access: "Public" },
    { name: "own", access: "Private" },
  );

  it.each([
    [undefined, ["inner", "own"]],
    ["bank.Account", ["inner", "own"]],
    ["shop.Order", ["own"]],
    ["shop.Cart", []],
  ])("what functions of %s may not use: %j", (caller, closed) => {
    const hidden = hiddenFrom(state, caller);
    expect([...hidden.keys()]).toEqual(closed);
    const entries = ["free", "inner", "open", "own"].map((key) => ({
      key,
      value: val(utf8Encode("")),
    }));
    const seen = withoutHidden(entries, hidden).map(({ key }) => key);
    expect(seen).toEqual(["free", "inner", "open", "own"].filter((key) => !closed.includes(key)));
  });

  it.each([
    ["a class with tables", hiddenFrom({ ...state, hasTables: true }, undefined)],
    [
      "an object with tables",
      withHiddenRows(hiddenFrom(state, undefined), () => new Set(["open", "own", "inner"])),
    ],
  ])("covers the rows with the entry's name in %s", (_where, hidden) => {
    const value = val(utf8Encode("1"));
    const entries = ["open/own", "own/1", "own/a/b", "owner/1"].map((key) => ({ key, value }));
    expect(withoutHidden(entries, hidden).map(({ key }) => key)).toEqual(["open/own", "owner/1"]);
    expect(hiddenIn(write({ "own/1": value }), hidden)).toBe("own/1");
    expect(hiddenIn(write({}, ["inner/1"]), hidden)).toBe("inner/1");
  });

  it("does not cover an entry with a slash that is in no table", () => {
    const hidden = withHiddenRows(hiddenFrom(state, undefined), () => new Set(["inner"]));
    const value = val(utf8Encode("1"));
    expect(withoutHidden([{ key: "own/1", value }], hidden)).toHaveLength(1);
    expect(hiddenIn(write({ "own/1": value, "own/": value }), hidden)).toBeUndefined();
  });

  it("is asked of everything that a write names, and of no deletion of a whole object", () => {
    const hidden = hiddenFrom(state, undefined);
    const value = val(utf8Encode("1"));
    expect(hiddenIn(write({ open: value, own: value }), hidden)).toBe("own");
    expect(hiddenIn(write({ open: value }, ["inner"]), hidden)).toBe("inner");
    expect(hiddenIn(write({ open: value }, ["free"]), hidden)).toBeUndefined();
    expect(hiddenIn({ kind: "delete", id: "a" }, hidden)).toBeUndefined();
  });
});
