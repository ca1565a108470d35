// Typed calls to the API server. All writes go through this client. Reconcilers read from the
// caches instead, so direct reads are rare. The client keeps no state.

import { assert } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";
import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import { decodeObject } from "../kinds/decode.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "../kinds/kind.ts";
import { isOfKind, keyOf } from "../kinds/kind.ts";
import { ApiError, isStatus, TransportError } from "./errors.ts";
import { collectionPath, objectPath } from "./paths.ts";
import type { RestClient } from "./rest-client.ts";

const APPLY = "application/apply-patch+yaml";
/**
 * An apply refuses unknown fields at every validation level. `Strict` would only parse the document
 * again to find duplicate fields, which our JSON never has.
 */
const APPLY_VALIDATION = "Ignore";
const JSON_PATCH = "application/json-patch+json";
const MERGE_PATCH = "application/merge-patch+json";
const PAGE_SIZE = 500;
const METADATA_LIST_ACCEPT = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
const METADATA_ACCEPT = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";

/** The options that all calls share. */
export interface CallOptions {
  readonly signal?: AbortSignal;
  /** The timeout of one attempt, from sending to the last byte; the client's own by default. */
  readonly timeoutMs?: number;
}

/** The options of a server-side apply. */
export interface ApplyOptions extends CallOptions {
  readonly fieldManager: string;
  /** Takes fields over from other managers; true if not given. */
  readonly force?: boolean;
  readonly dryRun?: boolean;
  /**
   * A precondition. `Create`: fails with 409 if the object exists. `uid`: fails with 409 or 422
   * unless the object with this uid exists (the server does not check this for status).
   * `resourceVersion`: fails with 409 unless the object has exactly this version.
   */
  readonly expect?: "Create" | { readonly uid?: string; readonly resourceVersion?: string };
  readonly subresource?: "status" | "scale";
}

/** The options that say which object may be deleted, and how. */
export interface DeleteOptions extends CallOptions {
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly propagation?: "Background" | "Foreground" | "Orphan";
  /** The grace period; 0 removes a pod without waiting for its kubelet. */
  readonly gracePeriodSeconds?: number;
  readonly dryRun?: boolean;
}

/** The result of a delete. A `terminating` object is held by finalizers or a grace period. */
export type Deleted<T extends object> =
  | { readonly outcome: "gone" }
  | { readonly outcome: "not-found" }
  | { readonly outcome: "terminating"; readonly object: Live<T> };

/** The options that select which objects a list returns. */
export interface ListOptions extends CallOptions {
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** The server sends only the metadata of each object. */
  readonly metadataOnly?: boolean;
}

/** Which manager owns which fields of one object, as the server keeps it. */
export interface ManagedFields {
  readonly uid: string;
  /** Used as the precondition of the patch that writes `entries` back. */
  readonly resourceVersion: string;
  readonly entries: readonly ManagedFieldsEntry[];
}

/** `metav1.ManagedFieldsEntry` with its field set. */
export interface ManagedFieldsEntry {
  readonly manager?: string;
  readonly operation?: string;
  readonly apiVersion?: string;
  readonly time?: string;
  readonly fieldsType?: string;
  readonly fieldsV1?: object;
  readonly subresource?: string;
}

/** One operation of RFC 6902. */
export interface JsonPatchOperation {
  readonly op: "add" | "remove" | "replace" | "test";
  readonly path: string;
  readonly value?: unknown;
}

/**
 * A typed client of the Kubernetes API. All methods throw ApiError, TransportError or
 * NotLeaderError unless they say otherwise.
 */
export class Client {
  readonly #rest: RestClient;

  constructor(rest: RestClient) {
    this.#rest = rest;
  }

