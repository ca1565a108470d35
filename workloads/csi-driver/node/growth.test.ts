import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { canGrow } from "./growth.ts";

const MIB = 1 << 20;

it.each([
  [1024, 32, 32, false],
  [1024, 32, 33, true],
  [1024, 32, 40, true],
  [4096, 32, 32, false],
  [4096, 32, 33, true],
  [4096, 1024, 1026, false],
  [4096, 1024, 1033, true],
])("ext4 with blocks of %d and %dMi can grow to %dMi: %p", async (block, from, to, want) => {
  const start = Buffer.alloc(MIB);
  const superblock = start.subarray(1024);
  superblock.writeUInt32LE((from * MIB) / block, 4);
  superblock.writeUInt32LE(block === 1024 ? 1 : 0, 20);
  superblock.writeUInt32LE(Math.log2(block) - 10, 24);
  superblock.writeUInt32LE(8 * block, 32);
  const folder = await mkdtemp(join(tmpdir(), "growth-"));
  try {
    await writeFile(join(folder, "device"), start);
    expect(await canGrow(join(folder, "device"), to * MIB, "ext4")).toBe(want);
  } finally {
    await rm(folder, { recursive: true });
  }
});
