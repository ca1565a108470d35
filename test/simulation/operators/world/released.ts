// The objects of release 0.3.0, whose operator copied Delete to every child and left the erasure to
// the garbage collector.
import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import { keyOf, KINDS, type Kind, type Live } from "#controllers/runtime/index.ts";

import { COLLECTIONS, PACKAGES, RUNTIMES } from "./kinds.ts";
import { all } from "./look.ts";
import type { World } from "./world.ts";

/** A merge patch that removes the stamps of an object, and these annotations. */
function unstamped({ metadata }: Live, annotations: readonly string[]): object {
  const roots = Object.keys(metadata.labels ?? {}).filter((key) => key.startsWith("root."));
  const without = (keys: readonly string[]): object =>
    Object.fromEntries(keys.map((key) => [key, null]));
  return { labels: without(roots), annotations: without([ANNOTATIONS.stamps, ...annotations]) };
}

function referenceTo({ apiVersion, kind, metadata: { name, uid } }: Live): object {
  return { apiVersion, kind, name, uid, controller: true };
}

/** Stops the operators, and leaves all objects as that release had them under Delete. */
export function becomeReleased({ sim }: World): void {
  const { server } = sim;
  const patch = (kind: Kind, live: Live, body: object): void =>
    server.userPatch(kind, keyOf(live), body);
  for (const process of sim.alive) process.kill();
  for (const kind of [PACKAGES, RUNTIMES, COLLECTIONS] as readonly Kind[]) {
    const spec = kind === PACKAGES ? {} : { deletionPolicy: "Delete" };
    for (const live of all(server, kind))
      patch(kind, live, { metadata: { finalizers: null }, spec });
  }
  for (const set of all(server, KINDS.StatefulSet)) {
    const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } };
    patch(KINDS.StatefulSet, set, { spec });
    for (const claim of all(server, KINDS.PersistentVolumeClaim)) {
      if (!claim.metadata.name.startsWith(`data-${set.metadata.name}-`)) continue;
      const metadata = { ownerReferences: [referenceTo(set)] };
      patch(KINDS.PersistentVolumeClaim, claim, { metadata });
    }
  }
  for (const volume of all(server, KINDS.PersistentVolume)) {
    const metadata = unstamped(volume, [ANNOTATIONS.originalReclaimPolicy]);
    const spec = { persistentVolumeReclaimPolicy: "Delete" };
    patch(KINDS.PersistentVolume, volume, { metadata, spec });
  }
  for (const collection of all(server, COLLECTIONS)) {
    for (const record of all(server, KINDS.ConfigMap)) {
      if (record.metadata.labels?.[LABELS.oaasOwnerUid] !== collection.metadata.uid) continue;
      const ownerReferences = [referenceTo(collection)];
      const metadata = { ...unstamped(record, ["oaas.io/prune"]), ownerReferences };
      patch(KINDS.ConfigMap, record, { metadata });
    }
  }
}
