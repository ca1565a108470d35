// Versioning as the JavaScript SDK sees it, and its runbook with aws-cli.
import { setTimeout as delay } from "node:timers/promises";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { AwsShell } from "#test/e2e/support/s3/undelete.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";
import type { BucketSettings } from "#workloads/core/s3/layout/entries.ts";

import { type ClientBed, KEY, startClientBed } from "./client-bed.ts";

const OWN = { Bucket: "own" };
const K = { ...OWN, Key: "k" };
const DEADLINE_MS = 300_000;
let bed: ClientBed;

beforeEach(async () => {
  bed = await startClientBed();
});
afterEach(() => bed.close());

const configure = (settings: Partial<BucketSettings>) =>
  bed.admin.putBucket("own", { owner: "test", cors: [], ...settings });
const put = async (Body: string, Key = "k") =>
  (await bed.s3.putObject({ ...OWN, Key, Body })).VersionId;
const read = async (VersionId?: string) =>
  (await bed.s3.getObject({ ...K, VersionId })).Body?.transformToString();
const failure = (name: string, headers = {}) => ({ name, $response: { headers } });

it("keeps an earlier object as the null version, behind versions and a marker", async () => {
  expect(await put("plain")).toBeUndefined();
  expect((await bed.s3.getBucketVersioning(OWN)).Status).toBeUndefined();
  await configure({ versioning: "Enabled" });
  expect((await bed.s3.getBucketVersioning(OWN)).Status).toBe("Enabled");
  expect((await bed.s3.headObject(K)).VersionId).toBe("null");
  const first = await put("first");
  const { VersionId: marker, DeleteMarker } = await bed.s3.deleteObject(K);
  expect([DeleteMarker, await read("null"), await read(first)]).toEqual([true, "plain", "first"]);

  const named = { "x-amz-delete-marker": "true", "x-amz-version-id": marker };
  await expect(read()).rejects.toMatchObject(failure("NoSuchKey", named));
  await expect(read(marker)).rejects.toMatchObject(failure("MethodNotAllowed", named));
  await expect(read("0".repeat(28))).rejects.toMatchObject(failure("NoSuchVersion"));
  await expect(read("other")).rejects.toMatchObject(failure("InvalidArgument"));
  expect(await bed.s3.listObjectVersions(OWN)).toMatchObject({
    DeleteMarkers: [{ Key: "k", VersionId: marker, IsLatest: true }],
    Versions: [first, "null"].map((VersionId) => ({ VersionId, IsLatest: false, Size: 5 })),
  });

  const Objects = [marker, first].map((VersionId) => ({ Key: "k", VersionId }));
  expect((await bed.s3.deleteObjects({ ...OWN, Delete: { Objects } })).Deleted).toEqual([
    { ...Objects[0], DeleteMarker: true, DeleteMarkerVersionId: marker },
    Objects[1],
  ]);
  expect(await read()).toBe("plain");
});

it("copies and tags a version by its id", async () => {
  await configure({ versioning: "Enabled" });
  const [old] = [await put("old"), await put("new")];
  const Tagging = { TagSet: [{ Key: "state", Value: "good" }] };
  expect((await bed.s3.putObjectTagging({ ...K, VersionId: old, Tagging })).VersionId).toBe(old);
  expect((await bed.s3.getObjectTagging(K)).TagSet).toEqual([]);

  const CopySource = `own/k?versionId=${old}`;
  const copy = await bed.s3.copyObject({ ...K, CopySource });
  expect(copy.CopySourceVersionId).toBe(old);
  expect(await bed.s3.getObjectTagging(K)).toMatchObject({ ...Tagging, VersionId: copy.VersionId });
  await bed.s3.copyObject({ ...K, CopySource: "own/k", MetadataDirective: "REPLACE" });

  const upload = { ...K, UploadId: (await bed.s3.createMultipartUpload(K)).UploadId };
  const part = await bed.s3.uploadPartCopy({ ...upload, PartNumber: 1, CopySource });
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: part.CopyPartResult?.ETag }] };
  const { VersionId } = await bed.s3.completeMultipartUpload({ ...upload, MultipartUpload });
  const { Versions = [] } = await bed.s3.listObjectVersions(OWN);
  expect([part.CopySourceVersionId, Versions[0]?.VersionId]).toEqual([old, VersionId]);
  const texts = await Promise.all(Versions.map((one) => read(one.VersionId)));
  expect(texts).toEqual(["old", "old", "old", "new", "old"]);
});

