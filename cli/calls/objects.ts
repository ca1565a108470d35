// Reads and writes objects as a class's author sees them: as fields with JSON values.
import { JSON_DEPTH_MAX, parseJson, printable, tooDeepAt } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";

import { Problem } from "../problem.ts";
import { pathOf, TooManyRows, type GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

/** The entry type "bytes", which all entries that classes write have. */
const BYTES = 0;
const PAGE = 1000;
const UNNOTICED_ROW = "open feeds and size() miss this write: change rows in a method instead";

/**
 * The fields and rows of an object, by name. An entry that is no JSON is given as text. If there
 * are too many rows, it leaves them out and calls `warn`.
 */
export async function getObject(
  gateway: GatewayClient,
  name: ObjectName,
  warn?: (line: string) => void,
): Promise<Readonly<Record<string, unknown>>> {
  const read = (path: string): Promise<string> =>
    gateway.ask({ method: "GET", path, isRepeatable: true });
  const text = await read(pathOf(name)).catch((cause: unknown) => {
    if (!(cause instanceof TooManyRows)) throw cause;
    warn?.("the rows of its tables are left out, because there are too many for one read");
    return read(`${pathOf(name)}?rows=false`);
  });
  const { entries } = JSON.parse(text) as {
    readonly entries: Readonly<Record<string, { readonly data: string }>>;
  };
  return Object.fromEntries(
    Object.entries(entries)
      .filter(([key]) => key !== SYSTEM_ENTRY)
      .map(([key, { data }]) => [key, valueOf(Buffer.from(data, "base64").toString("utf8"))]),
  );
}

/** The fields as JSON, indented unless they are too deep for that. */
export function renderObject(fields: Readonly<Record<string, unknown>>): string {
  const compact = compactJson(fields);
  return tooDeepAt(compact) === undefined ? JSON.stringify(fields, undefined, 2) : compact;
}

/**
 * A warning for each field whose stored value has another JSON type than the new one. It is no
 * refusal, because only the class knows which types a field accepts. Rows get a warning too.
 */
export async function typeChanges(
  gateway: GatewayClient,
  name: ObjectName,
  fields: Readonly<Record<string, unknown>>,
): Promise<readonly string[]> {
  const stored = await getObject(gateway, name).catch((cause: unknown) => {
    // The object may be new or unreadable. The write reports the faults that also affect it.
    if (cause instanceof Problem) return {};
    throw cause;
  });
  const row = Object.keys(fields).find((key) => key.includes(ROW_SEPARATOR));
  const ofRows = row === undefined ? [] : [`if ${row} is a row, ${UNNOTICED_ROW}`];
  const ofTypes = Object.entries(stored).flatMap(([field, old]: [string, unknown]) => {
    const value = Object.hasOwn(fields, field) ? fields[field] : null;
    const [before, after] = [jsonTypeOf(old), jsonTypeOf(value)];
    if (old === null || value === null || before === after) return [];
    const advice = before === "string" ? `; write text as ${field}='"TEXT"'` : "";
    return [
      `field ${field} changed from ${before} to ${after}, ` +
        `and calls fail if its class expects the former${advice}`,
    ];
  });
  return [...ofRows, ...ofTypes];
}

function jsonTypeOf(value: unknown): string {
  return Array.isArray(value) ? "array" : typeof value;
}

/** Writes these fields atomically, and leaves the others unchanged. */
export async function setFields(
  gateway: GatewayClient,
  name: ObjectName,
  fields: Readonly<Record<string, unknown>>,
): Promise<void> {
  const values = Object.fromEntries(
    Object.entries(fields).map(([key, value]) => {
      const data = Buffer.from(JSON.stringify(value)).toString("base64");
      return [key, { data, type: BYTES }];
    }),
  );
  await gateway.write({
    method: "POST",
    path: `${pathOf(name)}/batch-set`,
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ values }),
  });
}

/** Deletes an object with all its fields. It has no idempotency key, which a full disk refuses. */
export async function deleteObject(gateway: GatewayClient, name: ObjectName): Promise<void> {
  await gateway.ask({ method: "DELETE", path: pathOf(name), isRepeatable: false });
}

