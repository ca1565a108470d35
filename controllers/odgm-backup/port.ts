// What these controllers ask of the world beside children and status.
import type { Job } from "kubernetes-types/batch/v1.js";

import type { Rendered } from "#controllers/objects/index.ts";
import type { Client, ExactObject, ObjectKey } from "#controllers/runtime/index.ts";
import { deleteExactly, isStatus, KINDS } from "#controllers/runtime/index.ts";

import type { Need } from "./plan.ts";

/** Calls of a plan. */
export type RunCall =
  | { readonly kind: "start"; readonly job: Rendered<Job> }
  | { readonly kind: "remove"; readonly job: ExactObject };

/** Makes Jobs, deletes them, and looks for what they need. */
export interface RunPort {
  /** One that is there already is left as it is. */
  start(job: Rendered<Job>): Promise<void>;
  remove(job: ExactObject): Promise<void>;
  /** Asks for metadata only, so that the data of a Secret never reaches the operator. */
  exists(kind: Need["kind"], key: ObjectKey, signal: AbortSignal): Promise<boolean>;
}

/** The port in an operator. */
export class KubeRunPort implements RunPort {
  readonly #client: Pick<Client, "create" | "delete" | "list">;
  readonly #fieldManager: string;

  constructor(client: Pick<Client, "create" | "delete" | "list">, fieldManager: string) {
    this.#client = client;
    this.#fieldManager = fieldManager;
  }

  async start(job: Rendered<Job>): Promise<void> {
    try {
      await this.#client.create(KINDS.Job, job, { fieldManager: this.#fieldManager });
    } catch (cause: unknown) {
      if (!isStatus(cause, 409)) throw cause;
    }
  }

  async remove(job: ExactObject): Promise<void> {
    await deleteExactly(this.#client, KINDS.Job, job);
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
