// Plans the next steps for a collection. The plan is pure: the same observations give the same
// plan, and an interrupted step is planned again from the next observations.
//
// Bring-up has these steps: record the intent to format, Format, record the incarnation, Propose
// the first generation to the meta group, and Apply it to every member. A later change of routes or
// shape needs only the last two. The leaders of Raft groups reconfigure their groups themselves,
// and the next step waits for their reports.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import {
  accessProblems,
  bindingProblems,
  keyProblems,
  RAFT_PERSISTENT,
  timerProblems,
} from "#controllers/objects/index.ts";

import type { CollectionCall } from "./calls.ts";
import { planCertificates } from "./certificates.ts";
import { durableProblems } from "./functions.ts";
import { classModelProblems } from "./class-model.ts";
import { planConversion, unaskedConversionRefusal, type ConversionPlan } from "./conversion.ts";
import { planDisruptions, type DisruptionPlan } from "./disruptions.ts";
import { planGeneration } from "./generation.ts";
import { canEvictUnreadyPods } from "./eviction.ts";
import { groupsSeen, type GroupSeen } from "./groups.ts";
import { withSite } from "./identity.ts";
import { keptClaimsRefusal } from "./in-memory.ts";
import { identityRefusal, nodesToAsk, presentRecord, storesProgress } from "./lost-identity.ts";
import { planMembers, type MemberTrouble } from "./members.ts";
import { metaSeen } from "./meta.ts";
import { withMoveProgress } from "./move.ts";
import { planNodes } from "./nodes.ts";
import { withObjectIds } from "./object-ids.ts";
import type { IdentityRecord, Observed } from "./observed.ts";
import { ownSite } from "./ordinals.ts";
import type { Refusal } from "./refusal.ts";
import { LOOK_AGAIN_MS } from "./restart.ts";
import { retainedVolumesRefusal } from "./retained-volumes.ts";
import { siteRefusal } from "./site/refusal.ts";
import { growthProgress, planGrowth, sizeRefusal } from "./storage.ts";
import { planUnboundClaims, storageClassRefusal } from "./unbound-claims.ts";

const RESOLVED = "spec.resolvedClass";

/** The decisions of one reconciliation pass. */
export interface CollectionPlan {
  /** Set if the collection must not be changed: the reason, and the spec field that causes it. */
  readonly refusal?: Refusal;
  /** Whether the user has paused the collection. */
  readonly suspended: boolean;
  readonly nodes: number;
  /** The identity record to store; undefined while a lost one is being rebuilt. */
  readonly identity?: IdentityRecord;
  readonly calls: readonly CollectionCall[];
  readonly troubles: readonly MemberTrouble[];
  /** The work in progress, for the status; undefined if there is none. */
  readonly progress?: { readonly reason: string; readonly message: string };
  /** The newest committed generation, if a voter has reported it. */
  readonly committed?: CollectionSpec;
  /** The conversion plan; set only while Basic data is being converted to Raft. */
  readonly conversion?: ConversionPlan | undefined;
  /** The state of every partition, as its members report it. */
  readonly groups: readonly GroupSeen[];
  /** No work is in progress and no group lacks a replica, so one pod may be evicted. */
  readonly mayLoseOne: boolean;
  /** Pods that are not ready may be evicted in any case, because no needed replica is lost. */
  readonly canEvictUnreadyPods: boolean;
  /** The time of the next pass: when a certificate is due, or when a wait must be polled. */
  readonly wakeAtMs?: number;
}

/** The steps of a plan that a grid, its classes and a site replace (`grid/`, `site/`). */
export interface PlanSteps {
  readonly metaSeen: typeof metaSeen;
  readonly groupsSeen: typeof groupsSeen;
  readonly planGeneration: typeof planGeneration;
  readonly planDisruptions: typeof planDisruptions;
}

/** The steps for a collection with data pods of its own. */
export const OWN_STEPS: PlanSteps = { metaSeen, groupsSeen, planGeneration, planDisruptions };

