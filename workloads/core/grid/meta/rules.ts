// Validates a proposed generation, and its transition from the current one, before it is logged. A
// refused generation was never served, so a refusal cannot lose data.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { parseClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import { siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { makeSlotTable } from "#workloads/core/grid/slots/index.ts";

import { checkGrid, checkGridTransition } from "./grid-rules.ts";
import { checkConversion, checkConversionSteps } from "./conversion.ts";
import { checkMoves, checkMoveSteps } from "./moves.ts";
import { invalid, unsupported, type SpecProblem } from "./problem.ts";
import { checkSites, checkSiteSteps } from "./sites.ts";

/**
 * The most partitions of one collection. The shard number in the store's keys has room for this
 * many.
 */
export const PARTITIONS_MAX = 1 << 20;

const SHARD_TYPES: ReadonlySet<string> = new Set(["Basic", "Mst", "Raft"]);

/** Returns why this program cannot serve the generation; undefined if it can. */
export function checkSpec(spec: CollectionSpec): SpecProblem | undefined {
  const count = spec.partitions.length;
  if (spec.collection === "") return invalid("collection is empty");
  const sites = checkSites(spec);
  if (sites !== undefined) return sites;
  if (spec.grid !== undefined) {
    if (count > 0) return invalid("a grid has no partitions of its own");
    return checkMembers(spec) ?? checkVoters(spec) ?? checkGrid(spec.grid, spec.package, checkSpec);
  }
  if (!SHARD_TYPES.has(spec.shardType)) return unsupported(`shard type "${spec.shardType}"`);
  if (spec.objectIds !== "" && spec.objectIds !== "Exact") {
    return unsupported(`object ids "${spec.objectIds}"`);
  }
  if (spec.callFormat > CALL_FORMAT) return unsupported(`call format ${spec.callFormat}`);
  if (parseClassSettings(spec.resolvedClassJson) === undefined) {
    return invalid("the settings of the class are not a JSON object");
  }
  if (count === 0 || count > PARTITIONS_MAX) return invalid(`${count} partitions`);
  return (
    checkMembers(spec) ??
    checkVoters(spec) ??
    checkPartitions(spec) ??
    checkSlots(spec) ??
    checkConversion(spec) ??
    checkFunctions(spec)
  );
}

/**
 * Checks that `wanted` loses no data of `current`: replicas either stay or copy from those that do,
 * and slots change their partition only by the steps of a move (moves.ts).
 */
export function checkTransition(
  current: CollectionSpec,
  wanted: CollectionSpec,
): SpecProblem | undefined {
  if (wanted.collection !== current.collection) return invalid("the collection has another name");
  if (current.grid !== undefined && wanted.grid !== undefined) {
    return checkGridTransition(current.grid, wanted.grid, checkTransition);
  }
  if (current.grid !== wanted.grid) return unsupported("changing between a grid and a collection");
  const step = checkSiteSteps(current, wanted) ?? checkConversionSteps(current, wanted);
  if (step !== undefined) return step;
  if (wanted.partitioning !== current.partitioning) return unsupported("changing the partitioning");
  // The operator disables a collection and checks that it is empty before it changes the rule for
  // object ids.
  if (wanted.objectIds !== current.objectIds && !current.disabled) {
    return unsupported("changing the object ids of a collection that is in use");
  }
  if (wanted.partitions.length < current.partitions.length) {
    return unsupported("removing partitions");
  }
  for (const { partition, members } of current.partitions) {
    const next = wanted.partitions.find((candidate) => candidate.partition === partition);
    const stays = members.some((id) => {
      const before = ordinalOf(current, id);
      return next?.members.some((other) => ordinalOf(wanted, other) === before) === true;
    });
    // A Basic partition has only one member, which must stay. An Mst partition must keep one member
    // from which the new ones copy its data. A Raft group changes its members itself, one at a
    // time.
    if (!stays && wanted.shardType !== "Raft")
      return unsupported(`moving partition ${partition} to other members at once`);
  }
  if (wanted.shardType === "Mst") {
    const lost = lostReplica(current, wanted);
    if (lost !== undefined) return lost;
  }
  if (wanted.partitioning !== "Hashed") return undefined;
  return checkMoveSteps(current, wanted);
}

/**
 * Refuses a generation that drops an Mst replica at once. The replica may have writes that no other
 * has, and must hand them over before it leaves.
 */
