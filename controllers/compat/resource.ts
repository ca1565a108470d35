// The events that handlers receive and the identities of their objects, with the names and shapes
// of @dot-i/k8s-operator.

import type { KubernetesObject } from "@kubernetes/client-node";

import type { KindId } from "#api/meta/index.ts";
import type { Live } from "#controllers/runtime/index.ts";
import { objectPath } from "#controllers/runtime/client/paths.ts";

/** The logger for an operator's messages. The default discards them, as in @dot-i/k8s-operator. */
export interface OperatorLogger {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

/** The type of change to an object since the handler last saw it. */
export const ResourceEventType = {
  Added: "ADDED",
  Modified: "MODIFIED",
  Deleted: "DELETED",
} as const;

/** One of the values of {@link ResourceEventType}, as an enum's name is the type of its values. */
export type ResourceEventType = (typeof ResourceEventType)[keyof typeof ResourceEventType];

/** A change to an object. The handler owns `object` and may mutate it. */
export interface ResourceEvent {
  meta: ResourceMeta;
  type: ResourceEventType;
  /** The newest known state, or the final one for DELETED. `metadata.managedFields` is omitted. */
  object: KubernetesObject;
}

/** Identifies the object that an event is about. */
export interface ResourceMeta {
  name: string;
  namespace?: string;
  /** `plural.group/version`, or `plural.version` for Kubernetes' core. */
  id: string;
  resourceVersion: string;
  apiVersion: string;
  kind: string;
}

/** The uid and finalizers of the object from which a meta was made; a meta has no such fields. */
export interface Origin {
  readonly uid: string | undefined;
  readonly finalizers: readonly string[];
}

const origins = new WeakMap<ResourceMeta, Origin>();

/** A {@link ResourceMeta} of an object; throws for one without name, version, or type. */
export class ResourceMetaImpl implements ResourceMeta {
  static createWithId(id: string, object: KubernetesObject): ResourceMeta {
    return new ResourceMetaImpl(id, object);
  }

  static createWithPlural(plural: string, object: KubernetesObject): ResourceMeta {
    return new ResourceMetaImpl(`${plural}.${object.apiVersion ?? ""}`, object);
  }

  id: string;
  name: string;
  namespace?: string;
  resourceVersion: string;
  apiVersion: string;
  kind: string;

  private constructor(id: string, object: KubernetesObject) {
    const { apiVersion, kind, metadata } = object;
    const { name, namespace, resourceVersion } = metadata ?? {};
    if (!name || !resourceVersion || !apiVersion || !kind) {
      throw new Error(`Malformed event object for '${id}'`);
    }
    this.id = id;
    this.name = name;
    if (namespace !== undefined) this.namespace = namespace;
    this.resourceVersion = resourceVersion;
    this.apiVersion = apiVersion;
    this.kind = kind;
    origins.set(this, { uid: metadata?.uid, finalizers: [...(metadata?.finalizers ?? [])] });
  }
}

/**
 * Casts a live object to client-node's type. Its dates remain strings, as in @dot-i/k8s-operator.
 */
export function asKubernetesObject(object: Live): KubernetesObject {
  return object as unknown as KubernetesObject;
}

/** Casts the object of an event, which came from the API server, back to a live object. */
export function asLive(object: KubernetesObject): Live {
  return object as unknown as Live;
}

/** The origin of a meta; undefined for a meta that was built by hand. */
export function originOf(meta: ResourceMeta): Origin | undefined {
  return origins.get(meta);
}

/** The kind that a meta names. Whether it is namespaced is taken from the object itself. */
export function kindOf(meta: ResourceMeta): KindId {
  const dot = meta.id.indexOf(".");
  const [group, version] = splitApiVersion(meta.id.slice(dot + 1));
  return {
    group,
    version,
    kind: meta.kind,
    plural: meta.id.slice(0, dot),
    namespaced: meta.namespace !== undefined,
  };
}

/** Path of the object, or of one of its subresources. */
export function pathOf(meta: ResourceMeta, subresource?: string): string {
  const key = { namespace: meta.namespace ?? "", name: meta.name };
  return objectPath(kindOf(meta), key, subresource);
}

function splitApiVersion(apiVersion: string): readonly [group: string, version: string] {
  const slash = apiVersion.indexOf("/");
  return slash < 0 ? ["", apiVersion] : [apiVersion.slice(0, slash), apiVersion.slice(slash + 1)];
}
