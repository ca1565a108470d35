// Decides who owns the short address of each class, and how long a record of that is kept. Pure.
//
// A record keeps calls that were meant for one namespace from reaching another. It protects:
// - the classes of this name, in any namespace, of which only the owner's has the short address;
// - the namespaces that had such a class and still have any class or data, because their functions,
//   stored triggers and stored sends may name it, also after retained data has come back;
// - outside clients, which the operator cannot see. It assumes that they are gone once the address
//   has answered nothing for FORGET_MS. That also covers a restore that brings the records first.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { isDataClaimName } from "#api/workload/oaas/programs/odgm-names.ts";

const HOUR_MS = 3_600_000;
/** An owner has this long to redeploy before its address can be taken without its consent. */
const ABANDONED_MS = HOUR_MS;
const FORGET_MS = 7 * 24 * HOUR_MS;

/** The address records, by class. */
export type ClassAddresses = ReadonlyMap<string, ClassAddress>;

/** The objects that use addresses. */
export interface AddressUsers {
  readonly runtimes: readonly ClassRuntime[];
  readonly collections: readonly OdgmCollection[];
  readonly volumes?: readonly PersistentVolume[];
}

/** An existing class in one namespace, which claims the class's short address. */
interface Claim {
  readonly cls: string;
  readonly namespace: string;
  /** The sort key of a claim. Without a record, the first claim owns the address. */
  readonly age: string;
  /** The namespace that should own the address, according to the annotation. */
  readonly wantedOwner: string | undefined;
  readonly mayServe: boolean;
}

interface Usage {
  /** The claims of each class, oldest first. */
  readonly claims: ReadonlyMap<string, readonly Claim[]>;
  readonly withClasses: ReadonlySet<string>;
  /** The namespaces with a class or with data, and so with something that could call a class. */
  readonly withCallers: ReadonlySet<string>;
}

/**
 * The addresses by which classes are routed: the records, and the oldest class where there is none.
 * A handover counts only once it is recorded, so that all replicas of the operator agree.
 */
export function wantedAddresses(records: ClassAddresses, users: AddressUsers): ClassAddresses {
  return withClaims(records, usageOf(users));
}

/** The records that should be stored at `nowMs`. Any other one is to be deleted. */
export function planRecords(
  records: ClassAddresses,
  users: AddressUsers,
  nowMs: number,
): ClassAddresses {
  const usage = usageOf(users);
  const planned = new Map<string, ClassAddress>();
  for (const [cls, address] of withClaims(records, usage)) {
    const claims = usage.claims.get(cls) ?? [];
    const owner = receiverOf(address, usage, nowMs) ?? address.owner;
    const others = [address.owner, ...address.others].filter((name) => name !== owner).sort();
    const isVacant = !claims.some(({ namespace }) => namespace === owner);
    const wasUnused = !records.has(cls) || address.isUnused === true;
    const record: ClassAddress = {
      cls,
      owner,
      others,
      vacantSinceMs: isVacant ? (address.vacantSinceMs ?? nowMs) : undefined,
      isUnused: wasUnused && !claims.some(({ mayServe }) => mayServe) ? true : undefined,
    };
    if (claims.length > 0 || protectsCallers(record, usage, nowMs)) planned.set(cls, record);
  }
  return planned;
}

function withClaims(records: ClassAddresses, { claims, withCallers }: Usage): ClassAddresses {
  const wanted = new Map<string, ClassAddress>(records);
  for (const [cls, found] of claims) {
    const record = records.get(cls);
    const owner = record?.owner ?? found[0]?.namespace ?? "";
    const known = (record?.others ?? []).filter((name) => withCallers.has(name));
    const others = new Set([...known, ...found.map(({ namespace }) => namespace)]);
    others.delete(owner);
    wanted.set(cls, { ...record, cls, owner, others: [...others].sort() });
  }
  return wanted;
}

/**
 * The namespace that gets the address now, if any. It must ask for it, and the owner must have
 * named it too, or have left: then it has no class at all that could give its consent.
 */
function receiverOf(
  { cls, owner, vacantSinceMs = Infinity }: ClassAddress,
  usage: Usage,
  nowMs: number,
): string | undefined {
  // The oldest annotation speaks for its namespace, so that two cannot pass an address to and fro.
  const wishes = new Map<string, string>();
  for (const { namespace, wantedOwner } of usage.claims.get(cls) ?? []) {
    if (wantedOwner !== undefined && !wishes.has(namespace)) wishes.set(namespace, wantedOwner);
  }
  const hasLeft = !usage.withClasses.has(owner) && nowMs - vacantSinceMs >= ABANDONED_MS;
  const asking = [...wishes.keys()].filter((namespace) => wishes.get(namespace) === namespace);
  return asking.find((namespace) => hasLeft || wishes.get(owner) === namespace);
}

function protectsCallers(record: ClassAddress, { withCallers }: Usage, nowMs: number): boolean {
  const { owner, others, isUnused, vacantSinceMs = nowMs } = record;
  if (isUnused === true) return false;
  const mayHaveClients = nowMs - vacantSinceMs < FORGET_MS;
  return mayHaveClients || [owner, ...others].some((namespace) => withCallers.has(namespace));
}

function usageOf({ runtimes, collections, volumes = [] }: AddressUsers): Usage {
  const claims = [
    ...runtimes.map((found) => claimOf(found, found.spec.class, found.spec.state === "Disabled")),
    ...collections
      .filter(({ spec }) => spec.gridOf === undefined && spec.private !== true)
      .map((found) => claimOf(found, found.spec.collection, found.spec.nodes === 0)),
  ].sort((a, b) => (a.age < b.age ? -1 : 1));
  const withClasses = new Set(claims.map(({ namespace }) => namespace));
  // A volume names its last claim even after the namespace was deleted.
  const withData = volumes.flatMap(({ spec }) => {
    const { name = "", namespace = "" } = spec?.claimRef ?? {};
    return isDataClaimName(name) ? [namespace] : [];
  });
  return {
    claims: Map.groupBy(claims, ({ cls }) => cls),
    withClasses,
    withCallers: new Set([...withClasses, ...withData]),
  };
}

/** The claim of an object. Creation times have whole seconds; on a tie, one already served wins. */
function claimOf(
  { metadata, status }: ClassRuntime | OdgmCollection,
  cls: string,
  isDisabled: boolean,
): Claim {
  const { creationTimestamp = "", namespace = "", annotations } = metadata;
  const isAccepted = status?.acceptedGeneration !== undefined;
  return {
    cls,
    namespace,
    age: `${creationTimestamp} ${isAccepted ? 0 : 1} ${namespace}`,
    wantedOwner: annotations?.[ANNOTATIONS.shortAddressOwner],
    mayServe: isAccepted && !isDisabled,
  };
}
