// How an object of a class with stateType Collection stores its members: each one is the entry
// `members/NAME`, where NAME is "package.Class/partition/id". These are also the rows of a table.
import type { BuiltinFunction } from "../../../oaas/v1alpha1/index.ts";

import { ROW_SEPARATOR } from "./tables.ts";

/** The name of that table, and of the reference that restricts the members. */
export const MEMBERS = "members";
/** The prefix of every member's entry key. */
export const MEMBER_PREFIX = MEMBERS + ROW_SEPARATOR;

const MEMBER_BUILTINS: ReadonlySet<string> = new Set<BuiltinFunction>(["Add", "Remove", "List"]);

/** Whether a Builtin function works on the members of a collection. */
export function isMemberBuiltin(builtin: string | undefined): boolean {
  return builtin !== undefined && MEMBER_BUILTINS.has(builtin);
}
