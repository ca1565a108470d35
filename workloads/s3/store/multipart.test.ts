import { expect, it } from "@jest/globals";

import { objectKey, PART, partKey, PREFIX } from "#workloads/core/s3/layout/entries.ts";

import type { CompleteRequest } from "./object-store.ts";
import { accepted, bodyOf, CHUNK, codeOf, collect, etagOf, get, put } from "./testing/site.ts";
import { type Site, startSite, textOf } from "./testing/site.ts";

const HEADERS = [["content-type", "video/mp4"]] as const;
const TEXTS = new Map([
  [1, textOf(CHUNK + 1, 1)],
  [2, textOf(CHUNK + 1, 2)],
  [3, textOf(CHUNK + 1, 3)],
  [7, textOf(5 * CHUNK, 4)],
  [9, "small"],
  [10_000, "last"],
]);
const partText = (number: number): string => TEXTS.get(number) ?? "";

function requestFor(...numbers: readonly number[]): CompleteRequest {
  return {
    parts: numbers.map((number) => ({ number, etag: etagOf(partText(number)) })),
    finish: (parts) => ({ etag: parts.map(({ number }) => number).join("+") }),
  };
}

async function startUpload() {
  const { site, gateway, bucket } = await startSite();
  const { objects } = gateway;
  const upload = accepted(await objects.createUpload(bucket, "a", { headers: HEADERS }));
  const parts = [...TEXTS].map(([n, text]) => objects.putPart(bucket, upload, n, bodyOf(text)));
  (await Promise.all(parts)).forEach(accepted);
  return { site, gateway, objects, bucket, upload };
}

function setPartTime({ index }: Site, key: string, modifiedMs: number): void {
  const set = index
    .entries(key)
    .map(({ value }) => ({ key, value: PART.encode({ ...PART.decode(value), modifiedMs }) }));
  index.commitNow({ conditions: [], set, remove: [] });
}

it("makes an object of the listed parts, readable across their boundaries", async () => {
  const { site, objects, bucket, upload } = await startUpload();
  const numbers = [1, 3, 7, 10_000];
  const text = numbers.map(partText).join("");
  const info = await site.start().objects.complete(bucket, upload, requestFor(...numbers));
  expect(info).toMatchObject({ etag: "1+3+7+10000", sizeBytes: text.length, headers: HEADERS });
  const object = accepted(await objects.open(bucket, "a"));
  expect(object.parts()).toEqual(
    numbers.map((n) => ({ number: n, sizeBytes: partText(n).length })),
  );
  for (const start of [0, CHUNK, CHUNK + 1, 3 * CHUNK, text.length - 5]) {
    expect(await collect(object.read(start, text.length - 1))).toBe(text.slice(start, -1));
  }
  expect(await objects.getUpload(bucket, upload)).toBeUndefined();
  expect(site.index.entries(PREFIX.uploadToken)).toEqual([]);
});

it.each([
  [[], "InvalidArgument"],
  [[2, 1], "InvalidPartOrder"],
  [[1, 1], "InvalidPartOrder"],
  [[1, 4], "InvalidPart"],
  [[9, 10_000], "EntityTooSmall"],
])("refuses to complete with parts %j and stays open", async (numbers, want) => {
  const { objects, bucket, upload } = await startUpload();
  expect(codeOf(await objects.complete(bucket, upload, requestFor(...numbers)))).toBe(want);
  expect(await objects.getUpload(bucket, upload)).toEqual(upload);
});

it("does not complete with a part that was replaced after its check", async () => {
  const { site, gateway, objects, bucket, upload } = await startUpload();
  const other = site.start();
  site.index.intercept = async (call) => {
    if (call.kind !== "commit" || call.batch.remove.length === 0) return undefined;
    site.index.intercept = () => undefined;
    await other.objects.putPart(bucket, upload, 2, bodyOf(textOf(CHUNK + 1, 99)));
    return undefined;
  };
  expect(codeOf(await objects.complete(bucket, upload, requestFor(1, 2)))).toBe("InvalidPart");
  expect(await get(gateway, bucket, "a")).toBeUndefined();
});

it("refuses a part that ends after Complete", async () => {
  const { gateway, objects, bucket, upload } = await startUpload();
  const body = bodyOf("late", () => objects.complete(bucket, upload, requestFor(1, 2)));
  expect(codeOf(await objects.putPart(bucket, upload, 2, body))).toBe("NoSuchUpload");
  expect(await get(gateway, bucket, "a")).toBe(partText(1) + partText(2));
});

