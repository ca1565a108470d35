// Deliberate bugs in the defence against wrong system clocks.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLOCK = "workloads/odgm/base/member-clock.ts";
const inPartition = testsOf("workloads/odgm/shards/raft/raft-clocks.test.ts");
const inQueue = testsOf("workloads/odgm/invoke/durable/queue.test.ts");
const inMst = testsOf("workloads/odgm/shards/mst/mst-clocks.test.ts");
const onTime = (how: string) =>
  inPartition(`objects end on time when the leader ${how} with a clock 86400000 ms ahead`);
const BOTH_WRITE = [0, 86_400_000].map((b) => {
  const errors = JSON.stringify({ a: 86_400_000, b });
  return inMst(`both replicas write, and objects end on time, after clock errors of ${errors}`);
});
const STORED_AHEAD = inQueue(
  "starts the calls that a clock stored while it was ahead, except those with a delay",
);
const inGrid = testsOf("test/simulation/odgm/grid.test.ts");
const SEEDS = inGrid(
  "a grid of whole shard groups stamps nothing in the future while the clock of a leader jumps",
);

/** Mutants of the member's clock and of the time of partitions. */
export const CLOCK_MUTANTS: readonly Mutant[] = [
  {
    id: "clock-step-followed",
    breaks: "a step of the system clock expires objects early",
    file: CLOCK,
    find: "return Math.floor(atMs + this.#offsetMs);",
    replace: "return wallMs;",
    killers: [onTime("steps"), SEEDS],
  },
  {
    id: "clock-of-peers-ignored",
    breaks: "a member that starts with a wrong clock keeps it",
    file: CLOCK,
    find: "> SAMPLE_ERROR_MS) this.#offsetMs = chosenMs;",
    replace: "< 0) this.#offsetMs = chosenMs;",
    killers: [onTime("restarts")],
  },
  {
    id: "clock-step-votes",
    breaks: "members whose clocks step together confirm the step",
    file: CLOCK,
    find: "if (this.#hasStepped) return { wallMs,",
    replace: "if (false) return { wallMs,",
    killers: [
      testsOf("workloads/odgm/base/member-clock.test.ts")(
        "a system clock that is 86400000 ms ahead is ignored and reported when 3 of 3 step",
      ),
    ],
  },
  {
    id: "clock-unchecked-stamps",
    breaks: "a new leader stamps entries before it has compared its clock",
    file: "workloads/odgm/raft/host.ts",
    find: 'let timeMs = clockProbes.timeFor("proposal");',
    replace: 'let timeMs = clockProbes.timeFor("loneProposal");',
    killers: [inPartition("a new leader stamps nothing before it has compared its clock")],
  },
  {
    id: "partition-time-stays-ahead",
    breaks: "objects do not end after a clock that was ahead is corrected",
    file: "workloads/odgm/shards/raft/raft-machine.ts",
    find: "        this.timeMs = Math.min(this.timeMs, timeMs);\n",
    replace: "",
    killers: [
      inPartition(
        'a partition\'s time is set back if new formats are allowed: {"hasCallFormat":true,"isLeft":false}',
      ),
    ],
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
  {
    id: "suspension-ignored",
    breaks: "a laptop that wakes stays behind by its sleep",
    file: CLOCK,
    find: "    this.#offsetMs += suspendedMs;\n",
    replace: "",
    killers: [
      testsOf("workloads/odgm/base/member-clock.test.ts")(
        "follows a laptop with 1 members that wakes, but no later step",
      ),
    ],
  },
  {
    id: "future-calls-not-sought",
    breaks: "a send that a wrong clock has stored waits for that time",
    file: "workloads/odgm/invoke/schedule/due-index.ts",
    find: "if (mayBeDueEarly(listed.id))",
    replace: "if (!mayBeDueEarly(listed.id))",
    killers: [STORED_AHEAD],
  },
  {
    id: "delayed-send-joins-early",
    breaks: "a send with a time in the future releases a delayed one",
    file: "workloads/core/grid/invocations/send-order.ts",
    find: "Math.min(prompt?.call.atMs ?? nowMs, nowMs)",
    replace: "(prompt?.call.atMs ?? nowMs)",
    killers: [STORED_AHEAD],
  },
  {
    id: "expiry-by-stamp",
    breaks: "a write with a stamp in the future deletes live entries",
    file: "workloads/core/grid/mst/hlc.ts",
    find: "{ expiredMs: nowMs, ",
    replace: "{ expiredMs: stampMs, ",
    killers: BOTH_WRITE,
  },
  {
    id: "cut-in-the-future",
    breaks: "promises of wrong clocks let a purge remove live objects",
    file: "workloads/core/grid/mst/replica.ts",
    find: "Math.min(acknowledged, timeOfMs(now.wallMs))",
    replace: "acknowledged",
    killers: BOTH_WRITE,
  },
  {
    id: "expiry-before-the-cut",
    breaks: "a new object is purged because the cut is in the future",
    file: "workloads/core/grid/mst/hlc.ts",
    find: "Math.max(nowMs, msOfTime(cut))",
    replace: "nowMs",
    killers: [inMst("an object ends late instead of early if the cut is in the future")],
  },
  {
    id: "unchecked-clock-promises",
    breaks: "an Mst replica that starts with a wrong clock stamps in the future",
    file: "workloads/odgm/shards/mst/mst-shard.ts",
    find: "this.#isLoaded && !this.#awaitsClock()",
    replace: "this.#isLoaded",
    killers: [inMst("a clock that awaits its check leaves no stamps in the future")],
  },
  {
    id: "merge-expires-by-stamp",
    breaks: "a merge with a stamp in the future deletes live entries",
    file: "workloads/odgm/shards/mst/mst-objects.ts",
    find: "automergeDocuments, latestMs)",
    replace: "automergeDocuments)",
    killers: [
      ...BOTH_WRITE,
      inGrid(
        "replicas that merge expire nothing early after one of them has written by a wrong clock",
      ),
    ],
  },
  {
    id: "session-time-stays-ahead",
    breaks: "keys do not expire after a clock that was ahead is corrected",
    file: "workloads/odgm/shards/raft/raft-machine.ts",
    find: "        this.sessions.rewind(timeMs);\n",
    replace: "",
    killers: [
      inPartition("keys expire again after a clock that was ahead is corrected, and none is lost"),
    ],
  },
];
