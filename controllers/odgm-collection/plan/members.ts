// Plans the store of each member. A store is formatted once and recorded; afterwards, any other
// store at that ordinal is reported as a problem. A lost store is replaced automatically if it was
// in memory, or if its Raft groups survive without it. A user must accept every other loss.
import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { CollectionCall } from "./calls.ts";
import { ACCEPT_DATA_LOSS } from "./generation.ts";
import type { GroupSeen } from "./groups.ts";
import { podInMemory, wentWithItsPod } from "./in-memory.ts";
import type { MetaSeen } from "./meta.ts";
import type { IdentityRecord, MemberRecord, Observed, SeenTarget } from "./observed.ts";
import { wantedOrdinals } from "./ordinals.ts";
import type { Refusal } from "./refusal.ts";
import { awaitsOrdinals } from "./site/refusal.ts";

/** A problem of one member that only an administrator can resolve. */
export interface MemberTrouble extends Refusal {
  readonly ordinal: number;
}

/** The updated record, and the calls and problems that concern stores. */
export interface MembersPlan {
  readonly record: IdentityRecord;
  readonly calls: readonly CollectionCall[];
  readonly troubles: readonly MemberTrouble[];
  /** True if the identity record has a store incarnation for every wanted ordinal. */
  readonly settled: boolean;
  readonly progress?: { readonly reason: string; readonly message: string };
}

/**
 * The state of the Raft groups, from which the plan decides whether a lost store is dispensable.
 */
export interface StoreContext {
  readonly meta: MetaSeen;
  readonly groups: readonly GroupSeen[];
}

/** Updates the record from the stores of the wanted ordinals, and plans the next step for each. */
export function planMembers(
  observed: Observed,
  record: IdentityRecord,
  context: StoreContext,
): MembersPlan {
  const members = new Map(record.members);
  const calls: CollectionCall[] = [];
  const troubles: MemberTrouble[] = [];
  const ordinals = wantedOrdinals(observed);
  const nodes = ordinals.length;
  for (const ordinal of awaitsOrdinals(observed) ? [] : ordinals) {
    const step = planMember(observed, record, ordinal, context);
    if (step.record !== undefined) members.set(ordinal, step.record);
    if (step.call !== undefined) calls.push(step.call);
    const pod = step.trouble && podInMemory(observed, ordinal);
    // Restarting the pod resolves any problem of an in-memory store.
    if (pod !== undefined) calls.push({ kind: "restart-pod", name: pod.name, uid: pod.uid });
    else if (step.trouble !== undefined) troubles.push({ ordinal, ...step.trouble });
  }
  const waiting = ordinals.filter((ordinal) => members.get(ordinal)?.kind !== "formatted");
  return {
    record: { ...record, members },
    calls,
    troubles,
    settled: waiting.length === 0,
    ...(waiting.length === 0
      ? {}
      : {
          progress: {
            reason: REASONS.Formatting,
            message: formattingMessage(observed, nodes - waiting.length, nodes),
          },
        }),
  };
}

function formattingMessage({ collection }: Observed, formatted: number, nodes: number): string {
  const counts = `${formatted} of ${nodes} stores are formatted`;
  const { inMemory } = effectiveOdgmCollection(collection.spec);
  return inMemory ? `${counts}; in memory they begin empty with every pod` : counts;
}

interface MemberStep {
  readonly record?: MemberRecord;
  readonly call?: CollectionCall;
  readonly trouble?: Refusal;
}

function planMember(
  observed: Observed,
  record: IdentityRecord,
  ordinal: number,
  context: StoreContext,
): MemberStep {
  const seen = observed.members.get(ordinal);
  const target = observed.targets.get(ordinal);
  if (seen?.kind !== "known" || target === undefined) return {};
  const { status } = seen;
  const known = record.members.get(ordinal);
  switch (status.storeState) {
    case StoreState.EMPTY:
      return emptyStore(observed, record, known, { target, ...context });
    case StoreState.READY:
      if (status.identity !== record.identity) {
        return foreign(`its store has identity ${status.identity}`);
      }
      if (known?.kind === "formatted") {
        const { incarnation } = known;
        if (incarnation === status.incarnation) return {};
        if (!wentWithItsPod(observed, record, { ordinal, incarnation })) {
          return foreign(`its store is incarnation ${status.incarnation}, not ${incarnation}`);
        }
      }
      return { record: { kind: "formatted", incarnation: status.incarnation } };
    case StoreState.FOREIGN:
      return foreign(status.storeMessage);
    case StoreState.REFUSED:
      return { trouble: { reason: REASONS.StoreSuspect, message: status.storeMessage } };
    default:
      return {};
  }
}

function foreign(message: string): MemberStep {
  return { trouble: { reason: REASONS.WrongDisk, message } };
}

function emptyStore(
  observed: Observed,
  record: IdentityRecord,
  known: MemberRecord | undefined,
  context: StoreContext & { readonly target: SeenTarget },
): MemberStep {
  const { target } = context;
  // The record must be durable before the store may be formatted: the intent is stored in one pass,
  // the call is made in a later one, when the stored record already shows it.
  if (known === undefined || known.kind === "evacuated") return { record: { kind: "intent" } };
  if (known.kind === "intent") {
    if (awaitsVolume(observed, target.ordinal)) return {};
    const { collection, identity } = record;
    return { call: { kind: "format", target, collection, identity } };
  }
  const { ordinal } = target;
  const { incarnation } = known;
  const accepted = observed.collection.metadata.annotations?.[ACCEPT_DATA_LOSS];
  if (
    accepted === incarnation ||
    wentWithItsPod(observed, record, { ordinal, incarnation }) ||
    isReplaceable(context, ordinal, incarnation)
  ) {
    return { record: { kind: "intent" } };
  }
  const message =
    `its store is empty but held incarnation ${incarnation}: bring the volume back, or set the ` +
    `annotation ${ACCEPT_DATA_LOSS}=${incarnation} to start it empty`;
  return { trouble: { reason: REASONS.EmptyDisk, message, needsAnnotation: true } };
}

/** The upkeep retains a volume before its store is formatted, but only one that it can see. */
function awaitsVolume({ pods, claims }: Observed, ordinal: number): boolean {
  if (!pods.some((pod) => pod.ordinal === ordinal && pod.hasClaim === true)) return false;
  return !claims.some((claim) => claim.ordinal === ordinal && claim.volume && !claim.deleting);
}

/**
 * True if nothing is lost with the store of this incarnation: every group that it belonged to, the
 * meta group included, has a leader and a majority of replicas that have caught up without it.
 */
function isReplaceable(
  { meta, groups }: StoreContext,
  ordinal: number,
  incarnation: string,
): boolean {
  const { committed, target } = meta;
  if (committed?.shardType !== "Raft" || target === undefined) return false;
  if (target.ordinal === ordinal) return false;
  return groups.every(({ replicas, serving, leader }) => {
    if (!replicas.some((replica) => replica.incarnation === incarnation)) return true;
    const others = replicas.filter((replica) => replica.incarnation !== incarnation);
    const caughtUp = others.filter((replica) => replica.caughtUp).length;
    return serving && leader !== ordinal && 2 * caughtUp > replicas.length;
  });
}
