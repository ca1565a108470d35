// Finds out whether a ClassRuntime that is about to be created would get new data. Any one trace of
// earlier data counts, because each of the others can be lost: a deleted namespace leaves only
// volumes. Reads go to the API server, since a stale cache would make old data look new. Only the
// volumes come from the cache, because one that has outlived its claim is not recent.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { CLASS_RUNTIME, collectionNameOf, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { stampsOf } from "#controllers/objects/index.ts";
import type { Client, Live, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

/** The remains of the data of one ClassRuntime. */
export interface DataTraces {
  /** The runtime itself, if it exists. */
  readonly runtime?: Live<ClassRuntime> | undefined;
  /** No partition of the data has more replicas than this. It is 0 only for new data. */
  readonly replicasMax: number;
  /** The partitions of the data, if its volumes tell them. */
  readonly partitions?: number | undefined;
}

const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);

/** The traces of each of these runtimes, by name. */
export async function observeTraces(
  client: Pick<Client, "get" | "list">,
  namespace: string,
  runtimes: readonly string[],
  reader: Pick<Reader, "list" | "signal">,
): Promise<ReadonlyMap<string, DataTraces>> {
  const { signal } = reader;
  const claims = await client.list(KINDS.PersistentVolumeClaim, { namespace, signal });
  const volumes = reader
    .list(KINDS.PersistentVolume)
    .filter(({ spec }) => spec?.claimRef?.namespace === namespace);
  const claimNames = new Set([
    ...claims.map(({ metadata }) => metadata.name),
    ...volumes.flatMap(({ spec }) => spec?.claimRef?.name ?? []),
  ]);
  const found = new Map<string, DataTraces>();
  for (const name of runtimes) {
    const key = { namespace, name: collectionNameOf(namespace, name) };
    const { identity, statefulSet } = collectionNames(namespace, key.name);
    const runtime = await client.get(RUNTIMES, { namespace, name }, { signal });
    const collection = await client.get(COLLECTIONS, key, { signal });
    const record = await client.get(KINDS.ConfigMap, { namespace, name: identity }, { signal });
    const members = Object.keys(record?.data ?? {}).filter((one) => one.startsWith("member-"));
    const isOwn = (claim = ""): boolean => claim.startsWith(`data-${statefulSet}-`);
    const replicasMax = Math.max(
      runtime === undefined ? 0 : (runtime.spec.collection?.replicas ?? 1),
      collection === undefined ? 0 : (collection.spec.replicas ?? 1),
      record === undefined ? 0 : Math.max(1, members.length),
      [...claimNames].filter(isOwn).length,
    );
    const partitions = partitionsOn(volumes.filter(({ spec }) => isOwn(spec?.claimRef?.name)));
    found.set(name, { runtime, replicasMax, partitions });
  }
  return found;
}

/**
 * Partitions only grow, so the highest count of one identity is its latest. Among several
 * identities the lowest counts: too few partitions are refused, but too many would split the data.
 */
function partitionsOn(volumes: readonly PersistentVolume[]): number | undefined {
  const countOf = ({ metadata }: PersistentVolume): number => {
    const text = metadata?.annotations?.[ANNOTATIONS.partitions] ?? "";
    return /^\d+$/.test(text) ? Number(text) : 0;
  };
  const byIdentity = Map.groupBy(volumes, (volume) => stampsOf(volume)[0]?.identity);
  const counts = [...byIdentity.values()].map((own) => Math.max(...own.map(countOf)));
  return counts.length === 0 || counts.includes(0) ? undefined : Math.min(...counts);
}
