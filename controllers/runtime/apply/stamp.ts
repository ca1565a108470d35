// The labels and annotations that the framework puts on every child: its owner, its prune policy
// and a hash of the applied fields. With them, the inventory needs no store of its own and a
// restart needs no write. They are never put into pod templates.

import { hash } from "node:crypto";

import { assert } from "#api/base/index.ts";
import { apiVersionOf, ownerUidLabel, type KindId } from "#api/meta/index.ts";

import type { Child, PolicyChild } from "../controller/types.ts";
import { keyOf, keyText, type KubeObject, type Live } from "../kinds/kind.ts";
import { plain } from "./plain.ts";

/** The label and annotation names of one controller. */
export interface StampNames {
  /** Label: the uid of the parent. Objects created from a child's template may carry it too. */
  readonly ownerUid: string;
  /** Annotation: `Kind/namespace/name` of the parent. Set only on directly applied children. */
  readonly owner: string;
  /**
   * Annotation: `Keep` (never deleted by us), `Orphan` (deleted when it is no longer rendered, but
   * not with its parent), or absent.
   */
  readonly prune: string;
  /** Annotation: hash over the paths (metadata-only kinds: the content) that we have applied. */
  readonly applied: string;
}

/** The label and annotation names for a label prefix. */
export function stampNames(prefix: string): StampNames {
  const known = NAMES.get(prefix);
  if (known !== undefined) return known;
  const names = {
    ownerUid: ownerUidLabel(prefix),
    owner: `${prefix}/owner`,
    prune: `${prefix}/prune`,
    applied: `${prefix}/applied-fields`,
  };
  NAMES.set(prefix, names);
  return names;
}

/** The names of each controller's prefix, which are used as keys several times per child. */
const NAMES = new Map<string, StampNames>();

/** A child ready to be matched and applied. */
export interface StampedChild {
  readonly object: KubeObject;
  /** The name of the cluster; empty for the manager's own cluster. */
  readonly cluster: string;
  readonly ownership: "Reference" | "Label";
  readonly adopt: boolean;
  /** The new owner as `Kind/namespace/name`; see {@link PolicyChild.handOver}. */
  readonly handOver?: string;
  /** The resourceVersion that the child was rendered from; see {@link PolicyChild.basedOn}. */
  readonly basedOn?: string;
  /** See {@link PolicyChild.prerequisite}. */
  readonly prerequisite?: true;
  /** See {@link PolicyChild.createOnly}. */
  readonly createOnly: boolean;
}

/** The parent of a set of children. */
export interface Parent {
  readonly kind: KindId;
  readonly object: Live;
  /** The label prefix of the controller that renders the children. */
  readonly labelPrefix: string;
}

/** The parent as `Kind/namespace/name`, which stays the same when the parent is recreated. */
export function ownerText(parent: Parent): string {
  return `${parent.kind.kind}/${keyText(keyOf(parent.object))}`;
}

/**
 * True if the child can have an ownerReference, so that the garbage collector deletes it. This is
 * impossible in another namespace or cluster, and for a cluster-scoped child of a namespaced
 * parent.
 */
export function isWithinReach(
  parent: Parent,
  child: { readonly cluster: string; readonly namespace: string },
): boolean {
  const { namespace = "" } = parent.object.metadata;
  return child.cluster === "" && (namespace === "" || namespace === child.namespace);
}

/** True if the controller itself must delete this child when the parent is deleted. */
export function needsFinalizer(child: Child, parent: Parent): boolean {
  const policy: PolicyChild = "object" in child ? child : { object: child };
  const { cluster = "", ownership, prune, handOver, object } = policy;
  if (ownership !== undefined || prune === "Keep" || handOver !== undefined) return false;
  return !isWithinReach(parent, { cluster, namespace: object.metadata.namespace ?? "" });
}

function ownerTextOf(owner: NonNullable<PolicyChild["handOver"]>): string {
  return `${owner.kind}/${keyText({ namespace: owner.namespace ?? "", name: owner.name })}`;
}

/**
 * Adds the owner labels and annotations to a rendered child. Set `metadataOnly` if the child's
 * content is not cached and so cannot be compared later.
 */
