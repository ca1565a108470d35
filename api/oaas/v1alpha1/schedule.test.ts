import { describe, expect, it } from "@jest/globals";

import { isTimeZone, latestDue, nextDue, parseSchedule, timerDue } from "./schedule.ts";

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
    // If both day fields are restricted, a match of either one is enough.
    ["0 0 13 * fri", "2026-03-12T00:00:00", "2026-03-06T00:00:00"],
    ["0 0 13 * fri", "2026-04-14T00:00:00", "2026-04-13T00:00:00"],
    // A day field that begins with a star restricts together with the other one.
    ["0 3 */2 * 1", "2026-03-08T00:00:00", "2026-02-23T03:00:00"],
    ["*/90 0 ? * *", "2026-03-01T10:00:00", "2026-03-01T00:00:00"],
    ["@daily", "2026-03-01T10:00:00", "2026-03-01T00:00:00"],
    ["@weekly", "2026-03-07T10:00:00", "2026-03-01T00:00:00"],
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
    "@reboot",
  ])("is not %s", (text) => {
    expect(parseSchedule(text)).toBeUndefined();
  });
});

describe("a schedule in a time zone", () => {
  it.each([
    [
      "runs at the end of the skipped hour",
      "2026-03-28T12:00:00",
      "2026-03-29T01:00:00",
      "2026-03-30T00:30:00",
    ],
    [
      "runs once in the repeated hour",
      "2026-10-24T12:00:00",
      "2026-10-25T00:30:00",
      "2026-10-26T01:30:00",
    ],
  ])("%s", (_name, after, first, second) => {
    const schedule = parseSchedule("30 2 * * *", "Europe/Berlin");
    if (schedule === undefined) throw new Error("a schedule");
    expect(nextDue(schedule, at(after))).toBe(at(first));
    for (let ms = at(first); ms < at(second); ms += 20 * 60_000) {
      expect(nextDue(schedule, ms)).toBe(at(second));
      expect(latestDue(schedule, at(after), ms)).toBe(at(first));
    }
  });

  it("needs a zone of the database", () => {
    expect(["Asia/Kolkata", "UTC", "Mars/Olympus"].map(isTimeZone)).toEqual([true, true, false]);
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
