import { create, toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { ObjectEventSchema, ValDataSchema } from "#api/gen/oprc-data_pb.ts";
import { TABLE_MARKER } from "#api/workload/oaas/classes/tables.ts";
import { classStateOf } from "#workloads/core/grid/entries/index.ts";
import type { ObjectPiece } from "#workloads/core/grid/replace/index.ts";
import type { Entry } from "#workloads/core/grid/store/index.ts";
import { encodeSystemEntry, parseSystemEntry } from "#workloads/sdk/classes/state/system-entry.ts";
import { encodeValue } from "#workloads/sdk/classes/state/values.ts";

import { LineReader, LineSplitter, LineWriter, type LineClass } from "./index.ts";

const NOW_MS = 1_000;
const keys = [
  { name: "n", type: "Integer", required: true },
  { name: "s", type: "String" },
] as const;
const state = classStateOf("a.Typed", { keys, ttlSeconds: 5 });
const CLASSES = new Map<string, LineClass>([
  ["a.B", { objectIds: "Exact", partitions: undefined, state: undefined }],
  ["a.Typed", { objectIds: "Folded", partitions: 2, state }],
]);

function entry(key: string, data: string | Uint8Array, typeNote = "", isCrdt = false): Entry {
  const type = isCrdt ? 1 : 0;
  const value = create(ValDataSchema, { data: Buffer.from(data), typeNote, type });
  return { key, value: toBinary(ValDataSchema, value) };
}

function tableEntries(rows: number, next = 0, migrations = 0): Entry[] {
  const tables = new Map([["t", { rows, next }]]);
  const system = encodeSystemEntry({ ...parseSystemEntry(undefined), migrations, tables });
  return [entry("$oaas", system ?? ""), entry("t", TABLE_MARKER)];
}

/** Each entry is a piece of its own, as in a large object. */
function exported(objects: readonly ObjectPiece[]): string {
  const writer = new LineWriter({ cls: "a.B", partition: undefined, atMs: NOW_MS });
  const pieces = objects.flatMap(({ id, entries, event, expiry }) => [
    { id, entries: [], event, expiry },
    ...entries.map((one) => ({ id, entries: [one] })),
  ]);
  return pieces.map((piece) => writer.push(piece)).join("") + writer.end();
}

function imported(file: string | Uint8Array, chunkBytes = 65_536): readonly string[] {
  const [bytes, splitter] = [Buffer.from(file), new LineSplitter()];
  const lines = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    lines.push(...splitter.push(bytes.subarray(at, at + chunkBytes)));
  }
  const reader = new LineReader(CLASSES, NOW_MS);
  const read = [...lines, ...splitter.end()].flatMap((line) => reader.push(line));
  return factsOf([...read, ...reader.end()].map(({ piece }) => piece));
}

function factsOf(pieces: readonly ObjectPiece[]): readonly string[] {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
  const facts = pieces.flatMap(({ id, entries, event, expiry }) => [
    ...entries.map(({ key, value }) => `${id} ${key} ${text(value)}`),
    ...(event ? [`${id} triggers ${text(event)}`] : []),
    ...(expiry ? [`${id} ends ${expiry.objectMs} ${[...expiry.entries].join()}`] : []),
  ]);
  return [...new Set(pieces.map(({ id }) => id)), ...facts].toSorted();
}

