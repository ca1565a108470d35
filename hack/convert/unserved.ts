// What a converted package says and no controller serves yet: with it the package would be Stalled.
import type { Conversion } from "#api/convert/index.ts";
import { OPACKAGE_SERVED, unsupportedValues } from "#controllers/opackage/fields.ts";
import { findUnsupported } from "#controllers/runtime/index.ts";

const LEAVE_OUT = "leave it out to run the rest";

/** One line for each such field, with its path and what to do; packages only. */
export function unservedOf(object: Conversion["objects"][number]): readonly string[] {
  if (object.kind !== "OPackage") return [];
  const fields = findUnsupported(object.spec, OPACKAGE_SERVED).map(
    (path) => `${path}: ${LEAVE_OUT}`,
  );
  const values = unsupportedValues(object.spec).map(({ path, message }) => `${path}: ${message}`);
  return [...fields, ...values];
}
