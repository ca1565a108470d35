// Tests the HTTP front end with the JavaScript SDK and plain HTTP, on a real store in memory.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { Readable } from "node:stream";

import * as sdk from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { presign } from "#workloads/core/s3/protocol/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { openStore, STORE_TUNING } from "../store/index.ts";
import { MemoryIndex } from "../testing/memory-index.ts";
import { MemorySegments } from "../testing/memory-segments.ts";
import { loadDigests } from "./digests.ts";
import { attachS3Handler, createS3Handler, type S3RequestReport } from "./index.ts";

const MIB = 2 ** 20;
const Bucket = "own";
const credentials = { accessKeyId: "key", secretAccessKey: "secret" };
const reports: S3RequestReport[] = [];
const server = createServer();
const segments = new MemorySegments();
const store = openStore({
  index: new MemoryIndex(),
  segments,
  log: silentLogger,
  segmentPrefix: "test",
  tuning: {
    partBytesMin: 1,
    segmentSizes: { ...STORE_TUNING.segmentSizes, minBytes: 32 * MIB, shortBytes: 32 * MIB },
  },
});
let origin: string;
let s3: sdk.S3;

beforeAll(async () => {
  await store.admin.initialize();
  const idOf = async (name: string): Promise<string> => {
    const rule = { allowedOrigins: ["*"], allowedMethods: ["PUT"] };
    const cors = [{ ...rule, allowedHeaders: [], exposeHeaders: [] }];
    await store.admin.putBucket(name, { owner: "team", cors, publicPrefixes: ["public/"] });
    return (await store.admin.getBucket(name))?.id ?? "";
  };
  await idOf("reused");
  await store.admin.putKey("key", {
    owner: "team",
    grants: [
      { bucket: Bucket, bucketId: await idOf(Bucket), access: "ReadWrite" },
      { bucket: "readable", bucketId: await idOf("readable"), access: "Read" },
      { bucket: "reused", bucketId: "0".repeat(16), access: "ReadWrite" },
    ],
  });
  const handler = await createS3Handler({
    store: store.objects,
    secretOf: () => credentials.secretAccessKey,
    log: silentLogger,
    allowPublicReads: true,
    onRequest: (report) => reports.push(report),
  });
  attachS3Handler(server, handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const region = "rawstor";
  s3 = new sdk.S3({ endpoint: origin, region, credentials, forcePathStyle: true, maxAttempts: 1 });
});

afterAll(async () => {
  s3.destroy();
  server.closeAllConnections();
  await once(server.close(), "close");
  await store.close();
});

function urlOf(method: string, path: string, query = {}, headers = {}): string {
  const time = { nowMs: Date.now(), expiresSeconds: 600 };
  const signed = { method, origin, path, query, headers, region: "rawstor", ...credentials };
  return presign({ ...signed, ...time }, signingHashes);
}

async function codeOf(answer: Promise<Response>): Promise<string> {
  const response = await answer;
  return /<Code>(\w+)</.exec(await response.text())?.[1] ?? String(response.status);
}

async function read(Key: string): Promise<Buffer> {
  const { Body } = await s3.getObject({ Bucket, Key });
  return Buffer.from((await Body?.transformToByteArray()) ?? []);
}

describe("a request without a signature", () => {
  beforeAll(async () => {
    for (const Key of ["public/a b.png", "private", "publicity"]) {
      await s3.putObject({ Bucket, Key, Body: "picture", ContentType: "image/png" });
    }
  });

  it("reads a public object, also in part and with a parameter against caches", async () => {
    const whole = await fetch(`${origin}/own/public/a%20b.png?v=3`);
    expect([whole.headers.get("content-type"), await whole.text()]).toEqual([
      "image/png",
      "picture",
    ]);
    const part = await fetch(`${origin}/own/public/a%20b.png`, { headers: { range: "bytes=0-2" } });
    expect([part.status, await part.text()]).toEqual([206, "pic"]);
    const numbered = await fetch(`${origin}/own/public/a%20b.png?partNumber=1`);
    expect([numbered.ok, await numbered.text()]).toEqual([true, "picture"]);
  });

  it.each([
    ["HEAD", "/own/public/a%20b.png", "200"],
    ["GET", "/own/public/missing", "NoSuchKey"],
    ["GET", "/own/public%2F..%2Fprivate", "NoSuchKey"],
    ["GET", "/own/private", "AccessDenied"],
    ["GET", "/own/publicity", "AccessDenied"],
    ["GET", "/own/missing", "AccessDenied"],
    ["GET", "/missing/public/a", "AccessDenied"],
    ["GET", "/own?prefix=public/", "AccessDenied"],
    ["GET", "/own/public/a%20b.png?tagging", "AccessDenied"],
    ["GET", "/own/public/a%20b.png?uploadId=1", "AccessDenied"],
    ["GET", "/own/public/a%20b.png?versionId=null", "AccessDenied"],
    ["GET", "/own/public/a%20b.png?partNumber=1&versionId=null", "AccessDenied"],
    ["GET", "/own/public/a%20b.png?response-content-type=text/html", "AccessDenied"],
    ["PUT", "/own/public/new", "AccessDenied"],
    ["POST", "/own/public/new?uploads", "AccessDenied"],
    ["DELETE", "/own/public/a%20b.png", "AccessDenied"],
  ])("%s %s answers %s", async (method, path, want) => {
    expect(await codeOf(fetch(origin + path, { method }))).toBe(want);
  });

  it("reads nothing from a store that does not allow it", async () => {
    const options = { store: store.objects, secretOf: () => "secret", log: silentLogger };
    const closed = createServer();
    attachS3Handler(closed, await createS3Handler(options));
    await once(closed.listen(0, "127.0.0.1"), "listening");
    const { port } = closed.address() as AddressInfo;
    const code = await codeOf(fetch(`http://127.0.0.1:${port}/own/public/a%20b.png`));
    closed.closeAllConnections();
    await once(closed.close(), "close");
    expect(code).toBe("AccessDenied");
  });
});

describe("digests", () => {
  it.each([
    ["CRC32", "cbf43926"],
    ["CRC32C", "e3069283"],
    ["CRC64NVME", "ae8b14860a799888"],
  ] as const)("give the check value of %s beside another body", async (algorithm, want) => {
    const start = await loadDigests();
    const [digest, other] = [start(algorithm), start(algorithm)];
    for (const piece of ["1234", "", "56789"]) {
      digest.update(Buffer.from(piece));
      other.update(Buffer.from("other"));
    }
    expect(digest.digest().toString("hex")).toBe(want);
  });
});

describe("the JavaScript SDK", () => {
  it.each(["CRC32", "CRC32C", "SHA1", "SHA256"] as const)("streams with %s", async (algorithm) => {
    const bytes = randomBytes(MIB + 5);
    const Body = Readable.from([bytes.subarray(0, 70_000), bytes.subarray(70_000)]);
    const object = { Bucket, Key: `a/../<&> +%ü/${algorithm}` };
    const shape = { ContentLength: bytes.length, ChecksumAlgorithm: algorithm };
    await s3.putObject({ ...object, ...shape, Body });
    expect((await read(object.Key)).equals(bytes)).toBe(true);
    const head = await s3.headObject({ ...object, ChecksumMode: "ENABLED" });
    expect(head.ContentEncoding).toBeUndefined();
    expect(head[`Checksum${algorithm}`]).toBeDefined();
    const { Contents } = await s3.listObjectsV2({ Bucket, Prefix: object.Key, MaxKeys: 1 });
    expect(Contents?.[0]?.Key).toBe(object.Key);
  });

  it.each(["CRC32", "CRC32C", "CRC64NVME"] as const)("gets one %s of all parts", async (name) => {
    const object = { Bucket, Key: `parts-${name}` };
    const scheme = { ChecksumAlgorithm: name, ChecksumType: "FULL_OBJECT" } as const;
    const { UploadId = "" } = await s3.createMultipartUpload({ ...object, ...scheme });
    const pieces = [randomBytes(70_001), randomBytes(3), randomBytes(4096)];
    const Parts = [];
    for (const [index, body] of pieces.entries()) {
      const query = { uploadId: UploadId, partNumber: String(index + 1) };
      const put = await fetch(urlOf("PUT", `/own/${object.Key}`, query), { method: "PUT", body });
      Parts.push({ PartNumber: index + 1, ETag: put.headers.get("etag") ?? "" });
    }
    const whole = (await loadDigests())(name);
    whole.update(Buffer.concat(pieces));
    const upload = { ...object, UploadId };
    expect((await s3.listParts(upload)).Parts).toMatchObject(Parts);
    const { Uploads } = await s3.listMultipartUploads({ Bucket, Prefix: object.Key });
    expect(Uploads).toMatchObject([{ UploadId }]);
    const done = await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
    expect(done[`Checksum${name}`]).toBe(whole.digest().toString("base64"));
    const second = await s3.headObject({ ...object, PartNumber: 2 });
    expect(second).toMatchObject({ ContentLength: 3, PartsCount: 3 });
  });

  it("presigns a PUT that takes any body, and a GET with a file name", async () => {
    const object = { Bucket, Key: "presigned" };
    const put = await getSignedUrl(
      s3,
      new sdk.PutObjectCommand({ ...object, Metadata: { a: "b" } }),
    );
    expect(await codeOf(fetch(put, { method: "PUT", body: "text" }))).toBe("200");
    const name = 'attachment; filename="日本.txt"';
    const get = new sdk.GetObjectCommand({ ...object, ResponseContentDisposition: name });
    const response = await fetch(await getSignedUrl(s3, get));
    expect(await response.text()).toBe("text");
    expect(response.headers.get("x-amz-meta-a")).toBe("b");
    const disposition = response.headers.get("content-disposition") ?? "";
    expect(Buffer.from(disposition, "latin1").toString()).toBe(name);
  });
});

describe("a refused request", () => {
  it.each([
    [{ "content-md5": Buffer.alloc(16).toString("base64") }, "BadDigest"],
    [{ "x-amz-checksum-crc32": "AAAAAQ==" }, "BadDigest"],
    [{ "if-none-match": "*" }, "PreconditionFailed"],
    [{ "x-amz-meta-a": "x".repeat(2048) }, "MetadataTooLarge"],
    [{ "x-amz-copy-source": "reused/key" }, "AccessDenied"],
  ])("leaves the object as it was in case %#", async (headers, want) => {
    await s3.putObject({ Bucket, Key: "kept", Body: "old" });
    const url = urlOf("PUT", "/own/kept", {}, headers);
    expect(await codeOf(fetch(url, { method: "PUT", headers, body: Buffer.alloc(MIB) }))).toBe(
      want,
    );
    expect((await read("kept")).toString()).toBe("old");
  });

  it.each([
    ["GET", "/readable/key", "NoSuchKey"],
    ["PUT", "/readable/key", "AccessDenied"],
    ["DELETE", "/readable/key", "AccessDenied"],
    ["GET", "/reused", "AccessDenied"],
  ])("%s %s answers %s", async (method, path, want) => {
    expect(await codeOf(fetch(urlOf(method, path), { method }))).toBe(want);
  });

  it.each([
    ["<a>".repeat(50_000), "MalformedXML"],
    ["<a/>".repeat(100_001), "MalformedXML"],
    ['<!DOCTYPE a [<!ENTITY b "c">]><Delete>&b;</Delete>', "MalformedXML"],
    [" ".repeat(4 * MIB + 1), "MaxMessageLengthExceeded"],
  ])("has XML past a limit in case %#", async (body, want) => {
    const url = urlOf("POST", "/own", { delete: "" });
    expect(await codeOf(fetch(url, { method: "POST", body }))).toBe(want);
  });

  it("is answered without 100 Continue, and with CORS headers", async () => {
    const headers = { expect: "100-continue", "content-length": 6 * 2 ** 30, origin: "http://a" };
    const put = request(urlOf("PUT", "/own/huge"), { method: "PUT", headers });
    put.on("continue", () => put.destroy(new Error("the body was asked for")));
    expect(await once(put, "response")).toMatchObject([
      { statusCode: 400, headers: { "access-control-allow-origin": "*" } },
    ]);
    put.destroy();
  });

  it("stores nothing if its body breaks off", async () => {
    const headers = { expect: "100-continue", "content-length": 10 };
    const put = request(urlOf("PUT", "/own/broken"), { method: "PUT", headers });
    await once(put, "continue");
    put.write("half", () => put.destroy());
    await once(put, "error");
    await waitUntil(() => reports.some(({ code }) => code === "IncompleteBody"), {
      what: "the report of the broken upload",
      deadlineMs: 20_000,
    });
    await expect(read("broken")).rejects.toMatchObject({ name: "NoSuchKey" });
  });
});

it("does not commit an upload whose client gave up while it waited for the disks", async () => {
  const { gate } = segments;
  const [waiting, resumed] = [Promise.withResolvers<null>(), Promise.withResolvers<null>()];
  segments.gate = async (call, effect) => {
    if (call.kind === "append") waiting.resolve(null);
    await resumed.promise;
    return await gate(call, effect);
  };
  const connected = once(server, "connection") as Promise<[Socket]>;
  const sent = request(urlOf("PUT", "/own/lock"), { method: "PUT", agent: false }).end("held");
  const [[socket]] = await Promise.all([connected, waiting.promise]);
  const earlier = reports.length;
  await Promise.all([once(socket, "close"), once(sent.destroy(), "error")]);
  segments.gate = gate;
  resumed.resolve(null);
  await waitUntil(() => reports.length > earlier, {
    what: "the end of the upload",
    deadlineMs: 20_000,
  });
  expect(await codeOf(fetch(urlOf("GET", "/own/lock")))).toBe("NoSuchKey");
});

it("shows the public prefixes as the policy of a bucket", async () => {
  const { Policy = "" } = await s3.getBucketPolicy({ Bucket: "readable" });
  const Resource = ["arn:aws:s3:::readable/public/*"];
  expect(JSON.parse(Policy)).toMatchObject({
    Statement: [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }],
  });
  await store.admin.putBucket("readable", { owner: "team", cors: [] });
  await expect(s3.getBucketPolicy({ Bucket: "readable" })).rejects.toMatchObject({
    name: "NoSuchBucketPolicy",
  });
});
