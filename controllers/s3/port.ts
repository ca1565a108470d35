// What these controllers ask of the world beside children and status.
import type { S3BucketReport, S3KeyReport, S3StoreReport } from "#api/workload/s3-admin.ts";
import type { ObjectKey } from "#controllers/runtime/index.ts";

import type { SecretMetadata } from "./plan/key.ts";
import type { AdminCall, S3Call, SecretCall } from "./plan/model.ts";

/** The admin API of the stores. Every method rejects if no gateway gives the answer. */
export interface AdminPort {
  status(store: string, signal: AbortSignal): Promise<S3StoreReport>;
  bucket(store: string, name: string, signal: AbortSignal): Promise<S3BucketReport | undefined>;
  key(store: string, id: string, signal: AbortSignal): Promise<S3KeyReport | undefined>;
  keyIds(store: string, signal: AbortSignal): Promise<readonly string[]>;
  call(call: AdminCall, signal: AbortSignal): Promise<void>;
}

/** Secrets. Their data never reaches the operator. */
export interface SecretPort {
  metadata(key: ObjectKey, signal: AbortSignal): Promise<SecretMetadata | undefined>;
  call(call: SecretCall, signal: AbortSignal): Promise<void>;
}

/** Both. */
export interface S3Port {
  readonly admin: AdminPort;
  readonly secrets: SecretPort;
}

/** Makes the calls one after the other, and stops at the first that fails. */
export async function act(
  calls: readonly S3Call[],
  { admin, secrets }: S3Port,
  signal: AbortSignal,
): Promise<void> {
  for (const call of calls) {
    await ("store" in call ? admin.call(call, signal) : secrets.call(call, signal));
  }
}
