// The plan of a seed with workflows. It takes the cluster and the faults from a random plan of
// calls, and ties each fault to an action of a workflow.
import { assert, type Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { generatePlan } from "./generate.ts";
import { OBJECTS, type Action, type Call, type Plan } from "./plan.ts";

/** A wait that ends only if time is skipped. It is longer than all outages of a seed. */
export const LONG_MS = 50 * 24 * 3_600_000;

/** A call of the workflow method. Its path names the workflows that lead to it, as in "3/4". */
export interface Flow {
  readonly id: number;
  readonly path: string;
  readonly object: number;
  readonly actions: readonly FlowAction[];
}

/** A `sleep`, or an `until` whose condition is that its signal has committed. */
export interface WaitAction {
  readonly kind: "sleep" | "until";
  readonly id: number;
  readonly ms: number;
  /** Whether the deadline is given as `at`, which each replay computes anew. */
  readonly isAbsolute: boolean;
  readonly signal?: Signal;
}

/**
 * An ordinary call by a client. It is made `delayMs` after the workflow has first come to its
 * `start` or to the `wait`, or else once all workflows are at `rest`.
 */
export interface Signal {
  readonly call: Call;
  readonly on: "start" | "wait" | "rest";
  readonly delayMs: number;
}

/** One statement of a workflow. A nested call or a send has the id of its target. */
export type FlowAction =
  | WaitAction
  | { readonly kind: "step"; readonly id: number; readonly failures: number }
  | { readonly kind: "invoke" | "send"; readonly id: number; readonly target: Call | Flow };

/** The plan of a seed with workflows. */
export interface FlowPlan extends Plan {
  /** The workflows that clients start. */
  readonly flows: readonly Flow[];
  /** Whether a deploy renames the steps that waiting workflows have passed. */
  readonly renames: boolean;
  /** Whether the first workflow's object moves to a new partition before it starts and at rest. */
  readonly splits: boolean;
}

const KINDS = ["step", "step", "sleep", "until", "until", "invoke", "send"] as const;
const DEPTH_MAX = 2;
/** Takes about six seconds, so a workflow suspends before the call has ended. */
const SLOW_BODY = Array.from({ length: 60 }, (): Action => ({ kind: "sleep", ms: 200 }));

/** The workflow and all that it starts. */
export function flowsOf(flow: Flow): readonly Flow[] {
  const targets = flow.actions.flatMap((action) => ("target" in action ? [action.target] : []));
  return [flow, ...targets.flatMap((target) => ("actions" in target ? flowsOf(target) : []))];
}

/** The calls of other methods that belong to an action: its target or its signal. */
export function plainCallsOf(action: FlowAction): readonly Call[] {
  if ("target" in action) return "actions" in action.target ? [] : [action.target];
  return "signal" in action ? [action.signal.call] : [];
}

/** Draws the plan of a seed. */
export function flowPlan(seed: number): FlowPlan {
  return new Generator(seededRng(Math.imul(seed, 0x85ebca6b))).plan(generatePlan(seed));
}

class Generator {
  readonly #rng: Rng;
  readonly #objects: readonly number[];
  #lastId = 0;

  constructor(rng: Rng) {
    this.#rng = rng;
    this.#objects = OBJECTS.slice(0, this.#pick([1, 2, 4]));
  }

  plan(base: Plan): FlowPlan {
    const flows = Array.from({ length: this.#pick([1, 2, 3]) }, () => this.#flow([]));
    const ids = flows
      .flatMap(flowsOf)
      .flatMap(({ actions }) => actions.flatMap((action) => [action, ...plainCallsOf(action)]))
      .map(({ id }) => id);
    return {
      ...base,
      hasWorkflows: true,
      startsAhead: false,
      requests: [],
      faults: base.faults.map((fault) => ({ ...fault, call: this.#pick(ids) })),
      flows,
      // A standalone member has no operator to deploy with.
      renames: !base.isDev && this.#pick([true, false]),
      splits: !base.isDev && this.#pick([true, false, false]),
    };
  }

  #flow(ancestors: readonly number[]): Flow {
    const id = ++this.#lastId;
    const object = this.#pick(this.#objects);
    const line = [...ancestors, id];
    const length = this.#pick(ancestors.length === 0 ? [3, 4, 5, 6] : [1, 2, 3]);
    const actions = Array.from({ length }, () => this.#action(object, line));
    return { id, path: line.join("/"), object, actions };
  }

  #action(object: number, line: readonly number[]): FlowAction {
    const kind = this.#pick(KINDS);
    if (kind === "invoke" || kind === "send") {
      const isFlow = line.length <= DEPTH_MAX && this.#pick([true, false, false]);
      const target = isFlow ? this.#flow(line) : this.#call();
      return { kind, id: target.id, target };
    }
    const id = ++this.#lastId;
    if (kind === "step") return { kind, id, failures: this.#pick([0, 0, 0, 1]) };
    const ms = this.#pick([0, 40, 400, 1_500, LONG_MS, kind === "until" ? LONG_MS : 40]);
    const wait = { kind, id, ms, isAbsolute: this.#pick([true, false]) };
    const on = this.#pick(["start", "wait", "wait", "wait", "rest", "never"]);
    if (kind === "sleep" || on === "never") return wait;
    const call = { id: ++this.#lastId, object, isDurable: false, body: [] };
    return { ...wait, signal: { call, on, delayMs: this.#pick([0, 0, 5, 30, 380]) } };
  }

  #call(): Call {
    const id = ++this.#lastId;
    const body = this.#rng.next() < 0.05 ? SLOW_BODY : [{ kind: "sleep", ms: 10 } as const];
    return { id, object: this.#pick(this.#objects), isDurable: this.#pick([true, false]), body };
  }

  #pick<const T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#rng.next() * choices.length)];
    assert(choice !== undefined, "there is a choice");
    return choice;
  }
}
