// Tests the gateway's HTTP/1.1 over real sockets, with both valid and invalid behaviour of clients
// and handlers.
import { Agent, request as httpRequest, type IncomingMessage } from "node:http";
import { connect, type AddressInfo, type Socket } from "node:net";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import type { Exchange } from "#workloads/gateway/serve/exchange.ts";
import { Http1Server } from "#workloads/gateway/serve/http1-server.ts";
import { waitUntil } from "#test/support/wait.ts";

const BODY_BYTES_MAX = 1_000_000;
/** Larger than the kernel's socket buffers, so that it backs up if the client does not read. */
const LARGE = Buffer.alloc(20_000_000);
const HOST = "host: a\r\n";
const LAST = "connection: close\r\n";
const GET = `GET / HTTP/1.1\r\n${HOST}\r\n`;

let server: Http1Server;
let port = 0;
let handle: (exchange: Exchange) => void;
let faults: unknown[];
/** The server's socket of the most recent connection. */
let taken: Socket;
let clients: Socket[];

/** Responds with a text description of the request. */
function echo(exchange: Exchange): void {
  const { method, path } = exchange;
  exchange.readBody(BODY_BYTES_MAX, (result) => {
    if (result.kind === "gone" || result.kind === "shed") return;
    if (result.kind === "too-large") exchange.respond(413, {});
    else exchange.respond(200, { "x-size": String(result.bytes.length) }, `${method} ${path}`);
  });
}

