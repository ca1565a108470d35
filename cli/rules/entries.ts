// Compares the entries of the rules file with the classes of the project.
import { nearestName } from "#api/base/index.ts";

import { RULES_FILE } from "./file.ts";
import type { ProjectRules } from "./parse.ts";

/** A class of the project, named without its package. */
export interface KnownClass {
  readonly name: string;
  readonly methods: readonly { readonly name: string }[];
}

/**
 * Entries that name no class or no method. They are errors, because the class or method that was
 * meant would fall under another rule. `isComplete`: the project has no classes but these.
 */
export function entryProblems(
  rules: ProjectRules,
  classes: readonly KnownClass[],
  isComplete: boolean,
): readonly string[] {
  return rules.classes.flatMap(({ name, functions = [] }) => {
    const methods = classes.find((cls) => cls.name === name)?.methods;
    if (methods === undefined) {
      const problem = `${RULES_FILE}: this folder has no class ${name}${suggestion(name, classes)}`;
      return isComplete ? [problem] : [];
    }
    return functions
      .filter((ruled) => !methods.some((method) => method.name === ruled.name))
      .map(
        ({ name: fn }) => `${RULES_FILE}: ${name} has no method ${fn}${suggestion(fn, methods)}`,
      );
  });
}

/** A warning for each class without an entry. */
export function entryWarnings(
  rules: ProjectRules,
  classes: readonly KnownClass[],
): readonly string[] {
  return classes
    .filter(({ name }) => !rules.classes.some((entry) => entry.name === name))
    .map(
      ({ name }) =>
        `${RULES_FILE} has no entry for class ${name}, so it admits only its own namespace`,
    );
}

function suggestion(name: string, known: readonly { readonly name: string }[]): string {
  const names = known.map((one) => one.name);
  const nearest = nearestName(name, names);
  if (nearest !== undefined) return `; did you mean ${nearest}?`;
  return names.length === 0 ? "" : `; it has ${names.join(", ")}`;
}
