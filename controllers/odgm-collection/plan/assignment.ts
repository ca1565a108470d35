// Computes the next generation of a collection from the current one and the desired state: its
// members, the placement of replicas (placement.ts), the voters of the meta group, and the routes.
import { clone, create, equals } from "@bufbuild/protobuf";

import {
  CollectionFunctionSchema,
  CollectionMemberSchema,
  CollectionSpecSchema,
  PartitionAssignmentSchema,
  SlotAssignmentSchema,
  SlotMoveSchema,
  type CollectionFunction,
  type CollectionMember,
  type CollectionSpec,
} from "#api/gen/oaas-admin_pb.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import { withinCallFormat } from "./call-format.ts";
import { hasBegunConversion, withConversionMarks, type ConversionStep } from "./conversion.ts";
import type { LocatedMember, Topology } from "./crowding.ts";
import { excessOf, extendApart, locate, mayRearrange, planExchange } from "./crowding.ts";
import type { RoutedFunction } from "./functions.ts";
import type { HandoversSeen } from "./handover.ts";
import { placePartitions } from "./placement.ts";
import type { SitePlacement } from "./site-placement.ts";
import { initialSlots, planSlots, type PlannedSlots, type SlotsSeen } from "./slots.ts";

/** A store that was formatted for this collection. */
export interface FormattedMember {
  readonly environment: string;
  readonly ordinal: number;
  readonly incarnation: string;
  readonly linkAddress: string;
  readonly dataUrl: string;
}

/** The desired state of a collection, and the observations needed to move towards it. */
export interface WantedCollection {
  readonly collection: string;
  readonly package: string;
  readonly partitioning: "Hashed" | "Explicit";
  /** Default: Folded. */
  readonly objectIds?: "Exact" | "Folded";
  /** The call format, which defaults to that of the current generation. */
  readonly callFormat?: number;
  readonly partitions: number;
  readonly shardType: "Basic" | "Mst" | "Raft";
  /** The next step while Basic data is converted to Raft. Default: wait. */
  readonly conversion?: ConversionStep | undefined;
  /** Replicas of each partition; 1 for Basic. */
  readonly replicas: number;
  readonly persistent: boolean;
  /** Stores are in memory, and are lost with their pods. */
  readonly inMemory: boolean;
  readonly disabled: boolean;
  readonly options: Readonly<Record<string, string>>;
  readonly functions: readonly RoutedFunction[];
  readonly members: readonly FormattedMember[];
  /** Ordinals of the members that must give up all their data so that they can be removed. */
  readonly leaving: ReadonlySet<number>;
  /** Partitions whose replicas match the current generation. */
  readonly settled: ReadonlySet<number>;
  /** Every replica of every partition has caught up, and every member answers. */
  readonly isWell: boolean;
  readonly resolvedClassJson: string;
  /** The progress of slot moves. */
  readonly moving: SlotsSeen;
  /** The progress of the handovers of retiring Mst replicas. */
  readonly handovers: HandoversSeen;
  /** Incarnations whose data is given up. The next store of the same ordinal replaces each one. */
  readonly lost: ReadonlySet<string>;
  /** Where the members are. Default: each in failure domains of its own. */
  readonly topology?: Topology;
  /** The wanted sites; set only for a collection with sites. */
  readonly sites?: WantedSites;
}

/** The settings that an OdgmGroup adds to {@link WantedCollection}. */
export interface WantedSites extends SitePlacement {
  /** The fields of the generation that depend on the sites, once its members have their ids. */
  readonly fieldsFor: (members: readonly CollectionMember[]) => SiteFields;
}

/** See {@link WantedSites.fieldsFor}. */
export type SiteFields = Pick<
  CollectionSpec,
  "sites" | "nextSite" | "founder" | "metaVoters" | "functions"
>;

/** The generation to keep or to propose, or a refusal whose `path` is relative to `.spec`. */
export type NextGeneration =
  | { readonly kind: "current"; readonly spec: CollectionSpec }
  | { readonly kind: "propose"; readonly spec: CollectionSpec }
  | { readonly kind: "refused"; readonly path?: string; readonly message: string };

function placeMembers(
  current: CollectionSpec | undefined,
  members: readonly FormattedMember[],
): readonly CollectionMember[] {
  const known = current?.members ?? [];
  let nextId = known.reduce((max, member) => (member.id > max ? member.id : max), 0n) + 1n;
  return [...members]
    .sort((a, b) => a.ordinal - b.ordinal)
    .map((member) => {
      const same = known.find(
        (other) => other.ordinal === member.ordinal && other.incarnation === member.incarnation,
      );
      const id = same?.id ?? nextId++;
      return create(CollectionMemberSchema, { ...member, id });
    });
}

