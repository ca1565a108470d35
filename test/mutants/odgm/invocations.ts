// Deliberate bugs in stored invocations: which attempt counts, how long its result is kept, and
// which records it leaves.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";
import { LEASE_MUTANTS } from "./leases.ts";

const INVOCATIONS = "workloads/core/grid/invocations/state-machine.ts";
const RECORDS = "workloads/core/grid/invocations/records.ts";
const MOVING = "workloads/core/grid/invocations/moving.ts";
const MACHINE = "workloads/odgm/shards/raft/raft-machine.ts";
const inInvocations = testsOf("workloads/core/grid/invocations/state-machine.test.ts");
const inMachine = testsOf("workloads/odgm/shards/raft/raft-machine.test.ts");
const inDurable = testsOf("workloads/core/grid/invocations/durable-calls.test.ts");
const FENCE = "workloads/odgm/shards/raft/start-fence.ts";
const inMover = testsOf("workloads/odgm/moves/slot-mover.test.ts");
const inQueued = testsOf("workloads/odgm/shards/queued-calls.test.ts");
const QUEUED = "a queued call of a moving object";
const AGAIN = "an invocation that comes again";
const LEAVES = inMachine(
  "an invocation that is remembered leaves what it has written with its result, by the newest " +
    "attempt and token alone",
);

/** Mutants of workloads/core/grid/invocations and of the code that runs it. */
export const INVOCATION_MUTANTS: readonly Mutant[] = [
  ...LEASE_MUTANTS,
  {
    id: "any-attempt-ends-an-invocation",
    breaks: "a call that was given up long ago says what came of a later one",
    file: RECORDS,
    find: 'return existing?.state === "running" && existing.attempt === attempt;',
    replace: 'return existing?.state === "running";',
    killers: [
      inInvocations(
        `${AGAIN} begins again if it never ended, and the earlier attempt can no longer end it`,
      ),
    ],
  },
  {
    id: "result-expires-as-it-comes",
    breaks: "a repeated call runs again",
    file: RECORDS,
    find: "expiresAtMs: nowMs + existing.ttlMs,",
    replace: "expiresAtMs: nowMs,",
    killers: [inInvocations(`${AGAIN} is answered with the result that it had`)],
  },
  {
    id: "effects-of-a-stale-call",
    breaks: "a call that lost its turn changes the object behind the back of the newest one",
    file: MACHINE,
    find: "this.isStale(effects.token, place, state)",
    replace: 'place === ""',
    killers: [LEAVES],
  },
  {
    id: "effects-without-a-result",
    breaks: "what an earlier attempt has written counts beside what the newest one writes",
    file: MACHINE,
    find: "if (refused !== undefined) return",
    replace: 'if (refused?.kind === "held") return',
    killers: [LEAVES],
  },
  {
    id: "any-attempt-records-a-step",
    breaks: "an attempt that has timed out decides what a later one takes as done",
    file: INVOCATIONS,
    find: 'return call.state === "running" && call.attempt === attempt ? call : undefined;',
    replace: 'return call.state === "running" && attempt > 0 ? call : undefined;',
    killers: [inDurable("a step is recorded only by the latest attempt while it runs")],
  },
  {
    id: "steps-outlive-their-call",
    breaks: "a new call under an old id skips its payment",
    file: RECORDS,
    find: "if (call.durable !== undefined) deleteSteps(id, writer);",
    replace: 'if (id === "") deleteSteps(id, writer);',
    killers: [inDurable("a durable call leaves only an ordinary result when it ends")],
  },
  {
    id: "steps-move-before-the-cut-over",
    breaks: "the steps of a call that ends during a move stay at the target",
    file: MOVING,
    find: "return key[5] === KIND.waiting || isDurableRecord(key, value) ? { last: slot } : slot;",
    replace: "return slot;",
    killers: [
      inDurable("when its slot moves, a durable call is copied with its steps after the cut-over"),
    ],
  },
  {
    id: "moving-durable-call-is-deleted",
    breaks: "a call that starts during the cut-over of its slot is lost",
    file: MOVING,
    find: "if (stored !== undefined && isDurableInvocation(stored.value)) return;",
    replace: "if (stored === undefined) return;",
    killers: [
      inDurable("when its slot moves, a durable call stays at the source until it is forgotten"),
    ],
  },
  {
    id: "start-follows-a-proposed-cut-over",
    breaks: "a send that is queued just before the cut-over of its Raft slot is lost",
    file: FENCE,
    find: "this.#proposed.add(cutOver);",
    replace: "",
    killers: [inMover(`${QUEUED} arrives if it starts when the cut-over is proposed`)],
  },
  {
    id: "start-follows-an-applied-cut-over",
    breaks: "a send that starts before its Raft slot has arrived is lost",
    file: FENCE,
    find: "if (ledger.isOnItsWay(slot)) return true;",
    replace: "",
    killers: [inMover(`${QUEUED} arrives if it starts when the cut-over is applied`)],
  },
  {
    id: "basic-deletes-a-moving-call",
    breaks: "a send that starts before its Basic slot has arrived is lost",
    file: "workloads/odgm/shards/slots.ts",
    find: "      if (mark.isInTransit === true) return stillMoving(mark.partition);\n",
    replace: "",
    killers: [inQueued("a Basic shard keeps a queued call until the target of its slot serves")],
  },
  {
    id: "waiting-index-moves-before-the-cut-over",
    breaks: "an alarm that is postponed during a move fires at its old time",
    file: MOVING,
    find: "return key[5] === KIND.waiting || ",
    replace: "return ",
    killers: [
      inMover(
        `${QUEUED} is not started at the target if it was cancelled or postponed during the copy`,
      ),
    ],
  },
  {
    id: "moved-calls-stay-at-the-source",
    breaks: "an alarm fires at an old time when its slot has come back",
    file: "workloads/odgm/moves/slot-mover.ts",
    find: "await this.#deleteMovedCalls();",
    replace: "",
    killers: [inMover(`${QUEUED} does not stay at the source, to which its slot may return`)],
  },
];
