// Deliberate bugs in slot moves: in the state that source and target keep, and in the copied data.
import type { Killer, Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const MOVES = "workloads/core/grid/moves";
const LEDGER = `${MOVES}/ledger.ts`;
const COPY = `${MOVES}/copy.ts`;
const MOVER = "workloads/odgm/moves/slot-mover.ts";
const inMoves = testsOf(`${MOVES}/moves.test.ts`);
const inMover = testsOf("workloads/odgm/moves/slot-mover.test.ts");
const REOPENS = "serves the slots again if the leader changes after the cut-over";
const FULL = "serves the slots again if the target is full after the cut-over and the leader";
const ORDER: Killer = inMoves("a ledger takes parts of the newest attempt only, in their order");
const AGAIN: Killer = inMoves("a move of slots sends again what is written behind the copy");

/** Mutants of workloads/core/grid/moves and of the checks on which member may run a move. */
export const MOVES_MUTANTS: readonly Mutant[] = [
  {
    id: "slots-served-without-all-parts",
    breaks: "the target serves slots of which the newest parts never came",
    file: LEDGER,
    find: "if (move?.chain !== chain || move.parts !== parts) return undefined;",
    replace: "if (move?.chain !== chain) return undefined;",
    killers: [ORDER],
  },
  {
    id: "slots-served-after-they-were-given-up",
    breaks: "two partitions serve one object",
    file: LEDGER,
    find: "    this.mark(move.spans, GONE, move.to);\n",
    replace: "",
    killers: [inMoves("a ledger is the same after it was kept")],
  },
  {
    id: "older-copy-goes-on",
    breaks: "a leader that was deposed mixes its parts into the newest copy",
    file: LEDGER,
    find: '    if (known !== undefined && chain < known.chain) return "superseded";\n',
    replace: "",
    killers: [ORDER],
  },
  {
    id: "late-attempt-gives-slots-up",
    breaks: "slots are given up by an attempt of which the target holds nothing",
    file: LEDGER,
    find: "    if (move?.chain !== chain) return false;",
    replace: "    if (move === undefined) return false;",
    killers: [inMoves("a ledger gives nothing up for an attempt that is not the newest")],
  },
  {
    id: "changes-behind-the-copy-dropped",
    breaks: "what was written while slots were copied is not there afterwards",
    file: COPY,
    find: "    for (const object of this.changedIds) this.resendIds.push(object);\n",
    replace: "",
    killers: [AGAIN],
  },
  {
    id: "remembered-requests-stay-behind",
    breaks: "a request that is sent again at the new owner is carried out again",
    file: COPY,
    find: "    for (const key of this.changedKeys) this.resendKeys.push(key);\n",
    replace: "",
    killers: [AGAIN],
  },
  {
    id: "deletions-not-mirrored",
    breaks: "an alarm that was cancelled during the copy fires at the target",
    file: COPY,
    find: "      else if (this.isMirrored(key[5])) builder.putOrRemove(key, undefined);\n",
    replace: "",
    killers: [inMover("a move that mirrors calls sends only the last changes after the cut-over")],
  },
  {
    id: "earlier-attempt-not-swept",
    breaks: "an alarm that was cancelled between two attempts fires at the target",
    file: MOVER,
    find: "    if (isMirrored) await this.#sweepTarget();\n",
    replace: "",
    killers: [inMover(`a move that mirrors calls ${REOPENS}`)],
  },
  {
    id: "copy-repeated-with-closed-slots",
    breaks: "after a leader change, callers wait until the whole partition is copied again",
    file: MOVER,
    find: "    if (isCutOver && isMirrored) await this.#reopen();\n",
    replace: "",
    killers: [inMover(`a move that mirrors calls ${REOPENS}`)],
  },
  {
    id: "reopened-while-the-target-serves",
    breaks: "two partitions serve one object",
    file: MOVER,
    find: "    await this.#sendPart([]);\n",
    replace: "    if (isCutOver) await this.#reopen();\n    await this.#sendPart([]);\n",
    killers: [inMover("a move that mirrors calls is not reopened once the target serves")],
  },
  {
    id: "events-not-swept",
    breaks: "an event that was delivered or cancelled between two attempts returns at the target",
    file: "workloads/odgm/shards/slots.ts",
    find: "ranges: callRanges,",
    replace: "ranges: (shard) => callRanges(shard).slice(1),",
    killers: [
      inMover(
        "a move that mirrors calls does not bring back an event that the source has delivered after reopening",
      ),
    ],
  },
  {
    id: "slots-closed-while-the-target-is-full",
    breaks: "callers wait until the target's disk has room",
    file: MOVER,
    find: "isMirrored ? this.#sendLastOrReopen(copy) : this.#sendLast(copy)",
    replace: "this.#sendLast(copy)",
    killers: [inMover(`a move that mirrors calls ${FULL} stays`)],
  },
  {
    id: "full-target-cannot-be-fenced",
    breaks: "after a leader change, callers wait until the target's disk has room",
    file: "workloads/odgm/moves/move-target.ts",
    find: " && command.changes.length > 0",
    replace: "",
    killers: [inMover(`a move that mirrors calls ${FULL} changes`)],
  },
  {
    id: "late-sweep-applied",
    breaks: "a delayed command deletes calls that the copy has brought",
    file: `${MOVES}/machine.ts`,
    find: " || move.parts !== 1)",
    replace: ")",
    killers: [
      inMoves("a sweep deletes the moving slots' records in batches, and only before part 2"),
    ],
  },
  {
    id: "events-stay-behind",
    breaks: "what waited to be handed out when its slot moved is never handed out",
    file: "workloads/odgm/shards/raft/raft-records.ts",
    find: "      return slotOfEvent(xxh3, value);\n",
    replace: "      return undefined;\n",
    killers: [inMover("slots move without loss whichever member is killed, seed 1")],
  },
  {
    id: "event-before-those-that-came",
    breaks:
      "a function hears of a change at the new partition before it hears of those at the old one",
    file: "workloads/core/grid/events/outbox.ts",
    find: "    const order = this.orderBase + at.index;\n",
    replace: "    const order = at.index;\n",
    killers: [
      testsOf("workloads/core/grid/events/events.test.ts")(
        "an outbox puts what happens behind what has come with its slot, also after a restart",
      ),
    ],
  },
  {
    id: "wipe-misses-own-part",
    breaks: "a wipe misses the records that its own part has written before it",
    file: `${MOVES}/object-scan.ts`,
    find: "if (!isAbove) return [];",
    replace: "",
    killers: [
      testsOf(`${MOVES}/object-scan.test.ts`)(
        "a part replaces and counts its objects, in any order and among others of any size",
      ),
    ],
  },
  {
    id: "moves-logged-for-the-release-before",
    breaks: "a member of the release before finds a command that it cannot read",
    file: "workloads/odgm/shards/raft/move-levels.ts",
    find: "if (group.level < COMMAND_LEVELS.move)",
    replace: "if (group.level < 0)",
    killers: [inMover("slots do not move while a replica is of a release that cannot read it")],
  },
  {
    id: "one-replica-speaks-for-all",
    breaks: "slots are cut over although a replica of their new partition has not copied them",
    file: "controllers/odgm-collection/plan/slots.ts",
    find: "  return Math.min(...reported);",
    replace: "  return Math.max(...reported);",
    killers: [
      testsOf("controllers/odgm-collection/plan/slots.test.ts")(
        "slots of added partitions of Mst advance with the slowest replica, first of the target and then of the source",
      ),
    ],
  },
];
