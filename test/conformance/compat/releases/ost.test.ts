// Disks that released versions wrote: each `ost.tgz` has three objects of 4 MiB with a block of
// 4 KiB at every multiple of 64 KiB up to 1 MiB.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import { RELEASES } from "#test/support/releases.ts";
import type { ObjectId, VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget, OstClient } from "#workloads/rawstor/index.ts";

import type { OstProcess } from "../../ost/ost-process.ts";
import { keyFile, KEY, Scratch, startOst, stopOst } from "../../ost/ost-process.ts";
import { unpack } from "./archives.ts";
import { connectVolume, VOLUME, VOLUME_WRITE } from "./volume.ts";

const scratch = new Scratch();
const STEP = 65536;

afterEach(() => scratch.clear());

function idOf(k: number): ObjectId {
  return `0190aaaa-bbbb-7ccc-8ddd-00000000000${String(k + 1)}` as ObjectId;
}

/** Returns the data that was written to block `b` of object `k`. */
function blockOf(b: number, k: number): Buffer {
  if (b % 2 === 1) return Buffer.alloc(4096, "ABC"[k]);
  return Buffer.from(
    `${String(b * 100 + k)
      .padStart(6, "0")
      .repeat(682)}abcd`,
  );
}

async function expectWhole(ost: OstProcess): Promise<void> {
  const client = new OstClient({ address: { host: "127.0.0.1", port: ost.port } });
  for (let k = 0; k < 3; k++) {
    const want = Buffer.alloc(4 << 20);
    for (let b = 0; b < 16; b++) blockOf(b, k).copy(want, b * STEP);
    const object = await client.open(idOf(k));
    const found = await object?.read(0, 4 << 20);
    expect(Buffer.compare(found ?? new Uint8Array(), want)).toBe(0);
    object?.close();
  }
  client.close();
}

describe.each(["c029429", "f6dca688"] as const)("a disk of format 1 from %s", (release) => {
  it("opens unchanged, and becomes format 2 with its first volume", async () => {
    const folder = scratch.folder();
    const dataDir = unpack(release, "ost", folder);
    const superblock = () => readFileSync(join(dataDir, "superblock"), "utf8");
    const before = superblock();
    const args = ["--key-file", keyFile(folder)];
    const first = await startOst({ dataDir, noFormat: true, args });
    await expectWhole(first);
    expect(superblock()).toBe(before);
    const volume = "0190aaaa-0000-7ccc-8ddd-00000000000a" as VolumeId;
    const target = await connectVolumeTarget({
      address: { host: "127.0.0.1", port: first.port },
      volume,
      key: volumeKeyOf(KEY, volume),
      client: "node-1",
    });
    await target.install(1, {});
    expect(JSON.parse(superblock())).toMatchObject({ rawstorOst: { formatVersion: 2 } });
    await stopOst(first);
    await expectWhole(await startOst({ dataDir, noFormat: true, args }));
  });
});

it.each(RELEASES.slice(1))("a disk of format 2 from %s has its whole volume", async (release) => {
  const folder = scratch.folder();
  const dataDir = unpack(release, "volume", folder);
  const superblock: unknown = JSON.parse(readFileSync(join(dataDir, "superblock"), "utf8"));
  expect(superblock).toMatchObject({ rawstorOst: { formatVersion: 2 } });
  const ost = await startOst({ dataDir, noFormat: true, args: ["--key-file", keyFile(folder)] });
  const target = await connectVolume(ost.port, VOLUME.epoch);
  expect(await target.record()).toEqual(VOLUME);
  const [{ id, sizeBytes }] = VOLUME.objects;
  const want = Buffer.alloc(sizeBytes);
  VOLUME_WRITE.bytes.copy(want, VOLUME_WRITE.offset);
  const object = await target.open(id);
  expect(Buffer.compare((await object?.read(0, sizeBytes)) ?? new Uint8Array(), want)).toBe(0);
  expect(await object?.dirtyRegions()).toEqual([0]);
  target.close();
});
