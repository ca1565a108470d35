// Random ranges of 4 KiB, which s5cmd cannot ask for. The client is a process of its own, because
// the gateway runs in the benchmark's. It fails unless every range has the bytes of its file.
//   node ranges.ts PORT PREFIX FOLDER COUNT WORKERS
// It prints the seconds that the requests took.
import { randomInt } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { GetObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { request } from "undici";

import { assert } from "#api/base/index.ts";

import { BUCKET, KEY, REGION } from "./subject.ts";

const RANGE_BYTES = 4096;

const [port = "", prefix = "", folder = "", count = "", workers = ""] = process.argv.slice(2);
const client = new S3Client({
  endpoint: `http://127.0.0.1:${port}`,
  region: REGION,
  forcePathStyle: true,
  credentials: { accessKeyId: KEY.id, secretAccessKey: KEY.secret },
  responseChecksumValidation: "WHEN_REQUIRED",
});
// Presigned URLs keep the client's share of the CPU small. The servers still verify each request.
const objects = await Promise.all(
  readdirSync(folder).map(async (file) => ({
    url: await getSignedUrl(client, new GetObjectCommand({ Bucket: BUCKET, Key: prefix + file })),
    bytes: readFileSync(join(folder, file)),
  })),
);

async function readRanges(ranges: number): Promise<void> {
  for (let done = 0; done < ranges; done += 1) {
    const object = objects[randomInt(objects.length)];
    assert(object !== undefined, "the folder has files");
    const start = randomInt(object.bytes.length - RANGE_BYTES);
    const range = `bytes=${start}-${start + RANGE_BYTES - 1}`;
    const { statusCode, body } = await request(object.url, { headers: { range } });
    const isSame = object.bytes.subarray(start, start + RANGE_BYTES).equals(await body.bytes());
    assert(statusCode === 206 && isSame, `${range} is returned as written; status ${statusCode}`);
  }
}

const startedAtMs = performance.now();
const each = Number(count) / Number(workers);
await Promise.all(Array.from({ length: Number(workers) }, () => readRanges(each)));
console.log((performance.now() - startedAtMs) / 1000);
