// Whether the class of a collection has rules (`allow`), read once per generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

type ClassSource = Pick<CollectionSpec, "resolvedClassJson">;

const known = new WeakMap<ClassSource, boolean>();

/** True if the class has rules. A class that cannot be read counts as protected. */
export function isProtected(spec: ClassSource): boolean {
  let result = known.get(spec);
  if (result === undefined) {
    result = hasRules(spec.resolvedClassJson);
    known.set(spec, result);
  }
  return result;
}

function hasRules(json: string): boolean {
  if (json === "") return false;
  let cls: unknown;
  try {
    cls = JSON.parse(json);
  } catch {
    return true;
  }
  return typeof cls !== "object" || cls === null || Array.isArray(cls) || "allow" in cls;
}
