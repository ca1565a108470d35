// Deliberate bugs in events: which events a change causes, which ones an outbox keeps, and which is
// delivered next.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const EVENTS = "workloads/core/grid/events";
const inEvents = testsOf(`${EVENTS}/events.test.ts`);
const inQueue = testsOf(`${EVENTS}/queue.test.ts`);
const inRaft = testsOf("workloads/odgm/shards/raft/raft-events.test.ts");

/** Mutants of the creation and delivery of events. */
export const EVENTS_MUTANTS: readonly Mutant[] = [
  {
    id: "event-of-nothing",
    breaks: "an entry that was never there is said to be deleted",
    file: `${EVENTS}/changes.ts`,
    find: "for (const key of deleted) if (before.has(key)) changes.push",
    replace: "for (const key of deleted) changes.push",
    killers: [inEvents("what a write does to the entries deletes")],
  },
  {
    id: "event-depth-stands-still",
    breaks: "functions that start each other never end",
    file: `${EVENTS}/changes.ts`,
    find: "depth: depth + 1",
    replace: "depth",
    killers: [inEvents("an outbox takes one event for each entry and target that listens")],
  },
  {
    id: "event-overtakes",
    breaks: "a function hears of a later change of an object before an earlier one",
    file: `${EVENTS}/queue.ts`,
    find: "if (first === undefined || lane.isInFlight || lane.notBeforeMs > nowMs) continue;",
    replace: "if (first === undefined || lane.notBeforeMs > nowMs) continue;",
    killers: [
      inQueue(
        "a queue of events hands out one of each object and target at a time, in their order",
      ),
    ],
  },
  {
    id: "event-handed-out-again-at-once",
    breaks: "what was taken and is not on record yet is called again",
    file: `${EVENTS}/queue.ts`,
    find: "    if (this.unsettledIds.has(id)) return;\n",
    replace: "",
    killers: [inQueue("a queue of events knows an event until what became of it is on record")],
  },
  {
    id: "event-overtakes-its-backlog",
    breaks: "a new event is delivered before older ones that were left in the outbox",
    file: `${EVENTS}/cursors.ts`,
    find: "if (!this.behind.has(target) && this.pages",
    replace: "if (this.pages",
    killers: [
      testsOf(`${EVENTS}/cursors.test.ts`)(
        "delivers past a backlog, then all of it in order (rewind: false)",
      ),
    ],
  },
  {
    id: "dead-letter-lost",
    breaks: "an event that was given up cannot be read any more",
    file: `${EVENTS}/outbox.ts`,
    find: "      writer.set(eventRecord(number, EVENT_RECORD.dead, id), letter);\n",
    replace: "",
    killers: [
      inEvents(
        "an outbox forgets what was taken and keeps what was given up until that is forgotten",
      ),
    ],
  },
  {
    id: "timer-calls-again",
    breaks: "a timer calls once for each leader that saw it due",
    file: `${EVENTS}/outbox.ts`,
    find: ".varint() >= dueMs) return false;",
    replace: ".varint() > dueMs) return false;",
    killers: [inEvents("an outbox lets a timer call once for each time that it was due")],
  },
  {
    id: "events-lost-after-an-election",
    breaks: "a write that a new leader takes at once calls nothing",
    file: "workloads/odgm/shards/raft/raft-events.ts",
    find: '    if (role !== "leader") return;\n',
    replace: '    if (role !== "leader" || !group.isLeading) return;\n',
    killers: [
      inRaft(
        "a write to a Raft partition is judged by the rules that its leader knows, also by one that was just elected",
      ),
    ],
  },
  {
    id: "write-overtakes-its-rules",
    breaks: "a write calls nothing when a full log has refused the rules before it",
    file: "workloads/odgm/shards/raft/raft-events.ts",
    find: "    if (rules === undefined) {",
    replace: "    if (rules !== null) {",
    killers: [
      inRaft(
        "rules of events that a full log refuses keep back the writes behind them, which would call nothing",
      ),
    ],
  },
  {
    id: "rotten-event-keeps-back-the-others",
    breaks: "events of a partition are never handed out again after one of them has rotted",
    file: "workloads/odgm/shards/local-events.ts",
    find: "    if (!isOutboxItem(key) || !this.isDeliverer) return false;",
    replace: "    if (key.length > 0) return false;",
    killers: [
      testsOf("workloads/odgm/events/dispatcher.test.ts")(
        "a damaged event is dropped and reported, and the others are delivered",
      ),
    ],
  },
];
