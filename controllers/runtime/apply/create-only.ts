// A child with `createOnly` keeps the content that it was created with. Only its marks of ownership
// are kept current, because pruning depends on them. They are patched: an apply without the content
// would remove the content.

import { isDeepStrictEqual } from "node:util";

import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import type { JsonPatchOperation } from "../client/client.ts";
import type { Live } from "../kinds/kind.ts";
import { stampNames, type Parent, type StampedChild } from "./stamp.ts";

type Texts = Readonly<Record<string, string>>;

/** The members of the live child's metadata that must change, with their new values. */
export function ownershipChanges(child: StampedChild, live: Live, parent: Parent): ObjectMeta {
  const names = stampNames(parent.labelPrefix);
  const wanted = child.object.metadata;
  const { labels = {}, annotations = {}, ownerReferences = [] } = live.metadata;
  const isParent = ({ uid }: { readonly uid: string }): boolean =>
    uid === parent.object.metadata.uid;
  const changes: ObjectMeta = {};
  // A child that was rendered from the live object still has the label that a handover removes.
  const wantedLabels = child.handOver === undefined ? wanted.labels : undefined;
  const newLabels = withKeys(labels, [names.ownerUid], wantedLabels);
  if (!isDeepStrictEqual(newLabels, { ...labels })) changes.labels = newLabels;
  const newAnnotations = withKeys(annotations, [names.owner, names.prune], wanted.annotations);
  if (!isDeepStrictEqual(newAnnotations, { ...annotations })) changes.annotations = newAnnotations;
  const reference =
    child.ownership === "Reference" ? wanted.ownerReferences?.findLast(isParent) : undefined;
  if (ownerReferences.some(isParent) !== (reference !== undefined)) {
    const others = ownerReferences.filter((one) => !isParent(one));
    changes.ownerReferences = reference === undefined ? others : [...others, reference];
  }
  return changes;
}

/** The patch for {@link ownershipChanges}. The server answers 409 if `live` is outdated. */
export function ownershipPatch(
  child: StampedChild,
  live: Live,
  parent: Parent,
): readonly JsonPatchOperation[] {
  const { resourceVersion } = live.metadata;
  const members = Object.entries({ ...ownershipChanges(child, live, parent), resourceVersion });
  return members.map(([name, value]) => ({ op: "add", path: `/metadata/${name}`, value }));
}

/** `current`, with these keys set or absent as in `wanted`. */
function withKeys(current: Texts, keys: readonly string[], wanted: Texts = {}): Texts {
  return Object.fromEntries([
    ...Object.entries(current).filter(([key]) => !keys.includes(key)),
    ...Object.entries(wanted).filter(([key]) => keys.includes(key)),
  ]);
}
