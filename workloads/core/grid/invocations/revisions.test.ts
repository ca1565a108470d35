import { expect, it } from "@jest/globals";

import { isDue } from "./due.ts";
import type { Invocation } from "./invocation.ts";
import { planRevision } from "./revisions.ts";

const PARKED_AT_MS = 100_000;

function parked(serving: string, ...runs: readonly string[]): Invocation {
  return {
    state: "queued",
    attempt: 9,
    atMs: PARKED_AT_MS + 6 * 3_600_000,
    durable: { acceptedAtMs: 0 },
    lastError: { atMs: PARKED_AT_MS },
    revision: runs.reduce((revision, ran) => planRevision({ revision }, serving, ran), ""),
  } as Invocation;
}

it.each([
  ["the code stays", parked("new", "new"), "new", 3_600_000, false],
  ["the rollout lasts", parked("new,old", "new"), "new,old", 3_600_000, false],
  ["an older runner has parked it", parked("old", ""), "old", 3_600_000, false],
  ["the code is reverted", parked("new", "new"), "old", 0, true],
  ["the pod has missed a deploy and its revert", parked("old", "new"), "old", 5_000, true],
  ["the news of a deploy may be on its way", parked("old", "new"), "old", 4_999, false],
  ["that news is very late", parked("old", "new", "new", "new"), "old", 19_999, false],
  ["that news has arrived", parked("old", "new"), "new", 3_600_000, false],
  ["a fix has followed", parked("old", "new"), "fix", 0, true],
  ["the clock was set back", parked("old", "new"), "old", -30_000, true],
])("decides whether a parked call is due when %s", (_, call, serving, afterMs, want) => {
  expect(isDue(call, PARKED_AT_MS + afterMs, serving)).toBe(want);
});
