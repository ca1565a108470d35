// A gateway on loopback over a given index and given segments, and the JavaScript SDK for it.
import { createServer } from "node:http";

import { S3Client } from "@aws-sdk/client-s3";

import { assert } from "#api/base/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { createS3Handler } from "#workloads/s3/http/index.ts";
import type { Index } from "#workloads/s3/index/port.ts";
import type { Journal } from "#workloads/s3/journal/index.ts";
import { listen } from "#workloads/s3/listener.ts";
import { createMetrics, type S3Metrics } from "#workloads/s3/metrics.ts";
import { runStore } from "#workloads/s3/running-store.ts";
import type { RecordSegments } from "#workloads/s3/segments/record-port.ts";
import { MemoryDisks, MemorySegments } from "#workloads/s3/testing/memory-segments.ts";

/** The bucket that every gateway of the bed serves. */
export const BUCKET = "shared";

const CREDENTIALS = { accessKeyId: "key", secretAccessKey: "secret" };

/** A gateway that listens. */
export interface TestGateway {
  /** An S3 client that never retries, so that one call is one operation. */
  readonly s3: S3Client;
  readonly metrics: S3Metrics;
  /** Closes the gateway and its index. */
  close(): Promise<void>;
}

/** Initializes the store, its bucket and its key, unless another gateway has. */
export async function startTestGateway(
  index: Index,
  disks: MemoryDisks | RecordSegments = new MemoryDisks(),
  journal?: Journal,
): Promise<TestGateway> {
  const segments = disks instanceof MemoryDisks ? new MemorySegments(disks) : disks;
  const running = runStore({ name: "test", index, segments, log, ...(journal && { journal }) });
  const { admin, objects: store } = running.store;
  const owner = "test";
  await admin.initialize();
  await admin.putBucket(BUCKET, { owner, cors: [] });
  const bucket = await admin.getBucket(BUCKET);
  assert(bucket !== undefined, "the bucket exists");
  const grant = { bucket: BUCKET, bucketId: bucket.id, access: "ReadWrite" } as const;
  await admin.putKey(CREDENTIALS.accessKeyId, { owner, grants: [grant] });
  const metrics = createMetrics("test", running);
  const secretOf = (): string => CREDENTIALS.secretAccessKey;
  const handler = await createS3Handler({ store, secretOf, log, onRequest: metrics.onRequest });
  const listener = await listen(createServer(), handler, { host: "127.0.0.1", port: 0 });
  const s3 = new S3Client({
    endpoint: `http://127.0.0.1:${listener.port}`,
    region: "rawstor",
    forcePathStyle: true,
    credentials: { ...CREDENTIALS },
    maxAttempts: 1,
  });
  const close = async (): Promise<void> => {
    s3.destroy();
    await listener.close(100);
    await running.close();
  };
  return { s3, metrics, close };
}
