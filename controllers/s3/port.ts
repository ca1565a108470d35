// The ports for everything that the S3 controllers do besides writing children and status.
import type {
  S3BucketReport,
  S3GatewayReport,
  S3KeyReport,
  S3StoreReport,
} from "#api/workload/s3/s3-admin.ts";
import type { ObjectKey } from "#controllers/runtime/index.ts";

import type { KeySecret } from "./plan/key.ts";
import type { AdminCall, KubeCall, S3Call } from "./plan/model.ts";

/** The admin API of the stores. Every method rejects if no gateway gives the answer. */
export interface AdminPort {
  /** Asks the gateway with this IP address, which need not be ready. */
  gateway(address: string, signal: AbortSignal): Promise<S3GatewayReport>;
  status(store: string, signal: AbortSignal): Promise<S3StoreReport>;
  bucket(
    store: string,
    name: string,
    signal: AbortSignal,
    damagePage?: number,
  ): Promise<S3BucketReport | undefined>;
  key(store: string, id: string, signal: AbortSignal): Promise<S3KeyReport | undefined>;
  keyIds(store: string, signal: AbortSignal): Promise<readonly string[]>;
  call(call: AdminCall, signal: AbortSignal): Promise<void>;
}

/** The API server. No Secret but those of S3Keys reaches the operator through it. */
export interface KubePort {
  keySecret(key: ObjectKey, signal: AbortSignal): Promise<KeySecret>;
  call(call: KubeCall, signal: AbortSignal): Promise<void>;
}

/** The two ports of the S3 controllers. */
export interface S3Port {
  readonly admin: AdminPort;
  readonly kube: KubePort;
}

/** Makes the calls one after the other, and stops at the first that fails. */
export async function act(
  calls: readonly S3Call[],
  { admin, kube }: S3Port,
  signal: AbortSignal,
): Promise<void> {
  for (const call of calls) {
    await ("store" in call ? admin.call(call, signal) : kube.call(call, signal));
  }
}
