// File keys against a real S3 gateway: through the OaaS gateway on Raft shards, and the deletion of
// unused blobs by a program whose time the test sets.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { Files } from "#api/gen/oaas-files_pb.ts";
import { encodeBlobName, parseBlobName } from "#api/workload/oaas/classes/files.ts";
import { ODGM_ENV, parseOdgmEnv } from "#api/workload/oaas/programs/odgm.ts";
import { classCredentials } from "#cli/dev/callers.ts";
import { collectionOf } from "#cli/dev/collection.ts";
import { makeFolder, writeFiles } from "#test/integration/cli/project-folder.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { nodeTime } from "#workloads/odgm/base/timers.ts";
import { blobFolderOf } from "#workloads/odgm/files/bucket.ts";
import { startOdgm } from "#workloads/odgm/process/odgm.ts";
import { createGrpcClient, silentLogger } from "#workloads/platform/index.ts";
import { startStandalone } from "#workloads/s3/standalone.ts";
import { upload, type Upload } from "#workloads/sdk/client/index.ts";
import { ObjectClient } from "#workloads/sdk/object-client.ts";

import { COLLECTION, options } from "../support/members.ts";
import { Bed, PATIENT, read, soon } from "../support/slot-bed.ts";

const KEYS = { accessKeyId: "files-test", secretAccessKey: "a secret of this test" };
const DAY_MS = 86_400_000;

/** How far the bucket's clock is ahead. */
let bucketAheadMs = 0;
const bucketClock = { ...nodeTime.clock, nowMs: () => Date.now() + bucketAheadMs };
let folder: string;
let s3: Awaited<ReturnType<typeof startStandalone>>;

const storeOf = (prefix: string) => ({
  bucket: "pictures",
  folder: prefix,
  endpoint: `http://127.0.0.1:${s3.port}`,
  region: "rawstor",
  secretRef: { name: prefix },
  maxSize: "1Ki",
});

const KEY_SPECS = [
  { name: "picture", type: "File" },
  { name: "scan", type: "File", access: "Private" },
];

function mountSecret(name: string): Promise<void> {
  return writeFiles(join(folder, "secrets", name), {
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
  });
}

beforeAll(async () => {
  folder = await makeFolder();
  s3 = await startStandalone({
    folder: join(folder, "s3"),
    listen: { host: "127.0.0.1", port: 0 },
    ...KEYS,
    buckets: [{ name: "pictures", cors: [] }],
    log: silentLogger,
    clock: bucketClock,
  });
}, 120_000);

afterAll(async () => {
  await s3.close();
  await rm(folder, { recursive: true });
}, 60_000);

