// Bugs in the defence against wrong system clocks.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLOCK = "workloads/odgm/base/member-clock.ts";
const inPartition = testsOf("workloads/odgm/shards/raft/raft-clocks.test.ts");
const ON_TIME = inPartition("objects end on time when the leader");
const SEEDS = testsOf("test/simulation/odgm/grid.test.ts")(
  "a grid of whole shard groups stamps nothing in the future",
);

/** The member's clock, and the time of partitions. */
export const CLOCK_MUTANTS: readonly Mutant[] = [
  {
    id: "clock-step-followed",
    breaks: "a step of the system clock expires objects early",
    file: CLOCK,
    find: "return Math.floor(atMs + this.#offsetMs);",
    replace: "return wallMs;",
    killers: [ON_TIME, SEEDS],
  },
  {
    id: "clock-of-peers-ignored",
    breaks: "a member that starts with a wrong clock keeps it",
    file: CLOCK,
    find: "> SAMPLE_ERROR_MS) this.#offsetMs = chosenMs;",
    replace: "< 0) this.#offsetMs = chosenMs;",
    killers: [ON_TIME],
  },
  {
    id: "clock-step-votes",
    breaks: "members whose clocks step together confirm the step",
    file: CLOCK,
    find: "if (!this.#isGuarded || this.#hasStepped) return undefined;",
    replace: "if (!this.#isGuarded) return undefined;",
    killers: [testsOf("workloads/odgm/base/member-clock.test.ts")("a system clock that is")],
  },
  {
    id: "clock-unchecked-stamps",
    breaks: "a new leader stamps entries before it has compared its clock",
    file: "workloads/odgm/raft/host.ts",
    find: "    if (mustWait) this.awaitingClock.add(replica);\n    else replica",
    replace: "    if (mustWait) this.awaitingClock.add(replica);\n    replica",
    killers: [inPartition("a new leader stamps nothing before it has compared its clock")],
  },
  {
    id: "partition-time-stays-ahead",
    breaks: "objects do not end after a clock that was ahead is corrected",
    file: "workloads/odgm/shards/raft/raft-machine.ts",
    find: "        this.timeMs = Math.min(this.timeMs, timeMs);\n",
    replace: "",
    killers: [inPartition("a partition's time is set back")],
  },
  {
    id: "skew-sample-kept",
    breaks: "the clock of an Mst replica that is switched off stops the writes of the other",
    file: "workloads/core/grid/mst/replica.ts",
    find: '    if (reason === "Lost" || reason === "Timeout") this.skew.forget(from);\n',
    replace: "",
    killers: [
      testsOf("workloads/core/grid/mst/group.test.ts")(
        "clocks of a member that is switched off stop no writes",
      ),
    ],
  },
];
