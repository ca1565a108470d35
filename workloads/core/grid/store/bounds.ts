// Which entries of an object a read asks for: the bounds of a listing, and the rows of tables.
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";

import { compareText, type EntryBounds } from "./keys.ts";
import type { Entry } from "./record.ts";

/** Selects tables by name. */
export type TableFilter = (table: string) => boolean;

/** Selects every table. */
export const ALL_TABLES: TableFilter = () => true;

const AFTER_SEPARATOR = String.fromCharCode(ROW_SEPARATOR.charCodeAt(0) + 1);

/** The table of which this entry is a row; undefined if it is no row. */
export function tableOf(key: string): string | undefined {
  const at = key.indexOf(ROW_SEPARATOR);
  return at < 0 ? undefined : key.slice(0, at);
}

/** The keys of a table's rows are exactly those with `start` <= key < `end`. */
export function tableBounds(table: string): { readonly start: string; readonly end: string } {
  return { start: table + ROW_SEPARATOR, end: table + AFTER_SEPARATOR };
}

/** The entries that are not rows of the selected tables, in the same order. */
export function withoutTables(
  entries: readonly Entry[],
  omits: TableFilter | undefined,
): readonly Entry[] {
  if (omits === undefined) return entries;
  return entries.filter(({ key }) => {
    const table = tableOf(key);
    return table === undefined || !omits(table);
  });
}

/** Whether a listing with these bounds includes the key. */
export function isInBounds(key: string, bounds: EntryBounds): boolean {
  const { prefix = "", after, start, end, reverse } = bounds;
  if (!key.startsWith(prefix)) return false;
  if (start !== undefined && compareText(key, start) < 0) return false;
  if (end !== undefined && compareText(key, end) >= 0) return false;
  if (after === undefined) return true;
  return reverse === true ? compareText(key, after) < 0 : compareText(key, after) > 0;
}
