// Whether the class of a collection has rules (`allow`), read once per generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { jsonHasRules } from "#api/workload/oaas/access/class-access.ts";

type ClassSource = Pick<CollectionSpec, "resolvedClassJson">;

const known = new WeakMap<ClassSource, boolean>();

/** True if the class has rules. A class that cannot be read counts as protected. */
export function isProtected(spec: ClassSource): boolean {
  let result = known.get(spec);
  if (result === undefined) {
    result = jsonHasRules(spec.resolvedClassJson);
    known.set(spec, result);
  }
  return result;
}
