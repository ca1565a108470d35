// The volume protocol against the real process: each rule of the contract in
// docs/design/targets.md.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId, VolumeId, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";
import { decodeBody, encodeBody, ID_ZERO } from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf, volumeProof, xxh3 } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget, listVolumes } from "#workloads/rawstor/index.ts";
import { VolumeConnection } from "#workloads/rawstor/volume-connection.ts";

import { KEY, keyFile, Scratch, startOst, stopOst, type OstProcess } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

const MIB = 1 << 20;
const scratch = new Scratch();
const volume = "0190aaaa-0000-7ccc-8ddd-00000000000a" as VolumeId;
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;
const map = { copies: ["a"] };

afterEach(() => scratch.clear());

function start(dataDir: string): Promise<OstProcess> {
  return startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())] });
}

function connect(
  port: number,
  options: { readonly epoch?: number; readonly client?: string; readonly key?: Uint8Array } = {},
): Promise<VolumeTarget> {
  const key = volumeKeyOf(KEY, volume);
  const address = { host: "127.0.0.1", port };
  return connectVolumeTarget({ address, volume, key, client: "node-1", ...options });
}

async function withObject(sizeBytes: number) {
  const dataDir = scratch.folder();
  const ost = await start(dataDir);
  const target = await connect(ost.port);
  await target.install(1, map);
  await target.allocate(id, sizeBytes);
  const object = await target.open(id);
  if (object === undefined) throw new Error("the object is missing");
  return { dataDir, ost, target, object };
}

