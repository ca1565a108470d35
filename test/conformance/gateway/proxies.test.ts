// A real gateway, data pod and runner behind nginx and HAProxy, configured as the guide shows.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { Client, credentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { InvocationRequestSchema, InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { TOKEN_BYTES_MAX } from "#workloads/gateway/identity/jwt.ts";

import { COLLECTION } from "../odgm/support/members.ts";
import { http2Request } from "./support/http2.ts";
import { makeFolder } from "./support/process.ts";
import { PROXIES, startProxy, type Proxy } from "./support/proxies.ts";
import { RawSocket } from "./support/raw-socket.ts";
import { hashedClass } from "./support/routes.ts";
import { serverCertificate, type ServerCertificate } from "./support/server-certificate.ts";
import { keyOf, pathOf, WatchBed } from "./support/watch-bed.ts";
import { openWatch } from "./support/watch-stream.ts";

type Name = (typeof PROXIES)[number];

const BODY_BYTES = 4 * 1024 * 1024;
/** Longer than the 60 s that nginx, and the usual settings of HAProxy, wait for a response. */
const LONG_MS = 65_000;
const TOOL = "edge.Tool";
const INVOKES = `/api/class/${TOOL}/invokes`;
const AUTHORIZED = { authorization: `Bearer ${keyOf("user0")}` };

const bed = new WatchBed();
const proxies = new Map<Name, Proxy>();
/** The calls of `wait`, which the test answers. */
const waiting: ServerResponse[] = [];
const functions = createServer((incoming, response) => {
  if (incoming.url === "/wait") waiting.push(response);
  else void buffer(incoming).then((body) => response.end(body));
});
let folder: Awaited<ReturnType<typeof makeFolder>>;
let tls: ServerCertificate;

beforeAll(async () => {
  await once(functions.listen(0, "127.0.0.1"), "listening");
  const base = `http://127.0.0.1:${(functions.address() as AddressInfo).port}`;
  const routes = ["echo", "wait"].map((name) => {
    return { name, url: `${base}/${name}`, protocol: "Http", stateless: true, timeoutMs: 600_000 };
  });
  bed.otherClasses = [hashedClass(TOOL, ["", ""], { functions: routes })];
  bed.flags = ["--sockets"];
  await bed.start("Basic");
  [folder, tls] = await Promise.all([makeFolder(), serverCertificate()]);
  const given = { folder: folder.path, tls, publicPort: Number(bed.gateway.fields["publicPort"]) };
  for (const name of PROXIES) proxies.set(name, await startProxy(name, given));
}, 600_000);

afterAll(async () => {
  for (const { stop } of proxies.values()) await stop();
  functions.close().closeAllConnections();
  await bed.close();
  await folder.remove();
});

const addressOf = (name: Name): string => `127.0.0.1:${proxies.get(name)?.port ?? 0}`;
const urlOf = (name: Name): string => `https://${addressOf(name)}`;

interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
}

async function http1(name: Name, path: string, { body, ...sent }: Sent) {
  const outgoing = request(urlOf(name) + path, { ...sent, ca: tls.cert, agent: false }).end(body);
  const [response] = (await once(outgoing, "response")) as [IncomingMessage];
  return { status: response.statusCode, body: await buffer(response) };
}

function http2(name: Name, path: string, sent: Sent) {
  return http2Request(urlOf(name), path, { ...sent, ca: tls.cert });
}

function grpc(name: Name, fnId: string, payload: Uint8Array): Promise<Buffer> {
  const client = new Client(addressOf(name), credentials.createSsl(Buffer.from(tls.cert)), {
    "grpc.enable_http_proxy": 0,
    "grpc.ssl_target_name_override": "localhost",
    "grpc.max_receive_message_length": 2 * BODY_BYTES,
  });
  return new Promise<Buffer>((resolve, reject) => {
    client.makeUnaryRequest(
      "/oprc.OprcFunction/InvokeFn",
      (message) => Buffer.from(toBinary(InvocationRequestSchema, message)),
      (bytes) => fromBinary(InvocationResponseSchema, bytes),
      create(InvocationRequestSchema, { clsId: TOOL, fnId, payload }),
      (error, reply) =>
        error === null ? resolve(Buffer.from(reply?.payload ?? [])) : reject(error),
    );
  }).finally(() => client.close());
}

