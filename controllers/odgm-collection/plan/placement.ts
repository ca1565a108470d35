// Which members shall hold each partition. Every decision that was taken before stands unless
// something forces it: a partition or replica that is missing, a member that shall go, a store that
// was replaced, or (Raft only, and only while all is well) members that hold much more than others.
// Data of Basic stays where it is. A replica of Mst that is to go hands over first (handover.ts).
// What moves is bounded, so that copies do not drown calls.
import type {
  CollectionMember,
  CollectionSpec,
  PartitionAssignment,
} from "#api/gen/oaas-admin_pb.ts";

import type { HandoversSeen } from "./handover.ts";
import type { SitePlacement } from "./site-placement.ts";
import { mayTakeOver, membersInSites } from "./site-placement.ts";

/** Partitions of one collection that may be on their way at the same time. */
export const MOVING_MAX = 8;
/** A session's mark names the replica that it wrote to; sessions are short. */
const RETIRED_MAX = 16;

/** What placement has to go by. */
export interface PlacementInput {
  readonly current: CollectionSpec | undefined;
  readonly members: readonly CollectionMember[];
  readonly partitions: number;
  readonly replicas: number;
  readonly shardType: "Basic" | "Mst" | "Raft";
  readonly partitioning: "Hashed" | "Explicit";
  /** Ordinals that shall hold nothing any more. */
  readonly leaving: ReadonlySet<number>;
  /** Partitions whose replicas are where the current generation wants them. */
  readonly settled: ReadonlySet<number>;
  /** Every replica of every partition has caught up, and every member answers. */
  readonly isWell: boolean;
  readonly handovers: HandoversSeen;
  /** Incarnations that are given up. */
  readonly lost: ReadonlySet<string>;
  /** Set for a collection with sites. */
  readonly sites?: SitePlacement;
}

/** One partition: ids of its members, the primary first. */
export interface PlacedPartition {
  readonly partition: number;
  readonly members: readonly bigint[];
  readonly founded: bigint;
  readonly founders: readonly string[];
  /** Made for slots that others hold. */
  readonly unslotted: boolean;
  /** Replicas of Mst that hand over what they have, and those that have: their incarnations. */
  readonly retiring: readonly bigint[];
  readonly retired: readonly string[];
  /** By id of a member of Mst the generation that gave it its replica, if not `founded`. */
  readonly since: Readonly<Record<string, bigint>>;
}

interface Work extends PlacementInput {
  /** Members that may get something, in the order of ordinals. */
  readonly stay: readonly CollectionMember[];
  readonly load: Map<bigint, number>;
  /** By partition. */
  readonly retiring: Map<number, readonly bigint[]>;
}

/** Whether the primary of a partition may change. */
type Free = (partition: number) => boolean;

/** The wanted members of every partition. Pure and repeatable. */
export function placePartitions(input: PlacementInput): readonly PlacedPartition[] {
  const { current, members, leaving, settled, partitions } = input;
  const stay = members.filter((member) => !leaving.has(member.ordinal));
  const heirs = successors(current, members);
  const kept = new Map(
    current?.partitions.map((entry) => [
      entry.partition,
      // Members of a site that was given up have no successor.
      entry.members.flatMap((id) => heirs.get(id) ?? (input.sites === undefined ? id : [])),
    ]),
  );
  const load = new Map(members.map((member) => [member.id, 0]));
  for (const id of [...kept.values()].flat()) load.set(id, (load.get(id) ?? 0) + 1);
  const work: Work = { ...input, stay, load, retiring: stillRetiring(input) };

  const owners: bigint[][] = [];
  let moving = 0;
  for (let partition = 0; partition < partitions; partition += 1) {
    const had = kept.get(partition);
    if (had !== undefined && !settled.has(partition)) moving += 1;
    owners.push([...(had ?? [])]);
  }
  for (const [partition, ids] of owners.entries()) {
    if (!kept.has(partition)) found(work, partition, ids);
    else if (settled.has(partition) && moving < MOVING_MAX && reshape(work, partition, ids))
      moving += 1;
  }
  if (input.shardType === "Raft" && input.sites === undefined) {
    if (moving === 0 && input.isWell && leaving.size === 0) spread(work, owners);
    balancePrimaries(work, owners, (partition) => !kept.has(partition) || settled.has(partition));
  }
  return owners.map((ids, partition) => foundation(work, partition, ids));
}

/** Ids that take the place of members whose store was replaced, by ordinal. */
function successors(
  current: CollectionSpec | undefined,
  members: readonly CollectionMember[],
): ReadonlyMap<bigint, bigint> {
  return new Map(
    (current?.members ?? []).flatMap((old): readonly [bigint, bigint][] => {
      const next = members.find((member) => member.ordinal === old.ordinal);
      return next === undefined ? [] : [[old.id, next.id]];
    }),
  );
}

