// Finds the classes to route in the caches: classes with data by their collections, classes without
// (`addons: []`) by their runtimes. Pure.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ClassRuntime, OdgmCollection, ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import { effectiveClassRuntime, effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { FUNCTION_PORTS } from "#api/workload/oaas/programs/function.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import { bindingsOf } from "#controllers/class-runtime/plan.ts";
import { functionUrl, knativeUrl } from "#controllers/class-runtime/render/names.ts";
import { accessProblems } from "#controllers/objects/index.ts";
import { hasRules } from "#controllers/odgm-collection/plan/generation.ts";
import { mayBeErased } from "#controllers/odgm-collection/plan/grid/class.ts";
import {
  openAccessOf,
  wasNeverAccepted,
} from "#controllers/odgm-collection/plan/open-collections.ts";
import { wasConfirmed } from "#controllers/odgm-collection/plan/site/confirmation.ts";

import { checkGeneration } from "./route-limits.ts";

/** A class with data whose committed generation is known. */
export interface RoutedCollection {
  readonly kind: "collection";
  readonly collection: OdgmCollection;
  readonly committed: CollectionSpec;
  /** Whether the class is switched off. */
  readonly disabled: boolean;
  /** `status.codeRevision` of the ClassRuntimes of its class. */
  readonly codeRevision?: string | undefined;
  /** The names of the collections in a site's namespace that are not sites of its class. */
  readonly strangers?: readonly string[];
}

/** A class without data: its functions are called directly. */
export interface RoutedFunctions {
  readonly kind: "functions";
  readonly runtime: ClassRuntime;
}

/** A class that can be routed. */
export type RoutedClass = RoutedCollection | RoutedFunctions;

/**
 * A class that exists but has not reported enough to be routed yet. It keeps its previous entry.
 */
export interface UnknownClass {
  readonly cls: string;
  readonly namespace: string;
  /** True if the class is switched off or scaled to zero, which takes effect at once. */
  readonly disabled: boolean;
  /**
   * The wanted access; undefined if the spec is not accepted. The entry is then kept, and can only
   * be disabled.
   */
  readonly access: WantedAccess | undefined;
}

/** The rules and caller settings in the spec of a class. */
export interface WantedAccess {
  readonly resolvedClass: ResolvedClass | undefined;
  /** The class's functions, by name. */
  readonly functions: ReadonlyMap<string, WantedFunction>;
  /** True if the removal of the spec's rules was accepted, so that the route may drop them too. */
  readonly mayOpen: boolean;
}

/** The cases in which a function gets no credential. */
export interface WantedFunction {
  /** True if the function gets no credential while its route has rules. */
  readonly external: boolean;
  /** True if the function gets no credential while its route has no rules. */
  readonly isExternalWhenOpen: boolean;
}

/** Members refuse the calls of an open route until their generation has no rules either. */
export function collectionAccess(
  { spec }: OdgmCollection,
  committed: CollectionSpec | undefined,
): WantedAccess {
  const { resolvedClass, routes = [] } = spec;
  // A hand-written collection may have a rule for a function without a route.
  const bound = (resolvedClass?.functions ?? []).map(({ name }) => ({ name, external: false }));
  const functions = [...bound, ...routes].map(
    ({ name, external = false }) => [name, { external, isExternalWhenOpen: external }] as const,
  );
  return {
    resolvedClass,
    functions: new Map(functions),
    mayOpen: committed !== undefined && !hasRules(committed),
  };
}

/** The wanted access settings of a class without data, from its runtime. */
export function runtimeAccess(runtime: ClassRuntime): WantedAccess {
  const { metadata, spec, status } = runtime;
  const functions = bindingsOf(runtime).map(({ name, function: target = name }) => {
    const fn = spec.functions?.find((one) => one.name === target);
    // The route has the URL in status, which is a former staticUrl until the edit is reconciled.
    const url = status?.functions?.find((one) => one.name === target)?.url;
    const own = [functionUrl(runtime, target, FUNCTION_PORTS.service), knativeUrl(runtime, target)];
    const { staticUrl, staticCredential } = fn?.provision ?? {};
    const isFormer = url !== undefined && url !== staticUrl && !own.includes(url);
    const external = isFormer || (staticUrl !== undefined && staticCredential !== true);
    const isExternalWhenOpen = isFormer || staticCredential === false;
    return [name, { external, isExternalWhenOpen }] as const;
  });
  return {
    resolvedClass: spec.resolvedClass,
    functions: new Map(functions),
    mayOpen: status?.acceptedGeneration === metadata.generation,
  };
}

/** Results by cached object, because the table is computed on every change of any class. */
const VALID = new WeakMap<object, boolean>();

/** Whether the rules and caller settings are valid. */
export function isValidAccess({ resolvedClass }: Pick<WantedAccess, "resolvedClass">): boolean {
  if (resolvedClass === undefined) return true;
  const valid = VALID.get(resolvedClass) ?? accessProblems(resolvedClass).length === 0;
  VALID.set(resolvedClass, valid);
  return valid;
}

/** The result of {@link routedClasses}. */
export interface RoutedClasses {
  readonly routed: readonly RoutedClass[];
  readonly unknown: readonly UnknownClass[];
}

/** Called when the entry of a class cannot be built. Only that class is then disabled. */
export type OnRouteFailure = (
  place: Pick<UnknownClass, "cls" | "namespace">,
  cause: unknown,
) => void;

/** Settings of {@link routedClasses}. */
export interface RoutedOptions {
  /** Open collections that were written by hand get no route. */
  readonly requireCollectionRules?: boolean | undefined;
  readonly onFailure?: OnRouteFailure;
}

