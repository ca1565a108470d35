// The port through which the three kinds of roots keep and erase data. It reads from the API
// server, not from caches: an erasure is rare, and must not rest on a stale view.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { assert } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS, labelValue } from "#api/meta/index.ts";
import {
  CLASS_RUNTIME,
  goalsRecordNameOf,
  ODGM_COLLECTION,
  OPACKAGE,
} from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import type { DataUsers, DataWrite, Stamp, StampedData } from "#controllers/objects/index.ts";
import { rootLabel, stampsOf } from "#controllers/objects/index.ts";
import type { Client, Kind, Live, PermissionRule, Reader } from "#controllers/runtime/index.ts";
import { defineKind, isStatus, KINDS } from "#controllers/runtime/index.ts";

import { observeTraces, type DataTraces } from "./traces.ts";

/** Finds the stamped data of a root, and makes the writes that keep or erase it. */
export interface ErasurePort {
  /** `reader` must know ClassRuntimes and OdgmCollections. */
  observe(namespace: string, rootUid: string, reader: Reader): Promise<readonly StampedData[]>;
  /**
   * Finds the data that these ClassRuntimes have or would inherit, under any root's stamp. `reader`
   * must know PersistentVolumes.
   */
  traces(
    namespace: string,
    runtimes: readonly string[],
    reader: Pick<Reader, "list" | "signal">,
  ): Promise<ReadonlyMap<string, DataTraces>>;
  /** Makes the writes in order. If an object has changed, returns false and skips the rest. */
  write(writes: readonly DataWrite[], signal: AbortSignal): Promise<boolean>;
}

/** A port that finds no data and writes nothing, for tools that only plan. */
export const KEEPS_ALL_DATA: ErasurePort = {
  observe: () => Promise.resolve([]),
  traces: (_namespace, runtimes) =>
    Promise.resolve(new Map(runtimes.map((name) => [name, { replicasMax: 0 }]))),
  write: () => Promise.resolve(true),
};

const RUNTIMES = defineKind(CLASS_RUNTIME);
const COLLECTIONS = defineKind(ODGM_COLLECTION);
const WRITTEN: readonly Kind[] = [
  defineKind(OPACKAGE),
  RUNTIMES,
  COLLECTIONS,
  KINDS.ConfigMap,
  KINDS.PersistentVolume,
  KINDS.PersistentVolumeClaim,
  KINDS.StatefulSet,
];

/** The RBAC rules of {@link KubeErasurePort}, besides those that its controllers have anyway. */
export const ERASURE_PERMISSIONS: readonly PermissionRule[] = [
  {
    apiGroups: [""],
    resources: ["persistentvolumeclaims"],
    verbs: ["delete", "list", "patch"],
    reason: "deletionPolicy Delete erases claims, and no claim may go with its StatefulSet",
  },
  {
    apiGroups: [""],
    resources: ["persistentvolumes"],
    verbs: ["list", "patch"],
    scope: "Cluster",
    reason: "the volumes behind the claims are stamped, and retained until they are erased",
  },
];

