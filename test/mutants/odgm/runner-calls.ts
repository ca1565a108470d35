// Deliberate bugs in calls that carry their object, and that begin before the last write is synced.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const ATTEMPT = "workloads/odgm/invoke/runner-call.ts";
const UNSYNCED = "workloads/sdk/classes/host/unsynced.ts";
const inRoundTrip = testsOf("test/conformance/sdk/round-trip.test.ts");
const whileUnsynced = (test: string) => inRoundTrip(`while a write is not synced ${test}`);

/** Mutants on the member's side and on the runner's side of a call. */
export const RUNNER_CALL_MUTANTS: readonly Mutant[] = [
  {
    id: "answer-shows-unsynced-write",
    breaks: "a call that writes nothing answers with state that a crash can lose",
    file: "workloads/odgm/invoke/method-run.ts",
    find: "pipeline.isConfirmed && ",
    replace: "",
    killers: [whileUnsynced("later calls run, and no answer shows it")],
  },
  {
    id: "call-with-effects-runs-again",
    breaks: "a nested call is made twice after a raw write",
    file: ATTEMPT,
    find: "failure.status === status.ABORTED && isRepeatable",
    replace: "failure.status === status.ABORTED",
    killers: [
      inRoundTrip("a call fails after a raw write if it has called another object, and logs why"),
    ],
  },
  {
    id: "nested-call-shows-unsynced-write",
    breaks: "another object hears of a write that a crash can lose",
    file: UNSYNCED,
    find: "holdRequests(awaitSync);",
    replace: "holdRequests(() => Promise.resolve());",
    killers: [whileUnsynced("a nested call waits")],
  },
  {
    id: "any-class-runs-on-unsynced-state",
    breaks: "a fetch can show a write that a crash can lose",
    file: UNSYNCED,
    find: "call.carried?.isIsolated === true",
    replace: "true",
    killers: [whileUnsynced("a class that could reach the outside does not run")],
  },
];
