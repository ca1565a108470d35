import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";

import { computeFeedPage, rowHashOf } from "./index.ts";
import { TestTable } from "./testing/table.ts";

/** Reads up to the end. `seen` has the values, and "reset" for each reset. */
function read(table: TestTable, from = "", last?: number) {
  const seen: unknown[] = [];
  for (let [cursor, pages] = [from, 1]; ; pages += 1) {
    const page = computeFeedPage(table, { table: "t", last, cursor });
    assert(page.kind === "page", "the rows are JSON");
    const { reset, rows } = JSON.parse(page.json) as { reset: boolean; rows: { value: unknown }[] };
    seen.push(...(reset ? ["reset"] : []), ...rows.map(({ value }) => value));
    ({ cursor } = page);
    if (!page.more) return { seen, cursor, pages };
  }
}

function tableOf(...values: readonly unknown[]): TestTable {
  const table = new TestTable();
  for (const value of values) table.push(value);
  return table;
}

it.each<[number | undefined, number[]]>([
  [undefined, [1, 2, 3]],
  [0, []],
  [2, [2, 3]],
  [9, [1, 2, 3]],
])("begins with the last %s rows, and then misses none", (last, first) => {
  const table = tableOf(1, 2, 3);
  const { seen, cursor } = read(table, "", last);
  const later = Array.from({ length: 700 }, (_, at) => at);
  for (const value of later) table.push(value);
  expect([seen, read(table, cursor, last).seen]).toEqual([["reset", ...first], later]);
});

it("notices a restore that ends with the same row under the same key", () => {
  const { cursor } = read(tableOf("a", "b", "ok"));
  expect(read(tableOf("a", "c", "ok", "d"), cursor).seen).toEqual(["reset", "a", "c", "ok", "d"]);
});

it("finishes its beginning in spite of an edit, and then starts again", () => {
  const table = tableOf(...Array<number>(300).fill(1));
  const first = computeFeedPage(table, { table: "t", cursor: "" });
  assert(first.kind === "page" && first.more, "the table has two pages");
  table.rows.set("t/000000000000", "2");
  const last = computeFeedPage(table, { table: "t", cursor: first.cursor });
  expect(last).toMatchObject({ json: expect.stringContaining('"reset":false,"more":false') });
  expect(read(table, first.cursor).seen.slice(300 - 256, 302 - 256)).toEqual(["reset", 2]);
});

it("starts again after any change of a table without a checksum", () => {
  const table = Object.assign(tableOf(1), { hasChecksum: false });
  const { cursor } = read(table);
  expect(read(table, cursor).seen).toEqual([]);
  table.rows.set("t/000000000000", "2");
  expect(read(table, cursor).seen).toEqual(["reset", 2]);
});

it("ends a page at its size, and keeps it on one line", () => {
  const table = tableOf(...Array<string>(6).fill("x".repeat(200_000)));
  expect(read(table).pages).toBe(3);
  table.rows = new Map([["t/a", "[1,\r\n2]"]]);
  expect(computeFeedPage(table, { table: "t", cursor: "" })).toMatchObject({
    json: '{"reset":true,"more":false,"rows":[{"key":"a","value":[1,  2]}]}',
  });
});

it("names a row that is not JSON", () => {
  const table = Object.assign(tableOf(), { rows: new Map([["t/a", '1},{"key":"b"']]) });
  expect(computeFeedPage(table, { table: "t", cursor: "" })).toEqual({
    kind: "invalid",
    message: "entry t/a is not JSON: write rows only in methods",
  });
});

it.each([
  "?",
  "a",
  "W10",
  '["000000000000","other/a"]',
  '["0","t/a"]',
  `["000000000000","t/${"a".repeat(2_000)}"]`,
])("starts again for a cursor that it has not made (%#)", (text) => {
  const cursor = text.startsWith("[") ? Buffer.from(text).toString("base64url") : text;
  expect(read(tableOf(1), cursor).seen).toEqual(["reset", 1]);
});

it("tells tables apart in which two values have changed places", () => {
  const hashOf = (key: number, value: number): number =>
    rowHashOf({ key: `t/${key}`, json: String(value), note: "" });
  const sums = new Set<number>();
  for (let a = 0; a < 200; a += 1)
    for (let b = 0; b < 200; b += 1) sums.add(hashOf(0, a) + hashOf(1, b));
  expect(sums.size).toBe(200 * 200);
});