it("only confirms the bucket's versioning, and shows its expiry as a rule", async () => {
  await configure({ versioning: "Enabled", noncurrentExpiryDays: 7 });
  const ask = (Status: "Enabled" | "Suspended") =>
    bed.s3.putBucketVersioning({ ...OWN, VersioningConfiguration: { Status } });
  await ask("Enabled");
  await expect(ask("Suspended")).rejects.toThrow(
    "Set spec.versioning of the S3Bucket own to Suspended",
  );
  expect((await bed.s3.getBucketLifecycleConfiguration(OWN)).Rules).toMatchObject([
    { NoncurrentVersionExpiration: { NoncurrentDays: 7 } },
  ]);
});

it("lets a key with protectVersions write and delete, but destroy nothing", async () => {
  await bed.s3.putObject({ ...K, Body: "plain", Tagging: "a=b" });
  await configure({ versioning: "Enabled" });
  const { grants = [] } = (await bed.admin.getKey(KEY.accessKeyId)) ?? {};
  await bed.admin.putKey(KEY.accessKeyId, { owner: "test", grants, protectVersions: true });
  await put("second");
  await bed.s3.deleteObject(K);
  await configure({ versioning: "Suspended" });
  const [plain, Delete] = [
    { ...K, VersionId: "null" },
    { Objects: [{ Key: "k", VersionId: "null" }] },
  ];
  for (const attempt of [
    () => bed.s3.deleteObject(plain),
    () => bed.s3.deleteObjectTagging(plain),
    () => bed.s3.deleteObject(K),
    () => put("third"),
  ]) {
    await expect(attempt()).rejects.toThrow("spec.protectVersions");
  }
  const { Errors } = await bed.s3.deleteObjects({ ...OWN, Delete });
  expect([Errors?.[0]?.Code, await read("null")]).toEqual(["AccessDenied", "plain"]);
});

it(
  "the runbook undoes aws s3 rm --recursive and an overwrite",
  async () => {
    const python = await ensureCondaProgram("python", "awscli=2.36.47");
    const secret = {
      AWS_ENDPOINT_URL: bed.origin,
      AWS_REGION: "rawstor",
      AWS_ACCESS_KEY_ID: KEY.accessKeyId,
      AWS_SECRET_ACCESS_KEY: KEY.secretAccessKey,
    };
    const shell = new AwsShell([python, "-m", "awscli"], {
      bucket: "own",
      secret,
      home: bed.folder,
    });
    const odd = ["d/a b+c%20", 'd/é"\\n<&>', "d/again"];
    const keys = [...odd, ...Array.from({ length: 1000 }, (_, at) => `d/${at}`)];
    for (const key of odd) await put(key, key);
    await configure({ versioning: "Enabled" });
    for (const key of [...keys.slice(odd.length), "d/unwanted"]) await put(key, key);
    await bed.s3.deleteObject({ ...OWN, Key: "d/unwanted" });
    // Listings have whole seconds.
    await delay(1000);

    const mistake = await shell.remove("d/");
    await put("newer", "d/again");
    expect(await shell.undo(mistake)).toBe(keys.length);
    expect(String(await bed.read("d/again"))).toBe("newer");
    await expect(bed.read("d/unwanted")).rejects.toMatchObject(failure("NoSuchKey"));

    const overwritten = await shell.runBlock("group_by", { PREFIX: "d/", SINCE: mistake.since });
    expect(overwritten).toBe("d/again\tnull");
    await shell.runBlock("copy-object", { KEY: "d/again", VERSION: "null" });
    for (const key of keys) expect(String(await bed.read(key))).toBe(key);
  },
  DEADLINE_MS,
);