/** Plans the next steps for a collection. */
export function plan(observed: Observed, now: Date, steps = OWN_STEPS): CollectionPlan {
  const { metaSeen, groupsSeen, planGeneration } = steps;
  const effective = effectiveOdgmCollection(observed.collection.spec);
  const stored = presentRecord(observed);
  const meta = metaSeen(observed, stored);
  const { committed } = meta;
  const record = stored && wantedRecord(observed, stored, committed);
  const groups = groupsSeen(observed, committed, partitionsToSee(effective.partitions, committed));
  const nodes = record === undefined ? undefined : planNodes(observed, record, meta, groups);
  const unasked = unaskedConversionRefusal(observed, record, committed);
  const refusal = firstRefusal(observed, committed) ?? nodes?.refusal ?? unasked;
  const conversion = unasked ? undefined : planConversion(observed, committed, effective);
  const stay = {
    conversion,
    suspended: effective.suspend,
    nodes: nodes?.nodes ?? effective.nodes,
    groups,
    mayLoseOne: false,
    canEvictUnreadyPods: canEvictUnreadyPods(observed, record, committed, groups),
    ...(record === undefined ? {} : { identity: record }),
    ...(committed === undefined ? {} : { committed }),
  };
  if (refusal !== undefined) return { ...stay, refusal, calls: [], troubles: [] };
  if (effective.suspend) return { ...stay, calls: [], troubles: [] };
  const certificate = planCertificates(observed, now);
  if (nodes === undefined) {
    const { calls } = certificate;
    const progress = storesProgress(observed);
    const wakeAtMs = earliest(
      certificate.wakeAtMs,
      now,
      lacksPods(observed) ? LOOK_AGAIN_MS : undefined,
    );
    const wake = wakeAtMs === undefined ? {} : { wakeAtMs };
    return { ...stay, nodes: nodesToAsk(observed), calls, troubles: [], progress, ...wake };
  }
  const members = planMembers(observed, nodes.record, { meta, groups });
  const inTrouble = new Set(members.troubles.map((trouble) => trouble.ordinal));
  const seen = { inTrouble, leaving: nodes.leaving, meta, groups, conversion };
  const generation = planGeneration(observed, { ...members, ...seen });
  if (generation.refusal !== undefined) {
    return { ...stay, refusal: generation.refusal, calls: [], troubles: members.troubles };
  }
  const busy = members.progress ?? ifBusy(conversion) ?? generation.progress;
  const work = { isBusy: busy !== undefined, isShrinking: nodes.progress !== undefined };
  const stops = steps.planDisruptions(observed, { ...seen, ...work, nowMs: now.getTime() });
  const restarts: Partial<DisruptionPlan> = nodes.nodes === 0 ? {} : stops;
  const calls: readonly CollectionCall[] = [
    ...certificate.calls,
    ...members.calls,
    ...generation.calls,
    ...nodes.calls,
    ...(restarts.calls ?? []),
    ...planGrowth(observed, record),
    ...planUnboundClaims(observed),
  ];
  const wakeAfterMs = isPolled(observed, calls) ? LOOK_AGAIN_MS : restarts.wakeAfterMs;
  const wakeAtMs = earliest(certificate.wakeAtMs, now, wakeAfterMs);
  // The growth of claims is reported, but blocks no other step.
  const waiting = generation.waiting ?? restarts.waiting ?? growthProgress(observed, record);
  const told = withMoveProgress(observed, busy ?? nodes.progress ?? waiting);
  return {
    ...stay,
    identity: members.record,
    mayLoseOne: stops.mayLoseOne,
    calls,
    troubles: members.troubles,
    ...(told === undefined ? {} : { progress: told }),
    ...(wakeAtMs === undefined ? {} : { wakeAtMs }),
  };
}

/** The first problem with the spec, or with the stores that exist under the collection's name. */
function firstRefusal(
  observed: Observed,
  committed: CollectionSpec | undefined,
): Refusal | undefined {
  return (
    unsupportedValue(observed) ??
    keptClaimsRefusal(observed) ??
    identityRefusal(observed) ??
    retainedVolumesRefusal(observed) ??
    siteRefusal(observed, committed) ??
    storageClassRefusal(observed)
  );
}

/** The stored record with the rule for ids that the data has, and the number of the site. */
function wantedRecord(
  observed: Observed,
  stored: IdentityRecord,
  committed: CollectionSpec | undefined,
): IdentityRecord {
  const site = observed.collection.spec.group === undefined ? undefined : ownSite(observed);
  return withSite(withObjectIds(stored, (committed ?? stored).objectIds), site);
}

