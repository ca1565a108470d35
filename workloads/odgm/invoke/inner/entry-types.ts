// The declarations of a class that builtins and macros need: entry types and related classes.
import type { ClassState, RelatedClasses } from "#workloads/core/grid/entries/index.ts";

import { classState, type ClassSpec } from "../../meta/class-settings.ts";

/** The type of each declared entry. */
export function entryTypes(spec: ClassSpec): ClassState["types"] {
  return classState(spec)?.types ?? new Map();
}

/** The classes that this one refers to or creates. */
export function relatedClasses(spec: ClassSpec): RelatedClasses {
  return classState(spec)?.related ?? new Map();
}
