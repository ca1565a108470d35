// References and members of collections. Both name an object as "package.Class/partition/id". The
// class in a name is checked. The existence of the object is not: another partition may delete it
// at any time.
import type { ReferenceSpec, RelatedClass } from "#api/oaas/v1alpha1/index.ts";
import { parseClassRef, wireClassId } from "#api/oaas/v1alpha1/index.ts";
import { parseId, parseReference } from "#api/workload/oaas/classes/object-ids.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";

/**
 * The classes that one class refers to or creates, by wire id. Their ancestors are also given as
 * wire ids.
 */
export type RelatedClasses = ReadonlyMap<string, RelatedClass>;

const WIRE_ID = /^[a-z0-9][-a-z0-9.]*\.[A-Za-z_][\w-]*$/;
const PARTITION_MAX = 0xffff_ffff;

/** Returns the wire id of the class that the class `own` refers to as `cls`. */
export function qualified(own: string, cls: ReferenceSpec["class"]): string {
  return wireClassId(parseClassRef(cls, packageOf(own)));
}

/** Indexes `relatedClasses` of the class `own`. */
export function relatedClassesOf(own: string, listed: readonly RelatedClass[]): RelatedClasses {
  return new Map(
    listed.map((one) => {
      const ancestors = (one.ancestors ?? []).map((ancestor) => qualified(own, ancestor));
      return [qualified(own, one.name), { ...one, ancestors }];
    }),
  );
}

/**
 * The name in the form in which it is stored; undefined unless it names an object of the class
 * `wanted` or of a subclass. Without `wanted` every class is allowed. A Hashed class gets partition
 * 0, which stays valid when the object moves to another partition.
 */
export function parseName(
  related: RelatedClasses,
  wanted: string | undefined,
  name: unknown,
): string | undefined {
  const parts = typeof name === "string" ? parseReference(name) : undefined;
  if (parts === undefined) return undefined;
  const { cls, partition, id } = parts;
  if (!WIRE_ID.test(cls) || partition > PARTITION_MAX) return undefined;
  if (parseId("Exact", id).kind !== "ok") return undefined;
  const known = related.get(cls);
  const isSubclass = wanted !== undefined && known?.ancestors?.includes(wanted) === true;
  if (wanted !== undefined && cls !== wanted && !isSubclass) return undefined;
  const isHashed = known !== undefined && known.partitioning !== "Explicit";
  return `${cls}/${isHashed ? 0 : partition}/${id}`;
}

/** Returns the end of the error message for a value that {@link parseName} has refused. */
export function notAName(wanted: string | undefined): string {
  const target = wanted === undefined ? "an object" : `${wanted} or a subclass`;
  return `is not a reference to ${target}: write "${wanted ?? "package.Class"}/0/ID"`;
}
