// All that the rules of a replay know: the records, the tasks that the method has asked for, and
// what an operator has accepted. Only replay.ts changes it.
import { fittingDecisions, hasDecision } from "#api/workload/oaas/calls/decisions.ts";

import type { MethodCall } from "../method-call.ts";
import type { Past, PastTask } from "../steps/history.ts";
import { isWait, numberedNameOf, type Task } from "../steps/task.ts";
import type { Outline } from "./outline.ts";

/** A task that the method has asked for. */
export interface Asked extends Task {
  /** Its own slot, and the one whose records it uses. They differ if it is paired. */
  readonly own: string;
  slot: string;
  /** The value of `Situation.place` at the request. */
  readonly place: number;
  /** That of `Situation.wait` at the request, and then at the outcome: other branches wait too. */
  wait: number;
  /** The number of its recorded outcome. */
  result?: number | undefined;
  /** Whether it is a readonly call. Set by the decision `probe`. */
  isReadonly?: boolean;
}

/** The progress of one attempt through the records of the earlier ones. */
export class Situation {
  readonly what: Pick<MethodCall, "name" | "ref" | "options" | "call">;
  readonly isWorkflow: boolean;
  readonly history: Past;
  readonly outline: Outline;
  /** The decisions that an operator has named (api/workload/oaas/calls/decisions.ts). */
  readonly named: readonly string[];
  /** The tasks in the order of their requests, by their `site`. */
  readonly asked = new Map<Error, Asked>();
  /** The tasks that may not start yet. */
  readonly held = new Set<Asked>();
  /** The tasks that run while the replay is behind, until the method has their outcome. */
  readonly late = new Set<Asked>();
  /** The highest numbers of a result, and of a wait, that the method has got. */
  place = 0;
  wait = 0;
  /** The number of the result that is kept from the method. Results up to `released` are not. */
  heldResult: number | undefined;
  released = 0;
  /**
   * Whether an operator's acceptance covers the next choice. In a workflow it ends when an added
   * task starts or the method gets a new result, because no dry run sees further.
   */
  accepts: boolean;
  /** Whether the method has returned or thrown. Each tick updates it. */
  hasEnded = false;
  /** The choices so far, in words. */
  readonly notes = new Set<string>();
  /** The answers of `nameOf`, by `site`. A named decision compares each task with each record. */
  readonly #names = new Map<Error, string>();

  constructor(what: Situation["what"], history: Past, outline: Outline) {
    this.what = what;
    this.isWorkflow = what.options.workflow === true;
    this.history = history;
    this.outline = outline;
    this.named = what.call.terms?.decisions ?? [];
    this.accepts = what.call.terms?.acceptsCode === true;
  }

  /** Whether a workflow has yet to ask for a record, or for the wait at which it stopped. */
  get isBehind(): boolean {
    return this.isWorkflow && this.history.missing.size > 0;
  }

  get missing(): readonly PastTask[] {
    return this.isBehind ? [...this.history.missing.values()] : [];
  }

  /** The held tasks that no earlier attempt has begun. */
  get added(): readonly Asked[] {
    return [...this.held].filter(({ slot }) => !this.history.isBegun(slot));
  }

  /** The numbers of the finished waits that the method has asked for. */
  get waits(): readonly number[] {
    return [...this.asked.values()].filter(isWait).flatMap(({ result }) => result ?? []);
  }

  /** The name of a task in an operator's decisions, such as "pay#2". It may be the next one. */
  nameOf(task: Task): string {
    if (!this.#names.has(task.site)) this.#names.set(task.site, numberedNameOf(task, this.asked));
    return this.#names.get(task.site) ?? "";
  }

  /** Whether the operator has given this decision, for these tasks or for their whole method. */
  isNamed(kind: string, ...tasks: readonly (Task | PastTask)[]): boolean {
    if (this.named.length === 0) return false;
    const names = tasks.map((one) => ("site" in one ? this.nameOf(one) : this.history.nameOf(one)));
    return hasDecision(this.named, kind, names);
  }

  /** The named decisions whose tasks this call has, as far as the method has come. */
  get fitting(): readonly string[] {
    const asked = [...this.asked.values()].map((task) => this.nameOf(task));
    return fittingDecisions(this.named, asked, this.history.names);
  }
}