  /** Returns a client without the write fence; see RestClient. */
  unfenced(): Client {
    return new Client(this.#rest.unfenced());
  }

  /** Reads the Kubernetes version of the API server. */
  async serverVersion(
    options: CallOptions = {},
  ): Promise<{ readonly major: number; readonly minor: number; readonly text: string }> {
    const { body } = await this.#rest.call({
      method: "GET",
      path: "/version",
      ...limitsOf(options),
    });
    const told = (body ?? {}) as Readonly<Record<string, unknown>>;
    // Some providers report a version such as `31+`.
    const [major, minor] = [told["major"], told["minor"]].map((part) =>
      typeof part === "string" ? Number.parseInt(part, 10) : Number.NaN,
    );
    const text = told["gitVersion"];
    if (!Number.isInteger(major) || !Number.isInteger(minor) || typeof text !== "string") {
      throw new TransportError("the API server does not report its version");
    }
    return { major: major ?? 0, minor: minor ?? 0, text };
  }

  /** The API server's time, rounded down to a second; undefined if the server does not tell it. */
  async serverTimeMs(options: CallOptions = {}): Promise<number | undefined> {
    try {
      const { date } = await this.#rest.call({
        method: "GET",
        path: "/version",
        ...limitsOf(options),
      });
      const timeMs = Date.parse(date ?? "");
      return Number.isNaN(timeMs) ? undefined : timeMs;
    } catch (cause) {
      if (isStatus(cause, 403) || isStatus(cause, 404)) return undefined;
      throw cause;
    }
  }

  /** The parsed JSON at a path that is not a resource, such as `/openid/v1/jwks`. */
  async getDocument(path: string, options: CallOptions = {}): Promise<unknown> {
    const request = { method: "GET", path, accept: "*/*" } as const;
    return (await this.#rest.call({ ...request, ...limitsOf(options) })).body;
  }

  /** The log of a pod, with a timestamp before each line. `query` has PodLogOptions. */
  async getLog(
    key: ObjectKey,
    query: Readonly<Record<string, string>>,
    options: CallOptions = {},
  ): Promise<string> {
    const { body } = await this.#rest.call({
      method: "GET",
      path: objectPath(KINDS.Pod, key, "log"),
      // Without timestamps, the transport would decode a log that is a single line of JSON.
      query: { ...query, timestamps: "true" },
      ...limitsOf(options),
    });
    return typeof body === "string" ? body : "";
  }

  /** Whether the API server serves this group, directly or through an aggregated server. */
  async hasGroup(group: string, options: CallOptions = {}): Promise<boolean> {
    try {
      await this.#rest.call({ method: "GET", path: `/apis/${group}`, ...limitsOf(options) });
      return true;
    } catch (cause) {
      if (isStatus(cause, 404)) return false;
      throw cause;
    }
  }

  /** The object as it is now (a quorum read), or undefined. */
  async get<T extends object>(
    kind: Kind<T>,
    key: ObjectKey,
    options: CallOptions & { readonly metadataOnly?: boolean } = {},
  ): Promise<Live<T> | undefined> {
    try {
      const response = await this.#rest.call({
        method: "GET",
        path: objectPath(kind, key),
        ...(options.metadataOnly === true ? { accept: METADATA_ACCEPT } : {}),
        ...limitsOf(options),
      });
      return decodeObject<T>(kind, response.body);
    } catch (cause) {
      if (isStatus(cause, 404)) return undefined;
      throw cause;
    }
  }

  /**
   * The complete managedFields of an object as it is now, which neither {@link get} nor the caches
   * keep; undefined if there is no such object. Asks for metadata only.
   */
  async readManagedFields(
    kind: Kind,
    key: ObjectKey,
    options: CallOptions = {},
  ): Promise<ManagedFields | undefined> {
    try {
      const response = await this.#rest.call({
        method: "GET",
        path: objectPath(kind, key),
        accept: METADATA_ACCEPT,
        ...limitsOf(options),
      });
      const { metadata } = response.body as { readonly metadata?: ObjectMeta };
      const entries = [...(metadata?.managedFields ?? [])];
      const { uid, resourceVersion } = decodeObject(kind, response.body).metadata;
      return { uid, resourceVersion, entries };
    } catch (cause) {
      if (isStatus(cause, 404)) return undefined;
      throw cause;
    }
  }

  /** The entries of {@link readManagedFields}, for a caller that may list but not get. */
  async listManagedFields(
    kind: Kind,
    key: ObjectKey,
    options: CallOptions = {},
  ): Promise<readonly ManagedFieldsEntry[]> {
    const response = await this.#rest.call({
      method: "GET",
      path: collectionPath(kind, key.namespace),
      query: { fieldSelector: `metadata.name=${key.name}` },
      accept: METADATA_LIST_ACCEPT,
      ...limitsOf(options),
    });
    const [object] = parseList(response.body).items as readonly KubeObject[];
    return object?.metadata.managedFields ?? [];
  }

  /** All objects that match, read in pages of 500 of one snapshot. */
  async list<T extends object>(
    kind: Kind<T>,
    options: ListOptions = {},
  ): Promise<readonly Live<T>[]> {
    const objects: Live<T>[] = [];
    let next = "";
    do {
      const response = await this.#rest.call({
        method: "GET",
        path: collectionPath(kind, options.namespace ?? ""),
        query: {
          limit: String(PAGE_SIZE),
          ...(next === "" ? {} : { continue: next }),
          ...(options.labelSelector === undefined ? {} : { labelSelector: options.labelSelector }),
          ...(options.fieldSelector === undefined ? {} : { fieldSelector: options.fieldSelector }),
        },
        ...(options.metadataOnly === true ? { accept: METADATA_LIST_ACCEPT } : {}),
        ...limitsOf(options),
      });
      const page = parseList(response.body);
      for (const item of page.items) objects.push(decodeObject<T>(kind, item));
      next = page.next;
    } while (next !== "");
    return objects;
  }

  /** Creates an object. Throws ApiError 409 (AlreadyExists) if the name is taken. */
  async create<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: CallOptions & { readonly fieldManager: string; readonly dryRun?: boolean },
  ): Promise<Live<T>> {
    const response = await this.#rest.call({
      method: "POST",
      path: collectionPath(kind, keyOf(object).namespace),
      query: { ...strict(options.fieldManager), ...dryRunOf(options) },
      body: object,
      ...limitsOf(options),
    });
    return decodeObject<T>(
      kind,
      options.dryRun === true ? withVersion(response.body) : response.body,
    );
  }

  /** Server-side apply; see {@link ApplyOptions}. Unknown fields are refused. */
  async apply<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: ApplyOptions,
  ): Promise<Live<T>> {
    assert(isOfKind(object, kind), `${object.kind} applied as ${kind.kind}`);
    const response = await this.#rest.call({
      method: "PATCH",
      path: objectPath(kind, keyOf(object), options.subresource),
      query: {
        fieldManager: options.fieldManager,
        fieldValidation: APPLY_VALIDATION,
        ...(options.force === false ? {} : { force: "true" }),
        ...dryRunOf(options),
      },
      body: withExpectation(object, options.expect),
      contentType: APPLY,
      ...limitsOf(options),
    });
    return decodeObject<T>(
      kind,
      options.dryRun === true ? withVersion(response.body) : response.body,
    );
  }

  /** Replaces the whole object at its resourceVersion; 409 if it has changed since. */
  async replace<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: CallOptions & { readonly fieldManager: string },
  ): Promise<Live<T>> {
    const response = await this.#rest.call({
      method: "PUT",
      path: objectPath(kind, keyOf(object)),
      query: strict(options.fieldManager),
      body: object,
      ...limitsOf(options),
    });
    return decodeObject<T>(kind, response.body);
  }

  /** Applies a JSON patch (RFC 6902) to the object or a subresource. A failed `test` gives 422. */
  async jsonPatch<T extends object>(
    kind: Kind<T>,
    key: ObjectKey,
    operations: readonly JsonPatchOperation[],
    options: CallOptions & { readonly fieldManager: string; readonly subresource?: string },
  ): Promise<Live<T>> {
    const response = await this.#rest.call({
      method: "PATCH",
      path: objectPath(kind, key, options.subresource),
      query: strict(options.fieldManager),
      body: operations,
      contentType: JSON_PATCH,
      ...limitsOf(options),
    });
    return decodeObject<T>(kind, response.body);
  }

  /** Updates an Event's repeat count and the time of its last occurrence. */
  async patchSeries(
    key: ObjectKey,
    series: { readonly count: number; readonly lastObservedTime: string },
    options: CallOptions & { readonly fieldManager: string },
  ): Promise<void> {
    await this.#rest.call({
      method: "PATCH",
      path: objectPath(KINDS.Event, key),
      query: strict(options.fieldManager),
      body: { series },
      contentType: MERGE_PATCH,
      ...limitsOf(options),
    });
  }

  /** Sets the replicas through the scale subresource. */
  async scale(
    kind: KindId,
    key: ObjectKey,
    replicas: number,
    options: CallOptions & { readonly fieldManager: string },
  ): Promise<void> {
    await this.#rest.call({
      method: "PATCH",
      path: objectPath(kind, key, "scale"),
      query: strict(options.fieldManager),
      body: { spec: { replicas } },
      contentType: MERGE_PATCH,
      ...limitsOf(options),
    });
  }

  /** Deletes an object, by default in the background. A wrong uid or version causes a 409. */
  async delete<T extends object>(
    kind: Kind<T>,
    key: ObjectKey,
    options: DeleteOptions = {},
  ): Promise<Deleted<T>> {
    const preconditions = {
      ...(options.uid === undefined ? {} : { uid: options.uid }),
      ...(options.resourceVersion === undefined
        ? {}
        : { resourceVersion: options.resourceVersion }),
    };
    try {
      const response = await this.#rest.call({
        method: "DELETE",
        path: objectPath(kind, key),
        body: {
          apiVersion: "v1",
          kind: "DeleteOptions",
          propagationPolicy: options.propagation ?? "Background",
          ...(options.gracePeriodSeconds === undefined
            ? {}
            : { gracePeriodSeconds: options.gracePeriodSeconds }),
          ...(Object.keys(preconditions).length === 0 ? {} : { preconditions }),
          ...(options.dryRun === true ? { dryRun: ["All"] } : {}),
        },
        ...limitsOf(options),
      });
      if (isStatusDocument(response.body)) return { outcome: "gone" };
      const object = decodeObject<T>(kind, response.body);
      return object.metadata.deletionTimestamp === undefined
        ? { outcome: "gone" }
        : { outcome: "terminating", object };
    } catch (cause) {
      if (cause instanceof ApiError && cause.status === 404) return { outcome: "not-found" };
      throw cause;
    }
  }
}

