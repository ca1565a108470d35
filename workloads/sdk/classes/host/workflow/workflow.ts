// The waits and sends of one attempt of a workflow. Both are tasks with a record, like steps. A
// wait that is not over abandons the run, so its promise never settles and no `catch` or `finally`
// runs. The member then suspends the call, and a later attempt replays the method up to that wait.
import { clearTimeout, setTimeout } from "node:timers";
import { setImmediate } from "node:timers/promises";

import { stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";
import type { Suspension, WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";
import { WAIT_MS_MAX } from "#api/workload/oaas/calls/workflows.ts";
import { EFFECT_BYTES_MAX, EFFECT_TOO_LARGE } from "#api/workload/oaas/calls/write-limits.ts";

import type { Condition, WorkflowBinding } from "../../api/binding.ts";
import { delayOf, Later, type When } from "../../api/deferred-effects.ts";
import type { ObjectRef } from "../../api/object-ref.ts";
import { isOaaSError, OaaSError } from "../../errors.ts";
import { batchBytes } from "../../state/write-size.ts";
import { messageOf } from "../error-codec.ts";
import { refusalOfTarget, type MethodCall } from "../method-call.ts";
import { argumentOf, uuidOf } from "../nested/keys.ts";
import { shielded, type Run } from "../run.ts";
import { assertStep } from "../steps/options.ts";
import type { Steps } from "../steps/steps.ts";
import type { Task, TaskGate } from "../steps/task.ts";
import { Markers } from "./markers.ts";
import type { Replay } from "./replay.ts";
import { watchingStored } from "./stored-calls.ts";

/** A workflow suspends when it has awaited nothing but stored calls for this long. */
const PATIENCE_MS = 1_000;
const NO_TIME = { atMs: 0, afterMs: 0, version: 0 };

/** Ends a run at a wait. */
export class Suspended extends Error {
  readonly suspension: Suspension;

  constructor(suspension: Suspension) {
    super(`the workflow waits for ${suspension.name}`);
    this.suspension = suspension;
  }
}

/** Runs a readonly method on the newest state of the workflow's object. */
export type CheckCondition = (
  condition: Condition,
) => Promise<{ readonly value: unknown; readonly version: bigint }>;

/** The parts of an attempt that a workflow builds on. */
export interface WorkflowParts {
  readonly run: Run;
  readonly steps: Steps;
  readonly terms: WorkflowTerms;
  readonly check: CheckCondition;
}

/** One attempt of a workflow. */
export class Workflow implements WorkflowBinding, TaskGate {
  readonly replay: Replay;
  readonly #what: MethodCall;
  readonly #parts: WorkflowParts;
  readonly #markers: Markers;
  /** The steps and nested calls that the method has asked for, and that have not settled. */
  #requests = 0;
  /** Whether one of those has settled while others were open, as in Promise.race. */
  #hasLeftRequests = false;
  /** The label of the wait that has not settled. */
  #waiting: string | undefined;
  /** The tasks whose effect is running, and whether each is a call that its target has stored. */
  readonly #effects = new Map<Task, boolean>();
  /** Set while all of those are stored calls. */
  #patience: NodeJS.Timeout | undefined;
  /** Settles when the latest send is stored. Each send awaits the one before it. */
  #lastSend: Promise<unknown> = Promise.resolve();

  constructor(what: MethodCall, parts: WorkflowParts) {
    this.#what = what;
    this.#parts = parts;
    this.replay = parts.steps.replay;
    this.#markers = new Markers(parts.steps);
  }

  /** Makes a step or a nested call, which must not overlap with a wait. */
  async request<T>(start: () => Promise<T>): Promise<T> {
    if (this.#waiting !== undefined) this.#refuseOverlap(this.#waiting);
    this.#requests += 1;
    try {
      return await start();
    } finally {
      this.#requests -= 1;
      this.#hasLeftRequests = this.#requests > 0;
    }
  }

  wait(name: string, when: When | undefined, condition?: Condition): Promise<unknown> {
    return shielded(this.#wait(name, when, condition));
  }

  send(ref: ObjectRef, method: string, payload: unknown, when: When | undefined): Promise<void> {
    const { run, steps } = this.#parts;
    const { world, ref: own } = this.#what;
    if (this.#waiting !== undefined) this.#refuseOverlap(this.#waiting);
    const slotOf = (json: string): string =>
      steps.nextSlot(["send", ref.cls, ref.id, method, argumentOf(this.#what, json)]);
    // The slot numbers equal sends also across the steps that a replay skips.
    const seed = this.#what.call.terms?.seed ?? crypto.randomUUID();
    const later = new Later(own, world, undefined, undefined, (_parts, json) =>
      uuidOf([seed, slotOf(json)]),
    );
    later.send(ref, method, payload, when);
    const [send] = later.calls;
    if (send?.call === undefined || batchBytes({ later: [send] }) > EFFECT_BYTES_MAX) {
      return this.refuse(`send of ${method} to ${ref}: ${EFFECT_TOO_LARGE}`);
    }
    const previous = this.#lastSend;
    const effect = async (): Promise<null> => {
      await previous;
      run.assertAlive(true);
      // The method may not await its send, so a failure must end the attempt to be noticed.
      const refusal = await refusalOfTarget(this.#what, ref, method).catch(messageOf);
      if (refusal !== undefined) throw run.abandon(`send of ${method} on ${ref}: ${refusal}`);
      return null;
    };
    const title = `send of ${method} to ${ref}`;
    const slot = slotOf(String(send.call.payload));
    const sent = steps.perform({ slot, label: `the ${title}`, title, send, effect });
    this.#lastSend = Promise.allSettled([previous, sent]);
    return shielded(sent.then(() => undefined));
  }

  changed(name: string): Promise<boolean> {
    if (this.#parts.steps.current === undefined) return shielded(this.#markers.answer(name));
    return this.refuse(`changed is inside a step, whose function may change freely: move it out`);
  }

  refuseState(what: string): never {
    const fix = "call a method of the object instead, through remote(this.ref)";
    return this.refuse(`${this.#what.name} is a workflow, and cannot use ${what}: ${fix}`);
  }

  /** During a replay the fault is that of new code, which must not end the calls of the old one. */
  refuse(message: string): never {
    const error = new Error(message);
    if (this.replay.isBehind) this.replay.park(`has failed with "${message}"`);
    else this.#parts.run.abandon(error, "fatal");
    throw error;
  }

  /** The method's timer pauses during a nested call, which has a time limit of its own. */
  async perform(task: Task, effect: () => Promise<unknown>): Promise<unknown> {
    const resume = this.#parts.run.pause();
    this.#effects.set(task, false);
    this.#restartPatience();
    let noting: Promise<void> | undefined;
    const onStored = (): void => void (noting ??= shielded(this.#noteStored(task)));
    try {
      return await (task.callee === undefined ? effect() : watchingStored(onStored, effect));
    } finally {
      resume();
      this.#effects.delete(task);
      this.#restartPatience();
    }
  }

  async #wait(name: string, when: When | undefined, condition?: Condition): Promise<unknown> {
    const { run, steps, terms } = this.#parts;
    const kind = condition === undefined ? "sleep" : "until";
    assertStep(name, {});
    const label = `${kind} ${JSON.stringify(name)}`;
    steps.assertUnused(name, label);
    if (condition !== undefined) this.#assertOwnReadonly(label, condition);
    const deadline = deadlineOf(when ?? (condition && { after: WAIT_MS_MAX }));
    if (this.#hasLeftRequests && steps.current === undefined) await this.#awaitRequests();
    if (this.#waiting !== undefined || this.#requests > 0) this.#refuseOverlap(label);
    const effect = async (): Promise<unknown> => {
      const { value, version = 0n } = condition === undefined ? {} : await this.#check(condition);
      if (value) return value;
      if (terms.wait?.kind === kind && terms.wait.name === name && terms.wait.isOver) return null;
      throw run.abandon(new Suspended({ kind, name, ...deadline, version: Number(version) }));
    };
    this.#waiting = label;
    try {
      // A send that the method has not awaited is stored first.
      await steps.drain();
      return (await steps.perform({ slot: name, label, role: kind, effect })) ?? undefined;
    } finally {
      this.#waiting = undefined;
    }
  }

  /** Only an OaaSError of the condition reaches the method. Any other failure retries the call. */
  async #check(condition: Condition): Promise<Partial<Awaited<ReturnType<CheckCondition>>>> {
    const { run, check } = this.#parts;
    return await check(condition).catch((cause: unknown) => {
      throw isOaaSError(cause) ? cause : run.abandon(cause);
    });
  }

  #assertOwnReadonly(label: string, { ref, method }: Condition): void {
    const { ref: own, methods } = this.#what;
    if (ref.cls !== own.cls || ref.id !== own.id) {
      const fix = "let the other object send its news to this one";
      this.refuse(`${label} waits for ${ref}, and can wait only for its own object: ${fix}`);
    }
    const { readonly, stateless, http } = methods.get(method) ?? {};
    if (readonly === true && stateless !== true && http === undefined) return;
    this.refuse(`${label} needs a readonly method: put @method({ readonly: true }) on ${method}`);
  }

  #refuseOverlap(label: string): never {
    const fix = "await each of them in turn, and use one condition for several events";
    return this.refuse(`${label} overlaps with a step, a nested call or another wait: ${fix}`);
  }

  /** Awaits the branches that a Promise.race or a failed Promise.all has left running. */
  async #awaitRequests(): Promise<void> {
    while (this.#requests > 0) {
      await this.#parts.steps.drain();
      await setImmediate();
    }
  }

  /** The record parks code that would later make this call with another argument, and so again. */
  async #noteStored(task: Task): Promise<void> {
    const { journal } = this.#parts.steps;
    if (task.around !== undefined) return;
    if (!journal.hasSeed && journal.get(startOf(task)) === undefined) {
      const step = `start of ${stepTitleOf(task.slot, task.callee)}`;
      await journal.add(startOf(task), step, { kind: "value", note: "", json: "null", step });
    }
    if (this.#effects.has(task)) this.#effects.set(task, true);
    this.#restartPatience();
  }

  #restartPatience(): void {
    clearTimeout(this.#patience);
    const [first] = this.#effects.keys();
    if (first === undefined || [...this.#effects.values()].includes(false)) return;
    const name = stepTitleOf(first.slot, first.callee);
    // The next attempt repeats the calls under their keys, as after a crash.
    const suspension = { kind: "call", name, ...NO_TIME } as const;
    const { run } = this.#parts;
    // A failed step keeps its own delay.
    const stop = (): void => run.abort(run.abandonment?.error ?? new Suspended(suspension));
    this.#patience = setTimeout(stop, PATIENCE_MS);
  }
}

/** The name of the record that a nested call has begun. */
function startOf({ slot }: Task): string {
  return `${slot}.start`;
}

/** Validates the time of a wait. `at` is passed on, so the runner's clock cannot shift it. */
function deadlineOf(when: When | undefined): Pick<Suspension, "atMs" | "afterMs"> {
  if (when === undefined) throw new OaaSError("sleep needs a time: give { after } or { at }");
  const afterMs = Math.ceil(delayOf(when, Date.now));
  if (afterMs > WAIT_MS_MAX) {
    throw new OaaSError("a wait lasts at most a year: use an alarm, or wait several times");
  }
  return { atMs: "after" in when ? 0 : Math.max(1, Math.ceil(Number(when.at))), afterMs };
}
