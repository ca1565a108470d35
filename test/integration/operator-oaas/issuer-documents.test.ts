// The Issuer controller's HTTP client against servers on loopback.
import { once } from "node:events";
import type { RequestListener, Server } from "node:http";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";

import { afterEach, expect, it } from "@jest/globals";

import { fetchDocument } from "#operators/oaas/issuers/documents.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";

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
  expect(await fetchDocument(url, undefined, signal, LIMITS)).toEqual({ kind: "failed", message });
});

it("gives up on a body that never ends", async () => {
  const url = `http://${await listen(createServer((_, response) => response.write("{")))}`;
  expect(await fetchDocument(url, undefined, signal, { ...LIMITS, timeoutMs: 200 })).toEqual({
    kind: "failed",
    message: expect.stringContaining("no response within 200 ms"),
  });
});

it("trusts a private CA only if it is in the bundle", async () => {
  const { cert, key } = await loopbackCertificate();
  const server = createTlsServer({ cert, key }, (_, response) => response.end('{"a":1}'));
  const url = `https://${await listen(server)}`;
  expect(await fetchDocument(url, cert, signal)).toEqual({ kind: "fetched", document: { a: 1 } });
  expect(await fetchDocument(url, undefined, signal)).toEqual({
    kind: "failed",
    message: expect.stringContaining("spec.caBundle"),
  });
});
