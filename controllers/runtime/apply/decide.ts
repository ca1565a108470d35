// Decides from the caches whether each rendered child must be created, updated, left unchanged or
// waited for, or belongs to another owner. This module writes nothing: the applier carries out the
// decisions, and a controller's dry-run prints them.

import type { OwnerReference } from "kubernetes-types/meta/v1.js";

import { assert, assertNever } from "#api/base/index.ts";

import { isAppliedBy, isHeldBy } from "../kinds/decode.ts";
import { ownerIndex } from "../cache/reader.ts";
import type { Child, ChildKind } from "../controller/types.ts";
import type { Live, ObjectKey } from "../kinds/kind.ts";
import { describeObject, isOfKind, keyOf, keyText, kindId } from "../kinds/kind.ts";
import { claimOf } from "./claim.ts";
import { ownershipChanges } from "./create-only.ts";
import { differences } from "./match.ts";
import type { Parent, StampedChild, StampNames } from "./stamp.ts";
import { contentHash, ownerText, stampChild } from "./stamp.ts";
import type { Target, Targets } from "./target.ts";

/** The controller's settings that a decision needs besides the objects. */
export interface DecideContext {
  readonly fieldManager: string;
  readonly formerManagers: readonly string[];
  readonly children: readonly ChildKind[];
  readonly targets: Targets;
}

/** The action decided for one child. */
export type Step =
  | { readonly kind: "create" }
  | {
      readonly kind: "update";
      readonly live: Live;
      readonly paths: readonly string[];
      /** True if the fields of former field managers must be taken over before the apply. */
      readonly migrate: boolean;
    }
  | { readonly kind: "unchanged" }
  /** The child is terminating, or changed after it was read. Its next event requeues the parent. */
  | { readonly kind: "wait"; readonly why: string }
  /** The child's cluster is unknown, unreachable or not yet cached. */
  | { readonly kind: "unreachable"; readonly why: string }
  | { readonly kind: "conflict"; readonly owner: string };

/** A rendered child and the action decided for it. */
export interface Planned {
  readonly child: StampedChild;
  readonly declared: ChildKind;
  readonly key: ObjectKey;
  /** Undefined if the cluster is unknown, in which case the step is `unreachable`. */
  readonly target: Target | undefined;
  readonly content: string;
  readonly step: Step;
}

/** An existing child, with its declared kind and its cluster. */
export interface Held {
  readonly declared: ChildKind;
  readonly target: Target;
  readonly live: Live;
}

/**
 * Decides the action for every rendered child. Asserts that each child's kind is declared and that
 * no child is rendered twice.
 */
export function decideChildren(
  context: DecideContext,
  parent: Parent,
  rendered: readonly Child[],
  names: StampNames,
): readonly Planned[] {
  const seen = new Set<string>();
  return rendered.map((child) => {
    const raw = "object" in child ? child.object : child;
    const declared = context.children.find(({ kind }) => isOfKind(raw, kind));
    assert(declared !== undefined, `${raw.kind} is rendered but no declared child kind`);
    const stamped = stampChild(child, parent, {
      namespaced: declared.kind.namespaced,
      metadataOnly: declared.metadataOnly ?? false,
    });
    assert(
      stamped.cluster === "" || declared.clusters === "Any",
      `${raw.kind} is rendered for cluster ${stamped.cluster} but not declared for it`,
    );
    const key = keyOf(stamped.object);
    const id = placeOf(stamped.cluster, declared, key);
    assert(!seen.has(id), `${describeObject(stamped.object)} is rendered twice`);
    seen.add(id);
    const content = contentHash(stamped.object);
    const target = context.targets.get(stamped.cluster);
    const decided = { child: stamped, declared, key, content, target };
    return { ...decided, step: decide(context, parent, decided, names) };
  });
}

/** The unique key of a child: its cluster, kind, namespace and name. */
export function placeOf(cluster: string, declared: ChildKind, key: ObjectKey): string {
  return `${cluster} ${kindId(declared.kind)} ${keyText(key)}`;
}

