// References, output classes and collections. A member of an older release would ignore them, so a
// class that begins to use one keeps its committed definition until every member supports them.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { isMemberBuiltin } from "#api/workload/oaas/classes/collections.ts";
import type { Problem } from "#controllers/objects/index.ts";
import {
  fileProblems,
  invalid,
  NEEDS_COLLECTION,
  outputProblems,
  referenceProblems,
} from "#controllers/objects/index.ts";

import type { WantedCollection } from "./assignment.ts";
import type { Observed } from "./observed.ts";

type Definition = Pick<WantedCollection, "functions" | "resolvedClassJson">;
type Fn = { readonly outputClass: string; readonly builtin: string };

/** The definition that stands in for the wanted class, and the progress to report meanwhile. */
export interface HeldClass {
  readonly definition: Definition;
  readonly progress: { readonly reason: string; readonly message: string };
}

/**
 * Keeps the class at its committed definition while members lack a feature that it needs. Undefined
 * if they can serve the wanted class.
 */
export function heldClass(
  { members }: Observed,
  wanted: Definition,
  committed: CollectionSpec | undefined,
): HeldClass | undefined {
  const [ordinal] =
    [...members].find(([, one]) => one.kind === "known" && !one.status.servesReferences) ?? [];
  if (ordinal === undefined) return undefined;
  const had = committed === undefined ? [] : featuresOf(committed);
  const added = featuresOf(wanted).filter((feature) => !had.includes(feature));
  if (added.length === 0) return undefined;
  const message = `member ${ordinal} runs an image that does not support ${added.join(", ")}`;
  const functions = wanted.functions.map((fn) =>
    needsSupport(fn) ? { ...fn, outputClass: "", builtin: "", disabled: true } : fn,
  );
  return {
    definition: { functions, resolvedClassJson: committed?.resolvedClassJson ?? "" },
    progress: { reason: REASONS.WaitingForPods, message },
  };
}

function needsSupport({ outputClass, builtin }: Fn): boolean {
  return outputClass !== "" || isMemberBuiltin(builtin);
}

/** The text of a committed class comes from a tenant's pod, so it is searched and not parsed. */
function featuresOf(of: {
  readonly functions: readonly Fn[];
  readonly resolvedClassJson: string;
}): readonly string[] {
  const { functions, resolvedClassJson: json } = of;
  const uses = {
    references: json.includes('"references":[{'),
    outputClass: functions.some(({ outputClass }) => outputClass !== ""),
    "stateType Collection": json.includes('"stateType":"Collection"'),
    "the functions add, remove and list": functions.some((fn) => isMemberBuiltin(fn.builtin)),
  };
  return Object.entries(uses).flatMap(([feature, isUsed]) => (isUsed ? [feature] : []));
}

/** Validates the references, files, output classes and collection functions of a spec. */
export function classModelProblems(spec: OdgmCollectionSpec): readonly Problem[] {
  const { collection, resolvedClass: cls, routes = [] } = spec;
  const misplaced = routes.flatMap(({ builtin }, index) =>
    isMemberBuiltin(builtin) && cls?.stateType !== "Collection"
      ? [invalid(`spec.routes[${index}].builtin`, NEEDS_COLLECTION)]
      : [],
  );
  return [
    ...referenceProblems(cls, "spec.resolvedClass"),
    ...fileProblems(cls, (field, below) => `spec.resolvedClass.${field}${below}`),
    ...outputProblems(collection, cls, cls?.functions, "spec.resolvedClass.functions"),
    ...misplaced,
  ];
}
