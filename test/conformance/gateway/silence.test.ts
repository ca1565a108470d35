// Tests links over a network that goes silent without closing the connection, as when a pod loses
// its network before its program's last packet. TCP would notice only after minutes.
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ClsRoutingSchema, ClsRoutingTableSchema, RoutingService } from "#api/gen/oprc-route_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { OperatorSource } from "#workloads/gateway/routing/operator-source.ts";
import { RouteTable } from "#workloads/gateway/routing/table.ts";
import type { GrpcServer } from "#workloads/platform/index.ts";
import {
  addExchange,
  addService,
  silentLogger,
  startGrpcServer,
  StreamClient,
} from "#workloads/platform/index.ts";

/** A proxy between a client and a server, which can silence its existing connections. */
class SilentNetwork {
  /** If set, new connections are accepted but carry no data. */
  swallowNew = false;
  #isHeld = false;
  readonly #pairs: [Socket, Socket | undefined][] = [];
  readonly #server = createServer((client) => this.#join(client));
  readonly #port: number;

  constructor(port: number) {
    this.#port = port;
  }

  listen(): Promise<number> {
    return new Promise((resolve) => {
      this.#server.listen(0, "127.0.0.1", () => resolve(this.port));
    });
  }

  /** The port on which the server listens. */
  get port(): number {
    const address = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  }

  /** Drops all further data on the existing connections without closing them. */
  silence(): void {
    for (const [client, server] of this.#pairs) {
      client.unpipe();
      client.resume();
      server?.unpipe();
      server?.resume();
    }
  }

  /** Simulates a paused server process: both the requests and the answers are held back. */
  hold(): void {
    this.#isHeld = true;
    for (const [client, server] of this.#pairs) {
      for (const socket of [client, server]) socket?.unpipe().pause();
    }
  }

