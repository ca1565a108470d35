// Deadlines and shares of unfinished requests, on real sockets. The tests trigger each sweep
// themselves; one sweep represents one second.
import { once } from "node:events";
import { createServer } from "node:http";
import type { ClientHttp2Stream, IncomingHttpHeaders } from "node:http2";
import { connect as connectHttp2, constants } from "node:http2";
import { connect, type AddressInfo } from "node:net";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { grpcPrefix, StalledClients } from "#test/support/stalled-clients.ts";
import { waitUntil } from "#test/support/wait.ts";
import { serveHealth } from "#controllers/runtime/lifecycle/health.ts";
import { Http2Exchange } from "#workloads/gateway/serve/http2-exchange.ts";
import type { Exchange } from "#workloads/gateway/serve/exchange.ts";
import { startFront } from "#workloads/gateway/serve/shared-port.ts";
import type { GrpcServer, ServerCall } from "#workloads/platform/grpc/index.ts";
import { startGrpcServer, unaryMethod } from "#workloads/platform/grpc/index.ts";
import { servePages, textPage } from "#workloads/platform/http/index.ts";
import { IncomingLimits, limitHttpServer } from "#workloads/platform/incoming/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

const KIB = 1024;
const BUDGET_BYTES = 4096 * KIB;
const NEVER_MS = 2 ** 30;
const LOOPBACK = { host: "127.0.0.1", port: 0 };
const UNARY = { ":path": "/t.T/Unary", "content-type": "application/grpc" };
const ECHO = { ...UNARY, ":path": "/t.T/Echo" };

const clients = new StalledClients();
let limits: IncomingLimits;

beforeEach(() => {
  limits = new IncomingLimits(BUDGET_BYTES, NEVER_MS);
});

afterEach(() => clients.close());

function sweep(count: number): void {
  for (let done = 0; done < count; done += 1) limits.sweep();
}

async function until(what: string, isTrue: () => boolean): Promise<void> {
  await waitUntil(isTrue, { what, deadlineMs: 20_000, intervalMs: 5 });
}

const claims = (count: number) => until("claims", () => limits.bodies.claims.size === count);

async function headOf(stream: ClientHttp2Stream): Promise<IncomingHttpHeaders> {
  return ((await once(stream, "response")) as [IncomingHttpHeaders])[0];
}

/** Resolves when the server has read all that was sent on the stream's connection. */
function delivered({ session }: ClientHttp2Stream): Promise<unknown> {
  return new Promise((resolve) => session?.ping(resolve));
}

