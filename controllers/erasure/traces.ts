// Finds out whether a ClassRuntime that is about to be created would get new data. Any one trace of
// earlier data counts, because each of the others can be lost: a deleted namespace leaves only
// volumes. All reads go to the API server, since a stale cache would make old data look new.
import { CLASS_RUNTIME, collectionNameOf, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import type { Client, Live } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

/** The remains of the data of one ClassRuntime. */
export interface DataTraces {
  /** The runtime itself, if it exists. */
  readonly runtime?: Live<ClassRuntime> | undefined;
  /** No partition of the data has more replicas than this. It is 0 only for new data. */
  readonly replicasMax: number;
}

const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);

/** The traces of each of these runtimes, by name. */
export async function observeTraces(
  client: Pick<Client, "get" | "list">,
  namespace: string,
  runtimes: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, DataTraces>> {
  const claims = await client.list(KINDS.PersistentVolumeClaim, { namespace, signal });
  const volumes = await client.list(KINDS.PersistentVolume, { signal });
  const claimNames = new Set([
    ...claims.map(({ metadata }) => metadata.name),
    ...volumes.flatMap(({ spec }) =>
      spec?.claimRef?.namespace === namespace ? (spec.claimRef.name ?? []) : [],
    ),
  ]);
  const found = new Map<string, DataTraces>();
  for (const name of runtimes) {
    const key = { namespace, name: collectionNameOf(namespace, name) };
    const { identity, statefulSet } = collectionNames(namespace, key.name);
    const runtime = await client.get(RUNTIMES, { namespace, name }, { signal });
    const collection = await client.get(COLLECTIONS, key, { signal });
    const record = await client.get(KINDS.ConfigMap, { namespace, name: identity }, { signal });
    const members = Object.keys(record?.data ?? {}).filter((one) => one.startsWith("member-"));
    const replicasMax = Math.max(
      runtime === undefined ? 0 : (runtime.spec.collection?.replicas ?? 1),
      collection === undefined ? 0 : (collection.spec.replicas ?? 1),
      record === undefined ? 0 : Math.max(1, members.length),
      [...claimNames].filter((claim) => claim.startsWith(`data-${statefulSet}-`)).length,
    );
    found.set(name, { runtime, replicasMax });
  }
  return found;
}