/**
 * Sorts the classes into those that can be routed and those that keep their entry. `committedOf`
 * returns the generation that a voter of the collection has reported.
 */
export function routedClasses(
  runtimes: readonly ClassRuntime[],
  collections: readonly OdgmCollection[],
  committedOf: (collection: OdgmCollection) => CollectionSpec | undefined,
  { requireCollectionRules = false, onFailure }: RoutedOptions = {},
): RoutedClasses {
  const routed: RoutedClass[] = [];
  const unknown: UnknownClass[] = [];
  const add = (object: Placed, cls: string, classify: () => Classified): void => {
    const place = placeOf(object, cls);
    try {
      const found = classify();
      if (found === undefined) return;
      if ("kind" in found) routed.push(found);
      else unknown.push({ ...place, ...found });
    } catch (cause: unknown) {
      onFailure?.(place, cause);
      unknown.push({ ...place, disabled: true, access: undefined });
    }
  };
  const byClass = Map.groupBy(runtimes, (one) => classKey(one, one.spec.class));
  for (const collection of collections) {
    const cls = collection.spec.collection;
    const sites = byClass.get(classKey(collection, cls)) ?? [];
    const context = { sites, collections, committedOf, requireCollectionRules };
    add(collection, cls, () => classifyCollection(collection, context));
  }
  for (const runtime of runtimes) add(runtime, runtime.spec.class, () => classifyRuntime(runtime));
  return { routed, unknown };
}

/** The routing decision for one object; undefined if it adds no entry. */
type Classified = RoutedClass | Pick<UnknownClass, "disabled" | "access"> | undefined;

interface CollectionContext {
  /** The ClassRuntimes of the collection's class. */
  readonly sites: readonly ClassRuntime[];
  readonly collections: readonly OdgmCollection[];
  readonly committedOf: (collection: OdgmCollection) => CollectionSpec | undefined;
  readonly requireCollectionRules: boolean;
}

function classifyCollection(
  collection: OdgmCollection,
  { sites, collections, committedOf, requireCollectionRules }: CollectionContext,
): Classified {
  const { spec } = collection;
  if (spec.gridOf !== undefined || spec.private === true) return undefined;
  const open = requireCollectionRules ? openAccessOf(collection, sites) : "allowed";
  if (open === "refused") return undefined;
  const rests = effectiveOdgmCollection(spec).nodes === 0;
  const disabled = rests || sites.some((site) => site.spec.state === "Disabled");
  // Invalid rules fall back to those of the former entry, which may be open and disabled.
  const hasInvalidRules =
    requireCollectionRules && !isValidAccess({ resolvedClass: spec.resolvedClass });
  if (open === "undecided" || hasInvalidRules) return { disabled, access: undefined };
  const committed = committedOf(collection);
  if (committed === undefined || !wasConfirmed(collection)) {
    return { disabled, access: collectionAccess(collection, undefined) };
  }
  checkGeneration(committed);
  // Any site of the class may answer a watched method.
  const revisions = new Set(sites.flatMap(({ status }) => status?.codeRevision ?? []));
  const codeRevision = [...revisions].sort().join();
  const strangers = spec.group && { strangers: strangersOf(collection, collections) };
  return { kind: "collection", collection, committed, disabled, codeRevision, ...strangers };
}

/** A refused class has no pods, but a route would still serve its functions at a staticUrl. */
function classifyRuntime(runtime: ClassRuntime): Classified {
  const disabled = runtime.spec.state === "Disabled";
  if (hasUnacceptedEdit(runtime)) return { disabled, access: undefined };
  if (effectiveClassRuntime(runtime.spec).collection !== undefined) return undefined;
  if (isReconciled(runtime) && !wasNeverAccepted(runtime)) return { kind: "functions", runtime };
  return { disabled, access: runtimeAccess(runtime) };
}

function strangersOf(site: OdgmCollection, all: readonly OdgmCollection[]): readonly string[] {
  return all
    .filter(({ metadata }) => metadata.namespace === site.metadata.namespace)
    .filter(({ spec }) => spec.group === undefined || spec.collection !== site.spec.collection)
    .map(({ metadata }) => metadata.name ?? "");
}

/**
 * The generation of a class, given that of the members which hold it. There is none while the class
 * rests, or while a write could be erased with the data of a deleted predecessor.
 */
export function classGeneration(
  collection: OdgmCollection,
  committed: CollectionSpec | undefined,
): CollectionSpec | undefined {
  if (collection.spec.grid === undefined) return committed;
  const entry = gridClassOf(committed, collection.spec.collection);
  if (entry === undefined || mayBeErased(entry, collection)) return undefined;
  return entry.spec?.resting === true ? undefined : entry.spec;
}

/** Whether the runtime's status already lists all of its functions. */
function isReconciled({ spec, status }: ClassRuntime): boolean {
  const told = new Set(status?.functions?.map((fn) => fn.name));
  return (spec.functions ?? []).every((fn) => told.has(fn.name));
}

/**
 * True if the last edit is not accepted, so that spec and status may describe a refused generation.
 */
function hasUnacceptedEdit({ metadata, status }: ClassRuntime): boolean {
  const accepted = status?.acceptedGeneration;
  return accepted !== undefined && accepted !== metadata.generation;
}

interface Placed {
  readonly metadata: { readonly namespace?: string };
}

function placeOf(object: Placed, cls: string): Pick<UnknownClass, "cls" | "namespace"> {
  return { cls, namespace: object.metadata.namespace ?? "" };
}

function classKey(object: Placed, name: string): string {
  return `${object.metadata.namespace ?? ""}/${name}`;
}
