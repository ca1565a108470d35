// Tests that values survive encoding and decoding.
import { describe, expect, it } from "@jest/globals";

import { decodeValue, withTypesOf } from "./revive.ts";
import { Fields, setOf } from "./state.ts";
import { encodeValue } from "./values.ts";

class Money {
  cents = 1;
}

const cycle: { list: unknown[] } = { list: [] };
cycle.list.push(cycle);
const twice = { at: new Date(0) };

const LEAVES = [null, "", "1", 1.5, true, 10n ** 30n, -1n, new Date(1), Infinity, -Infinity];

/** Every way of putting a value into a container. */
const CONTAINERS: readonly ((value: unknown) => unknown)[] = [
  (value) => value,
  (value) => [undefined, value],
  (value) => ({ plain: 1, "a.b": value }),
  (value) => Object.fromEntries([["__proto__", value]]),
  (value) => new Set([value]),
  (value) => new Map([[value, value]]),
];

describe("a value", () => {
  it("is decoded as an equal value, in any container at any depth", () => {
    const leaves = [
      ...LEAVES,
      Uint8Array.of(1, 2, 3).subarray(1),
      Buffer.from("é"),
      [twice, twice],
    ];
    const wrapped = (values: readonly unknown[]) =>
      values.flatMap((value) => CONTAINERS.map((wrap) => wrap(value)));
    for (const value of wrapped(wrapped(wrapped(leaves)))) {
      const warnings: string[] = [];
      const { json, note } = encodeValue(value, "x", { warn: (text) => warnings.push(text) });
      expect([decodeValue(json, note), warnings]).toEqual([value, []]);
    }
  });

  it.each([
    [{ a: [1, "b"], gone: undefined }, '{"a":[1,"b"]}', ""],
    [[{ at: new Date(0) }], '[{"at":"1970-01-01T00:00:00.000Z"}]', '{"0":{"at":"Date"}}'],
    [new Set([1n]), '["1"]', '["Set",{"0":"bigint"}]'],
    [new Map([["a", 1]]), '[["a",1]]', '"Map"'],
    [Uint8Array.of(255), '"/w=="', '"Uint8Array"'],
  ])("has a stable stored form (%#)", (value, json, note) => {
    expect(encodeValue(value, "x")).toEqual({ json, note });
  });

  it.each([
    [{ a: { "b c": [Number.NaN] } }, 'x.a["b c"][0] is NaN'],
    [cycle, "x.list[0] refers to a value that contains it"],
    [{ user: Promise.resolve() }, "x.user is a promise"],
    [[new Date("never")], "x[0] is an invalid Date"],
    [() => 1, "x: function cannot be stored"],
  ])("is refused with its path (%#)", (value, message) => {
    expect(() => encodeValue(value, "x")).toThrow(message);
  });

  it.each([
    [{ price: new Money() }, "x.price is an instance of Money and returns as plain JSON"],
    [[/a/], "x[0] is an instance of RegExp"],
    [{ f: () => 1 }, "x.f is a function, which is left out"],
    [new Float32Array(1), "x is an instance of Float32Array"],
    [new (class Index extends Map {})(), "x is an instance of Index and returns as a plain Map"],
  ])("causes a warning with its path (%#)", (value, message) => {
    const warnings: string[] = [];
    encodeValue(value, "x", { warn: (text) => warnings.push(text) });
    expect(warnings).toEqual([expect.stringContaining(message)]);
  });
});

describe("a note", () => {
  it("is ignored where it does not match the JSON, and cannot reach a prototype", () => {
    const note = '{"a":"Date","b":{"length":"bigint"},"__proto__":{"toString":"Date"}}';
    expect(decodeValue('{"a":true,"b":[]}', note)).toEqual({ a: true, b: [] });
  });

  it("is refused if it names an unknown type", () => {
    expect(() => decodeValue("1", '"Decimal"')).toThrow("unknown type Decimal");
  });
});

it.each([
  [new Date(0), "1970-01-01T00:00:01.000Z", new Date(1_000)],
  [
    { at: new Date(0), n: 0 },
    { at: 5, more: 1 },
    { at: new Date(5), more: 1 },
  ],
  [new Map(), { a: 1 }, new Map([["a", 1]])],
  [new Set(), {}, new Set()],
  [new Uint8Array(0), { 0: 7 }, Uint8Array.of(7)],
  [0n, 12, 12n],
  [Infinity, null, Infinity],
  [Infinity, 3, 3],
  ["", "1970-01-01T00:00:01.000Z", "1970-01-01T00:00:01.000Z"],
])("without a note the initial value decides the type (%#)", (initial, json, want) => {
  expect(withTypesOf(initial, json)).toEqual(want);
});

it.each([
  { initial: Infinity, value: null },
  { initial: undefined, value: null },
  { initial: "", value: undefined },
  { initial: Number.NaN, value: Number.NaN },
  { initial: { at: new Date(0) }, value: { at: "1970-01-01" } },
])("a field that began as $initial keeps $value", ({ initial, value }) => {
  const first: { field: unknown } = { field: initial };
  const fields = new Fields(first, undefined);
  first.field = value;
  const { set = {}, notes = new Map() } = setOf(fields.changes(() => undefined).entries);
  const entries = new Map(Object.entries(set).map(([key, json]) => [key, Buffer.from(json)]));
  const next = { field: initial };
  const stored = new Fields(next, { version: 1n, entries, notes });
  expect(next.field).toEqual(value);
  expect(stored.changes(() => undefined).entries.size).toBe(0);
});
