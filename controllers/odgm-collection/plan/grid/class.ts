// The plan of one class of a grid. The class's reconciliation reports this plan, and the grid's
// reconciliation executes it, so that only one of them ever proposes to the meta group.
import type { CollectionSpec, GridClass } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection, type OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import { GRID_POSITIONS_MAX } from "#api/workload/oaas/programs/odgm.ts";

import type { Observed } from "../observed.ts";
import { OWN_STEPS, plan, type CollectionPlan } from "../plan.ts";
import type { Refusal } from "../refusal.ts";
import { ownerOf, type ObservedClass } from "./observed.ts";
import { growthBytes, roomBytes } from "./size.ts";
import { isListed, isMarked } from "./stamps.ts";
import { classMeta, classView, type GridSeen } from "./view.ts";

type Progress = NonNullable<CollectionPlan["progress"]>;

/** The result of {@link planClass}. */
export interface ClassPlan {
  readonly view: Observed;
  /** The plan for the status. Its list of calls is always empty. */
  readonly plan: CollectionPlan;
  /** The generation that the class's spec leads to; undefined if that cannot be proposed now. */
  readonly next: CollectionSpec | undefined;
}

/**
 * The grid's entry with the data of this OdgmCollection. That of an earlier collection is inherited
 * only once the grid's record lists the new one, because until then it can be marked.
 */
export function entryOf(grid: GridSeen, self: ObservedClass): GridClass | undefined {
  const entry = gridClassOf(grid.meta.committed, self.collection.spec.collection);
  if (entry === undefined || isMarked(grid, entry)) return undefined;
  const isOwn = entry.owner === ownerOf(self) || !mayBeErased(entry, self.collection);
  return isOwn || isListed(grid, self) ? entry : undefined;
}

/** Whether the entry is an earlier OdgmCollection's, and this one has yet to inherit it. */
export function mayBeErased({ owner }: GridClass, { metadata, status }: OdgmCollection): boolean {
  return owner !== metadata.uid && status?.assignmentGeneration === undefined;
}

/** Plans a class from its own spec. */
export function planClass(grid: GridSeen, self: ObservedClass, now: Date): ClassPlan {
  const entry = entryOf(grid, self);
  const view = classView(grid, self.collection, entry);
  const invalid = classRefusal(grid, self, entry);
  const progress = awaited(grid, self);
  const isFollowed = invalid === undefined && progress === undefined;
  const planned = isFollowed ? planView(grid, view, entry, now) : undefined;
  const refusal = invalid ?? roomRefusal(grid, growthBytes(entry?.spec, planned?.next));
  if (refusal === undefined && planned !== undefined) return planned;
  const meta = classMeta(grid, entry?.spec);
  const steps = { ...OWN_STEPS, metaSeen: () => meta, planGeneration: () => ({ calls: [] }) };
  const why = refusal === undefined ? progress && { progress } : { refusal };
  return { view, plan: { ...plan(view, now, steps), ...why, calls: [] }, next: undefined };
}

/**
 * Runs the ordinary planner on a class's view of the grid, and returns the generation that it
 * proposes.
 */
export function planView(
  grid: GridSeen,
  view: Observed,
  entry: GridClass | undefined,
  now: Date,
): ClassPlan {
  const meta = classMeta(grid, entry?.spec);
  const planned = plan(view, now, { ...OWN_STEPS, metaSeen: () => meta });
  const proposal = planned.calls.find((call) => call.kind === "propose");
  const isFollowed = planned.refusal === undefined && !planned.suspended && planned.nodes > 0;
  const next = isFollowed ? (proposal?.spec ?? entry?.spec) : undefined;
  return { view, plan: { ...planned, calls: [] }, next };
}

/** The plan of a class whose grid does not exist. */
export function planWithoutGrid(observed: Observed, now: Date): CollectionPlan {
  const message = `spec.grid: waiting for OdgmCollection ${observed.collection.spec.grid ?? ""}`;
  const planned = plan(observed, now);
  return { ...planned, calls: [], progress: { reason: REASONS.WaitingForData, message } };
}

/** Refuses a class whose name has retained claims: in the grid it would start empty beside them. */
export function ownClaimsRefusal({ claims }: Observed): Refusal | undefined {
  const first = claims.find(({ deleting }) => !deleting);
  if (first === undefined) return undefined;
  const message =
    `claim ${first.name} holds this class's objects from outside the grid: leave grid out and ` +
    "back them up, then delete the claims, which erases them, and restore " +
    "the backup into the grid";
  return { reason: REASONS.NameConflict, path: "spec.grid", message };
}

function classRefusal(
  { observed, meta }: GridSeen,
  { collection: { spec } }: ObservedClass,
  entry: GridClass | undefined,
): Refusal | undefined {
  const { gridOf } = observed.collection.spec;
  const refuse = (path: string, message: string): Refusal => ({
    reason: REASONS.Invalid,
    path,
    message,
  });
  const grid = `OdgmCollection ${observed.collection.metadata.name}`;
  if (gridOf === undefined) return refuse("spec.grid", `${grid} is no grid: it has no gridOf`);
  if (spec.gridOf !== undefined) return refuse("spec.grid", "a grid cannot be part of a grid");
  if (spec.collection.slice(0, Math.max(0, spec.collection.lastIndexOf("."))) !== gridOf) {
    return refuse("spec.grid", `${grid} holds only classes of package ${gridOf}`);
  }
  if (effectiveOdgmCollection(spec).inMemory) {
    return refuse("spec.storage.provider", "a grid keeps its data on volumes");
  }
  if (entry === undefined && (meta.committed?.grid?.nextPosition ?? 0) >= GRID_POSITIONS_MAX) {
    return refuse("spec.grid", `${grid} has held ${GRID_POSITIONS_MAX} classes; use another grid`);
  }
  return undefined;
}

function roomRefusal({ observed, meta }: GridSeen, growth: number): Refusal | undefined {
  if (growth === 0 || growth <= roomBytes(meta.committed)) return undefined;
  const message =
    `OdgmCollection ${observed.collection.metadata.name} has no room for the definition of this ` +
    "class: use another grid, or remove classes of this one under deletionPolicy Delete, which " +
    "erases their data; its status.classes also lists those that were removed and retained";
  return { reason: REASONS.Invalid, path: "spec.grid", message };
}

function awaited(
  { observed }: GridSeen,
  { collection, rival }: ObservedClass,
): Progress | undefined {
  if (rival !== undefined) {
    const message = `OdgmCollection ${rival} has the same class in this grid`;
    return { reason: REASONS.WaitingForData, message };
  }
  const { nodes, replicas } = effectiveOdgmCollection(collection.spec);
  const pods = effectiveOdgmCollection(observed.collection.spec).nodes;
  if (nodes === 0 || replicas <= pods) return undefined;
  const grid = `OdgmCollection ${observed.collection.metadata.name}`;
  const message = `${grid} has spec.nodes ${pods}, and this class needs ${replicas}`;
  return { reason: REASONS.WaitingForPods, message };
}
