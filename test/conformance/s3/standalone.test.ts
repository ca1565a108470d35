// The standalone gateway with the JavaScript SDK, across restarts.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { afterAll, expect, it } from "@jest/globals";

import { silentLogger } from "#workloads/platform/index.ts";
import { startStandalone } from "#workloads/s3/standalone.ts";

const root = mkdtempSync(join(tmpdir(), "s3-standalone-"));
const OBJECT = { Bucket: "photos", Key: "a/../b" };
const secretAccessKey = "secret";

afterAll(() => rmSync(root, { recursive: true }));

/** Runs a gateway with the key `served`, and gives `use` a client with the key `used`. */
async function run<T>(folder: string, use: (s3: S3Client) => Promise<T>, served = "a", used = "a") {
  const gateway = await startStandalone({
    folder: join(root, folder),
    listen: { host: "127.0.0.1", port: 0 },
    accessKeyId: served,
    secretAccessKey,
    buckets: [{ name: OBJECT.Bucket, cors: [] }],
    log: silentLogger,
  });
  const s3 = new S3Client({
    endpoint: `http://127.0.0.1:${gateway.port}`,
    region: "rawstor",
    forcePathStyle: true,
    credentials: { accessKeyId: used, secretAccessKey },
  });
  try {
    return await use(s3);
  } finally {
    s3.destroy();
    await gateway.close();
  }
}

const put = (s3: S3Client) => s3.send(new PutObjectCommand({ ...OBJECT, Body: "picture" }));
const get = async (s3: S3Client) =>
  (await s3.send(new GetObjectCommand(OBJECT))).Body?.transformToString();

it("keeps objects across a restart with another key, and refuses the old key", async () => {
  await run("kept", put);
  expect(await run("kept", get, "b", "b")).toBe("picture");
  await expect(run("kept", get, "b", "a")).rejects.toMatchObject({ name: "InvalidAccessKeyId" });
});

it("does not start on segments whose index is lost", async () => {
  await run("lost", put);
  rmSync(join(root, "lost", "index"), { recursive: true });
  await expect(run("lost", get)).rejects.toThrow("has segments but no index");
});
