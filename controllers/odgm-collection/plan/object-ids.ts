// Which rule for object ids the next generation has. Data keeps the rule that it was created with.
// The rule of an empty collection changes in two generations: the first disables the collection, so
// that no object is written between the count and the change, and the second has the new rule.
import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { objectIdsOf, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";

import { isWhole, type GroupSeen } from "./groups.ts";
import type { IdentityRecord, Observed } from "./observed.ts";

interface Seen extends Pick<Observed, "members"> {
  readonly collection: Pick<Observed["collection"], "spec">;
}

/** The rule for object ids in the next generation. */
export interface ObjectIdsPlan {
  readonly objectIds: ObjectIds;
  /** The collection serves no calls while its rule changes. */
  readonly disabled: boolean;
  readonly refusal?: { readonly reason: string; readonly path: string; readonly message: string };
}

/** The rule that the spec requests, or else the rule that a waiting restore requests. */
function askedObjectIds({ collection, members }: Seen): ObjectIds | undefined {
  const [restored] = [...members.values()].flatMap((seen) =>
    seen.kind === "known" && seen.status.wantedObjectIds !== ""
      ? [objectIdsOf(seen.status.wantedObjectIds)]
      : [],
  );
  return collection.spec.resolvedClass?.objectIds ?? restored;
}

/** The record with this rule. Folded is not written, so older operators can read the record. */
export function withObjectIds(record: IdentityRecord, rule: string | undefined): IdentityRecord {
  const { objectIds: _before, ...rest } = record;
  return rule === "Exact" ? { ...rest, objectIds: rule } : rest;
}

/** Members of older releases report no rule, and would fold the ids of any generation. */
export function knowsExactIds(status: MemberStatus): boolean {
  return status.objectIds !== "";
}

/**
 * Plans the rule from the committed generation, or from the record if there is no generation yet.
 */
export function planObjectIds(
  observed: Seen,
  record: Partial<IdentityRecord>,
  committed: CollectionSpec | undefined,
  groups: readonly GroupSeen[],
): ObjectIdsPlan {
  const asked = askedObjectIds(observed);
  if (committed === undefined) {
    return { objectIds: asked ?? objectIdsOf(record.objectIds), disabled: false };
  }
  const objectIds = objectIdsOf(committed.objectIds);
  const keep = { objectIds, disabled: false };
  if (asked === undefined || asked === objectIds) return keep;
  const statuses = committed.members.flatMap(({ ordinal }) => {
    const seen = observed.members.get(ordinal);
    return seen?.kind === "known" ? [seen.status] : [];
  });
  const areCurrent =
    statuses.length === committed.members.length &&
    statuses.every(({ generation }) => generation >= committed.generation);
  if (statuses.some(({ shards }) => shards.some(({ objects }) => objects > 0n))) {
    // A refusal stops all calls to members, so they must be serving again first.
    const isWritten = observed.collection.spec.resolvedClass?.objectIds !== undefined;
    const mayRefuse = isWritten && areCurrent && !committed.disabled;
    return mayRefuse ? { ...keep, refusal: inUse(objectIds) } : keep;
  }
  if (committed.disabled) {
    return areCurrent ? { objectIds: asked, disabled: false } : { objectIds, disabled: true };
  }
  const mayBegin = areCurrent && groups.every(isWhole) && statuses.every(knowsExactIds);
  return { objectIds, disabled: mayBegin };
}

function inUse(rule: ObjectIds): NonNullable<ObjectIdsPlan["refusal"]> {
  const message =
    `the existing objects have ${rule} ids; set it to ${rule} or leave it out, ` +
    "or copy the objects into a new class";
  return { reason: REASONS.Invalid, path: "spec.resolvedClass.objectIds", message };
}