beforeEach(async () => {
  handle = echo;
  faults = [];
  clients = [];
  const onFault = (cause: unknown): void => void faults.push(cause);
  server = new Http1Server({ handle: (exchange) => handle(exchange), onFault });
  server.on("connection", (socket: Socket) => {
    taken = socket;
    server.serve(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  port = (server.address() as AddressInfo).port;
});

const close = (): Promise<void> => new Promise((resolve) => server.close(() => resolve()));

afterEach(async () => {
  for (const client of clients) client.destroy();
  if (server.listening) await close();
});

function dial(): Socket {
  const client = connect({ port, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
  client.on("error", () => undefined);
  clients.push(client);
  return client;
}

/** Returns all data received until it contains `until` or the connection ends. */
function hear(client: Socket, until = "never"): Promise<string> {
  return new Promise((resolve) => {
    let said = "";
    client.setEncoding("latin1");
    client.on("data", (text: string) => {
      said += text;
      if (said.includes(until)) resolve(said);
    });
    client.on("end", () => client.end());
    client.on("close", () => resolve(said));
  });
}

/** Sends the pieces in order, and returns all data received until the server closes. */
function talk(...pieces: readonly string[]): Promise<string> {
  const client = dial();
  const send = (at: number): void => {
    const piece = pieces[at];
    if (piece !== undefined) client.write(piece, "latin1", () => setImmediate(() => send(at + 1)));
  };
  send(0);
  return hear(client);
}

const statuses = (said: string): readonly string[] =>
  [...said.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => status ?? "");

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Waits until `isSo`, 10 s at most. */
const until = (what: string, isSo: () => boolean): Promise<unknown> =>
  waitUntil(() => Promise.resolve(isSo() || undefined), {
    what,
    deadlineMs: 10_000,
    intervalMs: 5,
  });

/**
 * Sends a request and reads nothing. Resolves once part of the response is queued at the server.
 */
async function askWithoutReading(request = GET): Promise<Socket> {
  const accepted = new Promise((resolve) => server.once("connection", resolve));
  const client = dial().pause();
  client.write(request);
  await accepted;
  await until("an answer that waits", () => taken.writableLength > 0);
  return client;
}

describe("a client over HTTP/1.1", () => {
  it("may send requests ahead, which are carried out one after the other", async () => {
    const begun: Exchange[] = [];
    handle = (exchange) => void begun.push(exchange);
    const client = dial();
    const said = hear(client);
    client.write(`PUT /a HTTP/1.1\r\n${HOST}content-length: 3\r\n\r\nabc`);
    client.write(`GET /b HTTP/1.1\r\n${HOST}\r\nGET /c HTTP/1.1\r\n${HOST}${LAST}\r\n`);
    for (const path of ["/a", "/b", "/c"]) {
      await until(path, () => begun.at(-1)?.path === path);
      await turn();
      expect(begun.at(-1)?.path).toBe(path);
      begun.at(-1)?.respond(200, {}, path);
    }
    expect((await said).match(/\/[abc]$|\/[abc](?=HTTP)/g)).toEqual(["/a", "/b", "/c"]);
  });

  it("may send chunks byte by byte", async () => {
    const chunks = "3;x=1\r\nabc\r\n2\r\nde\r\n0\r\ntrailer: t\r\n\r\n";
    const head = `POST /c HTTP/1.1\r\n${HOST}${LAST}transfer-encoding: chunked\r\n\r\n`;
    expect(await talk(...`${head}${chunks}`)).toContain("x-size: 5\r\n");
  });

  it("is asked for a body that waits for it", async () => {
    const size = await new Promise((resolve, reject) => {
      const headers = { expect: "100-continue", "content-length": 2 };
      const options = { port, host: "127.0.0.1", agent: false, method: "PUT", headers } as const;
      const sent = httpRequest(options, (response) => resolve(response.headers["x-size"]));
      sent.on("continue", () => sent.end("ab"));
      sent.on("error", reject);
      sent.flushHeaders();
    });
    expect(size).toBe("2");
  });

  it("is not asked for a body that is not needed, and the connection ends", async () => {
    handle = (exchange) => exchange.respond(404, {});
    const client = dial();
    const said = hear(client, "\r\n\r\n");
    client.write(`PUT / HTTP/1.1\r\n${HOST}content-length: 100\r\nexpect: 100-continue\r\n\r\n`);
    expect(await said).toMatch(/^HTTP\/1.1 404 [^]*connection: close\r\n/);
  });

  it("keeps its connection, also after a body that was not read", async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const ports = new Set<unknown>();
    const ask = (method: string, body: string | Buffer): Promise<IncomingMessage> =>
      new Promise((resolve, reject) => {
        const options = { port, host: "127.0.0.1", agent, method, path: "/k" };
        const sent = httpRequest(options, (response) => {
          ports.add(response.socket.localPort);
          response.resume();
          response.on("end", () => resolve(response));
        });
        sent.on("error", reject);
        sent.end(body);
      });
    const first = await ask("PUT", "x".repeat(300_000));
    expect(first.headers).toMatchObject({ "x-size": "300000", "keep-alive": "timeout=75" });
    expect((await ask("HEAD", "")).headers["content-length"]).toBe("7");
    handle = (exchange) => exchange.respond(404, {}, "none");
    expect((await ask("PUT", "x".repeat(300_000))).statusCode).toBe(404);
    expect((await ask("GET", "")).statusCode).toBe(404);
    expect(ports.size).toBe(1);
    agent.destroy();
  });

  it("of HTTP/1.0 is answered and disconnected", async () => {
    expect(statuses(await talk("GET / HTTP/1.0\r\n\r\n"))).toEqual(["200"]);
  });

  it("reads that its body is too large, though more was coming", async () => {
    const size = BODY_BYTES_MAX + 1;
    const head = `PUT / HTTP/1.1\r\n${HOST}content-length: ${size}\r\n\r\n`;
    expect(statuses(await talk(head + "a".repeat(size)))).toEqual(["413"]);
    const chunked = `PUT / HTTP/1.1\r\n${HOST}transfer-encoding: chunked\r\n\r\n`;
    const body = `${size.toString(16)}\r\n${"a".repeat(size)}\r\n0\r\n\r\n`;
    expect(statuses(await talk(chunked + body))).toEqual(["413"]);
  });

  it.each([
    ["no request", "hello\r\n\r\n", "400"],
    ["no host", "GET / HTTP/1.1\r\n\r\n", "400"],
    [
      "a length and chunks",
      `PUT / HTTP/1.1\r\n${HOST}content-length: 1\r\ntransfer-encoding: chunked\r\n\r\n`,
      "400",
    ],
    ["a signed length", `PUT / HTTP/1.1\r\n${HOST}content-length: +1\r\n\r\n`, "400"],
    ["a space before the colon", `GET / HTTP/1.1\r\n${HOST}a : b\r\n\r\n`, "400"],
    ["a lone line feed", `GET / HTTP/1.1\r\n${HOST}a: b\nc: d\r\n\r\n`, "400"],
    ["a head without end", `GET / HTTP/1.1\r\n${HOST}a: ${"b".repeat(25_000)}`, "431"],
  ])("is refused for %s", async (_what, bytes, status) => {
    expect(statuses(await talk(bytes))).toEqual([status]);
  });

  it("that is refused can read why as JSON, though more was coming", async () => {
    const client = dial();
    const said = hear(client);
    client.write(`PUT / HTTP/1.1\r\n${HOST}a : b\r\n\r\n`);
    for (let left = 50; left > 0; left -= 1) {
      client.write(Buffer.alloc(100_000));
      await turn();
    }
    const [head = "", body = ""] = (await said).split("\r\n\r\n");
    expect(head).toMatch(/^HTTP\/1.1 400 Bad Request\r\ncontent-type: application\/json\r\n/);
    expect(JSON.parse(body)).toEqual({
      error: { code: "MALFORMED_REQUEST", message: "this is not an HTTP request" },
    });
  });

  it("that does not send its request in time is told so", async () => {
    server.headersTimeout = 1;
    expect(await talk("GET / HTTP/1.1\r\n")).toMatch(/^HTTP\/1.1 408 [^]*REQUEST_TIMEOUT/);
  });

  it("that asks nothing more is disconnected after a while", async () => {
    server.idleMsMax = 1;
    const client = dial();
    const said = hear(client);
    client.write(GET);
    expect(statuses(await said)).toEqual(["200"]);
  });

  it("that leaves before the answer cancels its call", async () => {
    const client = dial();
    const gone = new Promise<void>((resolve) => {
      handle = (exchange) => {
        exchange.onGone(resolve);
        client.end();
      };
    });
    client.write(GET);
    await gone;
  });

  it("that leaves before its body has come is gone", async () => {
    const client = dial();
    const kind = new Promise((resolve) => {
      handle = (exchange) => {
        exchange.readBody(10, (result) => resolve(result.kind));
        client.destroy();
      };
    });
    client.write(`PUT / HTTP/1.1\r\n${HOST}content-length: 5\r\n\r\nab`);
    expect(await kind).toBe("gone");
  });
});

describe("a client over HTTP/1.1 that does not read", () => {
  it("is disconnected after five minutes, not if it has read everything", async () => {
    handle = (exchange) => exchange.respond(200, {}, LARGE);
    const client = await askWithoutReading();
    expect(taken.timeout).toBe(300_000);
    client.resume();
    await until("all to be read", () => taken.writableLength === 0 && taken.timeout !== 300_000);
    client.pause().write(GET);
    await until("an answer that waits", () => taken.writableLength > 0);
    const closed = new Promise((resolve) => taken.once("close", resolve));
    // Emit the event that Node emits when a socket has been idle for too long.
    taken.emit("timeout");
    await closed;
  });

  it("and only asks is not read from either", async () => {
    handle = (exchange) => exchange.respond(200, {}, "a".repeat(1_000));
    const asked = GET.repeat(20_000);
    const client = await askWithoutReading(asked);
    // Input that is read while an answer waits arrives within a few event-loop turns.
    for (let turns = 0; turns < 200; turns += 1) await turn();
    expect(taken.writableLength).toBeLessThan(100_000);
    expect(taken.bytesRead).toBeLessThan(asked.length);
    // All requests are answered in the end.
    let answers = 0;
    let rest = "";
    client.setEncoding("latin1");
    await new Promise<void>((resolve) => {
      client.on("data", (text: string) => {
        const parts = (rest + text).split("HTTP/1.1 200 OK");
        answers += parts.length - 1;
        rest = (parts.at(-1) ?? "").slice(-20);
        if (answers === 20_000) resolve();
      });
      client.resume();
    });
  });
});

describe("a handler of HTTP/1.1", () => {
  it.each<[string, (exchange: Exchange) => void]>([
    [
      "at once",
      () => {
        throw new Error("a fault");
      },
    ],
    [
      "with the body",
      (exchange) =>
        exchange.readBody(10, () => {
          throw new Error("a fault");
        }),
    ],
    [
      "with a header that would end its line",
      (exchange) => exchange.respond(200, { a: "b\r\nc: d" }, "x"),
    ],
    ["with a name that is none", (exchange) => exchange.respond(200, { "a\r\nb": "" })],
  ])("that fails %s costs its request a 500, not the connection", async (_when, failing) => {
    handle = (exchange) => (exchange.path === "/" ? failing(exchange) : exchange.respond(204, {}));
    const client = dial();
    const said = hear(client, "204");
    client.write(`PUT / HTTP/1.1\r\n${HOST}content-length: 1\r\n\r\na${GET.replace("/", "/b")}`);
    expect(await said).toMatch(/^HTTP\/1.1 500 [^]*HTTP\/1.1 204 /);
    expect(faults).toHaveLength(1);
  });

  it("reads no body once it has answered", async () => {
    const kinds: string[] = [];
    handle = (exchange) => {
      exchange.respond(200, {});
      exchange.readBody(10, ({ kind }) => kinds.push(kind));
    };
    const client = dial();
    const said = hear(client, "200");
    client.write(GET);
    await said;
    expect(kinds).toEqual(["gone"]);
  });
});

describe("the end of a server of HTTP/1.1", () => {
  it("lets answers out and ends every connection", async () => {
    handle = (exchange) => exchange.respond(200, {}, exchange.path === "/" ? LARGE : "idle");
    const idle = dial();
    const seen = hear(idle, "idle");
    idle.write(GET.replace("/", "/idle"));
    await seen;
    const reader = await askWithoutReading();
    const closed = close();
    let bytes = 0;
    reader.on("data", (chunk: Buffer) => (bytes += chunk.length));
    const ended = new Promise((resolve) => reader.once("end", resolve));
    reader.on("end", () => reader.end()).resume();
    await Promise.all([closed, ended]);
    expect(bytes).toBeGreaterThan(LARGE.length);
  });

  it("answers a request that was on its way, and says that it is the last", async () => {
    handle = (exchange) => exchange.respond(200, {}, exchange.path);
    const client = dial();
    const first = hear(client, "/first");
    client.write(GET.replace("/", "/first"));
    await first;
    const closed = close();
    const last = hear(client, "/last");
    client.write(GET.replace("/", "/last"));
    expect(await last).toMatch(/connection: close/i);
    await closed;
  });

  it("waits for calls, whose connections end with their answers", async () => {
    const asked = new Promise<Exchange>((resolve) => (handle = resolve));
    const client = dial();
    const said = hear(client);
    client.write(GET);
    const exchange = await asked;
    const closed = close();
    await turn();
    exchange.respond(200, {}, "late");
    expect(await said).toMatch(/connection: close\r\n[^]*late$/);
    await closed;
  });
});
