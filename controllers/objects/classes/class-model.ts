// Validates the references, output classes and collection functions of a resolved class.
import type { ClassBody, ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import { parseClassRef, wireClassId } from "#api/oaas/v1alpha1/index.ts";

import { invalid, type Problem } from "../problems.ts";

/** Resolves the class reference `ref`, written in the class with wire id `own`, to a wire id. */
export function classIdIn(own: string, ref: string): string {
  return wireClassId(parseClassRef(ref, parseClassRef(own, "").package));
}

/**
 * Reports the references below `path` that have the same name as a key, because both would declare
 * the same entry.
 */
export function referenceProblems(
  { keys = [], references = [] }: ClassBody = {},
  path: string,
): readonly Problem[] {
  return references.flatMap(({ name }, index) => {
    if (!keys.some((key) => key.name === name)) return [];
    const message = `the class also has a key ${name}; rename or remove one of them`;
    return [invalid(`${path}.references[${index}].name`, message)];
  });
}

/**
 * The items of the list at `path` whose output class the data pods of the class `own` could not
 * write, because they do not know which of its keys hold plain text.
 */
export function outputProblems(
  own: string,
  { relatedClasses = [] }: ResolvedClass = {},
  items: readonly { readonly outputClass?: string }[] = [],
  path: string,
): readonly Problem[] {
  return items.flatMap(({ outputClass }, index) => {
    if (outputClass === undefined) return [];
    const known = [own, ...relatedClasses.map(({ name }) => classIdIn(own, name))];
    if (known.includes(classIdIn(own, outputClass))) return [];
    const message = `list ${outputClass} in spec.resolvedClass.relatedClasses, with its textKeys`;
    return [invalid(`${path}[${index}].outputClass`, message)];
  });
}

/** Why the Builtin functions add, remove and list are refused in other classes. */
export const NEEDS_COLLECTION =
  "add, remove and list work on members: set stateType Collection on the class";
