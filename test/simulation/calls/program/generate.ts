// Draws the plan of a seed. Each seed uses a random subset of the actions and faults, so that rare
// combinations are dense in some seeds (A. Groce et al., "Swarm Testing", ISSTA 2012).
import { assert, type Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { Action, Call, ClassPlan, Fault, Plan, Request, StepAction } from "./plan.ts";
import { actionsOf, callsOf, CLASSES, FAULT_KINDS, OBJECTS } from "./plan.ts";

type Kind = Action["kind"];

const KINDS: readonly Kind[] = [
  "invoke",
  "invoke",
  "transfer",
  "all",
  "tick",
  "send",
  "send",
  "alarm",
  "step",
  "step",
  "race",
  "sell",
  "refuse",
  "fail",
];
const LEAF_KINDS: readonly Kind[] = ["sleep", "step", "race", "sell", "refuse", "fail", "hang"];
const DEPTH_MAX = 2;

/** The context in which an action is generated. */
interface Scope {
  readonly object: number;
  readonly isDurable: boolean;
  readonly depth: number;
  /** The objects that the call and its waiting ancestors hold. */
  readonly chain: readonly number[];
}

/** The plan of a seed. `requests` overrides the number of client calls. */
export function generatePlan(seed: number, requests?: number, isForUpgrade = false): Plan {
  return new Generator(seededRng(Math.imul(seed, 0x9e3779b1)), isForUpgrade).plan(seed, requests);
}

/** The same programs with an upgrade as their only fault, and with keys that a release accepts. */
export function asUpgrade(plan: Plan): Plan {
  const { on = "start", delayMs = 0, lastsMs = 100 } = plan.faults[0] ?? {};
  return {
    ...plan,
    isDev: false,
    startsAhead: false,
    requests: plan.requests.map((request, at) => ({ ...request, key: `key-${at}` })),
    faults: [{ kind: "upgrade", call: 1, on, delayMs, lastsMs, hitsCaller: false }],
  };
}

/** Leaves out the wrong clocks that docs/design/time.md lists among its limits. */
function withinClockLimits(plan: Plan): Plan {
  const { isDev, awaitsExpiry, requests, faults } = plan;
  const actions = requests
    .flatMap(({ call }) => callsOf(call))
    .flatMap(({ body }) => actionsOf(body));
  const hasDelays = actions.some(
    (one) => one.kind === "alarm" || (one.kind === "send" && one.ms > 0),
  );
  const count = (...kinds: Fault["kind"][]): number =>
    faults.filter(({ kind }) => kinds.includes(kind)).length;
  // `oaas dev` follows the system clock, and a member yields to a step that lasts for days.
  const mayJump = !isDev && count("outage") === 0;
  // A member that restarts with a wrong clock needs a peer that answers.
  const mayRestart = count("kill-member", "isolate", "pause", "lose-answers") === 0;
  const first = faults.find(({ kind }) => kind.startsWith("clock-"));
  return {
    ...plan,
    startsAhead: plan.startsAhead === true && !hasDelays && !awaitsExpiry,
    faults: faults.flatMap((fault): Fault[] => {
      if (!fault.kind.startsWith("clock-")) return [fault];
      if (fault !== first || !mayJump) return [];
      return [mayRestart ? fault : { ...fault, kind: "clock-step" }];
    }),
  };
}

class Generator {
  readonly #rng: Rng;
  readonly #kinds: readonly Kind[];
  readonly #objects: readonly number[];
  readonly #durableShare: number;
  /** Call format 1 keys nested calls by position, so they must keep their order in an upgrade. */
  readonly #invokePauseMs: number;
  #lastId = 0;

  constructor(rng: Rng, isForUpgrade: boolean) {
    this.#invokePauseMs = isForUpgrade ? 0 : 8;
    this.#rng = rng;
    this.#kinds = [
      this.#chance(0.04) ? "hang" : "sleep",
      ...KINDS.filter(() => this.#chance(0.45)),
    ];
    this.#objects = OBJECTS.slice(0, this.#pick([2, 3, 4, 6, 6]));
    this.#durableShare = this.#pick([0, 0.3, 0.6, 1]);
  }

  plan(seed: number, count = this.#pick<number>([2, 3, 4, 5])): Plan {
    const spreadMs = this.#pick([1, 20, 200]);
    const sharesKeys = this.#chance(0.3);
    const requests: Request[] = [];
    for (let index = 0; index < count; index += 1) {
      const call = this.#call(this.#pick(this.#objects), 0, []);
      const onObject = requests.filter((other) => other.call.object === call.object).length;
      const key = this.#chance(0.8) ? `key-${sharesKeys ? onObject : index}` : undefined;
      requests.push({ atMs: this.#below(spreadMs), call, key });
    }
    const calls = requests.flatMap(({ call }) => callsOf(call));
    const isDev = this.#chance(0.15);
    const plan = {
      seed,
      isDev,
      classes: CLASSES.map(() => this.#class(isDev)),
      syncMs: this.#pick([1, 3, 15]),
      hasTinyLimits: this.#chance(0.2),
      awaitsExpiry: this.#chance(0.05),
      requests,
      faults: this.#some([0, 0, 1, 1, 2, 3, 4], () => this.#fault(calls)).filter(
        ({ kind }) => !isDev || (kind !== "move" && kind !== "resign"),
      ),
    };
    return withinClockLimits({ ...plan, startsAhead: this.#chance(0.3) });
  }

  #class(isDev: boolean): ClassPlan {
    const isRaft = !isDev && this.#chance(0.2);
    const partitions = isDev ? 1 : this.#pick([1, 1, 2]);
    return {
      shardType: isRaft ? "Raft" : "Basic",
      members: isRaft ? 3 : this.#pick([1, partitions]),
      partitions,
      holds: this.#chance(0.8),
      isIsolated: this.#chance(0.5),
    };
  }

  #fault(calls: readonly Call[]): Fault {
    return {
      kind: this.#pick([...FAULT_KINDS, "kill-member"]),
      call: this.#pick(calls).id,
      on: this.#pick(["start", "end"]),
      delayMs: this.#below(this.#pick([1, 4, 12, 60])),
      lastsMs: this.#pick([20, 20, 300, 1_500]),
      hitsCaller: this.#chance(0.5),
    };
  }

  #call(object: number, depth: number, chain: readonly number[]): Call {
    const id = this.#id();
    const isDurable = this.#chance(this.#durableShare / (depth === 0 ? 1 : 2));
    const scope = { object, isDurable, depth, chain: [...chain, object] };
    const kinds = this.#kinds
      .filter((kind) => isDurable || (kind !== "step" && kind !== "race"))
      .filter((kind) => depth < DEPTH_MAX || LEAF_KINDS.includes(kind));
    const lengths = depth === 0 ? [1, 2, 2, 3] : [0, 0, 0, 1, 1, 2];
    const body = this.#some(lengths, () => this.#actions(this.#pick(kinds), scope)).flat();
    return { id, object, isDurable, body };
  }

  #actions(kind: Kind, scope: Scope): readonly Action[] {
    const free = this.#objects.filter((object) => !scope.chain.includes(object));
    switch (kind) {
      case "sleep":
        return [{ kind, ms: this.#pick([2, 10, 80]) }];
      case "sell":
      case "refuse":
        return [{ kind }];
      case "fail":
      case "hang":
        return [{ kind, id: this.#id() }];
      case "step":
        return [this.#step()];
      case "race": {
        const branches = this.#some([2], (): StepAction => ({
          kind: "step",
          id: this.#id(),
          ms: 40,
          failures: 0,
        }));
        return [{ kind, id: this.#id(), branches }];
      }
      case "all": {
        const branch = (): Action =>
          scope.isDurable && this.#chance(0.5) ? this.#step() : this.#invoke(scope, free);
        return [{ kind, branches: this.#some([2, 2, 3], branch) }];
      }
      case "invoke":
        return [this.#invoke(scope, free)];
      case "tick":
        return free.slice(-1).map((object) => ({ kind, id: this.#id(), object }));
      case "transfer":
        return free.length === 0 ? [] : [this.#transfer(scope, free)];
      case "alarm":
        return [{ kind, call: this.#call(scope.object, scope.depth + 1, []), ms: this.#below(60) }];
      case "send": {
        const target = this.#pick(this.#objects);
        return this.#some([1, 2, 3], () => {
          const call = this.#call(target, scope.depth + 1, []);
          return { kind, call, ms: this.#pick([0, 0, 0, 0, 50]) };
        });
      }
    }
  }

  #step(): StepAction {
    return {
      kind: "step",
      id: this.#id(),
      ms: this.#pick([2, 20, 150]),
      failures: this.#pick([0, 0, 1, 2]),
      ...this.#pick([{}, {}, {}, { isCaught: true }, { isCaught: true, attempts: 2 }]),
    };
  }

  #invoke({ depth, chain }: Scope, free: readonly number[]): Action {
    // A call back into the chain always fails, so it is caught: a durable call would retry for a
    // day.
    const isBack = free.length === 0 || this.#chance(0.03);
    return {
      kind: "invoke",
      call: this.#call(this.#pick(isBack ? chain : free), depth + 1, chain),
      ms: this.#pick([0, 0, this.#invokePauseMs]),
      isCaught: isBack || this.#chance(0.35),
      isStamped: this.#chance(0.08),
    };
  }

  #transfer({ depth, chain }: Scope, free: readonly number[]): Action {
    const payer = this.#pick(free);
    const entry = (): Call => ({ id: this.#id(), object: payer, isDurable: false, body: [] });
    const debit = entry();
    const credit = this.#call(this.#pick(free), depth + 1, chain);
    return { kind: "transfer", debit, credit, refund: entry() };
  }

  #id(): number {
    return ++this.#lastId;
  }

  #some<T>(counts: readonly number[], make: () => T): T[] {
    return Array.from({ length: this.#pick(counts) }, make);
  }

  #chance(share: number): boolean {
    return this.#rng.next() < share;
  }

  #below(limit: number): number {
    return Math.floor(this.#rng.next() * limit);
  }

  #pick<const T>(choices: readonly T[]): T {
    const choice = choices[this.#below(choices.length)];
    assert(choice !== undefined, "there is a choice");
    return choice;
  }
}
