// The operator's probe against the relay, and against what a wrong address may lead to.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";

import { afterAll, expect, it } from "@jest/globals";

import { encodeRelayTargets, parseRelayTargets } from "#api/workload/oaas/programs/relay.ts";
import type { ProbeOutcome } from "#api/workload/oaas/programs/relay-probe.ts";
import { probeRelay } from "#operators/oaas/sites/probe-relay.ts";
import { freePort } from "#test/support/free-ports.ts";
import { RelayConnections } from "#workloads/gateway/relay/connections.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

const PATIENCE_MS = 60_000;
const servers: Server[] = [];

async function listen(server: Server): Promise<number> {
  servers.push(server);
  server.on("connection", (socket: Socket) => socket.on("error", () => socket.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

function relayOf(uid: string | undefined): Promise<number> {
  const ignore = (): void => undefined;
  const connections = new RelayConnections(
    { connectionsMax: 10, greetingsMax: 10, helloMs: PATIENCE_MS },
    { passed: ignore, carried: ignore, refused: ignore },
    silentLogger,
  );
  const { addresses, cluster } = parseRelayTargets(encodeRelayTargets([], uid));
  connections.allow(addresses, cluster);
  return listen(createServer((socket) => connections.accept(socket)));
}

/** A load balancer before the right relay, which sends this header first. */
async function balancer(header: string): Promise<number> {
  const port = await relayOf("edge");
  const forward = (client: Socket): void => {
    const relay = connect(port, "127.0.0.1").on("error", () => client.destroy());
    relay.write(header);
    client.pipe(relay).pipe(client);
  };
  return await listen(createServer(forward));
}

afterAll(() => {
  for (const server of servers) server.close();
});

it.each<[ProbeOutcome, () => Promise<number>]>([
  ["reached", () => balancer("")],
  ["other-cluster", () => relayOf("cloud")],
  ["unconfigured", () => relayOf(undefined)],
  ["proxy-protocol", () => balancer("PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n")],
  ["proxy-protocol", () => balancer("\r\n\r\n\0\r\nQUIT\n\x20\0\0\0")],
  ["tls", () => listen(createTlsServer())],
  ["not-relay", () => listen(createServer((one) => one.resume().end("HTTP/1.1 400\r\n\r\n")))],
  ["closed", () => listen(createServer((one) => one.destroy()))],
  ["silent", () => listen(createServer((one) => one.resume()))],
  ["refused", () => freePort()],
])("finds the outcome %s", async (want, start) => {
  const peer = { cluster: "edge", relay: `127.0.0.1:${await start()}` };
  const limitMs = want === "silent" ? 50 : PATIENCE_MS;
  expect(await probeRelay(peer, new AbortController().signal, limitMs)).toBe(want);
});
