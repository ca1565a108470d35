// Computes the next page of a feed from a client's cursor (docs/design/live.md).
//
// The cursor has the last key that the client has, and the checksum that the table must have if
// nothing but later rows were added. Any other difference resets the feed.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";

import { isRecord, parseJson, utf8Decode, utf8Encode } from "#api/base/index.ts";
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";
import { compareText, ENTRY_KEY_BYTES_MAX } from "#workloads/core/grid/store/index.ts";

import { addHashes, parseChecksum, renderChecksum, rowHashOf, type StoredRow } from "./checksum.ts";

const PAGE_ROWS = 256;
/** A page ends with the row that takes it beyond so many characters. */
const PAGE_LENGTH = 256 * 1024;
/** Two keys in which JSON has escaped every byte, in base64. */
const CURSOR_LENGTH_MAX = 17 * ENTRY_KEY_BYTES_MAX;

/** One object, in a state that does not change while a page is computed. */
export interface FeedSource {
  /** The text of the entry `$oaas`; undefined if there is none. */
  readonly system: string | undefined;
  /** A text that differs after each edit of the table that has left its checksum as it is. */
  readonly edit?: string | undefined;
  /** Returns a text that differs after each change of the object. */
  stamp(): string;
  /** Lists entries. `more` is true if the listing may have ended early. */
  list(range: {
    readonly prefix: string;
    readonly start?: string;
    readonly after?: string;
    readonly reverse?: boolean;
    readonly limit: number;
  }): { readonly rows: readonly StoredRow[]; readonly more: boolean };
}

/** A page of a feed. */
export interface FeedPage {
  readonly kind: "page";
  /** One line: `{"reset", "more", "rows": [{"key", "value", "types"}]}`. */
  readonly json: string;
  /** Equal to the cursor of the request if nothing is new. */
  readonly cursor: string;
  /** Whether to read again at once. Unlike `more` in the JSON, this also holds before a reset. */
  readonly more: boolean;
}

interface Cursor {
  /** The last entry that the client has; empty if it has none. */
  readonly after: string;
  /** The last entry that `checksum` covers. It is ahead of `after` only after a reset. */
  readonly head: string;
  readonly checksum: number;
  /** True from a reset until the last page that follows it. */
  readonly isLoading: boolean;
}

interface Step {
  readonly rows: readonly StoredRow[];
  readonly cursor: Cursor;
  readonly more: boolean;
}

/** The rows after the cursor, or a new beginning if the cursor is empty or no longer fits. */
export function computeFeedPage(
  source: FeedSource,
  request: { readonly table: string; readonly last?: number | undefined; readonly cursor: string },
): FeedPage | { readonly kind: "invalid"; readonly message: string } {
  const prefix = `${request.table}${ROW_SEPARATOR}`;
  const checksum = checksumOf(source, request.table);
  const list: FeedSource["list"] = (range) =>
    checksum === undefined ? { rows: [], more: false } : source.list(range);
  const known = parseCursor(request.cursor, prefix);
  const after = known?.after === "" ? {} : { after: known?.after ?? "" };
  const next = known && stepOf(known, list({ prefix, ...after, limit: PAGE_ROWS }));
  const isStale = next?.more === false && next.cursor.checksum !== (checksum ?? 0);
  // A table that is edited during every pass would never be shown if the reset came first.
  const holds = next !== undefined && (!isStale || known?.isLoading === true);
  const { rows, cursor, more } = holds ? next : beginning(list, prefix, request.last, checksum);
  const damaged = rows.find(({ json, note }) => !isJson(json) || (note !== "" && !isJson(note)));
  if (damaged !== undefined) {
    const message = `entry ${damaged.key} is not JSON: write rows only in methods`;
    return { kind: "invalid", message };
  }
  const texts = rows.map(({ key, json, note }) => {
    const types = note === "" ? "" : `,"types":${note}`;
    return `{"key":${JSON.stringify(key.slice(prefix.length))},"value":${json}${types}}`;
  });
  const json = `{"reset":${!holds},"more":${more},"rows":[${texts.join(",")}]}`;
  // In valid JSON, line breaks can only be white space.
  const line = json.replace(/[\r\n]/g, " ");
  return {
    kind: "page",
    json: line,
    cursor: renderCursor(cursor),
    more: more || (holds && isStale),
  };
}

/** Undefined if the object or its table does not exist. */
function checksumOf(source: FeedSource, table: string): number | undefined {
  const system = parseJson(source.system ?? "");
  if (!isRecord(system) || system["destroyed"] === true) return undefined;
  const { tables } = system;
  const record = isRecord(tables) && Object.hasOwn(tables, table) ? tables[table] : undefined;
  if (!isRecord(record)) return undefined;
  const hashOf = (json: string): number => rowHashOf({ key: table, json, note: "" });
  // An import and an older release write no checksum, so any change may have touched the rows.
  const checksum = parseChecksum(record["sum"]) ?? hashOf(source.stamp());
  return source.edit === undefined ? checksum : addHashes(checksum, hashOf(source.edit));
}

function beginning(
  list: FeedSource["list"],
  prefix: string,
  last: number | undefined,
  checksum = 0,
): Step {
  const newest = list({ prefix, reverse: true, limit: Math.max(1, last ?? 1) }).rows;
  const head = newest[0]?.key ?? "";
  const cursor = { after: head, head, checksum, isLoading: false };
  if (last === 0 || head === "") return { rows: [], cursor, more: false };
  const start = last === undefined ? prefix : (newest.at(-1)?.key ?? prefix);
  return stepOf({ ...cursor, isLoading: true }, list({ prefix, start, limit: PAGE_ROWS }));
}

function stepOf(from: Cursor, listed: ReturnType<FeedSource["list"]>): Step {
  let { after, head, checksum } = from;
  let length = 0;
  const rows: StoredRow[] = [];
  for (const row of listed.rows) {
    if (length > PAGE_LENGTH) break;
    length += row.key.length + row.json.length + row.note.length;
    rows.push(row);
    after = row.key;
    if (compareText(after, head) <= 0) continue;
    head = after;
    checksum = addHashes(checksum, rowHashOf(row));
  }
  const more = listed.more || rows.length < listed.rows.length;
  return { rows, cursor: { after, head, checksum, isLoading: from.isLoading && more }, more };
}

function isJson(text: string): boolean {
  return parseJson(text) !== undefined;
}

function renderCursor({ after, head, checksum, isLoading }: Cursor): string {
  const keys = isLoading ? [after, head] : [after];
  return base64Encode(utf8Encode(JSON.stringify([renderChecksum(checksum), ...keys])), "url");
}

/** A cursor comes from the client, so it may name only keys of the table. */
function parseCursor(text: string, prefix: string): Cursor | undefined {
  if (text.length > CURSOR_LENGTH_MAX || text.length % 4 === 1 || !/^[\w-]+$/.test(text)) {
    return undefined;
  }
  const parts = parseJson(utf8Decode(base64Decode(text)) ?? "");
  if (!Array.isArray(parts)) return undefined;
  const [sum, after, head = after] = parts as readonly unknown[];
  const isKey = (key: unknown): key is string =>
    typeof key === "string" &&
    (key === "" || (key.startsWith(prefix) && utf8Encode(key).length <= ENTRY_KEY_BYTES_MAX));
  const checksum = parseChecksum(sum);
  const isValid = checksum !== undefined && isKey(after) && isKey(head);
  return isValid ? { after, head, checksum, isLoading: parts.length > 2 } : undefined;
}
