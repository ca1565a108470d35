// The NBD server over a device in memory, with a client that also breaks the specification.
import { randomBytes } from "node:crypto";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import type { Logger } from "#api/base/index.ts";
import { MemoryVolume } from "#test/support/memory-volume.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { NbdServerOptions } from "#workloads/ost/nbd/server.ts";
import { HANDSHAKES_MAX, NbdServer, READERS_MAX } from "#workloads/ost/nbd/server.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { integer, nameData, optionMessage, RawClient, type RawRequest } from "./raw-client.ts";

jest.setTimeout(60_000);

const SIZE = 1 << 20;
const KEY = randomBytes(32);
const [READ, WRITE, DISCONNECT, FLUSH, TRIM, CACHE, ZERO] = [0, 1, 2, 3, 4, 5, 6] as const;
const [EXPORT_NAME, LIST, STARTTLS, INFO, GO, STRUCTURED] = [1, 3, 5, 6, 7, 8] as const;
const [FUA, NO_HOLE, ACK] = [1, 2, 1] as const;
const refusal = (number: number): number => 2 ** 31 + number;
const until = (what: string, look: () => boolean) => waitUntil(look, { what, deadlineMs: 30_000 });

const EMPTY_RECORD = { unacknowledgedLoss: undefined, clients: [], revision: 0 };

let server: NbdServer;
let device: MemoryVolume;

async function start(options: Partial<NbdServerOptions> = {}): Promise<void> {
  device = new MemoryVolume(SIZE);
  server = await NbdServer.start({
    listen: { host: "127.0.0.1", port: 0 },
    device,
    record: { ...EMPTY_RECORD, store: () => Promise.resolve(true) },
    name: "disk",
    isReadOnly: false,
    keys: new Map([["qemu", KEY]]),
    log: silentLogger,
    handshakeMs: 50_000,
    patienceMs: 100,
    ...options,
  });
}

const secured = () => new RawClient(server.port).secure(KEY);

async function admitted(name = ""): Promise<RawClient> {
  const client = await secured();
  expect(await client.option(GO, nameData(name))).toBe(ACK);
  return client;
}

afterEach(() => server.close());

describe("the handshake", () => {
  it("tells nothing before TLS", async () => {
    await start();
    const client = await new RawClient(server.port).greet();
    for (const option of [LIST, INFO, GO, STRUCTURED]) {
      expect(await client.option(option, nameData(""))).toBe(refusal(5));
    }
    expect(await client.option(STARTTLS, Buffer.alloc(1))).toBe(refusal(3));
    await expect(client.option(EXPORT_NAME)).rejects.toThrow("closed");
  });

  it("refuses another key", async () => {
    const warn = jest.fn<Logger["warn"]>();
    const log: Logger = { ...silentLogger, warn, child: () => log };
    await start({ log });
    const refused = new RawClient(server.port).secure(randomBytes(32));
    // Versions of OpenSSL differ in the alert for a wrong key.
    await expect(refused).rejects.toThrow(/alert (decrypt error|illegal parameter)/);
    await until("the warning", () => warn.mock.calls.length > 0);
    const error = expect.stringMatching(/BINDER_DOES_NOT_VERIFY.*key or user name may be wrong/);
    expect(warn.mock.calls).toEqual([["client dropped", { error }]]);
    await admitted();
  });

  it("answers each option after TLS", async () => {
    await start();
    const client = await secured();
    expect(await client.option(STARTTLS)).toBe(refusal(3));
    expect(await client.option(STRUCTURED)).toBe(refusal(1));
    expect(await client.option(LIST)).toBe(ACK);
    for (const name of ["other", "other/vm", "disk/", "/a b", "/a/b", `/${"x".repeat(129)}`]) {
      expect(await client.option(GO, nameData(name))).toBe(refusal(6));
    }
    expect(await client.option(GO, nameData("disk").subarray(0, 9))).toBe(refusal(3));
    expect(await client.option(INFO, nameData("disk"))).toBe(ACK);
    expect(server.clientCount).toBe(0);
  });

  it("pads the answer to EXPORT_NAME for a client that expects it", async () => {
    await start();
    const client = await new RawClient(server.port).secure(KEY, 1);
    client.socket.write(optionMessage(EXPORT_NAME, Buffer.from("disk")));
    expect((await client.take(134)).readBigUInt64BE(0)).toBe(BigInt(SIZE));
    expect(await client.request({ type: FLUSH })).toBe(0);
  });

  it.each([
    ["unknown flags", 7, Buffer.alloc(0)],
    ["a wrong magic number", 3, Buffer.alloc(16)],
    ["an option of 4 GiB", 3, Buffer.concat([Buffer.from("IHAVEOPT"), integer(8, 2 ** 33 - 1)])],
    ["data before TLS", 3, Buffer.concat([optionMessage(STARTTLS), optionMessage(LIST)])],
    ["endless options", 3, Buffer.concat(Array<Buffer>(65).fill(optionMessage(LIST)))],
  ])("ends at %s", async (_name, flags, bytes) => {
    await start();
    const client = await new RawClient(server.port).greet(flags);
    client.socket.write(bytes);
    await client.closed();
  });

  it("drops slow clients at every step, but not an idle one that was admitted", async () => {
    await start({ handshakeMs: 3000 });
    const idle = await admitted();
    const beforeTls = await new RawClient(server.port).greet();
    await beforeTls.option(STARTTLS);
    for (const slow of [new RawClient(server.port), beforeTls, await secured()])
      await slow.closed();
    expect(await idle.request({ type: FLUSH })).toBe(0);
  });

  it("makes room for a new client among silent ones", async () => {
    await start();
    const oldest = await new RawClient(server.port).greet();
    for (let at = 1; at < HANDSHAKES_MAX; at += 1) await new RawClient(server.port).greet();
    await admitted();
    await oldest.closed();
  });
});

