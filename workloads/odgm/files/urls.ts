// Presigned URLs of the bucket of a class.
import { DEFAULT_S3_REGION, type FileStore } from "#api/oaas/v1alpha1/index.ts";
import { FILE_URL_SECONDS } from "#api/workload/oaas/classes/files.ts";
import { presign } from "#workloads/core/s3/protocol/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";

import type { AccessKeys } from "./secrets.ts";

/** One request to the bucket. */
export interface BucketRequest {
  readonly method: "GET" | "PUT" | "DELETE";
  /** The object's key; empty for a request to the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  /** These headers are signed, so the request must include them. */
  readonly headers: Readonly<Record<string, string>>;
  readonly nowMs: number;
}

/** The URL with which anyone can make this request for {@link FILE_URL_SECONDS}. */
export function signedUrlOf(store: FileStore, keys: AccessKeys, request: BucketRequest): string {
  const { bucket, region = DEFAULT_S3_REGION } = store;
  const { method, key, query = {}, headers, nowMs } = request;
  // The parser drops a default port, as every client does in its Host header.
  const { protocol, host } = new URL(store.endpoint ?? `https://s3.${region}.amazonaws.com`);
  const place =
    store.addressing === "VirtualHosted"
      ? { origin: `${protocol}//${bucket}.${host}`, path: `/${key}` }
      : { origin: `${protocol}//${host}`, path: `/${bucket}/${key}` };
  const expiresSeconds = FILE_URL_SECONDS;
  return presign(
    { method, ...place, query, headers, region, ...keys, nowMs, expiresSeconds },
    signingHashes,
  );
}
