// Tests web pages of another origin. The browser's requests and their responses are always tested.
// A page in a real browser is tested where Chromium is installed.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Chromium, CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { describeOrSkip } from "#test/support/skip.ts";

import { clearAll, startStandalone } from "../odgm/support/odgm-process.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";

const OBJECT = "/api/class/shop.Cart/0/objects/c1";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let page: Server;
let origin: string;
let gateway: GatewayProgram;
let closed: GatewayProgram;
/** Receives the result that the page reports. */
let told: (text: string) => void = () => undefined;

/**
 * A script that writes an object with a header that needs a preflight, and reads it with its
 * version.
 */
const script = (target: string): string => `
  const tell = (text) => fetch("/told", { method: "POST", body: text });
  const run = async () => {
    const body = JSON.stringify({ entries: { a: { data: btoa("x"), type: 0 } } });
    const headers = { "content-type": "application/json", "idempotency-key": "k1" };
    const put = await fetch("${target}", { method: "PUT", headers, body });
    const got = await fetch("${target}", { headers: { accept: "application/json" } });
    return [put.status, got.status, got.headers.get("etag"), Object.keys((await got.json()).entries)];
  };
  run().then((found) => tell(JSON.stringify(found)), (error) => tell(String(error)));
`;

beforeAll(async () => {
  page = createServer((request, response) => {
    if (request.method !== "POST") {
      const target = request.url?.includes("closed") === true ? closed.url : gateway.url;
      response.setHeader("content-type", "text/html");
      response.end(`<!doctype html><script>${script(target + OBJECT)}</script>`);
      return;
    }
    let text = "";
    request.on("data", (piece: Buffer) => (text += piece.toString()));
    request.on("end", () => {
      response.end();
      told(text);
    });
  });
  await new Promise<void>((resolve) => page.listen(0, "127.0.0.1", resolve));
  origin = `http://127.0.0.1:${(page.address() as AddressInfo).port}`;
  folder = await makeFolder();
  const odgm = await startStandalone([{ name: "shop.Cart", partition_count: 1 }]);
  const args = ["--odgm", odgm.at("grpc")];
  gateway = await startGatewayProgram([...args, "--cors-origins", `https://a.b,${origin}`]);
  closed = await startGatewayProgram(args);
});

afterAll(async () => {
  page.close();
  page.closeAllConnections();
  await Promise.all([gateway.stop(), closed.stop()]);
  await clearAll();
  await folder.remove();
});

describe("a browser that asks for a page", () => {
  const ask = (from: string, url = gateway.url): Promise<Response> =>
    fetch(url + OBJECT, {
      method: "OPTIONS",
      headers: {
        origin: from,
        "access-control-request-method": "PUT",
        "access-control-request-headers": "content-type",
      },
    });

  it("is told that a listed one may, and no other", async () => {
    const allowed = await ask(origin);
    expect(allowed.status).toBe(204);
    expect(allowed.headers.get("access-control-allow-origin")).toBe(origin);
    expect(allowed.headers.get("access-control-allow-headers")).toBe("content-type");
    expect(allowed.headers.get("access-control-allow-credentials")).toBeNull();
    expect((await ask("https://evil.example")).status).toBe(403);
    expect((await ask(origin, closed.url)).status).toBe(405);
  });

  it("may show the page an error, too", async () => {
    const response = await fetch(`${gateway.url}/nowhere`, { headers: { origin } });
    expect(response.status).toBe(404);
    expect(response.headers.get("access-control-allow-origin")).toBe(origin);
  });
});

describeOrSkip("a page in Chromium", CHROMIUM_SKIP_REASON, inBrowser);

function inBrowser(): void {
  let browser: Chromium;

  beforeAll(() => {
    browser = new Chromium(join(folder.path, "browser"));
  });

  afterAll(() => browser.close());

  async function open(path: string): Promise<string> {
    const found = new Promise<string>((resolve) => (told = resolve));
    await browser.open(origin + path);
    return await found;
  }

  it("writes and reads an object if its origin is listed", async () => {
    expect(JSON.parse(await open("/"))).toEqual([200, 200, '"1"', ["a"]]);
  });

  it("is kept away otherwise", async () => {
    expect(await open("/closed")).toContain("TypeError: Failed to fetch");
  });
}
