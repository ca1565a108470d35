import { expect, it } from "@jest/globals";

import { SyncSpeed } from "./sync-speed.ts";
import { memoryBackend, openMemoryEngine } from "./testing/memory-engine.ts";
import { VirtualTimers } from "./testing/virtual-timers.ts";

function after(tookMs: number, speed = new SyncSpeed()): SyncSpeed {
  for (let count = 0; count < 500; count += 1) speed.note(tookMs, 0, false);
  return speed;
}

it("a disk counts as fast only while its recent syncs were fast", () => {
  const disks = [new SyncSpeed(), after(10), after(0.2), after(2, after(0.2))];
  expect(disks.map((speed) => speed.isFast(0))).toEqual([false, false, true, false]);
});

it("a disk that has stalled the event loop is slow for a thousand times as long", () => {
  const speed = after(0.2);
  speed.note(100, 0, true);
  after(0.2, speed);
  expect([speed.isFast(99_999), speed.isFast(100_000)]).toEqual([false, true]);
});

it("an engine syncs only a lone commit inline, and ends if that fails", async () => {
  const backend = memoryBackend();
  const open = backend.disk.open.bind(backend.disk);
  const syncInline = (): void => {
    throw new Error("EIO inline");
  };
  backend.disk.open = async (name) => Object.assign(await open(name), { syncInline });
  const opened = await openMemoryEngine(backend, { timers: new VirtualTimers() });
  if (opened.kind === "damaged") throw new Error(opened.message);
  const { engine } = opened;
  const writes = [{ key: Uint8Array.of(1), value: Uint8Array.of(1), index: 1 }];
  // The disk does not count as fast yet.
  await engine.commit(writes, { isAlone: true });
  for (let count = 0; count < 30; count += 1) await engine.commit(writes);
  await expect(engine.commit(writes, { isAlone: true })).rejects.toThrow("EIO inline");
  await expect(engine.commit(writes)).rejects.toThrow("EIO inline");
});