/** Items and continue token of a list document. */
export function parseList(body: unknown): {
  readonly items: readonly unknown[];
  readonly resourceVersion: string;
  readonly next: string;
} {
  const list = body as {
    readonly items?: unknown;
    readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  };
  return {
    items: Array.isArray(list.items) ? list.items : [],
    resourceVersion: list.metadata?.resourceVersion ?? "",
    next: list.metadata?.continue ?? "",
  };
}

/**
 * Emulates the precondition "does not exist", which server-side apply lacks. No object has
 * resourceVersion 1, etcd's first revision. The server ignores the version when it creates the
 * object, and reports a conflict if the object exists. Source: apiserver registry/generic/registry
 * Store.Update; test/integration/runtime checks this against a real server.
 */
const NEVER_A_VERSION = "1";

function withExpectation(object: KubeObject, expect: ApplyOptions["expect"]): KubeObject {
  if (expect === undefined) return object;
  const extra = expect === "Create" ? { resourceVersion: NEVER_A_VERSION } : expect;
  return { ...object, metadata: { ...object.metadata, ...extra } };
}

/** An object that a dry run creates is not stored, so the server gives it no resourceVersion. */
function withVersion(body: unknown): unknown {
  const object = body as Partial<KubeObject> | undefined;
  return { ...object, metadata: { resourceVersion: "", ...object?.metadata } };
}

function isStatusDocument(body: unknown): boolean {
  return (body as { readonly kind?: unknown } | null)?.kind === "Status";
}

function strict(fieldManager: string): Readonly<Record<string, string>> {
  return { fieldManager, fieldValidation: "Strict" };
}

function dryRunOf(options: { readonly dryRun?: boolean }): Readonly<Record<string, string>> {
  return options.dryRun === true ? { dryRun: "All" } : {};
}

function limitsOf(options: CallOptions): CallOptions {
  const { signal, timeoutMs } = options;
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}
