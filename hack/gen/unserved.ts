// Refuses at apply the fields that a controller refuses as Unsupported. Only kinds with
// `spec.suspend` get these rules: the released samples set every field, and must keep applying.

import { CLASS_RUNTIME_UNSERVED } from "#controllers/class-runtime/fields.ts";
import { unserved as COLLECTION_UNSERVED } from "#controllers/odgm-collection/fields.ts";
import { OPACKAGE_UNSERVED } from "#controllers/opackage/fields.ts";

import { schemaAt, type Check } from "./crd/checks.ts";
import { asSchema, type Schema } from "./crd/schema.ts";

const UNSERVED: Readonly<Record<string, readonly string[]>> = {
  ClassRuntime: CLASS_RUNTIME_UNSERVED,
  // A released sample sets this field without being suspended.
  OdgmCollection: COLLECTION_UNSERVED.filter((path) => path !== "group.members[].address"),
  OPackage: OPACKAGE_UNSERVED,
};

/** The checks for the spec of a kind. Throws if a field's description lacks the reason. */
export function unservedChecks(kind: string, spec: Schema): readonly Check[] {
  return (UNSERVED[kind] ?? []).map((path) => {
    const field = schemaAt(path, spec) ?? {};
    const why = /Not supported [^:]+: .+?(?=\.( |$))/.exec(String(field["description"]))?.[0];
    if (why === undefined)
      throw new Error(`${kind} ${path}: describe it as "Not supported yet: ..."`);
    return {
      each: [path],
      rule: unsetRule(field),
      message: `remove this field. ${why}`,
      unless: "has(self.suspend) && self.suspend",
    };
  });
}

/** As for the controllers, an empty list or object is not set. */
function unsetRule(field: Schema): string {
  if (field["type"] === "array") return "size(it) == 0";
  const members = Object.keys(asSchema(field["properties"]));
  return members.length === 0 ? "false" : members.map((name) => `!has(it.${name})`).join(" && ");
}
