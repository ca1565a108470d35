// The gateway's port with WebSockets, and a handler that the tests control.
import { once } from "node:events";
import { request, type IncomingMessage } from "node:http";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { CHANNELS_MAX, CREDIT_BYTES, FRAME_BYTES_MAX } from "#api/workload/oaas/calls/socket.ts";
import type { Exchange, ResponseStream } from "#workloads/gateway/serve/exchange.ts";
import { startFront, type Front } from "#workloads/gateway/serve/shared-port.ts";
import { EMPTY_SWEEPS_MAX, PING_SWEEPS } from "#workloads/gateway/socket/connection.ts";
import { SILENT_SWEEPS_MAX } from "#workloads/gateway/socket/connection.ts";
import { SocketServer } from "#workloads/gateway/socket/server.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { Gateway } from "#workloads/sdk/client/gateway.ts";

import { RawSocket, until } from "./support/raw-socket.ts";

const KIB = 1024;
const EVENTS = { "content-type": "text/event-stream" };

/** A request that the handler has answered with a stream. */
interface Served {
  readonly exchange: Exchange;
  readonly stream: ResponseStream;
  readonly texts: string[];
  drains: number;
  isGone: boolean;
}

let served: Served[];
let faults: unknown[];
let cuts: string[];
let acceptsSockets: boolean;
let sockets: SocketServer;
let front: Front;
let url: string;
let reading: AbortController;

function handle(exchange: Exchange): void {
  if (exchange.path === "/throw") throw new Error("a bug");
  if (exchange.method !== "POST") {
    exchange.respond(404, {});
    return;
  }
  const stream = exchange.openStream(EVENTS, () => (one.drains += 1)) as ResponseStream;
  const one: Served = { exchange, stream, texts: [], drains: 0, isGone: false };
  if (exchange.onMessage === undefined) stream.write(Buffer.from(":\n"));
  exchange.onMessage?.((text) => one.texts.push(text));
  exchange.onGone(() => (one.isGone = true));
  served.push(one);
}

beforeEach(async () => {
  [served, faults, cuts, acceptsSockets, reading] = [[], [], [], true, new AbortController()];
  const server = (sockets = new SocketServer({ handle, onFault: (cause) => faults.push(cause) }));
  const upgrades = {
    readers: server.readers,
    wants: (asked: IncomingMessage) => acceptsSockets && server.wants(asked),
    take: server.take.bind(server),
  };
  const http2 = (): never => {
    throw new Error("no test speaks HTTP/2");
  };
  front = await startFront(
    { host: "127.0.0.1", port: 0 },
    { http1: handle, http2, upgrades },
    {
      log: createLogger({ service: "test", level: "error", format: "json" }),
      connectionsMax: 100,
      unreadBytesMax: 32 * KIB * KIB,
      idleTimeoutMs: 1_000,
      onCut: (reason) => cuts.push(reason),
    },
  );
  url = `http://127.0.0.1:${front.port}`;
});

afterEach(async () => {
  reading.abort();
  await sockets.close(0);
  await front.close(100);
});

const servedAt = (at: number): Promise<Served> => until(`request ${at}`, () => served[at]);

function sweep(times: number): void {
  for (let at = 0; at < times; at += 1) sockets.sweep();
}

