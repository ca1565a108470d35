// Tests clients that do not read their responses, on real sockets. The data buffered for all of
// them is bounded, and clients that do read are served.
import { connect as connectHttp2, constants } from "node:http2";
import { once } from "node:events";
import { get } from "node:http";
import { connect, type Socket } from "node:net";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { silentLogger } from "#workloads/platform/index.ts";
import { startFront, type Front } from "#workloads/gateway/serve/shared-port.ts";
import { Http2Exchange } from "#workloads/gateway/serve/http2-exchange.ts";
import { waitUntil } from "#test/support/wait.ts";

/** Larger than the kernel's socket buffers, so that it backs up if the client does not read. */
const ANSWER = Buffer.alloc(10_000_000);
const CLIENTS = 10;
const wait = { deadlineMs: 20_000, intervalMs: 20 };

let front: Front;
let cuts: string[];
const sockets: Socket[] = [];

beforeEach(async () => {
  cuts = [];
  front = await startFront(
    { host: "127.0.0.1", port: 0 },
    {
      http1: (request) => request.respond(200, {}, ANSWER),
      http2: (stream, fields) => {
        const exchange = new Http2Exchange(stream, fields);
        exchange.respond(200, {}, ANSWER);
        return exchange;
      },
    },
    {
      log: silentLogger,
      connectionsMax: CLIENTS + 1,
      unreadBytesMax: 3 * ANSWER.length,
      onCut: (reason) => cuts.push(reason),
    },
  );
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await front.close(1_000);
});

function dial(): Socket {
  const socket = connect(front.port, "127.0.0.1");
  socket.on("error", () => undefined);
  sockets.push(socket);
  return socket;
}

/** Returns the number of bytes that a client receives if it reads its response. */
function read(): Promise<number> {
  return new Promise((resolve, reject) => {
    get({ port: front.port, host: "127.0.0.1", agent: false }, (response) => {
      let bytes = 0;
      response.on("data", (chunk: Buffer) => (bytes += chunk.length));
      response.on("end", () => resolve(bytes));
    }).on("error", reject);
  });
}

describe("clients that do not read", () => {
  it("are cut over HTTP/1.1 when what waits for all of them is too much", async () => {
    for (let count = 0; count < CLIENTS; count += 1) {
      dial().pause().write("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    }
    await waitUntil(() => Promise.resolve(cuts.length >= CLIENTS - 3 || undefined), {
      ...wait,
      what: "most of them to be cut",
    });
    expect(await read()).toBe(ANSWER.length);
    expect(new Set(cuts)).toEqual(new Set(["unread"]));
    expect(front.connectionCount).toBeGreaterThan(0);
  });

  it("are cut over HTTP/2, where they hold back what is to be sent and answer all the same", async () => {
    const client = connectHttp2(`http://127.0.0.1:${front.port}`, {
      settings: { initialWindowSize: 0 },
    });
    const closed = new Promise((resolve) => client.on("close", resolve));
    client.on("error", () => undefined);
    for (let count = 0; count < CLIENTS; count += 1) {
      client.request({ [constants.HTTP2_HEADER_PATH]: "/" }).on("error", () => undefined);
    }
    await closed;
    expect(cuts).toEqual(["unread"]);
  });
});

it("replaces a silent connection with a new one at the limit", async () => {
  for (let count = 0; count <= CLIENTS; count += 1) {
    await new Promise((resolve) => dial().once("connect", resolve));
  }
  const replaced = Promise.any(sockets.map((socket) => once(socket, "close")));
  expect(await read()).toBe(ANSWER.length);
  await replaced;
  expect(cuts).toEqual(["too-many"]);
});
