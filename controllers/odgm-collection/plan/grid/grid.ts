// The plan of a grid. Stores, pods and claims are planned as for a collection whose partitions are
// those of all classes; the generation is assembled from the plans of the classes.
import { create, equals } from "@bufbuild/protobuf";

import type { CollectionSpec, GridClass } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import type { OdgmCollectionSpec, ShardType } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { CollectionCall } from "../calls.ts";
import { hasBegunConversion, planConversion } from "../conversion.ts";
import type { GenerationInput, GenerationPlan } from "../generation.ts";
import { behind, planGeneration } from "../generation.ts";
import { groupsSeen, type GroupSeen } from "../groups.ts";
import type { Observed } from "../observed.ts";
import { OWN_STEPS, plan, type CollectionPlan } from "../plan.ts";
import { planEntries } from "./entries.ts";
import type { ObservedClass } from "./observed.ts";
import { classView, withStatuses, type GridSeen } from "./view.ts";

/** Spec fields that describe OaaS objects. A grid has no objects of its own, so it refuses them. */
const CLASS_FIELDS = [
  "defaultObjectIds",
  "options",
  "partitioning",
  "partitions",
  "replicas",
  "resolvedClass",
  "routes",
  "shardType",
] as const;

/** The plan, and the view of the observations from which the grid and its status are rendered. */
export function planGrid(
  grid: GridSeen,
  classes: readonly ObservedClass[],
  now: Date,
): { readonly view: Observed; readonly plan: CollectionPlan } {
  const { observed, meta } = grid;
  const { committed } = meta;
  const view = withSpec(observed, { shardType: weakestShardType(committed) });
  const planned = plan(view, now, {
    ...OWN_STEPS,
    metaSeen: () => ({ ...meta, committed: committed && withAllPartitions(committed) }),
    groupsSeen: () => allGroups(grid),
    planGeneration: (_view, input) => ({
      ...planGridGeneration(grid, classes, input, now),
      ...conversionProgress(grid),
    }),
  });
  const refusal = gridRefusal(grid);
  return {
    // Partition numbers of different classes must not be read as one collection's.
    view: withStatuses(view, (status) => ({ ...status, shards: [] })),
    plan: refusal === undefined ? planned : { ...planned, refusal, calls: [] },
  };
}

/** A class that is being converted to Raft holds up the restarts and evictions of all pods. */
function conversionProgress(grid: GridSeen): Pick<GenerationPlan, "progress"> {
  const { nodes } = effectiveOdgmCollection(grid.observed.collection.spec);
  for (const entry of entriesOf(grid.meta.committed)) {
    const { spec, wantedShardType: shardType } = entry;
    if (spec === undefined || !hasBegunConversion(spec)) continue;
    const view = classView(grid, { spec: { collection: spec.collection } }, entry);
    const goal = { shardType, nodes, partitions: spec.partitions.length };
    const conversion = planConversion(view, spec, goal);
    if (conversion?.isBusy !== true) continue;
    const message = `class ${spec.collection}: ${conversion.message}`;
    return { progress: { reason: conversion.reason, message } };
  }
  return {};
}

function withSpec(observed: Observed, fields: Partial<OdgmCollectionSpec>): Observed {
  const { collection } = observed;
  return { ...observed, collection: { ...collection, spec: { ...collection.spec, ...fields } } };
}

function entriesOf(committed: CollectionSpec | undefined): readonly GridClass[] {
  return committed?.grid?.classes ?? [];
}

function gridRefusal({ observed, meta }: GridSeen): CollectionPlan["refusal"] {
  const { spec } = observed.collection;
  const { nodes, inMemory } = effectiveOdgmCollection(spec);
  const reason = REASONS.Invalid;
  const field = CLASS_FIELDS.find((name) => spec[name] !== undefined);
  if (field !== undefined) {
    const message = "a grid (spec.gridOf) has no objects of its own; set this on its classes";
    return { reason: REASONS.Unsupported, path: `spec.${field}`, message };
  }
  if (inMemory) {
    return { reason, path: "spec.storage.provider", message: "a grid keeps its data on volumes" };
  }
  const large = entriesOf(meta.committed).find(({ wantedReplicas }) => wantedReplicas > nodes);
  if (large === undefined || nodes === 0) return undefined;
  const { spec: cls, wantedReplicas: count } = large;
  const message = `class ${cls?.collection ?? ""} has ${count} replicas; set at least ${count}`;
  return { reason, path: "spec.nodes", message };
}

