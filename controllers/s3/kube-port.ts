// The three controllers' calls of the API server, beside children and status.
import { randomBytes } from "node:crypto";

import type { Secret } from "kubernetes-types/core/v1.js";

import { assertNever, PlatformError } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { S3_KEY } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE, s3Master } from "#api/workload/s3/s3.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import type { Client, Kind, KubeObject, ObjectKey } from "#controllers/runtime/index.ts";
import { isAlreadyExists, isStatus, KINDS } from "#controllers/runtime/index.ts";

import { BUCKETS, VOLUMES } from "./observe.ts";
import type { KeySecret } from "./plan/key.ts";
import { isKeeping, type KubeCall } from "./plan/model.ts";
import type { KubePort } from "./port.ts";

type Calls = Pick<Client, "apply" | "create" | "delete" | "get" | "jsonPatch">;

/** The caches asked for a deletion that the API server does not confirm. */
class DeletionWithdrawnError extends PlatformError {
  override readonly name = "DeletionWithdrawnError";
  override readonly code = "DELETION_WITHDRAWN";
}

/** The implementation of `KubePort` that a running operator uses. */
export class OperatorKubePort implements KubePort {
  readonly #client: Calls;

  constructor(client: Calls) {
    this.#client = client;
  }

  /**
   * @NOTE The operator may not get or list Secrets. It sends a patch that changes nothing and tests
   * the owner, so the API server answers only with a Secret that belongs to such an S3Key.
   */
  async keySecret(key: ObjectKey, signal: AbortSignal): Promise<KeySecret> {
    const tests = [
      { op: "test", path: "/metadata/ownerReferences/0/kind", value: S3_KEY.kind },
      { op: "test", path: "/metadata/ownerReferences/0/name", value: key.name },
    ] as const;
    try {
      const options = { fieldManager: FIELD_MANAGERS.s3Key, signal };
      const found = await this.#client.jsonPatch<Secret>(KINDS.Secret, key, tests, options);
      const { uid, ownerReferences } = found.metadata;
      const entries = converted(found.data, atob);
      return { kind: "owned", uid, ownerUid: ownerReferences?.[0]?.uid, entries };
    } catch (cause: unknown) {
      if (isStatus(cause, 404)) return { kind: "absent" };
      if (isStatus(cause, 422)) return { kind: "foreign" };
      throw cause;
    }
  }

  async call(call: KubeCall, signal: AbortSignal): Promise<void> {
    switch (call.kind) {
      case "create-master":
        return this.#create(KINDS.Secret, drawMaster(call.name), signal);
      case "adopt-segment":
        return this.#create(VOLUMES, call.volume, signal);
      case "write-secret": {
        const { stringData, ...secret } = call.secret;
        const encoded: Rendered<Secret> = { ...secret, data: converted(stringData, btoa) };
        // The precondition avoids overwriting a Secret of that name that a user has just created.
        const expect = call.uid === undefined ? "Create" : { uid: call.uid };
        const options = { fieldManager: FIELD_MANAGERS.s3Key, expect, signal } as const;
        await this.#client.apply(KINDS.Secret, encoded, options);
        return;
      }
      case "end-deletion":
        await this.#client.delete(KINDS.ConfigMap, call.record, { signal });
        return;
      case "confirm-deletion":
        return this.#confirm(call, signal);
      default:
        return assertNever(call);
    }
  }

  /** The record is read last, because an S3Bucket that cancels it goes only after it. */
  async #confirm(
    { bucket: { store, ...key }, record }: Extract<KubeCall, { kind: "confirm-deletion" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const bucket = await this.#client.get(BUCKETS, key, { signal });
    const order =
      record === undefined ? bucket : await this.#client.get(KINDS.ConfigMap, record, { signal });
    if (order !== undefined && !isKeeping(bucket, store)) return;
    throw new DeletionWithdrawnError(`the deletion of bucket ${key.name} has been withdrawn`);
  }

  /** Creates the object, unless it already exists. */
  async #create(kind: Kind, object: KubeObject, signal: AbortSignal): Promise<void> {
    try {
      await this.#client.create(kind, object, { fieldManager: FIELD_MANAGERS.s3Store, signal });
    } catch (cause: unknown) {
      if (!isAlreadyExists(cause)) throw cause;
    }
  }
}

function converted(
  entries: Readonly<Record<string, string>> | undefined,
  convert: (text: string) => string,
): Record<string, string> {
  return Object.fromEntries(Object.entries(entries ?? {}).map(([k, text]) => [k, convert(text)]));
}

/** Generates a store's master Secret. The Secret has no owner, so that it outlives its store. */
function drawMaster(name: string): Rendered<Secret> {
  const labels = { [LABELS.managedBy]: MANAGED_BY.rawstor };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: S3_NAMESPACE, labels },
    immutable: true,
    data: { [s3Master.entry]: randomBytes(s3Master.bytes).toString("base64") },
  };
}
