// Names of a package's objects. They follow from the package alone, so a new hub finds the objects
// of the one that it replaces.

import { childName } from "#api/meta/index.ts";

import type { ObservedPackage } from "./observed.ts";

/** Identifies a package. */
export interface PackageKey {
  readonly namespace: string;
  readonly package: string;
}

/** The key of the observed package. */
export function packageKeyOf({ package: { metadata } }: ObservedPackage): PackageKey {
  return { namespace: metadata.namespace ?? "", package: metadata.name ?? "" };
}

/** Name of the runtime of a deployment in an environment. */
export function runtimeName(key: PackageKey, deployment: string, environment: string): string {
  return nameOf(key, "ClassRuntime", `${deployment}/${environment}`);
}

/** Name of the OdgmGroup of a deployment. */
export function groupName(key: PackageKey, deployment: string): string {
  return nameOf(key, "OdgmGroup", deployment);
}

/** Name of the copy of a ConfigMap in another cluster. Two packages may copy the same one. */
export function copyName(key: PackageKey, source: string, environment: string): string {
  return nameOf(key, "ConfigMap", `${source}/${environment}`);
}

/** Name of the ConfigMap that stands for the package's objects in other clusters. */
export function anchorName(key: PackageKey): string {
  return nameOf(key, "ConfigMap", "remote-objects");
}

function nameOf(key: PackageKey, childKind: string, childKey: string): string {
  const { namespace, package: parentName } = key;
  return childName({ childKind, namespace, parentKind: "OPackage", parentName, childKey });
}