describe("through the gateway", () => {
  let bed: Bed;

  const ask = (path: string, init: RequestInit = {}): Promise<Response> =>
    fetch(bed.url(path), { headers: PATIENT, redirect: "manual", ...init });
  const begin = (id: string, body = '{"size":5,"content_type":"text/plain"}', key = "picture") =>
    ask(`/${id}/files/${key}`, { method: "POST", body });
  const begun = async (id: string): Promise<Upload> => (await (await begin(id)).json()) as Upload;
  const commit = (id: string, name: string | null): Promise<Response> =>
    ask(`/${id}/entries/picture`, { method: "PUT", body: JSON.stringify(name) });
  const faultOf = async (answer: Promise<Response>): Promise<string> => {
    const response = await answer;
    const { error } = (await response.json()) as { error: { code: string; message: string } };
    return `${response.status} ${error.code} ${error.message}`;
  };

  beforeAll(async () => {
    const resolvedClassJson = JSON.stringify({ keys: KEY_SPECS, files: storeOf("raft") });
    const shape = { shardType: "Raft", replicas: 1, partitions: 2, options: {} } as const;
    const env = { [ODGM_ENV.fileSecretsDir]: join(folder, "secrets") };
    bed = await Bed.make(2, { ...shape, resolvedClassJson }, { env });
    await waitUntil(async () => (await read(bed, "any")).status === 404, soon("a link"));
  }, 180_000);

  afterAll(() => bed.close(), 60_000);

  it("names a missing Secret, and uses it as soon as it is mounted", async () => {
    expect(await faultOf(begin("anna"))).toMatch(/^503 FILES_UNAVAILABLE .*no Secret raft/);
    await mountSecret("raft");
    expect((await begin("anna")).status).toBe(200);
  }, 60_000);

  it.each(["a", "b", "c", "d"])(
    "uploads, commits and redirects for object %s",
    async (id) => {
      expect(await faultOf(ask(`/${id}/files/picture`))).toMatch(/^404 NO_ENTRY/);
      const name = await upload(await begun(id), new Blob([`file${id}`]));
      expect((await commit(id, name)).status).toBe(200);
      const { status, headers } = await ask(`/${id}/files/picture`);
      expect([status, headers.get("cache-control")]).toEqual([303, "no-store"]);
      expect(headers.get("location")).toContain(`/pictures/raft/${COLLECTION}/${name}?`);
      const file = await fetch(headers.get("location") ?? "");
      expect(file.headers.get("content-type")).toBe("text/plain");
      expect(await file.text()).toBe(`file${id}`);
      expect((await commit(id, null)).status).toBe(200);
      expect(await faultOf(ask(`/${id}/files/picture`))).toMatch(/^404 NO_ENTRY/);
    },
    60_000,
  );

  it("a URL creates one blob, of the size and type that were asked for", async () => {
    const { url, headers } = await begun("once");
    const put = async (body: string, sent = headers): Promise<number> =>
      (await fetch(url, { method: "PUT", headers: sent, body })).status;
    expect(await put("too long")).toBe(403);
    expect(await put("12345", { ...headers, "content-type": "text/html" })).toBe(403);
    expect(await put("12345", { "content-type": "text/plain" })).toBeGreaterThanOrEqual(400);
    expect(await put("12345")).toBe(200);
    expect(await put("other")).toBe(412);
  }, 60_000);

  it("an entry refuses the name of another object, an old name and other text", async () => {
    const { name } = await begun("anna");
    const parts = parseBlobName(name);
    const old = parts && encodeBlobName({ ...parts, issuedAtMs: parts.issuedAtMs - DAY_MS });
    expect(await faultOf(commit("ben", name))).toMatch(/^400 INVALID_ENTRY .*another object/);
    expect(await faultOf(commit("anna", old ?? ""))).toMatch(/^400 INVALID_ENTRY .*for an hour/);
    expect(await faultOf(commit("anna", "../x"))).toMatch(/^400 INVALID_ENTRY .*not a valid File/);
  }, 60_000);

  it.each([
    ["", "picture", /^400 INVALID_REQUEST the body must be JSON/],
    ['{"size":-1}', "picture", /^400 INVALID_REQUEST size must be/],
    ['{"size":1,"contentType":"a/b"}', "picture", /^400 INVALID_REQUEST unknown field/],
    ['{"size":1025}', "picture", /^400 INVALID_REQUEST .*at most 1024 bytes \(files.maxSize\)/],
    ['{"size":1,"content_type":"a/b\\r\\nx: y"}', "picture", /^400 INVALID_REQUEST .*media type/],
    ['{"size":1}', "other", /^400 KEY_ERROR .*no key "other" of type File/],
    ['{"size":1}', "scan", /^403 ACCESS_DENIED/],
  ])(
    "refuses an upload with %s of the key %s",
    async (body, key, wanted) => expect(await faultOf(begin("anna", body, key))).toMatch(wanted),
    60_000,
  );
});

