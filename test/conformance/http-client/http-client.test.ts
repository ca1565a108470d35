// The shared HTTP client against servers on loopback.
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { createServer as createTcpServer } from "node:net";
import type { AddressInfo, LookupFunction, Server, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";

import { afterEach, describe, expect, it } from "@jest/globals";

import { HandshakeTimeout, readText, requestText } from "#api/node/index.ts";
import { ConnectProxy, type ProxyOptions } from "#test/support/connect-proxy.ts";
import { freePort } from "#test/support/free-ports.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { waitUntil } from "#test/support/wait.ts";
import { podKubeClient } from "#workloads/platform/kube/index.ts";

const { cert, key } = await loopbackCertificate();
const echo: RequestListener = (request, response) => void request.pipe(response);
const breakOff: RequestListener = ({ socket }, response) =>
  void response.write("a", () => socket.end());
const endings: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of endings.splice(0).reverse()) await end();
});

async function listen(server: Server, scheme = "http"): Promise<string> {
  server.on("connection", (socket: Socket) => endings.push(() => socket.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  endings.push(() => server.close());
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const serve = (answer: RequestListener): Promise<string> => listen(createServer(answer));
const serveTls = (answer: RequestListener): Promise<string> =>
  listen(createTlsServer({ cert, key }, answer), "https");

it.each(["POST", "DELETE"])("sends the body of a %s", async (method) => {
  const { status, text } = await requestText(await serve(echo), { method, body: "größe" });
  expect({ status, text }).toEqual({ status: 200, text: "größe" });
});

it("returns a redirect instead of following it", async () => {
  const url = await serve((_, response) => response.writeHead(302, { location: "/b" }).end("a"));
  const expected = { status: 302, headers: { location: "/b" }, text: "a" };
  expect(await requestText(url)).toMatchObject(expected);
});

it("reaches a Unix socket", async () => {
  const folder = await mkdtemp(join(tmpdir(), "http-client-"));
  const socketPath = join(folder, "socket");
  const server = createServer(({ url }, response) => response.end(url)).listen(socketPath);
  endings.push(() => rm(folder, { recursive: true }));
  endings.push(() => server.close());
  await once(server, "listening");
  expect((await requestText("http://localhost/a?b", { socketPath })).text).toBe("/a?b");
});

it("trusts a private certificate only with its CA", async () => {
  const url = await serveTls(echo);
  await expect(requestText(url)).rejects.toMatchObject({ code: "DEPTH_ZERO_SELF_SIGNED_CERT" });
  expect((await requestText(url, { ca: cert })).status).toBe(200);
});

it("names the first address of a host whose addresses all refuse", async () => {
  const port = await freePort();
  const addresses = ["127.0.0.1", "::1"].map((address, at) => ({ address, family: at ? 6 : 4 }));
  const lookup: LookupFunction = (_host, _options, done) => setImmediate(done, null, addresses);
  await expect(requestText(`http://localhost:${port}`, { lookup })).rejects.toThrow(
    `ECONNREFUSED 127.0.0.1:${port}`,
  );
});

it("the pod's Kubernetes client fails if a response breaks off", async () => {
  const folder = await mkdtemp(join(tmpdir(), "http-client-"));
  endings.push(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "token"), "secret");
  await writeFile(join(folder, "ca.crt"), cert);
  const { hostname, port } = new URL(await serveTls(breakOff));
  const env = { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port };
  await expect(podKubeClient(env, folder)?.({ method: "GET", path: "/api" })).rejects.toMatchObject(
    {
      code: "KUBE_AWAY",
      cause: { code: "ECONNRESET" },
    },
  );
});

describe("a body", () => {
  it("is limited in bytes", async () => {
    const url = await serve((_, response) => response.end("ää"));
    expect((await requestText(url, {}, 4)).text).toBe("ää");
    await expect(requestText(url, {}, 3)).rejects.toThrow("the answer is larger than 3 bytes");
  });

  it("may be cut within a character", async () => {
    const chunks = [...Buffer.from("ä€")].map((byte) => Buffer.of(byte));
    expect(await readText(Readable.from(chunks), 5)).toBe("ä€");
  });

  it("that breaks off is an error", async () => {
    const url = await serve(breakOff);
    await expect(requestText(url)).rejects.toMatchObject({ code: "ECONNRESET" });
  });
});

describe("a time limit", () => {
  it("of a signal rejects with its reason", async () => {
    const url = await serve(() => undefined);
    const signal = AbortSignal.timeout(50);
    await expect(requestText(url, { signal })).rejects.toMatchObject({ name: "TimeoutError" });
  });

  it.each<[string, RequestListener]>([
    ["before the head", () => undefined],
    ["within the body", (_, response) => void response.write("a")],
  ])("for silence applies %s", async (_when, answer) => {
    const silence = { ms: 200, message: "too quiet" };
    await expect(requestText(await serve(answer), { silence })).rejects.toThrow("too quiet");
  });

  it("for the handshake ends a connection without one", async () => {
    const url = await listen(createTcpServer(), "https");
    const sent = requestText(url, { agent: false, handshakeMs: 50 });
    await expect(sent).rejects.toBeInstanceOf(HandshakeTimeout);
  });

  it("for the handshake does not apply to the response", async () => {
    const handshakeMs = 1000;
    const url = await serveTls((_, response) => setTimeout(() => response.end(), handshakeMs));
    expect((await requestText(url, { agent: false, ca: cert, handshakeMs })).status).toBe(200);
  });
});

describe("a proxy", () => {
  async function startProxy(options?: ProxyOptions): Promise<ConnectProxy> {
    const proxy = await ConnectProxy.start(options);
    endings.push(() => proxy.close());
    return proxy;
  }

  it.each([
    ["", 1],
    ["127.0.0.1", 0],
  ])("with NO_PROXY=%s opens %d tunnels", async (exceptions, tunnels) => {
    const proxy = await startProxy();
    const proxyEnv = { HTTPS_PROXY: proxy.url, NO_PROXY: exceptions };
    expect((await requestText(await serveTls(echo), { proxyEnv, ca: cert })).status).toBe(200);
    expect(proxy.targets).toHaveLength(tunnels);
  });

  it("that refuses the tunnel keeps no connection", async () => {
    const proxy = await startProxy({ login: "user:secret" });
    const sent = requestText(await serveTls(echo), { proxyEnv: { HTTPS_PROXY: proxy.url } });
    await expect(sent).rejects.toMatchObject({ code: "ERR_PROXY_TUNNEL", statusCode: 407 });
    await waitUntil(() => proxy.openCount === 0, {
      what: "the connection to close",
      deadlineMs: 4000,
    });
  });

  it.each(["silent", "silent-tunnel"] as const)(
    "that is %s keeps no connection after an abort",
    async (mode) => {
      const proxy = await startProxy({ mode });
      const abort = new AbortController();
      const options = { proxyEnv: { HTTPS_PROXY: proxy.url }, signal: abort.signal };
      const sent = requestText(await serveTls(echo), options);
      await waitUntil(() => proxy.isStalling, { what: "the proxy to stall", deadlineMs: 4000 });
      abort.abort(new Error("given up"));
      await expect(sent).rejects.toThrow("given up");
      await waitUntil(() => proxy.openCount === 0, {
        what: "the connection to close",
        deadlineMs: 4000,
      });
    },
  );
});
