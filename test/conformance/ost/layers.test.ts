// Layers against the real process: each promise of
// workloads/core/rawstor/ost/volumes/layer-port.ts. Crashes are in layer-power.test.ts, damage and
// full disks in layer-faults.test.ts.
import { readdirSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { LAYERS_MAX, type NewLayer, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import {
  connect,
  deletionsEnded,
  ID,
  openCopy,
  openLayer,
  startTarget,
  statusOf,
  textOf,
} from "./layer-copy.ts";
import { Scratch, stopOst } from "./ost-process.ts";

jest.setTimeout(120_000);

const BLOCK = 4096;
const MIB = 1 << 20;
const SIZE = 8 * MIB;
const scratch = new Scratch();

afterEach(() => scratch.clear());

function snapshot(sequence: number, more: Partial<NewLayer> = {}): NewLayer {
  return { name: `s${String(sequence)}`, sequence, sizeBytes: SIZE, state: "complete", ...more };
}

/** A copy whose first three blocks read "abc". */
async function start(args: readonly string[] = []) {
  const dataDir = scratch.folder();
  const ost = await startTarget(scratch, dataDir, args);
  const copy = await openCopy(ost.port, SIZE);
  const write = (first: number, letters: string) =>
    copy.object.write(first * BLOCK, blocksOf(letters));
  const read = async (name: string) => textOf(await openLayer(copy.layers, name), 4);
  await write(0, "abc");
  return { dataDir, ost, ...copy, write, read };
}

function blocksOf(letters: string): Buffer {
  return Buffer.concat(letters.split("").map((letter) => Buffer.alloc(BLOCK, letter)));
}

describe("layers", () => {
  it("keep their content through writes, discards, fills, growth and deletions", async () => {
    const { target, object, layers, write, read } = await start();
    await layers.create(ID, snapshot(1));
    await write(1, "x");
    await layers.create(ID, snapshot(2));
    await object.discard(0, BLOCK);
    await object.fill(await object.startFill(), 2 * BLOCK, blocksOf("yz"));
    await target.resize(ID, 2 * SIZE);
    await layers.create(ID, snapshot(3, { sizeBytes: 2 * SIZE }));
    await object.write(SIZE - BLOCK, blocksOf("gg"));
    expect([await read("s1"), await read("s2"), await read("s3")]).toEqual([
      "abc.",
      "axc.",
      ".xyz",
    ]);

    const first = await openLayer(layers, "s1");
    expect(Buffer.from(await first.read(BLOCK - 1, 2)).toString()).toBe("ab");
    expect(await first.read(SIZE - 10, BLOCK)).toHaveLength(10);
    expect([...(await first.checksums(BLOCK, BLOCK))]).toEqual([xxh3(blocksOf("b"))]);
    expect(await first.heldRanges(0, SIZE, "s2")).toEqual([{ offset: BLOCK, lengthBytes: BLOCK }]);
    expect(await first.heldRanges(0, SIZE, "s3")).toEqual([{ offset: 0, lengthBytes: 4 * BLOCK }]);

    const second = await openLayer(layers, "s2");
    for (const name of ["s2", "s3", "s3", "never"]) await layers.delete(ID, name);
    await expect(second.read(0, BLOCK)).rejects.toMatchObject({ code: "RAWSTOR_NOT_FOUND" });
    await write(0, "wwww");
    await deletionsEnded(layers);
    expect((await layers.list(ID)).map(({ name }) => name)).toEqual(["s1"]);
    expect(await read("s1")).toBe("abc.");
    expect(await first.read(SIZE - BLOCK, BLOCK)).toEqual(expect.objectContaining({ 0: 0 }));
  });

  it("are filled in the middle of a chain without changing their neighbours", async () => {
    const { layers, write, read } = await start();
    await layers.create(ID, snapshot(1));
    await layers.create(ID, snapshot(3));
    await layers.create(ID, snapshot(2, { state: "filling" }));
    const layer = await openLayer(layers, "s2");
    await layer.fill(0, blocksOf("pq"));
    await layer.fill(BLOCK, Buffer.alloc(BLOCK));
    await write(0, "wwww");
    await layer.complete();
    await layers.create(ID, snapshot(2, { state: "filling" }));
    await expect(layer.fill(0, blocksOf("n"))).rejects.toThrow("is complete, not filling");
    expect([await read("s1"), await read("s2"), await read("s3")]).toEqual([
      "abc.",
      "p.c.",
      "abc.",
    ]);
  });

  it("are read without an epoch only when complete, and only by their own volume", async () => {
    const { ost, layers } = await start();
    await layers.create(ID, snapshot(2));
    await layers.create(ID, snapshot(1, { state: "filling" }));
    const reader = (await connect(ost.port, { epoch: 0, client: "reader" })).layers;
    const fenced = { code: "RAWSTOR_FENCED" };
    expect(await textOf(await openLayer(reader, "s2"), 3)).toBe("abc");
    await expect((await openLayer(reader, "s1")).read(0, 1)).rejects.toMatchObject(fenced);
    await expect((await openLayer(reader, "s2")).repair(0, blocksOf("n"))).rejects.toMatchObject(
      fenced,
    );
    await expect(reader.delete(ID, "s2")).rejects.toMatchObject(fenced);
    await expect(reader.create(ID, snapshot(3))).rejects.toMatchObject(fenced);
    const volume = "0190aaaa-bbbb-7ccc-8ddd-000000000002" as ObjectId;
    expect(await (await connect(ost.port, { volume })).layers.open(ID, "s2")).toBeUndefined();
  });

  it("refuse bad requests by the name of the field, and the 65th layer", async () => {
    const { layers } = await start();
    await layers.create(ID, snapshot(1));
    await layers.create(ID, snapshot(1));
    const refusals: readonly (readonly [Partial<NewLayer>, string])[] = [
      [{ name: "../x" }, "name: 1 to 63"],
      [{ sequence: 0.5 }, "sequence: a positive integer"],
      [{ sequence: 1 }, "sequence: layer s1 has it"],
      [{ sizeBytes: 100 }, "sizeBytes: a positive multiple"],
      [{ sizeBytes: 2 * SIZE }, "sizeBytes: must be from"],
      [{ expectedBytes: -1 }, "expectedBytes"],
    ];
    for (const [more, text] of refusals) {
      await expect(layers.create(ID, snapshot(2, more))).rejects.toThrow(text);
    }
    await expect((await openLayer(layers, "s1")).checksums(1, BLOCK)).rejects.toThrow("multiples");
    for (let n = 2; n < LAYERS_MAX; n++) await layers.create(ID, snapshot(n));
    await layers.create(ID, snapshot(Number.MAX_SAFE_INTEGER, { name: "n".repeat(63) }));
    await expect(layers.create(ID, snapshot(99, { state: "filling" }))).rejects.toThrow(
      "at most 64",
    );
  });

  it("reserve room, raise the format with the first one, and go with their object", async () => {
    const { dataDir, ost, target, object, layers } = await start(["--capacity", "28Mi"]);
    await object.write(0, Buffer.alloc(SIZE, 1));
    const tooLarge = snapshot(1, { state: "filling", expectedBytes: 20 * MIB });
    await expect(layers.create(ID, tooLarge)).rejects.toMatchObject({ code: "RAWSTOR_NO_SPACE" });
    expect(await statusOf(ost)).toMatchObject({ formatVersion: 2, usedBytes: SIZE });

    await layers.create(ID, snapshot(1));
    await layers.create(ID, snapshot(2));
    const mebibytes = async () => {
      const { storedBytes = 0, reservedBytes = 0 } = (await statusOf(ost)).layers ?? {};
      const { freeBytes } = await target.space();
      return [storedBytes, reservedBytes, freeBytes].map((bytes) => Math.round(bytes / MIB));
    };
    expect(await mebibytes()).toEqual([0, 8, 12]);
    await object.write(0, Buffer.alloc(SIZE, 2));
    expect(await mebibytes()).toEqual([8, 0, 12]);
    await layers.create(ID, snapshot(3));
    await object.write(0, Buffer.alloc(SIZE / 2, 3));
    await expect(layers.create(ID, snapshot(4))).rejects.toThrow("must be reserved");
    for (const name of ["s3", "s2"]) await layers.delete(ID, name);
    await deletionsEnded(layers);
    expect((await mebibytes())[0]).toBe(8);
    const metrics = await fetch(`http://127.0.0.1:${String(ost.healthPort)}/metrics`);
    expect(await metrics.text()).toContain("rawstor_ost_layers 1\n");

    await stopOst(ost);
    const again = await startTarget(scratch, dataDir);
    const copy = await openCopy(again.port);
    expect((await copy.target.record())?.objects[0]?.layers).toMatchObject([snapshot(1)]);
    await copy.target.release(ID);
    expect(readdirSync(join(dataDir, "layers")).sort()).toEqual(["journal", "spare"]);
    expect(await statusOf(again)).toMatchObject({ formatVersion: 3, usedBytes: 0 });
  });

  it("copy ahead once for sequential writes that are in flight together", async () => {
    const { layers, write } = await start();
    await layers.create(ID, snapshot(1));
    await write(0, "x");
    await Promise.all(Array.from({ length: 32 }, (_, at) => write(1 + at, "x")));
    const held = await (await openLayer(layers, "s1")).heldRanges(0, SIZE);
    expect(held).toEqual([{ offset: 0, lengthBytes: 65 * BLOCK }]);
  });

  it("take no space when free space is trimmed", async () => {
    const { object, layers } = await start();
    await layers.create(ID, snapshot(1));
    await object.discard(2 * MIB, 6 * MIB);
    expect(await (await openLayer(layers, "s1")).heldRanges(0, SIZE)).toEqual([]);
  });
});
