// Scans over many removed keys that no checkpoint has taken yet.
import { describe, expect, jest, test } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { memoryBackend, openMemoryEngine } from "./testing/memory-engine.ts";
import { VirtualTimers } from "./testing/virtual-timers.ts";

const VALUE = Uint8Array.of(7);
const keyOf = (n: number): Uint8Array => Uint8Array.of(1, n >> 8, n & 0xff);
const numbers = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, at) => from + at);

/** An engine whose checkpoint has the keys from 0 up to `count`. */
async function filled(count: number) {
  const [backend, timers] = [memoryBackend(), new VirtualTimers()];
  const opened = await openMemoryEngine(backend, { timers });
  if (opened.kind === "damaged") throw new Error(opened.message);
  const { engine } = opened;
  const write = (keys: readonly number[], value: Uint8Array | undefined): Promise<void> =>
    engine.commit(keys.map((n) => ({ key: keyOf(n), value, index: 1 })));
  const scan = (from: number, to: number, options: { reverse: boolean; limit: number }) =>
    Array.from(engine.scan({ start: keyOf(from), end: keyOf(to) }, options), ({ key }) =>
      Buffer.from(key).readUInt16BE(1),
    );
  await write(numbers(0, count), VALUE);
  await engine.checkpoint();
  return { backend, timers, engine, write, scan };
}

describe.each([false, true])("reverse: %s", (reverse) => {
  test("emptying a range in slices reads a bounded number of pages for each slice", async () => {
    const count = 5_000;
    const { backend, write, scan } = await filled(count);
    const page = jest.spyOn(backend.checkpoint, "page");
    for (let left = count; left > 0; left -= 500) {
      page.mockClear();
      const keys = scan(0, count, { reverse, limit: 500 });
      expect(keys).toHaveLength(500);
      expect(page.mock.calls.length).toBeLessThanOrEqual(8);
      await write(keys, undefined);
    }
    expect(scan(0, count, { reverse, limit: 1 })).toEqual([]);
  });

  test.each([1, 2])(
    "scans find every key that is set among removed ones, seed %i",
    async (seed) => {
      const count = 2_000;
      const rng = seededRng(seed);
      const below = (bound: number): number => Math.floor(rng.next() * bound);
      const { engine, write, scan } = await filled(count);
      const present = new Set(numbers(0, count));
      for (let step = 0; step < 60; step += 1) {
        const isRemoval = step % 6 === 0;
        const keys = isRemoval ? numbers(below(300), count - below(300)) : [below(count)];
        await write(keys, isRemoval ? undefined : VALUE);
        for (const n of keys) present[isRemoval ? "delete" : "add"](n);
        if (step % 20 === 19) await engine.checkpoint();
        const [from, to] = [below(count / 2), count - below(count / 2)];
        const want = numbers(from, to).filter((n) => present.has(n));
        expect(scan(from, to, { reverse, limit: count })).toEqual(reverse ? want.reverse() : want);
      }
      await write(numbers(0, count), VALUE);
      expect(scan(0, count, { reverse, limit: count })).toHaveLength(count);
    },
  );
});

test("many removals in small commits start a checkpoint", async () => {
  const { engine, timers, write } = await filled(0);
  for (let from = 0; from < 20_000; from += 1_000) {
    await write(numbers(from, from + 1_000), undefined);
  }
  for (let turn = 0; turn < 100 && engine.stats().overlayKeys > 0; turn += 1) await timers.settle();
  expect(engine.stats().overlayKeys).toBe(0);
});