/** The cached objects, in all clusters, that carry the owner label and annotation of `parent`. */
export function inventoryOf(
  context: DecideContext,
  parent: Parent,
  names: StampNames,
): readonly Held[] {
  const { uid } = parent.object.metadata;
  const owner = ownerText(parent);
  const index = ownerIndex(parent.labelPrefix);
  const isOtherController = (one: OwnerReference): boolean =>
    one.controller === true && one.uid !== uid;
  return context.targets.all().flatMap((target) =>
    context.children.flatMap((declared) => {
      const informers = target.view.get(kindId(declared.kind)) ?? [];
      const found = new Map<string, Live>();
      for (const { store } of informers) {
        for (const live of store.lookup(index, uid)) {
          if (live.metadata.annotations?.[names.owner] !== owner) continue;
          // Controllers such as Knative's copy our owner label and annotation to their children.
          if (live.metadata.ownerReferences?.some(isOtherController) === true) continue;
          found.set(keyText(keyOf(live)), live);
        }
      }
      return Array.from(found.values(), (live) => ({ declared, target, live }));
    }),
  );
}

function decide(
  context: DecideContext,
  parent: Parent,
  one: Omit<Planned, "step">,
  names: StampNames,
): Step {
  const { child, declared, target } = one;
  const where = child.cluster === "" ? "" : `cluster ${child.cluster} `;
  if (target === undefined) return { kind: "unreachable", why: `${where}is not known` };
  const problem = target.problem();
  if (problem !== undefined) return { kind: "unreachable", why: `${where}${problem}` };
  const live = lookup(target, declared, one.key);
  if (child.handOver !== undefined) {
    // A child that no longer exists or was already handed over needs no write.
    if (live === undefined) return { kind: "unchanged" };
    if (live.metadata.annotations?.[names.owner] === child.handOver) return { kind: "unchanged" };
  }
  // An object that was read and is gone by now must not come back: a Job would run twice.
  const wasRead = child.createOnly && child.object.metadata.uid !== undefined;
  if (wasRead && (live === undefined || live.metadata.deletionTimestamp !== undefined)) {
    return { kind: "unchanged" };
  }
  if (live === undefined) {
    return child.basedOn === undefined ? { kind: "create" } : { kind: "wait", why: CHANGED };
  }
  const claim = claimOf(live, parent, names, child.adopt);
  switch (claim.kind) {
    case "foreign":
      return { kind: "conflict", owner: claim.owner };
    case "predecessor":
      return { kind: "wait", why: "still belongs to a deleted object of this name" };
    case "ours":
      break;
    default:
      return assertNever(claim);
  }
  if (live.metadata.deletionTimestamp !== undefined) {
    return { kind: "wait", why: "is being deleted" };
  }
  const { migrate, paths } = mismatch(context, parent, { ...one, target }, live);
  if (paths.length === 0) return { kind: "unchanged" };
  const { basedOn = live.metadata.resourceVersion } = child;
  if (basedOn !== live.metadata.resourceVersion) return { kind: "wait", why: CHANGED };
  return { kind: "update", live, paths, migrate };
}

/** Why a child with {@link PolicyChild.basedOn} waits. */
export const CHANGED = "changed during the reconcile";

/** The paths at which the live object differs from the desired one; empty if they match. */
function mismatch(
  context: DecideContext,
  parent: Parent,
  one: Omit<Planned, "step" | "target"> & { readonly target: Target },
  live: Live,
): { readonly paths: readonly string[]; readonly migrate: boolean } {
  const { child, declared, content } = one;
  if (child.createOnly) {
    const members = Object.keys(ownershipChanges(child, live, parent));
    return { paths: members.map((name) => `metadata.${name}`), migrate: false };
  }
  const { memory } = one.target;
  const { uid } = parent.object.metadata;
  const migrate = context.formerManagers.some((former) => isHeldBy(live, former, ""));
  if (migrate || !isAppliedBy(live, context.fieldManager)) {
    return { paths: ["metadata.managedFields"], migrate };
  }
  if (declared.metadataOnly === true) {
    const { apiVersion, kind, metadata } = child.object;
    const found = differences({ apiVersion, kind, metadata }, live);
    if (found.length > 0) return { paths: found.map((each) => each.path), migrate };
    return { paths: memory.touchedSince(uid, live) ? ["data"] : [], migrate };
  }
  const found = memory.withoutAccepted(uid, live, content, differences(child.object, live));
  if (found.length === 0) memory.matched(uid, live, content);
  return { paths: found.map((each) => each.path), migrate };
}

/** The child as the caches of its cluster show it. */
export function lookup(target: Target, declared: ChildKind, key: ObjectKey): Live | undefined {
  for (const informer of target.view.get(kindId(declared.kind)) ?? []) {
    if (informer.metadataOnly !== (declared.metadataOnly ?? false)) continue;
    const live = informer.store.get(key);
    if (live !== undefined) return live;
  }
  return undefined;
}
