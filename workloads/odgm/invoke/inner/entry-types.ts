// Types of the entries that a class declares, read once per generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ClassState } from "#workloads/core/grid/entries/index.ts";
import { classStateOf } from "#workloads/core/grid/entries/index.ts";

const known = new WeakMap<CollectionSpec, ClassState["types"]>();

/** The type of each declared entry. */
export function entryTypes(spec: CollectionSpec): ClassState["types"] {
  let types = known.get(spec);
  if (types === undefined) {
    types = classStateOf(spec.collection, spec.resolvedClassJson)?.types ?? new Map();
    known.set(spec, types);
  }
  return types;
}
