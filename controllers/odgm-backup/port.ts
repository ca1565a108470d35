// The port for everything that these controllers do besides writing children and status.
import type { Job } from "kubernetes-types/batch/v1.js";
import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { lastRefusal, type PodRefusal, type Rendered } from "#controllers/objects/index.ts";
import type { Client, ExactObject, ObjectKey } from "#controllers/runtime/index.ts";
import { deleteExactly, isAlreadyExists, KINDS } from "#controllers/runtime/index.ts";

import type { Need } from "./plan.ts";
import { RECORD_UID } from "./record.ts";

/** A call that a plan requests from the port. */
export type RunCall =
  | { readonly kind: "record"; readonly record: Rendered<ConfigMap> }
  | { readonly kind: "start"; readonly job: Rendered<Job> }
  | { readonly kind: "remove"; readonly job: ExactObject };

/** Creates and deletes Jobs, and checks that the objects they need exist. */
export interface RunPort {
  /** Creates the Job, unless it already exists. */
  start(job: Rendered<Job>): Promise<void>;
  remove(job: ExactObject): Promise<void>;
  /** Creates the record of a restore, unless it exists. */
  record(record: Rendered<ConfigMap>): Promise<void>;
  /** The uid in the record of a restore; undefined if there is no record. */
  recordedUid(key: ObjectKey, signal: AbortSignal): Promise<string | undefined>;
  /** Why the API server refuses the pods of this Job; undefined if no Event says so. */
  podRefusal(job: ExactObject, signal: AbortSignal): Promise<PodRefusal | undefined>;
  /** Asks for metadata only, so that the data of a Secret never reaches the operator. */
  exists(kind: Need["kind"], key: ObjectKey, signal: AbortSignal): Promise<boolean>;
}

/** The port's implementation against the Kubernetes API. */
export class KubeRunPort implements RunPort {
  readonly #client: Pick<Client, "create" | "delete" | "get" | "list">;
  readonly #fieldManager: string;

  constructor(client: Pick<Client, "create" | "delete" | "get" | "list">, fieldManager: string) {
    this.#client = client;
    this.#fieldManager = fieldManager;
  }

  async start(job: Rendered<Job>): Promise<void> {
    try {
      await this.#client.create(KINDS.Job, job, { fieldManager: this.#fieldManager });
    } catch (cause: unknown) {
      if (!isAlreadyExists(cause)) throw cause;
    }
  }

  async remove(job: ExactObject): Promise<void> {
    await deleteExactly(this.#client, KINDS.Job, job);
  }

  async record(record: Rendered<ConfigMap>): Promise<void> {
    try {
      await this.#client.create(KINDS.ConfigMap, record, { fieldManager: this.#fieldManager });
    } catch (cause: unknown) {
      if (!isAlreadyExists(cause)) throw cause;
    }
  }

  async recordedUid(key: ObjectKey, signal: AbortSignal): Promise<string | undefined> {
    const record = await this.#client.get<ConfigMap>(KINDS.ConfigMap, key, { signal });
    return record && (record.data?.[RECORD_UID] ?? "");
  }

  async podRefusal(
    { namespace, uid }: ExactObject,
    signal: AbortSignal,
  ): Promise<PodRefusal | undefined> {
    const fieldSelector = `regarding.uid=${uid}`;
    return lastRefusal(await this.#client.list(KINDS.Event, { namespace, fieldSelector, signal }));
  }

  async exists(kind: Need["kind"], key: ObjectKey, signal: AbortSignal): Promise<boolean> {
    const found = await this.#client.list<object>(KINDS[kind], {
      namespace: key.namespace,
      fieldSelector: `metadata.name=${key.name}`,
      metadataOnly: true,
      signal,
    });
    return found.length > 0;
  }
}
