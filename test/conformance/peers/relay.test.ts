// The relay with plain sockets on both sides. An echo server stands for the member, so what comes
// back shows what was passed on.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, createServer, Socket, type AddressInfo, type Server } from "node:net";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { relayServerName } from "#api/workload/oaas/programs/relay.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { Refusal, RelayLimits } from "#workloads/gateway/relay/connections.ts";
import { RelayConnections } from "#workloads/gateway/relay/connections.ts";
import { dialMember } from "#workloads/gateway/relay/dial-member.ts";
import { helloOf } from "#workloads/gateway/relay/testing/hello.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { clearAll } from "../odgm/support/odgm-process.ts";
import { startRelayProgram, type RelayProgram } from "./cluster.ts";

const soon = (what: string) => ({ what, deadlineMs: 30_000, intervalMs: 20 });

const servers: Server[] = [];
const sockets: Socket[] = [];

async function listen(onSocket: (socket: Socket) => void): Promise<number> {
  const server = createServer(onSocket);
  servers.push(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Starts an echo server. Returns the ClientHello that names it and its count of connections. */
async function member() {
  const seen = { connections: 0 };
  const port = await listen((socket) => {
    seen.connections += 1;
    socket.on("error", () => socket.destroy()).pipe(socket);
  });
  const address = `127.0.0.1:${port}`;
  const name = relayServerName(address) ?? "";
  return { address, name, seen, hello: await helloOf(name) };
}

async function clientAt(port: number) {
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  sockets.push(socket);
  const received: Buffer[] = [];
  socket.on("data", (bytes: Buffer) => received.push(bytes)).on("error", () => socket.destroy());
  const closed = new Promise((resolve) => socket.once("close", resolve));
  await once(socket, "connect");
  /** Waits until exactly these bytes have come back. */
  const echoed = (want: Buffer) =>
    waitUntil(() => Buffer.concat(received).equals(want), soon("the echo"));
  return { socket, closed, echoed };
}

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
  await clearAll();
});

describe("the relay program", () => {
  let relay: RelayProgram;
  let listed: Awaited<ReturnType<typeof member>>;
  let unused: string;

  const refusals = (reason: Refusal): Promise<number> =>
    relay.metric(`oaas_relay_connections_refused_total{reason="${reason}"}`);

  beforeAll(async () => {
    listed = await member();
    unused = `127.0.0.1:${await freePort()}`;
    relay = await startRelayProgram([listed.address, unused]);
  });

  afterAll(() => relay.kill());

  it("passes every byte on, and counts it", async () => {
    const { socket, echoed } = await clientAt(relay.port);
    const bytes = Buffer.concat([listed.hello, randomBytes(2 << 20)]);
    socket.write(bytes);
    await echoed(bytes);
    expect(await relay.metric("oaas_relay_connections")).toBe(1);
    expect(await relay.metric('oaas_relay_bytes_total{direction="in"}')).toBe(bytes.length);
    expect(await relay.metric("oaas_relay_connections_passed_total")).toBe(1);
  });

  it("reaches a server only while it is listed", async () => {
    const other = await member();
    const early = await clientAt(relay.port);
    early.socket.write(other.hello);
    await early.closed;
    expect([other.seen.connections, await refusals("unlisted")]).toEqual([0, 1]);
    relay.list([listed.address, unused, other.address]);
    await waitUntil(async () => (await relay.metric("oaas_relay_targets")) === 3, soon("the list"));
    const client = await clientAt(relay.port);
    client.socket.write(other.hello);
    await client.echoed(other.hello);
    relay.list([listed.address, unused]);
    await client.closed;
    expect(await refusals("unlisted")).toBe(2);
  });

  it.each<[Refusal, () => Promise<Buffer>]>([
    ["malformed", () => Promise.resolve(Buffer.from("GET / HTTP/1.1\r\n\r\n"))],
    ["oversized", () => Promise.resolve(Buffer.of(22, 3, 1, 255, 255))],
    ["nameless", () => helloOf("")],
    ["unreachable", () => helloOf(relayServerName(unused) ?? "")],
  ])("closes and counts a connection as %s", async (reason, bytes) => {
    const first = await bytes();
    const { socket, closed } = await clientAt(relay.port);
    socket.write(first);
    await closed;
    expect(await refusals(reason)).toBe(1);
  });

  it("ends cleanly on SIGTERM, although a connection is open", async () => {
    const { socket, closed, echoed } = await clientAt(relay.port);
    socket.write(listed.hello);
    await echoed(listed.hello);
    expect(await relay.stop()).toBe(0);
    await closed;
  });
});

it("dials a member again while an attempt hangs, as at the address of a deleted pod", async () => {
  const port = await listen((socket) => sockets.push(socket));
  const hanging = new Socket();
  const attempts = [hanging];
  const found = await new Promise<Socket | undefined>((resolve) => {
    dialMember(() => attempts.pop() ?? connect(port, "127.0.0.1"), resolve);
  });
  expect([hanging.destroyed, found?.remotePort]).toEqual([true, port]);
  found?.destroy();
});

describe("the limits of a relay", () => {
  async function relayWith(limits: Partial<RelayLimits>) {
    const refused: Refusal[] = [];
    const ignore = (): void => undefined;
    const connections = new RelayConnections(
      { connectionsMax: 10, greetingsMax: 10, helloMs: 60_000, ...limits },
      { passed: ignore, carried: ignore, refused: (reason) => refused.push(reason) },
      silentLogger,
    );
    const { name, address, hello } = await member();
    connections.allow(new Map([[name, address]]));
    const accepted: Socket[] = [];
    const port = await listen((socket) => {
      accepted.push(socket);
      connections.accept(socket);
    });
    const passed = async () => {
      const client = await clientAt(port);
      client.socket.write(hello);
      await client.echoed(hello);
      return client;
    };
    return { port, hello, refused, connections, accepted, passed };
  }

  it("let one connection to a member work on while the drain ends another", async () => {
    const { hello, connections, passed } = await relayWith({});
    const [first, second] = [await passed(), await passed()];
    const drained = connections.drain();
    second.socket.write(hello);
    await first.closed;
    await second.echoed(Buffer.concat([hello, hello]));
    await Promise.all([drained, second.closed]);
  });

  it("leave time for a ClientHello that comes in pieces", async () => {
    const { port, hello, accepted } = await relayWith({});
    const { socket, echoed } = await clientAt(port);
    socket.write(hello.subarray(0, 100));
    await waitUntil(() => accepted[0]?.bytesRead === 100, soon("the first piece"));
    socket.write(hello.subarray(100));
    await echoed(hello);
  });

  it("end a ClientHello that is not finished in time", async () => {
    const { port, hello, refused } = await relayWith({ helloMs: 50 });
    const { socket, closed } = await clientAt(port);
    socket.write(hello.subarray(0, -1));
    await closed;
    expect(refused).toEqual(["slow"]);
  });

  it.each([{ greetingsMax: 1 }, { connectionsMax: 1 }])(
    "drop a silent client in favor of a peer at %j",
    async (limits) => {
      const { port, refused, passed } = await relayWith(limits);
      const silent = await clientAt(port);
      await passed();
      await silent.closed;
      expect(refused).toEqual(["full"]);
    },
  );

  it("refuse a client while all places are in use, and no longer", async () => {
    const { port, refused, connections, passed } = await relayWith({ connectionsMax: 1 });
    const first = await passed();
    await (
      await clientAt(port)
    ).closed;
    first.socket.destroy();
    await waitUntil(() => connections.size === 0, soon("a free place"));
    await passed();
    expect(refused).toEqual(["full"]);
  });
});
