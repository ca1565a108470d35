import { expect, it } from "@jest/globals";

import { SyncSpeed } from "./sync-speed.ts";

function after(tookMs: number, speed = new SyncSpeed()): SyncSpeed {
  for (let count = 0; count < 500; count += 1) speed.note(tookMs, 0, false);
  return speed;
}

it("a disk is fast only while its syncs have been", () => {
  const disks = [new SyncSpeed(), after(10), after(0.2), after(2, after(0.2))];
  expect(disks.map((speed) => speed.isFast(0))).toEqual([false, false, true, false]);
});

it("a disk that has stalled the event loop is slow for a thousand times as long", () => {
  const speed = after(0.2);
  speed.note(100, 0, true);
  after(0.2, speed);
  expect([speed.isFast(99_999), speed.isFast(100_000)]).toEqual([false, true]);
});