/** A lost store is replaced, or a pod removed, only if the shard types of all classes allow it. */
function weakestShardType(committed: CollectionSpec | undefined): ShardType {
  const types = entriesOf(committed).map(({ spec }) => spec?.shardType);
  if (committed === undefined || types.includes("Basic")) return "Basic";
  return types.includes("Mst") ? "Mst" : "Raft";
}

/** The generation with the partitions of all classes, to find out which members hold any. */
function withAllPartitions(committed: CollectionSpec): CollectionSpec {
  const ids = new Map(committed.members.map(({ ordinal, id }) => [ordinal, id]));
  const partitions = entriesOf(committed).flatMap(({ spec }) => {
    const inGrid = (members: readonly bigint[]): bigint[] =>
      (spec?.members ?? [])
        .filter(({ id }) => members.includes(id))
        .flatMap(({ ordinal }) => ids.get(ordinal) ?? []);
    return (spec?.partitions ?? []).map((one) => ({
      ...one,
      members: inGrid(one.members),
      retiring: inGrid(one.retiring),
    }));
  });
  return { ...committed, partitions, shardType: weakestShardType(committed) };
}

function allGroups(grid: GridSeen): readonly GroupSeen[] {
  const { observed, meta } = grid;
  if (meta.committed === undefined) return groupsSeen(observed, undefined, 1);
  return entriesOf(meta.committed).flatMap((entry) => {
    const { spec } = entry;
    if (spec === undefined) return [];
    const view = classView(grid, { spec: { collection: spec.collection } }, entry);
    return groupsSeen(view, spec, spec.partitions.length);
  });
}

/**
 * Plans the generation of a grid. Its members and voters are planned as for a collection without
 * partitions, and the entries of the classes are added to that.
 */
function planGridGeneration(
  grid: GridSeen,
  classes: readonly ObservedClass[],
  input: GenerationInput,
  now: Date,
): GenerationPlan {
  const { observed, meta } = grid;
  const { committed, target } = meta;
  const { grid: _classes, ...bare } = committed ?? create(CollectionSpecSchema);
  const view = withSpec(observed, { partitions: 0, partitioning: "Explicit" });
  const { gridOf = "" } = observed.collection.spec;
  const ofMembers = planGeneration(view, {
    ...input,
    groups: [],
    meta: { ...meta, committed: committed && bare },
  });
  const proposal = ofMembers.calls.find((call) => call.kind === "propose");
  const base = proposal?.spec ?? committed;
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  if (base === undefined || nodes === 0 || meta.dismissals.length > 0) return ofMembers;
  const generation = committed?.generation ?? 0n;
  const wanted: CollectionSpec = {
    ...base,
    generation,
    package: gridOf,
    grid: planEntries(grid, classes, now),
  };
  const isCurrent = committed !== undefined && equals(CollectionSpecSchema, wanted, committed);
  if (isCurrent || target === undefined || input.inTrouble.has(target.ordinal)) {
    const calls = committed === undefined ? [] : behind(observed, input, committed);
    if (isCurrent && calls.length > 0) return bringing(calls, committed);
    if (isCurrent) return { calls };
    const message = `generation ${generation + 1n} waits: the meta group has no leader`;
    return { calls, progress: { reason: REASONS.WaitingForData, message } };
  }
  const spec = { ...wanted, generation: generation + 1n };
  const propose: CollectionCall = { kind: "propose", target, expected: generation, spec };
  return bringing([propose, ...behind(observed, input, spec)], spec);
}

function bringing(calls: readonly CollectionCall[], spec: CollectionSpec): GenerationPlan {
  const count = calls.filter(({ kind }) => kind === "apply").length;
  const message = `bringing generation ${spec.generation} to ${count} members`;
  return { calls, progress: { reason: REASONS.Progressing, message } };
}
