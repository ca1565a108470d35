// Requests that a browser sends for any page without a preflight, at real gateways and `oaas dev`.
import { once } from "node:events";
import { createServer, request, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { startPlatform, type Platform } from "#cli/dev/platform.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { http2Request } from "./support/http2.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { RawSocket } from "./support/raw-socket.ts";
import { hashedClass, writeRoutes } from "./support/routes.ts";

type Headers = Readonly<Record<string, string>>;

const SHOP = "https://shop.example";
const ADMIN = "https://admin.example";
const FOREIGN = "https://other.example";
const CALL = "/api/class/shop.Cart/invokes/page";

let runs = 0;
const htmlFunction = createServer((_request, response) => {
  runs += 1;
  response.writeHead(200, { "content-type": "text/html" }).end("<p>hello</p>");
});
let folder: Awaited<ReturnType<typeof makeFolder>>;
let strict: GatewayProgram;
let lenient: GatewayProgram;

beforeAll(async () => {
  await once(htmlFunction.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(htmlFunction.address() as AddressInfo).port}`;
  folder = await makeFolder();
  const routes = join(folder.path, "routes.json");
  const functions = [{ name: "page", url, protocol: "Http", stateless: true }];
  await writeRoutes(routes, [hashedClass("shop.Cart", ["", ""], { functions, origins: [SHOP] })]);
  const args = ["--routes", routes, "--insecure", "--cors-origins", ADMIN];
  [strict, lenient] = await Promise.all([
    startGatewayProgram([...args, "--check-origins", "--sandbox-responses"]),
    startGatewayProgram(args),
  ]);
}, 120_000);

afterAll(async () => {
  await Promise.all([strict.stop(), lenient.stop()]);
  htmlFunction.close();
  await folder.remove();
});

/** Sends a request. Unlike `fetch`, this can set the Host header. */
async function send(port: number, headers: Headers, method = "POST", path = CALL) {
  const sent = request({ host: "127.0.0.1", port, method, path, headers, agent: false }).end();
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

describe("a gateway with --check-origins", () => {
  it.each<Headers>([
    { origin: FOREIGN },
    { origin: "null" },
    { origin: FOREIGN, "sec-fetch-site": "cross-site" },
    { origin: "https://blog.api.example", host: "api.example", "sec-fetch-site": "same-site" },
    { origin: "http://api.example", host: "api.example", "sec-fetch-site": "cross-site" },
    { origin: "http://api.example:81", host: "api.example" },
  ])("runs nothing for %j", async (headers) => {
    const before = runs;
    const { status, body } = await send(strict.port, headers);
    expect([status, runs]).toEqual([403, before]);
    expect(body).toContain("ORIGIN_NOT_ALLOWED");
  });

  it.each<Headers>([
    {},
    { origin: SHOP, "sec-fetch-site": "cross-site" },
    { origin: ADMIN },
    { origin: "http://api.example", host: "api.example" },
    { origin: "https://api.example", host: "gateway:8081", "sec-fetch-site": "same-origin" },
  ])("runs the function for %j", async (headers) => {
    expect((await send(strict.port, headers)).status).toBe(200);
  });

  it("decides alike over HTTP/2", async () => {
    const statusFor = async (origin: string): Promise<number> =>
      (await http2Request(strict.url, CALL, { method: "POST", headers: { origin } })).status;
    expect([await statusFor(FOREIGN), await statusFor(strict.url)]).toEqual([403, 200]);
  });

  it("refuses every kind of write, and no read", async () => {
    const statusOf = async (method: string, path: string): Promise<number | undefined> =>
      (await send(strict.port, { origin: FOREIGN }, method, path)).status;
    const object = "/api/class/shop.Cart/objects/a";
    expect([await statusOf("PUT", object), await statusOf("DELETE", object)]).toEqual([403, 403]);
    expect(await statusOf("GET", "/")).toBe(200);
  });
});

it("sandboxes the HTML of a function with --sandbox-responses", async () => {
  expect((await send(strict.port, {})).headers).toMatchObject({
    "content-type": "text/html",
    "content-security-policy": expect.stringMatching(/; sandbox$/),
    "x-content-type-options": "nosniff",
  });
});

it("serves forms of any page and plain HTML without these flags", async () => {
  const { status, headers } = await send(lenient.port, { origin: FOREIGN });
  expect([status, headers["content-security-policy"]]).toEqual([200, undefined]);
});

describe("oaas dev", () => {
  let platform: Platform;

  beforeAll(async () => {
    platform = await startPlatform({
      dataDir: join(folder.path, "data"),
      filesDir: join(folder.path, "files"),
      port: 0,
      allowedHosts: ["Tunnel.example"],
      rules: "open",
      log: silentLogger,
      onStoreFailure: (cause) => {
        throw cause;
      },
    });
  }, 60_000);

  afterAll(async () => {
    for (const step of platform.shutdown) await step.run();
  });

  it.each<[Headers, string, string]>([
    [{ host: "rebound.example:8080" }, "GET", "--allow-host rebound.example"],
    [{ host: "localhost.example", origin: "http://localhost.example" }, "POST", "HOST_NOT_ALLOWED"],
    [{ origin: FOREIGN }, "POST", "ORIGIN_NOT_ALLOWED"],
    [{ host: "localhost:5173", origin: "http://localhost:5173" }, "POST", "NO_CLASS"],
    [{ host: "tunnel.example:443" }, "POST", "NO_CLASS"],
  ])("answers %j and %s with %s", async (headers, method, want) => {
    expect((await send(platform.port, headers, method)).body).toContain(want);
  });

  it.each([
    ["rebound.example", "403 HOST_NOT_ALLOWED"],
    ["tunnel.example", "404 NO_CLASS"],
  ])("answers a channel on a socket to %s with %s", async (host, want) => {
    const socket = await RawSocket.connect(`http://127.0.0.1:${platform.port}`, {
      headers: { host },
    });
    expect(await socket.ask("/api/class/shop.Cart/objects/a/watches/list")).toBe(want);
    socket.ws.close();
  });
});