/**
 * A spec with too few partitions is refused, but all existing ones keep serving and are observed.
 */
function partitionsToSee(wanted: number, committed: CollectionSpec | undefined): number {
  return Math.max(wanted, committed?.partitions.length ?? 0);
}

/** True if pods are missing. This needs polling, because no watched event reports refused pods. */
function lacksPods({ set, pods }: Observed): boolean {
  return set !== undefined && pods.length < set.replicas;
}

/**
 * Whether the collection must be polled: while it lacks pods, or after a deletion, which may fail
 * with 409 without a watch event.
 */
function isPolled(observed: Observed, calls: readonly CollectionCall[]): boolean {
  return calls.some(isDeletion) || lacksPods(observed);
}

/**
 * Returns the conversion only while it is busy. A waiting conversion must not block the restarts
 * that it may be waiting for.
 */
function ifBusy(conversion: ConversionPlan | undefined): ConversionPlan | undefined {
  return conversion?.isBusy === true ? conversion : undefined;
}

function isDeletion({ kind }: CollectionCall): boolean {
  return kind === "restart-pod" || kind === "delete-claim" || kind === "delete-set";
}

function earliest(
  atMs: number | undefined,
  now: Date,
  afterMs: number | undefined,
): number | undefined {
  if (afterMs === undefined) return atMs;
  const soon = now.getTime() + afterMs;
  return atMs === undefined ? soon : Math.min(atMs, soon);
}

/** The option, named as upstream does, for the interval at which Mst replicas synchronize. */
const SYNC_INTERVAL = "mst_sync_interval";
const INTERVAL_MIN_MS = 50;
const INTERVAL_MAX_MS = 3_600_000;

function isInterval(value: string): boolean {
  const ms = /^[0-9]{1,7}$/.test(value) ? Number(value) : 0;
  return ms >= INTERVAL_MIN_MS && ms <= INTERVAL_MAX_MS;
}

/**
 * Refuses values that are invalid, that the API allows but are not served, or that cannot change.
 */
function unsupportedValue(observed: Observed): Refusal | undefined {
  const effective = effectiveOdgmCollection(observed.collection.spec);
  const refuse = (path: string, message: string): Refusal => ({
    reason: REASONS.Unsupported,
    path: `spec.${path}`,
    message,
  });
  if (effective.shardType === "Basic" && effective.replicas !== 1) {
    return refuse("replicas", "Basic has one replica; set 1, or set shardType Raft to convert it");
  }
  if (effective.inMemory && effective.storage.class !== undefined) {
    return refuse("storage.class", "data in memory has no claims; leave it out");
  }
  if (!effective.persistent && effective.shardType === "Raft") {
    return refuse("resolvedClass.persistent", RAFT_PERSISTENT);
  }
  const options = observed.collection.spec.options ?? [];
  const at = options.findIndex(({ name, value }) => name === SYNC_INTERVAL && !isInterval(value));
  if (at >= 0) {
    const message = `${SYNC_INTERVAL} is milliseconds, ${INTERVAL_MIN_MS} to ${INTERVAL_MAX_MS}`;
    return { reason: REASONS.Invalid, path: `spec.options[${at}].value`, message };
  }
  const keys = observed.collection.spec.resolvedClass?.keys ?? [];
  const [key] = keyProblems(keys, RESOLVED, effective.shardType);
  if (key !== undefined) return key;
  const bindings = observed.collection.spec.resolvedClass?.functions ?? [];
  const [binding] = bindingProblems(bindings, RESOLVED, effective.shardType);
  if (binding !== undefined) return binding;
  const [durable] = durableProblems(observed.collection.spec);
  if (durable !== undefined) return durable;
  const [ofModel] = classModelProblems(observed.collection.spec);
  if (ofModel !== undefined) return ofModel;
  const [timer] = timerProblems(observed.collection.spec.resolvedClass?.timers, RESOLVED);
  if (timer !== undefined) return timer;
  return accessProblems(observed.collection.spec.resolvedClass)[0] ?? sizeRefusal(observed);
}
