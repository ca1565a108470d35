// The gateway's TLS port: in the real program, and alone where a test needs its limits.
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectTls, type TLSSocket } from "node:tls";

import { Client, credentials } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import type { Exchange } from "#workloads/gateway/serve/exchange.ts";
import { Http2Exchange } from "#workloads/gateway/serve/http2-exchange.ts";
import { startFront, type Front } from "#workloads/gateway/serve/shared-port.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";

import { http2Request } from "./support/http2.ts";
import { startMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram } from "./support/process.ts";
import { serverCertificate, type ServerCertificate } from "./support/server-certificate.ts";

const LOOPBACK = { host: "127.0.0.1", port: 0 };
const wait = { deadlineMs: 20_000, intervalMs: 10 };

let path: string;
let first: ServerCertificate;
let cleanups: (() => unknown)[];

async function install({ cert, key }: Pick<ServerCertificate, "cert" | "key">): Promise<void> {
  await writeFile(join(path, "tls.crt"), cert);
  await writeFile(join(path, "tls.key"), key);
}

beforeEach(async () => {
  const folder = await makeFolder();
  path = folder.path;
  cleanups = [() => folder.remove()];
  first = await serverCertificate();
  await install(first);
});

afterEach(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

async function https1(
  url: string,
  { body, ...options }: { method?: string; headers?: Record<string, string>; body?: string } = {},
  ca = first.cert,
): Promise<{ status: number | undefined; body: string }> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { ...options, ca, agent: false }, resolve)
      .on("error", reject)
      .end(body);
  });
  return { status: response.statusCode, body: await text(response) };
}

it("serves REST over both protocols and gRPC, and exports the certificate's expiry", async () => {
  const member = await startMember({ service: "DataStream" });
  cleanups.push(() => member.close());
  const tls = ["--tls-listen", "127.0.0.1:0", "--server-cert-dir", path];
  const gateway = await startGatewayProgram(["--odgm", member.address, ...tls]);
  cleanups.push(() => gateway.kill());
  const address = `127.0.0.1:${Number(gateway.fields["tlsPort"])}`;
  const object = "/api/class/p.Thing/0/objects/a";
  const put = {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ entries: { a: { data: "eHh4".repeat(100_000), type: 0 } } }),
  };
  expect((await https1(`https://${address}${object}`, put)).status).toBe(200);
  const second = await http2Request(`https://${address}`, object, { ...put, ca: first.cert });
  expect([second.status, member.calls.length]).toEqual([200, 2]);

  const client = new Client(address, credentials.createSsl(Buffer.from(first.cert)), {
    "grpc.enable_http_proxy": 0,
    "grpc.ssl_target_name_override": "localhost",
  });
  cleanups.push(() => client.close());
  const same = (bytes: Buffer): Buffer => bytes;
  const health = await new Promise((resolve) => {
    const check = "/grpc.health.v1.Health/Check";
    client.makeUnaryRequest(check, same, same, Buffer.alloc(0), (error, reply) =>
      resolve(error ?? reply?.toString("hex")),
    );
  });
  expect(health).toBe("0801");

  expect(await (await fetch(`${gateway.healthUrl}/metrics`)).text()).toContain(
    `oaas_gateway_server_certificate_expiry_timestamp_seconds ${first.expiresAtMs / 1000}\n`,
  );
  expect(await gateway.stop()).toBe(0);
}, 60_000);

