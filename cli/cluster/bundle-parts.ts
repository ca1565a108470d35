// The ConfigMaps of a package's bundles in a cluster. Running pods mount the operator's copies, so
// these can be overwritten and removed at any time.
import type { KubeConfig, KubernetesObject, KubernetesObjectApi } from "@kubernetes/client-node";
import { ApiException, CoreV1Api, PatchStrategy } from "@kubernetes/client-node";

import { LABELS } from "#api/meta/index.ts";
import type { OPackageSpec } from "#api/oaas/v1alpha1/index.ts";
import { bundleLabelOf, type BundlePartConfigMap } from "#api/workload/oaas/classes/bundle.ts";

/** The name under which the CLI owns fields. */
export const FIELD_MANAGER = "oaas";

type Package = KubernetesObject & { readonly spec?: OPackageSpec };

/** Returns the bundle parts with the package's namespace set. */
export function placedParts(
  parts: readonly BundlePartConfigMap[],
  { metadata }: Package,
): readonly KubernetesObject[] {
  const namespace = metadata?.namespace;
  if (namespace === undefined) return parts;
  return parts.map((part) => ({ ...part, metadata: { ...part.metadata, namespace } }));
}

/** Applies the parts. If the package exists, it owns them, so that they are deleted with it. */
export async function applyParts(
  api: KubernetesObjectApi,
  parts: readonly BundlePartConfigMap[],
  owner: Package,
): Promise<void> {
  const { apiVersion = "", kind = "", metadata: { name = "", uid } = {} } = owner;
  const owned = uid === undefined ? {} : { ownerReferences: [{ apiVersion, kind, name, uid }] };
  for (const part of placedParts(parts, owner)) {
    const body = { ...part, metadata: { ...part.metadata, ...owned } };
    // Forced, because the package's own apply decides who may replace the bundle.
    await api.patch(body, undefined, undefined, FIELD_MANAGER, true, PatchStrategy.ServerSideApply);
  }
}

/**
 * Deletes the parts that `after` does not use, of the classes that have or had a bundle. A package
 * without bundles needs no rights on ConfigMaps.
 */
export async function removeUnusedParts(
  config: KubeConfig,
  before: Package | undefined,
  after: Package,
): Promise<void> {
  const { name: packageName = "", namespace = "default" } = after.metadata ?? {};
  const classes = after.spec?.classes ?? [];
  const labels = [...(before?.spec?.classes ?? []), ...classes]
    .filter(({ code }) => code?.bundle !== undefined)
    .map(({ name }) => bundleLabelOf({ package: packageName, class: name }));
  if (labels.length === 0) return;
  const used = new Set(classes.flatMap(({ code }) => code?.bundle?.parts ?? []));
  const core = config.makeApiClient(CoreV1Api);
  const labelSelector = `${LABELS.bundleOf} in (${[...new Set(labels)].join(",")})`;
  const { items } = await core.listNamespacedConfigMap({ namespace, labelSelector });
  for (const name of items.flatMap(({ metadata }) => metadata?.name ?? [])) {
    if (used.has(name)) continue;
    await core.deleteNamespacedConfigMap({ namespace, name }).catch((cause: unknown) => {
      if (!(cause instanceof ApiException && cause.code === 404)) throw cause;
    });
  }
}
