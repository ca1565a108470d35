// Tests which certificates are trusted between clusters, with real TLS through the real relay: a CA
// vouches only for the names of its own cluster, and a revoked cluster is shut out without a
// restart.
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { Health } from "#api/gen/grpc-health_pb.ts";
import { PEERS_FILE } from "#api/workload/oaas/programs/peers.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcClient, GrpcServer, TlsFolder } from "#workloads/platform/index.ts";
import {
  addHealthService,
  createGrpcClient,
  openTlsFolder,
  silentLogger,
  startGrpcServer,
} from "#workloads/platform/index.ts";

import { failureOf } from "../odgm/support/data-client.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { startRelayProgram, TestCluster, type RelayProgram } from "./cluster.ts";

const CALL = { timeoutMs: 60_000 };

/** The server is in `home`. `hub` uses the same relay, so that a server can pose as the hub's. */
let home: TestCluster;
let hub: TestCluster;
let edge: TestCluster;
let relay: RelayProgram;
let port: number;
let server: GrpcServer | undefined;
/** The names that passed certificate verification, and so reached the server's admission check. */
const believed = new Set<string>();
const expelled = new Set<string>();
const clients: GrpcClient<typeof Health>[] = [];

beforeAll(async () => {
  home = await TestCluster.make("home");
  hub = await TestCluster.make("hub");
  edge = await TestCluster.make("edge");
  port = await freePort();
  relay = await startRelayProgram([`127.0.0.1:${port}`]);
});

beforeEach(async () => {
  const all = [home, hub, edge];
  for (const cluster of all) {
    const others = all.filter((other) => other !== cluster);
    await cluster.setPeers(
      others.map((other) => other.asPeer({ relay: `127.0.0.1:${relay.port}` })),
    );
  }
});

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await server?.close(0);
  believed.clear();
  expelled.clear();
});

afterAll(async () => {
  for (const cluster of [home, hub, edge]) cluster.close();
  await relay.kill();
  await clearAll();
});

async function serve(folder: TlsFolder): Promise<void> {
  const admit = (identity: string): boolean => {
    believed.add(identity);
    return !expelled.has(identity);
  };
  server = await startGrpcServer(
    { listen: { host: "127.0.0.1", port }, tls: { folder, admit } },
    (services) => addHealthService(services, { services: [], isServing: () => true }),
  );
}

function clientOf(folder: TlsFolder, serverIdentity = home.member): GrpcClient<typeof Health> {
  const target = { address: `127.0.0.1:${port}`, tls: { folder, serverIdentity } };
  const client = createGrpcClient(Health, target);
  clients.push(client);
  return client;
}

/** Opens a stream that never ends by itself; `ended` gives the name of the status that ends it. */
async function watch(folder: TlsFolder): Promise<{ readonly ended: Promise<string> }> {
  const stream = clientOf(folder).watch({}, CALL)[Symbol.asyncIterator]();
  await stream.next();
  return { ended: failureOf(stream.next()).then(({ code }) => code) };
}

async function expectShutOut(client: GrpcClient<typeof Health>): Promise<string> {
  const failure = await failureOf(client.check({}, CALL));
  expect(failure.code).toBe("UNAVAILABLE");
  return failure.message;
}

function revoke(at: TestCluster, { uid }: TestCluster): Promise<void> {
  return at.setPeers(at.peers.map((peer) => ({ ...peer, isRevoked: peer.cluster === uid })));
}

