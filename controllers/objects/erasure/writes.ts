// The writes that keep or erase data, as plain values. Each names the exact object that its plan
// has seen, so that a decision never lands on a successor or on a newer state.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";
import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import { ANNOTATIONS, OAAS_GROUP } from "#api/meta/index.ts";

import type { Stored } from "./stamps.ts";

/**
 * A write in a list. If its object has changed, it fails together with the rest of the list.
 * `confirm` writes nothing: it reads the object from the API server, to guard what follows.
 */
export interface DataWrite {
  readonly kind: "data-write";
  readonly op: "confirm" | "patch" | "delete";
  readonly object: {
    readonly kind: string;
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    /** Absent if any version of the object will do. */
    readonly resourceVersion?: string;
  };
  /** For `patch`: the new values, by JSON pointer. */
  readonly values?: Readonly<Record<string, unknown>>;
  /** If set, the upkeep of a collection goes on even if this object has changed. */
  readonly isIndependent?: true;
}

/** The annotation by which the framework knows a child that it must never delete. */
const KEEP = { [`${OAAS_GROUP}/prune`]: "Keep" };

function exactly(op: DataWrite["op"], { kind = "", metadata = {} }: Stored): DataWrite {
  const { namespace = "", name = "", uid = "", resourceVersion = "" } = metadata;
  return { kind: "data-write", op, object: { kind, namespace, name, uid, resourceVersion } };
}

/** Ends a list of writes unless the object is still as it was seen. */
export function confirmWrite(object: Stored): DataWrite {
  return exactly("confirm", object);
}

/** Sets fields of an object that is still as it was seen. */
export function patchWrite(object: Stored, values: Readonly<Record<string, unknown>>): DataWrite {
  return { ...exactly("patch", object), values };
}

/** Deletes an object that is still as it was seen. */
export function deleteWrite(object: Stored): DataWrite {
  return exactly("delete", object);
}

/** Deletes an object with condemned data, whatever has changed in it. */
export function eraseWrites(object: Stored | undefined): readonly DataWrite[] {
  if (object === undefined || object.metadata?.deletionTimestamp !== undefined) return [];
  const { object: seen, ...write } = deleteWrite(object);
  const { resourceVersion: _any, ...identity } = seen;
  return [{ ...write, object: identity }];
}

/** The fields that set these labels and annotations. */
export function metadataValues({
  labels,
  annotations,
}: ObjectMeta): Readonly<Record<string, unknown>> {
  return { "/metadata/labels": labels, "/metadata/annotations": annotations };
}

/** Gives a volume its original reclaim policy back, so that it goes with its claim. */
export function releaseWrites(volume: PersistentVolume): readonly DataWrite[] {
  const { [ANNOTATIONS.originalReclaimPolicy]: original, ...annotations } =
    volume.metadata?.annotations ?? {};
  if (original === undefined) return [];
  return [
    patchWrite(volume, {
      "/metadata/annotations": annotations,
      "/spec/persistentVolumeReclaimPolicy": original,
    }),
  ];
}

/** Takes a record from the owner with this uid, with which an older operator let it be deleted. */
export function keepWrites(record: Stored | undefined, ownerUid: string): readonly DataWrite[] {
  const { ownerReferences = [], annotations } = record?.metadata ?? {};
  if (record === undefined || !ownerReferences.some(({ uid }) => uid === ownerUid)) return [];
  return [
    patchWrite(record, {
      "/metadata/ownerReferences": ownerReferences.filter(({ uid }) => uid !== ownerUid),
      "/metadata/annotations": { ...annotations, ...KEEP },
    }),
  ];
}

/** Sets Retain on the children to which an older operator has copied Delete. */
export function retainWrites(
  children: readonly (Stored & { readonly spec: { readonly deletionPolicy?: string } })[],
): readonly DataWrite[] {
  return children
    .filter(({ spec }) => spec.deletionPolicy === "Delete")
    .map((child) => patchWrite(child, { "/spec/deletionPolicy": "Retain" }));
}
