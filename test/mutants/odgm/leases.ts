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

/** Mutants of leases, holders and receipts. */
export const LEASE_MUTANTS: readonly Mutant[] = [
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
