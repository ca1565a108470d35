import { effectiveOdgmCollection, type OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { KINDS, type Live } from "#controllers/runtime/index.ts";

import { COLLECTIONS } from "../world/kinds.ts";
import { conditionsOf, type Invariant } from "#controllers/runtime/testing/index.ts";
import type { World } from "../world/world.ts";
import { all, one } from "../world/look.ts";

const JUDGED_AFTER_MS = 5_000;
/** The garbage collector's passes for one deletion: the collection, its set, claims and volumes. */
const COLLECTIONS_BELOW = 5;

interface Expected {
  readonly name: string;
  readonly uid: string;
  readonly policy: "Retain" | "Delete";
  readonly claims: ReadonlyMap<string, string>;
  readonly identity: string | undefined;
  readonly identityKey: { readonly namespace: string; readonly name: string };
}

function upToDate(collection: Live<OdgmCollection>): boolean {
  const ready = conditionsOf(collection).some(
    (one) => one.type === "Ready" && one.status === "True",
  );
  const { observedGeneration } = collection.status ?? {};
  return ready && observedGeneration === collection.metadata.generation;
}

/**
 * Returns the objects that must remain, or undefined if the policy had not yet reached claims and
 * volumes.
 */
function expectation(world: World, collection: Live<OdgmCollection>): Expected | undefined {
  const { namespace = "", name, uid } = collection.metadata;
  const { suspend, deletionPolicy: policy } = effectiveOdgmCollection(collection.spec);
  if (suspend || !upToDate(collection)) return undefined;
  const names = collectionNames(namespace, name);
  const set = one(world.sim.server, KINDS.StatefulSet, { namespace, name: names.statefulSet });
  const whenDeleted = set?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted;
  if (set === undefined) return undefined;
  const claims = all(world.sim.server, KINDS.PersistentVolumeClaim).filter((claim) =>
    claim.metadata.name.startsWith(`data-${names.statefulSet}-`),
  );
  // The StatefulSet controller is a moment behind.
  const behind = claims.some(
    (claim) =>
      (claim.metadata.ownerReferences ?? []).length > 0 !== (whenDeleted === "Delete") ||
      (claim.metadata.ownerReferences?.some((one) => one.uid !== set.metadata.uid) ?? false),
  );
  if (behind) return undefined;
  const identityKey = { namespace, name: names.identity };
  return {
    name,
    uid,
    policy,
    claims: new Map(
      claims.map((claim) => [claim.metadata.name, claim.spec?.volumeName ?? ""] as const),
    ),
    identity: one(world.sim.server, KINDS.ConfigMap, identityKey)?.data?.["identity"],
    identityKey,
  };
}

function judge(world: World, expected: Expected): readonly string[] {
  const { name, uid, policy, claims, identity, identityKey } = expected;
  const stored = one(world.sim.server, KINDS.ConfigMap, identityKey);
  // A controller that has not seen the deletion yet may apply the object again. The object is then
  // deleted with its owner again.
  const isGoing = stored?.metadata.ownerReferences?.some((owner) => owner.uid === uid) === true;
  const record = isGoing ? undefined : stored?.data?.["identity"];
  const found: string[] = [];
  const kept = policy === "Retain";
  if (identity !== undefined && !world.users.recordGone && (record === identity) !== kept) {
    found.push(`${name} (${policy}): identity record is ${record ?? "gone"}, was ${identity}`);
  }
  for (const [claim, volume] of claims) {
    const key = { namespace: identityKey.namespace, name: claim };
    const now = one(world.sim.server, KINDS.PersistentVolumeClaim, key)?.spec?.volumeName;
    if ((now === volume) !== kept) found.push(`${name} (${policy}): ${claim} is ${now ?? "gone"}`);
  }
  return found;
}

/**
 * If a collection was healthy and up to date when its deletion began, its deletionPolicy decides
 * what remains: under Retain its volumes, claims and identity record, and under Delete none of
 * them.
 */
export const retention: Invariant<World> = {
  name: "retention",
  source: "deletionPolicy Retain: data outlives its owner",
  begin(world, violated) {
    const expected = new Map<string, Expected | undefined>();
    /**
     * The latest collection of each name. A collection adopts the leftovers and applies its own
     * policy.
     */
    const newest = new Map<string, string>();
    world.sim.server.storage.subscribe(({ kind, type, stored, actor }) => {
      if (kind.plural !== COLLECTIONS.plural) return;
      const collection = stored.object as unknown as Live<OdgmCollection>;
      const { uid, name } = collection.metadata;
      if (type === "ADDED") newest.set(name, uid);
      const going = type === "DELETED" || collection.metadata.deletionTimestamp !== undefined;
      if (!going || expected.has(uid) || actor === "restore") return;
      expected.set(uid, expectation(world, collection));
      // Check once the garbage collector and the volume controller have had time. The name may be
      // reused meanwhile, but the retained claims and record must stay the same.
      const lateMs = COLLECTIONS_BELOW * world.sim.faults.collectorMsMax;
      world.sim.clock.schedule(JUDGED_AFTER_MS + lateMs, () => {
        const wanted = expected.get(uid);
        const isLast = newest.get(name) === uid;
        if (wanted === undefined || !isLast || world.sim.isJustRestored) return;
        for (const problem of judge(world, wanted)) violated(problem);
      });
    });
    return undefined;
  },
};