const ODD = ["9223372036854775807", "[0.12345678901234567890]", '{\r\n"a":"null"} ', '"\\ud800"'];
const { value: anyValue } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.jsonValue({ maxDepth: 1, stringUnit: "binary" }),
    fc.constantFrom(undefined, null, Infinity, -Infinity, NaN, '\\"}\\', Buffer.of(1)),
    fc.bigInt(),
    fc.date({ noInvalidDate: true }),
    fc.uint8Array(),
    fc.uint8Array().map(({ buffer }) => buffer),
    fc.array(tie("value"), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie("value"), tie("value")), { maxLength: 2 }).map((all) => new Map(all)),
    fc.dictionary(fc.string(), tie("value"), { maxKeys: 3 }),
  ),
}));
const anyStored = fc.oneof(
  anyValue.map((value) => {
    const { json, note } = encodeValue(value, "value", { allowsNaN: () => true });
    return entry("", json, note).value;
  }),
  fc.constantFrom(...ODD, "", "text", "\uFEFF1", TABLE_MARKER).map((text) => entry("", text).value),
  fc
    .tuple(fc.uint8Array(), fc.boolean())
    .map(([bytes, isCrdt]) => entry("", bytes, "", isCrdt).value),
);
const anyKey = fc.oneof(
  fc.constantFrom("__proto__", "constructor", "a/b", "7"),
  fc.string({ unit: "binary" }).map((text) => `k${text}`),
);
const anyEntries = fc.uniqueArray(fc.record({ key: anyKey, value: anyStored }), {
  selector: ({ key }) => key,
});
const triggers = { dataTrigger: { k: { onUpdate: [{ clsId: "a.B", fnId: "f", objectId: "" }] } } };
const EVENT = toBinary(ObjectEventSchema, create(ObjectEventSchema, triggers));
const anyObjects = fc
  .array(fc.tuple(anyEntries, anyEntries, fc.nat(5)), { maxLength: 4 })
  .map((all) =>
    all.map(([fields, rows, kind], at): ObjectPiece => {
      const id = `Ä"${at}`;
      if (kind === 0) return { id, entries: fields };
      const stored = rows.map(({ key, value }) => ({ key: `t/${key}`, value }));
      const entries = [...tableEntries(rows.length, kind, at), ...stored, ...fields];
      if (kind === 1) return { id, entries: entries.toReversed() };
      const ends = new Map(fields.slice(0, 1).map(({ key }) => [key, 2_001]));
      return { id, entries, event: EVENT, expiry: { objectMs: 3_001, entries: ends } };
    }),
  );

it("imports exactly what it has exported, also after harmless rewrites", async () => {
  const property = fc.property(anyObjects, fc.integer({ min: 1, max: 200 }), (objects, chunk) => {
    const [file, facts] = [exported(objects), factsOf(objects)];
    expect(imported(file)).toEqual(facts);
    expect(imported(`\uFEFF${file.replaceAll("\n", "\r\n \r\n")}`, chunk)).toEqual(facts);
    const columns = { table: null, key: null, value: null, fields: null, tables: null };
    const lines = file.split("\n").filter(Boolean).toReversed();
    const padded = lines.map((line) =>
      JSON.stringify(Object.assign({}, columns, JSON.parse(line))),
    );
    expect(imported(padded.join("\n"))).toEqual(facts);
  });
  await fc.assert(property, { numRuns: 150 });
});

it("writes a large object in short lines, and refuses it if one is lost", () => {
  const json = JSON.stringify("x".repeat(600_000));
  const large = ["a", "b", "c", "t/1", "t/2"].map((key) => entry(key, json));
  const objects = [{ id: "x", entries: [...tableEntries(2), ...large] }];
  const lines = exported(objects).trim().split("\n");
  expect([lines.length, imported(lines.join("\n"))]).toEqual([4, factsOf(objects)]);
  for (const at of lines.keys()) {
    expect(() => imported(lines.toSpliced(at, 1).join("\n"))).toThrow('line 1: object "x"');
  }
});

it("keeps a field that is becoming a table", () => {
  const table = { rows: "000002", next: "000000000000", backlog: { moved: 1, skipped: [] } };
  const system = entry("$oaas", JSON.stringify({ migrations: 1, tables: { t: table } }));
  const objects = [{ id: "x", entries: [system, entry("t", '{"a":1,"b":2}'), entry("t/a", "1")] }];
  expect(imported(exported(objects))).toEqual(factsOf(objects));
});

it("leaves out alarms, and what has expired or is destroyed", () => {
  const entries = [entry("$oaas", '{"alarms":{"ring":"1"}}'), entry("a", "1"), entry("b", "2")];
  const file = exported([
    { id: "x", entries, expiry: { objectMs: undefined, entries: new Map([["a", NOW_MS]]) } },
    { id: "y", entries, expiry: { objectMs: NOW_MS, entries: new Map() } },
    { id: "z", entries: [entry("$oaas", '{"destroyed":true}'), entry("t/a", "1")] },
  ]);
  expect(imported(file)).toEqual(factsOf([{ id: "x", entries: [entry("b", "2")] }]));
});

