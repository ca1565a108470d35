// A standalone gateway, which keeps its index and its segments in a folder. It has one copy of the
// data and one key, and needs no Kubernetes.
import { createServer } from "node:http";
import { join } from "node:path";

import { assert, type Clock, type Logger } from "#api/base/index.ts";
import type { S3CorsSettings, S3Grant } from "#api/workload/s3/s3-admin.ts";

import { createS3Handler } from "./http/index.ts";
import { openLocalIndex } from "./index/local-index.ts";
import { listen, type Endpoint } from "./listener.ts";
import { runStore } from "./running-store.ts";
import { openFolderSegments } from "./segments/folder-segments.ts";
import type { StoreAdmin } from "./store/index.ts";
import { recordBackups } from "./sweeper/index.ts";

/**
 * Buckets of earlier starts keep their objects, but the key can access only the buckets listed
 * here.
 */
export interface StandaloneOptions {
  readonly folder: string;
  readonly listen: Endpoint;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly buckets: readonly { readonly name: string; readonly cors: readonly S3CorsSettings[] }[];
  readonly log: Logger;
  /** Replaces the time against which signatures are checked. */
  readonly clock?: Clock;
}

/** A standalone gateway that listens. */
export interface Standalone {
  readonly port: number;
  close(): Promise<void>;
}

const OWNER = "standalone";
const GRACE_MS = 2_000;

/** Throws if the folder has segments but no index, or if the port is taken. */
export async function startStandalone(options: StandaloneOptions): Promise<Standalone> {
  const { folder, log, clock } = options;
  const index = await openLocalIndex(join(folder, "index"));
  const segments = await openFolderSegments(join(folder, "segments")).catch(
    async (cause: unknown) => {
      await index.close();
      throw cause;
    },
  );
  const running = runStore({ name: OWNER, index, segments, log });
  try {
    const { admin, objects } = running.store;
    if ((await admin.initialize()) !== "done") {
      throw new Error(
        `${folder} has segments but no index; restore the index, or empty the folder`,
      );
    }
    await recordBackups(index, { required: false });
    await declare(admin, options);
    const secretOf = (): string => options.secretAccessKey;
    const handler = await createS3Handler({ store: objects, secretOf, log, clock });
    const listener = await listen(createServer(), handler, options.listen);
    const close = async (): Promise<void> => {
      await listener.close(GRACE_MS);
      await running.close();
    };
    return { port: listener.port, close };
  } catch (cause: unknown) {
    await running.close();
    throw cause;
  }
}

/** Records the buckets and the key, and revokes the keys of earlier starts. */
async function declare(
  admin: StoreAdmin,
  { buckets, accessKeyId }: StandaloneOptions,
): Promise<void> {
  const grants: S3Grant[] = [];
  for (const { name, cors } of buckets) {
    await admin.putBucket(name, { owner: OWNER, cors });
    const bucket = await admin.getBucket(name);
    assert(bucket !== undefined, "only this process deletes buckets");
    grants.push({ bucket: name, bucketId: bucket.id, access: "ReadWrite" });
  }
  for (const id of await admin.listKeys()) if (id !== accessKeyId) await admin.deleteKey(id);
  await admin.putKey(accessKeyId, { owner: OWNER, grants });
}