/** The number of voters in the meta group of a collection with this many members: 1, 3 or 5. */
export function metaVoterCount(members: number): number {
  return members >= 5 ? 5 : members >= 3 ? 3 : 1;
}

/** Three voters instead of five, if only three can do without a majority in one domain. */
function votersApart(candidates: readonly LocatedMember[]): number {
  const most = metaVoterCount(candidates.length);
  const areApart = (size: number): boolean => excessOf(extendApart(candidates, [], size)) === 0;
  return most === 5 && !areApart(5) && areApart(3) ? 3 : most;
}

/**
 * Voters of the meta group: current voters stay unless they are crowded, and the rest are chosen by
 * failure domain and then by ordinal. Sorted by ordinal.
 * In-memory collections have one voter: if it is lost, the group is restored from the members,
 * whereas two empty voters of three would leave a minority that cannot make progress.
 */
function placeVoters(
  current: CollectionSpec | undefined,
  members: readonly CollectionMember[],
  { leaving, inMemory, isWell, topology }: WantedCollection,
): bigint[] {
  const stay = members.filter(({ ordinal }) => !leaving.has(ordinal));
  const had = new Set(
    (current?.metaVoters ?? []).flatMap(
      (id) => current?.members.find((member) => member.id === id)?.ordinal ?? [],
    ),
  );
  const candidates = locate(stay, topology);
  const isSteady = mayRearrange(stay, topology);
  const keepsSize = !isSteady && had.size >= 3 && stay.length >= 5;
  const size = inMemory ? 1 : keepsSize ? metaVoterCount(had.size) : votersApart(candidates);
  const voting = new Set(stay.filter(({ ordinal }) => had.has(ordinal)).map(({ id }) => id));
  const kept = candidates.filter(({ id }) => voting.has(id));
  const voters = extendApart(candidates, extendApart(kept, [], size), size);
  const ids = new Set(voters.map(({ id }) => id));
  const isUnchanged = had.size === size && current?.metaVoters.every((id) => ids.has(id)) === true;
  const mayExchange = isUnchanged && isWell && isSteady;
  const { from, to } = (mayExchange ? planExchange(candidates, voters) : undefined) ?? {};
  return stay.map(({ id }) => id).filter((id) => id === to || (ids.has(id) && id !== from));
}

/** The desired state during a conversion: the type stays Basic until every partition is Raft. */
function whileConverting(
  current: CollectionSpec | undefined,
  wanted: WantedCollection,
): WantedCollection {
  if (current?.shardType !== "Basic" || wanted.shardType !== "Raft") return wanted;
  if (wanted.conversion === "finish") return wanted;
  // No slot may move during a conversion, so further partitions wait for its end.
  const most = hasBegunConversion(current) ? current.partitions.length : wanted.partitions;
  const partitions = Math.min(wanted.partitions, most);
  return { ...wanted, shardType: "Basic", replicas: 1, partitions };
}

/** Why the data cannot get this shard type; undefined if it has that type or can be converted. */
function shardTypeProblem(current: CollectionSpec, wanted: string): string | undefined {
  if (current.shardType === "Basic" && wanted === "Raft") return undefined;
  if (hasBegunConversion(current)) {
    return "the conversion of the existing data to Raft has begun and cannot be undone; set Raft";
  }
  if (wanted === current.shardType) return undefined;
  return `the existing data is of type ${current.shardType}; set it back`;
}

function refusal(
  current: CollectionSpec | undefined,
  wanted: WantedCollection,
): Extract<NextGeneration, { kind: "refused" }> | undefined {
  if (current === undefined) return undefined;
  const had = current.partitions.length;
  if (wanted.partitions < had) {
    // A spec that has lost its raised partitions may have lost its raised replicas, too.
    const replicas = Math.min(...current.partitions.map(({ members }) => members.length));
    const also =
      wanted.replicas < replicas ? `, and replicas to ${replicas} to keep every copy` : "";
    return {
      kind: "refused",
      path: "partitions",
      message: `${had} partitions hold data; set it to at least ${had}${also}`,
    };
  }
  const isHashed = wanted.partitioning === "Hashed";
  if (isHashed && wanted.partitions > ODGM_SLOTS.count) {
    const { count } = ODGM_SLOTS;
    const message = `there are ${count} slots to share out; set it to at most ${count}`;
    return { kind: "refused", path: "partitions", message };
  }
  return refusedLoss(current, wanted);
}

