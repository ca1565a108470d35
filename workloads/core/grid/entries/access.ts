// Entries with restricted access. A function's credential identifies the caller; entries that it
// may not use are left out of whole objects, and refused where they are named. The access of an
// entry also covers the rows of a table with that name, if the class or the object has tables.
import type { Access } from "#api/oaas/v1alpha1/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { MEMBERS } from "#api/workload/oaas/classes/collections.ts";
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";
import { mayCall } from "#workloads/core/grid/call-metadata/index.ts";
import { tableOf, type Entry, type ObjectWrite } from "#workloads/core/grid/store/index.ts";

import type { ClassState } from "./class-state.ts";

/**
 * The entries that a caller may neither read nor write, with their access modifiers. The key
 * `NAME/` stands for the rows of the table NAME.
 */
export type HiddenEntries = ReadonlyMap<string, Access>;

/** The empty set of hidden entries, for callers that may use every entry. */
export const NOTHING_HIDDEN: HiddenEntries = new Map();

/**
 * Returns the entries that are hidden from functions of the class `caller`, which is undefined for
 * an external caller.
 */
export function hiddenFrom(state: ClassState, caller: string | undefined): HiddenEntries {
  const hidden = [...state.access].filter(([, access]) => !mayCall(access, state.cls, caller));
  if (hidden.length === 0) return NOTHING_HIDDEN;
  // Rows are hidden even before the first one is stored. Otherwise a caller could insert rows.
  const isCollection = state.members !== undefined;
  const rows = hidden.filter(([key]) => state.hasTables || (isCollection && key === MEMBERS));
  return new Map([...hidden, ...rows.map(([key, access]) => [rowsName(key), access] as const)]);
}

/**
 * Also hides the rows of one object's tables, which stay when its class drops them. `readTables` is
 * called only if the result depends on it.
 */
export function withHiddenRows(
  hidden: HiddenEntries,
  readTables: () => ReadonlySet<string>,
): HiddenEntries {
  const open = [...hidden].filter(
    ([key]) => key !== SYSTEM_ENTRY && tableOf(key) === undefined && !hidesRows(key, hidden),
  );
  if (open.length === 0) return hidden;
  const tables = readTables();
  const rows = open.filter(([key]) => tables.has(key));
  return new Map([...hidden, ...rows.map(([key, access]) => [rowsName(key), access] as const)]);
}

/** Whether the rows of this table are hidden. */
export function hidesRows(table: string, hidden: HiddenEntries): boolean {
  return hidden.has(rowsName(table));
}

/** The name for a table's rows. It is unique, as no declared key contains the separator. */
function rowsName(table: string): string {
  return table + ROW_SEPARATOR;
}

/**
 * Returns the access modifier that hides this entry or row from the caller; undefined if the caller
 * may use it.
 */
export function hiddenAccess(key: string, hidden: HiddenEntries): Access | undefined {
  const table = tableOf(key);
  return hidden.get(table === undefined ? key : rowsName(table));
}

/** The entries that are not hidden, in the same order. */
export function withoutHidden(entries: readonly Entry[], hidden: HiddenEntries): readonly Entry[] {
  if (hidden.size === 0) return entries;
  return entries.filter(({ key }) => hiddenAccess(key, hidden) === undefined);
}

/** Returns a hidden entry that the write names, or undefined if it names none. */
export function hiddenIn(write: ObjectWrite, hidden: HiddenEntries): string | undefined {
  if (hidden.size === 0 || write.kind === "delete") return undefined;
  const keys = [...write.sets.map(({ key }) => key), ...write.deletes];
  return keys.find((key) => hiddenAccess(key, hidden) !== undefined);
}
