// Entries with restricted access. A function's credential identifies the caller; entries that it
// may not use are left out of whole objects, and refused where they are named. The access of an
// entry also covers the rows of the table with that name.
import type { Access } from "#api/oaas/v1alpha1/index.ts";
import { mayCall } from "#workloads/core/grid/demand/index.ts";
import type { Entry, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { tableOf } from "#workloads/core/grid/store/index.ts";

import type { ClassState } from "./class-state.ts";

/** Entries that a caller may neither see nor write, with their access. */
export type HiddenEntries = ReadonlyMap<string, Access>;

/** For callers that may use every entry. */
export const NOTHING_HIDDEN: HiddenEntries = new Map();

/** Entries closed to functions of the class `caller`, undefined for an external caller. */
export function hiddenFrom(state: ClassState, caller: string | undefined): HiddenEntries {
  const hidden = [...state.access].filter(([, access]) => !mayCall(access, state.cls, caller));
  return hidden.length === 0 ? NOTHING_HIDDEN : new Map(hidden);
}

/** The access that closes this entry or row to the caller; undefined if the caller may use it. */
export function hiddenAccess(key: string, hidden: HiddenEntries): Access | undefined {
  return hidden.get(tableOf(key) ?? key);
}

/** What is left to see, in the same order. */
export function withoutHidden(entries: readonly Entry[], hidden: HiddenEntries): readonly Entry[] {
  if (hidden.size === 0) return entries;
  return entries.filter(({ key }) => hiddenAccess(key, hidden) === undefined);
}

/** An entry that the write names and must not; undefined if there is none. */
export function hiddenIn(write: ObjectWrite, hidden: HiddenEntries): string | undefined {
  if (hidden.size === 0 || write.kind === "delete") return undefined;
  const keys = [...write.sets.map(({ key }) => key), ...write.deletes];
  return keys.find((key) => hiddenAccess(key, hidden) !== undefined);
}
