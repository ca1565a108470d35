// Observes the bundles of a runtime. The caches hold only the metadata of parts and copies; the
// content is fetched when it is copied (bundle-port.ts).

import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, CodeBundle } from "#api/oaas/v1alpha1/index.ts";
import { KINDS, type Live, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import type { BundlePort } from "./bundle-port.ts";
import { bundleStateOf } from "./plan/bundle.ts";
import type { ObservedBundles, SeenPart } from "./plan/observed.ts";

/** Index over ConfigMaps: uid of the runtime for which they were copied. */
export const COPY_INDEX = "bundle-copy";

/** The keys of a ConfigMap in {@link COPY_INDEX}. */
export function copyKeys({ metadata }: Live<ConfigMap>): readonly string[] {
  const uid = metadata.labels?.[LABELS.bundleCopyFor];
  return uid === undefined ? [] : [uid];
}

/** Index over runtimes: `namespace/name` of each part of their bundles. */
export const PART_INDEX = "bundle-part";

/** The keys of a runtime in {@link PART_INDEX}. */
export function partKeys(runtime: ClassRuntime): readonly string[] {
  const names = new Set(bundlesOf(runtime).flatMap(({ parts }) => parts));
  return [...names].map((name) => `${runtime.metadata.namespace ?? ""}/${name}`);
}

/**
 * Prepares a part for the cache. Drops every annotation except the digest, because `kubectl apply`
 * stores a copy of the whole ConfigMap in an annotation.
 */
export function withDigestOnly(part: Live): Live {
  const sha256 = part.metadata.annotations?.[ANNOTATIONS.bundleSha256];
  const annotations = sha256 === undefined ? {} : { [ANNOTATIONS.bundleSha256]: sha256 };
  return { ...part, metadata: { ...part.metadata, annotations } };
}

/** The runtime that owns a copy. */
export function runtimeOfCopy({ metadata }: Live<ConfigMap>): readonly ObjectKey[] {
  const { namespace = "", ownerReferences = [] } = metadata;
  return ownerReferences.map(({ name }) => ({ namespace, name }));
}

/** Reads the parts that the runtime names, and all copies that it has. */
export function observeBundles(
  runtime: Live<ClassRuntime>,
  reader: Reader,
  port: BundlePort,
): ObservedBundles {
  const { namespace = "", uid } = runtime.metadata;
  const bundles = bundlesOf(runtime);
  const parts = new Map<string, SeenPart>();
  for (const name of bundles.flatMap((bundle) => bundle.parts)) {
    const metadata = reader.get(KINDS.ConfigMap, { namespace, name })?.metadata;
    if (metadata?.labels?.[LABELS.bundleOf] === undefined) continue;
    const sha256 = metadata.annotations?.[ANNOTATIONS.bundleSha256];
    parts.set(name, { uid: metadata.uid, version: metadata.resourceVersion, sha256 });
  }
  const rejections = new Map<string, string>();
  for (const state of bundles.map((bundle) => bundleStateOf(bundle, parts))) {
    const rejection = port.rejection(state);
    if (rejection !== undefined) rejections.set(state, rejection);
  }
  const copies = reader
    .list(KINDS.ConfigMap, { namespace, index: { name: COPY_INDEX, value: uid } })
    .map(({ metadata }) => ({
      name: metadata.name,
      uid: metadata.uid,
      gzipSha256: metadata.annotations?.[ANNOTATIONS.bundleGzipSha256],
      isTerminating: metadata.deletionTimestamp !== undefined,
    }));
  return { parts, copies, rejections };
}

function bundlesOf({ spec }: ClassRuntime): readonly CodeBundle[] {
  return (spec.functions ?? []).flatMap(({ provision }) => provision?.code?.bundle ?? []);
}
