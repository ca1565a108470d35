// The list of classes in the next generation of a grid. Data is dropped only on positive evidence:
// the mark of its root. A class that is merely missing from the observations is set to rest.
import { create, equals } from "@bufbuild/protobuf";

import type { CollectionSpec, Grid, GridClass } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSpecSchema, GridClassSchema, GridSchema } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec, ShardType } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { GRID_POSITIONS_MAX } from "#api/workload/oaas/programs/odgm.ts";

import { entryOf, planClass, planView } from "./class.ts";
import { hasAcceptedSpec, ownerOf, type ObservedClass } from "./observed.ts";
import { growthBytes, roomBytes } from "./size.ts";
import { isListed, isMarked } from "./stamps.ts";
import { classView, type GridSeen } from "./view.ts";

/** Plans the entry of one class in the grid's generation; see {@link plannedEntry}. */
type PlanEntry = (self: ObservedClass) => GridClass | undefined;

/** Existing classes keep their positions; new ones follow in the order of `classes`. */
export function planEntries(grid: GridSeen, classes: readonly ObservedClass[], now: Date): Grid {
  const { classes: before = [], nextPosition = 0 } = grid.meta.committed?.grid ?? {};
  const named = new Map(
    classes
      .filter(({ rival }) => rival === undefined)
      .map((one) => [one.collection.spec.collection, one]),
  );
  // The classes that grow share the room left in this generation. Those that do not fit are refused
  // in the next pass.
  let room = roomBytes(grid.meta.committed);
  const planWithinRoom: PlanEntry = (self) => {
    const planned = plannedEntry(grid, self, now);
    const growth = growthBytes(entryOf(grid, self)?.spec, planned?.spec);
    if (growth > room) return undefined;
    room -= growth;
    return planned;
  };
  const kept = before
    .filter((entry) => !isMarked(grid, entry))
    .map((entry) => {
      const self = named.get(entry.spec?.collection ?? "");
      // After a rollback, an older operator would erase an entry that still has this flag.
      return { ...nextEntry(grid, entry, self, planWithinRoom, now), deletedWithOwner: false };
    });
  const added = [...named.values()]
    .filter((one) => isAccepted(grid, one) && entryOf(grid, one) === undefined)
    .flatMap((one) => planWithinRoom(one) ?? [])
    .slice(0, Math.max(0, GRID_POSITIONS_MAX - nextPosition))
    .map((entry, at) => ({ ...entry, position: nextPosition + at }));
  const all = [...kept, ...added];
  return create(GridSchema, { classes: all, nextPosition: nextPosition + added.length });
}

/** Whether the grid may follow this class's spec. */
function isAccepted(grid: GridSeen, self: ObservedClass): boolean {
  return hasAcceptedSpec(self) && isListed(grid, self);
}

/** The entry of an existing class in the next generation. */
function nextEntry(
  grid: GridSeen,
  entry: GridClass,
  self: ObservedClass | undefined,
  planEntry: PlanEntry,
  now: Date,
): GridClass {
  const isGone = self === undefined || self.collection.metadata.deletionTimestamp !== undefined;
  if (isGone || entryOf(grid, self) === undefined) return maintained(grid, entry, true, now);
  const isResting = entry.spec?.resting === true;
  if (!isAccepted(grid, self)) return maintained(grid, entry, isResting, now);
  const planned = planEntry(self);
  if (planned !== undefined) return { ...planned, position: entry.position };
  const rests = isResting || self.collection.spec.nodes === 0;
  return { ...maintained(grid, entry, rests, now), owner: ownerOf(self) };
}

/** The entry that the class's spec leads to, without its position. */
function plannedEntry(grid: GridSeen, self: ObservedClass, now: Date): GridClass | undefined {
  const { next } = planClass(grid, self, now);
  if (next === undefined) return undefined;
  const { replicas, shardType } = effectiveOdgmCollection(self.collection.spec);
  return create(GridClassSchema, {
    owner: ownerOf(self),
    spec: next,
    withoutZenoh: self.isAddressElsewhere,
    wantedReplicas: replicas,
    wantedShardType: shardType,
  });
}

/**
 * The entry of a class without a spec to follow: removed, disabled, suspended or refused. Its
 * replicas still follow the members of the grid, so that it blocks no repair of the other classes.
 */
function maintained(grid: GridSeen, entry: GridClass, resting: boolean, now: Date): GridClass {
  const { spec: current } = entry;
  if (current === undefined) return entry;
  // The class's own plan has accepted the wanted shard type, including a conversion to it.
  const status = { adoptedAsBasic: true };
  const view = classView(grid, { spec: rememberedSpec(entry, current), status }, entry);
  const { next = current } = planView(grid, view, entry, now);
  const { generation, functions, options, resolvedClassJson, objectIds, disabled } = current;
  const kept = { functions, options, resolvedClassJson, objectIds, disabled };
  const spec = { ...next, ...kept, generation, resting };
  if (equals(CollectionSpecSchema, spec, current)) return entry;
  return { ...entry, spec: { ...spec, generation: generation + 1n } };
}

function rememberedSpec(entry: GridClass, current: CollectionSpec): OdgmCollectionSpec {
  return {
    collection: current.collection,
    partitions: current.partitions.length,
    partitioning: current.partitioning === "Explicit" ? "Explicit" : "Hashed",
    replicas: entry.wantedReplicas,
    shardType: SHARD_TYPES.find((type) => type === entry.wantedShardType) ?? "Basic",
    resolvedClass: { persistent: current.persistent },
  };
}

const SHARD_TYPES: readonly ShardType[] = ["Basic", "Mst", "Raft"];