  /** Resumes the traffic, as if the paused process ran again. */
  release(): void {
    this.#isHeld = false;
    for (const [client, server] of this.#pairs) if (server !== undefined) pass(client, server);
  }

  close(): void {
    this.#server.close();
    for (const [client, server] of this.#pairs) {
      client.destroy();
      server?.destroy();
    }
  }

  #join(client: Socket): void {
    const server = this.swallowNew ? undefined : connect(this.#port, "127.0.0.1");
    this.#pairs.push([client, server]);
    for (const socket of [client, server]) socket?.on("error", () => socket.destroy());
    if (server === undefined) client.resume();
    else if (!this.#isHeld) pass(client, server);
  }
}

function pass(client: Socket, server: Socket): void {
  client.pipe(server).pipe(client);
}

let server: GrpcServer;
let network: SilentNetwork;
let link: StreamClient;

beforeEach(async () => {
  server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (grpc) => {
    addExchange(grpc, "DataStream", (call, respond) => {
      respond.ok([call.request]);
      return undefined;
    });
    addService(grpc, RoutingService, {
      getClsRouting: () => Promise.resolve(create(ClsRoutingTableSchema)),
      async *watchClsRouting() {
        yield await Promise.resolve(create(ClsRoutingSchema, { snapshotEnd: true }));
      },
    });
  });
  network = new SilentNetwork(server.port);
  link = linkTo(await network.listen());
});

function linkTo(port: number, silentMs?: number): StreamClient {
  const limits = silentMs === undefined ? {} : { silentMs };
  const target = { address: `127.0.0.1:${port}` };
  return new StreamClient({ target, service: "DataStream", log: silentLogger, ...limits });
}

/** Replaces the link with one that considers a peer silent after `silentMs`. */
async function relink(silentMs: number): Promise<void> {
  link.close();
  link = linkTo(network.port, silentMs);
  await ask(5_000);
}

afterEach(async () => {
  link.close();
  network.close();
  await server.close(0);
});

const ask = (timeoutMs: number, canFailOver = false): Promise<readonly Uint8Array[]> =>
  link.request({ method: Method.GET, request: Buffer.from("ping"), timeoutMs, canFailOver });

/** Waits until a call is answered. Only the test's own timeout limits the wait. */
async function untilAnswered(): Promise<void> {
  for (;;) {
    const [result] = await Promise.allSettled([ask(500)]);
    if (result.status === "fulfilled") return;
    await delay(50);
  }
}

describe("a link", () => {
  it("that was not connected within a call's time says so: the call has surely not left", async () => {
    network.swallowNew = true;
    await expect(ask(100)).rejects.toMatchObject({ code: "LINK_DOWN" });
  });

  it("is away from its loss until it is connected again, and no call is lost for that", async () => {
    link.close();
    link = linkTo(network.port, 300);
    expect(link.isAway).toBe(false);
    await ask(5_000);
    expect(link.isAway).toBe(false);
    network.swallowNew = true;
    network.silence();
    await expect(ask(60_000)).rejects.toMatchObject({ code: "LINK_LOST" });
    expect(link.isAway).toBe(true);
    // The timeout exceeds a call's wait for a connection. The link must stay marked as away
    // meanwhile, so that callers with a choice avoid it.
    const tried = ask(60_000);
    const seen: boolean[] = [];
    const watch = setInterval(() => seen.push(link.isAway), 20);
    await expect(tried).rejects.toMatchObject({ code: "LINK_DOWN" });
    const { length } = seen;
    await waitUntil(() => Promise.resolve(seen.length > length + 30), {
      what: "the time after a loss to pass",
      deadlineMs: 20_000,
    });
    clearInterval(watch);
    expect(seen.slice(length)).not.toContain(false);
    // No call is made here. Reading `isAway` is enough to make the link connect.
    network.swallowNew = false;
    await waitUntil(() => Promise.resolve(!link.isAway), {
      what: "the connection",
      deadlineMs: 20_000,
    });
    await ask(5_000);
  });

  it("that is never connected is refused soon, and is there once the network is", async () => {
    network.swallowNew = true;
    await expect(ask(60_000)).rejects.toMatchObject({ code: "LINK_DOWN" });
    network.swallowNew = false;
    await untilAnswered();
  });

  it("whose connection stays silent while another one is answered is made anew", async () => {
    await relink(300);
    network.silence();
    const lost = ask(5_000);
    await expect(lost).rejects.toMatchObject({ code: "LINK_LOST" });
    await untilAnswered();
  });
});

/** Blocks this process, so that neither timers nor I/O callbacks run. */
function stall(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

describe("a process that does not get to run", () => {
  it("does not take that for the silence of its peer", async () => {
    await relink(2_000);
    network.hold();
    const answer = ask(20_000, true);
    // Wait long enough for the link to send the peer a ping.
    await delay(1_000);
    network.release();
    stall(1_500);
    expect(await answer).toEqual([Buffer.from("ping")]);
  });

  it("does not take it for a connection that is not made", async () => {
    const answer = ask(20_000);
    await delay(0);
    stall(3_100);
    expect(await answer).toEqual([Buffer.from("ping")]);
  });

  it("is waited for by the calls that nobody else can answer", async () => {
    await relink(300);
    network.hold();
    const before = ask(20_000);
    await expect(ask(20_000, true)).rejects.toMatchObject({ code: "LINK_LOST" });
    expect(link.isAway).toBe(true);
    const during = ask(20_000);
    await expect(ask(20_000, true)).rejects.toMatchObject({ code: "LINK_DOWN" });
    network.release();
    expect(await Promise.all([before, during])).toHaveLength(2);
    expect(link.isAway).toBe(false);
  });
});

describe("the watch of routes", () => {
  it("is begun anew where a connection is neither made nor refused", async () => {
    network.swallowNew = true;
    const heard: boolean[] = [];
    const source = new OperatorSource({
      address: `127.0.0.1:${network.port}`,
      tls: undefined,
      table: new RouteTable(silentLogger),
      log: silentLogger,
      onPresence: (present) => heard.push(present),
    });
    source.start();
    try {
      await delay(200);
      network.swallowNew = false;
      const what = { what: "the routes", deadlineMs: 20_000 };
      await waitUntil(() => Promise.resolve(heard.includes(true)), what);
    } finally {
      await source.stop();
    }
  });
});
