// All that the rules of a replay know: the records, the tasks that the method has asked for, and
// what an operator has accepted. Only replay.ts changes it.
import { fittingDecisions, hasDecision } from "#api/workload/oaas/calls/decisions.ts";

import type { MethodCall } from "../method-call.ts";
import type { Past, PastTask } from "../steps/history.ts";
import { isWait, numberedNameOf, type Task } from "../steps/task.ts";
import type { Outline } from "./outline.ts";

/** A task that the method has asked for. */
export interface Requested extends Task {
  /** The slot that the task's own name or argument gives it. */
  readonly own: string;
  /** The slot whose records it uses: `own`, unless it is paired. Set by `Replay.request`. */
  slot: string;
  /** The value of `ReplayState.place` at the request. */
  readonly place: number;
  /**
   * The value of `ReplayState.wait` at the request. `Replay.deliver` updates it at the outcome,
   * because a wait of another branch may have ended in between.
   */
  wait: number;
  /** The number of its recorded outcome. Set by `Replay.reach`. */
  result?: number | undefined;
  /** Whether it is a readonly call. Set by the decision `probe`. */
  isReadonly?: boolean;
}

/** The progress of one attempt through the records of the earlier ones. */
export class ReplayState {
  readonly ctx: Pick<MethodCall, "name" | "ref" | "options" | "call">;
  readonly isWorkflow: boolean;
  readonly history: Past;
  readonly outline: Outline;
  /** The operator's --skip, --run and --same flags (api/workload/oaas/calls/decisions.ts). */
  readonly flags: readonly string[];
  /** The tasks in the order of their requests, by their `site`. */
  readonly requests = new Map<Error, Requested>();
  /** The tasks that may not start yet. `Replay.admit` adds one, and a decision releases it. */
  readonly held = new Set<Requested>();
  /** The tasks that a decision has started out of order, until the method has their outcome. */
  readonly late = new Set<Requested>();
  /**
   * The position in the history: the highest number of a result that the method has got. Results
   * are numbered in the order of their completion. `Replay.deliver` raises it.
   */
  place = 0;
  /** The number of the last `sleep` or `until` that has returned. Set by `Replay.deliver`. */
  wait = 0;
  /**
   * The number of the recorded result that is kept from the method. `Replay.holdResult` sets it,
   * and it is reset when the result is handed over.
   */
  heldResult: number | undefined;
  /** Results up to this number are never held again. Set by the decision `release`. */
  released = 0;
  /**
   * Whether an operator's acceptance covers the next choice. In a workflow it ends when an added
   * task starts or the method gets a new result, because no dry run sees further.
   */
  accepted: boolean;
  /** Whether the method has returned or thrown. Each tick updates it. */
  hasEnded = false;
  /** The choices so far, in words. */
  readonly notes = new Set<string>();
  /** The answers of `nameOf`, by `site`. A named decision compares each task with each record. */
  readonly #names = new Map<Error, string>();

  constructor(ctx: ReplayState["ctx"], history: Past, outline: Outline) {
    this.ctx = ctx;
    this.isWorkflow = ctx.options.workflow === true;
    this.history = history;
    this.outline = outline;
    this.flags = ctx.call.terms?.decisions ?? [];
    this.accepted = ctx.call.terms?.acceptsCode === true;
  }

  /** Whether a workflow has yet to ask for a record, or for the wait at which it stopped. */
  get isBehind(): boolean {
    return this.isWorkflow && this.history.missing.size > 0;
  }

  get missing(): readonly PastTask[] {
    return this.isBehind ? [...this.history.missing.values()] : [];
  }

  /** The held tasks that no earlier attempt has begun. */
  get added(): readonly Requested[] {
    return [...this.held].filter(({ slot }) => !this.history.isBegun(slot));
  }

  /** The numbers of the finished waits that the method has asked for. */
  get waits(): readonly number[] {
    return [...this.requests.values()].filter(isWait).flatMap(({ result }) => result ?? []);
  }

  /** The name of a task in an operator's decisions, such as "pay#2". It may be the next one. */
  nameOf(task: Task): string {
    if (!this.#names.has(task.site))
      this.#names.set(task.site, numberedNameOf(task, this.requests));
    return this.#names.get(task.site) ?? "";
  }

  /** Whether the operator has given this decision, for these tasks or for their whole method. */
  hasFlag(kind: string, ...tasks: readonly (Task | PastTask)[]): boolean {
    if (this.flags.length === 0) return false;
    const names = tasks.map((one) => ("site" in one ? this.nameOf(one) : this.history.nameOf(one)));
    return hasDecision(this.flags, kind, names);
  }

  /** The flags that name tasks of this call, as far as the method has come. */
  get matched(): readonly string[] {
    const names = [...this.requests.values()].map((task) => this.nameOf(task));
    return fittingDecisions(this.flags, names, this.history.names);
  }
}