const line = (members: string, id = "x"): string => `{"class":"a.B","id":"${id}",${members}}\n`;
const typed = (members: string): string => `{"class":"a.Typed","id":"Y",${members}}\n`;
const OWN = line('"fields":{}');
const ROW = line('"table":"t","key":"000000000004","value":null');

it("completes a short file with counters, stored ids and times to live", () => {
  const expiry = { objectMs: NOW_MS + 5_000, entries: new Map<string, number>() };
  expect(imported(OWN + ROW + typed('"partition":1,"fields":{"n":9007199254740993}'))).toEqual(
    factsOf([
      { id: "x", entries: [...tableEntries(1, 5), entry("t/000000000004", "null")] },
      { id: "y", entries: [entry("n", "9007199254740993")], expiry },
    ]),
  );
});

const nested = (levels: number): string => "[".repeat(levels) + "]".repeat(levels);

it("accepts a line of 1,000 levels, and does not count brackets in strings", () => {
  const fields = `"a":${nested(998)},"b":"\\"${nested(2000)}\\\\","c":[]`;
  expect(imported(line(`"fields":{${fields}}`))).toHaveLength(4);
});

it.each<[string, string | Uint8Array]>([
  ["line 2: it nests more than 1000", OWN + line(`"fields":{"a":"\\\\","b":${nested(999)}}`, "y")],
  ["at character 1054", line(`"table":"t","key":"a","value":${nested(200_000)}`)],
  ["line 1: the file is in UTF-16", Buffer.from(`\uFEFF${OWN}`, "utf16le")],
  ["line 1: the file is in UTF-16", Buffer.from(OWN, "utf16le").swap16()],
  ["line 1: the file is compressed with gzip", Buffer.of(0x1f, 0x8b, 8, 0)],
  ["line 2: the file is in another encoding", Buffer.from(OWN + line('"ä":1'), "latin1")],
  ["line 3: it is not valid JSON", `${OWN}\n${ROW.slice(0, 30)}`],
  ["line 1: an object spans several lines", "{\n}"],
  ['did you mean "fields"?', line('"field":{}')],
  ['"fields" is missing', line('"fields":null')],
  ['"fields" occurs twice', line('"fields":{"a":1},"fields":{}')],
  ['"fields" must be a JSON object', line('"fields":"{}"')],
  ['"value" is not a member of an object', line('"table":null,"value":1')],
  ['"value" is missing', OWN + line('"table":"t","key":"a"')],
  ['"key" must be a string', OWN + line('"table":"t","key":1,"value":1')],
  ['line 3: object "x" lacks its own line', OWN + line('"fields":{}', "y") + ROW],
  ['line 3: object "x" has the entry "t/000000000004" twice', OWN + ROW + ROW],
  ['line 2: object "x" occurs twice', OWN + OWN],
  ["nulls were added", line('"fields":{"a":{"b":null}},"nulls":0')],
  ["needs its time zone", line('"fields":{"a":"2026-03-01 12:00:00"},"types":{"a":"Date"}')],
  ["its type must be one of", line('"fields":{"a":1},"types":{"a":"date"}')],
  ['"exact.a" differs', line('"fields":{"a":1},"exact":{"a":"9007199254740993"}')],
  ['"bytes.a" must be base64', line('"bytes":{"a":"?"}')],
  ['class "a.C" is not among', OWN.replace("a.B", "a.C")],
  ['needs a "partition" from 0 to 1', typed('"fields":{"n":1}')],
  ["is not a valid Integer", typed('"partition":0,"fields":{"n":1.5}')],
  ['lacks the required entry "n"', typed('"partition":0,"fields":{}')],
  ['put it in "texts"', typed('"partition":0,"fields":{"n":1,"s":"a"}')],
])("refuses a file with the message: %s", (message, file) => {
  expect(() => imported(file)).toThrow(message);
});
