import { expect, it } from "@jest/globals";

import { CallWindow } from "./call-window.ts";

/** The milliseconds of a call's start, of other work, and of idleness until the next call. */
type Phase = readonly [startMs: number, otherMs: number, idleMs: number];

/** The sizes announced during phases of 1,000 calls. */
function sizesOf(...phases: Phase[]): number[] {
  const sizes: number[] = [];
  let [nowMs, activeMs] = [0, 0];
  let started = (): void => undefined;
  const window = new CallWindow((size) => sizes.push(size), {
    nowMs: () => nowMs,
    activeMs: () => activeMs,
    afterMicrotasks: (run) => (started = run),
  });
  for (const [startMs, otherMs, idleMs] of phases) {
    for (let call = 0; call < 1_000; call += 1) {
      window.noteCall();
      nowMs += startMs;
      started();
      nowMs += otherMs + idleMs;
      activeMs += startMs + otherMs;
    }
  }
  return sizes;
}

const CHEAP: Phase = [0.1, 0, 1];
const COSTLY: Phase = [3, 0, 0];

it.each<[string, Phase, number]>([
  ["compute", COSTLY, 8],
  ["compute and then wait", [3, 0, 100], 8],
  ["compute after an await", [1, 2, 0], 8],
  ["only wait", [0.1, 0, 500], 256],
  ["are cheap beside a long method", [0.1, 50, 0], 64],
  ["cost nothing", [0, 0, 1], 4_096],
  ["take seconds", [2_000, 0, 0], 4],
])("sizes the window for calls that %s", (_, phase, size) => {
  expect(sizesOf(phase)).toEqual([size]);
});

it("follows a change of the calls in both directions", () => {
  expect(sizesOf(CHEAP, COSTLY).at(-1)).toBe(8);
  expect(sizesOf(COSTLY, CHEAP).at(-1)).toBe(256);
});
