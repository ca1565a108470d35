// The waiting workflows of a TestWorld, and the changes of objects and the notices that wake them.
import type { NewsPoll, StepTimer } from "../api/world.ts";
import type { MemoryClock } from "./memory-clock.ts";
import type { MemoryInbox, Rest } from "./memory-inbox.ts";

/** A waiting workflow. `timer` names its timer, so that the end of the call can cancel it. */
export interface Sleeper extends Rest {
  readonly timer: object;
  readonly inbox: MemoryInbox;
  readonly resume: () => void;
  /** Undefined while it runs or awaits only children: the deletion of its object ends neither. */
  readonly giveUp?: (() => void) | undefined;
  /** True while a step is at work. The clock then stands still, so events cannot wait for it. */
  readonly isBusy?: boolean;
}

/** Resumes workflows at a deadline or notice, or when the object of their condition changes. */
export class MemoryWorkflows {
  readonly #clock: MemoryClock;
  readonly #versionOf: (object: string) => number;
  readonly #sleepers = new Map<string, Set<Sleeper>>();
  /** When each step that awaits a child times out, on the clock of the test. */
  readonly #timeouts = new WeakMap<StepTimer, number>();

  constructor(clock: MemoryClock, versionOf: (object: string) => number) {
    this.#clock = clock;
    this.#versionOf = versionOf;
  }

  suspend(object: string, sleeper: Sleeper): void {
    const { version, pauseMs, inbox, resume } = sleeper;
    this.#sleepers.set(object, (this.#sleepers.get(object) ?? new Set()).add(sleeper));
    inbox.onNotice = () => this.#after(0, object, sleeper, resume);
    const hasChanged = version !== undefined && version !== this.#versionOf(object);
    this.#after(hasChanged ? 0 : pauseMs, object, sleeper, resume);
  }

  /** Serves the poll of a running attempt. `done` is called once, also if the poll is aborted. */
  poll(object: string, inbox: MemoryInbox, poll: NewsPoll, done: () => void): void {
    const { waiting, blocked, signal } = poll;
    const rest = inbox.restOf(waiting);
    if (waiting.open?.starts[0] !== undefined) return done();
    const resume = (): void => {
      signal.removeEventListener("abort", resume);
      this.#remove(object, sleeper);
      for (const timer of blocked) if (this.#leftMsOf(timer) <= 0) timer.expire();
      done();
    };
    const pauseMs = Math.min(rest.pauseMs, ...blocked.map((timer) => this.#leftMsOf(timer)));
    const sleeper = { ...rest, pauseMs, timer: poll, inbox, resume, isBusy: blocked.length === 0 };
    signal.addEventListener("abort", resume);
    this.suspend(object, sleeper);
  }

  /** Checks all conditions again, as after a deploy. */
  recheck(): void {
    for (const object of this.#sleepers.keys()) this.objectChanged(object, false);
  }

  /** Called after each write and deletion. */
  objectChanged(object: string, isDeleted: boolean): void {
    for (const sleeper of this.#sleepers.get(object) ?? []) {
      if (isDeleted && sleeper.giveUp !== undefined) {
        this.#remove(object, sleeper);
        this.#after(0, object, sleeper, sleeper.giveUp);
      } else if (sleeper.version !== undefined) this.#after(0, object, sleeper, sleeper.resume);
    }
  }

  #leftMsOf(timer: StepTimer): number {
    const { passedMs } = this.#clock;
    const dueMs = this.#timeouts.get(timer) ?? passedMs + timer.ms;
    this.#timeouts.set(timer, dueMs);
    return Math.max(0, dueMs - passedMs);
  }

  #after(pauseMs: number, object: string, sleeper: Sleeper, go: () => void): void {
    const fire = (): void => {
      this.#remove(object, sleeper);
      go();
    };
    if (pauseMs === 0 && sleeper.isBusy === true) fire();
    else this.#clock.set(sleeper.timer, pauseMs, fire);
  }

  #remove(object: string, sleeper: Sleeper): void {
    this.#sleepers.get(object)?.delete(sleeper);
    this.#clock.cancel(sleeper.timer);
    sleeper.inbox.onNotice = undefined;
  }
}
