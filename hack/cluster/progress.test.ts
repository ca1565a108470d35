import { afterEach, expect, it, jest } from "@jest/globals";

import { withProgress } from "./progress.ts";

afterEach(() => {
  jest.useRealTimers();
});

it.each(["resolve", "reject"] as const)("prints every 15 s until the work does %s", async (end) => {
  jest.useFakeTimers();
  const lines: string[] = [];
  let finish = (): void => undefined;
  const work = new Promise<void>((resolve, reject) => {
    finish = end === "resolve" ? resolve : () => reject(new Error("failed"));
  });
  const running = withProgress(
    (line) => void lines.push(line),
    "building",
    () => work,
  );
  jest.advanceTimersByTime(40_000);
  finish();
  const [result] = await Promise.allSettled([running]);
  jest.advanceTimersByTime(40_000);
  expect(result.status).toBe(end === "resolve" ? "fulfilled" : "rejected");
  expect(lines).toEqual(["building: 15 s", "building: 30 s"]);
});
