// A method that has given way runs again, and must repeat the nested calls that it has made: one
// with another argument, such as the current time, would take effect a second time. A call records
// those calls in its steps or notes. For members that keep no notes, the process also remembers
// those of an ordinary call.
import { METHOD_TIMEOUT_MS_MAX } from "#api/workload/oaas/classes/code.ts";

/** The most runs that the process remembers for one class. */
const RUNS_MAX = 1_000;
/** Added to the duration of the earlier run when a new effect waits for that run's calls. */
const GRACE_MS = 1_000;

/** The effects of a run, by the keys of nested calls and the names of steps. */
export class RunLog {
  readonly #startMs = performance.now();
  readonly #earlierMs: number;
  /** The effects that earlier runs have begun. `#begun` has those of this run. */
  readonly #known: ReadonlySet<string>;
  readonly #begun = new Set<string>();
  /** The titles of the nested calls that have taken effect, in this run or an earlier one. */
  readonly #made: Map<string, string>;
  /** The nested calls of earlier runs that this run has not begun yet. */
  readonly #missing: Map<string, string>;
  /** Resolves when the missing calls are repeated, or at a timeout. Set by the first `catchUp`. */
  #caughtUp: Promise<void> | undefined;
  #onCaughtUp: (() => void) | undefined;

  constructor(earlier?: EarlierRun) {
    this.#earlierMs = earlier?.durationMs ?? 0;
    this.#known = earlier?.begun ?? new Set();
    this.#made = new Map(earlier?.made);
    this.#missing = new Map(earlier?.made);
  }

  /** The title of a call that an earlier run has made and this one has not. */
  get missing(): string | undefined {
    const [title] = this.#missing.values();
    return title;
  }

  begin(name: string): void {
    this.#begun.add(name);
    if (this.#missing.delete(name) && this.#missing.size === 0) this.#onCaughtUp?.();
  }

  made(name: string, title: string): void {
    this.#made.set(name, title);
  }

  /** Whether an earlier run has begun this effect. */
  knows(name: string): boolean {
    return this.#known.has(name);
  }

  /** Whether this effect is new while calls of an earlier run are still to be repeated. */
  isAhead(name: string): boolean {
    return this.#missing.size > 0 && !this.#known.has(name);
  }

  /** Gives concurrent branches of the method time to repeat the missing calls. */
  catchUp(): Promise<void> {
    return (this.#caughtUp ??= new Promise((resolve) => {
      const timer = setTimeout(resolve, this.#earlierMs + GRACE_MS);
      this.#onCaughtUp = () => {
        clearTimeout(timer);
        resolve();
      };
    }));
  }

  /** The effects of this run and the earlier ones, with which the next run is compared. */
  summary(): EarlierRun {
    const begun = new Set([...this.#known, ...this.#begun]);
    const durationMs = Math.max(this.#earlierMs, performance.now() - this.#startMs);
    return { begun, made: this.#made, durationMs };
  }
}

/** A run that has given way. */
export interface EarlierRun {
  readonly begun: ReadonlySet<string>;
  readonly made: ReadonlyMap<string, string>;
  readonly durationMs: number;
}

/** The ordinary runs of one class that have given way, by the identity of their call. */
export class Reruns {
  /** The oldest is first. A run whose rerun goes to another process stays until it expires. */
  readonly #runs = new Map<string, EarlierRun & { readonly endMs: number }>();

  get isEmpty(): boolean {
    return this.#runs.size === 0;
  }

  keep(identity: string, run: EarlierRun): void {
    this.#runs.delete(identity);
    this.#runs.set(identity, { ...run, endMs: performance.now() });
    this.#trim();
  }

  find(identity: string): EarlierRun | undefined {
    this.#trim();
    return this.#runs.get(identity);
  }

  forget(identity: string): void {
    this.#runs.delete(identity);
  }

  #trim(): void {
    for (const [identity, { endMs }] of this.#runs) {
      if (this.#runs.size <= RUNS_MAX && performance.now() - endMs < METHOD_TIMEOUT_MS_MAX) return;
      this.#runs.delete(identity);
    }
  }
}
