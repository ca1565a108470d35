// Observes the sites of a package: OdgmGroups, the package's objects in other clusters, and the
// versions of the ConfigMaps that are copied there.

import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS, labelValue } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf, ODGM_GROUP } from "#api/oaas/v1alpha1/index.ts";
import type { Live, ObjectKey, Reader, RemoteNamespace } from "#controllers/runtime/index.ts";
import { defineKind, KINDS, watch } from "#controllers/runtime/index.ts";

import { COLLECTIONS, PACKAGES, RUNTIMES } from "./observe.ts";
import { withCode } from "./plan/code.ts";
import { anchorName, packageKeyOf, runtimeName, type PackageKey } from "./plan/names.ts";
import type { ObservedPackage, ObservedRemote, SourceVersion } from "./plan/observed.ts";
import { usesRemotes } from "./plan/observed.ts";
import { namedEnvironments } from "./plan/placement.ts";
import { sourcesOf } from "./plan/remote.ts";
import type { SitePort } from "./port.ts";

/** The kind OdgmGroup. */
export const GROUPS = defineKind<OdgmGroup>(ODGM_GROUP);

/** The watches on ConfigMaps with code. Only their versions are cached. */
export const SOURCE_WATCHES = [LABELS.classSource, LABELS.bundleOf].map((labelSelector) =>
  watch({
    kind: KINDS.ConfigMap,
    labelSelector,
    metadataOnly: true,
    transform: withoutAnnotations,
    wakes: copyingPackages,
  }),
);

/** Drops the annotations, because `kubectl apply` repeats the whole content in one. */
function withoutAnnotations(source: Live): Live {
  return { ...source, metadata: { ...source.metadata, annotations: {} } };
}

/** The packages of the namespace that have runtimes in other clusters. */
function copyingPackages({ metadata }: Live<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  const { namespace = "" } = metadata;
  return reader
    .list(PACKAGES, { namespace })
    .filter(({ status }) => status?.remoteRuntimes !== undefined)
    .map((found) => ({ namespace, name: found.metadata.name }));
}

/**
 * Adds the sites to `observed`. Without `--sites`, those recorded in other clusters count as
 * unreachable.
 */
export function withSites(
  observed: ObservedPackage,
  reader: Reader,
  { settings, remote }: SitePort,
): ObservedPackage {
  const key = packageKeyOf(observed);
  const { metadata, status } = observed.package;
  const { clusterUid } = settings;
  const isLocalOnly = settings.remotes === undefined;
  const groups = reader.owned(GROUPS, metadata.uid ?? "");
  const wanted = isLocalOnly ? [] : remoteEnvironments(observed, groups);
  const recorded = (status?.remoteRuntimes ?? []).map(({ environment }) => environment);
  const names = [...new Set([...wanted, ...recorded])].sort();
  const seen = remote.observe({ namespace: key.namespace, name: key.package }, names);
  const remotes = new Map(
    [...seen]
      .map(([name, found]) => [name, remoteOf(key, name, found)] as const)
      .filter(([name, found]) => wanted.includes(name) || !isVacated(found)),
  );
  if (isLocalOnly) return { ...observed, groups, clusterUid, isLocalOnly, remotes };
  const runtimes = [
    ...observed.runtimes,
    ...inheritedRuntimes(observed, reader),
    ...[...remotes.values()].flatMap((one) => one.runtimes),
  ];
  const sources = remotes.size === 0 ? new Map() : sourceVersions(observed, reader);
  return { ...observed, runtimes, groups, clusterUid, remotes, sources };
}

/**
 * Adds the state of the anchor ConfigMap to `observed`. It comes from the API server, because a
 * cache may still show the owner that the garbage collector has removed.
 */
