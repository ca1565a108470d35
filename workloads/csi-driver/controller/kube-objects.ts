// Builds paths and lists objects of the API server, and converts its errors to CSI errors.
import { errorMessage } from "#api/base/index.ts";
import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

/** Path of the API group. */
export const GROUP = "/apis/rawstor.io/v1alpha1";
/** Path of the API group of VolumeSnapshots. */
export const SNAPSHOT_GROUP = "/apis/snapshot.storage.k8s.io/v1";

const PAGE_ITEMS = 500;

/** The metadata of an object in a namespace. */
export interface ObjectMetadata {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly finalizers?: readonly string[];
}

interface DataSource {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
}

/** The fields of a PersistentVolumeClaim that the controller reads. */
export interface Claim {
  readonly metadata: ObjectMetadata;
  readonly spec: {
    readonly storageClassName?: string;
    readonly volumeName?: string;
    readonly resources?: { readonly requests?: { readonly storage?: string } };
    readonly dataSource?: DataSource;
    readonly dataSourceRef?: DataSource;
  };
}

/** An object with the metadata that the API server adds. */
export type Stored<T> = T & {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
  };
};

/** The API path of a RawstorVolume. */
export function volumePath(key: { readonly namespace?: string; readonly name: string }): string {
  return `${GROUP}/namespaces/${key.namespace ?? ""}/rawstorvolumes/${key.name}`;
}

/** The API path of a RawstorMap. */
export function mapPath(id: string): string {
  return `${GROUP}/rawstormaps/${encodeURIComponent(id)}`;
}

/** All objects at `path`, read in pages; none if their CRD is missing. Rejects with GrpcFailure. */
export async function listAll<T>(
  kube: KubeClient,
  path: string,
  labelSelector = "",
): Promise<readonly T[]> {
  const all: T[] = [];
  let next = "";
  do {
    const query = new URLSearchParams({ labelSelector, limit: String(PAGE_ITEMS), continue: next });
    const page = (await orMissing(kube({ method: "GET", path: `${path}?${query.toString()}` }))) as
      | { readonly items: readonly T[]; readonly metadata?: { readonly continue?: string } }
      | undefined;
    all.push(...(page?.items ?? []));
    next = page?.metadata?.continue ?? "";
  } while (next !== "");
  return all;
}

/** The claims of all namespaces. Rejects with GrpcFailure. */
export function listClaims(kube: KubeClient): Promise<readonly Claim[]> {
  return listAll<Claim>(kube, "/api/v1/persistentvolumeclaims");
}

/** All targets. Rejects with GrpcFailure. */
export async function listTargets(kube: KubeClient): Promise<readonly Stored<OstTarget>[]> {
  const list = await answered(kube({ method: "GET", path: `${GROUP}/osttargets` }));
  return (list as { readonly items: readonly Stored<OstTarget>[] }).items;
}

/** Awaits a request to the API server; returns undefined for 404. Rejects with GrpcFailure. */
export async function orMissing(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    if (cause instanceof KubeError && cause.status === 404) return undefined;
    throw failureOf(cause);
  }
}

/** Awaits a request to the API server, and converts its error to a GrpcFailure. */
export async function answered(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    throw failureOf(cause);
  }
}

/**
 * Converts the error of a request to a GrpcFailure. An unknown error, such as an unreadable token,
 * must not be final for the sidecars, because an earlier request may have begun a volume or
 * snapshot.
 */
export function failureOf(cause: unknown): GrpcFailure {
  if (cause instanceof GrpcFailure) return cause;
  if (!(cause instanceof KubeError)) {
    return new GrpcFailure(status.UNAVAILABLE, "UNAVAILABLE", errorMessage(cause), { cause });
  }
  const isBad = cause.status === 422 || cause.status === 400;
  const code = isBad ? status.INVALID_ARGUMENT : status.UNAVAILABLE;
  return new GrpcFailure(code, cause.code, cause.message, { cause });
}
