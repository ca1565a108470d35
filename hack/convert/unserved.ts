// Finds the unserved fields and invalid values that would leave a converted package Stalled.
import type { Conversion } from "#api/convert/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { OPACKAGE_SERVED, unsupportedValues } from "#controllers/opackage/fields.ts";
import { findUnsupported } from "#controllers/runtime/index.ts";

const LEAVE_OUT = "leave it out to run the rest";

/**
 * One line for each field that is not supported yet, with its path and what to do; packages only.
 */
export function unservedOf(object: Conversion["objects"][number]): readonly string[] {
  if (object.kind !== "OPackage") return [];
  const fields = findUnsupported(object.spec, OPACKAGE_SERVED).map(
    (path) => `${path}: ${LEAVE_OUT}`,
  );
  return [...fields, ...problemsOf(object, REASONS.Unsupported)];
}

/** One line for each value that the operator would refuse as invalid; packages only. */
export function invalidOf(object: Conversion["objects"][number]): readonly string[] {
  return problemsOf(object, REASONS.Invalid);
}

function problemsOf(object: Conversion["objects"][number], wanted: string): readonly string[] {
  if (object.kind !== "OPackage") return [];
  return unsupportedValues(object.spec)
    .filter(({ reason }) => reason === wanted)
    .map(({ path, message }) => `${path}: ${message}`);
}
