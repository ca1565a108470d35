// Backups in a bucket: the same files as in a folder. OAAS_TEST_S3 names another server in place of
// the one of the test, with the bucket `backups` and its keys.
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { GetObjectCommand } from "@aws-sdk/client-s3";
import { afterAll, afterEach, beforeAll, expect, it } from "@jest/globals";

import { S3_ENV } from "#api/workload/oaas/programs/backup.ts";
import { createS3Client, credentialsOf } from "#workloads/odgm/backup/job/s3-client.ts";
import { S3Store } from "#workloads/odgm/backup/job/s3-store.ts";
import { textChunks } from "#workloads/odgm/backup/job/store.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { makeAuthority, writeLeaf } from "../support/certificates.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";
import { S3_KEYS, S3Server } from "../support/s3-server.ts";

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

afterEach(() => {
  server.isLocked = false;
});

afterAll(async () => {
  server.close();
  await clearAll();
});

const PLACE = { kind: "s3", bucket: "backups", prefix: "team/shop", region: "eu-north-1" } as const;

it("keeps small and large files, lists folders over pages, and removes them", async () => {
  const store = storeOf();
  server.busy = 1;
  server.isLocked = true;
  expect(await store.folders()).toEqual([]);
  for (const folder of ["a", "b", "c"]) await store.write(`${folder}/m.json`, textChunks(folder));
  await store.write("a/cart/partition-00000.gz", chunks());
  expect(await store.folders()).toEqual(["a", "b", "c"]);
  expect(await store.readText("b/m.json")).toBe("b");
  expect(await store.readText("b/none.json")).toBeUndefined();
  const parts: Uint8Array[] = [];
  for await (const part of store.read("a/cart/partition-00000.gz")) parts.push(part);
  expect(Buffer.compare(Buffer.concat(parts), LARGE)).toBe(0);
  expect(await store.files("a")).toEqual(["m.json"]);
  server.isLocked = false;
  await store.remove("a");
  expect([...server.objects.keys()]).toEqual(["nightly/b/m.json", "nightly/c/m.json"]);
});

it("holds a backup that is restored", async () => {
  const endpoint = process.env["OAAS_TEST_S3"] ?? server.endpoint;
  const place = { bucket: "backups", prefix: "team/restored", region: "eu-north-1", endpoint };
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

    // A lock that refuses the pruning does not fail the backup.
    server.isLocked = true;
    const locked = { kind: "s3", ...place, endpoint: server.endpoint } as const;
    const warning = expect.stringMatching(/could not be removed: 1 .*object is locked/);
    expect(await from.run(locked, { keep: 1 })).toMatchObject({ kind: "done", warning });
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

it("signs with a session token from the Secret, from STS or from an agent", async () => {
  const { endpoint } = server;
  const file = join(scratch(), "token");
  writeFileSync(file, "pod");
  const keys = { AWS_ACCESS_KEY_ID: S3_KEYS.accessKeyId, AWS_SECRET_ACCESS_KEY: "secret" };
  const role = { AWS_ROLE_ARN: "arn:aws:iam::1:role/backups", AWS_WEB_IDENTITY_TOKEN_FILE: file };
  const agent = { AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: file };
  for (const [env, token] of [
    [{ ...role, AWS_ENDPOINT_URL_STS: `${endpoint}/sts` }, "for-pod"],
    [{ ...keys, AWS_SESSION_TOKEN: "given" }, "given"],
    [{ ...agent, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/agent` }, "for-pod"],
  ] as const) {
    const place = { ...PLACE, endpoint };
    await new S3Store(place, credentialsOf(place, env)).folders();
    expect(server.sessionToken).toBe(token);
  }
  expect(() => credentialsOf(PLACE, {})).toThrow("s3.serviceAccountName");
});

it("trusts a private CA only if it is named, also with CRLF and a BOM", async () => {
  const folder = join(scratch(), "tls");
  await writeLeaf(folder, {
    uri: "spiffe://s3",
    by: await makeAuthority("s3"),
    address: "127.0.0.1",
  });
  const read = (name: string): Buffer => readFileSync(join(folder, name));
  const secure = await S3Server.start({ key: read("tls.key"), cert: read("tls.crt") });
  const caFile = join(folder, "windows.crt");
  writeFileSync(caFile, `\uFEFF${read("ca.crt").toString().replaceAll("\n", "\r\n")}`);
  const place = { ...PLACE, endpoint: secure.endpoint };
  try {
    await expect(new S3Store(place, S3_KEYS).folders()).rejects.toThrow("certificate");
    expect(await new S3Store({ ...place, caFile }, S3_KEYS).folders()).toEqual([]);
    const wrong = { ...place, caFile: join(folder, "tls.key") };
    expect(() => new S3Store(wrong, S3_KEYS)).toThrow("s3.caRef");
  } finally {
    secure.close();
  }
});

it.each([
  [false, "localhost/backups/a"],
  [true, "backups.localhost/a"],
])("with isVirtualHosted %s the address is %s", async (isVirtualHosted, address) => {
  const client = createS3Client(
    { ...PLACE, endpoint: "http://localhost", isVirtualHosted },
    S3_KEYS,
  );
  // Ends the request before it is sent.
  client.middlewareStack.add(
    () => (args) => {
      const { hostname, path } = args.request as { hostname: string; path: string };
      throw new Error(`asked ${hostname}${path}`);
    },
    { step: "build" },
  );
  const request = new GetObjectCommand({ Bucket: "backups", Key: "a" });
  await expect(client.send(request)).rejects.toThrow(`asked ${address}`);
});
