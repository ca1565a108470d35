// Disks that released versions wrote: `testdata/format-1.tgz` has three objects of 4 MiB with a
// block of 4 KiB at every multiple of 64 KiB up to 1 MiB.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import type { ObjectId, VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget, OstClient } from "#workloads/rawstor/index.ts";

import type { OstProcess } from "./ost-process.ts";
import { keyFile, KEY, Scratch, startOst, stopOst } from "./ost-process.ts";

const scratch = new Scratch();
const STEP = 65536;

afterEach(() => scratch.clear());

function idOf(k: number): ObjectId {
  return `0190aaaa-bbbb-7ccc-8ddd-00000000000${String(k + 1)}` as ObjectId;
}

/** What was written at block `b` of object `k`. */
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

describe("a disk of format 1", () => {
  it("opens unchanged, and becomes format 2 with its first volume", async () => {
    const folder = scratch.folder();
    const archive = join(import.meta.dirname, "testdata", "format-1.tgz");
    execFileSync("tar", ["xzf", archive, "-C", folder]);
    const dataDir = join(folder, "ost");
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