describe("the port alone", () => {
  let folder: TlsFolder;
  let front: Front;
  let url: string;
  let cuts: string[];
  let handle: (exchange: Exchange) => void;

  async function listen(handshakeTimeoutMs = 60_000): Promise<void> {
    cuts = [];
    handle = (exchange) => {
      const names = Object.keys(exchange.headers).filter((name) => name.startsWith("x-"));
      exchange.respond(200, {}, names.join());
    };
    folder = await openTlsFolder(path, { log: silentLogger, isServerOnly: true, pollMs: 600_000 });
    front = await startFront(
      LOOPBACK,
      {
        http1: (exchange) => handle(exchange),
        http2: (stream, fields) => {
          const exchange = new Http2Exchange(stream, fields);
          handle(exchange);
          return exchange;
        },
      },
      {
        log: silentLogger,
        connectionsMax: 4,
        unreadBytesMax: 1_000_000,
        onCut: (reason) => cuts.push(reason),
        publicListen: LOOPBACK,
        tls: { listen: LOOPBACK, folder, handshakeTimeoutMs },
      },
    );
    url = `https://127.0.0.1:${front.tlsPort}`;
    cleanups.push(
      () => front.close(0),
      () => folder.close(),
    );
  }

  function dial(port = front.tlsPort ?? 0): Socket {
    const socket = connect(port, "127.0.0.1").resume();
    cleanups.push(() => socket.destroy());
    return socket;
  }

  async function dialTls(): Promise<TLSSocket> {
    const socket = connectTls({ socket: dial().pause(), ca: first.cert, host: "127.0.0.1" });
    await once(socket, "secureConnect");
    return socket;
  }

  function connections(count: number): Promise<unknown> {
    return waitUntil(() => front.connectionCount === count, { ...wait, what: `${count} open` });
  }

  it("removes the credential and the principal, as the public port does", async () => {
    await listen();
    const headers = { "X-Oprc-Caller": "a", "x-oprc-principal": "b", "x-kept": "x-oprc-caller" };
    expect((await https1(url, { headers })).body).toBe("x-kept");
    const secure = await http2Request(url, "/", { headers, ca: first.cert });
    expect(secure.body.toString()).toBe("x-kept");
    const outside = `http://127.0.0.1:${front.publicPort}`;
    expect(await (await fetch(outside, { headers })).text()).toBe("x-kept");
    expect((await http2Request(outside, "/", { headers })).body.toString()).toBe("x-kept");
    const plain = await fetch(`http://127.0.0.1:${front.port}`, { headers });
    expect(await plain.text()).toBe("x-oprc-caller,x-oprc-principal,x-kept");
  });

  it("takes a renewed certificate, and keeps the old one while the new is broken", async () => {
    await listen();
    const next = await serverCertificate(2);
    const damaged = "\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    for (const broken of [
      { cert: next.cert, key: first.key },
      { cert: next.cert + damaged, key: next.key },
    ]) {
      await install(broken);
      expect(await folder.refresh()).toBe(false);
      expect((await https1(url)).status).toBe(200);
    }
    await install(next);
    expect(await folder.refresh()).toBe(true);
    expect((await http2Request(url, "/", { ca: next.cert })).status).toBe(200);
    await expect(https1(url)).rejects.toThrow(/self-signed/);
  });

  it("shares the connection limit with the plain port, handshakes included", async () => {
    await listen();
    const held = [dial(), dial(), dial(front.port), await dialTls()];
    await connections(4);
    held.push(dial(), dial(front.port));
    const closedCount = (): number => held.filter(({ closed }) => closed).length;
    await waitUntil(() => closedCount() === 2, { ...wait, what: "two to be closed" });
    expect([front.connectionCount, cuts]).toEqual([4, ["too-many", "too-many"]]);
    for (const socket of held) socket.destroy();
    await connections(0);
    expect((await https1(url)).status).toBe(200);
  });

  it("closes a connection whose handshake stalls or is not TLS", async () => {
    await listen(100);
    await once(dial(), "close");
    const plain = dial();
    plain.write("GET / HTTP/1.1\r\n\r\n");
    await once(plain, "close");
    await connections(0);
  });

  it("limits the size of headers", async () => {
    await listen();
    expect((await https1(url, { headers: { "x-big": "x".repeat(25_000) } })).status).toBe(431);
  });

  it("finishes a running request at shutdown", async () => {
    await listen();
    const arrived = new Promise<Exchange>((resolve) => (handle = resolve));
    const response = https1(url);
    const exchange = await arrived;
    let isClosed = false;
    const closing = front.close(60_000).then(() => (isClosed = true));
    await expect(https1(url)).rejects.toThrow(/ECONNREFUSED/);
    expect(isClosed).toBe(false);
    exchange.respond(200, {}, "late");
    expect((await response).body).toBe("late");
    await closing;
  });
});
