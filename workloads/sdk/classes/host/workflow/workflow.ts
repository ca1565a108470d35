// The waits and sends of one attempt of a workflow. Both are tasks with a record, like steps. A
// run that only waits is abandoned, so its promises never settle and no `catch` or `finally` runs.
// The member then suspends the call, and a later attempt replays the method up to those waits.
import type { Deadline, WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";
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
import type { TaskGate } from "../steps/task.ts";
import { ConcurrentWaits } from "./concurrent-waits.ts";
import { Markers } from "./markers.ts";
import { earlyEnd } from "./mismatch.ts";
import type { Replay } from "./replay.ts";
import { SerialWaits } from "./serial-waits.ts";
import type { Checked, WaitRules } from "./wait-rules.ts";

/** Runs a readonly method on the newest state of the workflow's object. */
export type CheckCondition = (condition: Condition) => Promise<Checked>;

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
  readonly waits: WaitRules;
  /** The same as `waits` from call format 3 on. */
  readonly concurrent: ConcurrentWaits | undefined;
  readonly #ctx: MethodCall;
  readonly #parts: WorkflowParts;
  readonly #markers: Markers;
  /** Settles when the latest send is stored. Each send awaits the one before it. */
  #lastSend: Promise<unknown> = Promise.resolve();

  constructor(ctx: MethodCall, parts: WorkflowParts) {
    this.#ctx = ctx;
    this.#parts = parts;
    const { run, steps, terms } = parts;
    const refuse = (message: string): never => this.refuse(message);
    this.concurrent = terms.news && new ConcurrentWaits(ctx, run, steps, terms.news);
    this.waits = this.concurrent ?? new SerialWaits({ run, steps, terms, refuse });
    this.replay = parts.steps.replay;
    this.#markers = new Markers(parts.steps);
  }

  wait(name: string, when: When | undefined, condition?: Condition): Promise<unknown> {
    return shielded(this.#wait(name, when, condition));
  }

  promiseOf<T>(name: string, wait: Promise<T>): Promise<T> {
    return this.concurrent?.promiseOf(name, wait) ?? wait;
  }

  send(ref: ObjectRef, method: string, payload: unknown, when: When | undefined): Promise<void> {
    const { run, steps } = this.#parts;
    const { world, ref: own } = this.#ctx;
    if (this.waits instanceof SerialWaits) this.waits.assertNoWait();
    const slotOf = (json: string): string =>
      steps.nextSlot(["send", ref.cls, ref.id, method, argumentOf(this.#ctx, json)]);
    // The slot numbers equal sends also across the steps that a replay skips.
    const seed = this.#ctx.call.terms?.seed ?? crypto.randomUUID();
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
      const refusal = await refusalOfTarget(this.#ctx, ref, method).catch(messageOf);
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

  async interrupt(child: unknown): Promise<void> {
    if (this.concurrent === undefined) {
      this.refuse("interrupt needs call format 3, and this call was accepted before it");
    }
    const fix = "keep it in a variable, without then, catch or an async function around it";
    const text = `interrupt takes the promise that a nested call has returned: ${fix}`;
    await shielded(this.concurrent.interrupt(child) ?? this.refuse(text));
  }

  refuseState(what: string): never {
    const fix = "call a method of the object instead, through remote(this.ref)";
    return this.refuse(`${this.#ctx.name} is a workflow, and cannot use ${what}: ${fix}`);
  }

  /** During a replay the fault is that of new code, which must not end the calls of the old one. */
  refuse(message: string): never {
    const error = new Error(message);
    const { now } = this.replay;
    if (now.isBehind) this.#parts.run.abandon(earlyEnd(now, `has failed with "${message}"`));
    else this.#parts.run.abandon(error, "fatal");
    throw error;
  }

  async #wait(name: string, when: When | undefined, condition?: Condition): Promise<unknown> {
    const { run, steps } = this.#parts;
    const kind = condition === undefined ? "sleep" : "until";
    assertStep(name, {});
    const label = `${kind} ${JSON.stringify(name)}`;
    steps.assertUnused(name, label);
    if (condition !== undefined) this.#assertOwnReadonly(label, condition);
    const deadline = deadlineOf(when ?? (condition && { after: WAIT_MS_MAX }));
    if (steps.current !== undefined) {
      this.refuse(`${label} is inside step ${JSON.stringify(steps.current)}: move it out`);
    }
    // Only an OaaSError of the condition reaches the method. Any other failure retries the call.
    const fail = (cause: unknown): never => {
      throw isOaaSError(cause) ? cause : run.abandon(cause);
    };
    const check = condition && (() => this.#parts.check(condition).catch(fail));
    return (await this.waits.wait({ kind, name, label, check, ...deadline })) ?? undefined;
  }

  #assertOwnReadonly(label: string, { ref, method }: Condition): void {
    const { ref: own, methods } = this.#ctx;
    if (ref.cls !== own.cls || ref.id !== own.id) {
      const fix = "let the other object send its news to this one";
      this.refuse(`${label} waits for ${ref}, and can wait only for its own object: ${fix}`);
    }
    const { readonly, stateless, http } = methods.get(method) ?? {};
    if (readonly === true && stateless !== true && http === undefined) return;
    this.refuse(`${label} needs a readonly method: put @method({ readonly: true }) on ${method}`);
  }
}

/** Validates the time of a wait. `at` is passed on, so the runner's clock cannot shift it. */
function deadlineOf(when: When | undefined): Deadline {
  if (when === undefined) throw new OaaSError("sleep needs a time: give { after } or { at }");
  const afterMs = Math.ceil(delayOf(when, Date.now));
  if (afterMs > WAIT_MS_MAX) {
    throw new OaaSError("a wait lasts at most a year: use an alarm, or wait several times");
  }
  return { atMs: "after" in when ? 0 : Math.max(1, Math.ceil(Number(when.at))), afterMs };
}
