// Which identity record holds, and how a lost one comes back: an administrator requests it, and the
// stores report their identity. Only a pod can say what is behind a claim, so every claim has one
// until then; an unrecorded ordinal beyond `nodes` loses its pod afterwards.
import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import { withObjectIds } from "./object-ids.ts";
import type { IdentityRecord, MemberRecord, Observed, ObservedClaim } from "./observed.ts";
import { firstOrdinal, isOwnOrdinal } from "./ordinals.ts";

/**
 * Annotation with which a user has a lost identity record rebuilt: `true` from the formatted
 * stores, `empty` if there is none any more and the data is to begin anew.
 */
export const ADOPT_IDENTITY = "oaas.io/adopt-identity";

/** Why nothing may be touched: the record is lost, damaged or of another collection. */
export function identityRefusal(
  observed: Observed,
): { readonly reason: string; readonly message: string; readonly path?: string } | undefined {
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
      return { reason: REASONS.IdentityLost, message };
    }
    if (adopting(observed) !== undefined) return undefined;
    const message =
      `claim ${first.name} exists but ConfigMap ${name} does not: bring it back, or set the ` +
      `annotation ${ADOPT_IDENTITY}=true to rebuild it from the stores`;
    return { reason: REASONS.IdentityLost, message };
  }
  if ("malformed" in identity) {
    return { reason: REASONS.IdentityLost, message: `ConfigMap ${name}: ${identity.malformed}` };
  }
  if (identity.collection === collection.spec.collection) return undefined;
  const message =
    `the data that was kept under this name is of ${identity.collection}: delete its claims and ` +
    `ConfigMap ${name} if it is not needed any more, or use another name`;
  return { reason: REASONS.NameConflict, message, path: "spec.collection" };
}

/** The record as it is, the first one, or one rebuilt; undefined until enough stores were heard. */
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

/** How many pods it takes to ask the store behind every claim. */
export function nodesToAsk(observed: Observed): number {
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  const first = firstOrdinal(observed);
  return Math.max(nodes, ...keptClaims(observed).map(({ ordinal }) => ordinal - first + 1));
}

/** What a record that is to be rebuilt waits for. */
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

/** Every store behind a claim was asked and has never been formatted, or is another disk now. */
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

/** Any formatted store says whose data it is; those beyond the nodes are all asked for theirs. */
function awaitedClaims(observed: Observed): readonly ObservedClaim[] {
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  const isKnown = formattedStores(observed).length > 0;
  const end = firstOrdinal(observed) + nodes;
  return keptClaims(observed).filter(
    ({ ordinal }) =>
      observed.members.get(ordinal)?.kind !== "known" && (!isKnown || ordinal >= end),
  );
}
