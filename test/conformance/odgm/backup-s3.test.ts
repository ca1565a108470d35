// Backups in a bucket: the same files as in a folder. OAAS_TEST_S3 names another server in place of
// the one of the test, with the bucket `backups` and its keys.
import { randomBytes } from "node:crypto";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { S3_ENV } from "#api/workload/backup.ts";
import { S3Store } from "#workloads/odgm/archive/s3-store.ts";
import { textChunks } from "#workloads/odgm/archive/store.ts";

import { BackupBed } from "./backup-bed.ts";
import { clearAll } from "./odgm-process.ts";
import { S3_KEYS, S3Server } from "./s3-server.ts";

const LARGE = randomBytes(33 * 1024 * 1024);
let server: S3Server;

function storeOf(credentials = S3_KEYS): S3Store {
  const { endpoint } = server;
  const place = { bucket: "backups", prefix: "nightly", region: "eu-north-1", endpoint };
  return new S3Store({ kind: "s3", ...place }, credentials);
}

async function* chunks(): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < LARGE.byteLength; at += 65_536) {
    yield await Promise.resolve(LARGE.subarray(at, at + 65_536));
  }
}

beforeAll(async () => {
  server = await S3Server.start();
});

afterAll(() => server.close());

it("keeps small and large files, lists folders over pages, and removes them", async () => {
  const store = storeOf();
  server.busy = 1;
  expect(await store.folders()).toEqual([]);
  for (const folder of ["a", "b", "c"]) await store.write(`${folder}/m.json`, textChunks(folder));
  await store.write("a/cart/partition-00000.gz", chunks());
  expect(await store.folders()).toEqual(["a", "b", "c"]);
  expect(await store.readText("b/m.json")).toBe("b");
  expect(await store.readText("b/none.json")).toBeUndefined();
  const parts: Uint8Array[] = [];
  for await (const part of store.read("a/cart/partition-00000.gz")) parts.push(part);
  expect(Buffer.compare(Buffer.concat(parts), LARGE)).toBe(0);
  await store.remove("a");
  expect([...server.objects.keys()]).toEqual(["nightly/b/m.json", "nightly/c/m.json"]);
});

it("holds a backup that is restored", async () => {
  const endpoint = process.env["OAAS_TEST_S3"] ?? server.endpoint;
  const place = { bucket: "backups", prefix: "restored", region: "eu-north-1", endpoint };
  process.env[S3_ENV.accessKeyId] = S3_KEYS.accessKeyId;
  process.env[S3_ENV.secretAccessKey] = S3_KEYS.secretAccessKey;
  const shape = { shardType: "Basic", members: 1, partitions: 1 } as const;
  const beds = await Promise.all([BackupBed.start(shape), BackupBed.start(shape)]);
  const [from, to] = beds;
  try {
    for (let n = 0; n < 20; n += 1) await from.data.set(`object-${n}`, { n: String(n) });
    const report = await from.run({ kind: "s3", ...place }, { keep: 1 });
    expect(report).toMatchObject({ kind: "done", objects: 20 });
    expect(await to.run({ kind: "s3", ...place }, { restore: 1 })).toEqual(report);
    expect(await to.objects()).toEqual(await from.objects());
  } finally {
    for (const bed of beds) bed.close();
    await clearAll();
  }
});

it("says where and why it was refused", async () => {
  const store = storeOf({ ...S3_KEYS, accessKeyId: "another" });
  await expect(store.folders()).rejects.toThrow(
    "s3://backups/nightly: the server answered 403 InvalidAccessKeyId: no such key",
  );
});
