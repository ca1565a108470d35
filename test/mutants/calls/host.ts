// Deliberate bugs in how a runner keys, awaits and records the requests of a method.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";
import { story } from "./story.ts";

const attempted = testsOf("workloads/sdk/classes/host/steps/attempts.test.ts");
const RAW_KEYS = testsOf("workloads/sdk/classes/host/nested/keys.test.ts")(
  "a key of call format 2 depends on the caller's class and object, and not on order",
);

/** Mutants of nested calls and steps in the runner. */
export const HOST_MUTANTS: readonly Mutant[] = [
  {
    id: "erased-result-thrown",
    breaks: "A payer refunds a credit that its erased payee has received.",
    file: "workloads/sdk/classes/host/nested/outcomes.ts",
    find: '  "ERASED",\n',
    replace: '  "ERASED", "RESULT_ERASED",\n',
    killers: [
      {
        file: "workloads/sdk/classes/host/nested/nested-calls.test.ts",
        test: "a durable call that meets an erased result is given up without its catch",
      },
    ],
  },
  {
    id: "refusal-unsealed",
    breaks: "A refused credit succeeds after its refund.",
    file: "workloads/sdk/classes/host/nested/nested-calls.ts",
    find: "seen.length === 0 ? undefined : this.#sealAll(seen)",
    replace: "undefined",
    killers: [story("crash-after-a-refund")],
  },
  {
    id: "unknown-outcome-thrown",
    breaks: "A method compensates a call that has committed.",
    file: "workloads/sdk/classes/host/nested/outcomes.ts",
    find: '? "passing" : "unknown"',
    replace: '? "failed" : "unknown"',
    killers: [story("lost-answer")],
  },
  {
    id: "raw-key-without-object",
    breaks: "In call format 2, two objects share the key of a nested call.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "ref.cls, ref.id, name, id]",
    replace: "ref.cls, name, id]",
    killers: [RAW_KEYS],
  },
  {
    id: "raw-key-without-class",
    breaks: "In call format 2, two classes share the key of a nested call.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "ref.cls, ref.id, name, id]",
    replace: "ref.id, name, id]",
    killers: [RAW_KEYS],
  },
  {
    id: "raw-keys-by-position",
    breaks: "In call format 2, concurrent nested calls get other keys in a rerun.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "count(call)",
    replace: 'count("")',
    killers: [RAW_KEYS],
  },
  {
    id: "key-without-object",
    breaks: "Two objects share the key of a nested call.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "ref.cls, ref.id, name, call.id]",
    replace: "ref.cls, name, call.id]",
    killers: [story("one-key-on-three-objects")],
  },
  {
    id: "key-without-class",
    breaks: "Two classes share the key of a nested call.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "ref.cls, ref.id, name, call.id]",
    replace: "ref.id, name, call.id]",
    killers: [story("one-key-on-three-objects")],
  },
  {
    id: "keys-by-position",
    breaks: "Concurrent nested calls get other keys in a rerun.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "count(equal)}",
    replace: 'count("")}',
    killers: [story("rerun-in-another-order")],
  },
  {
    id: "running-steps-dropped",
    breaks: "A step repeats because its neighbour has failed.",
    file: "workloads/sdk/classes/host/attempt.ts",
    find: "await steps?.drain();",
    replace: "",
    killers: [story("failing-neighbour")],
  },
  {
    id: "replay-unordered",
    breaks: "A race has another winner in a retry.",
    file: "workloads/sdk/classes/host/steps/delivery.ts",
    find: "other.number === number ? other.rank <= rank : other.number < number",
    replace: "true",
    killers: [story("retried-race")],
  },
  {
    id: "caught-failure-unrecorded",
    breaks: "A step succeeds after its compensation.",
    file: "workloads/sdk/classes/host/steps/failures.ts",
    find: "for (const failure of failures) await this.#record(failure);",
    replace: "",
    killers: [story("compensated-step")],
  },
  {
    id: "refunded-failure-withdrawn",
    breaks: "Without a hold, a credit succeeds after its refund.",
    file: "workloads/sdk/classes/host/steps/failures.ts",
    find: "isCompensated === true || ",
    replace: "",
    killers: [story("failure-after-a-refund")],
  },
  {
    id: "cancelled-child-retried",
    breaks: "Without a hold, a caller asks for a cancelled call for a day.",
    file: "workloads/sdk/classes/host/steps/failures.ts",
    find: 'outcomeOf(error) === "failed" ||',
    replace: '(holds && outcomeOf(error) === "failed") ||',
    killers: [story("cancelled-child-without-hold")],
  },
  {
    id: "begun-alarm-skipped",
    breaks: "A replaced alarm stops between its steps.",
    file: "workloads/sdk/classes/host/host.ts",
    find: "attempt.hasBegun &&",
    replace: "false &&",
    killers: [story("replaced-alarm")],
  },
  {
    id: "request-before-commit",
    breaks: "A nested call acts on a write that a crash loses.",
    file: "workloads/sdk/classes/host/unsynced.ts",
    find: "holdRequests(awaitSync);",
    replace: "void 0;",
    killers: [story("crash-in-a-pipeline")],
  },
  {
    id: "undone-step-retried",
    breaks: "With finalErrors, a step runs again after its refund.",
    file: "workloads/sdk/classes/host/steps/failures.ts",
    find: "this.#journal.hasFinalErrors || ",
    replace: "",
    killers: [
      attempted(
        "a failure with finalErrors and without a hold of a step is final if the catch has undone it and rethrows",
      ),
    ],
  },
  {
    id: "final-errors-not-stored",
    breaks: "A deploy takes finalErrors from a running call.",
    file: "workloads/sdk/classes/host/steps/journal.ts",
    find: "||= record.finalErrors === true",
    replace: "||= false",
    killers: [
      attempted(
        "a failure with finalErrors and without a hold is final in a call that has begun before a deploy removed the option",
      ),
    ],
  },
];
