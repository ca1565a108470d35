// The Secrets of stores and keys, through the API server.
import { randomBytes } from "node:crypto";

import type { Secret } from "kubernetes-types/core/v1.js";

import { FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { S3_NAMESPACE, s3Master } from "#api/workload/s3.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import type { Client, ObjectKey } from "#controllers/runtime/index.ts";
import { isStatus, KINDS } from "#controllers/runtime/index.ts";

import type { SecretMetadata } from "./plan/key.ts";
import type { SecretCall } from "./plan/model.ts";
import type { SecretPort } from "./port.ts";

/** The port in an operator. */
export class KubeSecretPort implements SecretPort {
  readonly #client: Pick<Client, "apply" | "create" | "list">;

  constructor(client: Pick<Client, "apply" | "create" | "list">) {
    this.#client = client;
  }

  async metadata(key: ObjectKey, signal: AbortSignal): Promise<SecretMetadata | undefined> {
    const [found] = await this.#client.list<object>(KINDS.Secret, {
      namespace: key.namespace,
      fieldSelector: `metadata.name=${key.name}`,
      metadataOnly: true,
      signal,
    });
    return found?.metadata;
  }

  async call(call: SecretCall, signal: AbortSignal): Promise<void> {
    if (call.kind === "create-master") return this.#createMaster(call.name, signal);
    const { stringData = {}, ...secret } = call.secret;
    const entries = Object.entries(stringData).map(([entry, text]) => [entry, btoa(text)] as const);
    const encoded: Rendered<Secret> = { ...secret, data: Object.fromEntries(entries) };
    // The precondition keeps a Secret of that name that a user has just made as it is.
    const expect = call.uid === undefined ? "Create" : { uid: call.uid };
    const options = { fieldManager: FIELD_MANAGERS.s3Key, expect, signal } as const;
    await this.#client.apply(KINDS.Secret, encoded, options);
  }

  /** Has no owner, so that it outlives its store. One that exists is left as it is. */
  async #createMaster(name: string, signal: AbortSignal): Promise<void> {
    const labels = { [LABELS.managedBy]: MANAGED_BY.rawstor };
    const secret: Rendered<Secret> = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name, namespace: S3_NAMESPACE, labels },
      immutable: true,
      data: { [s3Master.entry]: randomBytes(s3Master.bytes).toString("base64") },
    };
    const options = { fieldManager: FIELD_MANAGERS.s3Store, signal };
    try {
      await this.#client.create(KINDS.Secret, secret, options);
    } catch (cause: unknown) {
      if (!isStatus(cause, 409)) throw cause;
    }
  }
}
