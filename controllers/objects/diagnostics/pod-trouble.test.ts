import { expect, it } from "@jest/globals";

import { lastingCrash } from "./pod-trouble.ts";

const at = (seconds: number): string => new Date(Date.UTC(2030, 0, 1, 0, 0, seconds)).toISOString();
const LOOP = { ready: "False", restartCount: 4, startedAt: at(150), state: {}, want: true };

it.each([
  { ...LOOP, name: "a pod in back-off", state: { waiting: { reason: "CrashLoopBackOff" } } },
  { ...LOOP, name: "a pod during its next attempt", state: { running: {} } },
  { ...LOOP, name: "a pod that is ready again", ready: "True", want: undefined },
  { ...LOOP, name: "a pod within the deadline", startedAt: at(70), want: undefined },
  { ...LOOP, name: "a pod that ended with its node", startedAt: at(-900), want: undefined },
  { ...LOOP, name: "a first crash after a long wait", restartCount: 0, want: undefined },
])("the crash lasts for $name: $want", ({ ready, restartCount, startedAt, state, want }) => {
  const lastState = { terminated: { exitCode: 1, startedAt, finishedAt: at(600) } };
  const container = { name: "odgm", image: "odgm:1", imageID: "", ready: ready === "True" };
  const status = {
    conditions: [{ type: "Ready", status: ready, lastTransitionTime: at(0) }],
    containerStatuses: [{ ...container, restartCount, state, lastState }],
  };
  expect(lastingCrash({ status })?.isLasting).toBe(want);
});
