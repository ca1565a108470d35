// The waits of a workflow that was accepted before call format 3. It has one wait at a time, beside
// which nothing else may run, and it polls its children.
import { clearTimeout, setTimeout } from "node:timers";
import { setImmediate } from "node:timers/promises";

import { stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";

import { shielded, type Run } from "../run.ts";
import type { Steps } from "../steps/steps.ts";
import type { Task } from "../steps/task.ts";
import { watchingStored } from "./stored-calls.ts";
import { PATIENCE_MS, Suspended, type Wait, type WaitRules } from "./wait-rules.ts";

interface SerialParts {
  readonly run: Run;
  readonly steps: Steps;
  readonly terms: WorkflowTerms;
  readonly refuse: (message: string) => never;
}

/** The wait and the children of one attempt. */
export class SerialWaits implements WaitRules {
  readonly #parts: SerialParts;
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

  constructor(parts: SerialParts) {
    this.#parts = parts;
  }

  /** Makes a step or a nested call, which must not overlap with a wait. */
  request<T>(start: () => Promise<T>): Promise<T> {
    return shielded(this.#request(start));
  }

  assertNoWait(): void {
    if (this.#waiting !== undefined) this.#refuseOverlap(this.#waiting);
  }

  async #request<T>(start: () => Promise<T>): Promise<T> {
    this.assertNoWait();
    this.#requests += 1;
    try {
      return await start();
    } finally {
      this.#requests -= 1;
      this.#hasLeftRequests = this.#requests > 0;
    }
  }

  /** The method's timer pauses during a nested call, which has a time limit of its own. */
  async perform(task: Task, effect: () => Promise<unknown>): Promise<unknown> {
    const resume = this.#parts.run.pause();
    this.#effects.set(task, false);
    this.#restartPatience();
    let noting: Promise<void> | undefined;
    const onStored = (): undefined => void (noting ??= shielded(this.#noteStored(task)));
    try {
      return await (task.callee === undefined ? effect() : watchingStored(onStored, effect));
    } finally {
      resume();
      this.#effects.delete(task);
      this.#restartPatience();
    }
  }

  async wait({ kind, name, label, check, ...deadline }: Wait): Promise<unknown> {
    const { run, steps, terms } = this.#parts;
    if (this.#hasLeftRequests && steps.current === undefined) await this.#awaitRequests();
    if (this.#waiting !== undefined || this.#requests > 0) this.#refuseOverlap(label);
    const effect = async (): Promise<unknown> => {
      const { value, version = 0n } = (await check?.()) ?? {};
      if (value) return value;
      if (terms.wait?.kind === kind && terms.wait.name === name && terms.wait.isOver) return null;
      throw run.abandon(new Suspended({ kind, name, ...deadline, version: Number(version) }));
    };
    this.#waiting = label;
    try {
      // A send that the method has not awaited is stored first.
      await steps.drain();
      return await steps.perform({ slot: name, label, role: kind, effect });
    } finally {
      this.#waiting = undefined;
    }
  }

  #refuseOverlap(label: string): never {
    const fault = `${label} overlaps with a step, a nested call or another wait`;
    const fix = "this call was accepted before call format 3, so await each of them in turn";
    return this.#parts.refuse(`${fault}: ${fix}`);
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
    if (task.parent !== undefined) return;
    const name = `${task.slot}.start`;
    if (journal.get(name) === undefined) {
      const step = `start of ${stepTitleOf(task.slot, task.callee)}`;
      await journal.add(name, step, { kind: "value", note: "", json: "null", step });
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
    const suspension = { kind: "call", name, atMs: 0, afterMs: 0, version: 0 } as const;
    const { run } = this.#parts;
    // A failed step keeps its own delay.
    const stop = (): void => run.abort(run.abandonment?.error ?? new Suspended(suspension));
    this.#patience = setTimeout(stop, PATIENCE_MS);
  }
}
