// Deliberate bugs in sends, receipts and the scheduler of stored calls.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const INVOKE = "workloads/odgm/invoke";
const inQueue = testsOf(`${INVOKE}/durable/queue.test.ts`);
const inReceipts = testsOf(`${INVOKE}/sends/receipts.test.ts`);

/** Mutants of the code that delivers sends once and in order, and that schedules stored calls. */
export const SEND_MUTANTS: readonly Mutant[] = [
  {
    id: "send-position-forgotten",
    breaks: "the sends of a new leader overtake the stored ones",
    file: `${INVOKE}/sends/send-positions.ts`,
    find: "Math.max(this.#last, stored) + 1",
    replace: "this.#last + 1",
    killers: [
      inQueue("keeps the order of sends through a retry, a restart and a clock that is set back"),
    ],
  },
  {
    id: "send-receipt-deleted-unasked",
    breaks: "a send runs twice after an outage of its sender",
    file: `${INVOKE}/sends/receipts.ts`,
    find: 'return state === "finished";',
    replace: 'return state !== "pending";',
    killers: [inReceipts("deletes an expired receipt only if its owner has finished")],
  },
  {
    id: "send-receipt-deleted-during-check",
    breaks: "a duplicate meets neither a receipt nor a finished owner",
    file: `${INVOKE}/sends/receipts.ts`,
    find: "    if (this.#checks.has(owner)) return false;\n",
    replace: "",
    killers: [inReceipts("keeps a receipt while a duplicate awaits an older answer")],
  },
  {
    id: "send-holder-waits-in-lane",
    breaks: "the retry of a holder waits for the calls that wait for it",
    file: `${INVOKE}/schedule/due-call.ts`,
    find: '{ kind: "resumed", ...WITHOUT_TURN }',
    replace: '{ kind: "resumed", ...inTurn }',
    killers: [inQueue("starts nothing on a held object but the retry of its holder")],
  },
];
