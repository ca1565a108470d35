// Chooses the identity record, and rebuilds a lost one: an administrator requests it, and the
// stores report their identity. Only a pod can read the store on a claim, so every claim gets a pod
// until the record is rebuilt. An unrecorded ordinal beyond `nodes` loses its pod afterwards.
import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import { withObjectIds } from "./object-ids.ts";
import type { IdentityRecord, MemberRecord, Observed, ObservedClaim } from "./observed.ts";
import { firstOrdinal, isOwnOrdinal } from "./ordinals.ts";
import type { Refusal } from "./refusal.ts";

/**
 * Annotation with which a user asks for a lost identity record to be rebuilt: `true` rebuilds it
 * from the formatted stores, and `empty` starts without data if no store is formatted any more.
 */
export const ADOPT_IDENTITY = "oaas.io/adopt-identity";

/** Refuses all changes if the record is lost, is malformed, or belongs to another collection. */
export function identityRefusal(observed: Observed): Refusal | undefined {
  const { identity, collection } = observed;
  const name = collectionNames(collection.metadata.namespace, collection.metadata.name).identity;
  if (identity === undefined) {
    const [first] = keptClaims(observed);
    if (first === undefined) return undefined;
    if (adopting(observed) === "true" && areAllEmpty(observed)) {
      const message =
        `ConfigMap ${name} is lost and no store is formatted any more, so there is nothing to ` +
        `rebuild it from: bring a volume back, or set the annotation ${ADOPT_IDENTITY}=empty to ` +
        `begin with empty stores`;
      return { reason: REASONS.IdentityLost, message, needsAnnotation: true };
    }
    if (adopting(observed) !== undefined) return undefined;
    const message =
      `claim ${first.name} exists but ConfigMap ${name} does not: bring it back, or set the ` +
      `annotation ${ADOPT_IDENTITY}=true to rebuild it from the stores`;
    return { reason: REASONS.IdentityLost, message, needsAnnotation: true };
  }
  if ("malformed" in identity) {
    return { reason: REASONS.IdentityLost, message: `ConfigMap ${name}: ${identity.malformed}` };
  }
  if (identity.collection === collection.spec.collection) return undefined;
  const message =
    `the data that was kept under this name is of ${identity.collection}: use another name, or ` +
    `erase that data: delete its claims and ConfigMap ${name}`;
  return { reason: REASONS.NameConflict, message, path: "spec.collection" };
}

/**
 * The stored, a new or a rebuilt record; undefined until enough stores have answered to rebuild it.
 */
export function presentRecord(observed: Observed): IdentityRecord | undefined {
  const { identity: stored, collection } = observed;
  if (stored !== undefined && !("malformed" in stored)) return stored;
  const isNew =
    keptClaims(observed).length === 0 || (adopting(observed) === "empty" && areAllEmpty(observed));
  const { collection: name, resolvedClass, defaultObjectIds } = collection.spec;
  if (isNew) {
    const first = { identity: collection.metadata.uid, collection: name, members: new Map() };
    return withObjectIds(first, resolvedClass?.objectIds ?? defaultObjectIds);
  }
  const stores = formattedStores(observed);
  const identity = stores[0]?.identity;
  if (identity === undefined || awaitedClaims(observed).length > 0) return undefined;
  const members = stores
    .filter((store) => store.identity === identity)
    .map(({ ordinal, incarnation }): [number, MemberRecord] => [
      ordinal,
      { kind: "formatted", incarnation },
    ]);
  const rule = stores.find((store) => store.identity === identity && store.objectIds === "Exact");
  return withObjectIds({ identity, collection: name, members: new Map(members) }, rule?.objectIds);
}

/** The number of pods needed to query the store on every claim. */
export function nodesToAsk(observed: Observed): number {
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  const first = firstOrdinal(observed);
  return Math.max(nodes, ...keptClaims(observed).map(({ ordinal }) => ordinal - first + 1));
}

/** The progress to report while the rebuilding of the record waits for stores. */
export function storesProgress(observed: Observed): {
  readonly reason: string;
  readonly message: string;
} {
  const awaited = awaitedClaims(observed);
  const [first] = awaited;
  const message =
    first === undefined
      ? "no store can be used to rebuild the identity record: bring the right volumes back"
      : `waiting for stores to rebuild the identity record from: ${awaited.length} of ` +
        `${observed.claims.length} have not responded, the first is behind claim ${first.name}`;
  return { reason: REASONS.WaitingForPods, message };
}

function adopting(observed: Observed): "true" | "empty" | undefined {
  const value = observed.collection.metadata.annotations?.[ADOPT_IDENTITY];
  return value === "true" || value === "empty" ? value : undefined;
}

function keptClaims({ claims }: Observed): readonly ObservedClaim[] {
  return claims.filter(({ deleting }) => !deleting);
}

/** True if the store on every claim has answered and is unformatted. */
function areAllEmpty(observed: Observed): boolean {
  return keptClaims(observed).every(({ ordinal }) => {
    const seen = observed.members.get(ordinal);
    return seen?.kind === "known" && seen.status.storeState === StoreState.EMPTY;
  });
}

interface FormattedStore {
  readonly ordinal: number;
  readonly identity: string;
  readonly incarnation: string;
  readonly objectIds: string;
}

function formattedStores(observed: Observed): readonly FormattedStore[] {
  return [...observed.members].flatMap(([ordinal, seen]) => {
    if (!isOwnOrdinal(observed, ordinal)) return [];
    if (seen.kind !== "known" || seen.status.storeState !== StoreState.READY) return [];
    const { identity, incarnation, objectIds } = seen.status;
    return [{ ordinal, identity, incarnation, objectIds }];
  });
}

/**
 * The claims whose stores must still answer. One formatted store suffices to learn the identity,
 * but every store beyond `nodes` must answer, because it loses its pod unless it is recorded.
 */
function awaitedClaims(observed: Observed): readonly ObservedClaim[] {
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  const isKnown = formattedStores(observed).length > 0;
  const end = firstOrdinal(observed) + nodes;
  return keptClaims(observed).filter(
    ({ ordinal }) =>
      observed.members.get(ordinal)?.kind !== "known" && (!isKnown || ordinal >= end),
  );
}
