// Deliberate bugs in the records that a member stores for a call, and in the timing of its answer.
import type { Mutant } from "#hack/mutants/model.ts";

import { story } from "./story.ts";

/** Mutants of commits, dead letters, sends and receipts in the member. */
export const COMMITS_MUTANTS: readonly Mutant[] = [
  {
    id: "error-before-commit",
    breaks: "An error shows a write that a crash loses.",
    file: "workloads/odgm/invoke/method-run.ts",
    find: " && pipeline.isConfirmed",
    replace: "",
    killers: [story("refusal-in-a-pipeline")],
  },
  {
    id: "id-without-object",
    breaks: "One key on two objects of a partition is refused.",
    file: "workloads/core/grid/invocations/call-ids.ts",
    find: 'if (object === "") return key;',
    replace: "return key;",
    killers: [story("one-key-on-three-objects")],
  },
  {
    id: "unreached-steps-unreported",
    breaks: "A charge ends without a record or a letter.",
    file: "workloads/odgm/invoke/durable/letter-rules.ts",
    find: "report.unreached.length > 0",
    replace: "false",
    killers: [story("interleaved-payment")],
  },
  {
    id: "cancel-without-letter",
    breaks: "A cancelled call hides its finished steps.",
    file: "workloads/odgm/invoke/durable/durable-attempt.ts",
    find: "if (hasEffects) giveUp(",
    replace: "if (false) giveUp(",
    killers: [story("cancelled-transfer")],
  },
  {
    id: "sends-unnumbered",
    breaks: "The sends of one method are shuffled.",
    file: "workloads/odgm/invoke/sends/send-positions.ts",
    find: "Math.max(this.#last, stored) + 1",
    replace: "1",
    killers: [story("four-sends")],
  },
  {
    id: "receipt-outlived",
    breaks: "A send repeats after a long outage of its sender.",
    file: "workloads/odgm/invoke/sends/receipts.ts",
    find: 'return state === "finished";',
    replace: "return true;",
    killers: [story("outage-of-a-sender")],
  },
  {
    id: "receipt-kept-forever",
    breaks: "Receipts fill the disk.",
    file: "workloads/odgm/invoke/sends/receipts.ts",
    find: 'return state === "finished";',
    replace: "return false;",
    killers: [story("four-sends")],
  },
  {
    id: "expired-receipt-hidden",
    breaks: "A repeated send does not find its receipt.",
    file: "workloads/core/grid/invocations/records.ts",
    find: "isKept(invocation, nowMs) ? invocation",
    replace: "(invocation.expiresAtMs ?? Infinity) > nowMs ? invocation",
    killers: [
      {
        file: "workloads/core/grid/invocations/call-format.test.ts",
        test: "a receipt outlives its time until it is deleted",
      },
    ],
  },
  {
    id: "send-dies-of-a-write",
    breaks: "A direct write turns a send into a dead letter.",
    file: "workloads/odgm/invoke/inner/send.ts",
    find: " || PASSING_REASONS.has(code)",
    replace: "",
    killers: [story("write-during-a-send")],
  },
  {
    id: "predecessor-unchecked",
    breaks: "A call commits on the state of a failed predecessor.",
    file: "workloads/odgm/shards/raft/raft-machine.ts",
    find: "stored.term !== fence.after.term || stored.sequence !== fence.after.sequence",
    replace: "false",
    killers: [
      {
        file: "workloads/odgm/shards/leases.test.ts",
        test: "a Raft leader commits nothing on a failed predecessor, although the version fits",
      },
    ],
  },
  {
    id: "leadership-unconfirmed",
    breaks: "A deposed leader lets a method act on stale state.",
    file: "workloads/odgm/shards/raft/raft-leases.ts",
    find: "deposed ?? ",
    replace: "",
    killers: [
      {
        file: "workloads/odgm/shards/leases.test.ts",
        test: "a Raft leader neither confirms nor commits a lease of a term that it has lost",
      },
    ],
  },
  {
    id: "owner-unchecked",
    breaks: "A late duplicate runs after its receipt was deleted.",
    file: "workloads/odgm/invoke/sends/receipts.ts",
    find: "done(refusalFor(owner, state));",
    replace: "done();",
    killers: [
      {
        file: "workloads/odgm/invoke/sends/receipts.test.ts",
        test: "runs a send without a receipt only while its owner may be pending",
      },
    ],
  },
  {
    id: "used-key-commits",
    breaks: "A sealed or finished key commits again.",
    file: "workloads/core/grid/invocations/commits.ts",
    find: "command.keyed && refusalOfKey(command.keyed, reader, nowMs)",
    replace: "undefined",
    killers: [
      {
        file: "workloads/core/grid/invocations/call-format.test.ts",
        test: "a key is either sealed or committed",
      },
    ],
  },
];
