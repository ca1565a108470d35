// Stamps say which object may erase the data of a collection. They are kept on its identity record
// and its volumes, because those outlive the children of a deleted object. The policy itself is
// never copied, since a copy can be stale when the deletion comes (docs/design/deletion.md).
import type { ObjectMeta, OwnerReference } from "kubernetes-types/meta/v1.js";

import { ANNOTATIONS, LABELS, OAAS_GROUP } from "#api/meta/index.ts";
import { CLASS_RUNTIME, OPACKAGE } from "#api/oaas/v1alpha1/index.ts";

/** Any stored object. */
export interface Stored {
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
}

/**
 * The stamp of one collection's data. The first stamp of an object is that of the collection which
 * has the stores. For a grid, those of its classes follow.
 */
export interface Stamp {
  /** The collection's wire name. It is all that is known of a class that no root may erase. */
  readonly class: string;
  /** The uid of the root: the OPackage, ClassRuntime or OdgmCollection that a user wrote. */
  readonly root?: string;
  /** The name and uid of the OdgmCollection. */
  readonly collection?: string;
  readonly uid?: string;
  /** The identity of the stores, as their record has it. Only the first stamp has one. */
  readonly identity?: string;
  /** The name of its ClassRuntime, with that runtime's deployment and environment. */
  readonly runtime?: string;
  readonly deployment?: string;
  readonly environment?: string;
  /** The root has decided to erase the data. Only a record has marks, and they are final. */
  readonly isMarked?: true;
}

const ROOT_LABEL_PREFIX = `root.${OAAS_GROUP}/`;
const TEXT_FIELDS = [
  "class",
  "root",
  "collection",
  "uid",
  "identity",
  "runtime",
  "deployment",
  "environment",
];

/** The key of the label by which a root finds its records and volumes. A grid may have several. */
export function rootLabel(uid: string): string {
  return `${ROOT_LABEL_PREFIX}${uid}`;
}

/** The stamps of a record or volume. A damaged annotation counts as none, which keeps the data. */
export function stampsOf(object: Stored | undefined): readonly Stamp[] {
  const text = object?.metadata?.annotations?.[ANNOTATIONS.stamps];
  if (text === undefined) return [];
  try {
    const parsed: unknown = JSON.parse(text);
    return Array.isArray(parsed) && parsed.every(isStamp) ? parsed : [];
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return [];
    throw cause;
  }
}

function isStamp(value: unknown): value is Stamp {
  if (typeof value !== "object" || value === null || !("class" in value)) return false;
  return Object.entries(value).every(([name, field]) =>
    TEXT_FIELDS.includes(name) ? typeof field === "string" : name === "isMarked" && field === true,
  );
}

/** The labels and annotations of an object, with these stamps in place of its present ones. */
export function withStamps(
  { labels = {}, annotations = {} }: ObjectMeta,
  stamps: readonly Stamp[],
): Required<Pick<ObjectMeta, "labels" | "annotations">> {
  const others = Object.entries(labels).filter(([key]) => !key.startsWith(ROOT_LABEL_PREFIX));
  const roots = stamps.flatMap(({ root }) => (root === undefined ? [] : [rootLabel(root)]));
  return {
    labels: Object.fromEntries([...others, ...roots.map((key) => [key, "true"] as const)]),
    annotations: {
      ...annotations,
      [ANNOTATIONS.stamps]: JSON.stringify(stamps, [...TEXT_FIELDS, "isMarked"]),
    },
  };
}

/**
 * Whether the stores of this record are to be erased. A mark is void once another collection has
 * adopted the record, as one does under an operator that knows no marks.
 */
export function isCondemned(record: Stored | undefined): boolean {
  const [own] = stampsOf(record);
  return own?.isMarked === true && own.uid === record?.metadata?.labels?.[LABELS.oaasOwnerUid];
}

/** The reference to the object's controller, if that is an OPackage or a ClassRuntime. */
export function parentOf({ metadata }: Stored): OwnerReference | undefined {
  return metadata?.ownerReferences?.find(
    ({ controller, apiVersion, kind }) =>
      controller === true &&
      apiVersion.startsWith(`${OAAS_GROUP}/`) &&
      (kind === OPACKAGE.kind || kind === CLASS_RUNTIME.kind),
  );
}