function lostReplica(current: CollectionSpec, wanted: CollectionSpec): SpecProblem | undefined {
  for (const { partition, members } of current.partitions) {
    const next = wanted.partitions.find((candidate) => candidate.partition === partition);
    const kept = new Set([...(next?.members ?? []), ...(next?.retiring ?? [])]);
    for (const id of members) {
      const ordinal = ordinalOf(current, id);
      // A member that has the same ordinal replaces it, so the loss of its store was accepted.
      const isReplaced = wanted.members.some((one) => one.ordinal === ordinal && one.id !== id);
      // The member's whole site has left the generation, because an administrator gave it up.
      const isGivenUp = wanted.sites.length > 0 && siteOf(wanted, ordinal ?? 0) === undefined;
      if (kept.has(id) || isReplaced || isGivenUp) continue;
      return unsupported(`taking partition ${partition} from member ${ordinal} at once`);
    }
  }
  return undefined;
}

function checkMembers(spec: CollectionSpec): SpecProblem | undefined {
  const ids = new Set(spec.members.map((member) => member.id));
  const ordinals = new Set(spec.members.map((member) => member.ordinal));
  if (spec.members.length === 0) return invalid("no members");
  if (ids.size !== spec.members.length) return invalid("two members have one id");
  if (ordinals.size !== spec.members.length) return invalid("two members have one ordinal");
  const replicated = new Set(
    spec.partitions.flatMap(({ members, retiring }) => {
      const held = [...members, ...retiring];
      return held.length > 1 ? held : [];
    }),
  );
  const nameless = spec.members.find(
    ({ id, incarnation }) => replicated.has(id) && incarnation === "",
  );
  if (nameless !== undefined) {
    return invalid(`member ${nameless.ordinal} holds replicas and has no incarnation`);
  }
  return undefined;
}

function checkVoters({ metaVoters, members }: CollectionSpec): SpecProblem | undefined {
  const ids = new Set(members.map((member) => member.id));
  const unknown = metaVoters.find((id) => !ids.has(id));
  if (unknown !== undefined) return invalid(`voter ${unknown} is no member`);
  if (new Set(metaVoters).size !== metaVoters.length) return invalid("a voter is named twice");
  // The list is empty in generations of older releases. The member with ordinal 0 then votes alone.
  const isOdd = metaVoters.length === 0 || metaVoters.length % 2 === 1;
  return isOdd ? undefined : invalid(`${metaVoters.length} voters: 1, 3 or 5 can agree`);
}

function checkPartitions(spec: CollectionSpec): SpecProblem | undefined {
  const ids = new Set(spec.members.map((member) => member.id));
  const seen = new Set<number>();
  for (const { partition, members, founders, retiring } of spec.partitions) {
    if (spec.shardType === "Raft" && founders.length === 0) {
      return invalid(`partition ${partition} has no founders`);
    }
    if (partition >= spec.partitions.length) return invalid(`partition ${partition} leaves a gap`);
    if (seen.has(partition)) return invalid(`partition ${partition} is assigned twice`);
    seen.add(partition);
    if (members.length === 0) return invalid(`partition ${partition} has no member`);
    if (members.length > 1 && spec.shardType === "Basic") {
      return unsupported(`partition ${partition} has more than one replica`);
    }
    if (new Set(members).size !== members.length) {
      return invalid(`partition ${partition} has a replica twice`);
    }
    const held = [...members, ...retiring];
    const unknown = held.find((id) => !ids.has(id));
    if (unknown !== undefined) return invalid(`partition ${partition}: no member ${unknown}`);
    if (retiring.length > 0 && spec.shardType !== "Mst") {
      return invalid(`partition ${partition}: replicas of ${spec.shardType} do not retire`);
    }
    if (new Set(held).size !== held.length) {
      return invalid(`partition ${partition} has a replica that stays and goes`);
    }
  }
  return undefined;
}

function checkSlots(spec: CollectionSpec): SpecProblem | undefined {
  if (spec.partitioning === "Explicit") {
    return spec.moves.length === 0 ? undefined : invalid("callers choose partitions: none moves");
  }
  if (spec.partitioning !== "Hashed") return unsupported(`partitioning "${spec.partitioning}"`);
  if (spec.hashVersion !== ODGM_SLOTS.hashVersion)
    return unsupported(`hash version ${spec.hashVersion}`);
  const moving = new Set(spec.moves.flatMap(({ from, to }) => [from, to]));
  const going = spec.partitions.find((one) => one.retiring.length > 0 && moving.has(one.partition));
  if (going !== undefined) {
    return invalid(`slots of partition ${going.partition} move while a replica of it is to go`);
  }
  const table = makeSlotTable(spec.slots, spec.partitions.length);
  return table.kind === "ok" ? checkMoves(spec, table.table) : invalid(table.message);
}

function checkFunctions(spec: CollectionSpec): SpecProblem | undefined {
  const names = new Set(spec.functions.map((fn) => fn.name));
  return names.size === spec.functions.length ? undefined : invalid("two functions have one name");
}

function ordinalOf(spec: CollectionSpec, id: bigint | undefined): number | undefined {
  return spec.members.find((member) => member.id === id)?.ordinal;
}
