// Presigned POST forms, sent with fetch and by Chromium.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { describeOrSkip } from "#test/support/skip.ts";

import { exactly, signForm, startClientBed, type ClientBed } from "./client-bed.ts";

type Fields = Record<string, string>;

const BASE = [{ bucket: "own" }, ["starts-with", "$key", "in/"]];
const IMAGES = ["starts-with", "$Content-Type", "image/"];
let bed: ClientBed;

beforeAll(async () => {
  bed = await startClientBed();
});
afterAll(() => bed.close());

/** These fields, with a policy that admits them. */
function signed(fields: Fields, ...more: unknown[]): Fields {
  return { ...fields, ...signForm([...BASE, ...exactly(fields), ...more]) };
}

/** Posts four bytes, by default to the key `in/$& ü.txt`. */
function post(
  fields: Fields,
  url = `${bed.origin}/${fields["bucket"] ?? "own"}`,
): Promise<Response> {
  const body = new FormData();
  body.set("key", "in/${filename}");
  for (const [name, value] of Object.entries(fields)) body.set(name, value);
  body.set("file", new Blob(["text"]), "folder/$& ü.txt");
  body.set("submit", "ignored");
  return fetch(url, { method: "POST", body, redirect: "manual" });
}

it("stores the file with the headers and tags of its fields", async () => {
  const tagging = "<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>";
  const fields = {
    tagging,
    "Content-Type": "image/png",
    "x-amz-meta-by": "me",
    "x-amz-server-side-encryption": "AES256",
  };
  const answer = await post({
    ...signed(fields, IMAGES, ["content-length-range", 4, 4]),
    "x-ignore-a": "",
  });
  expect([answer.status, answer.headers.get("x-amz-server-side-encryption")]).toEqual([
    204,
    "AES256",
  ]);
  expect(String(await bed.read("in/$& ü.txt"))).toBe("text");
  expect(await bed.s3.headObject({ Bucket: "own", Key: "in/$& ü.txt" })).toMatchObject({
    ETag: answer.headers.get("etag"),
    ContentType: "image/png",
    Metadata: { by: "me" },
    TagCount: 1,
  });
});

it.each<[Fields, number]>([
  [{ success_action_status: "200" }, 200],
  [{ success_action_status: "201" }, 201],
  [{ success_action_status: "404" }, 204],
  [{ success_action_redirect: "no URL" }, 204],
])("answers %j with %i", async (fields, status) => {
  const answer = await post(signed({ ...fields, key: "in/a b" }));
  const location = `${bed.origin}/own/in/a%20b`;
  expect([answer.status, answer.headers.get("location")]).toEqual([status, location]);
  expect((await answer.text()).includes(`<Location>${location}<`)).toBe(status === 201);
});

it.each<[string, Fields]>([
  ["needs a signed policy", {}],
  ["Only Signature Version 4", { AWSAccessKeyId: "key" }],
  ["SignatureDoesNotMatch", { ...signed({}), Policy: signed({ a: "b" })["Policy"] ?? "" }],
  ["InvalidAccessKeyId", signForm(BASE, { keyId: "revoked" })],
  ["has expired", signForm(BASE, { lifeMs: -1 })],
  ["$key", { ...signed({}), key: "out/a" }],
  ["$bucket", { ...signed({}), bucket: "monthly" }],
  ["field bucket", signForm(BASE.slice(1))],
  ["lacks ReadWrite", { ...signForm([{ bucket: "readable" }, BASE[1]]), bucket: "readable" }],
  ["field x-amz-meta-a", { ...signed({}), "x-amz-meta-a": "b" }],
  ["$content-type", signed({}, IMAGES)],
  ["$content-type", signed({ "content-type": "image/png,text/html" }, IMAGES)],
  ["conditions[2]", signed({}, ["ends-with", "$key", "txt"])],
  ["conditions[2]", signed({}, ["content-length-range", -1, 9])],
  ["EntityTooLarge", signed({}, ["content-length-range", 0, 3], ["content-length-range", 0, 9])],
  ["EntityTooSmall", signed({}, ["content-length-range", 5, 9])],
  ["BadDigest", signed({ "x-amz-checksum-crc32": "AAAAAQ==" })],
  ["NotImplemented", signed({ acl: "public-read" })],
  ["NotImplemented", signed({ "x-amz-server-side-encryption": "aws:kms" })],
  ["control characters", signed({ "x-amz-meta-a": "b\r\nc" })],
  ["KeyTooLongError", signed({ key: "in/".padEnd(1025, "k") })],
  ["20480 bytes before", { ...signed({}), "x-ignore-a": "a".repeat(20_480) }],
])("refuses with %s, and keeps the object", async (want, fields) => {
  await bed.s3.putObject({ Bucket: "own", Key: "in/kept", Body: "old" });
  expect(await (await post({ key: "in/kept", ...fields })).text()).toContain(want);
  expect(String(await bed.read("in/kept"))).toBe("old");
});

it("refuses a form at the URL of another bucket", async () => {
  for (const fields of [signed({}), signed({ bucket: "own" })]) {
    expect((await post(fields, `${bed.origin}/monthly`)).status).toBe(403);
  }
});

describeOrSkip("Chromium", CHROMIUM_SKIP_REASON, () => {
  const buffer = randomBytes(3 * 2 ** 20);
  const site = createServer(({ url, headers }, response) => {
    const action =
      url === "/" ? { success_action_redirect: `http://${headers.host}/done?a=1` } : {};
    const fields = signed(action, ["content-length-range", 1, buffer.length]);
    const inputs = Object.entries({ key: "in/${filename}", ...fields }).map(
      ([name, value]) => `<input type="hidden" name="${name}" value="${value}">`,
    );
    response.setHeader("content-type", "text/html; charset=utf-8");
    response.end(`<form action="${bed.origin}/own" method="post" enctype="multipart/form-data">
      ${inputs.join("")}<input type="file" name="file"><button name="go">Upload</button></form>`);
  });
  beforeAll(() => once(site.listen(0, "127.0.0.1"), "listening"));
  afterAll(() => once(site.close(), "close"));

  it("submits a form, follows the redirect, and reads answers across origins", async () => {
    const browser = await launchBrowser();
    try {
      const page = await browser.newPage();
      page.setDefaultTimeout(0);
      const choose = (name: string, bytes: Buffer) =>
        page.setInputFiles("[name=file]", { name, mimeType: "image/png", buffer: bytes });
      await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
      await choose("日本 1.png", buffer);
      await page.click("button");
      await page.waitForURL(({ pathname }) => pathname !== "/");
      const key = "in/日本 1.png";
      const { ETag: etag } = await bed.s3.headObject({ Bucket: "own", Key: key });
      const query = Object.fromEntries(new URL(page.url()).searchParams);
      expect(query).toEqual({ a: "1", bucket: "own", key, etag });
      expect((await bed.read(key)).equals(buffer)).toBe(true);

      const script = `fetch(document.forms[0].action, {
        method: "POST", body: new FormData(document.forms[0]),
      }).then((answer) => answer.headers.get("etag") ?? answer.text())`;
      await choose("second.png", buffer);
      expect(await page.evaluate(script)).toBe(etag);
      await choose("large.png", Buffer.concat([buffer, buffer]));
      expect(await page.evaluate(script)).toContain("EntityTooLarge");
    } finally {
      await browser.close();
    }
  }, 180_000);
});
