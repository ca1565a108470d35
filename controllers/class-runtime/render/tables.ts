// Tells the data pods that the `access` of a key also covers rows. They must know that before the
// first pod has reported its code, so it is read from the source. A bundle cannot be read here and
// counts as having tables.
import type { ClassRuntimeSpec, ResolvedClass } from "#api/oaas/v1alpha1/index.ts";

import { sourceOf, type Sources } from "../plan/source.ts";

/** The names in an import from "oaas"; the group is absent for a namespace or a dynamic import. */
const SDK_IMPORT =
  /(?:\{([^{}]{0,2000})\}\s{0,99}from|\bfrom|\bimport\s{0,9}\()\s{0,99}["'`]oaas["'`]/g;
const TABLE = /\bTable\b/;

/** The class, with `hasTables` if it has restricted keys and its code can have tables. */
export function withTables(
  { resolvedClass, functions = [] }: Pick<ClassRuntimeSpec, "resolvedClass" | "functions">,
  sources: Sources,
): ResolvedClass | undefined {
  const isRestricted = resolvedClass?.keys?.some(({ access = "Public" }) => access !== "Public");
  if (isRestricted !== true) return resolvedClass;
  const hasTables = functions.some(
    ({ provision }) =>
      (provision?.code?.bundle ?? provision?.code?.image) !== undefined ||
      importsTable(sourceOf(provision?.code, sources) ?? ""),
  );
  return hasTables ? { ...resolvedClass, hasTables } : resolvedClass;
}

function importsTable(source: string): boolean {
  if (!TABLE.test(source)) return false;
  return [...source.matchAll(SDK_IMPORT)].some(([, names = "Table"]) => TABLE.test(names));
}
