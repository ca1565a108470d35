// When the records of a nested call are stored.
//
// If a call took effect and its record was lost, a deploy that changed its argument would make it
// again under another key. So its start is recorded first. That would double the commits, but the
// target keeps the result under its key. So the method gets a result at once, and the record of it
// shares the commit of the next start.
import type { StepFacts, StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import type { AnswerKind } from "../../api/world.ts";
import { isOaaSError } from "../../errors.ts";
import type { MethodCall } from "../method-call.ts";
import type { Callee } from "../nested/nested-calls.ts";
import type { Scope } from "./bodies.ts";
import { refusalNameOf } from "./history.ts";
import type { Journal } from "./journal.ts";
import { scopesOf, startNameOf, type Task } from "./task.ts";

const EMPTY = { kind: "started", note: "", json: "null" } as const;

/** The nested calls of one attempt. */
export class CallRecords {
  readonly #ctx: MethodCall;
  readonly #journal: Journal;
  /** The methods of other classes that are readonly. A deploy can change that between attempts. */
  readonly #readonly = new Set<string>();
  readonly #questions = new Map<string, Promise<boolean>>();
  readonly #answers = new WeakMap<Callee, AnswerKind>();

  constructor(ctx: MethodCall, journal: Journal) {
    this.#ctx = ctx;
    this.#journal = journal;
  }

  /** Whether a call is known to be readonly. */
  isReadonly(call: Callee | undefined): boolean {
    if (call === undefined) return false;
    const { ref, methods } = this.#ctx;
    if (call.target.cls !== ref.cls) return this.#readonly.has(methodOf(call));
    return methods.get(call.method)?.readonly === true;
  }

  /** Like `isReadonly`, but asks the world once about a method of another class. */
  async askReadonly(call: Callee): Promise<boolean> {
    const { world, ref } = this.#ctx;
    const { target, method } = call;
    if (target.cls !== ref.cls && !this.isReadonly(call) && world.isReadonly !== undefined) {
      const question = this.#questions.get(methodOf(call)) ?? world.isReadonly(target, method);
      this.#questions.set(methodOf(call), question);
      if (await question) this.#readonly.add(methodOf(call));
    }
    return this.isReadonly(call);
  }

  noteAnswer(call: Callee, kind: AnswerKind): void {
    this.#answers.set(call, kind);
    if (kind === "readonly") this.#readonly.add(methodOf(call));
  }

  /** Stages the readonly results of these fresh steps, because an effect may depend on them. */
  keepReads(parent: Scope | undefined): void {
    for (const { unstored = [] } of scopesOf(parent)) {
      for (const one of unstored.splice(0)) this.#journal.stage(...one);
    }
  }

  /**
   * Stores all that must be durable before the effect of any task; undefined if nothing is left.
   */
  start(task: Task, name: string, facts: () => StepFacts): Promise<void> | undefined {
    const { call, label, argument } = task;
    const journal = this.#journal;
    if (this.isReadonly(call)) return journal.flush();
    this.keepReads(task.parent);
    const { holds = false, workflow } = this.#ctx.call.terms ?? {};
    const isGuarded = call !== undefined && journal.hasSeed && (holds || workflow !== undefined);
    if (!isGuarded || this.#hasStart(name)) return journal.flush();
    return journal.add(startNameOf(name), label, { ...facts(), ...EMPTY, of: name, argument });
  }

  /** Notes that the call has done nothing, so that a corrected one may take its place. */
  async refuse({ label }: Task, name: string): Promise<void> {
    const mark = refusalNameOf(startNameOf(name));
    if (!this.#hasStart(name) || this.#journal.get(mark) !== undefined) return;
    await this.#journal.add(mark, label, EMPTY);
  }

  /**
   * Records the result of a call. It may be only staged if the call `isAlone`: otherwise the order
   * of the results can decide a race.
   */
  async end(task: Task, name: string, result: StepRecord, isAlone: boolean): Promise<void> {
    const { call, label, parent } = task;
    const role = this.isReadonly(call) ? ("readonly" as const) : undefined;
    const hasStart = this.#hasStart(name);
    const record = { ...result, role, argument: hasStart ? undefined : task.argument };
    if (role !== undefined && parent?.unstored !== undefined) {
      this.#journal.release(name);
      parent.unstored.push([name, label, record]);
    } else if (isAlone && hasStart && call && this.#answers.get(call) === "kept") {
      this.#journal.stage(name, label, record);
    } else await this.#journal.add(name, label, record);
  }

  /** Tells the author of a failed step that it has seen an old result, which no retry changes. */
  explainFailure({ name, replayedRead, unstored }: Scope, error: unknown): void {
    if (replayedRead === undefined || unstored !== undefined || isOaaSError(error)) return;
    const { world, ref } = this.#ctx;
    const fix = "give the step the option { fresh: true } to call it in each try";
    const text = `has got the result of ${replayedRead} from an earlier try: ${fix}`;
    world.warn(`a step of ${this.#ctx.name} ${text}`, ref);
    // The message stays as it is, because the method may compare it or pass it on.
    if (typeof error !== "object" || error === null || "cause" in error) return;
    const value = new Error(`step ${JSON.stringify(name)} ${text}`);
    Reflect.defineProperty(error, "cause", { value, writable: true, configurable: true });
  }

  #hasStart(name: string): boolean {
    return this.#journal.get(startNameOf(name)) !== undefined;
  }
}

function methodOf({ target, method }: Callee): string {
  return `${target.cls}/${method}`;
}
