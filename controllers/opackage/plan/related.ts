// Finds the classes that a class refers to or creates. Data pods know only their own class, so they
// are given the facts they need about the others: which are subclasses, and how their objects are
// stored.

import type {
  FunctionSpec,
  OPackageClass,
  OPackageSpec,
  RelatedClass,
  ResolvedClass,
} from "#api/oaas/v1alpha1/index.ts";
import { parseClassRef, wireClassId } from "#api/oaas/v1alpha1/index.ts";
import { MEMBERS } from "#api/workload/oaas/classes/collections.ts";
import { compareText, nonEmpty, present } from "#controllers/objects/index.ts";

import { declaredClass, lineageOf, type DeclaredClass } from "./lineage.ts";
import { resolveClass } from "./resolve.ts";

type Packages = ReadonlyMap<string, OPackageSpec>;

/** The bound of `resolvedClass.relatedClasses`. */
export const RELATED_CLASSES_MAX = 256;

/** Whether subclasses in other packages matter to this package. */
export function namesClasses({ classes = [], functions = [] }: OPackageSpec): boolean {
  const bindings = classes.flatMap((cls) => cls.functions ?? []);
  return (
    classes.some(({ references = [] }) => references.length > 0) ||
    [...functions, ...bindings].some(({ outputClass }) => outputClass !== undefined)
  );
}

/**
 * The classes of the references and outputs of a class, with their subclasses, sorted by name. A
 * collection of any objects gets the classes of its own package, so that their names are stored in
 * one form. The class names in `cls` and `functions` are wire ids.
 */
export function relatedClassesOf(
  packages: Packages,
  own: string,
  cls: ResolvedClass,
  functions: readonly FunctionSpec[],
): readonly RelatedClass[] {
  const { references = [], functions: bindings = [], stateType } = cls;
  const outputs = new Set([...bindings, ...functions].flatMap((one) => one.outputClass ?? []));
  const named = new Set([...outputs, ...references.map((reference) => reference.class)]);
  const holdsAny = stateType === "Collection" && !references.some(({ name }) => name === MEMBERS);
  if (named.size === 0 && !holdsAny) return [];
  return declaredClasses(packages)
    .flatMap((declared): readonly RelatedClass[] => {
      const name = wireClassId(declared);
      const lineage = resolvedLineage(packages, declared);
      const ancestors = (lineage?.resolved.ancestors ?? []).filter((one) => named.has(one));
      const isRelated = named.has(name) || ancestors.length > 0;
      if (lineage === undefined || !(isRelated || (holdsAny && declared.package === own)))
        return [];
      const { keys = [], partitioning } = lineage.resolved;
      // The fields of a class with code are JSON, whatever their keys say.
      const isText = outputs.has(name) && !lineage.hasCode;
      const textKeys = keys.filter(({ type }) => isText && type === "String").map((k) => k.name);
      return [
        present({
          name,
          ancestors: nonEmpty(ancestors),
          partitioning,
          textKeys: nonEmpty(textKeys),
        }),
      ];
    })
    .toSorted((a, b) => compareText(a.name, b.name));
}

/** Whether the class exists and has only one object, by itself or by inheritance. */
export function isSingleton(packages: Packages, ref: string, own: string): boolean {
  const declared = declaredClass(packages, parseClassRef(ref, own));
  const lineage = declared && resolvedLineage(packages, declared);
  return lineage?.resolved.stateType === "Singleton";
}

function declaredClasses(packages: Packages): readonly DeclaredClass[] {
  return [...packages].flatMap(([name, { classes = [] }]) =>
    classes.map((body: OPackageClass, index) => ({ package: name, name: body.name, body, index })),
  );
}

/**
 * Resolves the lineage of a class. Returns undefined if a parent is missing, which the package of
 * that class reports.
 */
function resolvedLineage(
  packages: Packages,
  declared: DeclaredClass,
): { readonly resolved: ResolvedClass; readonly hasCode: boolean } | undefined {
  const lineage = lineageOf(packages, declared);
  if (lineage.kind !== "ok") return undefined;
  const view = { ownPackage: declared.package, elsewhere: "" };
  const { resolved } = resolveClass([declared, ...lineage.classes.slice(1)], view);
  return { resolved, hasCode: lineage.classes.some(({ body }) => body.code !== undefined) };
}