describe("volumes on a target", () => {
  it("keep bytes through kill -9, and say that it was the same incarnation", async () => {
    const { dataDir, ost, target, object } = await withObject(8 * MIB);
    const data = Buffer.alloc(3 * MIB, 7);
    await object.write(1000, data);
    expect(Buffer.compare(await object.read(1000, data.byteLength), data)).toBe(0);
    expect((await object.read(8 * MIB - 10, 100)).byteLength).toBe(10);
    ost.kill("SIGKILL");
    await ost.ended;
    const again = await connect((await start(dataDir)).port, { epoch: 1 });
    expect(again.hello).toEqual(target.hello);
    expect(await again.record()).toEqual({
      volume,
      epoch: 1,
      map,
      objects: [{ id, sizeBytes: 8 * MIB }],
    });
    const found = await again.open(id);
    expect(Buffer.compare((await found?.read(1000, data.byteLength)) ?? data, data)).toBe(0);
    expect(await found?.dirtyRegions()).toEqual([0, 1]);
  });

  it("have synced what a killed process left in the page cache when FLUSH is answered", async () => {
    const { dataDir, ost, object } = await withObject(8 * MIB);
    await object.write(0, Buffer.alloc(MIB, 7));
    ost.kill("SIGKILL");
    await ost.ended;
    const trace = join(scratch.folder(), "trace");
    const wrapper = ["strace", "-f", "--seccomp-bpf", "-qqy", "-o", trace, "-e", "fsync,fdatasync"];
    const args = ["--key-file", keyFile(scratch.folder())];
    const again = await connect((await startOst({ dataDir, args, wrapper })).port, { epoch: 1 });
    await (await again.open(id))?.flush();
    const synced = [...readFileSync(trace, "utf8").matchAll(/sync\(\d+<([^>]+)>/g)].map(
      ([, path = ""]) => relative(dataDir, path),
    );
    const wanted = [`objects/${id}`, `marks/${id}`, "objects", "volumes"];
    expect(synced).toEqual(expect.arrayContaining(wanted));
    // The intents may be forgotten only once the data is durable.
    expect(synced.indexOf(`objects/${id}`)).toBeLessThan(synced.lastIndexOf("intents"));
  });

  it("hear that the target stops and has flushed, if their client asked for it", async () => {
    const { ost, target, object } = await withObject(MIB);
    await object.write(0, Buffer.alloc(4096, 7));
    // A client of an earlier release, which would take a notice for a protocol error.
    const timeouts = { connectMs: 5_000, requestMs: 15_000 };
    const older = await VolumeConnection.open({ host: "127.0.0.1", port: ost.port }, timeouts);
    const nonce = "0".repeat(32);
    const hello = encodeBody({ version: 1, volume, client: "older", nonce });
    const answer = decodeBody((await older.call({ command: "hello", payload: hello })).payload);
    const nonces = { client: nonce, target: String(answer["nonce"]) };
    const proof = volumeProof(volumeKeyOf(KEY, volume), "client", nonces);
    await older.call({ command: "auth", payload: encodeBody({ proof }) });
    expect((await stopOst(ost)).code).toBe(0);
    await waitUntil(() => target.stop === "flushed" && older.broken, {
      what: "both to end",
      deadlineMs: 20_000,
    });
    await expect(object.flush()).rejects.toThrow("the target is stopping");
    expect(older.stop).toBeUndefined();
  });

  it("start no more requests of a batch while many answers are unsent", async () => {
    const { ost, target, object } = await withObject(MIB);
    await object.write(0, Buffer.alloc(MIB, 7));
    // All these requests reach the target in one chunk.
    const reads = Array.from({ length: 200 }, () => object.read(0, MIB));
    const ended = Promise.allSettled([...reads, object.write(0, Buffer.alloc(4096, 8))]);
    await Promise.race(reads);
    target.close();
    await ended;
    const again = await (await connect(ost.port, { epoch: 1 })).open(id);
    expect((await again?.read(0, 1))?.[0]).toBe(7);
  });

  it("answer all requests of a batch whose answers exceed the output limit", async () => {
    const { object } = await withObject(MIB);
    await object.write(0, Buffer.alloc(MIB, 7));
    const reads = Array.from({ length: 80 }, async () => (await object.read(0, MIB)).at(-1));
    expect(new Set(await Promise.all(reads))).toEqual(new Set([7]));
  });

  it("are opened with their key alone", async () => {
    const { ost } = await withObject(MIB);
    const key = volumeKeyOf(Buffer.from("another"), volume);
    await expect(connect(ost.port, { key })).rejects.toMatchObject({ code: "RAWSTOR_REFUSED" });
    const address = { host: "127.0.0.1", port: ost.port };
    await expect(listVolumes({ address, key, client: "mds" })).rejects.toThrow("EACCES");
    const admin = { address, key: volumeKeyOf(KEY, ID_ZERO), client: "mds" };
    expect(await listVolumes(admin)).toMatchObject([{ volume, epoch: 1, map }]);
  });

  it("are closed to clients of the published protocol", async () => {
    const { ost, object } = await withObject(MIB);
    await object.write(0, Buffer.from("secret"));
    const peer = await RawPeer.connect(ost.port);
    expect(await peer.result({ command: "set-object", id })).toBe(0);
    expect((await peer.read(0, 4)).result).toBe(-13);
    expect((await peer.write(0, Buffer.from("mine"))).result).toBe(-30);
    const range = { offset: 0, lengthBytes: 4096, sync: false };
    expect(await peer.result({ command: "discard", ...range })).toBe(-30);
    expect(await peer.result({ command: "release", id })).toBe(-30);
    expect(await peer.result({ command: "spec", id })).toBe(8);
  });

  it("fence older epochs, durably, and tell the installed one", async () => {
    const { dataDir, ost, target, object } = await withObject(4 * MIB);
    const writes = Array.from({ length: 32 }, (_, n) =>
      object.write((n % 4) * MIB, Buffer.alloc(MIB, n), { sync: true }).then(
        () => "written",
        () => "fenced",
      ),
    );
    const next = await connect(ost.port, { client: "node-2" });
    await next.install(2, { copies: ["a", "b"] });
    const fenced = { code: "RAWSTOR_FENCED", epoch: 2 };
    await expect(object.write(0, Buffer.from("late"))).rejects.toMatchObject(fenced);
    await expect(object.read(0, 4)).rejects.toMatchObject(fenced);
    await expect(object.discard(0, 4096)).rejects.toMatchObject(fenced);
    await expect(target.release(id)).rejects.toMatchObject(fenced);
    await expect(target.install(1, map)).rejects.toMatchObject(fenced);
    await expect(next.install(2, map)).rejects.toThrow("another map");
    await next.install(2, { copies: ["a", "b"] });
    await Promise.all(writes);
    ost.kill("SIGKILL");
    await ost.ended;
    const late = await connect((await start(dataDir)).port, { epoch: 1 });
    await expect(late.open(id)).rejects.toMatchObject(fenced);
  });

  it("ALLOCATE and RELEASE may be repeated by the same client alone", async () => {
    const { ost, target } = await withObject(MIB);
    await target.allocate(id, MIB);
    await expect(target.allocate(id, 2 * MIB)).rejects.toThrow("EEXIST");
    const other = await connect(ost.port, { client: "node-2", epoch: 1 });
    await expect(other.allocate(id, MIB)).rejects.toThrow("EEXIST");
    expect(await target.release(id)).toBe("released");
    expect(await target.release(id)).toBe("missing");
    expect(await target.record()).toBeUndefined();
  });

  it("grow, and keep what they have", async () => {
    const { dataDir, ost, target, object } = await withObject(3 * MIB);
    await object.write(3 * MIB - 4, Buffer.from("last"));
    await target.resize(id, 9 * MIB);
    await target.resize(id, 9 * MIB);
    await expect(target.resize(id, MIB)).rejects.toThrow("only grows");
    await object.write(9 * MIB - 4, Buffer.from("next"), { sync: true });
    ost.kill("SIGKILL");
    await ost.ended;
    const again = await connect((await start(dataDir)).port, { epoch: 1 });
    const found = await again.open(id);
    expect(found?.sizeBytes).toBe(9 * MIB);
    expect(Buffer.from((await found?.read(3 * MIB - 4, 8)) ?? []).toString()).toBe("last\0\0\0\0");
    expect(Buffer.from((await found?.read(9 * MIB - 4, 8)) ?? []).toString()).toBe("next");
  });

  it("are refused where the disk has promised its room to others", async () => {
    const { target } = await withObject(MIB);
    const { freeBytes, capacityBytes } = await target.space();
    expect(freeBytes).toBeLessThan(capacityBytes);
    const other = id.replace(/1$/, "2") as ObjectId;
    const wanted = Math.floor((freeBytes * 2) / 4096) * 4096;
    await expect(target.allocate(other, wanted)).rejects.toMatchObject({
      code: expect.stringMatching(/RAWSTOR_(NO_SPACE|REFUSED)/),
    });
  });

  it("CLEAN unmarks a region until its next write", async () => {
    const { object } = await withObject(16 * MIB);
    await object.write(5 * MIB, Buffer.from("x"));
    await object.discard(12 * MIB, 4096);
    expect(await object.dirtyRegions()).toEqual([2, 6]);
    await object.clean([2]);
    expect(await object.dirtyRegions()).toEqual([6]);
    await object.write(5 * MIB, Buffer.from("y"));
    expect(await object.dirtyRegions()).toEqual([2, 6]);
  });

  it("FILL keeps what was written since it started, to the byte", async () => {
    const { object } = await withObject(4 * MIB);
    await object.write(0, Buffer.alloc(MIB, 1));
    const token = await object.startFill();
    await object.write(5000, Buffer.alloc(100, 2));
    await object.write(8192, Buffer.alloc(4096, 3));
    await object.discard(16384, 4096);
    await object.fill(token, 0, Buffer.alloc(MIB, 9));
    const want = Buffer.alloc(MIB, 9)
      .fill(2, 5000, 5100)
      .fill(3, 8192, 12288)
      .fill(0, 16384, 20480);
    expect(Buffer.compare(await object.read(0, MIB), want)).toBe(0);
    await object.startFill();
    await expect(object.fill(token, 0, Buffer.alloc(4096))).rejects.toMatchObject({
      code: "RAWSTOR_FILL_ENDED",
    });
  });

  it("CHECKSUMS are the XXH3 of what READ answers", async () => {
    const { object } = await withObject(5 * MIB);
    const data = Buffer.alloc(3 * MIB);
    for (let at = 0; at < data.byteLength; at += 64) data.writeUInt32LE(at, at);
    await object.write(MIB, data);
    const hashes = await object.checksums(0, 5 * MIB);
    const all = await object.read(0, 5 * MIB);
    const want = Array.from({ length: (5 * MIB) / 4096 }, (_, block) =>
      xxh3(all.subarray(block * 4096, (block + 1) * 4096)),
    );
    expect([...hashes]).toEqual(want);
  });

  it("a crash between the new epoch and its answer leaves the old or the new one", async () => {
    const dataDir = scratch.folder();
    let ost = await start(dataDir);
    const first = await connect(ost.port);
    await first.install(1, map);
    await first.allocate(id, MIB);
    let acknowledged = 1;
    for (let epoch = 2; epoch < 8; epoch++) {
      const target = await connect(ost.port);
      const installing = target.install(epoch, { epoch }).then(
        () => (acknowledged = epoch),
        () => undefined,
      );
      await new Promise((resolve) => setTimeout(resolve, epoch % 4));
      ost.kill("SIGKILL");
      await Promise.all([ost.ended, installing]);
      ost = await start(dataDir);
      const record = await (await connect(ost.port)).record();
      expect([acknowledged, epoch]).toContain(record?.epoch);
      if (record?.epoch !== 1) expect(record?.map).toEqual({ epoch: record?.epoch });
      acknowledged = record?.epoch ?? 0;
    }
    await stopOst(ost);
    expect(readdirSync(join(dataDir, "objects"))).toEqual([id]);
  });
});
