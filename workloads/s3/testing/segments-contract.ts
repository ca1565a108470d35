// The contract of the port Segments, as tests that each implementation runs.
import { randomBytes, randomUUID } from "node:crypto";

import { expect, it } from "@jest/globals";

import type { Segments } from "../segments/port.ts";

const MIB = 2 ** 20;

/** Opens one more instance on the same segments. With a passphrase it also compresses. */
export type OpenSegments = (passphrase?: string) => Promise<Segments>;

/** A name that no segment has. */
export function newName(): string {
  return `s-${randomUUID()}`;
}

/** Whether two byte strings are equal; Jest's own comparison takes seconds for a megabyte. */
export function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

/** Declares the tests. The caller closes the segments that `open` returns. */
export function segmentsContract(open: OpenSegments): void {
  appendTests(open);
  lifeTests(open);
}

function appendTests(open: OpenSegments): void {
  it.each([undefined, "secret"])("concurrent appends are read elsewhere (%s)", async (secret) => {
    const [mine, other, name] = [await open(secret), await open(secret), newName()];
    const writer = await mine.create(name, 4 * MIB);
    const chunks = [1, 4095, 4096, 4097, MIB].map((bytes) => randomBytes(bytes));
    const appended = await Promise.all(
      [...chunks, Buffer.alloc(MIB, 7)].map(async (chunk) => ({
        chunk,
        place: await writer.append(chunk),
      })),
    );
    for (const { chunk, place } of appended) {
      expect(place.offset % 4096).toBe(0);
      expect(isSame(await other.read({ name, id: writer.id }, place), chunk)).toBe(true);
      const range = { start: chunk.length >> 1, end: Math.ceil(chunk.length * 0.51) };
      const part = await other.readRange({ name, id: writer.id }, place, range);
      expect(isSame(part, chunk.subarray(range.start, range.end))).toBe(true);
    }
    expect(writer.usedBytes < 2 * MIB).toBe(secret !== undefined);
  });

  it("a full segment refuses a chunk, and takes a smaller one", async () => {
    const writer = await (await open()).create(newName(), MIB);
    // The slice table fits into the chunk's last block.
    const first = writer.append(randomBytes(MIB - 8000));
    expect([writer.roomFor(4096), writer.roomFor(4097)]).toEqual([true, false]);
    await expect(writer.append(randomBytes(4097))).rejects.toMatchObject({ code: "FULL" });
    await first;
    expect(await writer.append(randomBytes(4096))).toMatchObject({ offset: MIB - 4096 });
  });

  it("a read tells other bytes, another key and a missing segment apart", async () => {
    const [segments, name] = [await open("secret"), newName()];
    const writer = await segments.create(name, MIB);
    const [segment, place] = [{ name, id: writer.id }, await writer.append(randomBytes(100))];
    const reads = await Promise.allSettled([
      segments.read(segment, { ...place, hash: place.hash ^ 1n }),
      segments.read(segment, { ...place, encoding: 128 }),
      segments.read({ name, id: randomUUID() }, place),
      open("other").then((one) => one.read(segment, place)),
      open().then((one) => one.read(segment, place)),
    ]);
    const codes = ["DAMAGED", "KEY", "NOT_FOUND", "KEY", "KEY"];
    expect(reads).toMatchObject(codes.map((code) => ({ reason: { code } })));
  });
}

function lifeTests(open: OpenSegments): void {
  it("keys differ until they are adopted, which needs the same passphrase", async () => {
    const all = await Promise.all([open("secret"), open("secret"), open("other"), open()]);
    expect(all[0].keyCheck).not.toBe(all[1].keyCheck);
    const adopted = await Promise.all(all.map((one) => one.adoptKey(all[0].keyCheck ?? "")));
    expect(adopted).toEqual([true, true, false, false]);
    const checks = all.map(({ keyCheck }) => keyCheck);
    expect(checks.map((check) => checks.indexOf(check))).toEqual([0, 0, 2, 3]);
    expect(checks[3]).toBeUndefined();
  });

  it("a seal from elsewhere fences the writer and keeps its chunks", async () => {
    const [mine, other, name] = [await open(), await open(), newName()];
    const writer = await mine.create(name, MIB);
    const chunk = randomBytes(5000);
    const [segment, place] = [{ name, id: writer.id }, await writer.append(chunk)];
    await other.read(segment, place);
    expect(await other.list()).toContainEqual({ ...segment, sizeBytes: MIB, sealed: false });
    await other.seal(name);
    await expect(writer.append(chunk)).rejects.toMatchObject({ code: "SEALED" });
    expect(writer.roomFor(1)).toBe(false);
    await mine.seal(name);
    expect(await mine.list()).toContainEqual({ ...segment, sizeBytes: MIB, sealed: true });
    expect(isSame(await other.read(segment, place), chunk)).toBe(true);
  });

  it("a name is taken until its segment is removed", async () => {
    const [segments, name] = [await open(), newName()];
    const writer = await segments.create(name, MIB);
    await expect(segments.create(name, MIB)).rejects.toMatchObject({ code: "EXISTS" });
    await writer.close();
    await expect(writer.append(randomBytes(1))).rejects.toMatchObject({ code: "SEALED" });
    await segments.remove(name);
    await segments.remove(name);
    await segments.seal(name);
    expect((await segments.list()).map((one) => one.name)).not.toContain(name);
    expect((await segments.create(name, MIB)).id).not.toBe(writer.id);
  });
}
