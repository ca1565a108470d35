// Encryption headers, tags and expiry, as the JavaScript SDK sees them.
import type { CreateMultipartUploadRequest } from "@aws-sdk/client-s3";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { startClientBed, type ClientBed } from "./client-bed.ts";

const Bucket = "own";
let bed: ClientBed;
let plain: ClientBed;

beforeAll(async () => {
  [bed, plain] = await Promise.all([startClientBed(), startClientBed({ isEncrypted: false })]);
});
afterAll(() => Promise.all([bed.close(), plain.close()]));

/** The answers to Create, UploadPart and Complete. */
async function uploadInParts(request: CreateMultipartUploadRequest) {
  const created = await bed.s3.createMultipartUpload(request);
  const upload = { Bucket: request.Bucket, Key: request.Key, UploadId: created.UploadId };
  const part = await bed.s3.uploadPart({ ...upload, PartNumber: 1, Body: "part" });
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: part.ETag }] };
  return [
    created,
    part,
    await bed.s3.completeMultipartUpload({ ...upload, MultipartUpload }),
  ] as const;
}

async function tagsOf(Key: string): Promise<string[] | undefined> {
  const { TagSet } = await bed.s3.getObjectTagging({ Bucket, Key });
  return TagSet?.map((tag) => `${tag.Key}=${tag.Value}`);
}

describe("AES256", () => {
  const object = { Bucket, Key: "secret" };
  const asked = { ...object, ServerSideEncryption: "AES256" } as const;

  it("is accepted and echoed by an encrypted store, which refuses other algorithms", async () => {
    const answers = [
      await bed.s3.putObject({ ...asked, Body: "text" }),
      await bed.s3.copyObject({ ...asked, CopySource: "own/secret" }),
      ...(await uploadInParts(asked)),
      await bed.s3.headObject(object),
    ];
    expect(answers.map((one) => one.ServerSideEncryption)).toEqual(Array(6).fill("AES256"));
    const kms = bed.s3.putObject({ ...object, Body: "a", ServerSideEncryption: "aws:kms" });
    await expect(kms).rejects.toThrow("must be AES256");
  });

  it("is refused and never claimed by any other store", async () => {
    await expect(plain.s3.putObject({ ...asked, Body: "a" })).rejects.toThrow("policy.encryption");
    await expect(plain.s3.createMultipartUpload(asked)).rejects.toThrow("policy.encryption");
    expect(
      (await plain.s3.putObject({ ...object, Body: "a" })).ServerSideEncryption,
    ).toBeUndefined();
  });
});

describe("tags", () => {
  it("are stored, counted, replaced and deleted, and leave the object as it is", async () => {
    const object = { Bucket, Key: "tagged" };
    await bed.s3.putObject({ ...object, Body: "text", Tagging: "b=%C3%BC+%2B&a" });
    expect(await tagsOf("tagged")).toEqual(["a=", "b=ü +"]);
    const { ETag, TagCount } = await bed.s3.headObject(object);
    expect(TagCount).toBe(2);
    const TagSet = Array.from({ length: 10 }, (_, at) => ({
      Key: "日".repeat(127) + String(at),
      Value: "本".repeat(256),
    }));
    await bed.s3.putObjectTagging({ ...object, Tagging: { TagSet } });
    expect(await bed.s3.getObjectTagging(object)).toMatchObject({ TagSet });
    expect(await bed.s3.headObject(object)).toMatchObject({ ETag, TagCount: 10 });
    await bed.s3.deleteObjectTagging(object);
    expect((await bed.s3.headObject(object)).TagCount).toBeUndefined();
    expect(String(await bed.read("tagged"))).toBe("text");
  });

  it.each([
    ["copy", "COPY", "old=1"],
    ["copy", "REPLACE", "new=2"],
    ["source", "COPY", "old=1"],
    ["source", "REPLACE", "new=2"],
  ] as const)("of an upload in parts go to %s with %s", async (Key, TaggingDirective, want) => {
    await uploadInParts({ Bucket, Key: "source", Tagging: "old=1" });
    const copy = { Bucket, Key, CopySource: "own/source", Tagging: "new=2", TaggingDirective };
    await bed.s3.copyObject({ ...copy, MetadataDirective: "REPLACE" });
    expect(await tagsOf(Key)).toEqual([want]);
  });

  it.each([
    ["a&b&c&d&e&f&g&h&i&j&k", "at most 10 tags"],
    ["k".repeat(129), "1 to 128"],
    ["=v", "1 to 128"],
    [`k=${"v".repeat(257)}`, "at most 256"],
    ["a=1&a=2", "only once"],
    ["aws:a=1", "must not begin"],
    ["a=%00", "may contain only"],
    ["a=%ff", "percent-encoded"],
  ])("are refused in case %#", async (Tagging, want) => {
    await expect(bed.s3.putObject({ Bucket, Key: "k", Body: "a", Tagging })).rejects.toThrow(want);
  });

  it.each([
    ["own", "NoSuchKey"],
    ["readable", "AccessDenied"],
  ])("of an absent object in %s answer %s", async (bucket, name) => {
    const request = { Bucket: bucket, Key: "absent", Tagging: { TagSet: [] } };
    await expect(bed.s3.putObjectTagging(request)).rejects.toMatchObject({ name });
  });
});

describe("expiryDays", () => {
  it("shows as a lifecycle rule, and as each object's date", async () => {
    const object = { Bucket: "monthly", Key: "log" };
    const { Rules } = await bed.s3.getBucketLifecycleConfiguration({ Bucket: "monthly" });
    expect(Rules).toMatchObject([
      { ID: "expiryDays", Status: "Enabled", Expiration: { Days: 30 } },
    ]);
    for (const write of [
      () => bed.s3.putObject({ ...object, Body: "text" }),
      () =>
        bed.s3.copyObject({ ...object, CopySource: "monthly/log", MetadataDirective: "REPLACE" }),
      async () => (await uploadInParts(object))[2],
    ]) {
      const written = await write();
      const { LastModified, Expiration } = await bed.s3.headObject(object);
      const date = new Date(Number(LastModified) + 30 * 86_400_000).toUTCString();
      expect(Expiration).toBe(`expiry-date="${date}", rule-id="expiryDays"`);
      expect(written.Expiration).toBe(Expiration);
    }
  });

  it("shows nothing if it is not set", async () => {
    const name = "NoSuchLifecycleConfiguration";
    await expect(bed.s3.getBucketLifecycleConfiguration({ Bucket })).rejects.toMatchObject({
      name,
    });
    expect((await bed.s3.putObject({ Bucket, Key: "k", Body: "a" })).Expiration).toBeUndefined();
  });
});
