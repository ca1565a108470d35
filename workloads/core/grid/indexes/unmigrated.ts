// An index that names a count of migrations lists older objects apart, before all positions. It
// answers no query until their runner has migrated them.
import { parseJson, utf8Decode } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import { positionKey, type KeptIndex } from "./catalog.ts";
import type { StoredField } from "./positions.ts";

/** Sorts before the digits with which other positions begin. `END` follows it. */
const MARK = "!";
const END = '"';

/** The position of an object that lacks a migration of the index; undefined if it has all. */
export function unmigratedPositionOf(
  { migrations }: KeptIndex,
  id: string,
  fieldOf: (field: string) => StoredField | undefined,
): string | undefined {
  if (migrations === undefined) return undefined;
  const data = fieldOf(SYSTEM_ENTRY)?.data;
  const system = (data && parseJson(utf8Decode(data) ?? "")) as
    | { readonly migrations?: unknown; readonly destroyed?: unknown }
    | null
    | undefined;
  const count = typeof system?.migrations === "number" ? system.migrations : 0;
  const isCurrent = count >= migrations || system?.destroyed === true;
  return isCurrent ? undefined : MARK + id;
}

/** Iterates over the ids of the unmigrated objects after this one. Use it within one turn. */
export function* unmigratedObjects(
  records: RecordReader,
  { number }: KeptIndex,
  after = "",
): Iterable<string> {
  const keyOf = (position: string): Uint8Array => positionKey(records.number, number + position);
  const range = { start: keyOf(`${MARK}${after}\u0000`), end: keyOf(END) };
  for (const { value } of records.scan(range)) yield utf8Decode(value) ?? "";
}
