import { describe, expect, it } from "@jest/globals";

import { SendWindow } from "./send-window.ts";

/** A sender that sends as fast as the window allows. The test supplies the replies. */
function sender(sizeMax: number, bytes = 65_600) {
  const time = { nowMs: 0 };
  const window = new SendWindow({ monotonicMs: () => time.nowMs }, sizeMax);
  const waiting: ((isTaken: boolean) => void)[] = [];
  const ended = (async (): Promise<void> => {
    while (await window.waitForRoom(bytes)) {
      window.add(new Promise((resolve) => waiting.push(resolve)), bytes);
    }
  })();
  /** Answers all sent messages after this time, and returns how many are sent next. */
  const roundTrip = async (ms: number): Promise<number> => {
    await new Promise((resolve) => setImmediate(resolve));
    time.nowMs += ms;
    for (const answer of waiting.splice(0)) answer(true);
    await new Promise((resolve) => setImmediate(resolve));
    return waiting.length;
  };
  return { window, waiting, ended, roundTrip };
}

describe("the window of a snapshot", () => {
  it("doubles while replies are quick, up to its limit, and closes when they are slow", async () => {
    const { roundTrip } = sender(12);
    const sizes: number[] = [];
    for (const ms of [100, 100, 100, 100, 100, 900, 900, 100]) sizes.push(await roundTrip(ms));
    expect(sizes).toEqual([2, 4, 8, 12, 12, 1, 1, 2]);
  });

  it("weighs large chunks, and sends one even if it exceeds the window", async () => {
    const { roundTrip } = sender(32, 1 << 20);
    const sizes: number[] = [];
    for (const ms of [100, 100, 100, 900, 900]) sizes.push(await roundTrip(ms));
    expect(sizes).toEqual([1, 2, 2, 1, 1]);
  });

  it("stops at the first chunk that was not taken, even if later ones are", async () => {
    const { window, waiting, ended, roundTrip } = sender(12);
    await roundTrip(100);
    waiting.shift()?.(false);
    await ended;
    expect(await roundTrip(100)).toBe(0);
    expect(await window.drain()).toBe(false);
  });
});
