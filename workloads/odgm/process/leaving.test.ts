import { afterEach, expect, it, jest } from "@jest/globals";

import type { Member } from "../member/member.ts";
import { handOver } from "./leaving.ts";

afterEach(() => void jest.useRealTimers());

it.each([
  ["until it has ended", false, () => jest.advanceTimersToNextTimerAsync()],
  ["for a limited time", true, () => jest.runAllTimersAsync()],
])("a handover waits for a running method %s", async (_, goesOn, passTime) => {
  jest.useFakeTimers();
  const stats = { holding: 1 };
  const member = { groups: { stats: () => stats }, resign: () => (stats.holding = 0) };
  const calls = { isStaging: true };
  const onEnd = jest.fn();
  void handOver(member as unknown as Member, calls).then(onEnd);
  await jest.advanceTimersToNextTimerAsync();
  expect(onEnd).not.toHaveBeenCalled();
  calls.isStaging = goesOn;
  await passTime();
  expect(onEnd).toHaveBeenCalled();
});
