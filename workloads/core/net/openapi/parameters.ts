// The parameters of the REST routes: variables of paths, queries and request headers.
import { CALL_KINDS, CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";
import { OBJECT_ID_BYTES_MAX } from "#api/workload/oaas/classes/object-ids.ts";

import type { Part } from "./model.ts";
import { COUNT, FLAG, NAME, TEXT } from "./schemas.ts";

const INVOCATION_ID = { type: "string", pattern: "^[!-~]{1,255}$" };
const NAMESPACE = { type: "string", pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" };

function path(name: string, schema: Part, description: string): Part {
  return { name, in: "path", required: true, description, schema };
}

function query(name: string, schema: Part, description: string): Part {
  return { name, in: "query", description, schema };
}

function header(name: string, schema: Part, description: string): Part {
  return { name, in: "header", description, schema };
}

function filter(name: string, values: readonly string[]): Part {
  const schema = { type: "array", items: { type: "string", enum: values } };
  return { ...query(name, schema, `Only calls whose ${name} is one of these.`), explode: false };
}

/** The parameters of a call, which the documents of packages have too. */
export const CALL_PARAMETERS = {
  pid: path("pid", { ...COUNT, maximum: 65_535 }, "The partition, for Explicit partitioning."),
  oid: path(
    "oid",
    { ...NAME, maxLength: OBJECT_ID_BYTES_MAX },
    `The object id: at most ${OBJECT_ID_BYTES_MAX} bytes, under the objectIds rule of the class.`,
  ),
  idempotencyKey: header(
    "Idempotency-Key",
    INVOCATION_ID,
    "A repeated request gets the stored answer.",
  ),
  prefer: header("Prefer", TEXT, "`respond-async` queues the call."),
  timeout: header(
    "X-Oprc-Timeout-Ms",
    { type: "integer", minimum: 1, maximum: 9_999_999_999 },
    "The deadline, retries included. More than an hour counts as an hour.",
  ),
};

/** All parameters. The key of a path variable is its name, except for `invocation`. */
export const PARAMETERS = {
  ...CALL_PARAMETERS,
  ns: path("ns", NAMESPACE, "The namespace."),
  package: path("package", NAME, "The name of the package."),
  cls: path("cls", NAME, "The class, as `package.Class`."),
  fn: path("fn", NAME, "The name of the function."),
  key: path("key", NAME, "The key of the entry: at most 1,024 bytes."),
  id: path("id", NAME, "The id of the call in a listing."),
  invocation: path("id", INVOCATION_ID, "The invocation id."),
  prefix: query("prefix", TEXT, "Only ids or keys that begin with this."),
  index: query("index", TEXT, "Lists the objects in the order of this index of the class."),
  where: query("where", TEXT, "With `index`: JSON with values or a range for its first fields."),
  select: query("select", TEXT, "With `index`: the fields to return, separated by commas."),
  limit: query(
    "limit",
    { ...COUNT, maximum: 9_999_999_999 },
    "Items per page: 100 if absent or 0. More than 1,000 counts as 1,000.",
  ),
  cursor: query("cursor", TEXT, "`next_cursor` of the previous page."),
  start: query("start", TEXT, "Only keys from this one on."),
  end: query("end", TEXT, "Only keys below this one."),
  reverse: query("reverse", FLAG, "Lists from the highest key down."),
  rows: query("rows", FLAG, "`false` leaves out the rows of tables."),
  force: query("force", FLAG, "`true` cancels a holder, and drops undelivered sends."),
  redirect: query("redirect", FLAG, "`false` answers with the URL in JSON."),
  state: filter("state", CALL_STATES),
  kind: filter("kind", CALL_KINDS),
  function: query("function", TEXT, "Only calls of this function."),
  sample: query("sample", FLAG, "`true` lists a few pending workflows of each sort."),
  replay: query("replay", FLAG, "`true` adds what `oaas check` needs to replay a workflow."),
  discard: query("discard", FLAG, "`true` first cancels all pending calls and events."),
  acceptCode: query("accept_code", FLAG, "`true` accepts changed code; a GET only previews that."),
  decisions: query(
    "decisions",
    TEXT,
    "Accepts changed code with named decisions, such as `run pay#1`.",
  ),
  namespace: header("X-Oprc-Namespace", NAMESPACE, "The namespace of the class."),
  ifMatch: header(
    "If-Match",
    { type: "string", pattern: '^"[0-9]{1,20}(-[0-9a-f]{32})?"$' },
    "Writes only if the object has this ETag. Excludes If-None-Match.",
  ),
  ifAbsent: header("If-None-Match", { type: "string", enum: ["*"] }, "Writes only a new object."),
  ifChanged: header("If-None-Match", TEXT, "Answers 304 if the object has one of these ETags."),
  consistency: header(
    "X-Oprc-Consistency",
    { type: "string", enum: ["Strong", "BoundedStaleness", "ReadYourWrites", "None"] },
    "The consistency of the read; never weaker than that of the class.",
  ),
  staleness: header(
    "X-Oprc-Max-Staleness-Ms",
    { type: "integer", minimum: 1, maximum: 999_999_999 },
    "The bound of a BoundedStaleness read.",
  ),
  session: header("X-Oprc-Session", TEXT, "The token of an earlier write, which a read then sees."),
};

/** References to these parameters. */
export function parameters(...keys: readonly (keyof typeof PARAMETERS)[]): readonly Part[] {
  return keys.map(referenceTo);
}

/** References to the variables of a path. */
export function pathParameters(template: string): readonly Part[] {
  const keyed = template.replace("/async/{id}", "/{invocation}");
  return (keyed.match(/(?<=\{)\w+(?=\})/g) ?? []).map(referenceTo);
}

function referenceTo(key: string): Part {
  return { $ref: `#/components/parameters/${key}` };
}
