// Tests links and function calls under random faults: the network cuts and stalls connections at
// any byte, the server restarts, and callers cancel, time out and close at any time. Every call
// must end once, none may run twice, and a call reported as not sent must not have run. The faults
// are seeded, but socket timing is not, so a seed that fails once may pass the next time.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import type { Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcServer } from "#workloads/platform/index.ts";
import {
  addExchange,
  ClientConnection,
  silentLogger,
  startGrpcServer,
  StreamClient,
  UnaryAnswer,
  unaryMethod,
} from "#workloads/platform/index.ts";
import { Channel } from "#workloads/platform/stream/channel.ts";

import { BadNetwork } from "./support/bad-network.ts";

const SEEDS = [1, 2, 3, 4];
const ROUNDS = 150;
const PATH = "/test.Function/Call";
const ID_BYTES = 4;
/** The kind of a call that is never answered. Kind 1 is answered late, and any other at once. */
const NEVER = 0;
const LATE = 1;

interface Told {
  readonly ends: string[];
  /** Whether the caller was told that the call was certainly not sent. */
  mustNotRun: boolean;
}

class World {
  readonly #rng: Rng;
  readonly #network: BadNetwork;
  readonly #told: Told[] = [];
  /** How often each call was begun. */
  readonly #runs = new Map<number, number>();
  #address = "";
  #server: GrpcServer | undefined;
  #link: StreamClient | undefined;
  #functions: ClientConnection | undefined;

  constructor(seed: number) {
    this.#rng = seededRng(seed);
    this.#network = new BadNetwork(this.#rng);
  }

  async run(): Promise<void> {
    this.#address = await this.#network.listen();
    await this.#startServer();
    for (let round = 0; round < ROUNDS; round += 1) {
      for (let count = this.#below(8); count > 0; count -= 1) this.#call();
      if (this.#below(50) === 0) this.#closeLink();
      if (this.#below(50) === 0) this.#functions?.close();
      if (this.#below(50) === 0) await this.#restartServer();
      await delay(this.#below(10));
    }
    this.#network.isBad = false;
    const what = { what: "every call to end", deadlineMs: 20_000 };
    await waitUntil(() => this.#told.every(({ ends }) => ends.length > 0), what);
    this.#closeLink();
    this.#functions?.close();
    await this.#server?.close(1_000);
    await waitUntil(() => this.#network.connectionCount === 0, {
      what: "every connection to end",
      deadlineMs: 20_000,
    });
    this.#network.close();
  }

  /** Returns the faults found and the number of calls for each kind of ending. */
  judge(): { readonly faults: readonly string[]; readonly ends: ReadonlyMap<string, number> } {
    const faults: string[] = [];
    const counts = new Map<string, number>();
    this.#told.forEach(({ ends, mustNotRun }, id) => {
      const runs = this.#runs.get(id) ?? 0;
      const [end = "none"] = ends;
      counts.set(end, (counts.get(end) ?? 0) + 1);
      if (ends.length !== 1) faults.push(`${id} ended ${ends.length} times: ${ends.join()}`);
      if (runs > 1) faults.push(`${id} ran ${runs} times`);
      if (mustNotRun && runs > 0) faults.push(`${id} ran though it ended with ${end}`);
      if (end === "OK" && runs === 0) faults.push(`${id} was answered and did not run`);
    });
    return { faults, ends: counts };
  }

  #below(limit: number): number {
    return Math.floor(this.#rng.next() * limit);
  }

  async #startServer(): Promise<void> {
    const listen = { host: "127.0.0.1", port: 0 };
    this.#server = await startGrpcServer({ listen }, (services) => {
      addExchange(services, "DataStream", ({ request }, respond) => {
        this.#serve(Buffer.from(request), () => respond.ok([request]));
        return undefined;
      });
      const unary = unaryMethod((request, call) => {
        this.#serve(request, () => {
          call.write(request);
          call.finish();
        });
        return undefined;
      });
      services.add(PATH, unary);
    });
    this.#network.port = this.#server.port;
  }

  #serve(request: Buffer, answer: () => void): void {
    const id = request.readUInt32BE(0);
    this.#runs.set(id, (this.#runs.get(id) ?? 0) + 1);
    const how = request[ID_BYTES];
    if (how === LATE) setTimeout(answer, id % 50);
    else if (how !== NEVER) answer();
  }

  async #restartServer(): Promise<void> {
    this.#network.port = undefined;
    await this.#server?.close(this.#below(200));
    await this.#startServer();
  }

  /**
   * Starts a call, which may be abandoned at any time, and may start further calls when it ends.
   */
  #call(): void {
    const id = this.#told.length;
    const told: Told = { ends: [], mustNotRun: false };
    this.#told.push(told);
    const size = [100, 100, 100, 50_000, 1_500_000][this.#below(5)] ?? 0;
    const request = Buffer.alloc(ID_BYTES + 1 + this.#below(size), id & 0xff);
    request.writeUInt32BE(id);
    request[ID_BYTES] = this.#below(10);
    const timeoutMs = 1 + this.#below(this.#below(2) === 0 ? 50 : 3_000);
    const end = (how: string, isRefused: boolean): void => {
      told.ends.push(how);
      told.mustNotRun ||= isRefused;
      if (this.#below(10) === 0) this.#call();
      if (this.#below(200) === 0) this.#closeLink();
    };
    const start = this.#below(2) === 0 ? this.#callLink : this.#callFunction;
    const cancel = start.call(this, request, timeoutMs, end);
    if (this.#below(5) === 0) setTimeout(cancel, this.#below(40));
  }

  /**
   * Closes the link. The next call opens a new one, even while this one still reports its calls.
   */
  #closeLink(): void {
    const link = this.#link;
    this.#link = undefined;
    link?.close();
  }

  #callLink(request: Buffer, timeoutMs: number, end: End): () => void {
    this.#link ??= new StreamClient({
      target: { address: this.#address },
      service: "DataStream",
      log: silentLogger,
      silentMs: 300,
    });
    const canFailOver = this.#below(2) === 0;
    const call = { method: Method.SET, request, timeoutMs, canFailOver };
    return this.#link.call(call, ({ reason, response }) => {
      if (reason !== "") end(reason, reason === "LINK_DOWN" || reason === "LINK_BUSY");
      else end(request.equals(response) ? "OK" : "another answer", false);
    });
  }

  #callFunction(message: Buffer, timeoutMs: number, end: End): () => void {
    if (this.#functions?.isOpen !== true) {
      this.#functions?.close();
      this.#functions = new ClientConnection({ address: this.#address });
    }
    const call = { path: PATH, message, headers: {}, timeoutMs };
    const answer = new UnaryAnswer(({ code, maybeSent }, result) => {
      if (code !== GrpcCode.ok) end(String(code), !maybeSent);
      else end(result?.equals(message) === true ? "OK" : "another answer", false);
    });
    const running = this.#functions.call(call, answer);
    return () => running.cancel();
  }
}