/** The objects that a listing has: those with a prefix, or the results of a query. */
export interface Listing {
  readonly prefix: string;
  readonly index?: string;
  readonly where?: string;
  readonly select?: string;
  readonly reverse?: boolean;
}

/**
 * A line for each listed object, page by page: its id, and in a query a tab and its fields. An id
 * that would break this form is escaped. Others stay as they are, for programs that read them.
 */
export async function* listObjects(
  gateway: GatewayClient,
  name: ObjectName,
  { prefix, index, where, select, reverse }: Listing,
): AsyncGenerator<string> {
  const given = Object.entries({ index, where, select, reverse }).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, String(value)] as const],
  );
  if (index === undefined && given[0] !== undefined) {
    throw new Problem(`--${given[0][0]} belongs to a query`, "name its index with --index");
  }
  let cursor: string | undefined;
  do {
    const query = new URLSearchParams({ limit: String(PAGE), prefix });
    for (const [key, value] of given) query.set(key, value);
    if (cursor !== undefined) query.set("cursor", cursor);
    const path = `${pathOf(name)}/objects?${query.toString()}`;
    const text = await gateway.ask({ method: "GET", path, isRepeatable: true });
    const page = JSON.parse(text) as {
      readonly objects: readonly { readonly object_id: string; readonly fields?: object }[];
      readonly next_cursor?: string;
    };
    for (const { object_id: stored, fields } of page.objects) {
      const id = /[\t\n\r]/.test(stored) ? printable(stored) : stored;
      if (index === undefined) yield id;
      else if (fields !== undefined) yield `${id}\t${compactJson(fields)}`;
      else throw new Problem("the gateway has ignored the query", "upgrade it");
    }
    cursor = page.next_cursor;
  } while (cursor !== undefined);
}

/** Like JSON.stringify for parsed JSON, but without recursion, so that any depth can be printed. */
function compactJson(whole: object): string {
  let json = "";
  const stack: (string | object)[] = [whole];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (typeof next === "string") json += next;
    else for (const part of partsOf(next).toReversed()) stack.push(part);
  }
  return json;
}

/** The JSON of an array or object as texts, between which its own arrays and objects stand. */
function partsOf(value: object): readonly (string | object)[] {
  const isArray = Array.isArray(value);
  const members = Object.entries(value).flatMap(([key, member]: [string, unknown], at) => [
    (at === 0 ? "" : ",") + (isArray ? "" : `${JSON.stringify(key)}:`),
    typeof member === "object" && member !== null ? member : JSON.stringify(member),
  ]);
  return isArray ? ["[", ...members, "]"] : ["{", ...members, "}"];
}

/** Parses FIELD=VALUE. A value that is not JSON is taken as a string. Throws Problem. */
export function parseFields(texts: readonly string[]): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf("=");
      if (at < 1) throw new Problem(`"${text}" is no field`, "write FIELD=VALUE, as in count=3");
      const [field, value] = [text.slice(0, at), text.slice(at + 1)];
      if (tooDeepAt(value) !== undefined && parseJson(value) !== undefined) {
        const problem = `field ${field} nests more than ${JSON_DEPTH_MAX} arrays and objects`;
        throw new Problem(problem, "store a flatter value");
      }
      const [tooLarge] = oversizedNumbers(value);
      if (tooLarge !== undefined) {
        throw new Problem(
          `field ${field}: ${tooLarge} is too large to be stored exactly as a number`,
          `for a bigint or a string, put it in double quotes, as in FIELD='"${tooLarge}"'`,
        );
      }
      return [field, valueOf(value)];
    }),
  );
}

/** The numbers of a JSON text that would be read as another integer or as Infinity. */
function oversizedNumbers(text: string): readonly string[] {
  if (typeof valueOf(text) === "string") return [];
  const found: string[] = [];
  JSON.parse(text, (_key, value: unknown, context?: { readonly source?: string }) => {
    const source = context?.source ?? "";
    const isExact = /^-?\d+$/.test(source) ? Number.isSafeInteger : Number.isFinite;
    if (typeof value === "number" && !isExact(value)) found.push(source);
    return value;
  });
  return found;
}

function valueOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
