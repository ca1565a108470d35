// Tables for routes, headers, ranges, conditions, CORS and XML.
import { describe, expect, it } from "@jest/globals";

import {
  checkHeaders,
  corsHeadersOf,
  field,
  isRefusal,
  judgeConditions,
  parseAddress,
  parseCopySource,
  parseOperation,
  parseRange,
  parseTarget,
  withQueryHeaders,
} from "./index.ts";

const mapOf = (headers: Record<string, string>): Map<string, string> =>
  new Map(Object.entries(headers));

function routed(line: string, headers: Record<string, string>): string {
  const [method = "", url = ""] = line.split(" ");
  const target = parseTarget(url);
  if (isRefusal(target)) return target.refused;
  const head = withQueryHeaders({ ...target, method, headers: mapOf(headers) });
  if (isRefusal(head)) return head.refused;
  const address = parseAddress(head, ["s3.test"]);
  if (isRefusal(address)) return address.refused;
  const operation = parseOperation(head, address);
  if (isRefusal(operation)) return operation.refused;
  return checkHeaders(head, operation)?.refused ?? `${operation} ${address.bucket} ${address.key}`;
}

describe("a request", () => {
  it.each<[string, Record<string, string>, string]>([
    ["PUT /abc/a/../b//c+d?x-id=PutObject", {}, "PutObject abc a/../b//c+d"],
    ["GET /key", { host: "a.b.c.s3.test:8080" }, "GetObject a.b.c key"],
    ["GET /abc/?list-type=2", { host: "s3.test" }, "ListObjectsV2 abc "],
    ["PUT /abc/k", { "x-amz-tagging": "", "x-amz-acl": "private" }, "PutObject abc k"],
    ["PUT /abc/k?x-amz-copy-source=abc/j", {}, "CopyObject abc k"],
    [
      "PUT /abc/k",
      { "x-amz-copy-source": "abc/j", "x-amz-object-annotation-directive": "EXCLUDE" },
      "CopyObject abc k",
    ],
    ["GET /abc?list-type=2&metadata=true&unsorted=true", {}, "ListObjectsV2 abc "],
    ["GET /abc?versions&metadata=true", {}, "ListObjectVersions abc "],
    ["GET /abc?lifecycle&withUpdatedAt=true", {}, "GetBucketLifecycleConfiguration abc "],
    ["GET /abc?policy", {}, "GetBucketPolicy abc "],
    ["PUT /abc?policy", {}, "NotImplemented"],
    ["PUT /abc/k?metadata=true", {}, "NotImplemented"],
    ["PUT /abc/k?tagging", {}, "PutObjectTagging abc k"],
    ["PUT /abc/k?acl", {}, "NotImplemented"],
    ["PUT /abc?lifecycle", {}, "NotImplemented"],
    ["PUT /abc/k", { "x-amz-meta-snowball-auto-extract": "true" }, "NotImplemented"],
    ["PUT /abc/k?partNumber=1", {}, "NotImplemented"],
    ["PUT /abc/k?x-amz-acl=public-read", {}, "NotImplemented"],
    [
      "PUT /abc/k",
      { "x-amz-server-side-encryption-customer-algorithm": "AES256" },
      "NotImplemented",
    ],
    ["PUT /abc/k", { "x-amz-write-offset-bytes": "3" }, "NotImplemented"],
    ["PUT /abc/k", { "content-range": "bytes 0-1/9" }, "NotImplemented"],
    ["DELETE /abc/k?versionId=7", {}, "DeleteObject abc k"],
    ["DELETE /abc/k", { "if-unmodified-since": "x" }, "NotImplemented"],
    ["POST /abc", {}, "PostObject abc "],
    ["PUT /abc/k?x-amz-meta-a=b%0D%0Ac", {}, "InvalidArgument"],
    ["GET /abc?prefix=a&prefix=b", {}, "InvalidArgument"],
    ["GET /abc/%FF", {}, "InvalidURI"],
    ["GET /ab", {}, "InvalidBucketName"],
    [`GET /abc/${"%C3%BC".repeat(513)}`, {}, "KeyTooLongError"],
  ])("is routed or refused in case %#", (line, headers, want) => {
    expect(routed(line, headers)).toBe(want);
  });

  it.each([
    ["GET", "list-type prefix fetch-owner odd", "GET bucket with the parameter odd"],
    ["GET", "prefix events ping", "GET bucket with the parameters events, ping"],
    ["POST", "delete odd", "POST bucket with the parameter odd"],
    ["PATCH", "odd", "PATCH bucket with the parameter odd"],
  ])("%s with %s is refused for what is unknown", (method, names, subject) => {
    const query = new Map(names.split(" ").map((name) => [name, ""]));
    const head = { method, rawPath: "/abc", path: "/abc", query, headers: mapOf({}) };
    expect(parseOperation(head, { bucket: "abc", key: "" })).toEqual({
      refused: "NotImplemented",
      message: `${subject} is not implemented.`,
    });
  });

  it.each([
    ["policy", "publicPrefixes"],
    ["lifecycle", "noncurrentExpiryDays"],
  ])("a write of the %s names the field %s", (name, field) => {
    const query = new Map([[name, ""]]);
    const head = { method: "PUT", rawPath: "/abc", path: "/abc", query, headers: mapOf({}) };
    expect(parseOperation(head, { bucket: "abc", key: "" })).toMatchObject({
      message: expect.stringContaining(`${field} of the S3Bucket`),
    });
  });

  it.each([
    ["abc/a+b", "a b"],
    ["/abc/a%20b", "a b"],
    ["abc/a%2Bb", "a+b"],
    ["abc%2F%C3%A9+%252B", "é %2B"],
  ])("copies from %s", (source, key) => {
    expect(parseCopySource(source)).toEqual({ bucket: "abc", key });
    const versioned = parseCopySource(`${source}?versionId=7`);
    expect(versioned).toEqual({ bucket: "abc", key, versionId: "7" });
  });

  it.each([
    ["bytes=2-4", { start: 2, end: 5 }],
    ["bytes=2-99", { start: 2, end: 10 }],
    ["bytes=-99", { start: 0, end: 10 }],
    ["bytes=4-2", undefined],
    ["bytes=0-1,3-4", undefined],
    ["bytes=10-", "InvalidRange"],
    ["bytes=-0", "InvalidRange"],
  ])("for %s of 10 bytes gets %j", (range, want) => {
    const got = parseRange(mapOf({ range }), 10, "e");
    expect(isRefusal(got) ? got.refused : got).toEqual(want);
    expect(parseRange(mapOf({ range, "if-range": '"old"' }), 10, "e")).toBeUndefined();
  });

  const at = (second: number): string => new Date(second * 1000).toUTCString();
  it.each<[Record<string, string>, string]>([
    [{ "if-match": '"x", "e"', "if-unmodified-since": at(4) }, "pass"],
    [{ "if-match": 'W/"e"' }, "failed"],
    [{ "if-unmodified-since": at(4) }, "failed"],
    [{ "if-none-match": 'W/"e"' }, "notModified"],
    [{ "if-none-match": "x", "if-modified-since": at(5) }, "pass"],
    [{ "if-modified-since": at(5) }, "notModified"],
  ])("with %j: %s", (headers, want) => {
    expect(judgeConditions(mapOf(headers), "", { etag: "e", modifiedMs: 5900 })).toBe(want);
  });

  it.each([
    ["https://a.app.test", "PUT", "Content-Type", true],
    ["https://a.app.test.other", "PUT", "", false],
    ["https://a.app.test", "DELETE", "", false],
    ["https://a.app.test", "PUT", "content-type, x-other", false],
  ])("from %s for %s with %j passes the preflight: %s", (origin, method, names, passes) => {
    const rule = {
      allowedOrigins: ["https://*.app.test"],
      allowedMethods: ["PUT"],
      allowedHeaders: ["content-*"],
      exposeHeaders: [],
    };
    const headers = mapOf({
      origin,
      "access-control-request-method": method,
      "access-control-request-headers": names,
    });
    const granted = corsHeadersOf([rule], "OPTIONS", headers);
    expect(granted?.["access-control-allow-origin"]).toBe(passes ? origin : undefined);
  });

  it("keeps its key as text in XML", () => {
    expect(field("Key", "</Key>&\r\u{1f600}")).toBe("<Key>&lt;/Key&gt;&amp;&#xd;\u{1f600}</Key>");
  });
});
