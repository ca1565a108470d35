// "Files" of docs/guides/data.md under `oaas dev`: its blocks are the project, and Chromium shows
// its page.
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { build } from "esbuild";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import { readBlocks, sectionOf } from "#hack/operator/guide.ts";
import { link, makeFolder, ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { Chromium, CHROMIUM_SKIP_REASON, type Page } from "#test/support/chromium.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { connect, files } from "#workloads/sdk/client/index.ts";

jest.setTimeout(240_000);

/** Set it to the path of a PNG file to get a screenshot of the page. */
const SCREENSHOT = process.env["FILES_SCREENSHOT"];

const served = new Map<string, readonly [type: string, body: string]>();
const site = createServer(({ url = "" }, response) => {
  const [type, body] = served.get(url) ?? [];
  if (type === undefined) response.writeHead(404).end();
  else response.writeHead(200, { "content-type": type }).end(body);
});
let folder: string;
let port: number;
let dev: OaasDev;

const siteUrl = (): string => `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
const gatewayUrl = (): string => `http://127.0.0.1:${port}`;
const profileOf = (id: string) =>
  connect({ url: gatewayUrl(), token: devTokenOf("login:anna", []) }).object("album.Profile", id);

async function startDev(): Promise<void> {
  dev = new OaasDev(folder, port);
  await dev.prints("album.Profile is live");
}

beforeAll(async () => {
  [folder, port] = [await makeFolder(), await freePort()];
  await once(site.listen(0, "127.0.0.1"), "listening");
  const guide = sectionOf(await readFile(join(ROOT, "docs/guides/data.md"), "utf8"), "Files")
    .replace("http://127.0.0.1:3000", siteUrl())
    .replace("http://localhost:8080", gatewayUrl());
  const texts = Object.fromEntries(readBlocks(guide).map(({ info, text }) => [info, text]));
  await writeFiles(folder, { ...texts, "package.json": '{"name":"album","type":"module"}' });
  await link(folder, "oaas", ROOT);
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  const entryPoints = [join(folder, "page/main.ts")];
  const { outputFiles } = await build({ entryPoints, bundle: true, format: "esm", write: false });
  served.set("/", ["text/html", texts["page/index.html"] ?? ""]);
  served.set("/main.js", ["text/javascript", outputFiles[0]?.text ?? ""]);
  await startDev();
});

afterAll(async () => {
  site.close().closeAllConnections();
  await dev.stop();
  await rm(folder, { recursive: true, maxRetries: 3 });
});

/** Chooses a file in the page's input, as the dialog does. */
async function choose(page: Page, name: string, bytes: Uint8Array): Promise<void> {
  const path = join(folder, "page", name);
  await writeFile(path, bytes);
  const { result } = await page.send<{ readonly result: { readonly objectId: string } }>(
    "Runtime.evaluate",
    { expression: 'document.querySelector("input")' },
  );
  await page.send("DOM.setFileInputFiles", { files: [path], objectId: result.objectId });
}

function says(page: Page, text: string): Promise<void> {
  return page.until(`document.querySelector("output")?.value.includes(${JSON.stringify(text)})`);
}

const DRAWING = `(() => {
  const canvas = Object.assign(document.createElement("canvas"), { width: 320, height: 200 });
  const pen = canvas.getContext("2d");
  Object.assign(pen, { fillStyle: "teal" }).fillRect(0, 0, 320, 200);
  Object.assign(pen, { fillStyle: "gold" }).arc(160, 100, 70, 0, 7);
  pen.fill();
  return canvas.toDataURL("image/png").split(",")[1];
})()`;

describeOrSkip("the page", CHROMIUM_SKIP_REASON, () => {
  let browser: Chromium;
  beforeAll(() => void (browser = new Chromium(join(folder, ".browser"))));
  afterAll(() => browser.close());

  it("stores a picture, which another page shows after a restart", async () => {
    const page = await browser.open(siteUrl());
    await says(page, "no picture yet");
    await choose(page, "note.txt", Buffer.from("text"));
    await says(page, "choose a PNG or JPEG");
    await choose(page, "huge.png", Buffer.alloc(5 * 1024 * 1024 + 1));
    await says(page, "at most 5242880 bytes");
    const picture = Buffer.from(await page.evaluate<string>(DRAWING), "base64");
    await choose(page, "sun.png", picture);
    await says(page, "This is your picture");

    expect(await dev.stop()).toBe(0);
    await startDev();
    const other = await browser.open(siteUrl());
    await other.until('document.querySelector("img")?.naturalWidth === 320');
    const shown = await fetch(await other.evaluate<string>('document.querySelector("img").src'));
    expect(shown.headers.get("content-type")).toBe("image/png");
    expect(Buffer.from(await shown.arrayBuffer())).toEqual(picture);
    if (SCREENSHOT === undefined) return;
    const { data } = await other.send<{ readonly data: string }>("Page.captureScreenshot");
    await writeFile(SCREENSHOT, data, "base64");
  });
});

it("a method refuses the upload of another object", async () => {
  const begun = await profileOf("ben")["beginUpload"]?.({ size: 1, type: "image/png" });
  await expect(
    profileOf("carl")["setPicture"]?.((begun as { name: string }).name),
  ).rejects.toMatchObject({ code: "APP_ERROR" });
});

it("without a method, files need the rules write and read", async () => {
  const [open, closed] = [files(profileOf("open")), files(profileOf("closed"))];
  const blob = new Blob(["hello"], { type: "text/plain" });
  await expect(open.put("picture", blob)).rejects.toMatchObject({ status: 403 });
  const rules = `{ call: "true", write: "true", read: 'object.id == "open"' }`;
  await writeFile(join(folder, "oaas-rules.yaml"), `classes: [{ name: Profile, allow: ${rules} }]`);
  await dev.prints("the rules are in force");
  expect(await open.url("picture")).toBeUndefined();
  for (const one of [open, closed]) await one.put("picture", blob);
  expect(await (await fetch((await open.url("picture")) ?? "")).text()).toBe("hello");
  await expect(closed.url("picture")).rejects.toMatchObject({ status: 403 });
  await open.remove("picture");
  expect(await open.url("picture")).toBeUndefined();
});