type End = (how: string, isRefused: boolean) => void;

it("ends every call once, and tells what surely did not leave", async () => {
  const worlds = SEEDS.map((seed) => new World(seed));
  await Promise.all(worlds.map((world) => world.run()));
  for (const [at, world] of worlds.entries()) {
    const { faults, ends } = world.judge();
    expect({ seed: SEEDS[at], faults }).toEqual({ seed: SEEDS[at], faults: [] });
    expect(ends.get("OK")).toBeGreaterThan(0);
    expect(ends.get("another answer")).toBeUndefined();
  }
});

it("opens no stream over a connection whose peer has said that it ends", async () => {
  // The peer keeps its side of the connection open, which Node's HTTP/2 server does not.
  const settings = Buffer.from("000000040000000000", "hex");
  const goaway = Buffer.from("0000080700000000000000000000000000", "hex");
  const sockets: Socket[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket.resume());
    socket.write(settings);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const heard: string[] = [];
  const about = { target: { address }, path: PATH, delayMs: 0, connectMs: 10_000 };
  const channel = new Channel(about, {
    ready: () => heard.push("ready"),
    activity: () => undefined,
    message: () => undefined,
    draining: () => heard.push("leaving"),
    closed: () => heard.push("gone"),
  });
  await waitUntil(() => channel.isReady, { what: "the connection", deadlineMs: 10_000 });
  sockets[0]?.write(goaway);
  await waitUntil(() => channel.isClosed, { what: "its end", deadlineMs: 10_000 });
  expect([channel.isReady, heard]).toEqual([false, ["ready"]]);
  channel.close();
  sockets[0]?.destroy();
  server.close();
});
