// Deliberate bugs in a replica's guarantees to the others: it respects its leader's lease, and
// keeps the same sessions and keys.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RAFT = "workloads/core/grid/raft";
const SHARD = "workloads/odgm/shards/raft";

/** Mutants of leader leases and of the order of sessions and keys. */
export const PROMISE_MUTANTS: readonly Mutant[] = [
  {
    id: "campaigns-within-a-lease",
    breaks: "a leader that is cut off reads by its lease while another one commits",
    file: `${RAFT}/election.ts`,
    find: "(core.term === 0 || !hasPromisedLease(core))",
    replace: "true",
    killers: [
      testsOf(`${RAFT}/group.test.ts`)(
        "lease reads delay the campaign of a follower that has declared its leader down",
      ),
    ],
  },
  {
    id: "running-follower-ignores-leases",
    breaks: "a restarted leader relies on a lease that its followers do not keep",
    file: `${SHARD}/raft-shard.ts`,
    find: "    if (settings.leaseReads) this.group.keepLeases();\n",
    replace: "",
    killers: [
      testsOf(`${SHARD}/lease-option.test.ts`)(
        "running followers keep leases once leaseReads is true",
      ),
    ],
  },
  {
    id: "future-key-keeps-later-ones",
    breaks: "a restarted replica executes a write that the others treat as repeated",
    file: `${RAFT}/sessions.ts`,
    find: "latestMs > this.nowMs ? this.nowMs + ttlMs : undefined",
    replace: "undefined",
    killers: [
      testsOf(`${RAFT}/sessions.test.ts`)(
        "forgets a key like a restarted table, behind records from a clock that was ahead",
      ),
    ],
  },
];
