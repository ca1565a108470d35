import { describe, expect, it } from "@jest/globals";

import { latestDue, nextDue, parseSchedule, timerDue } from "./schedule.ts";

const target = { function: "f" };

function at(text: string): number {
  return Date.parse(`${text}Z`);
}

describe("a schedule", () => {
  it.each([
    ["* * * * *", "2026-03-01T10:05:00", "2026-03-01T10:05:00"],
    ["*/15 * * * *", "2026-03-01T10:14:59", "2026-03-01T10:00:00"],
    ["30 2 * * *", "2026-03-01T02:29:59", "2026-02-28T02:30:00"],
    ["0 0 29 2 *", "2026-03-01T00:00:00", "2024-02-29T00:00:00"],
    ["0 9-17/4 * * mon-fri", "2026-03-01T12:00:00", "2026-02-27T17:00:00"],
    ["0 0 * * 7", "2026-03-05T00:00:00", "2026-03-01T00:00:00"],
    // Both days are restricted: either will do.
    ["0 0 13 * fri", "2026-03-12T00:00:00", "2026-03-06T00:00:00"],
    ["0 0 13 * fri", "2026-04-14T00:00:00", "2026-04-13T00:00:00"],
    ["5/20 0 1 JAN *", "2026-12-31T00:00:00", "2026-01-01T00:45:00"],
  ])("%s, asked at %s, was due at %s", (text, now, want) => {
    const schedule = parseSchedule(text);
    if (schedule === undefined) throw new Error("a schedule");
    expect(latestDue(schedule, 0, at(now))).toBe(at(want));
    expect(latestDue(schedule, at(want), at(now))).toBeUndefined();
  });

  it.each([
    ["*/15 * * * *", "2026-03-01T10:15:00", "2026-03-01T10:30:00"],
    ["30 2 * * *", "2026-03-01T02:30:00", "2026-03-02T02:30:00"],
    ["0 0 29 2 *", "2026-03-01T00:00:00", "2028-02-29T00:00:00"],
  ])("%s is due next after %s at %s", (text, after, want) => {
    const schedule = parseSchedule(text);
    if (schedule === undefined) throw new Error("a schedule");
    expect(nextDue(schedule, at(after))).toBe(at(want));
  });

  it.each([
    "60 * * * *",
    "* * * *",
    "* * * * * *",
    "5-1 * * * *",
    "*/0 * * * *",
    "a * * * *",
    "0 0 31 2 *",
    "1,,2 * * * *",
  ])("is not %s", (text) => {
    expect(parseSchedule(text)).toBeUndefined();
  });
});

describe("a timer with an interval", () => {
  it("is due once for all that were missed", () => {
    const timer = { name: "t", intervalSeconds: 10, target };
    expect(timerDue(timer, 5_000, 14_999)).toBeUndefined();
    expect(timerDue(timer, 5_000, 15_000)).toBe(15_000);
    expect(timerDue(timer, 5_000, 47_000)).toBe(45_000);
  });
});
