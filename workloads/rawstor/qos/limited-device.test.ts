import { describe, expect, it } from "@jest/globals";

import type { MapQos } from "#api/rawstor/v1alpha1/index.ts";
import { fakeWorld } from "#controllers/runtime/testing/index.ts";
import { MemoryVolume } from "#test/support/memory-volume.ts";

import { LimitedDevice, WAITING_MAX } from "./limited-device.ts";

function limited(qos: MapQos | undefined) {
  const { clock } = fakeWorld();
  const below = new MemoryVolume(1 << 20);
  const limits = { qos };
  const time = {
    nowMs: () => clock.nowMs(),
    schedule: (delayMs: number, run: () => void) => clock.schedule(delayMs, run),
  };
  const device = new LimitedDevice(below, () => limits.qos, time);
  const write = (count: number, bytes = 1): Promise<void>[] =>
    Array.from({ length: count }, (_, at) => device.write(at, Buffer.alloc(bytes)));
  return { clock, below, limits, device, write };
}

describe("LimitedDevice", () => {
  it.each([
    { qos: { iops: 100 }, want: 211 },
    { qos: { bytesPerSecond: 50_000 }, want: 106 },
    { qos: { iops: 100, bytesPerSecond: 10_000 }, want: 22 },
    { qos: undefined, want: 500 },
  ])("$qos passes $want writes in two seconds, in order", async ({ qos, want }) => {
    const { clock, below, write } = limited(qos);
    // An idle volume saves up no more than a tenth of a second.
    await clock.advance(60_000);
    void write(500, 1000);
    await clock.advance(2005);
    expect(below.calls).toEqual(Array.from({ length: want }, (_, at) => `write ${at} 1000`));
  });

  it("a request above the limit passes, and a new limit applies to those that wait", async () => {
    const { clock, below, limits, write } = limited({ bytesPerSecond: 4096 });
    void write(3, 500_000);
    await clock.advance(10_000);
    expect(below.calls).toHaveLength(1);
    limits.qos = undefined;
    await clock.advance(100);
    expect(below.calls).toHaveLength(3);
  });

  it("a suspension lets waiting requests pass, and the limits return after it", async () => {
    const { clock, below, device, write } = limited({ iops: 1 });
    void write(50);
    const resume = device.suspendLimits();
    await clock.advance(100);
    expect(below.calls).toHaveLength(50);
    resume();
    void write(50);
    await clock.advance(100);
    expect(below.calls).toHaveLength(51);
  });

  it("refuses an endless queue, never delays a flush, and loses nothing at close", async () => {
    const { below, device, write } = limited({ iops: 1 });
    const accepted = write(WAITING_MAX + 1);
    await expect(device.read(0, 1)).rejects.toMatchObject({ code: "RAWSTOR_BUSY" });
    await device.flush();
    expect(below.calls).toEqual(["write 0 1", "flush"]);
    await Promise.all([device.close(), ...accepted]);
    expect(below.calls.indexOf("close")).toBe(WAITING_MAX + 2);
  });
});
