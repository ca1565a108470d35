import { EventEmitter } from "node:events";

import { describe, expect, it } from "@jest/globals";

import { runCatchingEscapes } from "./escapes.ts";

const PASSED = { seed: 7, violations: [], trace: [], faults: {}, writes: 3, digest: "d" };

describe("an error that escapes from a seed", () => {
  it("fails the seed if the seed itself rejects", async () => {
    const run = () => Promise.reject(new Error("no such region"));
    const report = await runCatchingEscapes(run, { seed: 7 }, new EventEmitter());
    expect(report).toMatchObject({ seed: 7, violations: [expect.stringContaining("such region")] });
  });

  it("fails only that seed if Node raises it after the seed has ended", async () => {
    const events = new EventEmitter();
    const leak = () => {
      setImmediate(() => events.emit("uncaughtException", new Error("late")));
      return Promise.resolve(PASSED);
    };
    const failed = await runCatchingEscapes(leak, { seed: 7 }, events);
    expect(failed.violations).toEqual([expect.stringMatching(/^escaped: Error: late/)]);
    expect(await runCatchingEscapes(() => Promise.resolve(PASSED), { seed: 8 }, events)).toEqual(
      PASSED,
    );
  });
});