describe.each(PROXIES)("behind %s", (name) => {
  describe.each([
    ["HTTP/1.1", http1],
    ["HTTP/2", http2],
  ])("REST over %s", (_version, send) => {
    it("carries 4 MiB both ways", async () => {
      const body = randomBytes(BODY_BYTES);
      const echoed = await send(name, `${INVOKES}/echo`, { method: "POST", body });
      expect([echoed.status, echoed.body.equals(body)]).toEqual([200, true]);
    });

    it("keeps an encoded slash, and the largest token", async () => {
      const entry = `${pathOf("slash")}/entries/a%2Fb`;
      const put = await send(name, entry, { method: "PUT", headers: AUTHORIZED, body: "1" });
      // If the proxy decoded the slash, the path would match no route.
      expect(put.status).toBe(200);
      const headers = { authorization: `Bearer ${"x".repeat(TOKEN_BYTES_MAX)}` };
      expect((await send(name, `${INVOKES}/echo`, { method: "POST", headers })).status).toBe(200);
    });

    it("ignores the credential of a class", async () => {
      const sent = {
        method: "POST",
        headers: { ...AUTHORIZED, "x-oprc-caller": `${COLLECTION}/forged` },
      };
      const path = `${pathOf("room")}/invokes/total`;
      expect((await fetch(bed.gateway.url + path, sent)).status).toBe(401);
      expect((await send(name, path, sent)).status).toBe(200);
    });
  });

  it("gRPC carries a message of 4 MiB both ways", async () => {
    const payload = randomBytes(BODY_BYTES - 64);
    expect((await grpc(name, "echo", payload)).equals(payload)).toBe(true);
  });
});

it("watches, sockets and calls outlast a minute of silence behind both proxies", async () => {
  const opened = PROXIES.flatMap((name) =>
    (["HTTP/1.1 over TLS", "HTTP/2 over TLS"] as const).map((protocol) =>
      openWatch(bed, { object: "room", protocol, proxy: { url: urlOf(name), ca: tls.cert } }),
    ),
  );
  const watches = await Promise.all(opened);
  await Promise.all(watches.map((watch) => watch.shows(0)));
  const sockets = await Promise.all(
    PROXIES.map((name) => RawSocket.connect(urlOf(name), { ca: tls.cert })),
  );
  for (const socket of sockets) socket.open(`${pathOf("room")}/watches/total`, AUTHORIZED);
  const calls = PROXIES.flatMap((name) => [
    ...[http1, http2].map(
      async (send) => (await send(name, `${INVOKES}/wait`, { method: "POST" })).body,
    ),
    grpc(name, "wait", new Uint8Array(0)),
  ]);
  const results = Promise.allSettled(calls.map(async (call) => String(await call)));
  await waitUntil(() => waiting.length === calls.length, { what: "the calls", deadlineMs: 30_000 });
  const startMs = performance.now();
  const isLong = (): boolean => performance.now() - startMs > LONG_MS;
  await waitUntil(isLong, { what: "the usual timeouts to pass", deadlineMs: 2 * LONG_MS });
  for (const response of waiting) response.end("done");
  expect(await results).toEqual(calls.map(() => ({ status: "fulfilled", value: "done" })));
  const count = await bed.add("room");
  await Promise.all(watches.map((watch) => watch.shows(count)));
  await Promise.all(sockets.map((socket) => socket.shows(1, `"value":${count}`)));
  for (const { ws } of sockets) ws.close();
  for (const watch of watches) watch.close();
}, 240_000);