describe("requests", () => {
  it("FUA makes each kind of change durable, and NO_HOLE writes its zeros", async () => {
    await start();
    const client = await admitted();
    const data = Buffer.alloc(3, 9);
    for (const flags of [0, FUA]) {
      expect(await client.request({ type: WRITE, flags, offset: 5, data })).toBe(0);
      expect(await client.request({ type: TRIM, flags, offset: 100, length: 10 })).toBe(0);
      expect(await client.request({ type: ZERO, flags: flags | NO_HOLE, length: 6 })).toBe(0);
    }
    expect(device.calls).toEqual([
      ...["write 5 3", "discard 100 10", "write 0 6"],
      ...["write 5 3 sync", "discard 100 10", "flush", "write 0 6", "flush"],
    ]);
    expect(await client.request({ type: READ, offset: 4, length: 5 })).toBe(0);
    expect([...(await client.take(5))]).toEqual([0, 0, 9, 9, 0]);
  });

  it("a bad request gets its error, changes nothing, and keeps the connection", async () => {
    await start();
    const client = await admitted();
    const data = Buffer.alloc(2, 1);
    expect(await client.request({ type: WRITE, offset: SIZE - 1, data })).toBe(28);
    expect(await client.request({ type: ZERO, offset: 2n ** 64n - 1n, length: 2 })).toBe(28);
    expect(await client.request({ type: READ, offset: SIZE, length: 1 })).toBe(22);
    expect(await client.request({ type: TRIM, length: SIZE + 1 })).toBe(22);
    expect(await client.request({ type: WRITE, flags: NO_HOLE, data })).toBe(22);
    expect(await client.request({ type: CACHE, length: 1 })).toBe(22);
    expect(device.calls).toEqual([]);
    client.send({ type: WRITE, length: (32 << 20) + 1 });
    await client.closed();
  });

  it("a read-only export refuses changes and admits several clients", async () => {
    await start({ isReadOnly: true });
    for (let at = 1; at < READERS_MAX; at += 1) await admitted();
    const client = await admitted();
    expect(await client.request({ type: WRITE, data: Buffer.alloc(1) })).toBe(1);
    for (const type of [TRIM, ZERO]) expect(await client.request({ type, length: 1 })).toBe(1);
    expect(device.calls).toEqual([]);
    expect(await (await secured()).option(GO, nameData(""))).toBe(refusal(2));
  });

  it("the next writer enters only after the writes of the last one are flushed", async () => {
    await start();
    const first = await admitted();
    const { promise, resolve } = Promise.withResolvers<void>();
    device.gate = () => promise;
    first.send({ type: WRITE, data: Buffer.alloc(1) });
    await until("the write", () => device.calls.length > 0);
    first.socket.destroy();
    expect(await (await secured()).option(GO, nameData(""))).toBe(refusal(2));
    resolve();
    await until("the flush", () => server.clientCount === 0);
    expect(device.calls).toEqual(["write 0 1", "flush"]);
    await admitted();
  });

  it("runs at most 64 at a time, and answers all before it disconnects", async () => {
    await start();
    const client = await admitted();
    const { promise, resolve } = Promise.withResolvers<void>();
    device.gate = () => promise;
    for (let at = 0; at < 100; at += 1) client.send({ type: WRITE, data: Buffer.alloc(1) });
    client.send({ type: DISCONNECT });
    await until("64 writes", () => device.calls.length >= 64);
    await secured();
    expect(device.calls).toHaveLength(64);
    resolve();
    await client.take(100 * 16);
    await client.closed();
  });

  it("a volume that has lost writes answers only errors", async () => {
    await start();
    const client = await admitted();
    device.health = { kind: "failed", code: "RAWSTOR_IN_DOUBT", reason: "lost" };
    for (const type of [FLUSH, FLUSH, READ]) expect(await client.request({ type })).toBe(5);
  });
});

