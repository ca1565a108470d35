// Records an S3 store: the index and the segments of a standalone gateway.
import { S3 } from "@aws-sdk/client-s3";

import { silentLogger } from "#workloads/platform/index.ts";
import type * as Standalone from "#workloads/s3/standalone.ts";

import { scratch } from "../../odgm/support/odgm-process.ts";
import { importFrom } from "./archives.ts";

/** The one bucket. */
export const BUCKET = { Bucket: "recorded" };
/** The headers of every object. */
export const HEADERS = { ContentType: "text/plain", Metadata: { owner: "anna" } };
const PARTS = [Buffer.alloc(5 << 20, "a"), Buffer.alloc(1_000, "b")];
const SINGLE = {
  empty: Buffer.alloc(0),
  "folder/grüß": Buffer.from("small"),
  large: Buffer.alloc(300_000, "0123456"),
};
/** Every object by its key, in the order of a listing. */
export const OBJECTS: Readonly<Record<string, Buffer>> = { ...SINGLE, parts: Buffer.concat(PARTS) };

/** Serves the store in this folder on loopback while `use` runs. */
export async function withStore(
  start: typeof Standalone.startStandalone,
  folder: string,
  use: (s3: S3) => Promise<void>,
): Promise<void> {
  const credentials = { accessKeyId: "key", secretAccessKey: "secret" };
  const listen = { host: "127.0.0.1", port: 0 };
  const buckets = [{ name: BUCKET.Bucket, cors: [] }];
  const gateway = await start({ ...credentials, folder, listen, buckets, log: silentLogger });
  const endpoint = `http://127.0.0.1:${gateway.port}`;
  const s3 = new S3({ endpoint, region: "rawstor", forcePathStyle: true, credentials });
  try {
    await use(s3);
  } finally {
    s3.destroy();
    await gateway.close();
  }
}

/** Returns the folder of a store that the release at `root` has written. */
export async function recordS3(root: string): Promise<string> {
  const { startStandalone } = await importFrom<typeof Standalone>(
    root,
    "workloads/s3/standalone.ts",
  );
  const folder = scratch();
  await withStore(startStandalone, folder, async (s3) => {
    for (const Key of ["large", "deleted"]) await s3.putObject({ ...BUCKET, Key, Body: "old" });
    await s3.deleteObject({ ...BUCKET, Key: "deleted" });
    for (const [Key, Body] of Object.entries(SINGLE)) {
      await s3.putObject({ ...BUCKET, ...HEADERS, Key, Body });
    }
    const { UploadId } = await s3.createMultipartUpload({ ...BUCKET, ...HEADERS, Key: "parts" });
    const upload = { ...BUCKET, Key: "parts", UploadId };
    const Parts = [];
    for (const [at, Body] of PARTS.entries()) {
      const { ETag } = await s3.uploadPart({ ...upload, PartNumber: at + 1, Body });
      Parts.push({ ETag, PartNumber: at + 1 });
    }
    await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
  });
  return folder;
}
