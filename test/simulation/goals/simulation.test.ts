// Seeds replay exactly, and a few are well. Thousands: `npm run sim -- goals`.
import { expect, it } from "@jest/globals";

import { simulate } from "./suite.ts";

it("a seed replays exactly, and another one goes another way", async () => {
  const first = await simulate({ seed: 1 });
  expect(await simulate({ seed: 1 })).toEqual(first);
  expect((await simulate({ seed: 2 })).digest).not.toBe(first.digest);
});

it("keeps bounds, does not oscillate, and meets goals that can be met", async () => {
  const reports = await Promise.all(
    Array.from({ length: 12 }, (_, i) => simulate({ seed: i + 1 })),
  );
  expect(reports.flatMap(({ seed, violations }) => violations.map((v) => `${seed}: ${v}`))).toEqual(
    [],
  );
  const faults = new Set(reports.flatMap((report) => Object.keys(report.faults)));
  expect(faults).toContain("hot-object");
  expect(reports.every(({ writes }) => writes > 0)).toBe(true);
});
