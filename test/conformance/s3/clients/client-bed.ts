// A gateway on loopback for clients' tests, with HTTP and HTTPS. Its segments lie in a temporary
// folder, so its encryption is real.
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { S3 } from "@aws-sdk/client-s3";

import type { S3Grant } from "#api/workload/s3/s3-admin.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { createS3Handler } from "#workloads/s3/http/index.ts";
import { listen } from "#workloads/s3/listener.ts";
import { openFolderSegments } from "#workloads/s3/segments/folder-segments.ts";
import { openStore, type StoreAdmin } from "#workloads/s3/store/index.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";

/** The key may write to `own` and to `monthly`, which expires objects, and read `readable`. */
export const KEY = { accessKeyId: "key", secretAccessKey: "secret" } as const;

/** A gateway that listens. */
export interface ClientBed {
  readonly origin: string;
  readonly tlsPort: number;
  readonly s3: S3;
  readonly admin: StoreAdmin;
  /** A temporary folder, which `close` removes. The segments are in its folder `segments`. */
  readonly folder: string;
  /** The bytes of an object in the bucket `own`. */
  read(key: string): Promise<Buffer>;
  close(): Promise<void>;
}

/** Starts an empty store. */
export async function startClientBed({ isEncrypted = true } = {}): Promise<ClientBed> {
  const folder = mkdtempSync(join(tmpdir(), "s3-clients-"));
  const passphrase = isEncrypted ? Buffer.from("the passphrase of a test") : undefined;
  const segments = await openFolderSegments(join(folder, "segments"), { passphrase });
  const store = openStore({ index: new MemoryIndex(), segments, log, segmentPrefix: "test" });
  await declare(store.admin);
  const secretOf = (): string => KEY.secretAccessKey;
  const handler = await createS3Handler({ store: store.objects, secretOf, log });
  const [anyPort, identity] = [{ host: "127.0.0.1", port: 0 }, await loopbackCertificate()];
  const plain = await listen(createServer(), handler, anyPort);
  const secure = await listen(createTlsServer(identity), handler, anyPort);
  const origin = `http://127.0.0.1:${plain.port}`;
  const s3 = new S3({
    endpoint: origin,
    region: "rawstor",
    forcePathStyle: true,
    credentials: { ...KEY },
    maxAttempts: 1,
  });
  return {
    origin,
    tlsPort: secure.port,
    s3,
    admin: store.admin,
    folder,
    read: async (Key) => {
      const { Body } = await s3.getObject({ Bucket: "own", Key });
      return Buffer.from((await Body?.transformToByteArray()) ?? []);
    },
    close: async () => {
      s3.destroy();
      await Promise.all([plain.close(100), secure.close(100)]);
      await store.close();
      await segments.close();
      rmSync(folder, { recursive: true });
    },
  };
}

async function declare(admin: StoreAdmin): Promise<void> {
  await admin.initialize();
  const rule = { allowedOrigins: ["http://127.0.0.1:*"], allowedMethods: ["POST"] };
  const settings = {
    owner: "test",
    cors: [{ ...rule, allowedHeaders: [], exposeHeaders: ["etag"] }],
  };
  const grants: S3Grant[] = [];
  for (const bucket of ["own", "monthly", "readable"]) {
    await admin.putBucket(
      bucket,
      bucket === "monthly" ? { ...settings, expiryDays: 30 } : settings,
    );
    const bucketId = (await admin.getBucket(bucket))?.id ?? "";
    grants.push({ bucket, bucketId, access: bucket === "readable" ? "Read" : "ReadWrite" });
  }
  await admin.putKey(KEY.accessKeyId, { owner: "test", grants });
}

/** The fields that sign a form with these conditions. It shares no code with the gateway. */
export function signForm(
  conditions: readonly unknown[],
  { lifeMs = 3_600_000, keyId = "key" } = {},
): Record<string, string> {
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const scope = [date.slice(0, 8), "rawstor", "s3", "aws4_request"];
  const fields = {
    "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
    "X-Amz-Credential": [keyId, ...scope].join("/"),
    "X-Amz-Date": date,
  };
  const expiration = new Date(Date.now() + lifeMs);
  const document = { expiration, conditions: [...conditions, ...exactly(fields)] };
  const Policy = Buffer.from(JSON.stringify(document)).toString("base64");
  const signature = [...scope, Policy].reduce<Buffer>(
    (key, text) => createHmac("sha256", key).update(text).digest(),
    Buffer.from(`AWS4${KEY.secretAccessKey}`),
  );
  return { ...fields, Policy, "X-Amz-Signature": signature.toString("hex") };
}

/** The conditions that admit only these values. */
export function exactly(fields: Readonly<Record<string, string>>): unknown[] {
  return Object.entries(fields).map(([name, value]) => ({ [name]: value }));
}
