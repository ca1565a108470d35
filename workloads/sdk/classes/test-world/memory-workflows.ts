// The suspended workflows of a TestWorld, and the changes of objects that wake them.
import type { MemoryClock } from "./memory-clock.ts";
import type { Rest } from "./memory-durable.ts";

/** A suspended workflow. `timer` names its timer, so that the end of the call can cancel it. */
export interface Sleeper extends Rest {
  readonly timer: object;
  /** False while it waits for a nested call, which the deletion of its object does not end. */
  readonly isWaiting: boolean;
  readonly resume: () => void;
  readonly giveUp: () => void;
}

/** Resumes workflows at their deadline, or when the object of their condition changes. */
export class MemoryWorkflows {
  readonly #clock: MemoryClock;
  readonly #versionOf: (object: string) => number;
  readonly #sleepers = new Map<string, Set<Sleeper>>();

  constructor(clock: MemoryClock, versionOf: (object: string) => number) {
    this.#clock = clock;
    this.#versionOf = versionOf;
  }

  suspend(object: string, sleeper: Sleeper): void {
    const { version, pauseMs } = sleeper;
    this.#sleepers.set(object, (this.#sleepers.get(object) ?? new Set()).add(sleeper));
    const hasChanged = version !== undefined && version !== this.#versionOf(object);
    this.#after(hasChanged ? 0 : pauseMs, object, sleeper, sleeper.resume);
  }

  /** Called after each write and deletion. */
  objectChanged(object: string, isDeleted: boolean): void {
    for (const sleeper of this.#sleepers.get(object) ?? []) {
      if (isDeleted && sleeper.isWaiting) {
        this.#sleepers.get(object)?.delete(sleeper);
        this.#after(0, object, sleeper, sleeper.giveUp);
      } else if (sleeper.version !== undefined) this.#after(0, object, sleeper, sleeper.resume);
    }
  }

  #after(pauseMs: number, object: string, sleeper: Sleeper, go: () => void): void {
    this.#clock.set(sleeper.timer, pauseMs, () => {
      this.#sleepers.get(object)?.delete(sleeper);
      go();
    });
  }
}
