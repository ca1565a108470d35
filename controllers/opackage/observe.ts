// Reads the state that one reconcile pass of a package needs, from caches only.

import {
  CLASS_RUNTIME,
  ENVIRONMENT,
  ODGM_COLLECTION,
  OPACKAGE,
  parseClassRef,
  type ClassRuntime,
  type Environment,
  type OdgmCollection,
  type OPackage,
} from "#api/oaas/v1alpha1/index.ts";
import { defineKind, type Live, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import type { ObservedPackage } from "./plan/observed.ts";
import { namesClasses } from "./plan/related.ts";

/** The kind OPackage. */
export const PACKAGES = defineKind<OPackage>(OPACKAGE);
/** The kind ClassRuntime. */
export const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
/** The kind OdgmCollection. */
export const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);
/** The kind Environment. */
export const ENVIRONMENTS = defineKind<Environment>(ENVIRONMENT);

/** Index over packages: those that depend on `namespace/name`. */
export const DEPENDENCY_INDEX = "dependency";

/** A package's dependencies, as keys of {@link DEPENDENCY_INDEX}. */
export function dependencyKeys(found: OPackage): readonly string[] {
  const { namespace = "" } = found.metadata;
  return (found.spec.dependencies ?? []).map(({ name }) => `${namespace}/${name}`);
}

/** Index over packages: those of a namespace that have references or outputs. */
export const NAMING_INDEX = "names-classes";

/** The keys of a package in {@link NAMING_INDEX}. */
export function namingKeys({ metadata, spec }: OPackage): readonly string[] {
  return namesClasses(spec) ? [metadata.namespace ?? ""] : [];
}

/** Reads a package and everything that its plan depends on; undefined if it is gone. */
export function observe(key: ObjectKey, reader: Reader): ObservedPackage | undefined {
  const found = reader.get(PACKAGES, key);
  if (found === undefined) return undefined;
  const others = [
    ...dependenciesOf(found, reader),
    ...dependentsOn(found.metadata, reader),
    ...subclassPackages(found, reader),
  ];
  return {
    package: found,
    packages: new Map(others.map((other) => [other.metadata.name, other])),
    environments: new Map(
      reader.list(ENVIRONMENTS).map((environment) => [environment.metadata.name, environment]),
    ),
    runtimes: reader.owned(RUNTIMES, found.metadata.uid),
    grids: reader.owned(COLLECTIONS, found.metadata.uid),
    foreignRuntimes: reader
      .list(RUNTIMES, { namespace: found.metadata.namespace ?? "" })
      .flatMap((runtime) => {
        const owner = foreignOwnerOf(runtime);
        const isOurs = declaringPackageOf(runtime) === found.metadata.name;
        return isOurs && owner !== undefined ? [{ owner, runtime }] : [];
      }),
  };
}

/** The package that declares the class of a runtime, if another package deploys it. */
export function declaringPackages(runtime: Live<ClassRuntime>): readonly ObjectKey[] {
  const { namespace = "" } = runtime.metadata;
  const name = declaringPackageOf(runtime);
  return foreignOwnerOf(runtime) === undefined ? [] : [{ namespace, name }];
}

function declaringPackageOf({ spec }: ClassRuntime): string {
  return parseClassRef(spec.class, "").package;
}

/** The OPackage that owns the runtime, unless that package declares its class. */
function foreignOwnerOf(runtime: Live<ClassRuntime>): string | undefined {
  const owner = runtime.metadata.ownerReferences?.find(({ controller }) => controller);
  const isForeign = owner?.kind === OPACKAGE.kind && owner.name !== declaringPackageOf(runtime);
  return isForeign ? owner.name : undefined;
}

/** The direct and transitive dependencies of a package, without the package itself. */
function dependenciesOf(start: Live<OPackage>, reader: Reader): readonly Live<OPackage>[] {
  const { namespace = "", name: own } = start.metadata;
  const found = new Map<string, Live<OPackage>>();
  const frontier: Live<OPackage>[] = [start];
  for (let next = frontier.pop(); next !== undefined; next = frontier.pop()) {
    for (const { name } of next.spec.dependencies ?? []) {
      const other = reader.get(PACKAGES, { namespace, name });
      if (other === undefined || name === own || found.has(name)) continue;
      found.set(name, other);
      frontier.push(other);
    }
  }
  return [...found.values()];
}

/**
 * The other packages of the namespace, if this one has or inherits references or outputs. Any of
 * them may declare a subclass of their classes.
 */
function subclassPackages(found: Live<OPackage>, reader: Reader): readonly Live<OPackage>[] {
  if (!needsSubclasses(found, reader)) return [];
  const { namespace = "", name } = found.metadata;
  return reader.list(PACKAGES, { namespace }).filter(({ metadata }) => metadata.name !== name);
}

function needsSubclasses(found: Live<OPackage>, reader: Reader): boolean {
  return [found, ...dependenciesOf(found, reader)].some(({ spec }) => namesClasses(spec));
}

/** Packages that name this one in their dependencies; itself not included. */
function dependentsOn(
  target: { readonly namespace?: string; readonly name: string },
  reader: Reader,
): readonly Live<OPackage>[] {
  const { namespace = "", name } = target;
  return reader
    .list(PACKAGES, { index: { name: DEPENDENCY_INDEX, value: `${namespace}/${name}` } })
    .filter((other) => other.metadata.name !== name);
}

/**
 * The packages to wake when a package changes: its direct and transitive dependents, whose classes
 * may inherit from it; its dependencies, whose deletion may be waiting; and packages whose
 * references may allow its classes.
 */
export function relatedPackages(changed: Live<OPackage>, reader: Reader): readonly ObjectKey[] {
  const { namespace = "", name: own } = changed.metadata;
  const related = new Set((changed.spec.dependencies ?? []).map((dependency) => dependency.name));
  // Only a package with dependencies can have subclasses of another one's classes.
  const naming = related.size === 0 ? [] : namingPackages(namespace, reader);
  for (const name of naming) related.add(name);
  const frontier = [own, ...naming];
  const seen = new Set(frontier);
  for (let name = frontier.pop(); name !== undefined; name = frontier.pop()) {
    for (const { metadata } of dependentsOn({ namespace, name }, reader)) {
      if (seen.has(metadata.name)) continue;
      seen.add(metadata.name);
      related.add(metadata.name);
      frontier.push(metadata.name);
    }
  }
  related.delete(own);
  return [...related].map((name) => ({ namespace, name }));
}

function namingPackages(namespace: string, reader: Reader): readonly string[] {
  const index = { name: NAMING_INDEX, value: namespace };
  return reader.list(PACKAGES, { index }).map(({ metadata }) => metadata.name);
}

/** Returns all packages, because any of them may be placed in the changed environment. */
export function allPackages(_changed: Live<Environment>, reader: Reader): readonly ObjectKey[] {
  return reader
    .list(PACKAGES)
    .map(({ metadata }) => ({ namespace: metadata.namespace ?? "", name: metadata.name }));
}
