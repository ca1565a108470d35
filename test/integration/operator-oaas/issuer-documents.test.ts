// The Issuer controller's HTTP client against servers on loopback.
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import { fetchDocument } from "#operators/oaas/issuers/documents.ts";
import { ConnectProxy } from "#test/support/connect-proxy.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { waitUntil } from "#test/support/wait.ts";

const LIMITS = { timeoutMs: 30_000, bytesMax: 100 };
const { signal } = new AbortController();
const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

/** Returns the host and port. */
async function listen(server: Server): Promise<string> {
  servers.push(server.listen(0, "127.0.0.1"));
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each<readonly [string, RequestListener]>([
  ["status 404", (_, response) => response.writeHead(404).end()],
  [
    "redirects are not followed",
    (_, response) => response.writeHead(302, { location: "/a" }).end(),
  ],
  ["not JSON", (_, response) => response.end("<html>")],
  ["larger than 100 bytes", (_, response) => response.write(" ".repeat(101))],
  ["ECONNRESET; check spec.url", (request) => request.socket.destroy()],
])("reports: %s", async (says, listener) => {
  const url = `http://${await listen(createServer(listener))}`;
  const message = expect.stringContaining(says);
  expect(await fetchDocument(url, { url }, signal, {}, LIMITS)).toEqual({
    kind: "failed",
    message,
  });
});

it("gives up on a body that never ends", async () => {
  const url = `http://${await listen(createServer((_, response) => response.write("{")))}`;
  expect(await fetchDocument(url, { url }, signal, {}, { ...LIMITS, timeoutMs: 200 })).toEqual({
    kind: "failed",
    message: expect.stringContaining("no response within 200 ms"),
  });
});

it("trusts a private CA only if it is in the bundle", async () => {
  const { cert, key } = await loopbackCertificate();
  const server = createTlsServer({ cert, key }, (_, response) => response.end('{"a":1}'));
  const url = `https://${await listen(server)}`;
  expect(await fetchDocument(url, { url, caBundle: cert }, signal)).toEqual({
    kind: "fetched",
    document: { a: 1 },
  });
  expect(await fetchDocument(url, { url }, signal)).toEqual({
    kind: "failed",
    message: expect.stringContaining("spec.caBundle"),
  });
});

describe("behind a proxy", () => {
  const FETCHED = { kind: "fetched", document: { a: 1 } };
  const FROM_ENVIRONMENT = { proxyFromEnvironment: true };
  let url: string;
  let caBundle: string;
  let proxy: ConnectProxy;

  beforeEach(async () => {
    const { cert, key } = await loopbackCertificate();
    const server = createTlsServer({ cert, key }, (_, response) => response.end('{"a":1}'));
    [url, caBundle] = [`https://${await listen(server)}`, cert];
  });
  afterEach(() => proxy.close());

  function read(spec: Partial<ProviderAddress>, environment: Variables, limits = LIMITS) {
    return fetchDocument(url, { url, caBundle, ...spec }, signal, environment, limits);
  }

  it("uses proxyUrl in spite of NO_PROXY, and still checks the provider's certificate", async () => {
    proxy = await ConnectProxy.start();
    expect(await read({ proxyUrl: proxy.url }, { NO_PROXY: "*" })).toEqual(FETCHED);
    expect(proxy.targets).toEqual([new URL(url).host]);
    expect(await fetchDocument(url, { url, proxyUrl: proxy.url }, signal)).toMatchObject({
      message: expect.stringContaining("spec.caBundle"),
    });
  });

  it("uses HTTPS_PROXY only if the Issuer asks for it and NO_PROXY allows it", async () => {
    proxy = await ConnectProxy.start({ login: "ops:se/same" });
    const HTTPS_PROXY = `ops:se%2Fsame@${proxy.address}`;
    expect(await read({}, { HTTPS_PROXY })).toEqual(FETCHED);
    expect(await read(FROM_ENVIRONMENT, { HTTPS_PROXY, no_proxy: "127.0.0.1" })).toEqual(FETCHED);
    expect(proxy.targets).toEqual([]);
    expect(await read(FROM_ENVIRONMENT, { HTTPS_PROXY })).toEqual(FETCHED);
    expect(proxy.targets).toHaveLength(1);
  });

  it.each([
    ["http://ops:sesame@PROXY", "status 407; put its user and password into HTTPS_PROXY"],
    ["http://PROXY/sesame@PROXY", "the URL of the proxy is invalid"],
    ["http://ops:sesame%@PROXY", "the URL of the proxy is invalid"],
    ["http://ops:sesame@127.0.0.1:99999", "the URL of the proxy is invalid"],
    ["socks5://ops:sesame@PROXY", "the URL of the proxy is invalid"],
  ])("explains the failure of %s without the password", async (given, says) => {
    proxy = await ConnectProxy.start({ login: "ops:other" });
    const HTTPS_PROXY = given.replaceAll("PROXY", proxy.address);
    const fetched = await read(FROM_ENVIRONMENT, { HTTPS_PROXY });
    expect(fetched).toEqual({ kind: "failed", message: expect.stringContaining(says) });
    expect(JSON.stringify(fetched)).not.toContain("sesame");
    await waitUntil(() => proxy.openCount === 0, { what: "the close", deadlineMs: 10_000 });
  });

  it.each(["silent", "silent-tunnel"] as const)("gives up on a %s proxy", async (mode) => {
    proxy = await ConnectProxy.start({ mode });
    expect(await read({ proxyUrl: proxy.url }, {}, { ...LIMITS, timeoutMs: 500 })).toEqual({
      kind: "failed",
      message: expect.stringMatching(/no response within 500 ms.*reach the proxy/),
    });
    await waitUntil(() => proxy.openCount === 0, { what: "the close", deadlineMs: 10_000 });
  });
});