export async function withAnchor(
  observed: ObservedPackage,
  { signal }: Reader,
  { settings }: SitePort,
): Promise<ObservedPackage> {
  const { uid, deletionTimestamp } = observed.package.metadata;
  if (settings.remotes === undefined || deletionTimestamp === undefined || !usesRemotes(observed)) {
    return observed;
  }
  const key = packageKeyOf(observed);
  const at = { namespace: key.namespace, name: anchorName(key) };
  const found = await settings.client.get(KINDS.ConfigMap, at, { signal });
  if (found === undefined) return { ...observed, anchor: "Missing" };
  const isOwned = (found.metadata.ownerReferences ?? []).some((owner) => owner.uid === uid);
  return { ...observed, anchor: isOwned ? "Owned" : "Released" };
}

/** The environments in other clusters that the package names or that its groups have. */
function remoteEnvironments(
  { package: { spec }, environments }: ObservedPackage,
  groups: readonly OdgmGroup[],
): readonly string[] {
  const named = (spec.deployments ?? [])
    .flatMap(namedEnvironments)
    .filter((name) => environments.get(name)?.spec.kubeconfigSecretRef !== undefined);
  const joined = groups
    .flatMap((group) => group.spec.sites)
    .filter(({ cluster }) => cluster !== undefined);
  return [...named, ...joined.map(({ environment }) => environment)];
}

function isVacated({ problem, runtimes, copies }: ObservedRemote): boolean {
  return problem === undefined && runtimes.length + copies.length === 0;
}

/** Two Environments may name one cluster, so each sees only the objects with its own label. */
function remoteOf(key: PackageKey, environment: string, found: RemoteNamespace): ObservedRemote {
  if (found.problem !== undefined) {
    return { problem: found.problem, writeFailure: undefined, runtimes: [], copies: [] };
  }
  const { reader, writeFailure } = found;
  const labels = {
    [LABELS.remotePackage]: labelValue(key.package),
    [LABELS.environment]: labelValue(environment),
  };
  const filter = { namespace: key.namespace, labels };
  const copies = reader.list(KINDS.ConfigMap, filter).map(({ metadata }) => {
    const { name, uid, annotations } = metadata;
    return { name, uid, digest: annotations?.[ANNOTATIONS.remoteDigest] };
  });
  const runtimes = reader.list(RUNTIMES, filter);
  const collections = runtimes.flatMap(({ metadata }) => {
    const name = collectionNameOf(key.namespace, metadata.name);
    return reader.get(COLLECTIONS, { namespace: key.namespace, name }) ?? [];
  });
  return { problem: undefined, writeFailure, runtimes, copies, collections };
}

/** The runtimes that a former hub has written to this cluster, for environments that are named. */
function inheritedRuntimes(observed: ObservedPackage, reader: Reader): readonly ClassRuntime[] {
  const key = packageKeyOf(observed);
  return (observed.package.spec.deployments ?? []).flatMap((deployment) =>
    namedEnvironments(deployment).flatMap((environment) => {
      const name = runtimeName(key, deployment.name, environment);
      const found = reader.get(RUNTIMES, { namespace: key.namespace, name });
      const isLocal =
        observed.environments.get(environment)?.spec.kubeconfigSecretRef === undefined;
      const isInherited = found?.metadata.labels?.[LABELS.remotePackage] !== undefined;
      const isOwned = observed.runtimes.some(({ metadata }) => metadata.name === name);
      return isLocal && isInherited && !isOwned ? [found] : [];
    }),
  );
}

/** The ConfigMaps that hold code of the package or of those that it depends on. */
function sourceVersions(
  observed: ObservedPackage,
  reader: Reader,
): ReadonlyMap<string, SourceVersion> {
  const { namespace } = packageKeyOf(observed);
  const names = [observed.package, ...observed.packages.values()].flatMap(({ spec }) =>
    sourcesOf(withCode(spec).functions),
  );
  return new Map(
    names.flatMap((name) => {
      const found = reader.get(KINDS.ConfigMap, { namespace, name })?.metadata;
      return found ? [[name, { uid: found.uid, resourceVersion: found.resourceVersion }]] : [];
    }),
  );
}