export function stampChild(
  child: Child,
  parent: Parent,
  options: { readonly namespaced: boolean; readonly metadataOnly: boolean },
): StampedChild {
  const policy: PolicyChild = "object" in child ? child : { object: child };
  const rendered = withoutStringData(plain(policy.object));
  const namespace = rendered.metadata.namespace ?? "";
  const what = `${rendered.kind} ${rendered.metadata.name ?? ""}`;
  const how = namespace === "" ? "without" : "with";
  assert(options.namespaced === (namespace !== ""), `${what} is rendered ${how} a namespace`);
  const { cluster = "", handOver, createOnly = false } = policy;
  assert(
    createOnly || rendered.metadata.managedFields === undefined,
    `${what} is rendered as it was read; to keep it, render { object, createOnly: true }`,
  );
  const mayRefer = isWithinReach(parent, { cluster, namespace });
  const ownership =
    mayRefer && handOver === undefined ? (policy.ownership ?? "Reference") : "Label";
  const prune =
    policy.prune === "Keep" ? "Keep" : !mayRefer && policy.ownership === "Label" ? "Orphan" : "";
  const names = stampNames(parent.labelPrefix);
  const owned = { [names.ownerUid]: parent.object.metadata.uid };
  const object: KubeObject = {
    ...rendered,
    metadata: {
      ...rendered.metadata,
      labels: { ...rendered.metadata.labels, ...(handOver === undefined ? owned : {}) },
      annotations: {
        ...rendered.metadata.annotations,
        [names.owner]: handOver === undefined ? ownerText(parent) : ownerTextOf(handOver),
        ...(prune === "" ? {} : { [names.prune]: prune }),
        [names.applied]: "",
      },
      ...(ownership === "Reference"
        ? {
            ownerReferences: [...(rendered.metadata.ownerReferences ?? []), ownerReference(parent)],
          }
        : {}),
    },
  };
  const applied = appliedHash(object, options.metadataOnly);
  return {
    object: withAnnotation(object, names.applied, applied),
    cluster,
    ownership,
    createOnly,
    adopt: policy.adopt ?? false,
    ...(handOver === undefined ? {} : { handOver: ownerTextOf(handOver) }),
    ...(policy.basedOn === undefined ? {} : { basedOn: policy.basedOn }),
    ...(policy.prerequisite === true ? { prerequisite: true } : {}),
  };
}

/** A hash of the whole object, used to remember in memory which content was applied. */
export function contentHash(object: unknown): string {
  return hash("sha256", JSON.stringify(object), "base64url").slice(0, 22);
}

/**
 * Hashes the paths of the applied fields, so that a field that is no longer rendered causes an
 * apply even after a restart. Values are normally left out: they are compared with the live object,
 * and data from Secrets should not reach an annotation. They are included only for kinds whose live
 * content is not cached.
 */
function appliedHash(object: KubeObject, withValues: boolean): string {
  const text = withValues ? JSON.stringify(object) : pathsText(object);
  if (withValues) return shortHash(text);
  let known = HASHES.get(text);
  if (known === undefined) {
    known = shortHash(text);
    if (HASHES.size >= HASHES_MAX) HASHES.clear();
    HASHES.set(text, known);
  }
  return known;
}

/** Caches the hash of each set of field paths. Rendered children have few distinct sets. */
const HASHES = new Map<string, string>();
const HASHES_MAX = 256;

function shortHash(text: string): string {
  // Hash the text in one call, because each call costs more than hashing a kilobyte.
  return hash("sha256", text, "hex").slice(0, 16);
}

function pathsText(value: unknown): string {
  if (typeof value !== "object" || value === null) return ".";
  let text: string;
  if (Array.isArray(value)) {
    text = `[${value.length}`;
    for (const item of value) text += pathsText(item);
    return `${text}]`;
  }
  text = "{";
  for (const key of Object.keys(value).sort()) {
    text += `${key.length}:${key}${pathsText((value as Record<string, unknown>)[key])}`;
  }
  return `${text}}`;
}

function ownerReference(parent: Parent): NonNullable<KubeObject["metadata"]["ownerReferences"]>[0] {
  return {
    apiVersion: apiVersionOf(parent.kind),
    kind: parent.kind.kind,
    name: parent.object.metadata.name,
    uid: parent.object.metadata.uid,
    controller: true,
    blockOwnerDeletion: true,
  };
}

/** Converts a Secret's `stringData` to `data`. It is write-only and would never match on a read. */
function withoutStringData(object: KubeObject): KubeObject {
  if (!("stringData" in object)) return object;
  const { stringData, data, ...rest } = object as KubeObject & {
    readonly stringData?: Readonly<Record<string, string>>;
    readonly data?: Readonly<Record<string, string>>;
  };
  const encoded = Object.entries(stringData ?? {}).map(([key, text]) => [
    key,
    Buffer.from(text, "utf8").toString("base64"),
  ]);
  const secret = { ...rest, data: { ...data, ...Object.fromEntries(encoded) } };
  return secret;
}

function withAnnotation(object: KubeObject, name: string, value: string): KubeObject {
  const annotations = { ...object.metadata.annotations, [name]: value };
  return { ...object, metadata: { ...object.metadata, annotations } };
}
