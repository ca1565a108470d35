// Deliberate bugs in how workflows combine waits and children, and in their interruptions.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";
import { story } from "./story.ts";

const stored = testsOf("workloads/core/grid/invocations/workflows.test.ts");
const composed = testsOf("workloads/sdk/classes/test-world/composition.test.ts");

/** Mutants of notices, concurrent waits and interruptions. */
export const COMPOSITION_MUTANTS: readonly Mutant[] = [
  {
    id: "end-not-announced",
    breaks: "A parent sleeps through the end of its child.",
    file: "workloads/core/grid/invocations/notices.ts",
    find: "if (send !== undefined) queueLater",
    replace: "if (false) queueLater",
    killers: [story("branches")],
  },
  {
    id: "notice-wakes-nothing",
    breaks: "A notice is stored, but its workflow stays suspended.",
    file: "workloads/core/grid/invocations/notices.ts",
    find: "wakes && ",
    replace: "false && ",
    killers: [story("branches")],
  },
  {
    id: "notice-before-suspension-missed",
    breaks: "A workflow sleeps through a notice that comes while it runs.",
    file: "workloads/core/grid/invocations/workflows.ts",
    find: " || hasNews",
    replace: "",
    killers: [
      stored(
        "a workflow of call format 3 is woken by a notice, also by one that comes before it has suspended",
      ),
    ],
  },
  {
    id: "later-event-wins",
    breaks: "Of two events that one attempt finds, the later one wins the race.",
    file: "workloads/sdk/classes/host/workflow/rests.ts",
    find: "rankOf(a) - rankOf(b)",
    replace: "rankOf(b) - rankOf(a)",
    killers: [story("branches")],
  },
  {
    id: "last-deadline-reported",
    breaks: "A workflow with several waits sleeps until the last deadline.",
    file: "workloads/sdk/classes/host/workflow/rests.ts",
    find: "Math.min(...deadlines)",
    replace: "Math.max(...deadlines)",
    killers: [story("branches")],
  },
  {
    id: "ended-workflow-awaits-child",
    breaks: "A workflow that has returned stays pending until its children end.",
    file: "workloads/sdk/classes/host/workflow/waker.ts",
    find: "!this.#parts.run.hasEnded || ",
    replace: "true || ",
    killers: [story("branches")],
  },
  {
    id: "timed-out-step-awaits-child",
    breaks: "A step's timeout does not end its wait for a child.",
    file: "workloads/sdk/classes/host/workflow/waker.ts",
    find: ' || states.includes("failed")',
    replace: "",
    killers: [story("branches")],
  },
  {
    id: "interruption-thrown-again",
    breaks: "A later attempt throws the interruption into the compensation.",
    file: "workloads/sdk/classes/host/workflow/interruption.ts",
    find: "journal.get(RECORD)?.json",
    replace: "undefined",
    killers: [story("interruptions")],
  },
  {
    id: "child-not-interrupted",
    breaks: "An interruption does not reach the awaited child.",
    file: "workloads/sdk/classes/host/workflow/concurrent-waits.ts",
    find: "if (journal.get(sent) !== undefined) return;",
    replace: "return;",
    killers: [story("interruptions")],
  },
  {
    id: "begun-task-interrupted",
    breaks: "A task that may have taken effect throws Interrupted.",
    file: "workloads/sdk/classes/host/workflow/concurrent-waits.ts",
    find: "isPending && isNew",
    replace: "isPending",
    killers: [
      composed(
        "an interruption refuses neither a step that may have run, nor the refund after a failure",
      ),
    ],
  },
  {
    id: "refund-interrupted",
    breaks: "An interruption refuses the compensation of another failure.",
    file: "workloads/sdk/classes/host/workflow/concurrent-waits.ts",
    find: "this.#hasFailed ||= hasFailed",
    replace: "this.#hasFailed ||= false",
    killers: [
      composed(
        "an interruption refuses neither a step that may have run, nor the refund after a failure",
      ),
    ],
  },
  {
    id: "loser-takes-interruption",
    breaks: "The loser of a race swallows the interruption.",
    file: "workloads/sdk/classes/host/workflow/interruption.ts",
    find: "epoch >= oldest",
    replace: "true",
    killers: [composed("an interruption passes a lost child while a newer child finishes")],
  },
  {
    id: "loser-swallows-interruption",
    breaks: "A branch that has lost a race and goes on swallows the interruption.",
    file: "workloads/sdk/classes/host/workflow/concurrent-waits.ts",
    find: "(isForked || this.#wasOvertaken) &&",
    replace: "false &&",
    killers: [story("losers")],
  },
  {
    id: "stopped-call-resumed",
    breaks: "A call that an interruption has stopped runs when the workflow resumes.",
    file: "workloads/sdk/classes/host/workflow/concurrent-waits.ts",
    find: "wasStopped ||",
    replace: "",
    killers: [
      composed(
        "an interruption reaches the method, although a lost branch goes on to a child, while the method awaits a step",
      ),
    ],
  },
];