/** Replicas that have not handed over everything, except those whose store was given up. */
function stillRetiring(input: PlacementInput): Map<number, readonly bigint[]> {
  const { current, members, handovers, lost } = input;
  const known = new Map(members.map(({ id, incarnation }) => [id, incarnation]));
  return new Map(
    current?.partitions.map(({ partition, retiring }) => {
      const isOver = (id: bigint): boolean =>
        handovers.over.get(partition)?.has(id) === true || lost.has(known.get(id) ?? "");
      return [partition, retiring.filter((id) => known.has(id) && !isOver(id))];
    }),
  );
}

/** Brings one partition to the wanted count, on members that stay. True if that changed it. */
function reshape(work: Work, partition: number, owners: bigint[]): boolean {
  const before = owners.join();
  if (work.sites !== undefined) {
    replace(work, owners, ownersInSites(work, work.sites, partition, owners));
    return owners.join() !== before;
  }
  if (work.shardType === "Mst") {
    letGo(work, partition, owners);
    return owners.join() !== before;
  }
  if (work.shardType === "Raft") {
    const staying = new Set(work.stay.map((member) => member.id));
    for (const id of owners.filter((owner) => !staying.has(owner))) {
      const heir = leastLoaded(work, owners);
      if (heir === undefined) break;
      owners[owners.indexOf(id)] = heir;
      count(work, id, -1);
      count(work, heir, 1);
    }
    while (owners.length > work.replicas) {
      const most = mostLoaded(work, owners.slice(1));
      if (most === undefined) break;
      owners.splice(owners.indexOf(most), 1);
      count(work, most, -1);
    }
  }
  fill(work, owners);
  return owners.join() !== before;
}

/**
 * Adds replicas on members that stay; once all of these serve, those that are too many or on
 * members that go begin to hand over. Not while slots move: their other end learns from every
 * replica.
 */
function letGo(work: Work, partition: number, owners: bigint[]): void {
  const { replicas } = work;
  const staying = new Set(work.stay.map(({ id }) => id));
  const rest = owners.filter((id) => staying.has(id));
  while (rest.length < replicas) {
    const least = leastLoaded(work, owners);
    if (least === undefined) break;
    owners.push(least);
    rest.push(least);
    count(work, least, 1);
  }
  while (rest.length > replicas) {
    const most = mostLoaded(work, rest.slice(1));
    if (most === undefined) break;
    rest.splice(rest.indexOf(most), 1);
  }
  const going = owners.filter((id) => !rest.includes(id));
  if (going.length === 0 || !mayHandOver(work, partition, rest)) return;
  owners.splice(0, owners.length, ...rest);
  work.retiring.set(partition, going);
  for (const id of going) count(work, id, -1);
}

/** The replicas that stay serve, and no slot of the partition moves. */
function mayHandOver(
  { current, handovers }: Work,
  partition: number,
  rest: readonly bigint[],
): boolean {
  const isMoving = current?.moves.some(({ from, to }) => from === partition || to === partition);
  const serving = handovers.serving.get(partition);
  return isMoving !== true && rest.length > 0 && rest.every((id) => serving?.has(id));
}

/** Gives a new partition its members. */
function found(work: Work, partition: number, owners: bigint[]): void {
  if (work.sites === undefined) return fill(work, owners);
  const { ids } = membersInSites(work, work.sites, partition, owners);
  replace(work, owners, ids.slice(0, work.replicas));
}

/** The next step towards the wanted sites. No copy goes before every wanted one has a member. */
function ownersInSites(
  work: Work,
  sites: SitePlacement,
  partition: number,
  owners: readonly bigint[],
): readonly bigint[] {
  if (work.shardType === "Basic") return owners;
  const { ids, isComplete } = membersInSites(work, sites, partition, owners);
  const going = owners.filter((id) => !ids.includes(id));
  if (work.shardType === "Raft") {
    const next = isComplete
      ? ids
      : [...ids, ...going].slice(0, Math.max(ids.length, owners.length));
    return mayTakeOver(work.members, sites, owners, next) ? next : owners;
  }
  if (going.length === 0) return ids;
  if (!isComplete || !mayHandOver(work, partition, ids)) return [...ids, ...going];
  work.retiring.set(partition, going);
  return ids;
}

function replace(work: Work, owners: bigint[], ids: readonly bigint[]): void {
  for (const id of owners) count(work, id, -1);
  for (const id of ids) count(work, id, 1);
  owners.splice(0, owners.length, ...ids);
}

function fill(work: Work, owners: bigint[]): void {
  while (owners.length < work.replicas) {
    const least = leastLoaded(work, owners);
    if (least === undefined) return;
    owners.push(least);
    count(work, least, 1);
  }
}

/** Moves replicas from the member with the most to the one with the fewest, while that helps. */
function spread(work: Work, owners: readonly bigint[][]): void {
  for (let moved = 0; moved < MOVING_MAX; moved += 1) {
    const byLoad = [...work.stay].sort((a, b) => loadOf(work, a.id) - loadOf(work, b.id));
    const [to] = byLoad;
    const from = byLoad.at(-1);
    if (to === undefined || from === undefined) return;
    if (loadOf(work, from.id) - loadOf(work, to.id) < 2) return;
    const members = owners.find((ids) => ids.includes(from.id) && !ids.includes(to.id));
    if (members === undefined) return;
    members[members.indexOf(from.id)] = to.id;
    count(work, from.id, -1);
    count(work, to.id, 1);
  }
}

