// Tests which resources and information a client without a key can get from a real target.
import { afterEach, expect, it, jest } from "@jest/globals";

import type { ObjectId, VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import {
  encodeBody,
  encodeRequest,
  encodeVolumeRequest,
  ID_ZERO,
  PAYLOAD_BYTES_MAX,
} from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf, xxh3 } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget, listVolumes, OstClient } from "#workloads/rawstor/index.ts";

import { KEY, keyFile, Scratch, startOst } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

const scratch = new Scratch();
const idOf = (n: number) => `0190aaaa-bbbb-7ccc-8ddd-00000000000${String(n)}` as ObjectId;
const volume: VolumeId = idOf(2);

jest.setTimeout(90_000);
afterEach(() => scratch.clear());

async function start(...flags: readonly string[]) {
  const args = ["--key-file", keyFile(scratch.folder()), ...flags];
  const { port } = await startOst({ dataDir: scratch.folder(), args });
  return { host: "127.0.0.1", port };
}

type Address = Awaited<ReturnType<typeof start>>;

async function openCopy(address: Address, id = volume) {
  const key = volumeKeyOf(KEY, id);
  const target = await connectVolumeTarget({ address, volume: id, key, client: "node-1" });
  await target.install(1, {});
  await target.allocate(id, 4096);
  return target;
}

async function openObject({ port }: Address): Promise<RawPeer> {
  const peer = await RawPeer.connect(port);
  expect(await peer.result({ command: "allocate", id: idOf(1), sizeBytes: 4096 })).toBe(0);
  expect(await peer.result({ command: "set-object", id: idOf(1) })).toBe(0);
  return peer;
}

async function sending({ port }: Address, ...parts: readonly Uint8Array[]): Promise<RawPeer> {
  const peer = await RawPeer.connect(port);
  peer.collect();
  if (parts.length > 0) peer.send(Buffer.concat(parts));
  return peer;
}

function hello(payload = encodeBody({ version: 1, volume, client: "c", nonce: "0".repeat(32) })) {
  const rest = { cid: 1, sync: false, object: 0, epoch: 0, offset: 0, lengthBytes: 0, token: 0 };
  const head = encodeVolumeRequest({ ...rest, command: "hello", payload, hash: xxh3(payload) });
  return [head, payload] as const;
}

it("closes connections that open nothing, and keeps idle ones that did", async () => {
  const address = await start();
  const [copy, object] = [await openCopy(address), await openObject(address)];
  const client = new OstClient({ address });
  expect(await client.spec(idOf(1))).toBe(4096);
  const info = encodeRequest({ command: "location-info", cid: 1 }).head;
  const strangers = [sending(address), sending(address, ...hello()), sending(address, info)];
  for (const stranger of await Promise.all(strangers)) await stranger.closed;
  expect(await copy.record()).toMatchObject({ epoch: 1 });
  expect(await object.result({ command: "flush" })).toBe(0);
  expect(await client.spec(idOf(1))).toBe(4096);
  client.close();
});

it("admits clients while silent connections fill the target, up to its limit", async () => {
  const address = await start("--connections-max", "3");
  const first = await openCopy(address);
  for (let n = 0; n < 20; n++) await sending(address);
  const [second, object] = [await openCopy(address, idOf(3)), await openObject(address)];
  await expect(openCopy(address, idOf(4))).rejects.toMatchObject({ code: "RAWSTOR_UNREACHABLE" });
  for (const copy of [first, second]) expect(await copy.record()).toMatchObject({ epoch: 1 });
  expect(await object.result({ command: "flush" })).toBe(0);
});

it("closes a connection that announces or sends much before it opens anything", async () => {
  const address = await start();
  const silent = await sending(address);
  const payload = new Uint8Array(PAYLOAD_BYTES_MAX);
  const write = { command: "write", cid: 1, offset: 0, hash: 0n, sync: false, payload } as const;
  const stalled = await sending(address, hello()[0].subarray(0, 8));
  const greedy = await Promise.all([
    sending(address, hello(payload)[0]),
    sending(address, encodeRequest(write).head),
    sending(address, ...Array.from({ length: 100 }, () => hello()).flat()),
  ]);
  // The two older connections show that no time limit has closed the greedy ones.
  const first = await Promise.race([
    Promise.all(greedy.map(({ closed }) => closed)).then(() => "greedy"),
    Promise.race([silent.closed, stalled.closed]).then(() => "slow"),
  ]);
  expect(first).toBe("greedy");
});

it("takes a large WRITE that is sent behind ALLOCATE and SET_OBJECT without waiting", async () => {
  const peer = await RawPeer.connect((await start()).port);
  const sizeBytes = 1 << 20;
  const answers = await Promise.all([
    peer.call({ command: "allocate", id: idOf(1), sizeBytes }),
    peer.call({ command: "set-object", id: idOf(1) }),
    peer.write(0, Buffer.alloc(sizeBytes, 1)),
  ]);
  expect(answers.map(({ result }) => result)).toEqual([0, 0, sizeBytes]);
});

it("names no copy of a volume in LIST, also not as the token of a page", async () => {
  const address = await start();
  const client = new OstClient({ address });
  for (const n of [1, 3]) await client.allocate(idOf(n), 4096);
  for (const n of [2, 4]) await openCopy(address, idOf(n));
  expect(await client.list({ limit: 1 })).toEqual({ ids: [idOf(1)], next: idOf(1) });
  expect(await client.list({ limit: 1, after: idOf(1) })).toEqual({ ids: [idOf(3)] });
  client.close();
  const all = await listVolumes({ address, key: volumeKeyOf(KEY, ID_ZERO), client: "mds" });
  expect(all.map((one) => one.volume)).toEqual([idOf(2), idOf(4)]);
});

it("serves only volumes without the published protocol", async () => {
  const address = await start("--published-protocol", "false");
  const client = new OstClient({ address });
  await expect(client.allocate(idOf(1), 4096)).rejects.toThrow("EPROTONOSUPPORT");
  await expect(client.list()).rejects.toThrow("EPROTONOSUPPORT");
  client.close();
  const peer = await RawPeer.connect(address.port);
  expect(await peer.result({ command: "location-info" })).toBeLessThan(0);
  await peer.closed;
  expect(await (await openCopy(address)).record()).toMatchObject({ epoch: 1 });
});