describe("the gateway", () => {
  it("frames bodies of every length, and keeps channels apart", async () => {
    const socket = await RawSocket.connect(url);
    const lengths = [0, 121, 122, 2 * KIB, 2 * KIB + 1, 65_531, 65_532, 1_000_000];
    const channels = lengths.map(() => socket.open("/"));
    for (const [at, length] of lengths.entries()) {
      (await servedAt(at)).stream.end(Buffer.alloc(length, String(at)));
    }
    await until("all ends", () => socket.frames.length === 2 * lengths.length);
    const isWhole = channels.map(
      (channel, at) => socket.bodyOf(channel) === String(at).repeat(lengths[at] ?? 0),
    );
    expect(isWhole).not.toContain(false);
  });

  it("takes origin, host and address from the handshake alone", async () => {
    const headers = { origin: "https://a.example", "x-forwarded-for": "192.0.2.1", cookie: "c" };
    const socket = await RawSocket.connect(url, { headers });
    for (const name of ["origin", "host", "x-forwarded-for", "x-oprc-caller", "x-oprc-principal"]) {
      expect(await socket.ask("/", { [name]: "x" })).toBe("400 INVALID_REQUEST");
    }
    expect(await socket.ask("/", { accept: "a\r\nb" })).toBe("400 INVALID_REQUEST");
    expect(await socket.ask("/", { accept: "x".repeat(30 * KIB) })).toBe("431 HEADERS_TOO_LARGE");
    expect(await socket.ask("/é")).toBe("400 INVALID_URL");
    expect(await socket.ask("/", { authorization: "Bearer t" })).toBe("200");
    expect(served.map(({ exchange }) => exchange.headers)).toEqual([
      { ...headers, cookie: undefined, authorization: "Bearer t", host: new URL(url).host },
    ]);
  });

  it("refuses a handshake with a token", async () => {
    const headers = { authorization: "Bearer t" };
    await expect(RawSocket.connect(url, { headers })).rejects.toThrow("400");
  });

  it.each([
    ["[]", 1008, "a frame must be a JSON object"],
    ['{"type":"end","channel":-1}', 1008, "channel must be an integer from 0 to 4294967295"],
    ['{"type":"credit","channel":1,"bytes":"1"}', 1008, "bytes must be an integer of at least 0"],
    ['{"type":"open","channel":1,"path":"/"}', 1008, "channel 1 is open: take a new number"],
    [Buffer.from("{}"), 1008, "a client's frames must be text"],
    [" ".repeat(FRAME_BYTES_MAX + 1), 1009, ""],
  ])("closes the socket and its channels after bad frame %#", async (frame, code, reason) => {
    const socket = await RawSocket.connect(url);
    socket.open("/");
    socket.ws.send(frame);
    expect(await socket.closed).toEqual([code, reason]);
    expect(served.map(({ isGone }) => isGone)).toEqual([true]);
  });

  it("limits the channels of a socket, and survives a handler's exception", async () => {
    const socket = await RawSocket.connect(url);
    expect([await socket.ask("/throw"), faults.length]).toEqual(["500", 1]);
    const [first] = Array.from({ length: CHANNELS_MAX }, () => socket.open("/"));
    expect(await socket.ask("/")).toBe("429 RESOURCE_EXHAUSTED");
    socket.send({ type: "end", channel: first });
    expect(await socket.ask("/")).toBe("200");
    expect(served.filter(({ isGone }) => isGone)).toHaveLength(1);
  });

  it("makes only the channel without credit busy", async () => {
    const socket = await RawSocket.connect(url);
    const [channel] = [socket.open("/"), socket.open("/")];
    const [slow, other] = [await servedAt(0), await servedAt(1)];
    slow.stream.write(Buffer.alloc(CREDIT_BYTES, "x"));
    await until("the bytes", () => socket.bodyOf(channel).length === CREDIT_BYTES);
    expect([slow.stream.isBusy, other.stream.isBusy, slow.drains]).toEqual([true, false, 0]);
    socket.send({ type: "credit", channel, bytes: 1 });
    await until("the drain", () => slow.drains === 1 && !slow.stream.isBusy);
  });

  it("buffers little for a client that asks and gives credit, but never reads", async () => {
    const [deaf, other] = [await RawSocket.connect(url), await RawSocket.connect(url)];
    const channel = deaf.open("/");
    const { stream } = await servedAt(0);
    deaf.ws.pause();
    const unsent = (): number => Math.max(...[...sockets.readers].map((one) => one.unsentBytes));
    await until("a full buffer", () => {
      while (!stream.isBusy) stream.write(Buffer.alloc(32 * KIB));
      deaf.send({ type: "credit", channel, bytes: CREDIT_BYTES });
      return unsent() >= 64 * KIB;
    });
    for (let at = 0; at < 50_000; at += 1) deaf.open("no path");
    for (let at = 0; at < 20; at += 1) expect(await other.ask("/")).toBe("200");
    expect(unsent()).toBeLessThan(1024 * KIB);
    deaf.ws.resume();
    await until("all answers", () => deaf.frames.length === 50_001);
    expect(served[0]?.drains).toBeGreaterThan(0);
  }, 60_000);

  it("counts a socket's buffer among the unread answers", async () => {
    const deaf = await RawSocket.connect(url);
    deaf.open("/");
    const one = await servedAt(0);
    deaf.ws.pause();
    one.stream.write(Buffer.alloc(64 * KIB * KIB));
    await until("the cut", () => one.isGone);
    expect(cuts).toEqual(["unread"]);
    deaf.ws.terminate();
  });

  it("pings, cuts a client without pongs, and closes a socket without channels", async () => {
    const [alive, empty] = [await RawSocket.connect(url), await RawSocket.connect(url)];
    const dead = await RawSocket.connect(url, { autoPong: false });
    await Promise.all([alive.ask("/"), dead.ask("/")]);
    for (let sweeps = 0; sweeps <= SILENT_SWEEPS_MAX + EMPTY_SWEEPS_MAX; sweeps += PING_SWEEPS) {
      const pinged = once(alive.ws, "ping");
      sweep(PING_SWEEPS);
      await pinged;
      // The answer to this ping shows that the gateway has read the pong before it.
      alive.ws.ping();
      await once(alive.ws, "pong");
    }
    expect(await empty.closed).toEqual([1000, "the socket has no channels"]);
    expect(await dead.closed).toEqual([1006, ""]);
    expect(await alive.ask("/")).toBe("200");
  });

  it("serves Upgrade: h2c as HTTP/1.1, and sweeps that connection but no socket", async () => {
    const socket = await RawSocket.connect(url);
    const headers = { connection: "Upgrade", upgrade: "h2c" };
    const asked = request(`${url}/api/live`, { headers }).end();
    const [response] = (await once(asked, "response")) as [IncomingMessage];
    expect(response.statusCode).toBe(404);
    await once(response.socket, "close");
    expect(await socket.ask("/")).toBe("200");
  });

  it("closes sockets one by one at shutdown, and takes no new one", async () => {
    const all = await Promise.all(Array.from({ length: 20 }, () => RawSocket.connect(url)));
    await Promise.all(all.map((socket) => socket.ask("/")));
    const closing = sockets.close(60_000);
    expect(served.filter(({ isGone }) => isGone).length).toBeLessThan(all.length);
    await expect(RawSocket.connect(url)).rejects.toThrow("503");
    await closing;
    for (const { closed } of all) expect((await closed)[0]).toBe(1001);
  });
});