/** Members that hold data must not leave or change their store, unless the loss was accepted. */
function refusedLoss(
  current: CollectionSpec,
  wanted: WantedCollection,
): Extract<NextGeneration, { kind: "refused" }> | undefined {
  const holding = new Set(current.partitions.flatMap((entry) => entry.members));
  const owners = current.members.filter((member) => holding.has(member.id));
  const leaving = owners.filter(({ ordinal }) => wanted.leaving.has(ordinal));
  if (wanted.shardType === "Basic" && leaving.length > 0) {
    const last = Math.max(...leaving.map((member) => member.ordinal));
    const message =
      `member ${last} holds partitions and moving those of Basic is not supported yet; ` +
      `set it to at least ${last + 1}`;
    return { kind: "refused", path: "nodes", message };
  }
  // Raft is exempt: its stores are replaced only if their groups survive the loss, or if a user has
  // accepted it (members.ts).
  const replaced = owners.find(
    (owner) =>
      wanted.shardType !== "Raft" &&
      !wanted.lost.has(owner.incarnation) &&
      !wanted.members.some((member) => member.incarnation === owner.incarnation),
  );
  if (replaced === undefined) return undefined;
  const { ordinal, incarnation } = replaced;
  const message =
    `member ${ordinal} holds partitions as incarnation ${incarnation} and its store is another ` +
    `one: bring the volume back, or accept the loss of that incarnation`;
  return { kind: "refused", message };
}

/** Computes the next generation. `current` is the meta group's committed one. Pure, repeatable. */
export function nextGeneration(
  current: CollectionSpec | undefined,
  goal: WantedCollection,
): NextGeneration {
  const message = current && shardTypeProblem(current, goal.shardType);
  if (message !== undefined) return { kind: "refused", path: "shardType", message };
  const wanted = whileConverting(current, goal);
  const refused = refusal(current, wanted);
  if (refused !== undefined) return refused;
  const members = placeMembers(current, wanted.members);
  const placed = placePartitions({ ...wanted, current, members });
  const partitions =
    wanted.shardType === "Basic" ? withConversionMarks(placed, members, wanted.conversion) : placed;
  const areStaying = partitions.every(({ retiring }) => retiring.length === 0);
  const { slots, moves } = nextSlots(current, wanted, areStaying);
  const whole = create(CollectionSpecSchema, {
    collection: wanted.collection,
    package: wanted.package,
    generation: current?.generation ?? 0n,
    partitioning: wanted.partitioning,
    hashVersion: wanted.partitioning === "Hashed" ? ODGM_SLOTS.hashVersion : 0,
    objectIds: wanted.objectIds === "Exact" ? "Exact" : "",
    callFormat: wanted.callFormat ?? current?.callFormat ?? 0,
    members: [...members],
    partitions: partitions.map((entry) =>
      create(PartitionAssignmentSchema, {
        ...entry,
        members: [...entry.members],
        founders: [...entry.founders],
        retiring: [...entry.retiring],
        retired: [...entry.retired],
        since: { ...entry.since },
      }),
    ),
    metaVoters: placeVoters(current, members, wanted),
    slots: slots.map((slot) => create(SlotAssignmentSchema, { ...slot })),
    moves: moves.map((move) => create(SlotMoveSchema, { ...move })),
    functions: sortedFunctions(wanted.functions, members),
    options: { ...wanted.options },
    shardType: wanted.shardType,
    persistent: wanted.persistent,
    disabled: wanted.disabled,
    resolvedClassJson: wanted.resolvedClassJson,
    ...wanted.sites?.fieldsFor(members),
  });
  const spec = withinCallFormat(whole);
  if (current !== undefined && equals(CollectionSpecSchema, spec, current)) {
    return { kind: "current", spec: current };
  }
  const next = clone(CollectionSpecSchema, spec);
  next.generation = (current?.generation ?? 0n) + 1n;
  return { kind: "propose", spec: next };
}

/**
 * `mayBegin` is false while a replica is retiring, because the other end of a new move would depend
 * on that replica.
 */
function nextSlots(
  current: CollectionSpec | undefined,
  wanted: WantedCollection,
  mayBegin: boolean,
): PlannedSlots {
  if (wanted.partitioning === "Explicit") return { slots: [], moves: [] };
  if (current === undefined) return { slots: initialSlots(wanted.partitions), moves: [] };
  const isPlaced = current.partitions.length === wanted.partitions;
  const areSettled = current.partitions.every(({ partition }) => wanted.settled.has(partition));
  const isQuiet = mayBegin && isPlaced && areSettled && wanted.isWell;
  return planSlots(current, wanted.moving, isQuiet);
}

/** The functions in the form that a generation has, sorted by name. */
export function sortedFunctions(
  functions: readonly RoutedFunction[],
  members: readonly CollectionMember[],
): CollectionFunction[] {
  return [...functions]
    .sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
    .map(({ activeOrdinals, ...fn }) => {
      const active = members.filter(({ ordinal }) => activeOrdinals.includes(ordinal));
      return create(CollectionFunctionSchema, { ...fn, activeGroup: active.map(({ id }) => id) });
    });
}
