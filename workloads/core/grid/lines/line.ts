// Parses one line by itself. reader.ts checks it against other lines and its class.
import { fromJson, toBinary, type JsonValue } from "@bufbuild/protobuf";
import { base64Decode } from "@bufbuild/protobuf/wire";

import {
  errorMessage,
  isRecord,
  isTextList,
  JSON_DEPTH_MAX,
  parseJson,
  tooDeepAt,
  utf8Encode,
} from "#api/base/index.ts";
import { ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";
import type { Entry, Expiry } from "#workloads/core/grid/store/index.ts";

import { countNulls, isShownFormOf, memberTexts } from "./json-text.ts";
import { LineError } from "./line-error.ts";
import { DUCKDB_ADVICE, Members } from "./members.ts";
import type { NumberedLine } from "./splitter.ts";
import { encodeValue, noteProblem } from "./values.ts";

/** A table as the line of its object describes it. */
export interface TableLine {
  /** The number of lines that its rows must have. */
  readonly rows: number | undefined;
  /** Rows without a line of their own, such as those in the backlog. */
  readonly otherRows: number;
  readonly next: number;
  readonly backlog: unknown;
}

/** The members that only the object's own line has. */
export interface ObjectLine {
  readonly kind: "object";
  readonly tables: ReadonlyMap<string, TableLine>;
  readonly parts: number | undefined;
  readonly migrations: number;
  readonly expiry: Expiry;
  readonly event: Uint8Array | undefined;
}

/** A parsed line. */
export interface Line {
  readonly number: number;
  readonly cls: string;
  readonly id: string;
  readonly partition: number | undefined;
  readonly entries: readonly Entry[];
  /** The fields that are JSON strings, unless an export has written the line. */
  readonly strings: readonly string[];
  readonly role:
    | ObjectLine
    | { readonly kind: "part" }
    | { readonly kind: "row"; readonly table: string; readonly key: string };
}

const COMMON = ["class", "id", "partition", "nulls"];
const ENTRIES = [...COMMON, "fields", "types", "exact", "texts", "bytes", "crdts"];
const ROW = [...COMMON, "table", "key", "value", "type", "exactValue"];
const PART = [...ENTRIES, "part"];
const OBJECT = [
  ...ENTRIES,
  ...["tables", "parts", "migrations", "expiresAt", "entriesExpireAt", "triggers"],
];
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Throws {@link LineError}. */
export function parseLine({ number, text }: NumberedLine): Line {
  const deepAt = tooDeepAt(text);
  if (deepAt !== undefined) {
    const problem = `it nests more than ${JSON_DEPTH_MAX} arrays and objects`;
    throw new LineError(number, `${problem}, at character ${deepAt + 1}`);
  }
  const json = parseJson(text);
  if (!isRecord(json)) throw new LineError(number, syntaxProblem(text));
  const line = new Members(json, number);
  const texts = new Map<string, string>();
  for (const [name, value] of memberTexts(text)) {
    if (texts.has(name)) throw line.error(name, "occurs twice");
    texts.set(name, value);
  }
  const role = roleOf(line);
  const values = role.kind === "row" ? texts.get("value") : fieldsText(line, texts);
  if (values === undefined) throw line.error("value", "is missing");
  const nulls = line.count("nulls");
  if (nulls !== undefined && countNulls(values) > nulls) {
    const fix = `remove "nulls" if they are meant; ${DUCKDB_ADVICE}`;
    throw new LineError(number, `nulls were added to its values after the export: ${fix}`);
  }
  const fields = line.object("fields");
  const isString = (name: string): boolean => typeof fields.value(name) === "string";
  return {
    number,
    cls: line.name("class"),
    id: line.name("id"),
    partition: line.count("partition"),
    entries: role.kind === "row" ? [rowOf(line, role, values)] : entriesOf(line, values),
    strings: nulls === undefined ? fields.names.filter(isString) : [],
    role,
  };
}

function syntaxProblem(text: string): string {
  if (text.startsWith("[")) return "it is an array; jq -c '.[]' writes one object per line";
  if (text === "{") return "an object spans several lines; jq -c writes one object per line";
  if (text.includes("}\r{")) return "its lines end with CR alone; end them with LF or CRLF";
  return text.startsWith("{") ? "it is not valid JSON, or was cut off" : "it is not a JSON object";
}

/** An object without any member for entries is more likely a row that has lost its members. */
function fieldsText(line: Members, texts: ReadonlyMap<string, string>): string | undefined {
  if (line.value("fields") !== undefined) return texts.get("fields");
  if (["texts", "bytes", "crdts"].some((name) => line.value(name) !== undefined)) return "{}";
  throw line.error("fields", 'is missing; an object without fields has "fields":{}');
}

function roleOf(line: Members): Line["role"] {
  if (line.value("table") !== undefined || line.value("key") !== undefined) {
    line.allow(ROW, "a row");
    return { kind: "row", table: line.name("table"), key: line.name("key") };
  }
  if (line.count("part") !== undefined) {
    line.allow(PART, "a part");
    return { kind: "part" };
  }
  line.allow(OBJECT, "an object");
  const [tables, ends] = [line.object("tables"), line.object("entriesExpireAt")];
  return {
    kind: "object",
    tables: new Map(tables.names.map((name) => [name, tableOf(tables.object(name))])),
    parts: line.count("parts"),
    migrations: line.count("migrations") ?? 0,
    expiry: {
      objectMs: line.timeMs("expiresAt"),
      entries: new Map(ends.names.map((key) => [key, ends.timeMs(key) ?? 0])),
    },
    event: eventOf(line),
  };
}

function tableOf(table: Members): TableLine {
  table.allow(["rows", "otherRows", "next", "backlog"], "a table");
  const backlog = table.object("backlog");
  const [moved, skipped = []] = [backlog.count("moved"), backlog.value("skipped")];
  if (!isTextList(skipped)) throw backlog.error("skipped", "must be a list of strings");
  return {
    rows: table.count("rows"),
    otherRows: table.count("otherRows") ?? 0,
    next: table.count("next") ?? 0,
    backlog: moved === undefined ? undefined : { moved, skipped },
  };
}

function eventOf(line: Members): Uint8Array | undefined {
  const json = line.value("triggers");
  if (json === undefined) return undefined;
  try {
    return toBinary(ObjectEventSchema, fromJson(ObjectEventSchema, json as JsonValue));
  } catch (cause: unknown) {
    throw line.error("triggers", `is invalid: ${errorMessage(cause)}`);
  }
}

function rowOf(line: Members, row: Record<"table" | "key", string>, json: string): Entry {
  const data = dataOf(json, line, "exactValue");
  const note = noteOf(line.value("value"), line, "type");
  const key = row.table + ROW_SEPARATOR + row.key;
  return { key, value: encodeValue({ data, isCrdt: false, note }) };
}

function entriesOf(line: Members, fieldsJson: string): readonly Entry[] {
  const fields = line.object("fields");
  const [types, exact] = [line.object("types"), line.object("exact")];
  const entries: Entry[] = [];
  const add = (key: string, data: Uint8Array, isCrdt: boolean): void => {
    const note = noteOf(fields.value(key), types, key);
    entries.push({ key, value: encodeValue({ data, isCrdt, note }) });
  };
  for (const [key, json] of memberTexts(fieldsJson)) add(key, dataOf(json, exact, key), false);
  const texts = line.object("texts");
  for (const key of texts.names) add(key, utf8Encode(texts.text(key) ?? ""), false);
  for (const member of ["bytes", "crdts"]) {
    const encoded = line.object(member);
    for (const key of encoded.names) add(key, bytesOf(encoded, key), member === "crdts");
  }
  return entries;
}

function bytesOf(members: Members, name: string): Uint8Array {
  const text = members.text(name) ?? "";
  if (text.length % 4 === 0 && BASE64.test(text)) return base64Decode(text);
  throw members.error(name, "must be base64, with padding");
}

/** The bytes of a value: those of its exact copy in this member, if it has one. */
function dataOf(json: string, members: Members, name: string): Uint8Array {
  const exact = members.text(name);
  if (exact === undefined) return utf8Encode(json);
  const isJson = tooDeepAt(exact) === undefined && parseJson(exact) !== undefined;
  if (isJson && isShownFormOf(exact, json)) return utf8Encode(exact);
  throw members.error(name, "differs from the value; remove it if the value's change is meant");
}

function noteOf(value: unknown, members: Members, name: string): string {
  const type = members.text(name);
  if (type === undefined) return "";
  const note = /^[[{]/.test(type) ? type : JSON.stringify(type);
  const problem = noteProblem(parseJson(note), value);
  if (problem === undefined) return note;
  throw members.error(name, `does not fit the value: ${problem}; ${DUCKDB_ADVICE}`);
}
