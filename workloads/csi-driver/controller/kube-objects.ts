// Paths of Rawstor objects in the API server, and its failures as those of CSI.
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { KubeError } from "#workloads/platform/kube/index.ts";

/** Path of the API group. */
export const GROUP = "/apis/rawstor.io/v1alpha1";

/** An object with the metadata that the API server adds. */
export type Stored<T> = T & {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
  };
};

/** Path of a RawstorVolume. */
export function volumePath(key: { readonly namespace?: string; readonly name: string }): string {
  return `${GROUP}/namespaces/${key.namespace ?? ""}/rawstorvolumes/${key.name}`;
}

/** Path of a RawstorMap. */
export function mapPath(id: string): string {
  return `${GROUP}/rawstormaps/${encodeURIComponent(id)}`;
}

/** The answer, or undefined for 404. Rejects with GrpcFailure. */
export async function orMissing(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    if (cause instanceof KubeError && cause.status === 404) return undefined;
    throw failureOf(cause);
  }
}

/** The answer. Rejects with GrpcFailure. */
export async function answered(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    throw failureOf(cause);
  }
}

/** A KubeError as GrpcFailure; any other error as it is. */
export function failureOf(cause: unknown): unknown {
  if (!(cause instanceof KubeError)) return cause;
  const isBad = cause.status === 422 || cause.status === 400;
  const code = isBad ? status.INVALID_ARGUMENT : status.UNAVAILABLE;
  return new GrpcFailure(code, cause.code, cause.message, { cause });
}