/** Puts another member first where the first one leads at least two more than that. */
function balancePrimaries(work: Work, owners: readonly bigint[][], free: Free): void {
  const { stay } = work;
  const leads = new Map(stay.map((member) => [member.id, 0]));
  for (const [first] of owners)
    if (first !== undefined) leads.set(first, leadsOf(leads, first) + 1);
  for (const [partition, members] of owners.entries()) {
    const [first] = members;
    if (first === undefined || (!free(partition) && leads.has(first))) continue;
    const better = members
      .filter((id) => leads.has(id))
      .sort((a, b) => leadsOf(leads, a) - leadsOf(leads, b))[0];
    if (better === undefined || leadsOf(leads, first) - leadsOf(leads, better) < 2) continue;
    members.splice(members.indexOf(better), 1);
    members.unshift(better);
    leads.set(first, leadsOf(leads, first) - 1);
    leads.set(better, leadsOf(leads, better) + 1);
  }
}

function leadsOf(leads: ReadonlyMap<bigint, number>, id: bigint): number {
  return leads.get(id) ?? 0;
}

/** The founders of a partition's group; a Raft group that lost all its stores starts over. */
function foundation(work: Work, partition: number, ids: readonly bigint[]): PlacedPartition {
  const { current, members, shardType } = work;
  const before = current?.partitions.find((entry) => entry.partition === partition);
  const isThere = before?.members.some((id) => members.some((member) => member.id === id));
  const handing = {
    retiring: work.retiring.get(partition) ?? [],
    retired: retiredBy(work, before, ids),
    since: sinceWhen(work, partition, ids),
  };
  if (before !== undefined && (shardType !== "Raft" || isThere === true)) {
    const { founded, founders, unslotted } = before;
    return { partition, members: ids, founded, founders, unslotted, ...handing };
  }
  const known = new Map(members.map((member) => [member.id, member.incarnation]));
  const founders = shardType === "Raft" ? ids.flatMap((id) => known.get(id) ?? []).sort() : [];
  const isNew = current !== undefined && before === undefined;
  const unslotted = before?.unslotted ?? (isNew && work.partitioning === "Hashed");
  const founded = (current?.generation ?? 0n) + 1n;
  return { partition, members: ids, founded, founders, unslotted, ...handing };
}

/** A member that held its replica all along keeps it; a member that comes back starts over. */
function sinceWhen(
  { current, shardType, retiring }: Work,
  partition: number,
  ids: readonly bigint[],
): PlacedPartition["since"] {
  const before = current?.partitions.find((entry) => entry.partition === partition);
  if (current === undefined || before === undefined || shardType !== "Mst") return {};
  const had = new Set([...before.members, ...before.retiring]);
  const holding = [...ids, ...(retiring.get(partition) ?? [])];
  return Object.fromEntries(
    holding.flatMap((id): readonly [string, bigint][] => {
      const since = had.has(id) ? before.since[String(id)] : current.generation + 1n;
      return since === undefined ? [] : [[String(id), since]];
    }),
  );
}

/** Replicas that have handed over, so that sessions which wrote there go on; the last ones. */
function retiredBy(
  { members, handovers }: Work,
  before: PartitionAssignment | undefined,
  ids: readonly bigint[],
): readonly string[] {
  if (before === undefined) return [];
  const over = handovers.over.get(before.partition);
  const names = (are: (id: bigint) => boolean): readonly string[] =>
    members.filter(({ id }) => are(id)).map(({ incarnation }) => incarnation);
  const gone = names((id) => over?.has(id) === true);
  const back = names((id) => ids.includes(id));
  const all = [...before.retired.filter((name) => !gone.includes(name)), ...gone];
  return all.filter((name) => !back.includes(name)).slice(-RETIRED_MAX);
}

/** The member with the fewest replicas that does not hold one of this partition yet. */
function leastLoaded(work: Work, owners: readonly bigint[]): bigint | undefined {
  let least: bigint | undefined;
  for (const { id } of work.stay) {
    if (owners.includes(id)) continue;
    if (least === undefined || loadOf(work, id) < loadOf(work, least)) least = id;
  }
  return least;
}

/** The one of these with the most replicas; the last of equals. */
function mostLoaded(work: Work, ids: readonly bigint[]): bigint | undefined {
  let most: bigint | undefined;
  for (const id of ids) {
    if (most === undefined || loadOf(work, id) >= loadOf(work, most)) most = id;
  }
  return most;
}

function loadOf({ load }: Work, id: bigint): number {
  return load.get(id) ?? 0;
}

function count(work: Work, id: bigint, by: number): void {
  work.load.set(id, loadOf(work, id) + by);
}
