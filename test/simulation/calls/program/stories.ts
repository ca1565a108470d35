// Written plans, each aimed at one safeguard. A random seed stops meeting its fault when any timing
// of the programs changes. A story keeps its shape, and its seed draws only the shards and delays.
import type { Action, Call, Fault, InvokeAction, Plan, Request, StepAction } from "./plan.ts";

/** Ids are unique within a story. Even objects are of one class, and odd ones of the other. */
interface Story {
  readonly requests: readonly Request[];
  readonly faults?: readonly Fault[];
  readonly interleaves?: true;
  readonly syncMs?: number;
  readonly awaitsExpiry?: true;
  readonly startsAhead?: true;
  /** Gives a Basic class two members. */
  readonly hasPeer?: true;
}

const call = (id: number, object: number, ...body: Action[]): Call => ({
  id,
  object,
  isDurable: false,
  body,
});
const durable = (...parts: Parameters<typeof call>): Call => ({
  ...call(...parts),
  isDurable: true,
});
const at = (atMs: number, one: Call, key = `key-${one.id}`): Request => ({ atMs, call: one, key });
const invoke = (one: Call, ms = 0): InvokeAction => ({
  kind: "invoke",
  call: one,
  ms,
  isCaught: false,
  isStamped: false,
});
const send = (one: Call): Action => ({ kind: "send", call: one, ms: 0 });
const alarm = (one: Call): Action => ({ kind: "alarm", call: one, ms: 0 });
const all = (...branches: Action[]): Action => ({ kind: "all", branches });
const step = (id: number, failures = 0, ms = 2): StepAction => ({ kind: "step", id, ms, failures });
const fail = (id: number): Action => ({ kind: "fail", id });
const tick = (id: number, object: number): Action => ({ kind: "tick", id, object });
const SLEEP: Action = { kind: "sleep", ms: 150 };
const SELL: Action = { kind: "sell" };

/** The debit and the refund have the ids before and after that of the credit. */
function transfer(payer: number, credit: Call): Action {
  return {
    kind: "transfer",
    debit: call(credit.id - 1, payer),
    credit,
    refund: call(credit.id + 1, payer),
  };
}

function fault(kind: Fault["kind"], on: Fault["on"], id: number, more?: Partial<Fault>): Fault {
  return { kind, on, call: id, delayMs: 0, lastsMs: 20, hitsCaller: false, ...more };
}

const AT_CALLER = { hitsCaller: true };
const TWO_PAYMENTS = [at(0, durable(1, 0, SELL, step(2), step(3, 2))), at(40, call(4, 0, SELL))];

