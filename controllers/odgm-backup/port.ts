// What these controllers ask of the world beside children and status.
import type { Job } from "kubernetes-types/batch/v1.js";

import type { Rendered } from "#controllers/objects/index.ts";
import type { Client, ExactObject } from "#controllers/runtime/index.ts";
import { deleteExactly, isStatus, KINDS } from "#controllers/runtime/index.ts";

/** Calls of a plan. */
export type RunCall =
  | { readonly kind: "start"; readonly job: Rendered<Job> }
  | { readonly kind: "remove"; readonly job: ExactObject };

/** Makes Jobs and deletes them. */
export interface RunPort {
  /** One that is there already is left as it is. */
  start(job: Rendered<Job>): Promise<void>;
  remove(job: ExactObject): Promise<void>;
}

/** The port in an operator. */
export class KubeRunPort implements RunPort {
  readonly #client: Pick<Client, "create" | "delete">;
  readonly #fieldManager: string;

  constructor(client: Pick<Client, "create" | "delete">, fieldManager: string) {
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
}
