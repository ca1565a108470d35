// Validates the references, output classes and collection functions of a ClassRuntime. All three
// need data pods.
import type { ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import { builtinOf, effectiveClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { isMemberBuiltin } from "#api/workload/oaas/classes/collections.ts";
import type { Problem } from "#controllers/objects/index.ts";
import {
  invalid,
  NEEDS_COLLECTION,
  outputProblems,
  referenceProblems,
  unsupported,
} from "#controllers/objects/index.ts";

const RESOLVED = "spec.resolvedClass";

/** The problems with a spec's references, output classes and collection functions. */
export function classModelProblems(spec: ClassRuntimeSpec): readonly Problem[] {
  const { class: own, resolvedClass: cls, functions = [] } = spec;
  if (effectiveClassRuntime(spec).collection === undefined) {
    const message = "this needs data pods, and this class has none; add odgm";
    return usedPaths(spec).map((path) => unsupported(path, message));
  }
  const misplaced = functions.flatMap(({ name, type }, index) =>
    type === "Builtin" && isMemberBuiltin(builtinOf(name)) && cls?.stateType !== "Collection"
      ? [invalid(`spec.functions[${index}].name`, NEEDS_COLLECTION)]
      : [],
  );
  return [
    ...referenceProblems(cls, RESOLVED),
    ...outputProblems(own, cls, cls?.functions, `${RESOLVED}.functions`),
    ...outputProblems(own, cls, functions, "spec.functions"),
    ...misplaced,
  ];
}

function usedPaths({ resolvedClass = {}, functions }: ClassRuntimeSpec): readonly string[] {
  const outputs = (items: readonly { readonly outputClass?: string }[] = [], path: string) =>
    items.flatMap((one, at) => (one.outputClass === undefined ? [] : `${path}[${at}].outputClass`));
  return [
    ...(resolvedClass.stateType === "Collection" ? [`${RESOLVED}.stateType`] : []),
    ...((resolvedClass.references ?? []).length > 0 ? [`${RESOLVED}.references`] : []),
    ...outputs(resolvedClass.functions, `${RESOLVED}.functions`),
    ...outputs(functions, "spec.functions"),
  ];
}