describe("the client", () => {
  async function open(gateway: Gateway, body = "") {
    const uplinks: ((text: string) => void)[] = [];
    const headers = { accept: "text/event-stream" };
    const onUplink = (send: (text: string) => void): void => void uplinks.push(send);
    const asked = { method: "POST", path: "/", headers, body, onUplink } as const;
    const signal = AbortSignal.any([reading.signal]);
    const response = await gateway.send(asked, new Headers(headers), signal);
    return { reader: (response.body as ReadableStream<Uint8Array>).getReader(), send: uplinks[0] };
  }

  it("sends texts in order, until the channel has ended", async () => {
    const gateway = new Gateway({ url });
    const [{ send, reader }, other] = [await open(gateway), await open(gateway)];
    for (const text of ["a", "ü", "c"]) send?.(text);
    expect(() => send?.("x".repeat(FRAME_BYTES_MAX))).toThrow(RangeError);
    await reader.cancel();
    send?.("late");
    other.send?.("last");
    await until("the texts", () => served[1]?.texts.length === 1);
    expect(served[0]).toMatchObject({ texts: ["a", "ü", "c"], isGone: true });
    expect(sockets.size).toBe(1);
  });

  it("gives credit only for what is read, and reads its backlog at once", async () => {
    const gateway = new Gateway({ url });
    const [slow, fast] = [await open(gateway), await open(gateway)];
    const { stream } = await servedAt(0);
    await until("no credit", () => {
      for (let at = 0; at < 16; at += 1) stream.write(Buffer.alloc(KIB));
      return stream.isBusy;
    });
    served[1]?.stream.write(Buffer.from("x"));
    await fast.reader.read();
    expect(stream.isBusy).toBe(true);
    expect((await slow.reader.read()).value?.length).toBe(CREDIT_BYTES);
    await until("new credit", () => !stream.isBusy);
  });

  it("uses HTTP for a large request, beyond the last channel, and with its own fetch", async () => {
    const gateway = new Gateway({ url });
    expect((await open(gateway, "x".repeat(FRAME_BYTES_MAX))).send).toBeUndefined();
    expect((await open(new Gateway({ url, fetch }))).send).toBeUndefined();
    const all = await Promise.all(Array.from({ length: CHANNELS_MAX + 1 }, () => open(gateway)));
    expect(all.filter(({ send }) => send === undefined)).toHaveLength(1);
  });

  it("falls back to HTTP, and cuts that stream once a socket is accepted", async () => {
    acceptsSockets = false;
    const gateway = new Gateway({ url });
    expect((await open(gateway)).send).toBeUndefined();
    acceptsSockets = true;
    await until("the cut", () => served[0]?.isGone);
    expect((await open(gateway)).send).toBeDefined();
  }, 60_000);
});
