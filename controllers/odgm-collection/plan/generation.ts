// Decides which generation the collection should use, and which members have yet to receive it. The
// plan only proposes a generation; the meta group commits it.
import { StoreState, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import {
  encodeClassSettings,
  hasAllowRules,
  parseClassSettings,
} from "#api/workload/oaas/classes/class-settings.ts";
import { memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";

import { nextGeneration, type FormattedMember, type WantedCollection } from "./assignment.ts";
import { askedCallFormat, planCallFormat } from "./call-format.ts";
import type { CollectionCall } from "./calls.ts";
import { heldClass } from "./class-model.ts";
import type { ConversionPlan } from "./conversion.ts";
import type { Topology } from "./crowding.ts";
import { routedFunctions } from "./functions.ts";
import { isWhole, type GroupSeen } from "./groups.ts";
import { handoversSeen } from "./handover.ts";
import { wentWithItsPod } from "./in-memory.ts";
import { DISMISSING, type MetaSeen } from "./meta.ts";
import { knowsExactIds, planObjectIds } from "./object-ids.ts";
import type { IdentityRecord, Observed } from "./observed.ts";
import type { Refusal } from "./refusal.ts";
import { roomOf } from "./room.ts";
import { slotsSeen } from "./slots.ts";

/**
 * Annotation with which a user accepts the loss of a member's data. Its value is the incarnation.
 */
export const ACCEPT_DATA_LOSS = "oaas.io/accept-data-loss";

/** The results of earlier steps that {@link planGeneration} needs. */
export interface GenerationInput {
  readonly record: IdentityRecord;
  /** True if the identity record has a store incarnation for every wanted ordinal. */
  readonly settled: boolean;
  /**
   * Ordinals whose store differs from the recorded one. They get no proposals and no generations.
   */
  readonly inTrouble: ReadonlySet<number>;
  /** Ordinals of the members that must give up all their data. */
  readonly leaving: ReadonlySet<number>;
  readonly meta: MetaSeen;
  readonly groups: readonly GroupSeen[];
  readonly conversion: ConversionPlan | undefined;
}

/** The calls that propose and distribute a generation, or the reason why there are none. */
export interface GenerationPlan {
  readonly calls: readonly CollectionCall[];
  readonly refusal?: Refusal;
  readonly progress?: { readonly reason: string; readonly message: string };
  /** The class waits for pods of a newer image. Unlike `progress`, this holds up no restart. */
  readonly waiting?: { readonly reason: string; readonly message: string };
}

/** Proposes the next generation to the meta group, and sends the committed one to every member. */
export function planGeneration(observed: Observed, input: GenerationInput): GenerationPlan {
  const wanted = wantedCollection(observed, input);
  const held = heldClass(observed, wanted, input.meta.committed);
  if (held === undefined) return planWanted(observed, input, wanted);
  const { definition, progress: waiting } = held;
  const planned = planWanted(observed, input, { ...wanted, ...definition });
  // A new collection has no earlier definition that it could serve in the meantime.
  const isFirst = input.meta.committed === undefined && planned.calls.some(isProposal);
  return isFirst ? { calls: [], waiting } : { ...planned, waiting };
}

function isProposal({ kind }: CollectionCall): boolean {
  return kind === "propose";
}

function planWanted(
  observed: Observed,
  input: GenerationInput,
  wanted: Omit<WantedCollection, "disabled">,
): GenerationPlan {
  const { settled, inTrouble, meta } = input;
  // With zero nodes there is no member to call: changes are proposed after scaling up.
  if (effectiveOdgmCollection(observed.collection.spec).nodes === 0) return { calls: [] };
  const { dismissals } = meta;
  if (dismissals.length > 0) {
    return { calls: dismissals, progress: { reason: REASONS.Progressing, message: DISMISSING } };
  }
  if (meta.adopt !== undefined) {
    const message = `the meta group is being restored from member ${meta.adopt.from.ordinal}`;
    const call: CollectionCall = { kind: "adopt-generation", ...meta.adopt };
    return { calls: [call], progress: { reason: REASONS.Progressing, message } };
  }
  const { committed } = meta;
  if (committed === undefined && (!meta.isNew || !settled)) return { calls: [] };
  const { refusal: ofIds, ...ids } = planObjectIds(observed, input.record, committed, input.groups);
  if (ofIds !== undefined) return { calls: [], refusal: ofIds };
  const next = nextGeneration(committed, { ...wanted, ...ids });
  if (next.kind === "refused") {
    const { path, message } = next;
    const refusal: Refusal =
      path === undefined
        ? {
            reason: REASONS.EmptyDisk,
            message: `${message} (annotation ${ACCEPT_DATA_LOSS})`,
            needsAnnotation: true,
          }
        : { reason: REASONS.Unsupported, path: `spec.${path}`, message };
    return { calls: [], refusal };
  }
  const outdated = next.spec.objectIds === "Exact" ? outdatedMember(observed) : undefined;
  if (outdated !== undefined) {
    const message = `member ${outdated} runs an image that does not support objectIds Exact`;
    return { calls: [], progress: { reason: REASONS.WaitingForPods, message } };
  }
  const { target } = meta;
  if (next.kind === "propose" && (target === undefined || inTrouble.has(target.ordinal))) {
    const message = `generation ${next.spec.generation} waits: the meta group has no leader`;
    const calls = committed === undefined ? [] : behind(observed, input, committed);
    return { calls, progress: { reason: REASONS.WaitingForData, message } };
  }
  const propose: readonly CollectionCall[] =
    next.kind === "current" || target === undefined
      ? []
      : [{ kind: "propose", target, expected: committed?.generation ?? 0n, spec: next.spec }];
  const apply = behind(observed, input, next.spec);
  const calls = [...propose, ...apply];
  if (calls.length === 0) return { calls };
  const message = `bringing generation ${next.spec.generation} to ${apply.length} members`;
  return { calls, progress: { reason: REASONS.Progressing, message } };
}

/** The ordinal of a member of an older release, which would treat Exact ids as Folded. */
function outdatedMember({ members }: Observed): number | undefined {
  return [...members].find(([, seen]) => seen.kind === "known" && !knowsExactIds(seen.status))?.[0];
}

/** The calls that apply this generation to those of its members that serve an older one. */
export function behind(
  observed: Observed,
  { record, inTrouble }: GenerationInput,
  spec: CollectionSpec,
): readonly CollectionCall[] {
  return [...observed.members].flatMap(([ordinal, member]): CollectionCall[] => {
    const at = observed.targets.get(ordinal);
    if (member.kind !== "known" || at === undefined) return [];
    if (member.status.storeState !== StoreState.READY || inTrouble.has(ordinal)) return [];
    if (!record.members.has(ordinal) || member.status.generation >= spec.generation) return [];
    const belongs = spec.members.find((one) => one.ordinal === ordinal);
    // A store of another incarnation gets no generation until one names it.
    if (belongs?.incarnation !== member.status.incarnation) return [];
    return [{ kind: "apply", target: at, spec }];
  });
}

/**
 * The members of the next generation: every formatted store. While a store is being replaced, its
 * predecessor stays listed, because the Raft groups have not removed it yet.
 */
function wantedMembers(
  observed: Observed,
  record: IdentityRecord,
  committed: CollectionSpec | undefined,
): readonly FormattedMember[] {
  const { namespace, name } = observed.collection.metadata;
  return [...record.members].flatMap(([ordinal, member]): FormattedMember[] => {
    if (member.kind === "evacuated") return [];
    if (member.kind === "intent") {
      return committed?.members.filter((one) => one.ordinal === ordinal) ?? [];
    }
    const { link, data } = memberAddresses(namespace, name, ordinal);
    const { incarnation } = member;
    return [{ environment: "default", ordinal, incarnation, linkAddress: link, dataUrl: data }];
  });
}

function topologyOf(
  observed: Observed,
  { meta, groups }: GenerationInput,
  members: readonly FormattedMember[],
): Topology {
  const answers = ({ ordinal, incarnation }: FormattedMember): boolean => {
    const seen = observed.members.get(ordinal);
    return seen?.kind === "known" && seen.status.incarnation === incarnation;
  };
  // The spare pod of a move goes away again, so it takes only the replicas of the moved pod.
  const hasSpare = observed.move?.marks !== undefined;
  return {
    locations: observed.locations ?? new Map(),
    spreadBy: effectiveOdgmCollection(observed.collection.spec).spreadBy,
    isSteady: (meta.isNew || meta.isWhole) && members.every(answers) && !hasSpare,
    hasRoom: groups.every(({ replicas }) => replicas.every(({ full }) => !full)),
    room: roomOf(observed),
  };
}

/**
 * A moved member leaves only while its spare is a member. The step of the move was chosen from the
 * stored record, but the spare's store may have been found empty since.
 */
function leavingNow(
  { move }: Observed,
  leaving: ReadonlySet<number>,
  members: readonly FormattedMember[],
): ReadonlySet<number> {
  if (members.some(({ ordinal }) => ordinal === move?.marks?.spare)) return leaving;
  return new Set([...leaving].filter((ordinal) => ordinal !== move?.leaving));
}

function wantedCollection(
  observed: Observed,
  input: GenerationInput,
): Omit<WantedCollection, "disabled"> {
  const { record, leaving, meta, groups, settled } = input;
  const { spec, metadata } = observed.collection;
  const effective = effectiveOdgmCollection(spec);
  const accepted = metadata.annotations?.[ACCEPT_DATA_LOSS];
  const lost = (meta.committed?.members ?? []).filter(
    (member) => member.incarnation === accepted || wentWithItsPod(observed, record, member),
  );
  const placed = meta.committed?.partitions.length ?? effective.partitions;
  const members = wantedMembers(observed, record, meta.committed);
  const dot = spec.collection.lastIndexOf(".");
  return {
    collection: spec.collection,
    package: dot < 0 ? "" : spec.collection.slice(0, dot),
    partitioning: effective.partitioning,
    // New partitions wait for new members, because Basic partitions never move afterwards.
    partitions: settled ? effective.partitions : Math.min(effective.partitions, placed),
    shardType: effective.shardType,
    conversion: input.conversion?.step,
    replicas: effective.replicas,
    persistent: effective.persistent,
    inMemory: effective.inMemory,
    options: Object.fromEntries((spec.options ?? []).map((option) => [option.name, option.value])),
    functions: routedFunctions(spec),
    callFormat: planCallFormat(meta.committed, [askedCallFormat(observed)], observed.members),
    members,
    topology: topologyOf(observed, input, members),
    leaving: leavingNow(observed, leaving, members),
    settled: new Set(groups.filter((group) => group.settled).map(({ partition }) => partition)),
    isWell: groups.every(isWhole),
    moving: slotsSeen(observed, meta.committed),
    handovers: handoversSeen(observed, meta.committed, groups),
    lost: new Set(lost.map(({ incarnation }) => incarnation)),
    resolvedClassJson: encodeClassSettings(spec.resolvedClass),
  };
}

/** Whether the class of this generation has rules. Never throws: a tenant's pod reported it. */
export function hasRules({ resolvedClassJson }: CollectionSpec): boolean {
  return hasAllowRules(parseClassSettings(resolvedClassJson));
}
