// The requests of Velero's plugin for AWS, sent with the JavaScript SDK. The plugin uploads with an
// empty x-amz-tagging and CRC32, or with the checksum that its location names, in parts of 5 MiB.
import { createHash, randomBytes } from "node:crypto";

import type { ChecksumAlgorithm } from "@aws-sdk/client-s3";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  paginateListObjectsV2,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";

import { BUCKET as Bucket, startTestGateway, type TestGateway } from "./gateway-bed.ts";

const PART_BYTES = 5 * 2 ** 20;

let gateway: TestGateway;
/** The operations that were sent with an empty x-amz-tagging. */
const tagged = new Set<string | undefined>();

beforeAll(async () => {
  gateway = await startTestGateway(new MemoryIndex());
  gateway.s3.middlewareStack.add(
    (next, context) => (call) => {
      const { headers } = call.request as { headers: Record<string, string> };
      if (headers["x-amz-tagging"] === "") tagged.add(context.commandName);
      return next(call);
    },
    { step: "deserialize" },
  );
});
afterAll(() => gateway.close());

const digestOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

function upload(Key: string, Body: Buffer, checksum: ChecksumAlgorithm = "CRC32") {
  const params = { Bucket, Key, Body, Tagging: "", ChecksumAlgorithm: checksum };
  return new Upload({ client: gateway.s3, params, partSize: PART_BYTES }).done();
}

async function list(Prefix: string, Delimiter?: string): Promise<(string | undefined)[]> {
  const request = { Bucket, Prefix, ...(Delimiter === undefined ? {} : { Delimiter }) };
  const pages = await Array.fromAsync(
    paginateListObjectsV2({ client: gateway.s3, pageSize: 2 }, request),
  );
  return pages.flatMap(({ CommonPrefixes = [], Contents = [] }) => [
    ...CommonPrefixes.map((one) => one.Prefix),
    ...Contents.map((one) => one.Key),
  ]);
}

it.each(["CRC32", "SHA256"] as const)("stores an archive in parts with %s", async (checksum) => {
  const [Key, archive] = [`large/${checksum}.tar.gz`, randomBytes(PART_BYTES + 1000)];
  expect((await upload(Key, archive, checksum)).ETag).toMatch(/-2"$/);
  expect(tagged).toContain("CreateMultipartUploadCommand");
  const { Body } = await gateway.s3.send(new GetObjectCommand({ Bucket, Key }));
  expect(digestOf((await Body?.transformToByteArray()) ?? Buffer.of())).toBe(digestOf(archive));
});

it("stores, finds, hands out and deletes backups", async () => {
  const folder = "velero/backups/";
  const filesOf = (name: string) =>
    [`${name}-logs.gz`, `${name}.tar.gz`, "velero-backup.json"].map(
      (file) => `${folder}${name}/${file}`,
    );
  const exists = (Key: string) => gateway.s3.send(new HeadObjectCommand({ Bucket, Key }));
  const log = `${folder}mon/mon-logs.gz`;
  expect(await list("velero/", "/")).toEqual([]);
  await expect(exists(log)).rejects.toMatchObject({ name: "NotFound" });

  for (const key of ["mon", "tue", "wed"].flatMap(filesOf)) await upload(key, Buffer.from(key));
  expect(tagged).toContain("PutObjectCommand");
  expect((await exists(log)).ContentLength).toBe(log.length);
  expect(await list("velero/", "/")).toEqual([folder]);
  expect(await list(folder, "/")).toEqual([`${folder}mon/`, `${folder}tue/`, `${folder}wed/`]);

  const download = new GetObjectCommand({ Bucket, Key: log });
  const url = await getSignedUrl(gateway.s3, download, { expiresIn: 600 });
  expect(await (await fetch(url)).text()).toBe(log);

  expect(await list(`${folder}mon/`)).toEqual(filesOf("mon"));
  for (const Key of filesOf("mon")) await gateway.s3.send(new DeleteObjectCommand({ Bucket, Key }));
  expect(await list(folder, "/")).toEqual([`${folder}tue/`, `${folder}wed/`]);
  expect((await fetch(url)).status).toBe(404);
});
