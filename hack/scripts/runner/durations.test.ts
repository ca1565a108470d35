import { expect, it } from "@jest/globals";

import { readDurations, withRecorded } from "./durations.ts";
import type { Entry } from "./record.ts";
import { listSuites } from "./suites.ts";
import { readTree } from "./tree.ts";

it("takes what the record has measured, keeps the rest, and drops suites that are gone", () => {
  const former = { seconds: 9, cpuSeconds: 8 };
  const record: Record<string, Entry> = {
    measured: { seconds: 1.2, cpuSeconds: 0.4 },
    "without-cpu": { seconds: 3 },
  };
  const durations = { measured: former, "without-cpu": former, "not-run": former, gone: former };
  const names = ["without-cpu", "new", "not-run", "measured"];
  expect(withRecorded(durations, names, (name) => record[name] ?? {})).toEqual({
    measured: { seconds: 2, cpuSeconds: 1 },
    "not-run": former,
    "without-cpu": former,
  });
});

it("plans every measured suite with its own duration", () => {
  const suites = listSuites(readTree().files, 1);
  const planned = Object.fromEntries(suites.map(({ name, seconds }) => [name, seconds]));
  const measured = Object.entries(readDurations()).map(([name, one]) => [name, one.seconds]);
  expect(planned).toMatchObject(Object.fromEntries(measured));
});