describe("a gRPC server", () => {
  let server: GrpcServer;
  let running: ServerCall[];

  beforeEach(async () => {
    running = [];
    const options = { listen: LOOPBACK, incoming: limits, maxMessageBytes: 1024 * KIB };
    server = await startGrpcServer(options, (services) => {
      services.add(
        UNARY[":path"],
        unaryMethod((_request, call) => void running.push(call)),
      );
      services.add(ECHO[":path"], (call) => ({
        message: (bytes) => call.write(bytes),
        end: () => call.finish(),
      }));
    });
  });

  afterEach(() => server.close(0));

  it.each([
    ["no message", UNARY, []],
    ["a part of a message", ECHO, [grpcPrefix(9)]],
    ["a message without an end", UNARY, [grpcPrefix(0)]],
  ])("gives up a call that sends %s for a minute", async (_name, headers, pieces) => {
    const stream = await clients.request(clients.session(server.port), headers, ...pieces);
    await once(stream.session ?? stream, "localSettings");
    await delivered(stream);
    sweep(60);
    expect(limits.bodies.claims.size).toBe(1);
    sweep(1);
    expect(await headOf(stream)).toMatchObject({ "grpc-status": "4" });
    expect(limits.bodies.bytes).toBe(0);
  });

  it("keeps a slow upload, a long call and a quiet stream", async () => {
    const session = clients.session(server.port);
    const quiet = await clients.request(session, ECHO, grpcPrefix(0));
    (await clients.request(session, UNARY, grpcPrefix(0))).end();
    await until("the long call", () => running.length === 1);
    const slow = await clients.request(session, UNARY, grpcPrefix(4 * KIB));
    for (let count = 0; count < 4; count += 1) {
      await new Promise((resolve) => slow.write(Buffer.alloc(KIB), resolve));
      await delivered(slow);
      sweep(50);
    }
    slow.end();
    await until("the upload", () => running.length === 2);
    quiet.write(grpcPrefix(0));
    await once(quiet, "data");
    expect(running.map(({ hasEnded }) => hasEnded)).toEqual([false, false]);
  });

  it("takes back what a stalled connection holds beyond its share", async () => {
    const session = clients.session(server.port);
    const part = [grpcPrefix(512 * KIB), Buffer.alloc(512 * KIB - 1)];
    for (let count = 0; count < 6; count += 1) {
      await delivered(await clients.request(session, UNARY, ...part));
    }
    expect(limits.bodies.bytes).toBe(6 * 512 * KIB);
    sweep(3);
    expect(limits.bodies.bytes).toBe(BUDGET_BYTES / 4);
  });

  it("keeps a running call when uploads on its connection pause inside a frame", async () => {
    const socket = connect(server.port, LOOPBACK.host);
    const session = connectHttp2("http://a", { createConnection: () => socket });
    try {
      (await clients.request(session, UNARY, grpcPrefix(0))).end();
      const part = [grpcPrefix(1024 * KIB), Buffer.alloc(1024 * KIB - 1)];
      await delivered(await clients.request(session, UNARY, ...part));
      socket.write(Buffer.alloc(3));
      await claims(2);
      sweep(3);
      expect(limits.bodies.claims.size).toBe(2);
      expect(running.map(({ hasEnded }) => hasEnded)).toEqual([false]);
    } finally {
      session.destroy();
    }
  });

  it("sends GOAWAY before it closes an idle connection for its memory", async () => {
    const session = clients.session(server.port);
    await once(session, "remoteSettings");
    await new Promise((resolve) => session.ping(resolve));
    const ended = Promise.race([once(session, "goaway"), once(session, "close")]);
    limits.resize(KIB);
    await clients.raw(server.port);
    expect((await ended).slice(0, 2)).toEqual([constants.NGHTTP2_NO_ERROR, 0]);
  });

  it("resets waiting streams when their headers fill the memory, but no running call", async () => {
    const session = clients.session(server.port);
    (await clients.request(session, UNARY, grpcPrefix(0))).end();
    await until("the call", () => running.length === 1);
    const large = { ...ECHO, "x-large": "x".repeat(30 * KIB) };
    const first = await clients.request(session, large);
    for (let count = 0; count < 100; count += 1) await clients.request(session, large);
    await until("a reset", () => first.closed);
    expect(limits.connections.bytes).toBeLessThanOrEqual(BUDGET_BYTES / 2);
    expect(running[0]?.hasEnded).toBe(false);
  });

  it.each([
    ["nothing", ""],
    ["a part of a frame", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x09\x01"],
  ])("closes a connection that sends %s for a minute", async (_name, text) => {
    const socket = await clients.raw(server.port, text);
    await until(
      "the bytes",
      () => limits.bodies.claims.size === 1 && limits.bodies.bytes >= text.length,
    );
    sweep(61);
    await once(socket, "close");
    await until("all to be released", () => limits.bodies.bytes + limits.connections.bytes === 0);
  });
});

it("the gateway's port gives up a stalled body over both protocols", async () => {
  const results: unknown[] = [];
  const serve = (exchange: Exchange): void => exchange.readBody(KIB, (got) => results.push(got));
  const front = await startFront(
    LOOPBACK,
    {
      http1: serve,
      http2: (stream, fields, inbound) => {
        const exchange = new Http2Exchange(stream, fields, inbound);
        serve(exchange);
        return exchange;
      },
    },
    {
      log: silentLogger,
      connectionsMax: 9,
      unreadBytesMax: KIB,
      onCut: () => undefined,
      incoming: limits,
    },
  );
  try {
    await delivered(await clients.request(clients.session(front.port), {}, Buffer.from("a")));
    await clients.raw(front.port, "PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: 2\r\n\r\na");
    await claims(2);
    sweep(61);
    expect(results).toEqual(Array(2).fill({ kind: "shed", reason: "stalled" }));
  } finally {
    await front.close(0);
  }
});

describe("a server of node:http", () => {
  it("sheds unfinished headers that fill the memory, but no running request", async () => {
    const server = createServer();
    limitHttpServer(server, { connectionsMax: 1_000, isOpen: false, limits });
    await once(server.listen(0, LOOPBACK.host), "listening");
    const { port } = server.address() as AddressInfo;
    const arrived = once(server, "request");
    const running = await clients.raw(port, "GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    await arrived;
    const head = `GET / HTTP/1.1\r\na: ${"x".repeat(15 * KIB)}`;
    for (let count = 0; count < 64; count += 1) await clients.raw(port, head);
    await until("half of them to be closed", () => {
      sweep(1);
      return clients.sockets.filter(({ closed }) => closed).length >= 32;
    });
    expect(running.closed).toBe(false);
    server.close().closeAllConnections();
  });

  const ofOperator = () =>
    serveHealth({
      ...LOOPBACK,
      illness: () => undefined,
      problems: () => [],
      metrics: () => new Promise(() => undefined),
      logger: silentLogger,
    });
  const ofWorkload = () =>
    servePages({ listen: LOOPBACK, log: silentLogger }, ({ url }) =>
      url === "/metrics" ? new Promise(() => undefined) : Promise.resolve(textPage(200, "ok")),
    );

  it.each([
    ["an operator", ofOperator, 256],
    ["a workload", ofWorkload, 1_000],
  ])(
    "as the health port of %s, answers a probe among stalled clients",
    async (_, start, most) => {
      const health = await start();
      try {
        const endless = "GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n";
        const pipelined = endless.repeat(100);
        await once(await clients.raw(health.port, pipelined), "close");
        for (let count = 0; count < most + 10; count += 1) await clients.raw(health.port, endless);
        await until(
          "the limit",
          () => clients.sockets.filter(({ closed }) => !closed).length <= most,
        );
        expect((await fetch(`http://127.0.0.1:${health.port}/healthz`)).status).toBe(200);
      } finally {
        await health.close();
      }
    },
    60_000,
  );
});
