// Reads the fake server's objects without copying them, because the simulation reads them often and
// never changes them.
import type { Pod } from "kubernetes-types/core/v1.js";

import { KINDS, type Kind, type Live, type ObjectKey } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";

/**
 * Returns all objects of a kind, by namespace and name. They are shared and must not be changed.
 */
export function all<T extends object>(server: FakeApiServer, kind: Kind<T>): readonly Live<T>[] {
  return server.storage.list(kind).map((stored) => stored.object as unknown as Live<T>);
}

/** Returns one stored object. The object is shared and must not be changed. */
export function one<T extends object>(
  server: FakeApiServer,
  kind: Kind<T>,
  key: ObjectKey,
): Live<T> | undefined {
  return server.storage.get(kind, key)?.object as Live<T> | undefined;
}

/** True if the data of this pod ends with it. */
export function isInMemory({ spec }: Live<Pod>): boolean {
  return spec?.volumes?.some(({ emptyDir }) => emptyDir?.medium === "Memory") === true;
}

/**
 * Returns the name of the volume that holds a data pod's store. A store in memory also gets a name.
 */
export function dataVolumeOf(server: FakeApiServer, pod: Live<Pod>): string | undefined {
  const { name, namespace = "", uid } = pod.metadata;
  if (isInMemory(pod)) return `memory of ${uid}`;
  const claim = one(server, KINDS.PersistentVolumeClaim, { namespace, name: `data-${name}` });
  return claim?.spec?.volumeName;
}
