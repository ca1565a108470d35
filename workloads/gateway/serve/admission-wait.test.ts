import { afterAll, expect, it } from "@jest/globals";

import { processIncoming } from "#workloads/platform/incoming/index.ts";

import type { Admission } from "../access/guard.ts";
import { AdmissionWait, SHED } from "./admission-wait.ts";

// Later test files of the same worker share the limits of the process.
const { bytesMax } = processIncoming.bodies;
afterAll(() => processIncoming.resize(bytesMax));

it("sheds bodies that wait for a slow issuer beyond the budget, and admits the others", async () => {
  processIncoming.resize(1_000);
  let decide: (admission: Admission) => void = () => undefined;
  const admission = new Promise<Admission>((resolve) => (decide = resolve));
  const told: Admission[] = [];
  const waits = Array.from({ length: 4 }, () => {
    const wait = new AdmissionWait(admission, (decided) => told.push(decided));
    wait.hold(new Uint8Array(280));
    return wait;
  });
  expect(told).toEqual([{ kind: "refused", fault: SHED }]);
  waits[3]?.cancel();
  decide({ kind: "open" });
  await admission;
  expect(told.map(({ kind }) => kind)).toEqual(["refused", "open", "open"]);
  expect(processIncoming.bodies.bytes).toBe(0);
});