/** The port over the API server. */
export class KubeErasurePort implements ErasurePort {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async observe(
    namespace: string,
    rootUid: string,
    reader: Reader,
  ): Promise<readonly StampedData[]> {
    const stamped = { labelSelector: rootLabel(rootUid), signal: reader.signal };
    const records = await this.#client.list(KINDS.ConfigMap, { ...stamped, namespace });
    const volumes = await this.#client.list(KINDS.PersistentVolume, stamped);
    const byCollection = Map.groupBy(
      [...records, ...volumes],
      (one) => stampsOf(one)[0]?.collection,
    );
    const found: StampedData[] = [];
    for (const [collection, objects] of byCollection) {
      if (collection === undefined) continue;
      const key = { namespace, name: collectionNames(namespace, collection).identity };
      const record = records.find(({ metadata }) => metadata.name === key.name);
      // A record without this root's stamp has passed to another, and its volumes with it.
      if (record === undefined && (await this.#get(KINDS.ConfigMap, key, reader))) continue;
      const own = volumes.filter((volume) => objects.includes(volume));
      found.push(await this.#observeData({ namespace, collection, record, volumes: own }, reader));
    }
    return found;
  }

  traces(
    namespace: string,
    runtimes: readonly string[],
    reader: Pick<Reader, "list" | "signal">,
  ): Promise<ReadonlyMap<string, DataTraces>> {
    return observeTraces(this.#client, namespace, runtimes, reader);
  }

  async write(writes: readonly DataWrite[], signal: AbortSignal): Promise<boolean> {
    try {
      for (const write of writes) if (!(await this.#write(write, signal))) return false;
      return true;
    } catch (cause: unknown) {
      if (isStatus(cause, 404) || isStatus(cause, 409)) return false;
      throw cause;
    }
  }

  async #observeData(
    data: Omit<StampedData, "claims" | "users"> & { readonly volumes: readonly PersistentVolume[] },
    reader: Reader,
  ): Promise<StampedData> {
    const { namespace, collection, record, volumes } = data;
    const users = new Map<string, DataUsers>();
    for (const stamp of (record === undefined ? volumes : [record]).flatMap(stampsOf)) {
      const { collection: name } = stamp;
      if (name === undefined || users.has(name)) continue;
      users.set(name, await this.#observeUsers(namespace, stamp, name === collection, reader));
    }
    const labelSelector = `${LABELS.instance}=${labelValue(collection)}`;
    const options = { namespace, labelSelector, signal: reader.signal };
    return {
      ...data,
      users,
      claims: await this.#client.list(KINDS.PersistentVolumeClaim, options),
    };
  }

  /** Reads from the top, because an object that is gone cannot recreate those below it. */
  async #observeUsers(
    namespace: string,
    { runtime, collection = "" }: Stamp,
    hasStores: boolean,
    reader: Reader,
  ): Promise<DataUsers> {
    const get = (kind: Kind, name: string | undefined): Promise<Live | undefined> =>
      name === undefined
        ? Promise.resolve(undefined)
        : this.#get(kind, { namespace, name }, reader);
    // While a cache shows a deleted object, its controller may still recreate its children.
    const getOrCached = async (kind: Kind, name = ""): Promise<Live | undefined> =>
      name === "" ? undefined : ((await get(kind, name)) ?? reader.get(kind, { namespace, name }));
    const { statefulSet, identity } = collectionNames(namespace, collection);
    const chain = [
      await getOrCached(RUNTIMES, runtime),
      await getOrCached(COLLECTIONS, collection),
      await (hasStores ? get(KINDS.StatefulSet, statefulSet) : get(KINDS.ConfigMap, identity)),
    ];
    const goals = await get(KINDS.ConfigMap, runtime && goalsRecordNameOf(namespace, runtime));
    return { chain: chain.filter((one) => one !== undefined), goals };
  }

  #get(
    kind: Kind,
    key: { readonly namespace: string; readonly name: string },
    { signal }: Pick<Reader, "signal">,
  ): Promise<Live | undefined> {
    return this.#client.get(kind, key, { signal });
  }

  async #write({ op, object, values = {} }: DataWrite, signal: AbortSignal): Promise<boolean> {
    const { kind: kindName, namespace, name, ...exact } = object;
    const kind = WRITTEN.find((one) => one.kind === kindName);
    assert(kind !== undefined, `an erasure writes no ${kindName}`);
    const key = { namespace, name };
    if (op === "confirm") {
      const live = (await this.#get(kind, key, { signal }))?.metadata;
      return live?.uid === exact.uid && live.resourceVersion === exact.resourceVersion;
    }
    if (op === "delete") {
      await this.#client.delete(kind, key, { ...exact, signal });
      return true;
    }
    // The API server answers 409 to a patch that sets another version than the stored one.
    const operations = Object.entries({
      "/metadata/resourceVersion": exact.resourceVersion,
      ...values,
    }).map(([path, value]) => ({ op: "add" as const, path, value }));
    const options = { fieldManager: FIELD_MANAGERS.stamps, signal };
    await this.#client.jsonPatch(kind, key, operations, options);
    return true;
  }
}
