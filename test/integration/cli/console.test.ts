// The console's server on loopback: its guards, the gateway proxy, and the commands that start it.
import { once } from "node:events";
import { readFile, rm, stat } from "node:fs/promises";
import type { IncomingMessage, RequestListener, Server, ServerResponse } from "node:http";
import { createServer, request as httpRequest } from "node:http";
import { connect, type AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { WebSocketServer } from "ws";

import { CONSOLE_PATHS, TOKEN_HEADER } from "#cli/console/protocol.ts";
import { startConsole, type Backend } from "#cli/console/server.ts";
import { consoleFile } from "#cli/dev/state.ts";
import { freePort } from "#test/support/free-ports.ts";
import {
  askConsole,
  followResources,
  startOaasConsole,
  tokenHeaderOf,
} from "#test/support/oaas-console.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, orderText, ROOT, writeFiles } from "./project-folder.ts";

const OBJECTS = `${CONSOLE_PATHS.gateway}/api/namespaces/team/class/shop.Cart/objects`;
const SLOW_MS = 120_000;

const endings: (() => unknown)[] = [];
let folder: string;
let gatewayPort: number;
let forwarded: IncomingMessage[];
let answer: RequestListener;

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  endings.push(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

beforeAll(async () => {
  folder = await makeFolder();
  const gateway = createServer((request, response) => {
    forwarded.push(request);
    answer(request, response);
  });
  gatewayPort = await listen(gateway);
});

beforeEach(() => {
  forwarded = [];
  answer = (request, response) => request.pipe(response);
});

afterAll(async () => {
  for (const end of endings.reverse()) await end();
  await rm(folder, { recursive: true });
});

async function expectStreaming(url: string): Promise<void> {
  const opened = new Promise<ServerResponse>((resolve) => {
    answer = (_request, response) => {
      response.writeHead(200, { "content-type": "text/event-stream" }).write("data: 1\n\n");
      resolve(response);
    };
  });
  const { body } = await askConsole(url, `${OBJECTS}/anna/changes`);
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  expect((await reader?.read())?.value).toBe("data: 1\n\n");
  await Promise.all([once(await opened, "close"), reader?.cancel()]);
}

describe("the server", () => {
  let url: string;

  beforeAll(async () => {
    const backend: Backend = {
      info: { mode: "dev", name: "shop" },
      streamResources: (response) => void response.end(),
      gateway: { url: `http://127.0.0.1:${gatewayPort}`, token: () => Promise.resolve("key") },
    };
    const files = new Map([["/index.html", { type: "text/html", body: Buffer.from("page") }]]);
    const server = await startConsole(backend, 0, () => Promise.resolve(files));
    endings.push(() => server.close());
    url = server.url;
  });

  /** Unlike fetch, this sends the path and the headers as they are. */
  function send(path: string, more: object = {}, method = "GET"): Promise<IncomingMessage> {
    const options = { path, method, headers: { ...tokenHeaderOf(url), ...more } };
    return new Promise((resolve, reject) => {
      httpRequest(url, options, (response) => resolve(response.resume()))
        .on("error", reject)
        .end();
    });
  }

  it.each([
    [{ host: "other.example" }, 403],
    [{ host: "127.0.0.1.other.example" }, 403],
    [{ origin: "http://other.example" }, 403],
    [{ origin: "http://127.0.0.1:1" }, 403],
    [{ origin: "null" }, 403],
    [{ [TOKEN_HEADER]: "" }, 401],
    [{ [TOKEN_HEADER]: "0".repeat(48) }, 401],
    [{ host: "localhost:9", origin: "http://localhost:9" }, 200],
  ])("answers %j with %d", async (headers, status) => {
    for (const path of [CONSOLE_PATHS.info, CONSOLE_PATHS.resources, OBJECTS]) {
      expect((await send(path, headers)).statusCode).toBe(status);
    }
    expect(forwarded).toHaveLength(status === 200 ? 1 : 0);
  });

  it("serves only the application without a token, under a strict policy", async () => {
    const page = await fetch(url);
    expect(await page.text()).toBe("page");
    expect(page.headers.get("content-security-policy")).toMatch(
      /^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/,
    );
    expect((await fetch(new URL(OBJECTS, url))).status).toBe(401);
    expect((await send("/../package.json")).statusCode).toBe(404);
    expect((await send("/", {}, "POST")).statusCode).toBe(405);
  });

  it.each(["/readyz", "//api/", "/api/../readyz", "/api/%2E%2e/readyz", "/api/..\\readyz"])(
    "does not forward %s",
    async (path) => {
      expect((await send(CONSOLE_PATHS.gateway + path)).statusCode).toBe(404);
      expect(forwarded).toEqual([]);
    },
  );

  it("sends the user's credential, and none of the browser's", async () => {
    await send(`${OBJECTS}?prefix=/../`, { cookie: "a=b", authorization: "x", "if-match": '"1"' });
    const { host: _host, connection: _connection, ...headers } = forwarded[0]?.headers ?? {};
    expect(headers).toEqual({ authorization: "Bearer key", "if-match": '"1"' });
  });

  it.each(["text/html", "image/svg+xml", "text/javascript", "text/plain;a=b,text/html"])(
    "makes an answer of type %s inert",
    async (type) => {
      const sent = { "content-type": type, "set-cookie": "a=b", location: "//other.example" };
      answer = (_request, response) => response.writeHead(200, sent).end("<script></script>");
      const { headers } = await send(OBJECTS);
      expect(headers).toMatchObject({
        "content-type": "application/octet-stream",
        "content-security-policy": expect.stringContaining("sandbox"),
        "x-content-type-options": "nosniff",
      });
      expect([headers["set-cookie"], headers.location]).toEqual([undefined, undefined]);
    },
  );

  it("streams an answer until the page leaves", () => expectStreaming(url));

  it("refuses a body above its limit", async () => {
    const body = "x".repeat(2 ** 24 + 1);
    expect((await askConsole(url, OBJECTS, { method: "PUT", body })).status).toBe(413);
  });

  it("does not repeat a write whose answer is lost", async () => {
    await send(OBJECTS);
    answer = ({ socket }) => socket.destroy();
    const lost = await askConsole(url, OBJECTS, { method: "POST" });
    expect(await lost.text()).toContain("may have run");
    expect(forwarded.map(({ method }) => method)).toEqual(["GET", "POST"]);
  });
});

describe("oaas console for a user of one namespace", () => {
  const state = { login: "first", pod: "gateway-1", accountToken: "one" };
  const api = createServer((request, response) => {
    const { url: path = "", headers } = request;
    const reply = (status: number, body = {}): void => {
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    };
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    const metadata = { resourceVersion: "1", annotations: { "k8s.io/initial-events-end": "true" } };
    if (headers.authorization !== `Bearer ${state.login}`) reply(401);
    else if (path.includes("/pods?"))
      reply(200, { items: [{ metadata: { name: state.pod }, status }] });
    else if (!path.includes("/namespaces/team/")) reply(403);
    else if (path.endsWith("/token")) reply(201, { status: { token: state.accountToken } });
    else if (!path.includes("watch=true")) reply(200, { metadata, items: [] });
    else response.write(`${JSON.stringify({ type: "BOOKMARK", object: { metadata } })}\n`);
  });
  const verifyClient = ({ req }: { req: IncomingMessage }): boolean =>
    req.url?.includes(state.pod) === true;
  // Port forwarding: each message begins with its channel, and the first one holds the port.
  const tunnels = new WebSocketServer({ server: api, verifyClient }).on("connection", (tunnel) => {
    const socket = connect(gatewayPort, "127.0.0.1");
    tunnel.send(Buffer.alloc(3));
    tunnel.on("message", (data: Buffer) => data[0] === 0 && socket.write(data.subarray(1)));
    tunnel.on("close", () => socket.destroy());
    socket.on("data", (data: Buffer) => tunnel.send(Buffer.concat([Buffer.alloc(1), data])));
    socket.on("close", () => tunnel.close()).on("error", () => tunnel.terminate());
  });
  let url: string;

  beforeAll(async () => {
    const server = `http://127.0.0.1:${await listen(api)}`;
    const kubeconfig = JSON.stringify({
      "current-context": "c",
      contexts: [{ name: "c", context: { cluster: "c", user: "u", namespace: "team" } }],
      clusters: [{ name: "c", cluster: { server, "insecure-skip-tls-verify": true } }],
      users: [{ name: "u", user: { tokenFile: "login" } }],
    });
    await writeFiles(folder, { kubeconfig, login: state.login });
    const running = await startOaasConsole(folder, join(folder, "kubeconfig"));
    endings.push(running.stop);
    url = running.url;
  }, SLOW_MS);

  it("shows the namespace of the context, and names the missing rights", async () => {
    const info = await askConsole(url, CONSOLE_PATHS.info);
    expect(await info.json()).toEqual({ mode: "cluster", name: "c", namespace: "team" });
    const next = await followResources(url);
    expect(await next("OPackage")).toMatchObject({ type: "list" });
    expect(await next("Node")).toMatchObject({ reason: "Forbidden" });
  });

  it("requests an account's token when the gateway needs a new one", async () => {
    answer = (request, response) => {
      const isValid = request.headers.authorization === `Bearer ${state.accountToken}`;
      void text(request).then((body) => response.writeHead(isValid ? 200 : 401).end(body));
    };
    const body = "x".repeat(2 ** 20);
    for (const token of ["one", "one", "two"]) {
      state.accountToken = token;
      const echo = await askConsole(url, OBJECTS, { method: "POST", body });
      expect([echo.status, (await echo.text()).length]).toEqual([200, body.length]);
    }
    expect(forwarded).toHaveLength(5);
  });

  it("streams an answer until the page leaves", () => expectStreaming(url));

  it("reuses a connection, and follows a replaced gateway pod", async () => {
    const read = async (): Promise<string> => await (await askConsole(url, OBJECTS)).text();
    answer = (_request, response) => response.end("ok");
    expect([await read(), await read()]).toEqual(["ok", "ok"]);
    expect(new Set(forwarded.map(({ socket }) => socket)).size).toBe(1);
    state.pod = "gateway-2";
    for (const tunnel of tunnels.clients) tunnel.terminate();
    expect(await read()).toBe("ok");
  });

  it(
    "resumes its watches with a renewed login",
    async () => {
      const logins = new Set<unknown>();
      api.on("request", ({ headers }: IncomingMessage) => logins.add(headers.authorization));
      await writeFiles(folder, { login: "second" });
      state.login = "second";
      api.closeAllConnections();
      await waitUntil(() => logins.size > 1, { what: "another login", deadlineMs: 30_000 });
      expect([...logins]).toEqual(["Bearer first", "Bearer second"]);
    },
    SLOW_MS,
  );
});

describe("oaas dev", () => {
  beforeAll(async () => {
    await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
    await writeFiles(folder, { "package.json": '{"name":"shop"}', "order.ts": orderText("", "7") });
  });

  it(
    "serves its classes although the console's port is taken",
    async () => {
      const port = await freePort();
      const dev = new OaasDev(folder, port, "--console-port", String(gatewayPort));
      try {
        await dev.prints("warning: the console has not started");
        expect((await fetch(`http://127.0.0.1:${port}/api/class/shop.Order/objects`)).ok).toBe(
          true,
        );
      } finally {
        await dev.stop();
      }
    },
    SLOW_MS,
  );

  it(
    "shows its folder as a package, also through oaas console",
    async () => {
      const dev = new OaasDev(folder, await freePort());
      endings.push(() => dev.stop());
      await dev.prints("console: ");
      expect((await stat(consoleFile(folder))).mode & 0o077).toBe(0);
      const beside = await startOaasConsole(folder, join(folder, "none"), "--as", "anonymous");
      endings.push(beside.stop);
      const call = `${CONSOLE_PATHS.gateway}/api/class/shop.Order/objects/a/invokes/go`;
      for (const url of [await readFile(consoleFile(folder), "utf8"), beside.url]) {
        expect(await (await askConsole(url, call, { method: "POST" })).text()).toBe("7");
      }
      const next = await followResources(beside.url);
      const ready = (condition: object) => ({ items: [{ status: { conditions: [condition] } }] });
      expect(await next("Node")).toMatchObject({ reason: "NotInstalled" });
      expect(await next("OPackage")).toMatchObject(ready({ status: "True" }));
      await writeFiles(folder, { "order.ts": orderText("", "7 +") });
      const message = expect.stringContaining("order.ts:4");
      expect(await next("OPackage")).toMatchObject(ready({ status: "False", message }));
      await writeFiles(folder, { "order.ts": orderText("", "8") });
      expect(await next("OPackage")).toMatchObject(ready({ status: "True" }));
    },
    SLOW_MS,
  );
});