/** The stories, by name. */
export const STORIES: Readonly<Record<string, Story>> = {
  "shared-target": {
    requests: [0, 2, 4].map((object) =>
      at(0, call(object + 1, object, transfer(3, call(10 * object + 11, 1, SLEEP)))),
    ),
  },
  "mutual-calls": {
    requests: [
      at(0, call(1, 0, SLEEP, invoke(call(2, 1)))),
      at(0, call(3, 1, SLEEP, invoke(call(4, 0)))),
    ],
  },
  "cycle-through-a-retry": {
    requests: [
      at(0, call(1, 0, invoke(durable(2, 1, step(3, 1), invoke(call(4, 2)))))),
      at(20, call(5, 2, invoke(call(6, 0)))),
    ],
  },
  "cycle-beside-a-waiter": {
    requests: [
      at(0, durable(1, 1, step(2), SLEEP, SLEEP, invoke(call(3, 0)))),
      at(15, durable(4, 0, step(5), invoke(call(6, 1)))),
      at(30, call(7, 2, invoke(call(8, 0)))),
    ],
  },
  "crash-after-a-refund": {
    requests: [
      at(0, call(1, 1, SLEEP, invoke(call(2, 0)))),
      at(15, call(3, 0, transfer(3, call(5, 1)), SLEEP)),
    ],
    faults: [fault("kill-runner", "end", 6, AT_CALLER)],
  },
  "lost-answer": {
    requests: [at(0, call(1, 0, { ...invoke(call(3, 1)), isCaught: true }))],
    faults: [fault("kill-gateway", "end", 3)],
  },
  "cancelled-transfer": {
    requests: [at(0, durable(1, 0, step(2), step(3, 0, 400), transfer(3, call(5, 1))))],
    faults: [fault("cancel", "start", 1, { delayMs: 10 })],
  },
  "cancelled-child": {
    requests: [at(0, durable(1, 0, invoke(durable(2, 1, step(3, 2)))))],
    faults: [fault("cancel", "start", 2)],
  },
  "cancelled-child-without-hold": {
    requests: [at(0, durable(1, 0, invoke(durable(2, 1, step(3, 2)))))],
    faults: [fault("cancel", "start", 2)],
    interleaves: true,
  },
  "failure-after-a-refund": {
    requests: [at(0, durable(1, 0, transfer(3, call(5, 1, fail(7))), fail(8)))],
    interleaves: true,
  },
  "committed-call-back": {
    requests: [
      at(
        0,
        durable(1, 0, invoke(call(2, 1, SLEEP, { ...invoke(call(3, 0)), isCaught: true }, SLEEP))),
      ),
    ],
    faults: [
      fault("kill-member", "start", 2, AT_CALLER),
      fault("kill-runner", "end", 3, { ...AT_CALLER, delayMs: 15, lastsMs: 1_500 }),
    ],
    interleaves: true,
  },
  "one-key-on-three-objects": {
    requests: [0, 1, 2].map((object) =>
      at(0, call(object + 1, object, tick(object + 4, 3)), "key"),
    ),
  },
  "rerun-in-another-order": {
    requests: [
      at(
        0,
        call(
          1,
          0,
          all(...[1, 3, 5].map((object) => invoke(call(object + 1, object), 20))),
          invoke(call(7, 1)),
        ),
      ),
    ],
    faults: [fault("kill-runner", "start", 7, AT_CALLER)],
  },
  "second-payment": { requests: TWO_PAYMENTS },
  "interleaved-payment": { requests: TWO_PAYMENTS, interleaves: true },
  "moved-holder": {
    requests: [at(0, durable(1, 4, step(2), step(3, 4))), at(40, call(4, 4, tick(5, 1)))],
    faults: [fault("move", "start", 1)],
  },
  "send-into-a-move": {
    requests: [
      at(0, durable(1, 4, step(2), step(3, 3))),
      at(30, durable(4, 1, invoke(call(5, 4)))),
      at(90, call(6, 3, send(call(7, 4, invoke(call(8, 1)))))),
    ],
    faults: [fault("move", "start", 1)],
  },
  "failing-neighbour": { requests: [at(0, durable(1, 0, all(step(2, 0, 150), step(3, 1))))] },
  "retried-race": {
    requests: [
      at(0, durable(1, 0, { kind: "race", id: 2, branches: [step(3, 0, 150), step(4)] }, fail(5))),
    ],
  },
  "compensated-step": {
    requests: [at(0, durable(1, 0, { ...step(2, 1), isCaught: true }, fail(3)))],
  },
  "replaced-alarm": {
    // The second alarm must be set while the first waits for a retry. Members look for due alarms
    // once a second, so the objects cover different moments.
    requests: [150, 450, 750, 1_050].flatMap((atMs, object) => {
      const id = 10 * object;
      const first = durable(id + 2, object, step(id + 3), step(id + 4, 2));
      return [
        at(0, call(id + 1, object, alarm(first))),
        at(atMs, call(id + 5, object, alarm(durable(id + 6, object)))),
      ];
    }),
    interleaves: true,
  },
  "four-sends": {
    requests: [
      at(0, call(1, 0, send(durable(2, 1, fail(6))), ...[3, 4, 5].map((id) => send(call(id, 1))))),
    ],
    awaitsExpiry: true,
  },
  "outage-of-a-sender": {
    requests: [at(0, call(1, 0, send(call(2, 1))))],
    faults: [fault("outage", "start", 2, AT_CALLER)],
  },
  "clock-corrected-by-a-restart": {
    requests: [at(0, call(1, 0, send(call(2, 1, SLEEP)))), at(0, durable(3, 2, step(4, 2)))],
    faults: [fault("kill-member", "start", 2, AT_CALLER)],
    startsAhead: true,
  },
  "clock-step-before-an-alarm": {
    requests: [at(0, call(1, 0, { kind: "alarm", call: call(2, 0), ms: 1_500 }))],
    faults: [fault("clock-step", "end", 1, { delayMs: 50 })],
  },
  "restart-with-a-wrong-clock": {
    requests: [500, 600].map((atMs) =>
      at(atMs, call(1, 0, { kind: "alarm", call: call(2, 0), ms: 1_500 })),
    ),
    faults: [fault("clock-restart", "end", 1, { delayMs: 90 })],
    hasPeer: true,
  },
  "crash-in-a-pipeline": {
    requests: [at(0, call(1, 0, SLEEP)), at(15, call(2, 0, tick(3, 1)))],
    faults: [fault("kill-member", "end", 1, { delayMs: 3 })],
    syncMs: 60,
  },
  "refusal-in-a-pipeline": {
    requests: [
      at(0, call(1, 0, SLEEP, SELL)),
      { atMs: 15, call: call(2, 0, SELL), key: undefined },
    ],
    faults: [fault("kill-member", "end", 1, { delayMs: 5 })],
    syncMs: 60,
  },
  "write-during-a-send": {
    requests: [at(0, call(1, 0, send(call(2, 1, tick(3, 2), SLEEP))))],
    faults: [fault("direct-write", "start", 2)],
  },
};

/** The plan of a story. Every third seed runs on Raft. Throws for an unknown name. */
export function storyPlan(name: string, seed: number): Plan {
  const story = STORIES[name];
  if (story === undefined)
    throw new Error(`no story "${name}"; there are: ${Object.keys(STORIES).join(", ")}`);
  const { requests, faults = [], interleaves = false, awaitsExpiry = false, syncMs = 3 } = story;
  const isRaft = seed % 3 === 0;
  const cls = {
    shardType: isRaft ? "Raft" : "Basic",
    members: isRaft ? 3 : story.hasPeer === true ? 2 : 1,
    partitions: 1 + (seed % 2),
    holds: !interleaves,
    isIsolated: true,
  } as const;
  return {
    seed,
    isDev: false,
    classes: [cls, cls],
    syncMs,
    hasTinyLimits: false,
    awaitsExpiry,
    startsAhead: story.startsAhead === true,
    requests,
    faults,
  };
}
