// Keeps a resumed workflow from repeating an effect under another name. The code that wrote the
// records asks for all of them, and for the wait at which it stopped, without needing a new result.
// So a new effect waits until this attempt has done the same. If the method gets stuck or ends
// before that, its code has changed, and the call is parked without any effect.
//
// The timers are imported, because the fake timers of an author's test replace the global ones.
import { clearTimeout, setTimeout } from "node:timers";

import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";

import type { Halt, Run } from "../run.ts";
import type { Journal } from "../steps/journal.ts";
import type { Task } from "../steps/task.ts";

/** The replay is stuck if no concurrent branch has asked for a task for this long. */
const STUCK_MS = 1_000;
const NAMED_MAX = 3;
const FIX =
  "restore the code up to there, with the arguments of its calls, " +
  "and put the change into a workflow of another name; " +
  "if the code is unchanged, put every pause, time and random value into a step";

/** The error of an attempt whose code has not reached the recorded steps. */
export class CodeChanged extends Error {}

/** The progress of one attempt through the records of the earlier ones. */
export class Replay {
  readonly #method: string;
  readonly #run: Run;
  readonly #journal: Journal;
  /** The name of the wait at which the workflow stopped. Unset when the method asks for it. */
  #wait: string | undefined;
  #isCaughtUp = false;
  /** True if the workflow has stopped at a nested call, until it asks for a new task. */
  #isBeforeCall: boolean;
  #position = 0;
  /** Restarts the timer of each effect that waits, or ends its wait. */
  readonly #waiters = new Set<() => void>();

  constructor(method: string, run: Run, journal: Journal, { wait }: WorkflowTerms) {
    this.#method = method;
    this.#run = run;
    this.#journal = journal;
    this.#wait = wait?.kind === "call" ? undefined : wait?.name;
    this.#isBeforeCall = wait?.kind === "call";
  }

  /** Whether the method has yet to ask for a record, or for the wait at which it stopped. */
  get isBehind(): boolean {
    this.#isCaughtUp ||= this.#wait === undefined && this.#journal.unreached().length === 0;
    return !this.#isCaughtUp;
  }

  /** Whether an earlier attempt has run the current code, so that its output is not repeated. */
  get isRepeating(): boolean {
    return this.#isBeforeCall || this.isBehind;
  }

  /** The number of top-level tasks that the method has asked for. */
  get position(): number {
    return this.#position;
  }

  reach({ slot, around }: Task): void {
    if (around === undefined) this.#position += 1;
    if (slot === this.#wait) this.#wait = undefined;
    for (const check of this.#waiters) check();
  }

  /** Resolves when a new task may run, and rejects with {@link Halt} if the replay gets stuck. */
  admit({ label }: Task): Promise<void> | undefined {
    this.#isBeforeCall = false;
    if (!this.isBehind) return undefined;
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      const onTimeout = (): void => {
        if (!this.#run.waits.isEmpty && !this.#run.signal.aborted) return check();
        this.#waiters.delete(check);
        reject(this.park(`has come to ${label}`));
      };
      const check = (): void => {
        clearTimeout(timer);
        if (this.isBehind) timer = setTimeout(onTimeout, STUCK_MS);
        else if (this.#waiters.delete(check)) resolve();
      };
      this.#waiters.add(check);
      check();
    });
  }

  /** Abandons the run. `event` says what the method has done instead of reaching the records. */
  park(event: string, cause?: unknown): Halt {
    const missing = [
      ...this.#journal.unreached(),
      ...(this.#wait === undefined ? [] : [this.#wait]),
    ];
    const names = missing.slice(0, NAMED_MAX).map((name) => JSON.stringify(name));
    const text = `${this.#method} ${event} before its earlier steps ${names.join(", ")}: ${FIX}`;
    return this.#run.abandon(new CodeChanged(text, cause === undefined ? {} : { cause }));
  }
}