it("a program deletes the blobs that two scans have not found, and no others", async () => {
  await mountSecret("cleanup");
  const parsed = parseOdgmEnv({
    [ODGM_ENV.dataDir]: join(folder, "data"),
    [ODGM_ENV.listen]: "127.0.0.1:0",
    [ODGM_ENV.format]: "true",
    [ODGM_ENV.fileSecretsDir]: join(folder, "secrets"),
  });
  if (parsed.kind === "invalid") throw new Error(parsed.problems.join());
  const time: { aheadMs: number; look?: (() => void) | undefined } = { aheadMs: 0 };
  const schedule = (ms: number, look: () => void): (() => void) => {
    if (ms === DAY_MS / 24) time.look = look;
    return () => undefined;
  };
  const callers = classCredentials();
  const odgm = await startOdgm({
    config: parsed.config,
    log: silentLogger,
    version: "test",
    callers,
    cleanupTime: {
      clock: { ...nodeTime.clock, nowMs: () => Date.now() + time.aheadMs },
      timers: { ...nodeTime.timers, schedule },
    },
    onStoreFailure: () => undefined,
  });
  const address = `127.0.0.1:${odgm.ports.grpc}`;
  const headers = { [CALLER_HEADER]: callers.issue(COLLECTION) };
  const signer = createGrpcClient(Files, { address });
  const objects = new ObjectClient({ address, headers, timeoutMs: 60_000 });
  const store = { ...storeOf("cleanup"), deleteUnusedAfterDays: 3 };
  const storeFile = async (object: string, key: string): Promise<string> => {
    const request = { clsId: COLLECTION, objectId: object, key, size: 1n };
    const signed = await signer.signUpload(request, { ...options, headers });
    const name = await upload(signed, new Blob(["x"]));
    const set = { [key]: JSON.stringify(name) };
    await objects.batchSet({ class: COLLECTION, partition: 0, object }, { set });
    return name;
  };
  const keysOnDay = async (day: number, bucketDay = day): Promise<readonly string[]> => {
    [time.aheadMs, bucketAheadMs] = [day * DAY_MS, bucketDay * DAY_MS];
    // A failed pass is repeated at every check, so one check is enough to see it fail.
    for (let hour = 0; hour < (day === bucketDay ? 24 : 1); hour += 1) {
      const { look } = time;
      time.look = undefined;
      look?.();
      await waitUntil(() => time.look !== undefined, soon("the end of the pass"));
    }
    const place = { store, prefix: `cleanup/${COLLECTION}/`, keys: () => KEYS };
    const keys: string[] = [];
    const bucket = blobFolderOf({ ...place, ...bucketClock, signal: new AbortController().signal });
    for await (const key of bucket.list("")) keys.push(key.replace(/unused1-\d+$/, "mark"));
    return keys.filter((key) => !key.includes(".scans1-"));
  };
  try {
    const methods = [{ name: "none", stateless: false, readonly: true }];
    const spec = collectionOf({ name: COLLECTION, url: "http://127.0.0.1:1", methods }, "Exact");
    const resolvedClassJson = JSON.stringify({ allow: {}, keys: KEY_SPECS, files: store });
    const keys = [...KEY_SPECS, { name: "picture2", type: "File" }];
    const earlier = JSON.stringify({ allow: {}, keys, files: store });
    await odgm.serve(create(CollectionSpecSchema, { ...spec, resolvedClassJson: earlier }));
    const replaced = await storeFile("zoe", "picture");
    const used = [await storeFile("zoe", "picture"), await storeFile("zoe", "scan")];
    // The class no longer declares the key of this file.
    used.push(await storeFile("zoe", "picture2"));
    await odgm.serve(create(CollectionSpecSchema, { ...spec, resolvedClassJson }));
    // The files lie beyond the first page of the objects, and of their entries.
    const fillers = Array.from({ length: 500 }, (_, at) => `filler-${at}`);
    await Promise.all(
      fillers.map((object) =>
        objects.batchSet({ class: COLLECTION, partition: 0, object }, { set: { a: "1" } }),
      ),
    );
    const set = Object.fromEntries(fillers.map((key) => [key, "1"]));
    await objects.batchSet({ class: COLLECTION, partition: 0, object: "zoe" }, { set });
    const marked = [replaced, `${replaced}.mark`, ...used].toSorted();
    expect(await keysOnDay(2)).toEqual(marked);
    expect(await keysOnDay(4)).toEqual(marked);
    expect(await keysOnDay(6, 4)).toEqual(marked);
    expect(await keysOnDay(6)).toEqual(used.toSorted());
  } finally {
    signer.close();
    objects.close();
    for (const step of odgm.shutdown) await step.run();
  }
}, 180_000);
