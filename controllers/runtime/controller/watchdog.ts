import { errorMessage, type Logger } from "#api/base/index.ts";

import type { CancelTimer, Timers } from "../base/timers.ts";
import { keyOf, keyText, parseKey, type Live, type ObjectKey } from "../kinds/kind.ts";
import type { Driver } from "./driver.ts";

/** The time between two rounds. A pass that two rounds have seen is slow. */
const ROUND_MS = 2_000;

/** Settings of a {@link Watchdog}; one per controller. */
export interface WatchdogOptions {
  readonly driver: Driver;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The objects that the controller serves. */
  readonly objects: () => readonly Live[];
  /** Queues a pass, which corrects the watchdog's status once the controller works again. */
  readonly wake: (key: ObjectKey) => void;
}

interface Running {
  readonly interrupt: () => void;
  /** Set by the first round that sees the pass. */
  isSeen: boolean;
}

/**
 * Does what cannot wait for a pass that hangs: reports its timeout in the status, and honours the
 * escape annotation and the timeout of the finalizer. That includes objects which only wait for a
 * worker, because a dead backend blocks all workers. It never calls the controller's functions,
 * and has no timer while no pass runs.
 */
export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #running = new Map<string, Running>();
  /** The timeouts to report, by key. An entry ends with its report, or with a timely pass. */
  readonly #timeouts = new Map<string, Error>();
  /** Aborts the writes of the current term; undefined between terms. */
  #signal: AbortSignal | undefined;
  /** Set from scheduling a round until that round has ended. */
  #cancel: CancelTimer | undefined;
  #round: Promise<void> = Promise.resolve();

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** Begins a term. Passes of an earlier term may still hang. */
  start(signal: AbortSignal): void {
    this.#signal = signal;
    this.#schedule();
  }

  /** Ends the term, and resolves once nothing is being written. */
  async stop(): Promise<void> {
    this.#signal = undefined;
    this.#cancel?.();
    await this.#round;
    this.#cancel = undefined;
    this.#timeouts.clear();
  }

  /** Watches a pass. `interrupt` aborts its signal. */
  begin(key: string, interrupt: () => void): void {
    this.#running.set(key, { interrupt, isSeen: false });
    this.#schedule();
  }

  /** Notes that a pass has exceeded its timeout. */
  timedOut(key: string, timeoutMs: number): void {
    this.#timeouts.set(key, new Error(`the reconcile did not end within ${timeoutMs} ms`));
  }

  /** Stops watching a pass. Unless it was aborted, it has reported its own result. */
  end(key: string, signal: AbortSignal): void {
    this.#running.delete(key);
    if (!signal.aborted) this.#timeouts.delete(key);
  }

  #schedule(): void {
    const signal = this.#signal;
    if (this.#cancel !== undefined || signal === undefined) return;
    if (this.#running.size === 0 && this.#timeouts.size === 0) return;
    this.#cancel = this.#options.timers.schedule(ROUND_MS, () => {
      this.#round = this.#look(signal).finally(() => {
        this.#cancel = undefined;
        this.#schedule();
      });
    });
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { driver, objects } = this.#options;
    const isBlocked = [...this.#running.values()].some(({ isSeen }) => isSeen);
    for (const pass of this.#running.values()) pass.isSeen = true;
    for (const [text, cause] of [...this.#timeouts]) {
      if (!this.#timeouts.has(text)) continue;
      const key = parseKey(text);
      const isReported = await this.#attempt(key, () => driver.reportFailure(key, cause, signal));
      // A pass that has ended is retried, and its next timeout is reported again.
      if (isReported || !this.#running.has(text)) this.#timeouts.delete(text);
    }
    if (!isBlocked) return;
    for (const live of objects()) {
      const key = keyOf(live);
      if (driver.ending.isEscaped(live)) {
        this.#running.get(keyText(key))?.interrupt();
        await this.#attempt(key, () => driver.escape(key, signal).then(() => true));
      } else if (driver.ending.isSilentlyOverdue(live)) {
        const cause = new Error("the cleanup waits for a reconcile that has not ended");
        await this.#attempt(key, () => driver.reportFailure(key, cause, signal));
      }
    }
  }

  /** Makes a write, and returns whether it succeeded. The next round repeats one that failed. */
  async #attempt(key: ObjectKey, write: () => Promise<boolean>): Promise<boolean> {
    if (this.#signal === undefined) return false;
    try {
      // A pass after a report that changed nothing would only defeat the backoff.
      if (await write()) this.#options.wake(key);
      return true;
    } catch (cause) {
      const fields = { object: keyText(key), cause: errorMessage(cause) };
      this.#options.logger.warn("cannot update an object whose pass is blocked", fields);
      return false;
    }
  }
}
