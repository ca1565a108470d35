import { describe, expect, it } from "@jest/globals";

import { BufferPool } from "./buffer-pool.ts";

const MIB = 1 << 20;

describe("BufferPool", () => {
  it("lends a buffer again only after it came back, and once", () => {
    const pool = new BufferPool();
    const first = pool.take(MIB);
    expect(pool.take(MIB).buffer).not.toBe(first.buffer);
    pool.give(first);
    pool.give(first);
    const [again, other] = [pool.take(MIB - 5), pool.take(MIB)];
    expect(again.buffer).toBe(first.buffer);
    expect(again.byteLength).toBe(MIB - 5);
    expect(other.buffer).not.toBe(first.buffer);
  });

  it("ignores buffers of others, and small ones, which share memory", () => {
    const pool = new BufferPool();
    const foreign = Buffer.alloc(MIB);
    const small = pool.take(512);
    pool.give(foreign);
    pool.give(small);
    expect(pool.take(MIB).buffer).not.toBe(foreign.buffer);
    expect(pool.take(512).byteLength).toBe(512);
  });

  it.each([4096, 4097, 6144, 6145, 8192])("lends %i bytes again", (lengthBytes) => {
    const pool = new BufferPool();
    const first = pool.take(lengthBytes);
    pool.give(first);
    const again = pool.take(lengthBytes);
    expect([again.buffer === first.buffer, again.byteLength]).toEqual([true, lengthBytes]);
  });

  it("does not lend a buffer again after a part of it was forgotten", () => {
    const pool = new BufferPool();
    const first = pool.take(MIB);
    pool.forget(first.subarray(4096, 8192));
    pool.give(first);
    expect(pool.take(MIB).buffer).not.toBe(first.buffer);
  });

  it("makes room for a new size when it is full of another one", () => {
    const pool = new BufferPool();
    for (const buffer of Array.from({ length: 64 }, () => pool.take(MIB))) pool.give(buffer);
    const small = pool.take(4096);
    pool.give(small);
    expect(pool.take(4096).buffer === small.buffer).toBe(true);
  });

  it("keeps a bounded amount", () => {
    const pool = new BufferPool();
    const lent = Array.from({ length: 80 }, () => pool.take(MIB));
    for (const buffer of lent) pool.give(buffer);
    const known = new Set(lent.map(({ buffer }) => buffer));
    const again = Array.from({ length: 80 }, () => pool.take(MIB));
    expect(again.filter(({ buffer }) => known.has(buffer))).toHaveLength(64);
  });
});
