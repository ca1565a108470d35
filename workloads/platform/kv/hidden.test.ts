// Scans must not read overwritten values: a small value may have replaced a large one.
import { expect, test } from "@jest/globals";

import { MemoryCheckpoint } from "#workloads/core/grid/store/testing/memory-checkpoint.ts";

import { memoryBackend, memoryEngine, openMemoryEngine } from "./testing/memory-engine.ts";
import { VirtualTimers } from "./testing/virtual-timers.ts";

/** A checkpoint that counts the bytes of the values it returns. */
class CountingCheckpoint extends MemoryCheckpoint {
  readBytes = 0;

  override page(...given: Parameters<MemoryCheckpoint["page"]>) {
    const page = super.page(...given);
    for (const { sealed } of page) this.readBytes += sealed.byteLength;
    return page;
  }
}

test.each([false, true])("a scan reads the newest values alone, reverse: %s", async (reverse) => {
  const { disk } = memoryBackend();
  const checkpoint = new CountingCheckpoint();
  const timers = new VirtualTimers();
  const opened = await openMemoryEngine({ disk, checkpoint }, { timers });
  if (opened.kind === "damaged") throw new Error(opened.message);
  const { engine } = opened;
  const settle = async (work: Promise<void>): Promise<void> => {
    await timers.settle();
    await work;
  };
  const put = (n: number, size: number) => {
    return { key: new Uint8Array([1, n]), value: new Uint8Array(size).fill(n), index: 1 };
  };
  await settle(engine.commit([put(1, 10), put(2, 100_000), put(3, 10)]));
  await settle(engine.checkpoint());
  await settle(engine.commit([put(2, 20)]));
  checkpoint.readBytes = 0;
  const range = { start: new Uint8Array([1]), end: new Uint8Array([2]) };
  const found = [...engine.scan(range, { reverse })].map(({ value }) => [...value].length);
  expect(found).toEqual([10, 20, 10]);
  expect(checkpoint.readBytes).toBeLessThan(200);
});

test("a removal of many keys is checkpointed at once, so that scans do not step over them", async () => {
  const timers = new VirtualTimers();
  const engine = await memoryEngine(timers);
  const writes = Array.from({ length: 20_000 }, (_, n) => {
    return { key: Uint8Array.of(1, n >> 8, n & 0xff), value: undefined, index: 1 };
  });
  await engine.commit(writes);
  for (let turn = 0; turn < 100 && engine.stats().overlayKeys > 0; turn += 1) await timers.settle();
  expect(engine.stats()).toMatchObject({ checkpoints: 1, overlayKeys: 0 });
});
