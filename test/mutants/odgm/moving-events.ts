// Deliberate bugs in how a slot move mirrors undelivered events.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const MACHINE = "workloads/odgm/shards/raft/raft-machine.ts";
const inMover = testsOf("workloads/odgm/moves/slot-mover.test.ts");
const MIRRORS = "a move that mirrors calls";
const QUEUE = inMover(
  `${MIRRORS} neither sends nor deletes a queue of events while the slots are closed`,
);

/** Mutants of events that are written, delivered or left behind during a move. */
export const MOVING_EVENT_MUTANTS: readonly Mutant[] = [
  {
    id: "new-event-not-mirrored",
    breaks: "an event that fires during the copy is lost",
    file: MACHINE,
    find: "appendForWrite(planned, at, this.recordWriter(state))",
    replace: "appendForWrite(planned, at, state)",
    killers: [QUEUE],
  },
  {
    id: "delivered-event-not-mirrored",
    breaks: "the target delivers the events that the source has delivered during the copy",
    file: MACHINE,
    find: "this.events.run(event, command, this.recordWriter(state))",
    replace: "this.events.run(event, command, state)",
    killers: [inMover(`${MIRRORS} does not move an event that was delivered during the copy`)],
  },
  {
    id: "source-delivers-moved-events",
    breaks: "source and target both deliver an event, out of order",
    file: "workloads/core/grid/moves/ledger.ts",
    find: '["cut-over", "activated"]',
    replace: '["cut-over"]',
    killers: [QUEUE],
  },
];