it("repeats a Complete while its object exists", async () => {
  const { gateway, objects, bucket, upload } = await startUpload();
  const request = { ...requestFor(1, 2), conditions: { ifNoneMatch: "*" } };
  const complete = (): Promise<unknown> => objects.complete(bucket, upload, request);
  const [first, twin] = await Promise.all([complete(), complete()]);
  expect([codeOf(first), twin, await complete()]).toEqual(["ok", first, first]);
  expect(codeOf(await objects.complete(bucket, upload, requestFor(1)))).toBe("NoSuchUpload");
  const stale = { ...request, parts: request.parts.map(({ number }) => ({ number, etag: "old" })) };
  expect(codeOf(await objects.complete(bucket, upload, stale))).toBe("NoSuchUpload");
  await gateway.objects.delete(bucket, "a");
  expect(codeOf(await complete())).toBe("NoSuchUpload");
});

it("fails no condition on the object that a concurrent Complete made", async () => {
  const { site, objects, bucket, upload } = await startUpload();
  const request = { ...requestFor(1), conditions: { ifNoneMatch: "*" } };
  const beforeReads = [
    () => objects.complete(bucket, upload, requestFor(1)),
    () => site.index.commitNow({ conditions: [], set: [], remove: [objectKey(bucket.id, "a")] }),
  ];
  site.index.intercept = async (call) => {
    if (call.kind === "get" && call.key.startsWith(PREFIX.object)) await beforeReads.shift()?.();
    return undefined;
  };
  expect(codeOf(await objects.complete(bucket, upload, request))).toBe("NoSuchUpload");
});

it.each([
  ["is open again", "other", 0, false],
  ["has ended with a part of another size", "another", 0, true],
  ["has ended with a newer part", "other", 1, true],
])("ends a read after a restore if the upload %s", async (_, text, laterMs, hasEnded) => {
  const { site, objects, bucket, upload } = await startUpload();
  accepted(await objects.putPart(bucket, upload, 9, bodyOf(text)));
  const backup = site.index.entries();
  accepted(await objects.putPart(bucket, upload, 9, bodyOf(partText(9))));
  accepted(await objects.complete(bucket, upload, requestFor(9)));
  const object = accepted(await objects.open(bucket, "a"));
  site.index.restore(backup);
  setPartTime(site, partKey(upload.uploadId, 9), object.info.modifiedMs + laterMs);
  const remove = hasEnded ? site.index.entries(PREFIX.uploadToken).map(({ key }) => key) : [];
  site.index.commitNow({ conditions: [], set: [], remove });
  await expect(collect(object.read(0, 5))).rejects.toMatchObject({ code: "GONE" });
});

it("reads a part from a gateway whose clock is ahead", async () => {
  const { site, gateway, objects, bucket, upload } = await startUpload();
  const { modifiedMs } = accepted(await objects.complete(bucket, upload, requestFor(9)));
  setPartTime(site, partKey(upload.uploadId, 9), modifiedMs + 1);
  expect(await get(gateway, bucket, "a")).toBe(partText(9));
});

it("checks the conditions of a Complete", async () => {
  const { gateway, objects, bucket, upload } = await startUpload();
  await put(gateway, bucket, "a", "old");
  const request = { ...requestFor(1), conditions: { ifNoneMatch: "*" } };
  expect(codeOf(await objects.complete(bucket, upload, request))).toBe("PreconditionFailed");
});

it("ends either by Abort or by Complete", async () => {
  const { gateway, objects, bucket, upload } = await startUpload();
  const ends = [objects.complete(bucket, upload, requestFor(1)), objects.abort(bucket, upload)];
  expect((await Promise.all(ends)).map(codeOf)).toEqual(["NoSuchUpload", "ok"]);
  expect(await get(gateway, bucket, "a")).toBeUndefined();
  expect(codeOf(await objects.abort(bucket, upload))).toBe("NoSuchUpload");
});

it("lists parts by number", async () => {
  const { objects, bucket, upload } = await startUpload();
  expect(await objects.listParts(bucket, upload, { after: 2, limit: 2 })).toMatchObject({
    parts: [{ number: 3, etag: etagOf(partText(3)) }, { number: 7 }],
    more: true,
  });
  expect(await objects.listParts(bucket, upload, { after: 7, limit: 2 })).toMatchObject({
    parts: [{ number: 9 }, { number: 10_000 }],
    more: false,
  });
});

it("refuses wrong part numbers, ids and keys", async () => {
  const { objects, bucket, upload } = await startUpload();
  const results = [
    await objects.putPart(bucket, upload, 0, bodyOf("")),
    await objects.putPart(bucket, upload, 10_001, bodyOf("")),
    await objects.putPart(bucket, { key: "b", uploadId: upload.uploadId }, 1, bodyOf("")),
    await objects.abort(bucket, { key: "a", uploadId: "x".repeat(5000) }),
  ];
  expect(results.map(codeOf).join(" ")).toBe(
    "InvalidArgument InvalidArgument NoSuchUpload NoSuchUpload",
  );
});
