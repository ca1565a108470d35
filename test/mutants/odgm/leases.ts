// Deliberate bugs in the conditions under which a method commits, and in the records that they
// read.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CORE = "workloads/core/grid/invocations";
const SHARDS = "workloads/odgm/shards";
const inLeases = testsOf(`${SHARDS}/leases.test.ts`);
const inRecords = testsOf(`${CORE}/call-format.test.ts`);
const DEPOSED = inLeases(
  "a Raft leader neither confirms nor commits a lease of a term that it has lost",
);
const inDecisions = testsOf(`${SHARDS}/raft/decided-keys.test.ts`);
const usedBy = (user: string) =>
  inLeases(
    `a key that a Raft leader has found unused commits nothing if ${user} has it, applied or not`,
  );

/** Mutants of leases, holders and receipts. */
export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    id: "decided-key-ignores-later-entries",
    breaks: "a key that was used after the leader's look runs twice",
    file: `${SHARDS}/raft/decided-keys.ts`,
    find: "hasNoRecord(command.keyed, recent) ? command.keyed : undefined",
    replace: "command.keyed",
    killers: [usedBy("a predecessor")],
  },
  {
    id: "decided-key-ignores-its-record",
    breaks: "a commit takes effect under a key that has a result",
    file: `${CORE}/commits.ts`,
    find: "isFree(id) && ",
    replace: "",
    killers: [usedBy("a seal")],
  },
  {
    id: "decided-key-ignores-the-unscoped-form",
    breaks: "a call that was queued under call format 1 also runs as a method",
    file: `${CORE}/commits.ts`,
    find: " && isFree(keyOfId(id))",
    replace: "",
    killers: [usedBy("a call under the key alone")],
  },
  {
    id: "decided-key-without-a-look",
    breaks: "the leader calls a key unused whose record is on disk",
    file: `${SHARDS}/raft/raft-invocations.ts`,
    find: "keyed && hasNoRecord(keyed, this.reader)",
    replace: "keyed",
    killers: [usedBy("a seal")],
  },
  {
    id: "decided-key-ignores-written-changes",
    breaks: "a replica misses a use of the key that has left its memory since the leader's look",
    file: "workloads/odgm/raft/state.ts",
    find: "index > this.durableIndex",
    replace: "index >= this.durableIndex",
    killers: [inDecisions("a replica looks on disk if the entry of the leader's look is there")],
  },
  {
    id: "decided-key-ignores-its-own-sends",
    breaks: "a result replaces a queued call, and leaves that call's index entry behind",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "if (storesOtherCalls(request)) newResult &&= decidedResultOf(request, state);",
    replace: "",
    killers: [inDecisions("a commit that queues a call under its own id ends like any other")],
  },
  {
    id: "lease-outlives-its-term",
    breaks: "a method commits on what it read before another leader's writes",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "if (fence.term !== term) return true;",
    replace: "",
    killers: [DEPOSED],
  },
  {
    id: "lease-ignores-its-predecessor",
    breaks: "a method commits on state that was never stored",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "return stored.term !== fence.after.term || stored.sequence !== fence.after.sequence;",
    replace: "return false;",
    killers: [
      inLeases("a Raft leader commits nothing on a failed predecessor, although the version fits"),
    ],
  },
  {
    id: "lease-needs-no-quorum",
    breaks: "a deposed leader pays from stale state",
    file: `${SHARDS}/raft/raft-leases.ts`,
    find: "deposed ?? ",
    replace: "",
    killers: [DEPOSED],
  },
  {
    id: "lease-is-evicted",
    breaks: "a busy partition discards the writes of a slow method",
    file: `${SHARDS}/basic/exclusive.ts`,
    find: "issued.isHeld?.() === true",
    replace: "false",
    killers: [inLeases("a lease on Basic stays valid while 11,000 other objects are called")],
  },
  {
    id: "any-attempt-releases-a-hold",
    breaks: "a second payment starts after the first has charged and crashed",
    file: `${CORE}/state-machine.ts`,
    find: " && existing.heldSince === command.attempt",
    replace: "",
    killers: [inRecords("a holder is released only by the attempt that made it one")],
  },
];