describe("a server", () => {
  it("believes each cluster's names from that cluster's CA", async () => {
    await serve(await home.open(home.member));
    for (const one of [home, hub, edge])
      await clientOf(await one.open(one.operator)).check({}, CALL);
    expect([...believed]).toEqual([home.operator, hub.operator, edge.operator]);
  });

  it.each([
    ["the hub's name from an edge's CA", () => hub.open(hub.operator, edge.authority)],
    ["its own cluster's name from an edge's CA", () => home.open(home.operator, edge.authority)],
    ["the hub's name from its own CA", () => hub.open(hub.operator, home.authority)],
    ["an unknown cluster's name from an edge's CA", () => edge.open("spiffe://other/ns/a/gateway")],
  ])("refuses %s", async (_name, open) => {
    await serve(await home.open(home.member));
    await expectShutOut(clientOf(await open()));
    expect([...believed]).toEqual([]);
  });

  it("keeps its own CA if the document lists another for its cluster", async () => {
    await home.setPeers([home.asPeer({ caBundle: edge.authority.certificatePem })]);
    await serve(await home.open(home.member));
    await expectShutOut(clientOf(await home.open(home.operator, edge.authority)));
    await clientOf(await home.open(home.gateway)).check({}, CALL);
    expect([...believed]).toEqual([home.gateway]);
  });

  it("learns of its first peer without a restart", async () => {
    await home.setPeers([]);
    await serve(await home.open(home.member));
    await expectShutOut(clientOf(await edge.open(edge.member)));
    await home.setPeers([edge.asPeer()]);
    await clientOf(await edge.open(edge.member)).check({}, CALL);
  });

  it.each([
    ["revoked", () => revoke(home, edge)],
    ["no longer listed", () => home.setPeers([hub.asPeer()])],
  ])("closes the connections of a cluster that is %s, and no others", async (_name, change) => {
    await serve(await home.open(home.member));
    const ofHub = await watch(await hub.open(hub.member));
    const ofEdge = await watch(await edge.open(edge.member));
    await change();
    expect(await ofEdge.ended).toBe("UNAVAILABLE");
    await expectShutOut(clientOf(await edge.open(edge.member)));
    expect(await Promise.race([ofHub.ended, Promise.resolve("open")])).toBe("open");
  });

  it("keeps connections while a peer adds its next CA, and trusts both", async () => {
    await serve(await home.open(home.member));
    const open = await watch(await edge.open(edge.member));
    const { authority: next } = await TestCluster.make("next");
    const caBundle = `${edge.authority.certificatePem}\n${next.certificatePem}`;
    await home.setPeers([edge.asPeer({ caBundle })]);
    await clientOf(await edge.open(edge.member, next)).check({}, CALL);
    expect(await Promise.race([open.ended, Promise.resolve("open")])).toBe("open");
  });

  it("closes a connection whose name it no longer admits", async () => {
    await serve(await home.open(home.member));
    const open = await watch(await edge.open(edge.member));
    expelled.add(edge.member);
    server?.readmit();
    expect(await open.ended).toBe("UNAVAILABLE");
  });
});

describe("a client", () => {
  it.each([
    ["another peer's CA", () => edge.authority],
    ["the client's own CA", () => home.authority],
  ])("refuses a server with the hub's name from %s", async (_name, signer) => {
    await serve(await hub.open(hub.member, signer()));
    const client = clientOf(await home.open(home.gateway), hub.member);
    expect(await expectShutOut(client)).toMatch(/certificate/);
    expect([...believed]).toEqual([]);
  });

  it("refuses another program of the right cluster", async () => {
    await serve(await home.open(home.gateway));
    const client = clientOf(await edge.open(edge.member));
    expect(await expectShutOut(client)).toContain(`server is not ${home.member}`);
  });

  it("closes its connections to a revoked cluster, and dials it no more", async () => {
    await serve(await home.open(home.member));
    const folder = await edge.open(edge.member);
    const open = await watch(folder);
    await revoke(edge, home);
    expect(await open.ended).toBe("UNAVAILABLE");
    expect(await expectShutOut(clientOf(folder))).toContain("cluster home is revoked");
  });
});

describe("a faulty peers document", () => {
  it("is reported, and leaves the last good one in use", async () => {
    const path = await home.secret(home.member);
    const warnings: unknown[] = [];
    const log = { ...silentLogger, warn: (...said: unknown[]) => void warnings.push(said) };
    const folder = await openTlsFolder(path, { log, pollMs: 20 });
    writeFileSync(join(path, PEERS_FILE), '{"version":1,"peers":[{}]}');
    const isReported = () => JSON.stringify(warnings).includes("peers[0].cluster must be");
    await waitUntil(isReported, { what: "a warning", deadlineMs: 30_000 });
    folder.close();
    expect(folder.peers().map(({ cluster }) => cluster)).toEqual(["edge", "hub"]);
  });
});
