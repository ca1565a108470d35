// Deliberate bugs in how calls go on after an edit of their code.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";
import { story } from "./story.ts";

const outlined = testsOf("workloads/sdk/classes/host/workflow/outline.test.ts");
const replayed = testsOf("workloads/sdk/classes/host/workflow/replay.test.ts");
const versioned = testsOf("workloads/sdk/classes/host/steps/code-versions.test.ts");
const rolled = testsOf("test/conformance/sdk/rollout.test.ts");
const played = testsOf("workloads/sdk/classes/host/workflow/rules.test.ts");
const checked = testsOf("workloads/sdk/classes/host/workflow/check.test.ts");

/** Mutants of keys, replays, markers and the check at a deploy. */
export const EDITS_MUTANTS: readonly Mutant[] = [
  {
    id: "raw-argument-in-key",
    breaks: "Reordering the keys of an argument makes it another call.",
    file: "workloads/sdk/classes/host/nested/keys.ts",
    find: "undefined ? json : canonicalJson(json)",
    replace: "undefined ? json : json",
    killers: [story("edits")],
  },
  {
    id: "start-not-recorded",
    breaks: "A call whose record is lost runs again with a changed argument.",
    file: "workloads/sdk/classes/host/steps/call-records.ts",
    find: "!isGuarded ||",
    replace: "true ||",
    killers: [story("edits")],
  },
  {
    id: "durable-twin-admitted",
    breaks: "A durable method repeats a call whose argument has changed.",
    file: "workloads/sdk/classes/host/steps/history.ts",
    find: "(holds && !readYield(journal))",
    replace: "false",
    killers: [story("edits")],
  },
  {
    id: "renamed-step-skipped",
    breaks: "A renamed step counts as a removed and an added one, and runs again.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "if (added === undefined || isBeforeWait(now) || isReverted(now))",
    replace: "if (idleMs > 0)",
    killers: [story("edits")],
  },
  {
    id: "removed-step-parks",
    breaks: "The revert of an added step parks the workflows that have run it.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "effects.length > 0 ||",
    replace: "true ||",
    killers: [story("edits")],
  },
  {
    id: "skipped-record-answers",
    breaks: "A later task gets the result of a skipped one.",
    file: "workloads/sdk/classes/host/steps/steps.ts",
    find: "!this.replay.history.isSkippedAt(meant, this.replay.now.place)",
    replace: "true",
    killers: [replayed("accepted calls keep their own results from pay:1 a pay:1 ! to a pay:1")],
  },
  {
    id: "write-passes-as-readonly",
    breaks: "A call with a changed argument passes like an added readonly one.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "(one.task.isReadonly = isReadonly)",
    replace: "(one.task.isReadonly = true)",
    killers: [story("edits")],
  },
  {
    id: "passed-marker-true",
    breaks: "A marker sends a workflow that has passed it into the new code.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: ': "passed", task }',
    replace: ': "run", task }',
    killers: [story("edits")],
  },
  {
    id: "late-marker-false",
    breaks: "A marker that is added afterwards is false for a workflow that has its step.",
    file: "workloads/sdk/classes/host/workflow/markers.ts",
    find: "const hasStep = ",
    replace: "const hasStep = false && ",
    killers: [story("edits")],
  },
  {
    id: "accepted-call-repeated",
    breaks: "Accepting the code repeats a call whose argument has changed.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "  if (task.around !== undefined || !now.isBehind) return writesLike(now, task);",
    replace: '  if (task.label !== "") return [];',
    killers: [story("edits")],
  },
  {
    id: "late-child-blocks-branches",
    breaks: "A child that accepted code starts late stops the other branches.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "ruling = rules.decideBesideLate(now);",
    replace: "ruling = [];",
    killers: [story("edits")],
  },
  {
    id: "parked-early-beside-child",
    breaks: "A new call beside a stored child is parked before another branch has taken its twin.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "!now.late.size && isResting(held)",
    replace: "false",
    killers: [
      replayed(
        "beside a stored child, a branch that changes from _ pay:1 to _ pay:1 | pay:2 does not hang",
      ),
    ],
  },
  {
    id: "check-runs-step",
    breaks: "The check at a deploy runs the next step.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "throw this.#parts.run.abandon(new Replayed())",
    replace: "return",
    killers: [checked("does not run the step that an attempt would run next")],
  },
  {
    id: "mismatch-not-reported",
    breaks: "A leader does not report the workflows that a deploy would park.",
    file: "workloads/odgm/inspect/check/pass.ts",
    find: "this.#mismatches.set(id, { text, attempt });",
    replace: "",
    killers: [story("edits")],
  },
  {
    id: "moved-step-skipped",
    breaks: "A step that is renamed and moved behind a wait runs again.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "if (next === undefined) continue;",
    replace: "continue;",
    killers: [outlined('act("charge"); nap() becomes nap(); act("charge card"): may repeat')],
  },
  {
    id: "replaced-step-skipped",
    breaks: "A call repeats the effect of the step that it replaces.",
    file: "workloads/sdk/classes/host/workflow/outline.ts",
    find: " && gained.length === 0",
    replace: "",
    killers: [
      outlined('act("a"); cut(); call("pay") becomes call("pay"); cut(); call("pay"): has come to'),
    ],
  },
  {
    id: "removed-call-answers",
    breaks: "Accepted code gives a call the result of a removed, equal one.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "task.place > past.place",
    replace: "false",
    killers: [played("transcript equal-call-removed.txt")],
  },
  {
    id: "acceptance-outlasts-preview",
    breaks: "Accepted code runs a renamed step that its dry run has not shown.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "if (isNewResult && task.around === undefined)",
    replace: "if (false)",
    killers: [
      replayed(
        "an acceptance ends at the result of a resumed call, where its dry run says that it stops",
      ),
    ],
  },
  {
    id: "wait-without-hash",
    breaks: "A new memory limit parks a workflow that skips an ended sleep.",
    file: "workloads/sdk/classes/host/workflow/waker.ts",
    find: "renderCodeVersion(steps.journal)",
    replace: 'steps.journal.revision ?? ""',
    killers: [versioned("a workflow that skips an ended sleep goes on after a new memory limit")],
  },
  {
    id: "runner-without-hash",
    breaks: "A call waits for pods that differ only in their settings.",
    file: "workloads/sdk/serve.ts",
    find: "codeHash: runner?.codeHash",
    replace: "codeHash: undefined",
    killers: [rolled("a call moves to pods that have the same code")],
  },
  {
    id: "other-code-takes-call",
    breaks: "Old code finishes a call that new code has begun.",
    file: "workloads/sdk/classes/host/attempt.ts",
    find: "if (owner !== undefined) throw",
    replace: "if (false) throw",
    killers: [versioned("a durable method in a rollout stays on its code")],
  },
  {
    id: "first-writer-owns-call",
    breaks: "A call that has moved to other code returns to the first.",
    file: "workloads/sdk/classes/host/steps/code-versions.ts",
    find: ">= (latest.number ?? 0)",
    replace: "<= (latest.number ?? Infinity)",
    killers: [
      versioned(
        "a workflow in a rollout belongs to the later of two versions that have both recorded steps",
      ),
    ],
  },
  {
    id: "refused-connection-reused",
    breaks: "A call never reaches its code, because the pool has connections to other pods.",
    file: "workloads/platform/functions/pool.ts",
    find: "this.#pick(upstream, call.avoids)",
    replace: "this.#pick(upstream)",
    killers: [
      rolled("a call stays on its code, although all pooled connections lead to other code"),
    ],
  },
  {
    id: "first-twin-guessed",
    breaks: "Accepted code takes the first of several records that fit a call.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "!past || other ||",
    replace: "!past ||",
    killers: [played("transcript several-records.txt")],
  },
  {
    id: "first-call-guessed",
    breaks: "Accepted code gives a record to the first of several calls that fit it.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "one === task || !isTwin(one, past)",
    replace: "one !== undefined",
    killers: [played("transcript several-calls.txt")],
  },
  {
    id: "added-call-paired",
    breaks:
      "Accepted code takes an added call, or the one after a removed call, for a changed one.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "now.outline.hasOtherCount(past, task)",
    replace: "false",
    killers: [story("doubts")],
  },
  {
    id: "paired-record-repeated",
    breaks: "A call runs again after an added one has got its record.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "return rival && why.undecided(now, task, { run: [rival, task] });",
    replace: "return undefined;",
    killers: [played("transcript call-added-before.txt")],
  },
  {
    id: "equal-call-guessed",
    breaks: "Accepted code gives an added call the record of a later, equal one.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "same.length + early.length + now.named.length",
    replace: "same.length + now.named.length",
    killers: [played("transcript equal-call-added.txt")],
  },
  {
    id: "typo-runs-step",
    breaks: "A misspelt decision lets a renamed step run again.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "early.length + now.named.length",
    replace: "early.length",
    killers: [played("transcript renamed-step.txt")],
  },
  {
    id: "call-repeats-step",
    breaks: "A step that becomes a call behind a wait takes effect again.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "outline.mayReplace(past, task)",
    replace: "false",
    killers: [story("doubts")],
  },
  {
    id: "divergence-hidden",
    breaks: "Unchanged code on another path looks busy until its method times out.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: "!now.accepts && idleMs >=",
    replace: "false && idleMs >=",
    killers: [played("transcript other-path.txt")],
  },
  {
    id: "slow-branch-stays-parked",
    breaks: "Unchanged code that pauses in one branch is parked for good.",
    file: "workloads/sdk/classes/host/workflow/rules.ts",
    find: " * 4 ** history.divergences",
    replace: "",
    killers: [played("transcript slow-branch.txt")],
  },
];
