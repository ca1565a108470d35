// What a class declares about its entries and about other classes, read once per generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ClassState, RelatedClasses } from "#workloads/core/grid/entries/index.ts";
import { classStateOf } from "#workloads/core/grid/entries/index.ts";

type ClassSpec = Pick<CollectionSpec, "collection" | "resolvedClassJson">;

const known = new WeakMap<ClassSpec, ClassState | undefined>();

/** Undefined if the class declares nothing. */
export function stateOfClass(spec: ClassSpec): ClassState | undefined {
  if (!known.has(spec)) known.set(spec, classStateOf(spec.collection, spec.resolvedClassJson));
  return known.get(spec);
}

/** The type of each declared entry. */
export function entryTypes(spec: ClassSpec): ClassState["types"] {
  return stateOfClass(spec)?.types ?? new Map();
}

/** The classes that this one refers to or creates. */
export function relatedClasses(spec: ClassSpec): RelatedClasses {
  return stateOfClass(spec)?.related ?? new Map();
}
