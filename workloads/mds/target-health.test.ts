import { expect, it } from "@jest/globals";

import { isSkipped } from "./target-health.ts";

type Maps = Parameters<typeof isSkipped>[0];

/** `ready` is the status of each target's Ready condition by name, unchanged for one minute. */
function mapsWith(ready: Readonly<Record<string, string>>): Maps {
  const lastTransitionTime = new Date(Date.now() - 60_000).toISOString();
  const targets = Object.entries(ready).map(([name, status]) => ({
    metadata: { name },
    status: { conditions: [{ type: "Ready", status, lastTransitionTime }] },
  }));
  return { targets: () => targets } as unknown as Maps;
}

it.each([
  ["is ready", { a: "True", b: "True" }, false],
  ["is down", { a: "False", b: "True" }, true],
  ["is deleted", { b: "True" }, true],
  ["is down, like the other", { a: "False", b: "False" }, false],
  ["is deleted while the other is down", { b: "False" }, false],
  ["is deleted, like the other", {}, false],
])("whether a repair skips a target that %s", (_, ready, want) => {
  const copies = ["a", "b"].map((target) => ({ target, state: "Current" as const }));
  expect(isSkipped(mapsWith(ready), "a", copies)).toBe(want);
});
