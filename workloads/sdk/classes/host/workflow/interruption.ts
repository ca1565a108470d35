// Throws the interruption of a workflow into its method, once.
//
// A task that may have begun must report its real outcome, so running steps and children are only
// told. The interruption stays pending until one of them throws it, or until it meets tasks that
// have certainly done nothing: new steps and calls, or waits. One record then names all affected
// tasks before any of them throws, so that a crash cannot pass it on to a compensation.
//
// The loser of a race would swallow the error, and a promise does not show that it has lost. But
// the method has then gone on to newer tasks, so the older ones are told only after those. If a
// loser may have gone on too, age tells nothing. Then every branch is stopped at its next task, and
// all throw together.
import { setImmediate } from "node:timers/promises";

import { parseFields, textsOf } from "#api/workload/oaas/calls/json-fields.ts";
import { INTERRUPTION_MARK } from "#api/workload/oaas/calls/marks.ts";

import { Interrupted, isOaaSError } from "../../errors.ts";
import type { StepBody } from "../steps/bodies.ts";
import type { Journal } from "../steps/journal.ts";
import { RESERVED_PREFIX } from "../steps/options.ts";
import type { Task } from "../steps/task.ts";
import type { Inbox } from "./inbox.ts";

const RECORD = `${RESERVED_PREFIX}interrupted`;

/** A step, nested call or wait of the method that has not settled. */
export interface OpenRequest {
  readonly slot: string;
  readonly isWait: boolean;
  /** The number of outcomes that the method had got when it made the request, or its step. */
  readonly epoch: number;
  readonly task: Task;
  /**
   * True for a new step or call that throws the pending interruption instead of running. Also set
   * when a running one has thrown it, and awaits the other branches.
   */
  isRefused: boolean;
  /** True for a step that may be a compensation, whose signal must not be aborted. */
  readonly isSpared: boolean;
  /** Passes the interruption on. Set when a child is stored, or a step takes its signal. */
  tell?: (() => Promise<void> | void) | undefined;
}

/** The slots of the tasks that throw the interruption, and of those that are told of it. */
type Decision = Readonly<Record<"thrown" | "told", readonly string[]>>;

/** The interruption as one attempt sees it. */
export class Interruption {
  /** The open requests by slot. The owner adds and removes them. */
  readonly requests = new Map<string, OpenRequest>();
  /** Whether the newest requests may be those of a lost branch. The owner sets and resets it. */
  isForked = false;
  readonly #journal: Journal;
  readonly #inbox: Inbox;
  /** Read from the record, or set by `decide`. It never changes. */
  #decision: Decision | undefined;
  /** The write of the decision, if this attempt makes it. */
  #deciding: Promise<void> | undefined;

  constructor(journal: Journal, inbox: Inbox) {
    this.#journal = journal;
    this.#inbox = inbox;
    const fields = parseFields(journal.get(RECORD)?.json);
    this.#decision = fields && { thrown: textsOf(fields["thrown"]), told: textsOf(fields["told"]) };
  }

  /** When the workflow was interrupted; undefined unless that has yet to be thrown. */
  get pendingSinceMs(): number | undefined {
    return this.#decision === undefined ? this.#inbox.mark(INTERRUPTION_MARK)?.atMs : undefined;
  }

  /**
   * Whether the method itself would get the error of its open waits. Those that are older than a
   * child may have lost a race, and would then swallow the interruption.
   */
  get isAtWait(): boolean {
    const newest = this.#newest;
    const all = [...this.requests.values()];
    if (this.isForked) return all.every((one) => throwsAtOnce(one) || one.task.parent);
    return all.some(({ isWait, epoch }) => isWait && epoch === newest);
  }

  get #newest(): number {
    return Math.max(...[...this.requests.values()].map(({ epoch }) => epoch));
  }

  /** Those of these requests that must be told. A wait that the method is at throws with them. */
  #reached(requests: readonly OpenRequest[]): readonly OpenRequest[] {
    const told = this.#decision?.told;
    if (told === undefined && this.pendingSinceMs === undefined) return [];
    const oldest = this.isForked || this.isAtWait ? 0 : this.#newest;
    return requests.filter(
      ({ slot, epoch, isSpared }) => !isSpared && (told?.includes(slot) ?? epoch >= oldest),
    );
  }

  /** Whether this task must throw `Interrupted` instead of going on. */
  hits(slot: string): boolean {
    return this.#decision?.thrown.includes(slot) ?? this.requests.get(slot)?.isRefused === true;
  }

  /** Whether this step or child must be told. */
  reaches(slot: string): boolean {
    const request = this.requests.get(slot);
    return request !== undefined && this.#reached([request]).length > 0;
  }

  /** Tells the running steps and stored children. */
  async tell(): Promise<void> {
    const reached = this.#reached([...this.requests.values()]);
    await Promise.all(reached.map(async ({ tell }) => await tell?.()));
  }

  /** Ends a pending interruption at the open requests, unless a branch has yet to be stopped. */
  async decide(): Promise<void> {
    const isReady = this.pendingSinceMs !== undefined && (!this.isForked || this.isAtWait);
    if (isReady) this.#deciding ??= this.#record();
    await this.#deciding;
  }

  /** Adds the interruption to a step's signal. If the step then fails, it is not retried. */
  signalled(name: string, body: StepBody): StepBody {
    return async (key, context) => {
      let own: { readonly interrupted: AbortSignal; readonly signal: AbortSignal } | undefined;
      const take = (): AbortSignal => (own ??= this.#signalsOf(name, context.signal)).signal;
      try {
        return await body(key, {
          get signal() {
            return take();
          },
        });
      } catch (cause: unknown) {
        const isOwnError = isOaaSError(cause) && !(cause instanceof Interrupted);
        if (own?.interrupted.aborted !== true || isOwnError || context.signal.aborted) throw cause;
        throw cause instanceof Interrupted ? cause : new Interrupted();
      }
    };
  }

  #signalsOf(name: string, given: AbortSignal) {
    const controller = new AbortController();
    const tell = (): void => controller.abort(new Interrupted());
    const request = this.requests.get(name);
    if (request !== undefined) request.tell = tell;
    if (this.reaches(name)) tell();
    return { interrupted: controller.signal, signal: AbortSignal.any([given, controller.signal]) };
  }

  async #record(): Promise<void> {
    // The other tasks of a Promise.all are requested meanwhile.
    await setImmediate();
    const slotsOf = (throws: boolean): readonly string[] =>
      [...this.requests].flatMap(([slot, one]) => (throwsAtOnce(one) === throws ? [slot] : []));
    this.#decision = { thrown: slotsOf(true), told: slotsOf(false) };
    const record = { kind: "started" as const, note: "", json: JSON.stringify(this.#decision) };
    await Promise.all([this.#journal.add(RECORD, "the interruption", record), this.tell()]);
  }
}

function throwsAtOnce({ isWait, isRefused }: OpenRequest): boolean {
  return isWait || isRefused;
}
