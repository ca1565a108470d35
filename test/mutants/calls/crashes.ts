// Deliberate bugs in how the callers of a runner assign the blame for a lost process.
import type { Mutant } from "#hack/mutants/model.ts";

import { story } from "./story.ts";

/** Mutants of suspects and charges. */
export const CRASHES_MUTANTS: readonly Mutant[] = [
  {
    id: "bystander-charged",
    breaks: "A durable call loses an attempt to the crash of another call.",
    file: "workloads/odgm/invoke/durable/durable-attempt.ts",
    find: ' || crashVerdictOf(failure) === "spared"',
    replace: "",
    killers: [story("crashes")],
  },
  {
    id: "first-naming-charged",
    breaks: "One wrong trailer makes a dead letter of a healthy call.",
    file: "workloads/platform/functions/blame.ts",
    find: "crash.count > 1",
    replace: "crash.count > 0",
    killers: [
      {
        file: "workloads/platform/functions/suspects.test.ts",
        test: "a call is spared, charged and given up, with pauses that double up to an hour",
      },
    ],
  },
  {
    id: "culprit-never-refused",
    breaks: "A caller ends one process after another with the same input.",
    file: "workloads/platform/functions/suspects.ts",
    find: "mark.isTried || nowMs < mark.untilMs",
    replace: "false",
    killers: [story("crashes")],
  },
  {
    id: "silent-culprit-never-named",
    breaks: "A call whose process is killed is retried for days.",
    file: "workloads/platform/functions/suspects.ts",
    find: "trials >= LOST_TRIALS_MIN",
    replace: "false",
    killers: [story("crashes")],
  },
  {
    id: "delayed-caller-fails",
    breaks: "A method fails for good because its nested call waited behind a loop.",
    file: "workloads/sdk/classes/host/nested/crashes.ts",
    find: "return delayed.has(signal);",
    replace: "return false;",
    killers: [story("crashes")],
  },
];