describe("writers", () => {
  const CHANGE = { type: WRITE, data: Buffer.alloc(1) };
  const answerTo = async (name: string) => (await secured()).option(GO, nameData(name));

  async function end(client: RawClient, how: "in order" | "cut off"): Promise<void> {
    if (how === "in order") client.send({ type: DISCONNECT });
    else client.socket.destroy();
    await until("the client to leave", () => server.clientCount === 0);
  }

  async function visit(name: string, request: RawRequest, how: "in order" | "cut off") {
    const client = await admitted(name);
    expect(await client.request(request)).toBe(0);
    await end(client, how);
  }

  it.each([
    ["write", CHANGE],
    ["trim", { type: TRIM, length: 1 }],
    ["write of zeros", { type: ZERO, length: 1 }],
  ])("a %s supersedes a client that was cut off, even if that only read", async (_, change) => {
    await start();
    await visit("disk/a", { type: READ }, "cut off");
    await visit("/b", change, "in order");
    expect(await answerTo("/a")).toBe(refusal(2));
    await admitted("/b");
  });

  it("a client that only reads supersedes none, and one that left in order may return", async () => {
    await start();
    await visit("/a", CHANGE, "cut off");
    await visit("/probe", { type: READ }, "in order");
    await visit("/a", CHANGE, "cut off");
    await admitted("/probe");
  });

  it("an address stays superseded until its successor has left in order", async () => {
    await start();
    await visit("", CHANGE, "cut off");
    await visit("/b", CHANGE, "cut off");
    await visit("/probe", { type: READ }, "in order");
    expect(await answerTo("")).toBe(refusal(2));
    await visit("/b", CHANGE, "in order");
    await admitted("");
  });

  it("machines without names fail back after the grace period, which no name outlasts", async () => {
    await start({ graceMs: 0 });
    await visit("", CHANGE, "cut off");
    await visit("/b", CHANGE, "cut off");
    await visit("", CHANGE, "cut off");
    expect(await answerTo("/b")).toBe(refusal(2));
  });

  it("a setting refuses clients without a name", async () => {
    await start({ requiresClientName: true });
    expect(await answerTo("disk")).toBe(refusal(2));
    await admitted("disk/a");
  });

  it("neither an admission nor a first write happens before the map has it", async () => {
    const stores: (() => void)[] = [];
    const store = () => new Promise<boolean>((resolve) => stores.push(() => resolve(true)));
    await start({ record: { ...EMPTY_RECORD, clients: [{ id: "a" }], store } });
    let isAdmitted = false;
    const admitting = admitted("/b").finally(() => (isAdmitted = true));
    await until("the admission to be stored", () => stores.length === 1);
    await secured();
    expect(isAdmitted).toBe(false);
    stores[0]?.();
    const writing = (await admitting).request(CHANGE);
    await until("the claim to be stored", () => stores.length === 2);
    await secured();
    expect(device.calls).toEqual([]);
    stores[1]?.();
    expect(await writing).toBe(0);
  });

  it("an mds that cannot store the clients still lets them in and keeps them apart", async () => {
    await start({ record: { ...EMPTY_RECORD, store: () => Promise.resolve(false) } });
    await visit("/a", CHANGE, "cut off");
    await visit("/b", CHANGE, "cut off");
    expect(await answerTo("/a")).toBe(refusal(2));
  });

  it("a client that takes no replies any more makes room for its replacement", async () => {
    await start({ silenceMs: 500 });
    const dead = await admitted("/a");
    dead.socket.pause();
    for (let at = 0; at < 64; at += 1) dead.send({ type: READ, length: SIZE });
    await until("the client to be dropped", () => server.clientCount === 0);
    dead.socket.destroy();
    await admitted("/b");
  });
});
