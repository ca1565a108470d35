// Observes what the upkeep of stamps needs: the root of a collection, and the objects that hold its
// data as they are stored.
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { ConfigMap, PersistentVolumeClaim } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, DEFAULT_ENVIRONMENT } from "#api/oaas/v1alpha1/index.ts";
import { observeEnding } from "#controllers/erasure/finalizer.ts";
import type { ErasurePort } from "#controllers/erasure/port.ts";
import type { Stamp, StampedData } from "#controllers/objects/index.ts";
import { isCondemned, parentOf, present, stampsOf } from "#controllers/objects/index.ts";
import {
  defineKind,
  KINDS,
  type Kind,
  type Live,
  type Reader,
} from "#controllers/runtime/index.ts";

import type { Observed, ObservedStores } from "./plan/observed.ts";

/** The kind ClassRuntime. */
export const RUNTIME: Kind<ClassRuntime> = defineKind<ClassRuntime>(CLASS_RUNTIME);

/** The stamp of a collection; undefined while its ClassRuntime is not in the cache, or is gone. */
export function observeStamp(collection: Live<OdgmCollection>, reader: Reader): Stamp | undefined {
  const { namespace = "", name, uid } = collection.metadata;
  const own = { class: collection.spec.collection, collection: name, uid };
  const parent = parentOf(collection);
  if (parent?.kind !== CLASS_RUNTIME.kind) return { ...own, root: parent?.uid ?? uid };
  const runtime = reader.get(RUNTIME, { namespace, name: parent.name });
  if (runtime?.metadata.uid !== parent.uid) return undefined;
  return present({
    ...own,
    root: parentOf(runtime)?.uid ?? parent.uid,
    runtime: parent.name,
    deployment: runtime.metadata.labels?.[LABELS.instance],
    environment: runtime.spec.environment ?? DEFAULT_ENVIRONMENT,
  });
}

/** The stored objects of a collection with data pods of its own. */
export function observeStores(
  collection: Live<OdgmCollection>,
  found: {
    readonly record: Live<ConfigMap> | undefined;
    readonly set: Live<StatefulSet> | undefined;
    readonly claims: readonly Live<PersistentVolumeClaim>[];
  },
  reader: Reader,
): ObservedStores {
  const volumes = found.claims.flatMap(({ spec }) => {
    const name = spec?.volumeName ?? "";
    return reader.get(KINDS.PersistentVolume, { namespace: "", name }) ?? [];
  });
  return { ...found, volumes, stamp: observeStamp(collection, reader) };
}

/** The data that this collection must erase: its own when it is deleted, or a predecessor's. */
export async function observeErasure(
  { collection, stores }: Observed,
  reader: Reader,
  port: ErasurePort,
): Promise<readonly StampedData[]> {
  const { namespace, name, uid, deletionTimestamp } = collection.metadata;
  if (deletionTimestamp !== undefined) return await observeEnding(collection, reader, port);
  const [own] = stampsOf(stores?.record);
  if (!isCondemned(stores?.record) || own?.root === undefined || own.uid === uid) return [];
  return (await port.observe(namespace, own.root, reader)).filter((one) => one.collection === name);
}
